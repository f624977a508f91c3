"""What the offset history costs a node: `python measure_history.py [ROUNDS]` (8). Prints one JSON line for CPU and one for memory.

Both compare a node that keeps the history with one that does not (`offsets.history.retention.minutes=0`), under `martlet bench commit`. For memory,
2,000 groups with 5 partitions each commit while the node samples every 300 ms, until the groups have all their samples.
"""

import contextlib
import json
import pathlib
import statistics
import sys
import tempfile
from collections.abc import Iterator
from typing import Any

from harness.node import Node
from harness.waiting import until

GROUPS = 2000
SAMPLES = 48


@contextlib.contextmanager
def running(has_history: bool, config: dict[str, object]) -> Iterator[Node]:
    with tempfile.TemporaryDirectory() as directory:
        node = Node(pathlib.Path(directory), config if has_history else config | {"offsets.history.retention.minutes": 0})
        node.start()
        try:
            until("the feature level has risen", lambda: "neither offsets nor" in node.martlet("groups", "history", "none", status=None))
            yield node
        finally:
            node.stop()


def parsed(text: str) -> Any:
    return json.JSONDecoder().raw_decode(text)[0]


def cpu_per_commit(node: Node) -> float:
    report = node.martlet("bench", "commit", "--committers", "8", "--depth", "64", "--commits", "100000", "--server-pid", str(node.pid))
    return parsed(report)["server"]["cpuMicrosecondsPerOperation"]


def anonymous_megabytes(has_history: bool) -> float:
    with running(has_history, {"limits.groups.history-interval-ms": 300, "limits.memory.bytes-max": "1GiB"}) as node:
        shape = ("--committers", str(GROUPS), "--partitions", "5", "--offsets", "5", "--topic", "orders.payments.accepted-v2")
        node.martlet("bench", "commit", *shape, "--commits", str(100 * GROUPS))
        if has_history:
            entries = parsed(node.martlet("groups", "history", "bench-commit-17", "--output", "json"))["entries"]
            assert sum(entry["kind"] == "sample" for entry in entries) == SAMPLES, f"only {len(entries)} entries: the commits ended too soon"
        status = pathlib.Path(f"/proc/{node.pid}/status").read_text()
        return next(int(line.split()[1]) * 1024 for line in status.splitlines() if line.startswith("RssAnon:")) / 1e6


def main() -> None:
    ratios = []
    with running(True, {}) as on, running(False, {}) as off:
        for number in range(int(sys.argv[1]) if len(sys.argv) > 1 else 8):
            cost = {node is on: cpu_per_commit(node) for node in ((on, off) if number % 2 else (off, on))}
            ratios.append(round(cost[True] / cost[False], 3))
    print(json.dumps({"medianCPURatio": statistics.median(ratios), "ratios": ratios}), flush=True)
    print(json.dumps({"megabytes": round(anonymous_megabytes(True)), "withoutHistory": round(anonymous_megabytes(False))}))


if __name__ == "__main__":
    main()

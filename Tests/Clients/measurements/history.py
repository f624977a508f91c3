"""What the offset history costs a node: `python -m measurements.history [speed] [memory] [expiry]` (the first two). Prints one JSON line for each.

The first two compare a node that keeps the history with one that does not (`offsets.history.retention.minutes=0`). Each group commits 5 partitions as a
standalone consumer, which costs the history more than a member does.

- speed: the two nodes take turns with short bursts of commits, so that a change in the machine's speed affects both alike.
- memory: 10,000 groups commit while the node samples every 1.5 s, until they have all their samples.
- expiry: the memory that a node keeps after 100,000 groups and their histories have expired. It takes seven minutes.
"""

import contextlib
import json
import pathlib
import statistics
import struct
import sys
import tempfile
import time
from collections.abc import Iterator

from harness.figures import cpu
from harness.node import Node
from harness.wire import Wire, string

TOPIC = "orders.payments.accepted-v2"
FIRST_OFFSET = 1_000_000_000
GROUPS = 10_000
SAMPLES = 32
BURSTS = 300
BURST_SIZE = 1000
INTERVAL_MS = 1500


@contextlib.contextmanager
def running(has_history: bool, config: dict[str, object]) -> Iterator[tuple[Node, Wire]]:
    with tempfile.TemporaryDirectory() as directory:
        node = Node(pathlib.Path(directory), config if has_history else config | {"offsets.history.retention.minutes": 0})
        node.start()
        try:
            node.martlet("topics", "create", TOPIC, "--partitions", "5")
            with Wire(node.host, node.port) as wire:
                yield node, wire
        finally:
            node.stop()


def commit(wire: Wire, offsets: list[tuple[int, int]]) -> float:
    """Sends an OffsetCommit v2 for each pair of a group's number and an offset, all at once. Returns the seconds until the last response."""
    frames = []
    for group, offset in offsets:
        request = wire.header(8, 2) + string(f"orders-app-{group}") + struct.pack(">i", -1) + string("") + struct.pack(">qi", -1, 1) + string(TOPIC)
        request += struct.pack(">i", 5) + b"".join(struct.pack(">iqh", partition, offset, 0) for partition in range(5))
        frames.append(struct.pack(">i", len(request)) + request)
    success = struct.pack(">i", 1) + string(TOPIC) + struct.pack(">i", 5) + b"".join(struct.pack(">ih", partition, 0) for partition in range(5))
    began = time.monotonic()
    wire.raw(b"".join(frames))
    responses = wire.read_exactly(len(frames) * (8 + len(success)))
    seconds = time.monotonic() - began
    assert responses.count(success) == len(frames), "a commit failed"
    return seconds


def speed() -> dict[str, object]:
    def burst(node: Node, wire: Wire, number: int) -> tuple[float, float]:
        before = cpu(node)
        seconds = commit(wire, [(index % 8, FIRST_OFFSET + number * BURST_SIZE + index) for index in range(BURST_SIZE)])
        return cpu(node) - before, seconds

    on, off = [], []
    with running(True, {}) as keeping, running(False, {}) as plain:
        for number in range(BURSTS):
            for node, costs in [(keeping, on), (plain, off)][:: 1 if number % 2 else -1]:
                costs.append(burst(*node, number))
    result: dict[str, object] = {"cpuMicrosecondsWithoutHistory": round(statistics.median(cost[0] for cost in off) / BURST_SIZE * 1e6, 1)}
    for index, name in enumerate(["cpuRatioQuartiles", "timeRatioQuartiles"]):
        result[name] = [round(ratio, 3) for ratio in statistics.quantiles(one[index] / other[index] for one, other in zip(on, off, strict=True))]
    return result


def megabytes(has_history: bool) -> int:
    with running(has_history, {"limits.groups.history-interval-ms": INTERVAL_MS, "limits.memory.bytes-max": "1GiB"}) as (node, wire):
        for number in range(SAMPLES + 8):
            for first in range(0, GROUPS, BURST_SIZE):
                commit(wire, [(group, FIRST_OFFSET + number) for group in range(first, first + BURST_SIZE)])
            time.sleep(INTERVAL_MS / 1000)
        for group in range(0, GROUPS if has_history else 0, 500):
            entries = json.loads(node.martlet("groups", "history", f"orders-app-{group}", "--output", "json"))["entries"]
            assert sum(entry["kind"] == "sample" for entry in entries) == SAMPLES, f"group {group} has only {len(entries)} entries"
        return round(node.resident_bytes() / 1e6)


def expiry() -> dict[str, int]:
    config: dict[str, object] = {"offsets.retention.minutes": 1, "offsets.history.retention.minutes": 1, "offsets.retention.check.interval.ms": 15_000}
    with running(True, config) as (node, wire):
        sizes = [node.resident_bytes()]
        for first in range(0, 10 * GROUPS, BURST_SIZE):
            commit(wire, [(group, FIRST_OFFSET) for group in range(first, first + BURST_SIZE)])
        for _ in range(40):
            time.sleep(10)
            sizes.append(node.resident_bytes())
        return {"megabytesBefore": round(sizes[0] / 1e6), "atMost": round(max(sizes) / 1e6), "afterwards": round(sizes[-1] / 1e6)}


def main() -> None:
    parts = sys.argv[1:] or ["speed", "memory"]
    if "speed" in parts:
        print(json.dumps(speed()), flush=True)
    if "memory" in parts:
        print(json.dumps({"megabytes": megabytes(True), "withoutHistory": megabytes(False)}), flush=True)
    if "expiry" in parts:
        print(json.dumps(expiry()))


if __name__ == "__main__":
    main()

"""What `__consumer_offsets` costs a commit: `python -m measurements.offsets_topic [ROUNDS [BUSY-COMMITS [PACED-GROUPS]]]`. Prints one JSON line for each load.

Two clusters of three nodes differ only in `offsets.topic.enable`. They take turns, so that a change in the machine's speed affects both alike. The CPU is
that of all three nodes, until the last commits have been copied. Exits with status 1 if the median ratio of a load is above 1.15.

- busy: with `martlet bench commit`, 32 groups commit as fast as they can, so most commits are coalesced.
- paced: on open connections, each of 1,000 groups commits 6 partitions once in 2 s, so none is. That is how consumers commit.
"""

import contextlib
import json
import pathlib
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

from harness.cluster import Cluster
from harness.figures import cpu
from harness.waiting import until
from harness.wire import Wire

TOPIC = "__consumer_offsets"
RATIO_MAX = 1.15
COPY_SECONDS = 1.2
"""A round begins every second."""
PACED_SECONDS = 2


@contextlib.contextmanager
def running(is_enabled: bool) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(pathlib.Path(directory), 3, {"offsets.topic.enable": is_enabled})
        try:
            cluster.start()
            cluster.nodes[0].martlet("topics", "create", "bench", "--partitions", "6")
            until("the topic follows its setting", lambda: (TOPIC in cluster.nodes[0].martlet("topics", "list", "--internal")) == is_enabled)
            cluster.wait_healthy()
            yield cluster
        finally:
            cluster.end()


def copied_records(cluster: Cluster) -> int:
    leader = cluster.leader(TOPIC, 0)
    with Wire(leader.host, leader.port) as wire:
        return wire.fetch(TOPIC, 0, 0, max_bytes=1)[1]


def busy(cluster: Cluster, commits: int) -> int:
    report = json.JSONDecoder().raw_decode(cluster.nodes[0].martlet("bench", "commit", "--commits", str(commits)))[0]
    assert report["failed"] == 0, report
    return report["commits"]


def connect(cluster: Cluster, count: int, stack: contextlib.ExitStack) -> dict[str, Wire]:
    """For each group of the paced load, a connection to its coordinator."""
    wires = {node.port: stack.enter_context(Wire(node.host, node.port)) for node in cluster.nodes}
    groups = [f"paced-{number}" for number in range(count)]
    return {group: wires[wires[cluster.port].coordinator(group)[1]] for group in groups}


def paced(wires: dict[str, Wire]) -> int:
    began = time.monotonic()
    offsets = dict.fromkeys(range(6), int(began * 1000))
    for number, (group, wire) in enumerate(wires.items()):
        time.sleep(max(0, began + number * PACED_SECONDS / len(wires) - time.monotonic()))
        assert not any(wire.commit(group, "bench", offsets)), f"{group} cannot commit"
    return len(wires)


def cost(cluster: Cluster, load: Callable[[Cluster], int]) -> float:
    """Microseconds of CPU for each commit."""
    before = sum(map(cpu, cluster.nodes))
    commits = load(cluster)
    time.sleep(COPY_SECONDS)
    return (sum(map(cpu, cluster.nodes)) - before) / commits * 1e6


def compare(name: str, load: Callable[[Cluster], int], rounds: int, enabled: Cluster, plain: Cluster) -> float:
    on: list[float] = []
    off: list[float] = []
    # The first round creates the groups, and is left out.
    for number in range(rounds + 1):
        if number == 1:
            copied = copied_records(enabled)
        for cluster, costs in [(enabled, on), (plain, off)][:: 1 if number % 2 else -1]:
            costs.append(cost(cluster, load))
    copied = copied_records(enabled) - copied
    assert copied > 0, "nothing was copied"
    ratios = sorted(round(one / other, 3) for one, other in zip(on[1:], off[1:], strict=True))
    ratio = statistics.median(ratios)
    result = {"load": name, "cpuRatio": round(ratio, 3), "ratios": ratios, "cpuMicrosecondsWhenOff": round(statistics.median(off[1:]), 1)}
    print(json.dumps(result | {"recordsPerBurst": copied // rounds}), flush=True)
    return ratio


def main() -> int:
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 5
    commits = int(sys.argv[2]) if len(sys.argv) > 2 else 30_000
    groups = int(sys.argv[3]) if len(sys.argv) > 3 else 1000
    with running(True) as enabled, running(False) as plain, contextlib.ExitStack() as stack:
        ratios = [compare("busy", lambda cluster: busy(cluster, commits), rounds, enabled, plain)]
        wires = {cluster: connect(cluster, groups, stack) for cluster in (enabled, plain)}
        ratios.append(compare("paced", lambda cluster: paced(wires[cluster]), rounds, enabled, plain))
    return int(max(ratios) > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())

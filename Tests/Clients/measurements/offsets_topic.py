"""What `__consumer_offsets` costs a commit: `python -m measurements.offsets_topic [ROUNDS [COMMITS]]`. Prints one JSON line for each load.

Two clusters of three nodes differ only in `offsets.topic.enable`. They take turns with bursts of `martlet bench commit`, so that a change in the machine's
speed affects both alike. The CPU is that of all three nodes, until the burst's last commits have been copied. Exits with status 1 if the median ratio of the
first load is above 1.15.

- busy: 32 groups commit as fast as they can, so most commits are coalesced.
- distinct: each of 500 groups commits 6 partitions once, so none is. The figure includes their connections and the idle nodes.
"""

import contextlib
import json
import pathlib
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator

from harness.cluster import Cluster
from harness.figures import cpu
from harness.waiting import until
from harness.wire import Wire

TOPIC = "__consumer_offsets"
RATIO_MAX = 1.15
COPY_SECONDS = 1.2
"""A round begins every second."""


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


def burst(cluster: Cluster, options: list[str]) -> float:
    """Microseconds of CPU for each commit."""
    before = sum(map(cpu, cluster.nodes))
    output = cluster.nodes[0].martlet("bench", "commit", *options)
    report = json.JSONDecoder().raw_decode(output)[0]
    assert report["failed"] == 0, report
    time.sleep(COPY_SECONDS)
    return (sum(map(cpu, cluster.nodes)) - before) / report["commits"] * 1e6


def compare(name: str, options: list[str], rounds: int, enabled: Cluster, plain: Cluster) -> float:
    on: list[float] = []
    off: list[float] = []
    # The first round creates the groups, and is left out.
    for number in range(rounds + 1):
        if number == 1:
            copied = copied_records(enabled)
        for cluster, costs in [(enabled, on), (plain, off)][:: 1 if number % 2 else -1]:
            costs.append(burst(cluster, options))
    copied = copied_records(enabled) - copied
    assert copied > 0, "nothing was copied"
    ratios = sorted(round(one / other, 3) for one, other in zip(on[1:], off[1:], strict=True))
    ratio = statistics.median(ratios)
    result = {"load": name, "cpuRatio": round(ratio, 3), "ratios": ratios, "cpuMicrosecondsWhenOff": round(statistics.median(off[1:]), 1)}
    print(json.dumps(result | {"recordsPerBurst": copied // rounds}), flush=True)
    return ratio


def main() -> int:
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 7
    commits = int(sys.argv[2]) if len(sys.argv) > 2 else 30_000
    with running(True) as enabled, running(False) as plain:
        ratio = compare("busy", ["--commits", str(commits)], rounds, enabled, plain)
        once = ["--group-prefix", "distinct", "--committers", "500", "--commits", "500", "--offsets", "6"]
        compare("distinct", once, rounds, enabled, plain)
    return int(ratio > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())

"""The figures of share groups on three nodes: `python -m measurements.queues [SCALE]`. A scale below 1 gives a short trial."""

import concurrent.futures
import json
import pathlib
import statistics
import sys
import tempfile
import time
from typing import Any

from harness.cluster import Cluster
from harness.records import fresh


def new_topic(cluster: Cluster) -> str:
    topic = fresh("queue")
    cluster.nodes[0].martlet("topics", "create", topic, "--partitions", "1")
    cluster.wait_healthy()
    return topic


def bench(cluster: Cluster, topic: str, *words: object) -> dict[str, Any]:
    line = cluster.nodes[0].martlet("bench", "queue", "--topic", topic, *map(str, words), bootstrap=cluster.address).splitlines()[0]
    print("bench queue", *words, "\n ", line, flush=True)
    return json.loads(line)


def failover_pause(cluster: Cluster) -> float:
    """Milliseconds without a delivery. They include the time that the producer needs to find the new leader."""
    topic = new_topic(cluster)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        report = pool.submit(bench, cluster, topic, "--rate", 100, "--records", 600)
        time.sleep(3)
        cluster.leader(topic, 0).kill()
    cluster.start()
    return report.result()["queue"]["longestPauseMs"]


def measure(cluster: Cluster, scale: float) -> None:
    # Memory comes first, while the leader has no freed memory to reuse.
    topic = new_topic(cluster)
    leader = cluster.leader(topic, 0).pid
    server = bench(cluster, topic, "--workers", max(1, int(1000 * scale)), "--records", int(1e6 * scale), "--release", "--server-pid", leader)["server"]
    print(f"waiting records: {server['rssAnonMiB'] - server['rssAnonMiBBefore']:.0f} MiB more on the leader")
    for keys in (0, 10_000):
        bench(cluster, new_topic(cluster), "--records", int(3e6 * scale), "--keys", keys)
    bench(cluster, new_topic(cluster), "--rate", 100, "--records", max(100, int(2000 * scale)))
    print(f"leader killed: {statistics.median(failover_pause(cluster) for _ in range(max(1, int(5 * scale))))} ms (median)")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        nodes = Cluster(pathlib.Path(directory))
        try:
            nodes.start()
            measure(nodes, float(sys.argv[1]) if sys.argv[1:] else 1)
        finally:
            nodes.end()

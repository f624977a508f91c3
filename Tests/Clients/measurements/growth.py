"""Grows a cluster from three nodes to six and nine, under load: `python -m measurements.growth`.

Prints one JSON line for each step. `copiedOverNecessary` compares the plan's bytes with those that the nodes lacked for an equal share.
The p99 is that of a producer with 2,000 records a second, in the run's time and in as long a time before it.
"""

import argparse
import json
import pathlib
import random
import subprocess
import tempfile
import time
from typing import Any

from harness.cluster import Cluster
from harness.node import binary
from harness.racks import add_in_racks, counts, fill, report, start_in_racks

TOPICS = {"telemetry": (24, 4_000_000), "clicks": (12, 1_000_000), "billing": (18, 300_000), "audit": (7, 50_000)}
"""The partitions of each topic, and their mean size."""
RATE = 2000
LOAD_SECONDS = 15


def command(cluster: Cluster, *words: str) -> list[str]:
    return [binary(), *words, "--bootstrap", cluster.nodes[0].address]


def balance(cluster: Cluster, *flags: str) -> dict[str, Any]:
    return json.loads(subprocess.check_output(command(cluster, "cluster", "balance", "--output", "json", *flags), stderr=subprocess.DEVNULL))


def produce(cluster: Cluster) -> subprocess.Popen[bytes]:
    words = ["bench", "produce", "--topic", "load", "--partitions", "9", "--idempotent", "--rate", str(RATE), "--records", str(RATE * LOAD_SECONDS)]
    return subprocess.Popen(command(cluster, *words), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)


def p99(load: subprocess.Popen[bytes]) -> float:
    return json.loads(load.communicate()[0])["latencyMs"]["p99"]


def stored(cluster: Cluster) -> list[int]:
    # Nodes delete their old replicas, and report their sizes, within this time.
    time.sleep(6)
    return [node["storedBytes"] for node in report(cluster.nodes[0])["nodes"]]


def grow(cluster: Cluster) -> dict[str, object]:
    add_in_racks(cluster, "abc")
    before = stored(cluster)
    quiet = p99(produce(cluster))
    load, began = produce(cluster), time.monotonic()
    plan = balance(cluster)
    seconds, busy = time.monotonic() - began, p99(load)
    after = stored(cluster)
    mean = sum(after) / len(after)
    spreads = [counts(cluster, topic, of_leaders=of_leaders) for topic in TOPICS for of_leaders in (False, True)]
    return {
        "nodes": len(cluster.nodes),
        "seconds": round(seconds, 1),
        "largestSpread": max(max(spread) - min(spread) for spread in spreads),
        "bytesFromMean": round(max(abs(size / mean - 1) for size in after), 3),
        "copiedOverNecessary": round(plan["copiedBytes"] / sum(max(0, sum(before) / len(before) - size) for size in before), 2),
        "movesOfSecondRun": balance(cluster, "--dry-run")["moveCount"],
        "p99Ms": {"before": quiet, "during": busy},
    }


def move_empty_replicas(cluster: Cluster) -> dict[str, object]:
    """A fourth node gets a quarter of the replicas."""
    cluster.nodes[0].martlet("topics", "create", "empty", "--partitions", "2668")
    cluster.wait_healthy()
    cluster.add()
    balance(cluster, "--dry-run")
    began = time.monotonic()
    balance(cluster)
    return {"emptyReplicas": counts(cluster, "empty")[3], "seconds": round(time.monotonic() - began, 1)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--directory", help="where the nodes keep their data")
    directory = parser.parse_args().directory
    sizes = random.Random(1)
    for is_empty in (False, True):
        with tempfile.TemporaryDirectory(dir=directory) as folder:
            cluster = Cluster(pathlib.Path(folder))
            try:
                if is_empty:
                    cluster.start()
                    print(json.dumps(move_empty_replicas(cluster)), flush=True)
                    continue
                start_in_racks(cluster, "abc")
                for topic, (partitions, mean) in TOPICS.items():
                    fill(cluster, topic, [int(mean * sizes.uniform(0.2, 1.8)) for _ in range(partitions)])
                for _ in range(2):
                    print(json.dumps(grow(cluster)), flush=True)
            finally:
                cluster.end()


if __name__ == "__main__":
    main()

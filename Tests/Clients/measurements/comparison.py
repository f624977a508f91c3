"""Compares the program under test with Apache Kafka: `python -m measurements.comparison 'KAFKA/libs/*'`.

Each server runs every load once to warm up, and then again for the figure. Kafka repeats the warm-up, so that the JVM can compile its code.
Prints a row for each load, with Martlet and Kafka on three nodes, and then on one. A cell has the rate, and in brackets the CPU per operation in µs.
The default warm-up leaves Kafka far from its steady rate, and three JVMs need more than two cores.
"""

import argparse
import json
import subprocess
import sys
import time

from harness.apache_kafka import KafkaCluster, running_kafka
from harness.cluster import Cluster
from harness.node import binary
from harness.waiting import DEADLINE
from measurements.speed import LOADS, TOPICS, cpu_seconds, generate, running, settle

TITLES = {
    "bulk": "Produce, 6 partitions",
    "wide": "Produce, 1,000 partitions",
    "consume": "Consume, 6 partitions",
    "singles": "Single records, 32 clients",
    "alone": "One record at a time",
    "commits": "Commits, 32 clients",
    "transactions": "Transactions, 32 producers",
}


def two_digits(value: float) -> str:
    rounded = float(f"{value:.2g}")
    return f"{rounded:,.0f}" if rounded >= 10 else str(rounded)


def command(cluster: Cluster | KafkaCluster, *words: str) -> bytes:
    return subprocess.run([binary(), *words, "--bootstrap", cluster.address], stdout=subprocess.PIPE, check=True, timeout=2 * DEADLINE).stdout


def run_load(cluster: Cluster | KafkaCluster, name: str) -> tuple[int, float]:
    """Returns the number of operations, and their rate."""
    if name == "consume":
        report = json.loads(command(cluster, "bench", "consume", "--topic", "narrow"))
        return report["records"], report["records"] / report["seconds"]
    load = LOADS[name]
    return load.count, generate(cluster, load, load.count)["per_second"]


def column(cluster: Cluster | KafkaCluster, warm_up_seconds: float = 0) -> list[str]:
    cells = []
    for name in TITLES:
        warm_up_end = time.monotonic() + warm_up_seconds
        run_load(cluster, name)
        while time.monotonic() < warm_up_end:
            run_load(cluster, name)
        settle(cluster)
        before = cpu_seconds(cluster)
        count, rate = run_load(cluster, name)
        cells.append(f"{two_digits(rate)} ({two_digits((cpu_seconds(cluster) - before) * 1e6 / count)})")
        print(type(cluster).__name__, len(cluster.nodes), name, cells[-1], file=sys.stderr)
    return cells


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("classpath", help="the jars of Kafka's server")
    parser.add_argument("--warm-up", type=float, default=15, metavar="SECONDS", help="how long Kafka runs each load beforehand, at least (default: 15)")
    options = parser.parse_args()
    columns = []
    for size in (3, 1):
        with running(binary(), size, 0, {}) as martlet:
            columns.append(column(martlet))
        with running_kafka(options.classpath, size) as kafka:
            for topic, partitions in TOPICS.items():
                command(kafka, "topics", "create", topic, "--partitions", str(partitions), "--timeout", str(DEADLINE))
            columns.append(column(kafka, options.warm_up))
    for row in zip(TITLES.values(), *columns):
        print(f"| {' | '.join(row)} |")


if __name__ == "__main__":
    main()

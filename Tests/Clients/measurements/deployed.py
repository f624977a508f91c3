"""Martlet and Apache Kafka as users deploy them: `python -m measurements.deployed PART KAFKA`. Prints table rows.

  tls    the CPU of three nodes, with TLS for clients and between the nodes, for records of 1 kB from kcat
  tail   the latency of one node on a cloud volume, at 10 MB/s to 100 partitions. Needs root
"""

import argparse
import base64
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile

from harness import secure
from harness.apache_kafka import running_kafka
from harness.cluster import Cluster
from harness.node import binary
from harness.records import fresh
from harness.waiting import DEADLINE
from measurements.comparison import KAFKA_SETTINGS, cell, compiler_seconds, print_row, two_digits
from measurements.slow_volumes import sliced
from measurements.speed import TOPICS, cpu_seconds, running, settle
from measurements.volume import CLOUD, Stage

RECORDS = 500_000
GIGABYTES = RECORDS * 1000 / 1e9
JVM_WARM_UP_ROUNDS = 18
"""Kafka's cost halves in the first three rounds, and is steady after about 13."""
LATENCY_SECONDS = 40
"""Of the warm-up, and of the measurement."""


def working_seconds(cluster: Cluster) -> float:
    """The servers' CPU time without the JVMs' compilers, which never quite stop while topics come and go."""
    return cpu_seconds(cluster) - compiler_seconds(cluster)


def kcat_cost(cluster: Cluster, *arguments: str) -> float:
    """The servers' CPU seconds for a GB."""
    settings = [word for key, value in secure.librdkafka(cluster.certificates, None).items() for word in ("-X", f"{key}={value}")]
    before = working_seconds(cluster)
    subprocess.run(["kcat", "-b", f"localhost:{cluster.nodes[0].tls_port}", *settings, *arguments], check=True, timeout=2 * DEADLINE)
    settle(cluster)
    return (working_seconds(cluster) - before) / GIGABYTES


def produce_and_consume(cluster: Cluster, lines: str) -> tuple[float, float]:
    topic = fresh("cost")
    # A Kafka controller that is starved of CPU may create the topic and yet make the client retry.
    cluster.nodes[0].martlet("topics", "create", topic, "--if-not-exists", "--partitions", "6", "--config", "file.delete.delay.ms=0")
    cluster.wait_healthy()
    produced = kcat_cost(cluster, "-P", "-t", topic, "-X", "enable.idempotence=true", "-l", lines)
    queue = ["-X", "queued.min.messages=1000000", "-X", "queued.max.messages.kbytes=1000000"]
    consumed = kcat_cost(cluster, "-C", "-t", topic, "-c", str(RECORDS), "-q", "-f", "", *queue)
    cluster.nodes[0].martlet("topics", "delete", topic)
    settle(cluster)
    return produced, consumed


def compare_tls(kafka: pathlib.Path) -> None:
    with tempfile.NamedTemporaryFile() as lines, running(binary(), 3, 0, {}, tls=True) as ours, running_kafka(kafka, 3, tls=True) as theirs:
        lines.writelines(base64.b64encode(os.urandom(750)) + b"\n" for _ in range(RECORDS))
        lines.flush()
        # Only Martlet's cluster starts with these idle partitions.
        ours.nodes[0].martlet("topics", "delete", *TOPICS)
        for cluster in [theirs] * JVM_WARM_UP_ROUNDS + [ours]:
            print("warming up: {:.1f} and {:.1f} s/GB".format(*produce_and_consume(cluster, lines.name)), file=sys.stderr)
        rounds = [[produce_and_consume(cluster, lines.name) for cluster in (ours, theirs)] for _ in range(5)]
    print_row("CPU seconds per GB", "Martlet", "Kafka")
    for load, title in enumerate(("Produce", "Consume")):
        print_row(title, *(cell([costs[server][load] for costs in rounds]) for server in range(2)))


def compare_tails(kafka: pathlib.Path) -> None:
    print_row("Milliseconds", "Median", "p99", "p99.9")
    for name, settings in {"Martlet": None, **KAFKA_SETTINGS}.items():
        with tempfile.TemporaryDirectory(dir="/dev/shm") as folder, sliced(pathlib.Path(folder) / "volume") as volume, contextlib.ExitStack() as stack:
            if settings is None:
                cluster = Cluster(volume.place, 1)
                stack.callback(cluster.end)
                cluster.start()
            else:
                cluster = stack.enter_context(running_kafka(kafka, 1, settings, place=volume.place))
            stage = Stage(cluster, [volume])
            stage.limit(CLOUD)
            stage.latency(100, 10, LATENCY_SECONDS)
            latency = stage.latency(100, 10, LATENCY_SECONDS)
        print_row(name, *(two_digits(latency[rank]) for rank in ("p50", "p99", "p999")))


PARTS = {"tls": compare_tls, "tail": compare_tails}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", choices=PARTS)
    parser.add_argument("kafka", type=pathlib.Path, help="an unpacked release of Apache Kafka")
    options = parser.parse_args()
    PARTS[options.part](options.kafka)


if __name__ == "__main__":
    main()

"""Compares the program under test with another build, under the same loads: `python -m measurements.speed BASELINE`.

A cluster of each program runs throughout, with a topic of 1,000 partitions. Each round gives a load to one and then to the other, in alternating order,
because a shared machine's speed drifts within a minute. The program under test generates the load for both.
Prints one JSON line for each load: the medians over the rounds, and the medians of each round's ratios to the baseline.
CPU is that of all server processes, for one record, commit or transaction.
"""

import argparse
import contextlib
import dataclasses
import json
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.distance import DelayingRelay
from harness.node import binary, free_ports
from harness.waiting import DEADLINE

TOPICS = {"narrow": 6, "wide": 1000}
"""The number of partitions of each."""


@dataclasses.dataclass(frozen=True)
class Load:
    count: int
    """Records, commits or transactions in one run."""
    bench: str = ""
    """The arguments of `martlet bench`, up to the count. If there are none, kcat produces keyed records of 100 bytes with an idempotent producer."""
    topic: str = "narrow"


LOADS = {
    "bulk": Load(600_000),
    "wide": Load(300_000, topic="wide"),
    "singles": Load(12_000, "produce --connections 32 --depth 1 --batch-records 1 --records"),
    "commits": Load(12_000, "commit --committers 32 --commits"),
    "transactions": Load(1200, "transactions --producers 32 --transactions"),
    "alone": Load(600, "produce --depth 1 --batch-records 1 --records"),
    "pipelined": Load(30_000, "produce --partitions 1 --connections 8 --depth 64 --batch-records 1 --records"),
}


def create_topics(cluster: Cluster) -> None:
    for topic, partitions in TOPICS.items():
        cluster.nodes[0].martlet("topics", "create", topic, "--partitions", str(partitions))
    cluster.wait_healthy()


@contextlib.contextmanager
def running(
    program: str, nodes: int, round_trip_ms: float, settings: dict[str, object], tls: bool = False, place: pathlib.Path | None = None
) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory(dir=place) as directory, contextlib.ExitStack() as stack:
        certificates = Certificates(pathlib.Path(directory) / "certificates") if tls else None
        cluster = Cluster(pathlib.Path(directory), nodes, settings, certificates)
        stack.callback(cluster.end)
        for node, peer in zip(cluster.nodes, cluster.peers.split(",")):
            node.program = program
            if round_trip_ms:
                port = free_ports(1)[0]
                node.arguments += ["--peer-listen", f"127.0.0.1:{port}"]
                stack.callback(DelayingRelay(int(peer.rpartition(":")[2]), port, round_trip_ms / 2000).end)
        cluster.start()
        create_topics(cluster)
        yield cluster


def cpu_seconds(cluster: Cluster) -> float:
    # This is the clock of clock_getcpuclockid(3). /proc counts only in steps of 10 ms.
    return sum(time.clock_gettime(~node.pid << 3 | 2) for node in cluster.nodes)


def wakeups(cluster: Cluster) -> int:
    """How often the threads of all nodes have gone to sleep so far."""
    count = 0
    for node in cluster.nodes:
        for status in pathlib.Path(f"/proc/{node.pid}/task").glob("*/status"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # An idle thread of the Swift runtime has ended.
                count += int(re.findall(r"^voluntary_ctxt_switches:\s*(\d+)", status.read_text(), re.MULTILINE)[0])
    return count


def settle(cluster: Cluster) -> None:
    """Waits until the nodes have finished the work that a load leaves behind, so that it counts for that load and not for the next."""
    for _ in range(50):
        before = cpu_seconds(cluster)
        time.sleep(0.1)
        if cpu_seconds(cluster) - before < 0.01:
            return


def generate(cluster: Cluster, load: Load, count: int) -> dict[str, float]:
    """Runs a load, and returns its rate and, where the load generator reports it, its median latency."""
    if load.bench:
        command = [binary(), "bench", *load.bench.split(), str(count), "--topic", load.topic, "--bootstrap"]
        command += [f"localhost:{cluster.nodes[0].tls_port}", "--tls-ca", cluster.certificates.ca] if cluster.certificates else [cluster.address]
        report = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True, timeout=DEADLINE).stdout)
        assert not report.get("failed") and not report.get("failedRecords"), report
        return {"per_second": count / report["seconds"], "latency_ms": report["latencyMs"]["p50"]}
    with tempfile.NamedTemporaryFile("w") as lines:
        lines.writelines(f"{number}:{number:0100}\n" for number in range(count))
        lines.flush()
        began = time.monotonic()
        command = ["kcat", "-P", "-b", cluster.address, "-t", load.topic, "-K:", "-X", "enable.idempotence=true", "-l", lines.name]
        subprocess.run(command, check=True, timeout=DEADLINE)
        return {"per_second": count / (time.monotonic() - began)}


def measure(cluster: Cluster, load: Load, count: int) -> dict[str, float]:
    cpu, woken = cpu_seconds(cluster), wakeups(cluster)
    figures = generate(cluster, load, count)
    settle(cluster)
    return {"cpu_us": (cpu_seconds(cluster) - cpu) * 1e6 / count, "wakeups": (wakeups(cluster) - woken) / count, **figures}


def medians(runs: list[dict[str, float]]) -> dict[str, float]:
    return {figure: float(f"{statistics.median(run[figure] for run in runs):.3g}") for figure in runs[0]}


def compare(clusters: dict[str, Cluster], load: Load, rounds: int, scale: float) -> dict[str, dict[str, float]]:
    count = int(load.count * scale)
    for cluster in clusters.values():
        # The first records create the partitions' files, and the first commits and transactions find their coordinators.
        generate(cluster, load, max(64, count // 20))
        settle(cluster)
    runs: dict[str, list[dict[str, float]]] = {side: [] for side in clusters}
    for number in range(rounds):
        for side in reversed(clusters) if number % 2 else clusters:
            runs[side].append(measure(clusters[side], load, count))
            print(f"round {number + 1}, {side}: {runs[side][-1]}", file=sys.stderr)
    runs["ratios"] = [{figure: tested[figure] / baseline[figure] for figure in tested} for baseline, tested in zip(runs["baseline"], runs["tested"])]
    return {name: medians(figures) for name, figures in runs.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("baseline", help="the program to compare with, such as the last release")
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--loads", nargs="+", choices=LOADS, default=list(LOADS))
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--scale", type=float, default=1, help="multiplies the length of each run")
    parser.add_argument("--round-trip-ms", type=float, default=0, help="between any two nodes, added by a relay")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting for the program under test")
    parser.add_argument("--tls", action="store_true", help="between the nodes, and for the loads of `martlet bench`")
    options = parser.parse_args()
    settings = dict(setting.split("=", 1) for setting in options.set)
    with (
        running(options.baseline, options.nodes, options.round_trip_ms, {}, options.tls) as baseline,
        running(binary(), options.nodes, options.round_trip_ms, settings, options.tls) as tested,
    ):
        for name in options.loads:
            figures = compare({"baseline": baseline, "tested": tested}, LOADS[name], options.rounds, options.scale)
            print(json.dumps({"load": name, "nodes": options.nodes, **figures}), flush=True)


if __name__ == "__main__":
    main()

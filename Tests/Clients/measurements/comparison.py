"""What each operation costs Martlet and Apache Kafka: `python -m measurements.comparison [KAFKA]`. Needs root.

Each server has a loop device of its own, which counts what reaches the disk. It first repeats all loads until it has stopped getting faster.
Then, for each load, the servers take turns. Prints table rows. A cell has the median, and in brackets the range.
"""

import argparse
import contextlib
import dataclasses
import json
import pathlib
import statistics
import sys
import tempfile
from collections.abc import Callable, Iterator

from harness.apache_kafka import running_kafka
from harness.cluster import Cluster
from harness.limited_disks import LimitedDisks, LoopDisk
from harness.node import binary
from measurements import failover
from measurements.memory import status_bytes
from measurements.speed import LOADS, cpu_seconds, create_topics, generate, running, settle

TITLES = {
    "bulk": "Produce, 6 partitions",
    "wide": "Produce, 1,000 partitions",
    "consume": "Consume, 6 partitions",
    "singles": "Single records, 32 clients",
    "alone": "One record at a time",
    "commits": "Offset commits, 32 clients",
    "transactions": "Transactions, 32 producers",
}
KAFKA_SETTINGS: dict[str, dict[str, object]] = {"Kafka": {}, "Kafka, syncing": {"log.flush.interval.messages": 1}}
"""The second is the broker's default for `flush.messages`, so it also covers the topics of offsets and transactions."""
CONSUMED_RECORDS = 3_000_000
WARM_UP_ROUNDS_MIN, WARM_UP_ROUNDS_MAX = 3, 30
COMPILER_SECONDS_MAX = 1
"""In a round of a warm JVM. The CPU alone is too noisy to show that it is still falling slowly."""


@dataclasses.dataclass(frozen=True)
class Cost:
    """Of one record, commit or transaction."""

    cpu_us: float
    disk_bytes: float


@dataclasses.dataclass
class Server:
    name: str
    cluster: Cluster
    disk: LoopDisk
    costs: dict[str, list[Cost]] = dataclasses.field(default_factory=dict)
    resident_mib: list[float] = dataclasses.field(default_factory=list)

    def run(self, load: str) -> int:
        """Returns the number of operations."""
        if load == "consume":
            return json.loads(self.cluster.nodes[0].martlet("bench", "consume", "--topic", "filled"))["records"]
        generate(self.cluster, LOADS[load], LOADS[load].count)
        return LOADS[load].count

    def measure(self, load: str) -> Cost:
        cpu, writes = cpu_seconds(self.cluster), self.disk.writes()
        count = self.run(load)
        settle(self.cluster)
        cpu = cpu_seconds(self.cluster) - cpu
        self.disk.sync()
        return Cost(cpu * 1e6 / count, (self.disk.writes() - writes).bytes / count)

    def warm_up(self) -> int:
        """Returns the number of rounds until one was at most a tenth cheaper than any before it, and left the JVM little to compile."""
        self.cluster.nodes[0].martlet("bench", "produce", "--topic", "filled", "--records", str(CONSUMED_RECORDS))
        rounds: list[float] = []
        while len(rounds) < WARM_UP_ROUNDS_MAX:
            cpu, compiling = cpu_seconds(self.cluster), compiler_seconds(self.cluster)
            for load in TITLES:
                self.run(load)
            rounds.append(cpu_seconds(self.cluster) - cpu)
            compiling = compiler_seconds(self.cluster) - compiling
            print(f"{self.name}, warming up: {rounds[-1]:.1f} s of CPU, {compiling:.1f} s of it for compiling", file=sys.stderr)
            if len(rounds) >= WARM_UP_ROUNDS_MIN and rounds[-1] >= 0.9 * min(rounds[:-1]) and compiling <= COMPILER_SECONDS_MAX:
                return len(rounds)
        raise SystemExit(f"{self.name} is still getting faster after {len(rounds)} rounds")

    def record(self, load: str) -> None:
        self.costs.setdefault(load, []).append(cost := self.measure(load))
        self.resident_mib.append(max(status_bytes(node, "VmRSS") for node in self.cluster.nodes) / 2**20)
        print(f"{self.name}, {load}: {cost.cpu_us:.3g} µs", file=sys.stderr)


def compiler_seconds(cluster: Cluster) -> float:
    """The CPU time of the JVM's compiler threads."""
    nanoseconds = 0
    for node in cluster.nodes:
        for thread in pathlib.Path(f"/proc/{node.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
                if "CompilerThre" in (thread / "comm").read_text():
                    nanoseconds += int((thread / "schedstat").read_text().split()[0])
    return nanoseconds / 1e9


@contextlib.contextmanager
def running_servers(kafka: pathlib.Path | None) -> Iterator[list[Server]]:
    with LimitedDisks(tempfile.gettempdir()) as disks, contextlib.ExitStack() as stack:
        servers = []
        for name, nodes in {"Martlet": 1, "Martlet, three nodes": 3}.items():
            disk = disks.add()
            servers.append(Server(name, stack.enter_context(running(binary(), nodes, 0, {}, place=disk.place)), disk))
        for name, settings in KAFKA_SETTINGS.items() if kafka else ():
            disk = disks.add()
            servers.append(Server(name, stack.enter_context(running_kafka(kafka, 1, settings, place=disk.place)), disk))
            create_topics(servers[-1].cluster)
        yield servers


def two_digits(value: float) -> str:
    rounded = float(f"{value:.2g}")
    return f"{rounded:,.0f}" if rounded >= 10 else str(rounded)


def cell(values: list[float]) -> str:
    return f"{two_digits(statistics.median(values))} ({two_digits(min(values))}–{two_digits(max(values))})"


def print_row(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def print_costs(title: str, servers: list[Server], figure: Callable[[Cost], float]) -> None:
    print_row(title, *(server.name for server in servers))
    for load, row in TITLES.items():
        print_row(row, *(cell([figure(cost) for cost in server.costs[load]]) for server in servers))
    print()


def compare_costs(kafka: pathlib.Path | None, rounds: int) -> None:
    with running_servers(kafka) as servers:
        warm_ups = [server.warm_up() for server in servers]
        for load in TITLES:
            # The first run after a pause may have to read its files back into the page cache.
            for server in servers:
                server.measure(load)
            for number in range(rounds):
                for server in reversed(servers) if number % 2 else servers:
                    server.record(load)
    print_costs("CPU per operation, µs", servers, lambda cost: cost.cpu_us)
    print_costs("Disk bytes per operation", servers, lambda cost: cost.disk_bytes)
    print_row("Resident memory of a node, MiB", *(cell(server.resident_mib) for server in servers))
    print_row("Rounds of warm-up", *map(str, warm_ups))


def print_pauses(name: str, cluster: Cluster, kills: int) -> None:
    print_row(f"{name}: pause in commits after a kill, s", cell(failover.commits(cluster, "confluent", kills, "SIGKILL")))
    print_row(f"{name}: pause in Java's commits after a freeze, s", cell(failover.commits(cluster, "java", kills, "SIGSTOP")))


def compare_failovers(kafka: pathlib.Path | None, kills: int) -> None:
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(pathlib.Path(directory))
        try:
            cluster.start()
            print_pauses("Martlet", cluster, kills)
        finally:
            cluster.end()
    if kafka:
        with running_kafka(kafka, 3) as cluster:
            print_pauses("Kafka", cluster, kills)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kafka", nargs="?", type=pathlib.Path, help="an unpacked release of Apache Kafka; without it, only Martlet is measured")
    parser.add_argument("--rounds", type=int, default=5, help="the number of measured runs of each load, and of kills and freezes")
    options = parser.parse_args()
    compare_costs(options.kafka, options.rounds)
    compare_failovers(options.kafka, options.rounds)


if __name__ == "__main__":
    main()

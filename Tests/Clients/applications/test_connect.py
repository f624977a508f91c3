"""Kafka Connect and Debezium, whose configuration, offsets and change-data topics are compacted, and whose sources write exactly once."""

import json
import os
import pathlib
import signal
import threading
import time

import pytest

from adapters import Confluent
from harness.cluster import Cluster
from harness.commands import parsed
from harness.connect import Worker
from harness.postgres import Database
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=200)

FILE = "org.apache.kafka.connect.file.FileStream"


def debezium(database: Database) -> dict[str, str]:
    """A connector that follows the database's tables, each into a topic `shop.public.TABLE`."""
    return {
        "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
        "database.hostname": "127.0.0.1",
        "database.port": str(database.port),
        "database.user": "postgres",
        "database.password": "none",
        "database.dbname": "postgres",
        "topic.prefix": "shop",
        "plugin.name": "pgoutput",
        "tasks.max": "1",
        "topic.creation.default.replication.factor": "-1",
        "topic.creation.default.partitions": "1",
    }


class Copied:
    """A file that Connect copies line by line, through a topic, into another."""

    def __init__(self, directory: pathlib.Path):
        self.source, self.target, self.lines = directory / "source", directory / "target", 0
        self.source.touch()

    def connect(self, worker: Worker) -> None:
        worker.connect("source", {"connector.class": f"{FILE}SourceConnector", "file": str(self.source), "topic": "lines", "tasks.max": "1"})
        worker.connect("sink", {"connector.class": f"{FILE}SinkConnector", "file": str(self.target), "topics": "lines", "tasks.max": "1"})

    def write(self, count: int = 50) -> None:
        with self.source.open("a") as file:
            file.writelines(f"line {n}\n" for n in range(self.lines, self.lines + count))
        self.lines += count

    def missing(self) -> set[str]:
        there = set(self.target.read_text().splitlines()) if self.target.exists() else set()
        return {f"line {n}" for n in range(self.lines)} - there


class Followed:
    """A table of PostgreSQL that Debezium follows."""

    topic = "shop.public.customers"

    def __init__(self, database: Database):
        self.database, self.rounds = database, 0
        database.sql("CREATE TABLE customers (id int PRIMARY KEY, name text); INSERT INTO customers SELECT i, 'first' FROM generate_series(1, 100) i")

    def connect(self, worker: Worker) -> None:
        compacted = {"topic.creation.default.cleanup.policy": "compact", "topic.creation.default.segment.bytes": str(1 << 20)}
        worker.connect("shop", {**debezium(self.database), **compacted})

    def write(self) -> None:
        self.rounds += 1
        filler = "x" * 2000
        self.database.sql(f"UPDATE customers SET name = 'round {self.rounds} {filler}' WHERE id % 3 <> {self.rounds % 3}")
        self.database.sql(f"DELETE FROM customers WHERE id = {self.rounds}; INSERT INTO customers VALUES ({1000 + self.rounds}, 'new')")

    def missing(self, cluster: Cluster) -> set[str]:
        """Rows that a reader of the topic would have otherwise."""
        table = {key: name for key, name in self.database.sql("SELECT id, name FROM customers")}
        there: dict[str, str] = {}
        for record in Confluent(cluster.address).replay(self.topic, 0):
            key = str(json.loads(record.key)["id"])
            change = json.loads(record.value) if record.value else None
            if change and change["after"]:
                there[key] = change["after"]["name"]
            else:
                there.pop(key, None)
        return {key for key, _ in table.items() ^ there.items()}


def wait(what: str, missing, worker: Worker, timeout: float = DEADLINE) -> None:
    end = time.monotonic() + timeout
    while left := missing():
        assert time.monotonic() < end, f"{what}: {len(left)} are not there: {sorted(left)[:5]}; {worker.said()}"
        time.sleep(0.2)


def test_connectors_go_on_where_they_were(new_cluster, tmp_path):
    """Each node dies in turn while they work; the worker is stopped and killed."""
    cluster = new_cluster(config={"log.cleaner.backoff.ms": 100, "log.cleaner.min.cleanable.ratio": 0.01})
    worker, database = Worker(cluster.address, tmp_path), Database()
    try:
        worker.start()
        file, table = Copied(tmp_path), Followed(database)
        file.connect(worker)
        table.connect(worker)

        def check(when: str) -> None:
            file.write()
            for _ in range(5):
                table.write()
            wait(f"lines {when}", file.missing, worker)
            wait(f"rows {when}", lambda: table.missing(cluster), worker)

        check("at first")
        for victim in cluster.nodes:
            victim.kill()
            check(f"without {victim.address}")
            victim.start()
            cluster.wait_healthy()
        for way in (signal.SIGTERM, signal.SIGKILL):
            worker.end(way)
            file.write()
            table.write()
            # It is told nothing again: the connectors are those that the cluster knows.
            worker.start()
            worker.wait_running(["source", "sink", "shop"])
            check(f"after {way.name}")
    finally:
        worker.end()
        database.end()


class Numbers:
    """0, 1, 2 and so on, written all the time into a file and a table, from which connectors copy them, each into a topic of its own."""

    def __init__(self, cluster: Cluster, directory: pathlib.Path, database: Database):
        self.cluster, self.database, self.file, self.written = cluster, database, directory / "numbers", 0
        self.file.touch()
        database.sql("CREATE TABLE numbers (id int PRIMARY KEY)")
        self.stopping = threading.Event()
        self.writer = threading.Thread(target=self._write, daemon=True)
        self.writer.start()

    def _write(self) -> None:
        while not self.stopping.wait(0.2):
            first, self.written = self.written, self.written + 10
            with self.file.open("a") as file:
                file.writelines(f"{n}\n" for n in range(first, self.written))
            self.database.sql(f"INSERT INTO numbers SELECT generate_series({first}, {self.written - 1})")

    def stop(self) -> None:
        self.stopping.set()
        self.writer.join()

    def connect(self, worker: Worker, support: str) -> None:
        file = {"connector.class": f"{FILE}SourceConnector", "file": str(self.file), "tasks.max": "1", "exactly.once.support": support}
        worker.connect("polls", {**file, "topic": "polls", "transaction.boundary": "poll"})
        # Its transactions are open nearly always.
        interval = {"transaction.boundary": "interval", "transaction.boundary.interval.ms": "3000"}
        worker.connect("intervals", {**file, "topic": "intervals", **interval})
        worker.connect("shop", {**debezium(self.database), "exactly.once.support": support})

    def there(self, topic: str, isolation: str = "read_committed") -> list[int]:
        values = [json.loads(record.value) for record in Confluent(self.cluster.address).replay(topic, 0, isolation)]
        return [value["after"]["id"] if isinstance(value, dict) else int(value) for value in values]

    def pause_in_transaction(self, worker: Worker) -> bool:
        """Pauses the worker. It stays paused only if it has written records to `intervals` in a transaction that it has not asked to commit."""
        worker.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, worker.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        has_records = len(self.there("intervals", "read_uncommitted")) > len(self.there("intervals"))
        # This comes last, so that a commit that was in flight has reached the coordinator.
        told = parsed(self.cluster, "transactions", "list", "--open", "--output", "json")
        if has_records and any(each["id"] == "connect-intervals-0" and each["state"] == "Ongoing" for each in told):
            return True
        worker.process.send_signal(signal.SIGCONT)
        return False

    def check(self, when: str, worker: Worker) -> None:
        """What is written from now on comes into each topic, where each number is once, and in order."""
        wanted = self.written if self.stopping.is_set() else self.written + 20
        for topic in ("polls", "intervals", "shop.public.numbers"):

            def missing() -> set[str]:
                there = self.there(topic)
                wrong = [f"{number} as number {n}" for n, number in enumerate(there) if number != n]
                assert not wrong, f"{topic} {when} has {wrong[:5]}; {worker.said()}"
                return {str(n) for n in range(len(there), wanted)}

            wait(f"{topic} {when}", missing, worker)


def test_a_source_worker_writes_each_record_once(new_cluster, tmp_path):
    """A worker that ran without exactly-once support gets it by the steps of Kafka's manual. Then each node dies in turn, and the worker."""
    cluster = new_cluster()
    worker, database = Worker(cluster.address, tmp_path), Database()
    numbers = Numbers(cluster, tmp_path, database)
    try:
        for support in ("disabled", "preparing", "enabled"):
            worker.end(signal.SIGTERM)
            worker.settings["exactly.once.source.support"] = support
            # Until it has that support, records come again if a task is not given the time to commit its offsets.
            worker.settings["task.shutdown.graceful.timeout.ms"] = "10000" if support == "enabled" else "90000"
            worker.start()
            if support == "enabled":
                # A task that is starting waits for the worker's herder, which deadlocks if it is stopping that task to reconfigure it.
                worker.wait_running(["polls", "intervals", "shop"])
            if support != "preparing":
                numbers.connect(worker, "required" if support == "enabled" else "requested")
            numbers.check(f"with support {support}", worker)
        for victim in cluster.nodes:
            victim.kill()
            numbers.check(f"without {victim.address}", worker)
            victim.start()
            cluster.wait_healthy()
        until("the worker is in a transaction", lambda: numbers.pause_in_transaction(worker), pause=1)
        worker.end(signal.SIGKILL)
        worker.start()
        numbers.check("after the worker was killed", worker)
        numbers.stop()
        numbers.check("at the end", worker)
        assert len(numbers.there("intervals", "read_uncommitted")) > numbers.written, "the worker died with nothing to undo"
    finally:
        numbers.stop()
        worker.end()
        database.end()

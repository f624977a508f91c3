"""Transactional producers that commit and abort, and the check that consumers see exactly the right records."""

import collections
import json
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Producer

from harness import jvm
from harness.cluster import Cluster
from harness.contents import read_to_end
from harness.records import fresh
from harness.waiting import DEADLINE
from harness.wire import Wire

PARTITIONS = 3


class ConfluentWriter:
    """librdkafka's transactional producer. Every error raises."""

    def __init__(self, address: str, topic: str, transactional_id: str, timeout_ms: int = 60_000) -> None:
        self.topic = topic
        timing = {"transaction.timeout.ms": timeout_ms, "reconnect.backoff.max.ms": 500, "linger.ms": 1}
        self.producer = Producer({"bootstrap.servers": address, "transactional.id": transactional_id, "log_level": 0, **timing})
        self.producer.init_transactions(DEADLINE)

    def begin(self, values: list[str]) -> None:
        """Opens a transaction and writes one value to each partition. It flushes, because an abort discards unsent records."""
        self.producer.begin_transaction()
        for partition, value in enumerate(values):
            self.producer.produce(self.topic, value.encode(), partition=partition)
        assert self.producer.flush(DEADLINE) == 0, f"{values} were not acknowledged"

    def end(self, commit: bool) -> None:
        if commit:
            self.producer.commit_transaction(DEADLINE)
        else:
            self.producer.abort_transaction(DEADLINE)

    def transact(self, values: list[str], commit: bool) -> None:
        self.begin(values)
        self.end(commit)

    def close(self) -> None:
        """Fails the records that a call is waiting for."""
        self.producer.purge()


class JavaWriter:
    """Apache Kafka's transactional producer (java/TransactionWriter.java). Every error raises."""

    def __init__(self, address: str, topic: str, transactional_id: str) -> None:
        *java, _main_class = jvm.command("java")
        options = json.dumps({"bootstrap": address, "topic": topic, "id": transactional_id})
        self.process = subprocess.Popen([*java, "TransactionWriter", options], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def transact(self, values: list[str], commit: bool) -> None:
        print(json.dumps({"values": values, "commit": commit}), file=self.process.stdin, flush=True)
        response = self.process.stdout.readline()
        assert response.strip() == "{}", f"Java, {'commit' if commit else 'abort'} of {values}: {response or 'the program exited'}"

    def close(self) -> None:
        self.process.kill()
        self.process.wait(DEADLINE)


class TransactionalLoad:
    """One topic, to which each library's producer writes in a thread. Every fourth transaction is aborted."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.topic = cluster, fresh("transactions")
        with Wire(cluster.host, cluster.port) as wire:
            assert wire.create_topic(self.topic, PARTITIONS, replicas=cluster.replicas) == 0
        self.committed: list[str] = []
        self.aborted: list[str] = []
        """The values of the transactions that ended so."""
        self.counts = {"java": 0, "librdkafka": 0}
        """Ended transactions, by transactional id."""
        self.writers = {"librdkafka": ConfluentWriter(cluster.address, self.topic, "librdkafka"), "java": JavaWriter(cluster.address, self.topic, "java")}
        self.stopping = threading.Event()
        self.threads = ThreadPoolExecutor(len(self.writers))
        self.running = [self.threads.submit(self._write, name) for name in self.writers]
        self.held: list[tuple[ConfluentWriter, list[str], bool]] = []

    def _write(self, name: str) -> None:
        # The pause limits the rate, which leaves processor time for the nodes.
        while not self.stopping.wait(0.05):
            number = self.counts[name]
            commit, values = number % 4 != 3, [f"{name} {number} {partition}" for partition in range(PARTITIONS)]
            self.writers[name].transact(values, commit)
            (self.committed if commit else self.aborted).extend(values)
            self.counts[name] = number + 1

    def wait_for_progress(self) -> None:
        """Waits until each producer has committed and aborted again. Raises a producer's error."""
        before, deadline = dict(self.counts), time.monotonic() + DEADLINE
        while any(self.counts[name] < count + 4 for name, count in before.items()):
            for future in self.running:
                if future.done():
                    future.result()
            assert time.monotonic() < deadline, f"transactions stall: from {before} to {self.counts} in {DEADLINE} s"
            time.sleep(0.02)

    def open_long_transactions(self) -> None:
        """Opens two more transactions. `end_long_transactions` commits one and aborts the other."""
        for commit in (True, False):
            name = fresh("long")
            writer, values = ConfluentWriter(self.cluster.address, self.topic, name, 900_000), [f"{name} {partition}" for partition in range(PARTITIONS)]
            writer.begin(values)
            self.held.append((writer, values, commit))

    def end_long_transactions(self) -> None:
        while self.held:
            writer, values, commit = self.held.pop()
            writer.end(commit)
            (self.committed if commit else self.aborted).extend(values)

    def _read(self, isolation: str) -> collections.Counter[str]:
        records = read_to_end(self.cluster.address, [(self.topic, partition) for partition in range(PARTITIONS)], isolation)
        return collections.Counter(record.value().decode() for partition in records.values() for record in partition)

    def finish(self) -> None:
        """Stops the producers. read_committed must return each committed record once and no other; read_uncommitted adds each aborted record once."""
        self.stopping.set()
        for future in self.running:
            future.result(DEADLINE)
        assert self.committed and self.aborted
        for isolation, values in (("read_committed", self.committed), ("read_uncommitted", self.committed + self.aborted)):
            expected, deadline = collections.Counter(values), time.monotonic() + DEADLINE
            # A commit is acknowledged before its markers are written, so the last records may be late.
            while (found := self._read(isolation)) != expected:
                assert not found - expected, f"{isolation} returns aborted or duplicate records: {list(found - expected)[:10]}"
                assert time.monotonic() < deadline, f"{isolation} lacks records: {list(expected - found)[:10]}"

    def close(self) -> None:
        self.stopping.set()
        for writer in self.writers.values():
            writer.close()
        self.threads.shutdown(wait=False)

"""The two clusters of a mirror, and the link between them. The README lists the variables that choose another source."""

import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

from harness.batches import headers
from harness.cluster import Cluster
from harness.node import Node, binary
from harness.records import fresh
from harness.waiting import DEADLINE, T, until
from harness.wire import Wire

SETTINGS = {
    "group.initial.rebalance.delay.ms": 0,
    "log.cleaner.backoff.ms": 200,
    "limits.links.topic-interval-ms": 500,
    "limits.links.offset-interval-ms": 500,
    "limits.links.group-quiet-ms": 2000,
    # A busy machine must not make a promotion give up.
    "limits.links.drain-max-ms": 10_000,
}


class Stored(NamedTuple):
    place: tuple[int, int]
    """The partition and the offset."""
    timestamp: tuple[int, int]
    key: bytes | None
    value: bytes | None
    headers: list[tuple[str, bytes]] | None


class Site:
    """A cluster of any Kafka-compatible server, through a plaintext listener."""

    def __init__(self, server: Cluster | Node | str) -> None:
        self.address = server if isinstance(server, str) else server.address
        self.cluster = server if isinstance(server, Cluster) else None
        self.nodes = self.cluster.nodes if self.cluster else []

    def run(self, *words: str, status: int | None = 0) -> subprocess.CompletedProcess[str]:
        command = [binary(), *words, "--bootstrap", self.address, "--timeout", str(DEADLINE)]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=3 * DEADLINE)
        assert status in (None, done.returncode), f"{words}: status {done.returncode}\n{done.stdout}{done.stderr}"
        return done

    def create(self, topic: str, partitions: int = 1, *settings: str) -> str:
        self.run("topics", "create", topic, "--partitions", str(partitions), *(f"--config={setting}" for setting in settings))
        return topic

    def describe(self, topic: str) -> dict[str, Any]:
        return json.loads(until(f"{topic} exists", lambda: self.run("topics", "describe", topic, "-o", "json", status=None).stdout))

    def producer(self, settings: dict[str, object] | None = None) -> Producer:
        return Producer({"bootstrap.servers": self.address, "enable.idempotence": True, "log_level": 2, **(settings or {})})

    def consumer(self, group: str, settings: dict[str, object] | None = None) -> Consumer:
        own = {"bootstrap.servers": self.address, "group.id": group, "enable.auto.commit": False, "fetch.wait.max.ms": 20, "log_level": 2}
        return Consumer(own | (settings or {}))

    def write(self, topic: str, count: int, partition: int = 0, producer: Producer | None = None) -> list[int]:
        """Writes records with five keys and a header. Returns their offsets."""
        producer, results = self.producer() if producer is None else producer, []
        for number in range(count):
            fields = {"key": f"key-{number % 5}", "partition": partition, "headers": {"number": str(number)}}
            producer.produce(topic, fresh("value"), **fields, on_delivery=lambda error, record: results.append(error or record.offset()))
        assert producer.flush(DEADLINE) == 0 and all(isinstance(result, int) for result in results), results
        return results

    def records(self, topic: str, partitions: int = 1, isolation: str = "read_committed") -> list[Stored]:
        found, unfinished = [], set(range(partitions))
        with self.consumer(fresh("reader"), {"isolation.level": isolation, "enable.partition.eof": True, "check.crcs": True}) as consumer:
            consumer.assign([TopicPartition(topic, index, OFFSET_BEGINNING) for index in unfinished])
            while unfinished:
                record = consumer.poll(DEADLINE)
                assert record is not None, f"partitions {unfinished} of {topic} do not end"
                if record.error():
                    assert record.error().code() == KafkaError._PARTITION_EOF, record.error()
                    unfinished.discard(record.partition())
                else:
                    found.append(Stored((record.partition(), record.offset()), record.timestamp(), record.key(), record.value(), record.headers()))
        return sorted(found)

    def batches(self, topic: str, partition: int = 0) -> list[dict[str, Any]]:
        """All batches as they are stored, with transaction markers. Empty while no bootstrap server leads the partition."""
        for host, port in (address.rsplit(":", 1) for address in self.address.split(",")):
            with Wire(host, int(port)) as wire:
                wire.refuse_relay()
                found, (error, _, offset) = [], wire.list_offset(topic, partition, -2)
                while not error:
                    error, _, data = wire.fetch(topic, partition, offset, max_wait_ms=0)
                    if error:
                        break
                    if not data:
                        return found
                    found += headers(data)
                    offset = found[-1].get("last", found[-1]["base"]) + 1
        return []

    def committed(self, group: str, topic: str) -> tuple[int, str | None]:
        with self.consumer(group) as consumer:
            [found] = consumer.committed([TopicPartition(topic, 0)], DEADLINE)
        return found.offset, found.metadata

    def commit(self, group: str, topic: str, offset: int, metadata: str = "") -> None:
        with self.consumer(group) as consumer:
            consumer.commit(offsets=[TopicPartition(topic, 0, offset, metadata)], asynchronous=False)

    def crash(self, topic: str | None = None) -> None:
        """Kills the leader of the topic's first partition, or else the controller, and restarts it."""
        if not self.cluster:
            subprocess.run([os.environ["MARTLET_MIRROR_CRASH"]], check=True, timeout=2 * DEADLINE)
            return
        with Wire(self.cluster.host, self.cluster.port) as wire:
            controller = until("there is a controller", lambda: max(0, wire.metadata([])["controller"]))
        (self.cluster.leader(topic, 0) if topic else self.nodes[controller - 1]).kill()
        self.cluster.start()


@contextlib.contextmanager
def martlet_site(directory: pathlib.Path, settings: dict[str, object] | None = None) -> Iterator[Site]:
    cluster = Cluster(directory, 3, SETTINGS if settings is None else settings)
    try:
        cluster.start()
        yield Site(cluster)
    finally:
        cluster.end()
        for node in cluster.nodes:
            shutil.rmtree(node.directory / "data", ignore_errors=True)


def source_site(directory: pathlib.Path, settings: dict[str, object] | None = None) -> contextlib.AbstractContextManager[Site]:
    address = os.environ.get("MARTLET_MIRROR_SOURCE")
    return contextlib.nullcontext(Site(address)) if address else martlet_site(directory, settings)


class Link:
    """A link for the topics and groups whose names begin with its own."""

    def __init__(self, source: Site, target: Site, name: str | None = None) -> None:
        self.source, self.target, self.name = source, target, name or fresh("link")

    def create(self, *options: str, address: str | None = None, status: int = 0) -> str:
        pattern = f"{self.name}.*"
        return self.run("create", "--from", address or self.source.address, "--topics", pattern, "--groups", pattern, *options, status=status)

    def accept_open_access(self) -> None:
        """For a target that does not protect the topics as the source does."""
        self.target.run("cluster", "configure", f"mirror.open.access.links={self.name}")

    def run(self, command: str, *options: str, status: int | None = 0) -> str:
        done = self.target.run("mirror", command, self.name, *options, status=status)
        return done.stdout + done.stderr

    def status(self) -> dict[str, Any]:
        done = self.target.run("mirror", "status", self.name, "--json", status=None)
        assert done.stdout, done.stderr
        return json.loads(done.stdout)[0]

    def states(self, of: str = "topics") -> dict[str, str]:
        return {entry["name"]: entry["state"] for entry in self.status()[of]}

    def wait(self, what: str, condition: Callable[[], T]) -> T:
        """Like `until`, but a failure shows the link's status."""
        try:
            return until(what, condition, pause=0.25)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.run('status', '--partitions', status=None)}") from error

    def finding(self, code: str) -> str:
        """Waits for findings of that kind, and returns their texts."""
        return self.wait(f"the finding {code}", lambda: "\n".join(found["text"] for found in self.status()["findings"] if found["code"] == code))

    def remedy(self, code: str, command: str) -> list[str]:
        """Waits for a finding of that kind, and returns the arguments of the `martlet` command that it advises."""
        found = self.wait(f"the finding {code}", lambda: [found["remedy"] for found in self.status()["findings"] if found["code"] == code])
        [line] = re.findall(f"`martlet ({command} [^`]*)`", found[0])
        return shlex.split(line)

    def wait_until_copied(self, topic: str, partitions: int = 1) -> None:
        """Until both clusters have the same bytes. No partition may be empty."""

        def is_same(partition: int) -> bool:
            return [] != self.target.batches(topic, partition) == self.source.batches(topic, partition)

        self.wait(f"{topic} is copied", lambda: all(map(is_same, range(partitions))))

    def promote(self, *options: str) -> str:
        """Waits until the dry run passes, as an operator would."""
        self.wait("the dry run passes", lambda: self.target.run("mirror", "promote", self.name, *options, status=None).returncode == 0)
        return self.run("promote", *options, "--execute")

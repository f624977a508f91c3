"""Share groups with Java's and librdkafka's workers and Java's admin client, also while workers and nodes are killed and paused."""

import collections
import itertools
import json
import signal
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from confluent_kafka import Producer

from adapters.base import ClientError
from adapters.java import Java
from harness.cluster import Cluster
from harness.node import Node
from harness.records import fresh
from harness.waiting import DEADLINE, until
from harness.workers import Worker

pytestmark = pytest.mark.sleeps(seconds=40)

LIBRARIES = ["java", "librdkafka"]
Start = Callable[..., Worker]


@pytest.fixture
def start() -> Iterator[Start]:
    workers: list[Worker] = []

    def start_worker(*arguments: Any) -> Worker:
        workers.append(Worker(*arguments))
        return workers[-1]

    yield start_worker
    for worker in workers:
        worker.kill()


def new_queue(node: Node, *settings: str, partitions: int = 1) -> str:
    """The name of a topic and of its group. The dead-letter topic is dlq.NAME."""
    name = fresh("jobs")
    node.martlet("topics", "create", name, "--partitions", str(partitions))
    configs = [f"--config={setting}" for setting in ("share.auto.offset.reset=earliest", *settings)]
    node.martlet("groups", "configure", name, "--dead-letter-topic", f"dlq.{name}", *configs)
    return name


def is_finished(node: Node, group: str) -> bool:
    first_line = node.martlet("groups", "describe", group, "--output", "json", status=None).splitlines()[0]
    return first_line.startswith("{") and {row.get("lag") for row in json.loads(first_line)["partitions"]} == {0}


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_retry_waits_and_blocks_only_its_key(martlet: Node, start: Start, library: str) -> None:
    name = new_queue(martlet, "share.ordering=key", "share.retry.backoff.ms=1s")
    martlet.martlet("produce", name, "-K:", stdin="a:retry-a1\na:a2\nb:bad-b1\nb:b2\nc:c1\n")
    worker = start(library, martlet.address, name, name)
    until("all records are finished", lambda: len(worker.values) >= 6 and is_finished(martlet, name), pause=0.2)
    worker.close()
    assert worker.values[:3] == ["retry-a1", "bad-b1", "c1"]
    assert [value for value in worker.values[3:] if value != "b2"] == ["retry-a1", "a2"]
    first, second = (delivery for delivery in worker.deliveries if delivery["value"] == "retry-a1")
    assert second["count"] == 2 and second["time"] - first["time"] >= 990
    assert martlet.martlet("consume", f"dlq.{name}", "-K:") == "b:bad-b1\n"


@pytest.mark.parametrize("library", LIBRARIES)
def test_read_committed_workers_get_no_aborted_record(martlet: Node, start: Start, library: str) -> None:
    name = new_queue(martlet, "share.isolation.level=read_committed")
    worker = start(library, martlet.address, name, name)
    producer = Producer({"bootstrap.servers": martlet.address, "transactional.id": name})
    producer.init_transactions(DEADLINE)
    for value in ("first", "aborted", "last"):
        producer.begin_transaction()
        producer.produce(name, value)
        assert producer.flush(DEADLINE) == 0
        (producer.abort_transaction if value == "aborted" else producer.commit_transaction)(DEADLINE)
    until("all records are finished", lambda: "last" in worker.values and is_finished(martlet, name), pause=0.2)
    assert worker.values == ["first", "last"]


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_large_batch_is_delivered_in_portions_and_a_busy_key_delays_no_other(martlet: Node, start: Start, library: str) -> None:
    name = new_queue(martlet, "share.ordering=key", "share.retry.backoff.ms=10m")
    producer = Producer({"bootstrap.servers": martlet.address, "compression.type": "zstd", "linger.ms": 1000})
    for number in range(5000):
        producer.produce(name, f"retry-{number}", "busy")
    others = [f"good-{number}" for number in range(100)]
    for value in others:
        producer.produce(name, value, value)
    assert producer.flush(DEADLINE) == 0
    worker = start(library, martlet.address, name, name)
    until("the other keys are delivered", lambda: len(worker.values) > len(others), pause=0.2)
    worker.close()
    assert sorted(worker.values) == sorted(["retry-0", *others])
    # One poll of the Java client may return two fetches.
    assert worker.deliveries[0]["polled"] <= 2 * 32, "a worker whose speed is unknown gets only a part of the batch"


def test_a_worker_that_releases_whole_polls_from_three_leaders_loses_only_the_bad_records(new_cluster: Callable[..., Cluster], start: Start) -> None:
    cluster = new_cluster()
    node = cluster.nodes[0]
    name = new_queue(node, "share.delivery.count.limit=2", partitions=3)
    until("each node leads a partition", lambda: len({cluster.leader(name, partition).address for partition in range(3)}) == 3, pause=0.2)
    values = [f"{'good' if number % 4 == 3 else 'poison'}-{number}" for number in range(48)]
    producer = Producer({"bootstrap.servers": cluster.address})
    for number, value in enumerate(values):
        producer.produce(name, value, partition=number % 3)
    assert producer.flush(DEADLINE) == 0
    worker = start("java", cluster.address, name, name)
    until("all records are finished", lambda: len(worker.values) >= len(values) and is_finished(node, name), pause=0.2)
    worker.close()
    assert sorted(node.martlet("consume", f"dlq.{name}").split()) == sorted(value for value in values if value.startswith("poison"))
    assert {delivery["polled"] for delivery in worker.deliveries if delivery["count"] == 2} == {1}


def test_java_limits_its_polls_renews_a_lock_and_administers_the_group(martlet: Node, start: Start) -> None:
    name, admin = new_queue(martlet), Java(martlet.address)
    martlet.martlet("produce", name, "--compression", "zstd", stdin="one\nslow\nthree\n")
    worker = start("java", martlet.address, name, name, {"share.acquire.mode": "record_limit", "max.poll.records": 1})
    until("all records are finished", lambda: len(worker.values) >= 4 and is_finished(martlet, name), pause=0.2)
    assert sorted(worker.values) == ["one", "slow", "slow", "three"], "a poll returns a renewed record again"
    assert {delivery["count"] for delivery in worker.deliveries} == {1} and worker.deliveries[0]["polled"] == 1
    assert admin.call("all-groups")[name] == "Share share Stable" and admin.call("features")["share.version"] == 2
    assert admin.call("share-members", group=name) == [f"java [{name}-0]"]
    with pytest.raises(ClientError, match="GroupNotEmpty"):
        admin.call("alter-share-offset", group=name, topic=name, partition=0, offset=1)
    worker.close()
    admin.call("alter-share-offset", group=name, topic=name, partition=0, offset=1)
    assert admin.call("share-offsets", group=name) == {f"{name}-0": [1, 2]}
    admin.call("delete-share-offsets", group=name, topic=name)
    assert admin.call("share-offsets", group=name) == {}
    admin.call("delete-share-group", group=name)
    assert name not in admin.call("all-groups")


class Jobs:
    """Produces numbered jobs to three partitions, and counts their deliveries."""

    def __init__(self, cluster: Cluster, name: str, workers: list[Worker]) -> None:
        self.cluster, self.name, self.workers = cluster, name, workers
        self.producer = Producer({"bootstrap.servers": cluster.address, "enable.idempotence": True, "reconnect.backoff.max.ms": 200})
        self.sent: list[str] = []

    def send(self) -> list[str]:
        for partition, kind in itertools.product(range(3), ("good", "retry", "bad", "good")):
            self.sent.append(f"{kind}-{len(self.sent)}")
            self.producer.produce(self.name, self.sent[-1], partition=partition)
        assert self.producer.flush(DEADLINE) == 0
        return self.sent[-12:]

    def counts(self) -> collections.Counter[str]:
        return collections.Counter(value for worker in self.workers for value in worker.values)

    def finish(self) -> None:
        node = next(node for node in self.cluster.nodes if node.alive)
        until("all jobs are finished", lambda: self.counts().keys() == set(self.sent) and is_finished(node, self.name), pause=0.2)

    def reach(self, workers: list[Worker]) -> None:
        """Sends jobs until each of the workers has received another."""
        before = [len(worker.deliveries) for worker in workers]
        until("each worker gets a job", lambda: self.send() and all(len(w.deliveries) > count for w, count in zip(workers, before)), pause=0.2)


def test_every_job_is_accepted_or_becomes_one_dead_letter_through_faults(new_cluster: Callable[..., Cluster], start: Start) -> None:
    cluster = new_cluster(3)
    name = new_queue(cluster.nodes[0], "share.delivery.count.limit=100", "share.retry.backoff.ms=50", partitions=3)
    workers = [start(library, cluster.address, name, name, {"reconnect.backoff.max.ms": 200}) for library in LIBRARIES * 2]
    jobs = Jobs(cluster, name, workers)
    jobs.reach(workers)
    jobs.finish()
    finished = jobs.counts()

    for worker in workers[2:]:
        worker.process.send_signal(signal.SIGSTOP)
    jobs.reach(workers[:2])
    for worker in workers[2:]:
        worker.process.send_signal(signal.SIGCONT)
    jobs.send()
    for worker in workers[2:]:
        worker.kill()

    for find_victim in (lambda: cluster.leader(name, 0), lambda: cluster.coordinator(name)):
        victim = find_victim()
        jobs.send()
        victim.kill()
        jobs.send()
        jobs.finish()
        cluster.start()

    paused = cluster.leader(name, 1)
    other = next(node for node in cluster.nodes if node is not paused)
    jobs.send()
    cluster.pause(paused)
    until("another node leads", lambda: cluster.leader(name, 1, other) is not paused)
    cluster.resume(paused)
    jobs.reach(workers[:2])
    jobs.finish()

    for worker in workers[:2]:
        worker.close()
    assert finished.items() <= jobs.counts().items(), "a finished job was delivered again"
    assert sorted(other.martlet("consume", f"dlq.{name}").split()) == sorted(value for value in jobs.sent if value.startswith("bad"))

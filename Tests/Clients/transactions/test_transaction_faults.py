"""Transactions at their edges: back-to-back commit and abort, exhausted epochs, overlapping offsets, and coordinator changes."""

import struct
import time
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

from adapters import Java
from adapters.base import ClientError
from harness.cluster import Cluster
from harness.contents import read_to_end
from harness.node import Node, free_ports
from harness.proxy import Proxy
from harness.records import fresh
from harness.waiting import until
from harness.wire import Wire, string

pytestmark = pytest.mark.computes

PRODUCE, INIT_PRODUCER_ID, ADD_PARTITIONS_TO_TXN, END_TXN = 0, 22, 24, 26
COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR = 14, 16


class JavaProducer:
    """A transactional Java producer with a topic of its own."""

    def __init__(self, servers: Node | Cluster, timeout_ms: int):
        self.java, self.name, self.topic, self.timeout_ms = Java(servers.address), fresh("id"), fresh("topic"), timeout_ms
        with Wire(servers.host, servers.port) as wire:
            assert wire.create_topic(self.topic, replicas=getattr(servers, "replicas", 1)) == 0

    def do(self, *steps: str) -> None:
        """Runs steps of java/Transacting.java."""
        settings = {"transaction.timeout.ms": self.timeout_ms}
        self.java.call("transact", 300, settings, transaction=self.name, topic=self.topic, steps=list(steps))

    def state(self) -> str:
        return self.java.call("transaction", transaction=self.name)["state"]

    def committed(self) -> list[bytes]:
        """What a read_committed consumer gets once the last markers are written."""
        until("the transaction completes", lambda: self.state().startswith("Complete"))
        self.java.settings = {"isolation.level": "read_committed"}
        return [record.value for record in self.java.replay(self.topic, 0)]


@pytest.fixture
def new_producer() -> Iterator[Callable[..., JavaProducer]]:
    made: list[JavaProducer] = []

    def make(servers: Node | Cluster, timeout_ms: int = 60_000) -> JavaProducer:
        made.append(JavaProducer(servers, timeout_ms))
        return made[-1]

    yield make
    for producer in made:
        producer.do("close")


def init_producer_id(wire: Wire, name: str, times: int = 1) -> tuple[int, int]:
    """Sends InitProducerId v0 so many times, pipelined. Returns the last producer id and epoch."""
    identity = (-1, -1)
    while times > 0:
        count = min(times, 500)
        for _ in range(count):
            wire.send(INIT_PRODUCER_ID, 0, string(name) + struct.pack(">i", 60_000))
        for _ in range(count):
            _, error, producer, epoch = struct.unpack(">ihqh", wire.receive()[1].take(16))
            assert error in (0, COORDINATOR_LOAD_IN_PROGRESS)
            if error == 0:
                identity, times = (producer, epoch), times - 1
    return identity


def test_an_abort_right_after_a_commit_succeeds(new_cluster: Callable[..., Cluster], new_producer: Callable[..., JavaProducer]) -> None:
    producer = new_producer(new_cluster())
    producer.do("init", *["begin", "send good", "commit", "begin", "send bad", "abort"] * 50)
    assert producer.committed() == [b"good"] * 50


def test_commits_follow_a_timeout_at_the_last_epoch(new_node: Callable[..., Node], new_producer: Callable[..., JavaProducer]) -> None:
    node = new_node()
    producer = new_producer(node, timeout_ms=3000)
    with Wire(node.host, node.port, 60) as wire:
        assert init_producer_id(wire, producer.name, 32766)[1] == 32765
    producer.do("init", "begin", "write late")
    until("the transaction times out", lambda: producer.state() == "CompleteAbort")
    with pytest.raises(ClientError, match="InvalidProducerEpoch"):
        producer.do("write later")
    producer.do("abort", "begin", "send first", "commit", "begin", "send second", "commit")
    assert producer.committed() == [b"first", b"second"]


@pytest.mark.parametrize("aborted_records", [1, 2])
def test_librdkafka_loses_nothing_after_it_aborts_a_batch_whose_response_was_lost(new_node: Callable[..., Node], aborted_records: int) -> None:
    """It uses that batch's sequence numbers again. With the same number of records, the next batch looks like a retry."""
    front, topic = free_ports(1)[0], fresh("topic")
    node = new_node({"advertised": f"127.0.0.1:{front}"})
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic(topic) == 0
    with Proxy(front, node.port) as proxy:
        backoff = {"retry.backoff.ms": 3000, "retry.backoff.max.ms": 3000}
        producer = Producer({"bootstrap.servers": f"127.0.0.1:{front}", "transactional.id": fresh("id"), "linger.ms": 200, "log_level": 0, **backoff})
        producer.init_transactions(60)

        def begin(*values: bytes) -> None:
            producer.begin_transaction()
            for value in values:
                producer.produce(topic, value, partition=0)

        proxy.responses_to_lose.add(PRODUCE)
        begin(*[b"aborted"] * aborted_records)
        until("the response is lost", lambda: not proxy.responses_to_lose)
        time.sleep(0.5)  # The batch returns to the producer's queue, and waits there for its retry.
        producer.abort_transaction(60)

        begin(b"committed")
        with pytest.raises(KafkaException) as raised:
            producer.commit_transaction(60)
        assert raised.value.args[0].code() == KafkaError.UNKNOWN_PRODUCER_ID and raised.value.args[0].txn_requires_abort()
        producer.abort_transaction(60)
        begin(b"committed")
        producer.commit_transaction(60)

        def committed() -> list[bytes]:
            return [message.value() for message in read_to_end(f"127.0.0.1:{front}", [(topic, 0)], "read_committed")[topic, 0]]

        assert until("the marker is written", committed) == [b"committed"]


def test_the_offset_written_last_wins(martlet: Node) -> None:
    topic, group = fresh("in"), fresh("g")
    admin = Java(martlet.address)
    admin.create_topic(topic, 1)
    consumer = Consumer({"bootstrap.servers": martlet.address, "group.id": group})
    producers = {}
    for offset in (5, 10):
        name = fresh("id")
        producers[name] = Producer({"bootstrap.servers": martlet.address, "transactional.id": name})
        producers[name].init_transactions(30)
        producers[name].begin_transaction()
        producers[name].send_offsets_to_transaction([TopicPartition(topic, 0, offset)], consumer.consumer_group_metadata(), 30)
    for name in reversed(producers):
        producers[name].commit_transaction(30)
        until("the markers are written", lambda name=name: admin.call("transaction", transaction=name)["state"] == "CompleteCommit")
    assert consumer.committed([TopicPartition(topic, 0)], 30)[0].offset == 10
    consumer.close()


def test_an_open_transaction_stays_visible_after_its_coordinator_dies(new_cluster: Callable[..., Cluster], new_producer: Callable[..., JavaProducer]) -> None:
    cluster = new_cluster()
    producer = new_producer(cluster)
    producer.do("init", "begin", "send one", "commit", "begin", "write two")
    coordinator = cluster.coordinator(producer.name, of_transaction=True)
    coordinator.kill()
    cluster.start()
    assert producer.state() == "Ongoing"
    producer.do("commit")
    assert producer.committed() == [b"one", b"two"]


@pytest.mark.measures
def test_a_deposed_coordinator_does_not_acknowledge_a_commit(new_cluster: Callable[..., Cluster]) -> None:
    """EndTxn v0 keeps the epoch, so to the deposed coordinator the second commit looks like a retry of the first."""
    cluster, name, topic = new_cluster(), fresh("id"), fresh("topic")
    admin = Java(cluster.address)
    old = cluster.coordinator(name, of_transaction=True)
    other = next(node for node in cluster.nodes if node is not old)
    with Wire(old.host, old.port, 30) as wire:
        assert wire.create_topic(topic, replicas=3) == 0
        producer = string(name) + struct.pack(">qh", *init_producer_id(wire, name))

        def add_partition(to: Wire) -> bool:
            response = to.call(ADD_PARTITIONS_TO_TXN, 0, producer + struct.pack(">i", 1) + string(topic) + struct.pack(">ii", 1, 0))
            return response.data[-2:] == b"\0\0"

        def begin_elsewhere() -> bool:
            for node in cluster.nodes:
                if node is not old:
                    with Wire(node.host, node.port) as to:
                        if add_partition(to):
                            return True
            return False

        assert add_partition(wire)
        assert wire.call(END_TXN, 0, producer + b"\1").data[-2:] == b"\0\0"
        until("the first commit completes", lambda: admin.call("transaction", transaction=name)["state"] == "CompleteCommit")
        cluster.pause(old)
        until("another coordinator begins the second transaction", begin_elsewhere)
        wire.send(END_TXN, 0, producer + b"\1")
        cluster.resume(old)
        _, error = struct.unpack(">ih", wire.receive()[1].take(6))
    assert error == NOT_COORDINATOR
    assert Java(other.address).call("transaction", transaction=name)["state"] == "Ongoing"

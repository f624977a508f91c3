"""Consumers that name their rack (client.rack, KIP-392) read from the replica there, and miss nothing whoever dies."""

import json
import threading
import time
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness.cluster import Cluster
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

SELECTOR = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
TOPIC = "orders"


class Reader:
    """A consumer of one partition, from its start, that notes which node it reads from."""

    def __init__(self, cluster: Cluster, rack: str):
        self.values: list[bytes] = []
        self.offsets: list[int] = []
        self.nodes: list[int] = []
        self.consumer = Consumer(
            {
                "bootstrap.servers": cluster.address,
                "group.id": "unused",
                "enable.auto.commit": False,
                "auto.offset.reset": "error",
                "client.rack": rack,
                "fetch.wait.max.ms": 200,
                "statistics.interval.ms": 100,
                "stats_cb": self.told,
                "log_level": 0,
            }
        )
        self.consumer.assign([TopicPartition(TOPIC, 0, 0)])

    def told(self, statistics: str) -> None:
        topic = json.loads(statistics)["topics"].get(TOPIC)
        node = topic["partitions"]["0"]["broker"] if topic and "0" in topic["partitions"] else -1
        if node > 0 and self.nodes[-1:] != [node]:
            self.nodes.append(node)

    def read(self, count: int, timeout: float = DEADLINE) -> None:
        """Until so many records have been read in all."""
        end = time.monotonic() + timeout
        while len(self.values) < count:
            message = self.consumer.poll(0.1)
            assert time.monotonic() < end, f"{len(self.values)} of {count} records are read; nodes: {self.nodes}"
            if message is None:
                continue
            assert message.error() is None, message.error()
            self.values.append(message.value())
            self.offsets.append(message.offset())

    def settle(self, node: int, timeout: float = DEADLINE) -> None:
        """Until it reads from a node."""
        end = time.monotonic() + timeout
        while self.nodes[-1:] != [node]:
            assert time.monotonic() < end, f"it should read from node {node}, and has from {self.nodes}"
            assert self.consumer.poll(0.1) is None


@pytest.fixture
def new_reader(new_cluster: Callable[..., Cluster]) -> Iterator[Callable[[Cluster, str], Reader]]:
    """Closes the consumers, also after a failure. It depends on `new_cluster` so that the nodes still run then."""
    readers: list[Reader] = []

    def make(cluster: Cluster, rack: str) -> Reader:
        readers.append(Reader(cluster, rack))
        return readers[-1]

    yield make
    for reader in readers:
        reader.consumer.close()


def in_racks(cluster: Cluster) -> Cluster:
    """Node N stands in rack zone-N."""
    for number, node in enumerate(cluster.nodes, 1):
        node.arguments += ["--set", f"broker.rack=zone-{number}"]
    cluster.start()
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic(TOPIC, 1, replicas=3) == 0
    cluster.wait_healthy()
    return cluster


def produce(cluster: Cluster, values: list[bytes], pause: float = 0) -> None:
    producer = Producer({"bootstrap.servers": cluster.address, "enable.idempotence": True, "linger.ms": 1, "log_level": 0})
    failures: list = []
    for value in values:
        producer.produce(TOPIC, value, partition=0, on_delivery=lambda error, _: error and failures.append(error))
        producer.poll(pause)
    assert producer.flush(DEADLINE) == 0 and not failures, failures


def values(start: int, count: int) -> list[bytes]:
    return [b"%d" % n for n in range(start, start + count)]


@pytest.mark.measures
def test_a_consumer_reads_from_the_replica_in_its_rack(new_cluster, new_reader):
    cluster = in_racks(new_cluster(3, {"replica.selector.class": SELECTOR}, start=False))
    admin = AdminClient({"bootstrap.servers": cluster.address})
    racks = {node.id: node.rack for node in admin.describe_cluster().result(DEADLINE).nodes}
    assert racks == {1: "zone-1", 2: "zone-2", 3: "zone-3"}
    leader = cluster.nodes.index(cluster.leader(TOPIC, 0)) + 1
    near = leader % 3 + 1
    produce(cluster, values(0, 5000))
    reader = new_reader(cluster, f"zone-{near}")
    reader.read(5000)
    reader.settle(near)
    # A fetch that waits there is woken.
    begun = time.monotonic()
    produce(cluster, values(5000, 1))
    reader.read(5001)
    assert time.monotonic() - begun < 2
    # Nobody is left in the rack: the leader serves.
    cluster.nodes[near - 1].kill()
    produce(cluster, values(5001, 100))
    reader.read(5101)
    assert reader.values == values(0, 5101) and reader.offsets == list(range(5101))
    reader.settle(1 + cluster.nodes.index(cluster.leader(TOPIC, 0)))
    stranger = new_reader(cluster, "elsewhere")
    stranger.read(5101)
    stranger.settle(1 + cluster.nodes.index(cluster.leader(TOPIC, 0)))


def test_a_consumer_in_a_rack_misses_nothing_while_leaders_change(new_cluster, new_reader):
    cluster = in_racks(new_cluster(3, {"replica.selector.class": SELECTOR}, start=False))
    count = 3000
    writer = threading.Thread(target=produce, args=(cluster, values(0, count), 0.005))
    writer.start()
    readers = [new_reader(cluster, f"zone-{number}") for number in (1, 2, 3)]
    for round in range(3):
        for reader in readers:
            reader.read((round + 1) * count // 5)
        victim = cluster.leader(TOPIC, 0)
        victim.kill()
        time.sleep(0.5)
        victim.start()
        cluster.wait_healthy()
    writer.join()
    for reader in readers:
        reader.read(count)
        assert reader.values == values(0, count) and reader.offsets == list(range(count))
    # Who is never killed keeps its reader.
    assert any(len(set(reader.nodes)) > 1 for reader in readers)


def test_without_the_selector_racks_change_nothing(new_cluster, new_reader):
    cluster = in_racks(new_cluster(3, start=False))
    leader = cluster.nodes.index(cluster.leader(TOPIC, 0)) + 1
    produce(cluster, values(0, 100))
    reader = new_reader(cluster, f"zone-{leader % 3 + 1}")
    reader.read(100)
    reader.settle(leader)
    assert reader.nodes == [leader]

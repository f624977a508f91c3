"""What consumers and `martlet` commands see through single-address listeners. Each node has one, without a load balancer."""

import json
import shutil
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from harness.archive import QUICK, listed
from harness.cluster import Cluster
from harness.faulty_store import FaultyStore
from harness.node import free_ports
from harness.store import VARIABLES
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=10)

CONFIG = {"listener.security.protocol.map": "SINGLE:PLAINTEXT", "single.address.listeners": "SINGLE"}


def start(cluster: Cluster) -> list[str]:
    """Returns each node's address on the single-address listener."""
    addresses = [f"127.0.0.1:{port}" for port in free_ports(len(cluster.nodes))]
    for node, address in zip(cluster.nodes, addresses, strict=True):
        node.arguments += ["--listen", f"PLAINTEXT://{node.address},SINGLE://{address}"]
        node.environment = VARIABLES
    cluster.start()
    return addresses


def test_archived_records_are_read_through_any_node(new_cluster: Callable[..., Cluster], store: FaultyStore) -> None:
    """The one replica of `narrow` is remote for two nodes, and two replicas of `wide` are followers."""
    cluster = new_cluster(config={**CONFIG, **QUICK, "archive.endpoint": store.endpoint}, start=False)
    addresses, node, topics = start(cluster), cluster.nodes[0], {"narrow": 1, "wide": 3}
    with Wire(node.host, node.port) as wire:
        for topic, replicas in topics.items():
            assert wire.create_topic(topic, 1, {"remote.storage.enable": "true", "local.retention.ms": "1", "segment.ms": "300"}, replicas) == 0
    cluster.wait_healthy()
    producer = Producer({"bootstrap.servers": addresses[0], "transactional.id": "writer"})
    producer.init_transactions(DEADLINE)
    for value, end in [(b"first", producer.commit_transaction), (b"aborted", producer.abort_transaction), (b"last", producer.commit_transaction)]:
        producer.begin_transaction()
        for topic in topics:
            producer.produce(topic, value * 10_000)
        assert producer.flush(DEADLINE) == 0
        end(DEADLINE)
    until("the records have left the disks", lambda: all(listed(node, topic, "earliest-local", 1)[0] >= 5 for topic in topics), pause=0.3)

    for address in addresses:
        consumer = Consumer({"bootstrap.servers": address, "group.id": "unused", "enable.auto.commit": False, "isolation.level": "read_committed"})
        consumer.assign([TopicPartition(topic, 0, 0) for topic in topics])
        found = sorted((each.topic(), each.value()) for each in consumer.consume(4, DEADLINE))
        consumer.close()
        assert found == [(topic, value * 10_000) for topic in topics for value in (b"first", b"last")], address

    place = ["--archive", QUICK["archive"], "--archive-endpoint", store.endpoint]
    assert "single-address listener" in node.martlet("archive", "restore", "wide", "--as", "copy", *place, bootstrap=addresses[0], status=1, **VARIABLES)
    assert "copy" not in node.martlet("topics", "list")


def test_commands_are_accurate_or_require_a_direct_listener(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config=CONFIG, start=False)
    address, node = start(cluster)[0], cluster.nodes[0]

    def status(bootstrap: str = address) -> dict:
        return json.loads(node.martlet("cluster", "status", "--output", "json", bootstrap=bootstrap, status=None))

    # A client that counts the brokers at this address finds one.
    node.martlet("topics", "create", "counted", "--partitions", "1", "--replication-factor", "1", bootstrap=address)
    assert len(cluster.partitions("counted")[0]["replicas"]) == 3
    node.martlet("topics", "delete", "counted")
    node.martlet("topics", "create", "narrow", "--partitions", "3", "--replication-factor", "1")
    until("only the topic is a problem", lambda: [each["kind"] for each in status()["problems"]] == ["too_few_voters"])
    until("the real controller is shown", lambda: status().get("controller") == status(node.address).get("controller", "none"))
    assert [(each["id"], each["replicas"], "leads" in each) for each in status()["nodes"]] == [(number, 1, False) for number in (1, 2, 3)]
    for words in ("drain 2", "transfer --to 2 --topic narrow", "configure --node 2 max.connections=5000", "remove-node 3"):
        assert "is a single-address listener" in node.martlet("cluster", *words.split(), bootstrap=address, status=1)

    lost = cluster.nodes[2]
    lost.kill()
    until("the node is shown as down", lambda: ["problem" in each for each in status()["nodes"]] == [False, False, True])
    # Its partition gets no leader, although all nodes are running.
    shutil.rmtree(lost.directory / "data")
    lost.start()
    until("the node is back", lambda: not any("problem" in each for each in status()["nodes"]))
    until("the partition is shown without a leader", lambda: [each["replicas"] for each in status()["withoutLeader"]] == [[3]])
    assert "has no leader" in node.martlet("cluster", "recover", bootstrap=address, status=1)

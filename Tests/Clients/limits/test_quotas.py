"""Quotas: who is beyond one is served, and slowed down to it; others notice nothing. Kafka's own client and our commands set the same."""

import json
import os
import time
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, Producer
from kafka import KafkaProducer

from adapters.confluent import Confluent
from adapters.java import Java, Java26
from harness.admin import Metrics
from harness.cluster import Cluster
from harness.node import Node
from harness.records import Record, fresh
from harness.wire import Wire

pytestmark = pytest.mark.measures(seconds=30)

QUOTA = 500_000
"""Bytes a second."""
SAVED = 10 * QUOTA
"""What a client may use at once that has used nothing."""
VALUE = os.urandom(100_000)
COUNT = (SAVED + 6 * QUOTA) // len(VALUE)
"""Records that take six seconds more than they would, but for the last request: nobody waits after that."""


def by_librdkafka(bootstrap: str, topic: str, client: str) -> None:
    producer = Producer({"bootstrap.servers": bootstrap, "client.id": client, "linger.ms": 0})
    for _ in range(COUNT):
        producer.produce(topic, VALUE, partition=0)
    assert producer.flush(60) == 0


def by_kafka_python(bootstrap: str, topic: str, client: str) -> None:
    producer = KafkaProducer(bootstrap_servers=bootstrap, client_id=client)
    for future in [producer.send(topic, VALUE, partition=0) for _ in range(COUNT)]:
        future.get(60)
    producer.close()


def by_java(bootstrap: str, topic: str, client: str) -> None:
    java = Java(bootstrap)
    java.settings = {"client.id": client}
    told = java.produce(topic, 0, [Record(VALUE)] * COUNT, timeout=60)
    assert all(isinstance(x, tuple) for x in told), told


def seconds(work: Callable[[], None]) -> float:
    start = time.monotonic()
    work()
    return time.monotonic() - start


@pytest.fixture(scope="module")
def node(tmp_path_factory) -> Node:
    node = Node(tmp_path_factory.mktemp("quotas"))
    node.start()
    yield node
    node.stop()


@pytest.mark.parametrize("send", [by_librdkafka, by_kafka_python, by_java], ids=["librdkafka", "kafka-python", "java"])
def test_a_producer_over_its_quota_is_throttled(node, send):
    topic, client = fresh("noisy"), fresh("client")
    Confluent(node.address).create_topic(topic, 1)
    node.martlet("quotas", "set", "--client-id", client, f"producer_byte_rate={QUOTA}")
    assert seconds(lambda: send(node.address, topic, client)) >= 3
    # Nothing was refused or sent twice, and others are not throttled.
    assert Confluent(node.address).watermarks(topic, 0) == (0, COUNT)
    throttled = Metrics(node).values("martlet_quota_rest_seconds_total")
    assert sum(value for labels, value in throttled if labels.get("client_id") == client) >= 3
    send(node.address, topic, "another")
    assert Metrics(node).values("martlet_quota_rest_seconds_total") == throttled


def test_a_consumer_over_its_quota_is_throttled(node):
    topic, client = fresh("read"), fresh("client")
    Confluent(node.address).create_topic(topic, 1)
    by_librdkafka(node.address, topic, "writer")
    node.martlet("quotas", "set", "--client-id", client, f"consumer_byte_rate={QUOTA}")

    def read() -> None:
        settings = {"group.id": topic, "auto.offset.reset": "earliest", "client.id": client}
        consumer = Consumer({"bootstrap.servers": node.address, **settings})
        consumer.subscribe([topic])
        offsets = []
        while len(offsets) < COUNT:
            message = consumer.poll(30)
            assert message is not None and message.error() is None, message and message.error()
            offsets.append(message.offset())
        consumer.close()
        assert offsets == list(range(COUNT))

    assert seconds(read) >= 3


@pytest.mark.parametrize("kind", [Java, Java26], ids=["java", "java-2.6"])
def test_kafkas_client_sets_the_same_quotas(node, kind):
    java, user = kind(node.address), fresh("user")
    java.call("alter-quotas", entity={"user": user}, quotas={"producer_byte_rate": 1_048_576, "request_percentage": 12.5})
    assert java.call("quotas", entity={"user": user}) == [{"producer_byte_rate": 1_048_576.0, "request_percentage": 12.5}]
    listed = json.loads(node.martlet("quotas", "list", "--output", "json"))
    assert {"entity": {"user": user}, "quotas": {"producer_byte_rate": 1_048_576, "request_percentage": 12.5}} in listed
    shown = node.martlet("quotas", "list")
    assert f"user {user}" in shown and "1048576 (1.0 MiB)" in shown and "12.5 % of a core" in shown
    java.call("alter-quotas", entity={"user": user}, quotas={"producer_byte_rate": None})
    assert f"removed: user {user}: request_percentage" in node.martlet("quotas", "remove", "--principal", user)
    assert java.call("quotas", entity={"user": user}) == []


def test_quotas_are_written_as_people_write_them(node):
    user = fresh("user")
    assert f"user {user} with client-id report" in node.martlet(
        "quotas", "set", "--principal", user, "--client-id", "report", "consumer_byte_rate=10MiB", "controller_mutation_rate=0.5"
    )
    assert "consumer_byte_rate" in node.martlet("quotas", "set", "--principal", user, "consumer_rate=5", status=64)
    assert "must be greater than 0" in node.martlet("quotas", "set", "--principal", user, "consumer_byte_rate=0", status=1)
    assert "name an entity" in node.martlet("quotas", "set", "consumer_byte_rate=5", status=64)
    assert "there" not in node.martlet("quotas", "remove", "--principal", user, "--client-id", "report")
    assert "has no such quota" in node.martlet("quotas", "remove", "--principal", user, status=64)
    assert "is not a valid IP" in node.martlet("quotas", "set", "--ip", "300.1.1.1", "connection_creation_rate=5", status=1)


def test_quotas_are_the_whole_clusters(new_cluster):
    """What one node took holds at the others, also after all of them have started anew."""
    cluster: Cluster = new_cluster(3)
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("shared", 3, replicas=3) == 0
    cluster.nodes[0].martlet("quotas", "set", "--client-defaults", f"producer_byte_rate={QUOTA}")
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        node.launch()
    cluster.wait_healthy()
    assert seconds(lambda: by_librdkafka(cluster.nodes[1].address, "shared", "anybody")) >= 3

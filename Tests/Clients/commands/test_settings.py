"""Settings of nodes: changed while they run, seen and felt on every node, and gone again."""

import json
import signal
import socket
import subprocess
import time
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, KafkaException, TopicPartition

from adapters import ClientError, offsets
from adapters.confluent import Confluent
from adapters.kafkapython import KafkaPython
from harness.cluster import Cluster
from harness.node import Node, binary
from harness.records import Record, fresh
from harness.select import each
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps


def configure(where: Node | Cluster, *arguments: str) -> dict[str, str]:
    """What is set for all nodes, or one, after changes by `martlet cluster configure`: no Python client can change what is set for all."""
    command = [binary(), "cluster", "configure", *arguments, "--output", "json", "--bootstrap", where.address]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == 0, done.stderr
    return {line["setting"]: line["value"] for line in json.loads(done.stdout)}


@each("change_node_settings")
def test_a_setting_of_a_node_changes_while_it_runs(new_node, kind):
    node = new_node({"num.partitions": 2})
    client = kind(node.address)
    assert client.node_settings(1)["num.partitions"].source == "STATIC_BROKER_CONFIG"
    client.change_node_settings(1, {"num.partitions": "3"}, [])
    told = client.node_settings(1)["num.partitions"]
    assert (told.value, told.source, told.read_only) == ("3", "DYNAMIC_BROKER_CONFIG", False)
    if told.synonyms is not None:
        expected = [("DYNAMIC_BROKER_CONFIG", "3"), ("STATIC_BROKER_CONFIG", "2"), ("DEFAULT_CONFIG", "1")]
        assert told.synonyms == expected
    topic = fresh("three")
    offsets(client.produce(topic, 0, [Record(b"makes the topic")]))
    assert len(client.describe_topic(topic)) == 3
    node.kill()
    node.start()
    client = kind(node.address)
    assert client.node_settings(1)["num.partitions"].value == "3"
    client.change_node_settings(1, {}, ["num.partitions"])
    told = client.node_settings(1)["num.partitions"]
    assert (told.value, told.source) == ("2", "STATIC_BROKER_CONFIG")


@each("change_node_settings")
@pytest.mark.parametrize(
    "name, value, words",
    [
        ("log.dirs", "/elsewhere", "do a rolling restart"),
        ("num.partitions", "many", "expected a number, at least 1"),
        ("num.partition", "3", "Unknown broker config name"),
        ("max.connections.per.ip", "0", "only together with max.connections.per.ip.overrides"),
    ],
)
def test_invalid_settings_are_rejected_with_a_reason(martlet, kind, name, value, words):
    client = kind(martlet.address)
    with pytest.raises(ClientError, match=words):
        client.change_node_settings(1, {name: value}, [])
    if name == "log.dirs":
        assert client.node_settings(1)[name].read_only


def test_cluster_settings_apply_on_each_node_and_after_restarts(new_cluster):
    cluster = new_cluster()
    topic, small, large = fresh("limited"), [Record(b"x" * 500)], [Record(b"x" * 5000)]
    clients = [Confluent(node.address) for node in cluster.nodes]
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic(topic, 3, replicas=3) == 0
    partitions = range(3)  # each is led by another node
    for partition in partitions:
        offsets(clients[0].produce(topic, partition, large))

    def all_say(value: str, source: str) -> None:
        for number, client in enumerate(clients, 1):
            told = client.node_settings(number)["message.max.bytes"]
            assert (told.value, told.source) == (value, source), f"node {number}"

    assert configure(cluster, "message.max.bytes=2000") == {"message.max.bytes": "2000"}
    end = time.monotonic() + DEADLINE
    while {c.node_settings(n)["message.max.bytes"].value for n, c in enumerate(clients, 1)} != {"2000"}:
        assert time.monotonic() < end, "not every node has heard of it"
    all_say("2000", "DYNAMIC_DEFAULT_BROKER_CONFIG")
    for partition in partitions:
        assert clients[0].produce(topic, partition, large)[0].code == 10
        offsets(clients[0].produce(topic, partition, small))

    for node in cluster.nodes:
        node.kill()
        node.start()
    cluster.wait_healthy()
    all_say("2000", "DYNAMIC_DEFAULT_BROKER_CONFIG")
    assert configure(cluster, "--node", "2", "message.max.bytes=9000") == {"message.max.bytes": "9000"}
    assert configure(cluster, "--delete", "message.max.bytes") == {}
    until("node 2 applies its own value", lambda: clients[1].node_settings(2)["message.max.bytes"].value == "9000")
    configure(cluster, "--node", "2", "--delete", "message.max.bytes")
    end = time.monotonic() + DEADLINE
    while any(isinstance(clients[0].produce(topic, partition, large)[0], ClientError) for partition in partitions):
        assert time.monotonic() < end, "the limit still holds"
    all_say("1048588", "DEFAULT_CONFIG")


def test_fewer_connections_from_one_address(new_node):
    node = new_node()
    client = KafkaPython(node.address)

    def admitted(count: int) -> int:
        """How many of so many new connections the node keeps."""
        opened = [socket.create_connection((node.host, node.port), 5) for _ in range(count)]
        try:
            time.sleep(0.3)
            kept = 0
            for connection in opened:
                connection.setblocking(False)
                try:
                    connection.recv(1)
                except BlockingIOError:
                    kept += 1
                except ConnectionError:
                    pass
            return kept
        finally:
            for connection in opened:
                connection.close()

    assert admitted(20) == 20
    client.change_node_settings(1, {"max.connections.per.ip": "10"}, [])
    assert 5 <= admitted(20) <= 10
    client.change_node_settings(1, {"max.connections.per.ip.overrides": "127.0.0.1:15"}, [])
    assert 11 <= admitted(20) <= 15
    client.change_node_settings(1, {"max.connections.per.ip.overrides": "localhost:50", "replica.alter.log.dirs.io.max.bytes.per.second": "1000"}, [])
    assert any(admitted(20) == 20 for _ in range(10))
    client.change_node_settings(1, {}, ["max.connections.per.ip", "max.connections.per.ip.overrides"])
    assert admitted(20) == 20


def test_settings_are_explained_on_the_terminal():
    def explain(*words: str) -> subprocess.CompletedProcess:
        return subprocess.run([binary(), "settings", *words], capture_output=True, text=True, timeout=DEADLINE)

    found = explain("retention", "segment", "--output", "json")
    names = {s["name"]: s for section in json.loads(found.stdout) for s in section["settings"]}
    assert names["log.retention.ms"]["environment"] == "MARTLET_SET_log_retention_ms"
    assert "log.retention.hours" in names and "num.partitions" not in names
    assert "log.retention.ms" in explain("retention").stdout
    wrong = explain("log.retenton.ms")
    assert wrong.returncode != 0 and "did you mean log.retention.ms" in wrong.stderr


def test_tuning_settings_are_listed_only_on_request() -> None:
    def listed(*arguments: str) -> str:
        return subprocess.run([binary(), "settings", *arguments], capture_output=True, text=True, timeout=DEADLINE, check=True).stdout

    tuning = "limits.raft.groups-per-turn"
    default = listed()
    assert tuning not in default and "limits.memory.bytes-max" in default
    assert tuning in listed(*default.rpartition("martlet settings")[2].split())
    assert "only for tuning" in listed(tuning)
    marks = {setting["name"]: setting["isTuning"] for section in json.loads(listed("--output", "json")) for setting in section["settings"]}
    assert marks[tuning] and not marks["limits.memory.bytes-max"]


def test_limits_of_groups_change_while_coordinators_run(martlet):
    client, topic = KafkaPython(martlet.address), fresh("noted")
    client.create_topic(topic, 1)
    consumer = Consumer({"bootstrap.servers": martlet.address, "group.id": fresh("group"), "log_level": 0})
    note = TopicPartition(topic, 0, 1, metadata="ten letters")
    try:
        consumer.commit(offsets=[note], asynchronous=False)
        client.change_node_settings(1, {"offset.metadata.max.bytes": "5"}, [])
        with pytest.raises(KafkaException) as error:
            consumer.commit(offsets=[note], asynchronous=False)
        assert error.value.args[0].code() == 12
        client.change_node_settings(1, {}, ["offset.metadata.max.bytes"])
        consumer.commit(offsets=[note], asynchronous=False)
    finally:
        consumer.close()


def test_a_reload_does_not_end_a_node_without_certificates(martlet: Node) -> None:
    martlet.process.send_signal(signal.SIGHUP)
    assert martlet.answers(5)


def test_a_topic_setting_without_effect_is_named(new_node: Callable[..., Node]) -> None:
    node = new_node({})
    for command in ("create", "alter"):
        output = node.martlet("topics", command, "orders", "--config", "remote.copy.lag.ms=5", "--config", "retention.ms=1d")
        assert "remote.copy.lag.ms has no effect" in output and "retention.ms" not in output

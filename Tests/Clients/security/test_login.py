"""Logins: every client library logs in by each mechanism that it has, and is refused properly; users are the whole cluster's."""

import json
import time

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer
from confluent_kafka.admin import AdminClient

from adapters.confluent import Confluent
from adapters.java import Java
from harness.cluster import Cluster
from harness.logins import CLIENTS, PLAIN, QUESTIONS, SCRAM_256, SCRAM_512, Login, confluent
from harness.node import Node
from harness.records import fresh
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes

MECHANISMS = (PLAIN, SCRAM_256, SCRAM_512)
JAAS = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="wonder,land=1";'
CONFIG = {"sasl.enabled.mechanisms": ",".join(MECHANISMS), "listener.name.login.plain.sasl.jaas.config": f"'{JAAS}'"}


def users(node: Node, *words: str, password: str = "", status: int = 0, **environment: str) -> str:
    """What a `martlet users` says."""
    door = f"127.0.0.1:{node.login_port}" if environment else node.address
    return node.martlet("users", *words, bootstrap=door, stdin=password, status=status, **environment)


@pytest.fixture(scope="module")
def node(tmp_path_factory) -> Node:
    node = Node(tmp_path_factory.mktemp("login"), CONFIG)
    node.start()
    users(node, "set", "alice", password="wonder,land=1\n")
    yield node
    node.stop()


@pytest.mark.parametrize("mechanism", MECHANISMS)
@pytest.mark.parametrize("speak", CLIENTS, ids=[x.__name__ for x in CLIENTS])
def test_every_client_logs_in(node, speak, mechanism):
    topic = fresh("login")
    Confluent(node.address).create_topic(topic, 1)
    value = f"by {speak.__name__}".encode()
    assert speak(f"127.0.0.1:{node.login_port}", topic, value, Login(mechanism, "alice", "wonder,land=1")) == value


@pytest.mark.parametrize("mechanism", MECHANISMS)
@pytest.mark.parametrize("ask, error", QUESTIONS, ids=[ask.__name__[4:] for ask, _ in QUESTIONS])
def test_a_wrong_password_is_refused(node, ask, error, mechanism):
    with pytest.raises(error):
        ask(f"127.0.0.1:{node.login_port}", Login(mechanism, "alice", "wonderland"))


def test_librdkafka_says_why(node):
    errors: list[KafkaError] = []
    settings = {"bootstrap.servers": f"127.0.0.1:{node.login_port}", "error_cb": errors.append}
    admin = AdminClient({**settings, **Login(SCRAM_256, "alice", "wrong").librdkafka})
    with pytest.raises(KafkaException):
        admin.list_topics(timeout=3)
    until("the client reports the failure", lambda: admin.poll(0.1) >= 0 and any(e.code() == KafkaError._AUTHENTICATION for e in errors))
    assert any(e.code() == KafkaError._AUTHENTICATION and "invalid credentials" in e.str() for e in errors), errors


def test_users_are_made_changed_and_deleted(node):
    address = f"127.0.0.1:{node.login_port}"
    assert "password set for bob" in users(node, "set", "bob", password="first\n")
    listed = {user["user"]: user["mechanisms"] for user in json.loads(users(node, "list", "--output", "json"))}
    assert listed["bob"] == [SCRAM_256, SCRAM_512]
    # Through the door with logins, as bob himself.
    own = {"MARTLET_USER": "bob", "MARTLET_PASSWORD": "first"}
    assert "bob" in users(node, "list", **own)
    users(node, "set", "bob", password="second\n", **own)
    assert "invalid credentials" in users(node, "list", status=1, **own)
    assert "does not offer PLAIN, only" not in users(node, "list", "--mechanism", "PLAIN", status=1, **own)
    assert "--user" in users(node, "list", "--timeout", "2", status=1, MARTLET_BOOTSTRAP=address)
    users(node, "delete", "bob")
    assert "there is no user bob" in users(node, "delete", "bob", status=64)
    # Kafka's own administration sets passwords, too.
    Java(node.address).call("set-password", user="carol", password="by java", mechanism=SCRAM_512)
    assert "carol" in users(node, "list", MARTLET_USER="carol", MARTLET_PASSWORD="by java")
    assert "by java" not in node.log.read_text() and "wonder,land" not in node.log.read_text()


def test_clients_reauthenticate_and_lose_nothing(new_node):
    """A login holds for a second and a half: each client renews it several times, on the same connections."""
    node = new_node({**CONFIG, "listener.name.login.connections.max.reauth.ms": 1500})
    users(node, "set", "alice", password="secret\n")
    topic, count = fresh("anew"), 60
    Confluent(node.address).create_topic(topic, 1)
    settings = {"bootstrap.servers": f"127.0.0.1:{node.login_port}", **Login(SCRAM_512, "alice", "secret").librdkafka}
    producer, consumer = Producer(settings), Consumer({**settings, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    read = []
    try:
        for number in range(count):
            producer.produce(topic, str(number))
            assert producer.flush(DEADLINE) == 0
            message = consumer.poll(0.1)
            if message is not None:
                assert message.error() is None, message.error()
                read.append(int(message.value()))
        while len(read) < count:
            message = consumer.poll(DEADLINE)
            assert message is not None and message.error() is None, message and message.error()
            read.append(int(message.value()))
    finally:
        consumer.close()
    assert read == list(range(count))


def test_users_are_the_whole_clusters(new_cluster):
    """A password that one node took counts at all, also when nodes are killed and start anew."""
    cluster: Cluster = new_cluster(3, CONFIG)
    users(cluster.nodes[0], "set", "dora", password="explorer\n")
    login = Login(SCRAM_256, "dora", "explorer")
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("shared", 1, replicas=3) == 0
    for number, node in enumerate(cluster.nodes):
        deadline = time.monotonic() + DEADLINE
        while "dora" not in users(node, "list"):
            assert time.monotonic() < deadline
        assert confluent(f"127.0.0.1:{node.login_port}", "shared", b"first", login) == b"first"
        node.kill()
        other = cluster.nodes[(number + 1) % 3]
        assert confluent(f"127.0.0.1:{other.login_port}", "shared", b"more", login) == b"first"
        node.start()

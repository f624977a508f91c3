"""Rules of who may do what: clients that have a right work, others are told what they lack; Kafka's own tools and ours administer the same rules."""

import json
import struct
import time

import pytest
from confluent_kafka import Consumer, KafkaError, Producer
from confluent_kafka.admin import AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AdminClient, ResourcePatternType, ResourceType
from kafka import KafkaProducer
from kafka.admin import ACLFilter, KafkaAdminClient
from kafka.admin import ACLOperation as Operation
from kafka.admin import ACLPermissionType as PermissionType
from kafka.admin import ACLResourcePatternType as PatternType
from kafka.admin import ResourcePatternFilter as Pattern
from kafka.admin import ResourceType as Resource
from kafka.errors import TopicAuthorizationFailedError

from adapters.base import ClientError
from adapters.confluent import Confluent
from adapters.java import Java
from harness.acls import ALICE, CONFIG, MALLORY, acls, add_users
from harness.cluster import Cluster
from harness.logins import CLIENTS, confluent
from harness.node import Node
from harness.records import Record, fresh
from harness.waiting import DEADLINE, until
from harness.wire import Wire, string

pytestmark = pytest.mark.computes


@pytest.fixture(scope="module")
def node(tmp_path_factory) -> Node:
    node = Node(tmp_path_factory.mktemp("acls"), CONFIG)
    node.start()
    add_users(node)
    yield node
    node.stop()


def guarded(node: Node) -> str:
    """A topic that alice may use, in any group of hers."""
    topic = fresh("guarded")
    Confluent(node.address).create_topic(topic, 1)
    acls(node, "add", "alice", "--producer", "--consumer", "--topic", topic, "--group", "*")
    return topic


@pytest.mark.parametrize("speak", CLIENTS, ids=[x.__name__ for x in CLIENTS])
def test_every_client_works_with_the_acls_that_it_needs(node, speak):
    value = f"by {speak.__name__}".encode()
    assert speak(f"127.0.0.1:{node.login_port}", guarded(node), value, ALICE) == value


def test_a_client_without_an_acl_gets_an_authorization_error(node):
    topic, bootstrap = guarded(node), f"127.0.0.1:{node.login_port}"
    told: list[KafkaError] = []
    producer = Producer({"bootstrap.servers": bootstrap, **MALLORY.librdkafka})
    producer.produce(topic, "x", partition=0, on_delivery=lambda error, _: told.append(error))
    assert producer.flush(DEADLINE) == 0 and told[0].code() == KafkaError.TOPIC_AUTHORIZATION_FAILED
    # Alice may read the topic, but not in this group once it is denied.
    acls(node, "add", "alice", "--deny", "read", "--group", f"{topic}-no")
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": f"{topic}-no", **ALICE.librdkafka})
    consumer.subscribe([topic])
    message = consumer.poll(DEADLINE)
    assert message is not None and message.error().code() == KafkaError.GROUP_AUTHORIZATION_FAILED
    consumer.close()
    python = KafkaProducer(bootstrap_servers=bootstrap, max_block_ms=DEADLINE * 1000, **MALLORY.python)
    with pytest.raises(TopicAuthorizationFailedError):
        python.send(topic, b"x").get(DEADLINE)
    python.close()
    java = Java(bootstrap)
    java.settings = MALLORY.java
    (error,) = java.produce(topic, 0, [Record(b"x")])
    assert isinstance(error, ClientError) and "Authorization" in str(error), error
    assert topic not in java.topics()
    assert "mallory" in acls(node, "refused") and topic in acls(node, "refused")
    assert node.says("User:mallory at 127.0.0.1 is denied"), node.log_tail()


def test_other_clients_administer_the_same_rules(node):
    topic = fresh("ruled")
    admin = AdminClient({"bootstrap.servers": node.address})
    binding = AclBinding(
        ResourceType.TOPIC, topic, ResourcePatternType.PREFIXED, "User:bob", "10.0.0.0/8", AclOperation.WRITE, AclPermissionType.ALLOW
    )
    admin.create_acls([binding])[binding].result(DEADLINE)
    anything = AclBindingFilter(ResourceType.TOPIC, topic, ResourcePatternType.ANY, None, None, AclOperation.ANY, AclPermissionType.ANY)
    assert admin.describe_acls(anything).result(DEADLINE) == [binding]
    python = KafkaAdminClient(bootstrap_servers=node.address)
    try:
        everywhere = Pattern(Resource.ANY, None, PatternType.ANY)
        asked = ACLFilter("User:bob", None, Operation.ANY, PermissionType.ANY, everywhere)
        (known,), _ = python.describe_acls(asked)
        assert known.resource_pattern.resource_name == topic and known.operation == Operation.WRITE
    finally:
        python.close()
    listed = json.loads(acls(node, "list", "--topic", f"{topic}-1", "--output", "json"))
    assert {"permission": "allow", "operation": "Write", "resource": topic, "isPrefix": True, "principal": "User:bob"}.items() <= listed[0].items()
    assert "allowed: Write" in acls(node, "explain", "bob", "write", "--topic", f"{topic}-1", "--host", "10.1.2.3")
    assert "no ACL allows it" in acls(node, "explain", "bob", "write", "--topic", f"{topic}-1", "--host", "11.1.2.3")
    assert admin.delete_acls([anything])[anything].result(DEADLINE) == [binding]
    assert json.loads(acls(node, "list", "--topic", topic, "--output", "json")) == []


def test_rules_are_named_as_they_were_made(node):
    group = fresh("readers")
    made = acls(node, "add", "carol", "--consumer", "--topic", "orders", "--group", group)
    assert "allow Read on topic orders to User:carol" in made and f"allow Read on group {group} to User:carol" in made
    assert "removed: allow Read" in acls(node, "remove", "carol", "--consumer", "--topic", "orders", "--group", group)
    assert "there is no such ACL" in acls(node, "remove", "carol", "--consumer", "--topic", "orders", "--group", group, status=64)
    assert "reed is not an operation" in acls(node, "add", "carol", "--allow", "reed", "--topic", "orders", status=64)
    assert "no resource is named" in acls(node, "add", "carol", "--allow", "read", status=64)
    assert "super.users" in acls(node, "explain", "root", "alter", "--cluster")


def test_every_repeated_option_counts(node: Node) -> None:
    topic, hosts = fresh("repeated"), ["--host", "10.0.0.1", "--host", "10.0.0.2"]
    acls(node, "add", "alice", "--allow", "read,write", "--allow", "create", "--deny", "alter", "--deny", "delete", "--topic", topic, *hosts)
    listed = acls(node, "list", "--topic", topic).lower()
    assert all(word in listed for word in ("read", "write", "create", "alter", "delete", "10.0.0.1", "10.0.0.2")), listed
    assert "*" not in listed, "--host must replace its default"
    assert "an empty value is not an operation" in acls(node, "add", "alice", "--allow", "all", "--deny", ",", "--topic", topic, status=64)


@pytest.mark.parametrize(
    "command",
    [
        "quotas remove --principal a --principal b",
        "cluster configure --node 1 --node 2",
        "transactions abort --topic t --partition 0 --partition 1",
        "topics delete-records t --before-offset 2 --before-offset 9",
        "groups reset-offsets g --topic t --to-offset 1 --to-offset 2",
        "groups redrive g --key a --key b",
    ],
)
def test_a_repeated_option_for_one_value_is_rejected(node: Node, command: str) -> None:
    assert "is given more than once" in node.martlet(*command.split(), status=64)


def test_rules_are_tried_out_before_they_count(new_node):
    node = new_node({**CONFIG, "authorizer.trial": True})
    add_users(node)
    topic = fresh("trial")
    Confluent(node.address).create_topic(topic, 1)
    assert confluent(f"127.0.0.1:{node.login_port}", topic, b"all the same", MALLORY) == b"all the same"
    refused = json.loads(acls(node, "refused", "--output", "json"))
    assert {(x["operation"], x["resource"]) for x in refused if x["principal"] == "User:mallory"} >= {("Write", f"topic {topic}"), ("Read", f"topic {topic}")}
    assert all(x["isTrial"] for x in refused)


def test_without_an_authorizer_there_are_no_rules(new_node):
    node = new_node()
    assert "authorizer.class.name" in acls(node, "list", status=1)
    assert "authorizer.class.name" in acls(node, "add", "alice", "--allow", "read", "--topic", "orders", status=1)


def wait_for_acls(cluster: Cluster, *, of_alice: bool) -> None:
    """Until each running node has ACLs for alice, or has none. A command returns when the controller has committed its change."""

    def has_them(node: Node) -> bool:
        with Wire(node.host, node.port) as wire:
            anything = struct.pack(">b", 1) + string(None) + struct.pack(">b", 1) + string(None) + string(None) + struct.pack(">bb", 1, 1)
            return b"User:alice" in wire.call(29, 1, anything).data  # DescribeAcls

    until("every node applies the change of ACLs", lambda: all(has_them(node) == of_alice for node in cluster.nodes if node.alive))


def test_rules_are_the_whole_clusters(new_cluster):
    """What one node took holds at all, also while others are dead and when they start anew."""
    cluster: Cluster = new_cluster(3, CONFIG)
    add_users(cluster.nodes[0])
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("shared", 1, replicas=3) == 0
    for number, node in enumerate(cluster.nodes):
        other = cluster.nodes[(number + 1) % 3]
        node.kill()
        acls(other, "add", "alice", "--producer", "--consumer", "--topic", "shared", "--group", "*")
        wait_for_acls(cluster, of_alice=True)
        assert confluent(f"127.0.0.1:{other.login_port}", "shared", b"first", ALICE) == b"first"
        acls(other, "remove", "alice", "--producer", "--consumer", "--topic", "shared", "--group", "*")
        wait_for_acls(cluster, of_alice=False)
        node.start()
        told: list[KafkaError] = []
        producer = Producer({"bootstrap.servers": f"127.0.0.1:{node.login_port}", **ALICE.librdkafka})
        deadline = time.monotonic() + DEADLINE
        while not told and time.monotonic() < deadline:
            producer.produce("shared", "no", partition=0, on_delivery=lambda error, _: told.append(error))
            producer.flush(DEADLINE)
        assert told and told[0] is not None and told[0].code() == KafkaError.TOPIC_AUTHORIZATION_FAILED, told

"""Confluent's serializers against the built-in registry, the validation of their records, and decoding without configuration."""

import json
import socket
import subprocess
from collections.abc import Iterator

import pytest
from confluent_kafka import KafkaError, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.api.monitored_resource_pb2 import MonitoredResource

from harness.admin import ask
from harness.console import Api
from harness.node import Node, binary
from harness.records import fresh
from harness.restore import values, write
from harness.schemas import REGISTRY, TOPIC, call, framed, record, register, url
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes

BY_ID = "confluent.value.schema.validation=true"
PAYLOADS = "schema.validation.payload=true"
DOCUMENT = json.dumps({"title": "Order", "type": "object", "properties": {"count": {"type": "integer"}}})


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    node = Node(tmp_path_factory.mktemp("registry"), REGISTRY)
    node.start()
    yield node
    assert node.stop() == 0, node.log_tail()


def create(node: Node, *settings: str) -> str:
    topic = fresh("schemas")
    node.martlet("topics", "create", topic, *(word for setting in settings for word in ("--config", setting)))
    return topic


def send(node: Node, topic: str, value: bytes | None, **fields: object) -> int | None:
    """The error code, if the record is rejected."""
    producer, errors = Producer({"bootstrap.servers": node.address, "compression.type": "lz4"}), []
    producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error), **fields)
    assert producer.flush(DEADLINE) == 0
    return errors[0] and errors[0].code()


@pytest.mark.parametrize("kind", ["Avro", "Protobuf", "JSON Schema"])
def test_serialized_records_pass_validation_and_are_decoded_everywhere(node: Node, kind: str) -> None:
    topic = create(node, BY_ID, PAYLOADS)
    for conf in ({}, {"auto.register.schemas": False, "schema.id.serializer": header_schema_id_serializer}):
        writer, reader = (SchemaRegistryClient({"url": url(node)}) for _ in range(2))
        value = shown = {"count": 2**30, "price": 2**30}
        if kind == "Protobuf":
            shown = {"type": "disk", "labels": {"zone": "a"}}
            value = MonitoredResource(**shown)
            serialize, deserialize = ProtobufSerializer(MonitoredResource, writer, conf), ProtobufDeserializer(MonitoredResource, {}, reader)
        elif kind == "Avro":
            serialize, deserialize = AvroSerializer(writer, record("count", "price"), conf=conf), AvroDeserializer(reader)
        else:
            serialize, deserialize = JSONSerializer(DOCUMENT, writer, conf=conf), JSONDeserializer(None, schema_registry_client=reader)
        context = SerializationContext(topic, MessageField.VALUE, [])
        assert send(node, topic, serialize(value, context), headers=context.headers) is None
        assert deserialize(values(node, topic)[-1], context) == value
    assert [json.loads(line) for line in node.martlet("consume", topic).splitlines()] == [shown, shown]
    page = Api(node).get("records", name=topic, **{"from": "oldest"})
    assert [each["value"]["decoded"]["format"] for each in page["records"]] == [kind, kind]


def test_validation_accepts_only_nulls_and_ids_of_the_subject(node: Node) -> None:
    topic = create(node, BY_ID)
    own, foreign = register(node, f"{topic}-value", record("a")), register(node, "elsewhere", record("b"))
    for value in (b"text", b"", framed(foreign, b"\2"), framed(999_999, b"\2")):
        assert send(node, topic, value) == KafkaError.INVALID_RECORD
    assert [send(node, topic, value, key=b"text") for value in (None, framed(own, bytes(5000)))] == [None, None]
    newer = register(node, f"{topic}-value", record("c"))
    write(node, topic, [framed(number, b"\2") for number in (own, newer, own)])
    call(node, "DELETE", f"/subjects/{topic}-value")
    assert send(node, topic, framed(own, b"\2")) == KafkaError.INVALID_RECORD
    assert len(values(node, topic)) == 5


def test_a_batch_of_tiny_records_cannot_take_unlimited_work(node: Node) -> None:
    topic = create(node, BY_ID, PAYLOADS)
    # Three bytes declare 1,200 items.
    value = framed(register(node, f"{topic}-value", '{"type":"array","items":"null"}'), b"\xe0\x12\0")
    assert send(node, topic, value) is None
    producer, errors = Producer({"bootstrap.servers": node.address, "linger.ms": 60_000, "compression.type": "lz4"}), set()
    for _ in range(10_000):
        producer.produce(topic, value, partition=0, on_delivery=lambda error, _: errors.add(error and error.code()))
    assert producer.flush(DEADLINE) == 0
    assert KafkaError.INVALID_RECORD in errors


def test_keys_are_validated_under_their_record_name(node: Node) -> None:
    strategy = "confluent.key.subject.name.strategy=io.confluent.kafka.serializers.subject.TopicRecordNameStrategy"
    topic = create(node, "confluent.key.schema.validation=true", strategy)
    key = framed(register(node, f"{topic}-key", record("a", name="Key")), b"\2")
    assert send(node, topic, b"text", key=key) == KafkaError.INVALID_RECORD
    register(node, f"{topic}-Key", record("a", name="Key"))
    assert send(node, topic, b"text", key=key) is None


def test_consume_leaves_records_without_a_known_schema_unchanged(node: Node) -> None:
    topic, raw = create(node), [b"text", framed(999_999, b"binary")]
    write(node, topic, raw)
    done = subprocess.run([binary(), "consume", topic, "--bootstrap", node.address], capture_output=True, timeout=DEADLINE, check=True)
    assert done.stdout.splitlines() == raw and b"is not decoded" in done.stderr


def test_no_client_changes_the_topic_and_an_outside_registry_keeps_its_own(node: Node) -> None:
    number = register(node, "kept", record("kept"))
    assert send(node, TOPIC, b"{}", key=b"{}") == KafkaError.TOPIC_EXCEPTION
    for words in (["create"], ["delete"], ["alter", "--config", "cleanup.policy=delete"]):
        assert "schema registry" in node.martlet("topics", words[0], TOPIC, *words[1:], status=1)
    assert "must keep its one partition" in node.martlet("topics", "alter", TOPIC, "--partitions", "2", status=1)
    assert TOPIC not in node.martlet("topics", "list")

    node.martlet("topics", "create", "_schemas", "--config", "cleanup.policy=compact")
    theirs = json.dumps({"subject": "kept", "version": 1, "id": number, "schema": '"int"'}).encode()
    write(node, "_schemas", [theirs], key=b'{"keytype":"SCHEMA","subject":"kept","version":1,"magic":1}')
    assert values(node, "_schemas") == [theirs]
    assert call(node, "GET", "/subjects/kept/versions/1")["schema"] == record("kept")


def test_the_port_rejects_browsers_of_other_sites_and_oversized_bodies(node: Node) -> None:
    call(node, "POST", "/subjects/s/versions", {"schema": '"int"'}, status=415, headers={"Content-Type": "text/plain"})
    call(node, "GET", "/subjects", status=403, headers={"Host": "site.example.com"})
    assert call(node, "POST", "/subjects/s/versions", {"schema": " " * (3 << 20)}, status=422)["error_code"] == 42209
    assert 'martlet_schema_registry_requests_total{status="415"} 1' in ask(node, "/metrics")[1]


def test_a_client_that_expects_status_100_need_not_wait(node: Node) -> None:
    with socket.create_connection((node.host, int(url(node).rpartition(":")[2])), DEADLINE) as client, client.makefile("rb") as response:
        client.sendall(b"POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n")
        assert response.readline() == b"HTTP/1.1 100 Continue\r\n"
        client.sendall(b"{}")
        assert response.read().startswith(b"\r\nHTTP/1.1 200")

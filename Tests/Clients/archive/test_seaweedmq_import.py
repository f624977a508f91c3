"""Links that import topics and offsets from SeaweedMQ."""

import contextlib
import datetime
import decimal
import json
from collections.abc import Callable
from typing import Any

import pytest
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.serialization import SerializationContext

from adapters import Confluent, Java
from harness.cluster import Cluster
from harness.isolation import run_isolated
from harness.mirror import SETTINGS, Site
from harness.node import Node
from harness.queue import SeaweedQueue, field
from harness.queue_gateway import QueueGateway
from harness.records import Record
from harness.store import weed
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=60)

REGISTRY = "127.0.0.1:8081"
"""In a network of its own."""


def test_records_of_the_gateway_and_the_agent_are_imported_once_through_kills() -> None:
    weed()
    run_isolated(__file__, "isolated_import")


def test_a_client_sees_what_it_saw_at_the_gateway_or_the_promotion_is_blocked() -> None:
    weed()
    run_isolated(__file__, "isolated_comparison")


def test_a_node_without_a_filer_says_what_to_set(new_node: Callable[..., Node]) -> None:
    done = Site(new_node()).run("mirror", "create", "weed", "--from", "seaweedmq://kafka", "--topics", ".*", status=None)
    assert done.returncode != 0
    assert "seaweedmq.filer" in done.stdout + done.stderr


def isolated_import(new_cluster: Callable[..., Cluster]) -> None:
    queue = SeaweedQueue(flush_seconds=1)
    gateway = QueueGateway(queue)
    with contextlib.ExitStack() as stack:
        stack.callback(gateway.end)
        stack.callback(queue.end)
        queue.start()
        gateway.start()
        cluster = new_cluster(3, {"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer, **SETTINGS})
        until("the gateway has created the topic", lambda: create(gateway), pause=0.5)
        site = Site(cluster)
        site.create("own", 1, "seaweedmq.topic=kafka/own")
        Confluent(site.address).produce("own", 0, [Record(b"published")])
        publish_row(queue)
        write(queue, gateway, range(10))
        consume_and_commit(gateway, 4)
        until("the node has published its record", lambda: any(queue.read("kafka", "own")), pause=0.3)

        created = site.run("mirror", "create", "weed", "--from", "seaweedmq://kafka", "--topics", "orders,own,rows")
        assert "this cluster publishes to it" in created.stdout + created.stderr
        await_imported(site, queue)
        [row] = until("the row is imported", lambda: site.records("rows"), pause=0.3)
        assert (row.key, json.loads(row.value)) == (b"key", {"amount": 42, "item": "tea"})
        # Without the topic that publishes there, the link imports what it has published.
        Confluent(site.address).delete_topic("own")
        site.describe("own")
        assert until("its record is imported", lambda: site.records("own"), pause=0.3)[0].value == b"published"

        cluster.leader("orders", 0).kill()
        queue.kill("broker")
        queue.start_one("broker")
        gateway.start()
        write(queue, gateway, range(10, 20))
        await_imported(site, queue)
        assert [record.value for record in Java(site.address).consume("orders", 0, 0, 10)] == [value(number) for number in range(10)]

        with site.consumer("readers", {"auto.offset.reset": "earliest"}) as consumer:
            consumer.subscribe(["orders"])
            assert consumer.poll(DEADLINE).value() == value(4)
        rejected = site.run("topics", "alter", "orders", "--config", "seaweedmq.topic=kafka/orders", status=None)
        assert "records would come back" in rejected.stdout + rejected.stderr


def isolated_comparison(new_node: Callable[..., Node]) -> None:
    queue = SeaweedQueue(flush_seconds=1)
    gateway = QueueGateway(queue, f"http://{REGISTRY}")
    with contextlib.ExitStack() as stack:
        stack.callback(gateway.end)
        stack.callback(queue.end)
        queue.start()
        site = Site(new_node({"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer, "schema-registry.listen": REGISTRY, **SETTINGS}))
        gateway.start()
        for topic in ("orders", "avro", "mangled", "grown"):
            until("the gateway has created the topic", lambda topic=topic: create(gateway, topic), pause=0.5)
        sent = avro_records()
        sent["orders"] = [(b"key", b"text"), (None, b"no key"), (b"tombstone", None), (b"", b"empty key"), (b"empty", b"")]
        sent["grown"] = [(b"key", b"old %d" % number) for number in range(6)]
        for topic, records in sent.items():
            send_all(queue, gateway, topic, records)
        for topic in ("orders", "grown"):
            consume_and_commit(gateway, 2, topic)
        at_gateway = {topic: observe(gateway.address, topic, len(sent[topic])) for topic in ("orders", "avro")}

        queue.shell("mq.topic.configure -namespace kafka -topic grown -partitionCount 2")
        generation = queue.names("/topics/kafka/grown")[1]
        queue.shell(f"fs.mkdir /topics/kafka/grown/{generation}/0000-2520/2020-01-01-00-00-00.parquet")
        site.run("mirror", "create", "weed", "--from", "seaweedmq://kafka", "--topics", ".*")
        for topic, records in sent.items():
            until(f"{topic} is imported", lambda topic=topic, records=records: len(site.records(topic)) == len(records), pause=0.3)
        until("the offsets are copied", lambda: site.committed("readers", "orders")[0] == 2, pause=0.3)

        assert {topic: observe(site.address, topic, len(sent[topic])) for topic in at_gateway} == at_gateway
        # The gateway cannot encode these rows again, so their producer is the reference.
        for topic in ("avro", "mangled"):
            assert [(record.key, record.value) for record in Java(site.address).consume(topic, 0, 0, len(sent[topic]))] == sent[topic]
        with site.consumer("readers") as consumer:
            consumer.subscribe(["grown"])
            assert consumer.poll(DEADLINE).value() == b"old 2"

        promote = ("mirror", "promote", "weed", "--ignore-clients", "--execute")
        blocked = site.run(*promote, status=1)
        assert "2020-01-01-00-00-00.parquet" in blocked.stdout + blocked.stderr
        site.run(*promote, "--topics", "orders,avro,mangled")
        site.run(*promote, "--topics", "grown", "--accept-differences")
        assert site.write("grown", 1) == [6]


def avro_records() -> dict[str, list[tuple[bytes | None, bytes | None]]]:
    """The gateway returns the records of `avro` as they were sent, but not those of `mangled`."""
    registry = SchemaRegistryClient({"url": f"http://{REGISTRY}"})

    def encode(topic: str, part: str, fields: dict[str, tuple[Any, Any]]) -> bytes:
        schema = {"type": "record", "name": part, "fields": [{"name": name, "type": kind} for name, (kind, _) in fields.items()]}
        return AvroSerializer(registry, json.dumps(schema))({name: item for name, (_, item) in fields.items()}, SerializationContext(topic, part))

    plain = {
        "text": ("string", "tea"),
        "note": (["null", "string"], "hot"),
        "price": ("double", 1.5),
        "kind": ({"type": "enum", "name": "Kind", "symbols": ["A", "B"]}, "B"),
        "items": ({"type": "array", "items": {"type": "record", "name": "Item", "fields": [{"name": "raw", "type": "bytes"}]}}, [{"raw": b"\xff"}]),
        "counts": ({"type": "map", "values": "int"}, {"a": -1}),
    }
    logical = {
        "note": (["null", "string"], None),
        "at": (["null", {"type": "long", "logicalType": "timestamp-millis"}], datetime.datetime(2026, 1, 2, 3, 4, 5, 6000, datetime.UTC)),
        "day": ({"type": "int", "logicalType": "date"}, datetime.date(2026, 1, 2)),
        "time": ({"type": "int", "logicalType": "time-millis"}, datetime.time(1, 2, 3, 500_000)),
        "amount": ({"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}, decimal.Decimal("-12.34")),
    }
    key = encode("mangled", "key", {"n": ("long", 1), "text": ("string", "a"), "flag": ("boolean", True)})
    return {
        "avro": [(b"key", encode("avro", "value", {"n": ("long", number), **plain})) for number in range(5)],
        "mangled": [*[(key, encode("mangled", "value", logical))] * 10, (key, None)],
    }


def send_all(queue: SeaweedQueue, gateway: QueueGateway, topic: str, records: list[tuple[bytes | None, bytes | None]]) -> None:
    """Returns when they are in SeaweedMQ's files."""
    producer = Producer({"bootstrap.servers": gateway.address, "log_level": 2})
    for key, content in records:
        producer.produce(topic, content, key=key, partition=0, headers={"lost": "by the gateway"})
    assert producer.flush(DEADLINE) == 0
    until(f"{topic} is stored", lambda: sum(map(len, queue.read("kafka", topic))) == len(records), pause=0.3)


def observe(address: str, topic: str, count: int) -> dict[str, object]:
    """What docs/reference/imports.md lists as carried over."""
    with Consumer({"bootstrap.servers": address, "group.id": "readers", "enable.auto.commit": False, "log_level": 2}) as consumer:
        [committed] = consumer.committed([TopicPartition(topic, 0)], DEADLINE)
        consumer.assign([TopicPartition(topic, 0, 0)])
        records = [(item.offset(), item.timestamp(), item.key(), item.value(), item.headers()) for item in consumer.consume(count, DEADLINE)]
        assert len(records) == count
        settings = Confluent(address).describe_configs(topic)
        return {
            "records": records,
            "partitions": list(consumer.list_topics(topic, DEADLINE).topics[topic].partitions),
            "watermarks": consumer.get_watermark_offsets(TopicPartition(topic, 0), DEADLINE),
            "committed": (committed.offset, committed.metadata or ""),
            "settings": [settings[name] for name in ("cleanup.policy", "retention.bytes", "max.message.bytes")],
        }


def value(number: int) -> bytes:
    """Text, which SeaweedFS may compress."""
    return b"order %d " % number * 100


def stored(queue: SeaweedQueue) -> list[tuple[bytes, bytes]]:
    return [record for partition in queue.read("kafka", "orders") for record in partition]


def create(gateway: QueueGateway, topic: str = "orders") -> bool:
    """A new broker needs some seconds until it serves topics."""
    admin = AdminClient({"bootstrap.servers": gateway.address, "log_level": 2})
    error = admin.create_topics([NewTopic(topic, 1, 1)])[topic].exception(DEADLINE)
    return error is None or error.args[0].code() == KafkaError.TOPIC_ALREADY_EXISTS


def write(queue: SeaweedQueue, gateway: QueueGateway, numbers: range) -> None:
    """Returns when the last record is in SeaweedMQ's files."""
    producer = Producer({"bootstrap.servers": gateway.address, "log_level": 2})

    def send(number: int) -> bool:
        errors = []
        producer.produce("orders", value(number), key=b"key" if number % 2 else None, partition=0, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(DEADLINE) == 0
        return errors == [None]

    for number in numbers:
        until("the gateway accepts the record", lambda number=number: send(number), pause=0.2)
    until("the records are stored", lambda: value(numbers[-1]) in [found for _, found in stored(queue)], pause=0.3)


def publish_row(queue: SeaweedQueue) -> None:
    """Writes a `RecordValue` to the topic `rows` through SeaweedMQ's agent, which acknowledges nothing."""
    import grpc

    queue.start_one("agent")
    int64, string = 3, 7
    columns = [(b"item", string, b"tea"), (b"amount", int64, 42)]
    record_type = b"".join(field(1, field(1, name) + field(3, field(1, kind))) for name, kind, _ in columns)
    row = b"".join(field(1, field(1, name) + field(2, field(kind, content))) for name, kind, content in columns)
    service = "/messaging_pb.SeaweedMessagingAgent"
    with grpc.insecure_channel(f"127.0.0.1:{queue.agent_port}", options=[("grpc.enable_http_proxy", 0)]) as channel:
        start = field(1, field(1, b"kafka") + field(2, b"rows")) + field(2, 1) + field(3, record_type)
        started = channel.unary_unary(f"{service}/StartPublishSession")(start, timeout=DEADLINE)
        # The response has only the session's id, which the request takes as field 1.
        request = b"\x08" + started[1:] + field(2, b"key") + field(3, row)
        call = channel.stream_stream(f"{service}/PublishRecord")(iter([request]), timeout=DEADLINE)
        until("the row is stored", lambda: any(queue.read("kafka", "rows")), pause=0.3)
        call.cancel()


def consume_and_commit(gateway: QueueGateway, count: int, topic: str = "orders") -> None:
    """The gateway stores only the offsets that members commit."""
    settings = {"bootstrap.servers": gateway.address, "group.id": "readers", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    with Consumer(settings) as consumer:
        consumer.subscribe([topic])
        assert len(consumer.consume(count, DEADLINE)) == count
        consumer.commit(offsets=[TopicPartition(topic, 0, count, "note")], asynchronous=False)


def await_imported(site: Site, queue: SeaweedQueue) -> None:
    wanted = stored(queue)
    until("the records are imported", lambda: len(site.records("orders")) >= len(wanted), pause=0.3)
    assert [(record.key or b"", record.value) for record in site.records("orders")] == wanted

"""Links that import topics and offsets from SeaweedMQ."""

import contextlib
import json
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, KafkaError, Producer
from confluent_kafka.admin import AdminClient, NewTopic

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


def test_records_of_the_gateway_and_the_agent_are_imported_once_through_kills() -> None:
    weed()
    run_isolated(__file__, "isolated_import")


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


def value(number: int) -> bytes:
    """Text, which SeaweedFS may compress."""
    return b"order %d " % number * 100


def stored(queue: SeaweedQueue) -> list[tuple[bytes, bytes]]:
    return [record for partition in queue.read("kafka", "orders") for record in partition]


def create(gateway: QueueGateway) -> bool:
    """A new broker needs some seconds until it serves topics."""
    admin = AdminClient({"bootstrap.servers": gateway.address, "log_level": 2})
    error = admin.create_topics([NewTopic("orders", 1, 1)])["orders"].exception(DEADLINE)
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


def consume_and_commit(gateway: QueueGateway, count: int) -> None:
    """The gateway stores only the offsets that members commit."""
    settings = {"bootstrap.servers": gateway.address, "group.id": "readers", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    with Consumer(settings) as consumer:
        consumer.subscribe(["orders"])
        assert len(consumer.consume(count, DEADLINE)) == count
        consumer.commit(asynchronous=False)


def await_imported(site: Site, queue: SeaweedQueue) -> None:
    wanted = stored(queue)
    until("the records are imported", lambda: len(site.records("orders")) >= len(wanted), pause=0.3)
    assert [(record.key or b"", record.value) for record in site.records("orders")] == wanted

"""An application moves to SeaweedFS's Kafka gateway and back. What it sees there is the same, or `martlet topics check-move` names it."""

import contextlib
import json
import signal
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Consumer, KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient

from adapters import Confluent, Java
from adapters.base import ClientError
from harness.isolation import run_isolated
from harness.node import Node
from harness.queue import SeaweedQueue
from harness.queue_gateway import QueueGateway
from harness.records import BASE, Record, repertoire
from harness.store import weed
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=80)

GATEWAY = QueueGateway.address
COPYING = ("--config", "seaweedmq.offsets.enable=true")


@pytest.fixture
def queue() -> Iterator[SeaweedQueue]:
    queue = SeaweedQueue(flush_seconds=1)
    queue.start()
    yield queue
    queue.end()


def test_a_group_moves_to_the_gateway_and_back_and_each_difference_is_named() -> None:
    weed()
    run_isolated(__file__, "isolated_moves")


def isolated_moves(new_node: Callable[..., Node], queue: SeaweedQueue) -> None:
    node = new_node({"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer, "limits.seaweedmq.stall-max-ms": 2000})
    publish_across_a_restart(node, queue)
    gateway = QueueGateway(queue)
    gateway.start()
    check_no_record_is_skipped(node)
    check_return(node, queue, gateway)
    check_differences(node, queue)
    check_blocked_groups(node)
    queue.kill("kafka")
    gateway.end()
    check_hung_broker(node, queue)


def publish_across_a_restart(node: Node, queue: SeaweedQueue) -> None:
    """The broker reloads each partition while its only file is the one with record 0. `late` copies offsets only from then on."""
    counts = {"orders": 100, "lone": 1, "late": 10}
    for topic, count in counts.items():
        copying = COPYING if topic != "late" else ()
        node.martlet("topics", "create", topic, "--partitions", "1", "--config", f"seaweedmq.topic=kafka/{topic}", *copying)
        produce(node, topic, range(count))
    assert read(node.address, "orders", "billing", 40) == list(range(40))
    for topic, count in counts.items():
        await_position(node, topic, count)
    queue.avoid_cleanup(12)
    node.stop()
    node.start()
    node.martlet("topics", "alter", "late", *COPYING)
    for topic, count in counts.items():
        produce(node, topic, range(count, 2 * count))

    node.martlet("topics", "create", "shapes", "--partitions", "1", "-c", "seaweedmq.topic=kafka/other", "-c", "retention.ms=1h", *COPYING)
    # A new leader waits 5 s before it publishes. The first record is left out, so the numbers differ from the offsets.
    Confluent(node.address).produce("shapes", 0, [Record(b"left out", timestamp=BASE), *SHAPES])
    node.martlet("topics", "publishing", "shapes", "--to-offset", "1", "--execute")
    commit(node.address, "shapes", "reader", 1)
    for topic, count in counts.items():
        await_position(node, topic, 2 * count)
    await_position(node, "shapes", 1 + len(SHAPES))


SHAPES = [
    *repertoire(frozenset({"binary", "empty", "null-value", "headers", "timestamps"})),
    Record(b"an hour old", b"old", timestamp=BASE - 3_000_000),
]


def check_no_record_is_skipped(node: Node) -> None:
    assert check(node, "orders", "billing", "requests") == {"requests"}
    assert read(GATEWAY, "orders", "billing", 50) == list(range(40, 90))
    assert [number(record.value) for record in Confluent(GATEWAY).consume("orders", 0, 90, 110)] == list(range(90, 200))
    assert read(GATEWAY, "lone", "new", 2) == [0, 1]
    assert read(GATEWAY, "late", "new", 20) == list(range(20))


def check_return(node: Node, queue: SeaweedQueue, gateway: QueueGateway) -> None:
    assert read(node.address, "orders", "billing", 10) == list(range(90, 100))
    # This group has never been here.
    assert committed(node.address, "lone", "new") == 2

    # The gateway prefers the commit in its memory to the file, so the group would repeat records after a second move.
    until("the offset is copied", lambda: queue.gateway_offset("billing", "orders", 0) == 100, pause=0.3)
    assert check(node, "orders", "billing", "requests", status=1) == {"requests", "only-there"}
    gateway.start()
    assert check(node, "orders", "billing", "requests") == {"requests"}
    assert read(GATEWAY, "orders", "billing", 10) == list(range(100, 110))
    assert read(node.address, "orders", "billing", 10) == list(range(110, 120))
    until("the offset is copied", lambda: queue.gateway_offset("billing", "orders", 0) == 120, pause=0.3)

    admin = AdminClient({"bootstrap.servers": node.address})
    admin.delete_consumer_groups(["billing"])["billing"].result(DEADLINE)
    assert committed(node.address, "orders", "billing") < 0


def check_differences(node: Node, queue: SeaweedQueue) -> None:
    until("the offset is copied", lambda: queue.gateway_offset("reader", "other", 0) == 0, pause=0.3)
    for client in (Confluent, Java):
        here = client(node.address).consume("shapes", 0, 1, len(SHAPES))
        there = client(GATEWAY).consume("other", 0, 0, len(SHAPES))
        for own, other in zip(here, there, strict=True):
            assert (other.key, other.value, other.headers) == (own.key or b"%d" % own.offset, own.value or None, ())
        assert [own.timestamp == other.timestamp for own, other in zip(here, there)] == [True] * (len(SHAPES) - 1) + [False]
    parts = {"key": "keys", "value": "empty-values", "headers": "headers", "timestamp": "timestamps", "offset": "offsets"}
    seen = {kind for part, kind in parts.items() if any(getattr(own, part) != getattr(other, part) for own, other in zip(here, there))}
    assert Confluent(GATEWAY).describe_configs("other")["retention.ms"] != Confluent(node.address).describe_configs("shapes")["retention.ms"]
    times = [Confluent(address).offset_for_time(topic, 0, BASE + 3000) for address, topic in ((node.address, "shapes"), (GATEWAY, "other"))]
    assert times == [4, 0]
    with pytest.raises(ClientError, match="not supported"):
        Confluent(GATEWAY).create_partitions("other", 2)
    kinds = seen | {"name", "settings", "requests"}
    assert check(node, "shapes", "reader", status=1) == kinds and len(seen) == len(parts)
    check(node, "shapes", "reader", *(kinds - {"headers"}), status=1)
    check(node, "shapes", "reader", *kinds)
    commit(node.address, "shapes", "finished", 1 + len(SHAPES))
    until("the offset is copied", lambda: queue.gateway_offset("finished", "other", 0) == len(SHAPES), pause=0.3)
    assert check(node, "shapes", "finished", status=1) == kinds - {"timestamps"}

    # A record that is written there does not come back, and one that is not published does not get there.
    Confluent(GATEWAY).produce("lone", 0, [Record(b"foreign", b"key")])
    until("the record is named", lambda: "only-there" in check(node, "lone", "new", status=1), pause=0.3)
    node.martlet("topics", "create", "partial", "--partitions", "1")
    produce(node, "partial", range(2))
    commit(node.address, "partial", "reader", 0)
    node.martlet("topics", "alter", "partial", "--config", "seaweedmq.topic=kafka/partial", *COPYING)
    node.martlet("topics", "publishing", "partial", "--to-offset", "1", "--execute")
    until("the record is named", lambda: "only-here" in check(node, "partial", "reader", status=1), pause=0.5)


def check_blocked_groups(node: Node) -> None:
    assert "setup" in check(node, "orders", "a/b", status=1)
    assert "setup" in check(node, "orders", "unknown", status=1)
    node.martlet("consume", "orders", "--share-group", "workers")
    assert "setup" in check(node, "orders", "workers", status=1)
    member = Consumer({"bootstrap.servers": node.address, "group.id": "modern", "group.protocol": "consumer"})
    member.subscribe(["orders"])
    until("the member has joined", lambda: member.poll(0.1) or member.assignment())
    assert check(node, "orders", "modern", status=1) == {"running", "protocol", "requests"}
    member.close()
    own = node.martlet("topics", "check-move", "shapes", "--group", "reader", "--gateway", node.address, "--accept", "requests", status=1)
    assert "names a node of this cluster" in " ".join(own.split())
    assert "expected one of" in node.martlet("topics", "check-move", "orders", "--group", "g", "--gateway", GATEWAY, "--accept", "setup", status=64)


def check_hung_broker(node: Node, queue: SeaweedQueue) -> None:
    """A stopped process looks like a deadlocked one."""
    queue.processes["broker"].send_signal(signal.SIGSTOP)
    produce(node, "orders", range(200, 201))
    until("the remedy is printed", lambda: "restart the broker" in " ".join(node.martlet("doctor", status=None).split()), pause=0.5)
    queue.kill("broker")
    queue.start_one("broker")
    await_position(node, "orders", 201)

    # A group that has offsets here does not depend on SeaweedFS. Any other must not start by auto.offset.reset.
    queue.kill("filer")
    assert committed(node.address, "shapes", "reader") == 1
    until("the group is named", lambda: "reader did not get" in " ".join(node.martlet("doctor", status=None).split()), pause=0.5)
    with pytest.raises(KafkaException):
        committed(node.address, "shapes", "stranger", timeout=1)
    node.martlet("topics", "alter", "shapes", "--config", "seaweedmq.offsets.enable=false")
    assert committed(node.address, "shapes", "stranger") < 0


def check(node: Node, topic: str, group: str, *accepted: str, status: int = 0) -> set[str]:
    """The kinds of difference."""
    flags = ["--accept", ",".join(accepted)] if accepted else []
    said = node.martlet("topics", "check-move", topic, "--group", group, "--gateway", GATEWAY, "--output", "json", *flags, status=status)
    shown, _ = json.JSONDecoder().raw_decode(said[said.index("{") :])
    return {difference["kind"] for difference in shown["differences"]}


def produce(node: Node, topic: str, numbers: range) -> None:
    Confluent(node.address).produce(topic, 0, [Record(b"record %d" % n, b"key %d" % n) for n in numbers])


def number(value: bytes) -> int:
    return int(value.split()[1])


def await_position(node: Node, topic: str, position: int) -> None:
    until(f"{topic} is published", lambda: f'"position":{position},' in node.martlet("topics", "publishing", topic, "-o", "json"), pause=0.5)


def consumer(address: str, group: str) -> Consumer:
    return Consumer({"bootstrap.servers": address, "group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False})


def read(address: str, topic: str, group: str, count: int) -> list[int]:
    """Joins the group, reads the next records and commits."""
    member = consumer(address, group)
    member.subscribe([topic])
    numbers: list[int] = []

    def has_all() -> bool:
        numbers.extend(number(found.value()) for found in member.consume(count - len(numbers), 0.3) if not found.error())
        return len(numbers) == count

    until(f"{group} has read {count} records of {topic}", has_all)
    member.commit(asynchronous=False)
    member.close()
    return numbers


def commit(address: str, topic: str, group: str, offset: int) -> None:
    client = consumer(address, group)
    client.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)
    client.close()


def committed(address: str, topic: str, group: str, timeout: float = DEADLINE) -> int:
    with contextlib.closing(consumer(address, group)) as client:
        return client.committed([TopicPartition(topic, 0)], timeout)[0].offset

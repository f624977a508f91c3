"""Publishing continues at another SeaweedMQ broker, and consumer groups continue at SeaweedFS's own Kafka gateway."""

from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from adapters import Confluent
from harness.isolation import run_isolated
from harness.node import Node
from harness.queue import SeaweedQueue
from harness.queue_gateway import QueueGateway
from harness.records import Record
from harness.store import weed
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=60)


@pytest.fixture
def queue() -> Iterator[SeaweedQueue]:
    queue = SeaweedQueue(flush_seconds=1)
    queue.start()
    yield queue
    queue.end()


def test_a_group_moves_to_seaweedfss_kafka_gateway_and_publishing_survives_a_killed_broker() -> None:
    weed()
    run_isolated(__file__, "isolated_brokers")


def isolated_brokers(new_node: Callable[..., Node], queue: SeaweedQueue) -> None:
    node = new_node({"seaweedmq.broker": f"{queue.broker},{queue.second_broker}", "seaweedmq.filer": queue.filer})
    check_move(node, queue)
    check_failover(node, queue)


def check_move(node: Node, queue: SeaweedQueue) -> None:
    create = ["topics", "create", "orders", "--partitions", "1", "--config", "seaweedmq.offsets.enable=true", "--config"]
    assert "namespace kafka" in " ".join(node.martlet(*create, "seaweedmq.topic=shop/orders", status=1).split())
    node.martlet(*create, "seaweedmq.topic=kafka/orders")
    producer = Producer({"bootstrap.servers": node.address, "transactional.id": "shop"})
    producer.init_transactions(DEADLINE)
    # The offsets 3 to 6 are two markers and the aborted records, which SeaweedMQ does not get.
    for values, end in (("abc", producer.commit_transaction), ("xy", producer.abort_transaction), ("defg", producer.commit_transaction)):
        producer.begin_transaction()
        for value in values:
            producer.produce("orders", value, partition=0)
        assert producer.flush(DEADLINE) == 0
        end(DEADLINE)

    def commit(group: str, offset: int) -> None:
        consumer = Consumer({"bootstrap.servers": node.address, "group.id": group})
        consumer.commit(offsets=[TopicPartition("orders", 0, offset)], asynchronous=False)
        consumer.close()

    def await_copied(group: str, number: int) -> None:
        until(f"{group} has the offset {number} there", lambda: queue.gateway_offset(group, "orders", 0) == number, pause=0.3)

    commit("billing", 8)
    await_copied("billing", 4)

    gateway = QueueGateway(queue)
    gateway.start()
    moved = Consumer({"bootstrap.servers": gateway.address, "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False})
    moved.subscribe(["orders"])
    read: list[bytes] = []
    until("the group reads on", lambda: read.extend(found.value() for found in moved.consume(3, 0.3) if not found.error()) or len(read) >= 3)
    assert read == [b"e", b"f", b"g"]
    moved.commit(asynchronous=False)
    moved.close()
    await_copied("billing", 7)
    queue.kill("kafka")
    gateway.end()

    # The restarted node offers the group's old commit again, in the same rounds as those of the other group.
    queue.avoid_cleanup(10)
    node.stop()
    node.start()
    for offset, number in ((2, 2), (11, 7)):
        commit("audit", offset)
        await_copied("audit", number)
    assert queue.gateway_offset("billing", "orders", 0) == 7


def check_failover(node: Node, queue: SeaweedQueue) -> None:
    def publish(value: bytes) -> None:
        Confluent(node.address).produce("orders", 0, [Record(value)])
        until(f"{value!r} is stored", lambda: value in published(), pause=0.3)

    def published() -> list[bytes]:
        """Without the records that were sent twice."""
        return list(dict.fromkeys(value for records in queue.read("kafka", "orders") for _, value in records))

    def leaders() -> list[str]:
        return [assignment["leaderBroker"] for assignment in queue.assignments("kafka", "orders")]

    publish(b"before")
    queue.start_one("second")
    assert leaders() == [queue.broker]
    queue.kill("broker")
    publish(b"after")
    assert published() == b"a b c d e f g before after".split()
    assert leaders() == [queue.second_broker]

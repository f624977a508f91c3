"""Topics that SeaweedFS's message queue has, too, record by record."""

import time
from collections.abc import Callable

import pytest

from adapters import Confluent, Java
from harness.archive import figure
from harness.isolation import run_isolated
from harness.load import ConfluentLoad, JavaLoad, payload
from harness.node import Node
from harness.queue import SeaweedQueue, field
from harness.records import Record
from harness.store import weed
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=180)


@pytest.fixture
def queue():
    queue = SeaweedQueue(flush_seconds=2)
    queue.start()
    yield queue
    queue.end()


def test_every_record_arrives_in_order_whichever_process_is_killed() -> None:
    """SeaweedMQ's broker listens on all addresses, whatever it is told. So the test runs in a network of its own, which has loopback alone."""
    weed()
    run_isolated(__file__, "isolated_kills")


def test_seaweedmqs_own_subscriber_reads_records_with_their_times() -> None:
    weed()
    run_isolated(__file__, "isolated_subscriber")


def isolated_subscriber(new_node: Callable[..., Node], queue: SeaweedQueue) -> None:
    node = new_node({"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer})
    node.martlet("topics", "create", "orders", "--partitions", "2", "--config", "seaweedmq.topic=kafka/orders")
    start = int(time.time() * 1000) - 120_000
    sent: list[tuple[bytes, bytes, int]] = []
    # The second round belongs to a new stream, as after a change of leader.
    for numbers in (range(10), range(10, 20)):
        for number in numbers:
            # A RecordValue with one field.
            value = field(1, field(1, b"_value") + field(2, field(6, b"order %d" % number)))
            sent.append((b"key %d" % number, value, start + 1000 * number))
            Confluent(node.address).produce("orders", number % 2, [Record(value, key=sent[-1][0], timestamp=sent[-1][2])])
        until("the records are published", lambda: figure(node, "martlet_seaweedmq_waiting_records", "orders") == 0, pause=0.3)
        if numbers[0] == 0:
            node.stop()
            node.start()
    assert sorted(queue.subscribe("kafka", "orders", len(sent))) == sorted(sent)


def isolated_kills(new_cluster, queue):
    cluster = new_cluster(config={"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer})
    kinds = [ConfluentLoad, JavaLoad]
    for kind in kinds:
        Java(cluster.address).create_topic(kind.__name__, 1, {"seaweedmq.topic": f"kafka/{kind.__name__}"})
    loads = [kind(kind.__name__, cluster.address, kind.__name__, 1).start() for kind in kinds]
    time.sleep(8)
    queue.kill("broker")
    queue.start_one("broker")
    for victim in cluster.nodes:
        victim.kill()
        time.sleep(1)
        victim.start()
        time.sleep(2)
    cluster.wait_healthy()
    for load in loads:
        load.finish(DEADLINE)
        assert not load.errors, load.errors[:3]

    def missing(load) -> int | None:
        """The first record that is not there yet, or stands behind later ones; None: all are there. Some may come twice."""
        (records,) = queue.read("kafka", load.topic) or [[]]
        wanted = [r.value for r in written[load.topic]]
        place = {value: n for n, value in enumerate(wanted)}
        following = 0
        for _, value in records:
            n = place[value]
            if n > following:
                return following
            following = max(following, n + 1)
        return None if following == len(wanted) else following

    written = {}
    for load in loads:
        first, end = Java(cluster.address).watermarks(load.topic, 0)
        written[load.topic] = Java(cluster.address).consume(load.topic, 0, first, end - first, timeout=DEADLINE)
        assert {payload(load.name, n) for n in load.acknowledged} <= {r.value for r in written[load.topic]}
    end = time.monotonic() + DEADLINE
    while left := [(load.topic, n) for load in loads if (n := missing(load)) is not None]:
        assert time.monotonic() < end, f"not published: {left}"
        time.sleep(1)


def test_a_topic_says_where_it_goes_and_a_node_that_knows_no_queue_says_so(new_node):
    node = new_node()
    said = node.martlet("topics", "create", "orders", "--config", "seaweedmq.topic=orders", status=None)
    assert "NAMESPACE/NAME" in said, said
    node.martlet("topics", "create", "orders", "--config", "seaweedmq.topic=kafka/orders")
    assert node.says("publishing orders-0 failed"), node.log_tail()
    assert node.says("set seaweedmq.broker")


def test_stalled_publishing_is_a_health_problem(new_node: Callable[..., Node]) -> None:
    node = new_node({"limits.seaweedmq.stall-max-ms": 1000})
    node.martlet("topics", "create", "orders", "--config", "seaweedmq.topic=kafka/orders")
    Confluent(node.address).produce("orders", 0, [Record(b"x")])
    until("the stall is reported", lambda: "set seaweedmq.broker" in node.martlet("cluster", "status", status=None), pause=0.5)
    assert "SeaweedMQ has stored no record of partition orders-0" in node.martlet("doctor", status=1)
    Confluent(node.address).delete_topic("orders")
    until("the problem is cleared", lambda: "all is well" in node.martlet("cluster", "status", status=None), pause=0.5)

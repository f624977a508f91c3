"""Topics that SeaweedFS's message queue has, too, record by record."""

import json
import re
import time
from collections.abc import Callable

import pytest

from adapters import Confluent, Java
from harness.archive import figure
from harness.isolation import run_isolated
from harness.load import ConfluentLoad, JavaLoad, payload
from harness.node import Node
from harness.queue import SeaweedQueue, field, row
from harness.records import Record
from harness.schemas import REGISTRY, framed, register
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


def test_a_changed_destination_gets_all_records_and_the_agent_reads_typed_rows() -> None:
    weed()
    run_isolated(__file__, "isolated_destinations")


def isolated_destinations(new_node: Callable[..., Node], queue: SeaweedQueue) -> None:
    node = new_node({"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer, **REGISTRY})
    node.martlet("topics", "create", "typed", "--partitions", "1", "-c", "seaweedmq.topic=kafka/typed", "-c", "seaweedmq.format=columns")
    node.martlet("topics", "create", "extended", "--partitions", "1", "-c", "seaweedmq.topic=shop/extended", "-c", "seaweedmq.format=envelope")
    Confluent(node.address).produce("extended", 0, [Record(b"first", key=b"first")])
    topics = ["grown", "renamed", "deleted"]

    def produce(topic: str, partition: int) -> None:
        Confluent(node.address).produce(topic, partition, [Record(b"%d" % number) for number in range(10 * partition, 10 * partition + 10)])

    def await_published(destination: str, partitions: int) -> None:
        wanted = [{b"%d" % number for number in range(10 * partition, 10 * partition + 10)} for partition in range(partitions)]
        until(f"{destination} has all records", lambda: [{v for _, v in found} for found in queue.read("kafka", destination)] == wanted, pause=0.3)

    for topic in topics:
        node.martlet("topics", "create", topic, "--partitions", "2", "--config", f"seaweedmq.topic=kafka/{topic}")
        produce(topic, 0)
        produce(topic, 1)
    for topic in topics:
        until(f"{topic} is published", lambda topic=topic: positions(node, topic) == [(10, 0), (10, 0)], pause=0.3)

    until("extended is published", lambda: positions(node, "extended") == [(1, 0)], pause=0.3)
    node.martlet("topics", "delete-records", "extended", "--all", "--execute")
    node.martlet("topics", "alter", "extended", "--partitions", "2")
    for partition in (0, 1):
        Confluent(node.address).produce("extended", partition, [Record(b"later", key=b"later %d" % partition)])
    node.martlet("topics", "alter", "grown", "--partitions", "3")
    produce("grown", 2)
    node.martlet("topics", "alter", "renamed", "--config", "seaweedmq.topic=kafka/other")
    queue.shell("fs.rm -r /topics/kafka/deleted")
    check_typed_rows(node, queue)
    await_published("grown", 3)
    await_published("other", 2)
    await_published("deleted", 2)

    until("the added partition is published", lambda: positions(node, "extended") == [(2, 0), (1, 0)], pause=0.3)
    old, added = [[key for key, _ in found] for found in queue.read("shop", "extended")]
    # Adding a partition reopens the streams, so a record that was on its way may be sent twice.
    assert (old[0], set(old[1:]), added) == (b"first", {b"later 0"}, [b"later 1"])
    assert {key for key, _, _ in queue.subscribe("shop", "extended", len(old) + 1)} == {b"first", b"later 0", b"later 1"}


def check_typed_rows(node: Node, queue: SeaweedQueue) -> None:
    """Registers the first schema of the topic `typed` while its stream is open."""
    until("the topic has the envelope's columns", lambda: "kafka_offset" in queue.columns("kafka", "typed"), pause=0.3)
    fields = [{"name": "item", "type": "string"}, {"name": "count", "type": ["null", "long"]}, {"name": "paid", "type": "boolean"}]
    value = framed(register(node, "typed-value", json.dumps({"type": "record", "name": "Order", "fields": fields})), b"\x06tea\x02\x0e\x01")
    now = int(time.time() * 1000)
    records = [Record(value, headers=(("source", b"web"),), timestamp=now), Record(None, key=b"gone", timestamp=now + 1)]
    Confluent(node.address).produce("typed", 0, records)
    until("the rows are stored", lambda: positions(node, "typed") == [(2, 0)], pause=0.3)

    rows = sorted((row(found) for _, found, _ in queue.subscribe("kafka", "typed", 2)), key=lambda found: found["kafka_offset"])
    first = {"kafka_offset": 0, "kafka_timestamp": now, "kafka_has_key": 0, "kafka_has_value": 1, "kafka_value": value}
    second = {"kafka_offset": 1, "kafka_timestamp": now + 1, "kafka_has_key": 1, "kafka_has_value": 0, "kafka_key": b"gone"}
    assert rows == [
        {**first, "kafka_partition": 0, "kafka_headers": b'[{"name":"source","value":"web"}]', "item": b"tea", "count": 7, "paid": 1},
        {**second, "kafka_partition": 0},
    ]
    assert {"item": "STRING", "count": "INT64", "paid": "BOOL", "kafka_value": "BYTES"}.items() <= queue.columns("kafka", "typed").items()

    assert figure(node, "martlet_seaweedmq_undecoded_records_total", "typed") == 0
    Confluent(node.address).produce("typed", 0, [Record(b"no schema id"), Record(value[:-2])])
    until("the undecodable values are counted", lambda: figure(node, "martlet_seaweedmq_undecoded_records_total", "typed") >= 2, pause=0.3)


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
            queue.avoid_cleanup(10)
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


def test_only_one_topic_copies_its_offsets_to_a_destination(new_node: Callable[..., Node]) -> None:
    node = new_node()
    copying = ["--config", "seaweedmq.offsets.enable=true", "--config", "seaweedmq.topic=kafka/orders"]
    node.martlet("topics", "create", "orders", *copying)
    assert "another topic copies" in node.martlet("topics", "create", "refunds", *copying, status=1)
    node.martlet("topics", "create", "refunds", *copying[:3], "seaweedmq.topic=kafka/refunds")
    assert "another topic copies" in node.martlet("topics", "alter", "refunds", *copying, status=1)
    node.martlet("topics", "alter", "orders", "--config", "retention.ms=1000")


def test_stalled_publishing_is_a_health_problem(new_node: Callable[..., Node]) -> None:
    node = new_node({"limits.seaweedmq.stall-max-ms": 1000})
    node.martlet("topics", "create", "orders", "--config", "seaweedmq.topic=kafka/orders")
    Confluent(node.address).produce("orders", 0, [Record(b"x")])
    until("the stall is reported", lambda: "set seaweedmq.broker" in node.martlet("cluster", "status", status=None), pause=0.5)
    assert "SeaweedMQ has stored no record of partition orders-0" in node.martlet("doctor", status=1)
    Confluent(node.address).delete_topic("orders")
    until("the problem is cleared", lambda: "all is well" in node.martlet("cluster", "status", status=None), pause=0.5)


def test_records_that_are_deleted_before_they_are_published_are_a_problem_until_the_loss_is_accepted(new_node: Callable[..., Node]) -> None:
    node = new_node()
    node.martlet("topics", "create", "orders", "--partitions", "1")
    assert "is not published" in node.martlet("topics", "publishing", "orders", status=1)
    node.martlet("topics", "alter", "orders", "--config", "seaweedmq.topic=kafka/orders")
    node.martlet("produce", "orders", stdin="a\nb\nc\n")
    assert "expected 0 to 3" in node.martlet("topics", "publishing", "orders", "--to-offset", "4", "--execute", status=1)
    # A reset returns when the position is logged.
    node.martlet("topics", "publishing", "orders", "--to-offset", "1", "--execute")
    until("the waiting records age", lambda: figure(node, "martlet_seaweedmq_oldest_waiting_seconds", "orders") > 0, pause=0.3)
    node.martlet("topics", "delete-records", "orders", "--all", "--execute")
    until("the loss is reported", lambda: "up to 2 records of partition orders-0" in node.martlet("cluster", "status", status=None), pause=0.3)
    assert "add --execute" in node.martlet("topics", "publishing", "orders", "--accept-loss")
    assert positions(node, "orders") == [(3, 2)]
    remedy = re.search(r"`martlet\s+(topics\s+publishing\s[^`]+)`", node.martlet("doctor", status=1))
    assert remedy
    node.martlet(*remedy[1].split())
    assert positions(node, "orders") == [(3, 0)]
    until("the loss is counted", lambda: figure(node, "martlet_seaweedmq_skipped_records_total", "orders") == 2, pause=0.3)
    until("the problem is cleared", lambda: "all is well" in node.martlet("cluster", "status", status=None), pause=0.3)


def positions(node: Node, topic: str) -> list[tuple[int, int]]:
    """The position and the number of skipped records of each partition."""
    shown, _ = json.JSONDecoder().raw_decode(node.martlet("topics", "publishing", topic, "--output", "json"))
    return [(row["position"], row["skipped"]) for row in shown["partitions"]]

"""A store that fails holds up nobody and loses nothing, and operators are told."""

import json
import subprocess
import time
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, TopicPartition

from adapters import Confluent, Java
from harness import store as s3
from harness.archive import ARCHIVED, QUICK, archive, archiving_node, listed, wait_until_archived
from harness.console import Api
from harness.faulty_store import FAULTS, READ_FAULTS, FaultyStore
from harness.node import Node, binary
from harness.records import Record
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=200)

Start = Callable[[], Node]


@pytest.fixture
def start(store: FaultyStore, new_node: Callable[..., Node]) -> Start:
    return lambda: archiving_node(new_node, store.endpoint, QUICK)


def fill(node: Node, topic: str, partitions: int = 1) -> list[bytes]:
    """Makes a topic with the same three records in each partition, and waits until the first stands in the archive alone."""
    client = Confluent(node.address)
    client.create_topic(topic, partitions, ARCHIVED)
    values = [letter * 600_000 for letter in (b"a", b"b", b"c")]
    for partition in range(partitions):
        client.produce(topic, partition, [Record(value) for value in values])
    wait_until_archived([node], topic)
    until("the local segments are deleted", lambda: min(listed(node, topic, "earliest-local", partitions)) > 0, pause=0.2)
    return values


def reader(node: Node, places: list[tuple[str, int]]) -> Consumer:
    consumer = Consumer({"bootstrap.servers": node.address, "group.id": "reader", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, partition, 0) for topic, partition in places])
    return consumer


def next_record(consumer: Consumer, timeout: float = DEADLINE) -> tuple[str, int, bytes]:
    message = consumer.poll(timeout)
    assert message is not None and not message.error(), message and message.error()
    return message.topic(), message.partition(), message.value()


def test_every_fault_of_a_store_is_outlasted(store: FaultyStore, start: Start) -> None:
    # As many partitions as faults: each waits longer with every failure of its own.
    node, count = start(), len(READ_FAULTS)
    store.faults["PUT"].extend(FAULTS)
    values = fill(node, "t", count)
    # Not earlier: an upload whose response was lost reads its object back, and would meet them all alone.
    store.faults["GET"].extend(READ_FAULTS)
    consumer = reader(node, [("t", partition) for partition in range(count)])
    read: list[list[bytes]] = [[] for _ in range(count)]
    for _ in range(count * len(values)):
        _, partition, value = next_record(consumer)
        read[partition].append(value)
    consumer.close()
    assert all(each == values for each in read)
    assert not any(store.faults.values()), "some faults were never met"
    assert listed(node, "t", "earliest") == [0] and listed(node, "t", "latest-tiered") == [2]
    assert f"in {count} partition" in archive(store, "verify")
    store.faults["GET"].append("NoSuchKey")
    assert "are missing from the archive" in archive(store, "verify", status=1)
    store.faults["GET"].append("changes a byte")
    assert "is damaged" in archive(store, "verify", status=1)


def test_new_records_do_not_wait_for_old_ones_in_the_same_fetch(store: FaultyStore, start: Start) -> None:
    node = start()
    values, client = fill(node, "cold"), Confluent(node.address)
    client.create_topic("hot", 1, ARCHIVED)
    store.awake.clear()
    consumer = reader(node, [("cold", 0), ("hot", 0)])
    for value in (b"1", b"2", b"3"):
        client.produce("hot", 0, [Record(value)])
        assert next_record(consumer, timeout=20) == ("hot", 0, value)
    store.awake.set()
    assert [next_record(consumer)[2] for _ in values] == values
    consumer.close()


def test_the_console_does_not_take_a_slow_store_for_the_end_of_a_topic(store: FaultyStore, start: Start) -> None:
    node = start()
    fill(node, "cold")
    api, oldest = Api(node), "records?name=cold&from=oldest"
    store.awake.clear()
    api.call(oldest, status=503)
    store.awake.set()
    assert [record["offset"] for record in json.loads(api.call(oldest))["records"]] == [0, 1, 2]


def test_consume_keeps_its_timeout_while_downloads_fail_slowly(store: FaultyStore, start: Start) -> None:
    node = start()
    fill(node, "t")
    # Each download outlasts a fetch, so empty responses alternate with errors.
    store.observer = lambda _, path: time.sleep(1.5 if path.endswith(".log") else 0)
    store.refusal = "AccessDenied"
    command = [binary(), "consume", "t", "--from", "earliest", "--bootstrap", node.address, "--timeout", "3"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE)
    store.refusal = None
    assert done.returncode == 1 and "t-0" in done.stderr and not done.stdout, done.stderr


@pytest.mark.parametrize("outage", ["rejects", "hangs"])
def test_consume_fails_for_a_share_group_whose_backlog_is_in_a_store_that_is_down(store: FaultyStore, start: Start, outage: str) -> None:
    node = start()
    fill(node, "jobs")
    node.martlet("groups", "configure", "workers", "--config", "share.auto.offset.reset=earliest")
    command = ("consume", "jobs", "--share-group", "workers", "--format", r"offset=%o\n")
    if outage == "rejects":
        store.refusal = "ServiceUnavailable"
    else:
        store.awake.clear()
    try:
        said = node.martlet(*command, status=1)
    finally:
        store.refusal = None
        store.awake.set()
    assert "jobs-0" in said and "offset=0" not in said, said
    said += node.martlet(*command)
    assert sorted(line for line in said.splitlines() if line.startswith("offset=")) == ["offset=0", "offset=1", "offset=2"]


def test_a_new_topic_is_listed_at_once(start: Start) -> None:
    node = start()
    node.martlet("topics", "create", "local")
    for topic in ("a", "b", "c"):
        node.martlet("topics", "create", topic, "--config", "remote.storage.enable=true")
        assert json.loads(node.martlet("archive", "status", "--output", "json"))[-1:] == [{"topic": topic, "bytes": 0, "waitingBytes": 0}]


def test_a_full_store_is_reported_with_the_remaining_space(store: FaultyStore, start: Start) -> None:
    node = start()
    assert "no topic is archived" in node.martlet("archive", "status")
    values = fill(node, "t")
    store.refusal = "StorageFull"
    Confluent(node.address).produce("t", 0, [Record(value) for value in values])
    until("the failure is reported", lambda: "failing" in node.martlet("archive", "status", status=None), pause=0.2)
    for command, status in ((["archive", "status"], 1), (["cluster", "status"], 0), (["doctor"], None)):
        said = node.martlet(*command, status=status)
        assert "507, StorageFull" in said and "produce requests will be rejected after" in said and "all is well" not in said, said
    assert [r.value for r in Java(node.address).consume("t", 0, 3, 3)] == values, "what is not archived stays"
    store.refusal = None
    wait_until_archived([node], "t")
    until("the failure is no longer reported", lambda: "all is well" in node.martlet("cluster", "status"), pause=0.2)
    (line,) = json.loads(node.martlet("archive", "status", "--output", "json"))
    assert line["topic"] == "t" and line["bytes"] > 2_000_000 and "trouble" not in line


@pytest.mark.parametrize("conditions", ["ignored", "refused"])
def test_a_store_without_conditional_writes_is_found_out_and_used(store: FaultyStore, start: Start, conditions: str) -> None:
    store.conditions = conditions
    node = start()
    assert node.says("does not support If-None-Match")
    values = fill(node, "t")
    assert [r.value for r in Java(node.address).consume("t", 0, 0, 3)] == values


def test_a_restore_gives_nothing_up_unasked(store: FaultyStore, start: Start) -> None:
    lost = start()
    values = fill(lost, "t")
    lost.kill()
    bucket = s3.client(store.endpoint)
    _, middle, _ = bucket.list_objects_v2(Bucket="records", Prefix="test/topics/")["Contents"]
    bucket.delete_object(Bucket="records", Key=middle["Key"])
    assert "t-0: offsets 1 to 1 are missing from the archive" in archive(store, "verify", status=1)
    node = start()
    restore = ["restore", "--take-over", "--bootstrap", node.address]
    assert "--accept-loss" in archive(store, *restore, status=1)
    # A client came too early.
    node.martlet("topics", "create", "t")
    assert "a different topic with that name" in archive(store, *restore, "--accept-loss", status=1)
    Confluent(node.address).delete_topic("t")
    assert "1 record restored" in archive(store, *restore, "--accept-loss")
    assert [r.value for r in Java(node.address).consume("t", 0, 2, 1)] == values[2:]


def test_records_leave_the_archive_only_when_that_is_asked_for(store: FaultyStore, start: Start) -> None:
    node = start()
    values, client = fill(node, "leaving"), Confluent(node.address)
    leave = ["topics", "alter", "leaving", "--config", "remote.storage.enable=false"]
    assert "It is invalid to disable remote storage without deleting remote data" in node.martlet(*leave, status=None)
    node.martlet(*leave, "--config", "remote.log.delete.on.disable=true")
    until("records that only the archive has are dropped", lambda: client.watermarks("leaving", 0)[0] > 0, pause=0.2)
    assert [r.value for r in client.consume("leaving", 0, 2, 1)] == values[2:]
    client.delete_topic("leaving")
    until("the deleted topic's objects are gone", lambda: "leaving" not in archive(store, "list"), pause=0.2)

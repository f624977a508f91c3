"""A copy of a running cluster only reads the archive. A clean restart does not wait to rule out a copy, and a deleted topic can be restored."""

import os
import re
import shutil
import signal
import time
from collections.abc import Callable

import pytest

from adapters import Confluent, Java
from harness import store as s3
from harness.archive import archiving_node, listed
from harness.faulty_store import FaultyStore
from harness.health import problems
from harness.node import Node
from harness.restore import CONFIG, TIERED, flush, inspect, objects, values, write
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=40)

NewNode = Callable[..., Node]
ORDERS = [b"a", b"b", b"c"]


def start_with_orders(new_node: NewNode, store: FaultyStore, config: dict[str, str]) -> Node:
    """Only the archive has the records of the topic `orders`."""
    node = archiving_node(new_node, store.endpoint, config)
    Confluent(node.address).create_topic("orders", 1, {**TIERED, "local.retention.ms": "1", "segment.ms": "100"})
    write(node, "orders", ORDERS)
    flush(node)
    until("no record is local", lambda: listed(node, "orders", "earliest-local") == [len(ORDERS)], pause=0.2)
    return node


def heartbeats(store: FaultyStore) -> list[str]:
    """The checksum of each."""
    return [found["ETag"] for found in s3.client(store.endpoint).list_objects_v2(Bucket="records")["Contents"] if "/heartbeats/" in found["Key"]]


def test_a_copy_of_a_running_node_only_reads_until_it_reclaims_the_archive(new_node: NewNode, store: FaultyStore) -> None:
    # An owner would delete the objects of a deleted topic at once.
    config = {**CONFIG, "limits.archive.heartbeat-interval-ms": "2000", "limits.archive.keep-replaced-ms": "1"}
    original = start_with_orders(new_node, store, config)
    Confluent(original.address).create_topic("audit", 1, TIERED)
    write(original, "audit", [b"kept"])
    flush(original)
    copy = new_node({**config, "archive.endpoint": store.endpoint}, start=False)
    copy.environment = s3.VARIABLES
    original.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, original.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
    shutil.copytree(original.directory / "data", copy.directory / "data")
    original.process.send_signal(signal.SIGCONT)
    before = objects(store.endpoint)

    copy.start()
    Confluent(copy.address).delete_topic("audit")
    write(copy, "orders", [b"drill"])
    until("the copy reports the conflict", lambda: ("archive_ahead", 1) in problems(copy), pause=0.2)
    said = copy.martlet("cluster", "status", status=None)
    assert "this one is a copy" in " ".join(said.split()), said
    copy.martlet("archive", "flush", "--wait", "1", status=1)
    assert [record.value for record in Java(copy.address).replay("orders", 0)] == [*ORDERS, b"drill"]
    time.sleep(1)  # for deletions that must not happen
    assert objects(store.endpoint) == before

    write(original, "orders", [b"d"])
    flush(original)
    assert not problems(original) and objects(store.endpoint, "topics/orders/").keys() - before.keys()
    assert values(original, "orders") == [*ORDERS, b"d"] and values(original, "audit") == [b"kept"]
    inspect(original, "verify")

    [remedy] = re.findall(r"stop the other cluster and run `martlet ([^`]+)`", " ".join(said.split()))
    command = [*remedy.split(), "--config", str(copy.config)]
    assert "is running" in copy.martlet(*command, status=1, **s3.VARIABLES)
    assert original.stop() == 0
    copy.martlet(*command, **s3.VARIABLES)
    until("the copy owns the archive", lambda: not problems(copy), pause=0.2)
    flush(copy)
    copy.martlet("archive", "restore", "orders", "--as", "archived", "--read-only", "--config", str(copy.config), **s3.VARIABLES)
    assert values(copy, "archived") == [*ORDERS, b"drill"]


def test_a_deleted_topic_is_restored_by_its_id(new_node: NewNode, store: FaultyStore) -> None:
    node = start_with_orders(new_node, store, CONFIG)
    before = objects(store.endpoint, "topics/orders/")
    [topic_id] = {name.split("/")[3] for name in before}
    Confluent(node.address).delete_topic("orders")
    flush(node)
    assert objects(store.endpoint, "topics/orders/") == before

    said = node.martlet("archive", "restore", "orders", "--config", str(node.config), status=1, **s3.VARIABLES)
    assert f"name it by its id: {topic_id}" in " ".join(said.split()), said
    node.martlet("archive", "restore", topic_id, "--config", str(node.config), **s3.VARIABLES)
    write(node, "orders", [b"d"])
    flush(node)
    assert values(node, "orders") == [*ORDERS, b"d"]
    inspect(node, "verify")


def test_a_single_node_uploads_at_once_after_a_clean_restart_but_not_after_a_kill(new_node: NewNode, store: FaultyStore) -> None:
    # A wait for missed heartbeats would outlast the test.
    node = start_with_orders(new_node, store, {**CONFIG, "limits.archive.heartbeat-interval-ms": "600000"})
    assert node.stop() == 0
    before, announced_stop = objects(store.endpoint, "topics/"), heartbeats(store)
    node.start()
    write(node, "orders", [b"d"])
    flush(node)
    assert objects(store.endpoint, "topics/").keys() > before.keys()

    until("the node writes a heartbeat", lambda: heartbeats(store) != announced_stop)
    node.kill()
    before = objects(store.endpoint)
    node.start()
    write(node, "orders", [b"e"])
    assert node.says("uploads wait for up to")
    node.martlet("archive", "flush", "--wait", "1", status=1)
    assert values(node, "orders") == [*ORDERS, b"d", b"e"] and objects(store.endpoint) == before
    node.kill()


def test_a_node_that_stops_during_the_wait_uploads_its_records(new_node: NewNode, store: FaultyStore) -> None:
    # The wait alone is longer than a stop may flush.
    node = start_with_orders(new_node, store, {**CONFIG, "limits.archive.heartbeat-interval-ms": "3000", "limits.archive.stop-flush-max-ms": "3000"})
    until("the node writes a heartbeat", lambda: heartbeats(store))
    node.kill()
    node.start()
    write(node, "orders", [b"d"])
    assert node.says("uploads wait for up to")
    before = objects(store.endpoint, "topics/")
    assert node.stop() == 0
    assert objects(store.endpoint, "topics/").keys() > before.keys() and "may not be archived" not in node.log.read_text()

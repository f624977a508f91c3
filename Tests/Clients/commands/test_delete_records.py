"""`martlet topics delete-records`."""

import json
from collections.abc import Iterator

import pytest
from confluent_kafka import Producer

from harness.node import Node
from harness.records import fresh
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes

CONFIG = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": True}


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    node = Node(tmp_path_factory.mktemp("delete-records"), CONFIG)
    node.start()
    yield node
    node.stop()


def filled(node: Node, policy: str = "delete") -> str:
    """A topic with 10 records in partition 0 and 3 in partition 1, one second apart."""
    topic = fresh("topic")
    node.martlet("topics", "create", topic, "--partitions", "2", "--config", "retention.ms=-1", "--config", f"cleanup.policy={policy}")
    producer = Producer({"bootstrap.servers": node.address})
    for partition, count in enumerate((10, 3)):
        for n in range(count):
            producer.produce(topic, b"v", b"%d" % n, partition, timestamp=1_700_000_000_000 + 1000 * n)
    assert producer.flush(DEADLINE) == 0
    return topic


def left(node: Node, topic: str) -> list[tuple[int, int]]:
    records = map(json.loads, node.martlet("consume", topic, "--output", "json").splitlines())
    return sorted((record["partition"], record["offset"]) for record in records)


def test_records_are_deleted_before_an_offset_or_a_time_or_all_and_only_with_execute(node: Node) -> None:
    topic = filled(node)
    assert "would delete offsets 0 to 9 (all records)" in node.martlet("topics", "delete-records", topic, "--all")
    assert len(left(node, topic)) == 13
    assert "deleted offsets 0 to 1" in node.martlet("topics", "delete-records", f"{topic}:0", "--before-offset", "2", "--execute")
    assert len(left(node, topic)) == 11
    result = json.loads(node.martlet("topics", "delete-records", topic, "--before-time", "2023-11-14T22:13:28Z", "--execute", "--output", "json"))
    assert [(row["start"], row["newStart"]) for row in result["partitions"]] == [(2, 8), (0, 3)]
    assert left(node, topic) == [(0, 8), (0, 9)]
    assert "nothing to delete" in node.martlet("topics", "delete-records", topic, "--all", "--execute")
    assert left(node, topic) == []


def test_a_mistake_deletes_nothing(node: Node) -> None:
    topic, compacted = filled(node), filled(node, "compact")
    for words, cause in (
        ([topic, "--before-offset", "5"], f"past the end of partition {topic}-1"),
        ([topic, compacted, "--all"], "only compacted"),
        ([topic, "absent", "--all"], "does not exist"),
        ([topic, "--before-time", "2026-02-31T00:00:00Z"], "--before-time"),
        ([topic], "name one of"),
    ):
        assert cause in node.martlet("topics", "delete-records", *words, "--execute", status=None)
    assert len(left(node, topic)) == 13


def test_a_partition_that_fails_is_reported_next_to_those_that_succeed(node: Node) -> None:
    allowed, guarded = filled(node), filled(node)
    node.martlet("acls", "add", "*", "--allow", "read", "--topic", guarded)
    said = node.martlet("topics", "delete-records", allowed, guarded, "--all", "--execute", status=1)
    assert (said.count("deleted offsets"), said.count("TOPIC_AUTHORIZATION_FAILED")) == (2, 2) and "failed in 2 of 4 partitions" in said
    assert (left(node, allowed), len(left(node, guarded))) == ([], 13)

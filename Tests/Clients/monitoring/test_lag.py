"""Consumer lag in records and in time, as the commands, the metrics and the console show it."""

import json
import time
from collections.abc import Callable
from typing import Any

import pytest
from confluent_kafka import Producer

from harness.admin import Metrics
from harness.cluster import Cluster
from harness.console import Api
from harness.members import Group
from harness.node import Node
from harness.records import fresh
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

HOUR_MS = 3_600_000


def groups(node: Node, *words: str) -> Any:
    """The JSON of a command, without the notes that follow it."""
    return json.loads(node.martlet("groups", *words, "--output", "json").splitlines()[0])


def listed(node: Node, group: str) -> Any:
    return next(line for line in groups(node, "list", "--lag") if line["group"] == group)


def console_row(api: Api, group: str) -> Any:
    return next((row for row in api.get("groups", search=group)["groups"] if row["name"] == group), None)


def produce(node: Node, topic: str, counts: dict[int, int], hours_ago: Callable[[int], int]) -> None:
    producer, now = Producer({"bootstrap.servers": node.address}), int(time.time() * 1000)
    for partition, count in counts.items():
        for _ in range(count):
            producer.produce(topic, b"x", partition=partition, timestamp=now - hours_ago(partition) * HOUR_MS)
    assert producer.flush(DEADLINE) == 0


def hours(row: dict[str, Any]) -> int:
    return row["ageMs"] // HOUR_MS


def by_partition(metrics: Metrics, name: str, group: str) -> dict[int, float]:
    return {int(labels["partition"]): value for labels, value in metrics.values(name, group=group)}


# The library matters only in the classic protocol, where it encodes the assignment.
@pytest.mark.parametrize(("library", "protocol"), [("confluent", "classic"), ("java", "classic"), ("confluent", "consumer")])
def test_assigned_partitions_without_a_commit_count_as_an_estimate(martlet: Node, library: str, protocol: str) -> None:
    # These members neither consume nor commit until they are told to.
    with Group(martlet, library, partitions=4, protocol=protocol, commit="count") as group:
        name = group.name
        produce(martlet, group.topic, {0: 100, 1: 200, 2: 300}, lambda partition: partition + 1)
        with Wire(martlet.host, martlet.port) as wire:
            assert wire.commit(name, group.topic, {0: 94}) == [0]
        before = groups(martlet, "describe", name)
        assert before["lag"] == 6 and "lagIsEstimate" not in before

        member = group.member()
        member.wait("ready")
        member.send_command("join")
        group.wait_shared([member])
        api = Api(martlet)
        described, page = groups(martlet, "describe", name), api.get("group", name=name)
        until("the console's list has the group", lambda: console_row(api, name))
        for total in (described, listed(martlet, name), page, console_row(api, name)):
            assert (total["lag"], total["lagIsEstimate"], hours(total), total.get("ageIsPartial")) == (506, True, 3, None)
        for rows in (described["partitions"], page["partitions"]):
            found = [(row["lag"], row.get("lagIsEstimate"), hours(row)) for row in rows]
            assert found == [(6, None, 1), (200, True, 2), (300, True, 3), (0, None, 0)]
        assert api.get("past-lag", name=name)[-1]["lag"] == 506

        metrics = Metrics(martlet)
        assert by_partition(metrics, "martlet_group_lag_records", name) == {0: 6, 1: 200, 2: 300, 3: 0}
        assert by_partition(metrics, "martlet_group_lag_estimated", name) == {1: 1, 2: 1}
        assert {p: age // 3600 for p, age in by_partition(metrics, "martlet_group_lag_seconds", name).items()} == {0: 1, 1: 2, 2: 3, 3: 0}
        assert by_partition(metrics, "martlet_group_offset", name) == {0: 94}

        text = martlet.martlet("groups", "describe", name)
        lines = [line.split() for line in text.splitlines()]
        assert ["TOPIC", "PARTITION", "COMMITTED", "START", "END", "LAG", "CLIENT", "MEMBER", "AGE"] in lines
        assert [line[5] for line in lines if line[0] == group.topic] == ["6", "~200", "~300", "0"]
        assert "  total lag: 506\n  oldest unread record: 3h" in text and "~ marks an estimate" in text

        member.send_command("go")
        until("every partition has a commit", lambda: min(group.committed().values()) >= 0)
        assert "lagIsEstimate" not in groups(martlet, "describe", name)
        assert by_partition(Metrics(martlet), "martlet_group_lag_estimated", name) == {}


def test_a_topics_groups_show_their_lag_in_that_topic(martlet: Node) -> None:
    small, large, both, one = fresh("small"), fresh("large"), fresh("both"), fresh("one")
    with Wire(martlet.host, martlet.port) as wire:
        for topic, count, age in ((small, 10, 1), (large, 1000, 5)):
            assert wire.create_topic(topic) == 0
            produce(martlet, topic, {0: count}, lambda _, age=age: age)
        assert wire.commit(both, small, {0: 7}) + wire.commit(both, large, {0: 0}) + wire.commit(one, small, {0: 2}) == [0, 0, 0]
    api = Api(martlet)

    def readers() -> list[tuple[str, int, int]]:
        return [(row["name"], row["lag"], hours(row)) for row in api.get("topic", name=small, tab="groups")["groups"]["groups"]]

    until("the console's list has both groups", lambda: len(readers()) == 2)
    assert readers() == [(one, 8, 1), (both, 3, 1)]
    assert [(row["lag"], hours(row)) for row in api.get("groups", search=both)["groups"]] == [(1003, 5)]


def test_a_page_reads_a_limited_number_of_ages_and_remembers_them(martlet: Node) -> None:
    topic, group, count = fresh("wide"), fresh("group"), 150
    with Wire(martlet.host, martlet.port) as wire:
        assert wire.create_topic(topic, count) == 0
        produce(martlet, topic, dict.fromkeys(range(count), 1), lambda _: 2)
        assert wire.commit(group, topic, dict.fromkeys(range(count), 0)) == [0] * count
    api = Api(martlet)
    page = api.get("group", name=group)
    assert page["lag"] == count and sum("ageMs" in row for row in page["partitions"]) <= 128
    assert page.get("ageIsPartial") or "ageMs" not in page
    until("later pages have all ages", lambda: all("ageMs" in row for row in api.get("group", name=group)["partitions"]))
    assert [hours(row) for row in groups(martlet, "describe", group, "--age")["partitions"]] == [2] * count
    martlet.martlet("topics", "delete", topic)


def test_a_user_who_may_not_read_the_topic_gets_the_lag_without_ages(new_node: Callable[..., Node]) -> None:
    node = new_node({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true"})
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("salaries") == 0
        produce(node, "salaries", {0: 5}, lambda _: 1)
        assert wire.commit("payroll", "salaries", {0: 1}) == [0]
    node.martlet("acls", "add", "ANONYMOUS", "--allow", "describe", "--topic", "salaries")
    until("the ACL applies", lambda: "ageMs" not in groups(node, "describe", "payroll"))
    assert listed(node, "payroll")["lag"] == 4
    text = node.martlet("groups", "describe", "payroll")
    assert "total lag: 4" in text and "needs Read on the topic: salaries" in text


def test_transaction_markers_have_no_age(new_node: Callable[..., Node]) -> None:
    martlet, topic, name = new_node(), fresh("t"), fresh("g")

    def ages() -> tuple[int, float]:
        return listed(martlet, name)["ageMs"], by_partition(Metrics(martlet), "martlet_group_lag_seconds", name)[0]

    with Wire(martlet.host, martlet.port) as wire:
        assert wire.create_topic(topic, 1) == 0
        producers = [Producer({"bootstrap.servers": martlet.address, "transactional.id": fresh("x")}) for _ in range(2)]
        for producer in producers:
            producer.init_transactions(DEADLINE)
            producer.begin_transaction()
            producer.produce(topic, b"x")
            assert producer.flush(DEADLINE) == 0
        assert wire.commit(name, topic, {0: 2}) == [0]
    for markers, producer in enumerate(producers, 1):
        producer.commit_transaction(DEADLINE)
        until("the marker is written", lambda: listed(martlet, name)["lag"] == markers)
        assert ages() == (0, 0)
    martlet.stop()
    martlet.start()
    assert ages() == (0, 0), "the markers are read from the disk"
    produce(martlet, topic, {0: 1}, lambda _: 2)
    until("the next record counts", lambda: (found := ages())[0] // HOUR_MS == found[1] // 3600 == 2)


def test_a_lag_that_cannot_be_measured_counts_as_omitted(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config={"limits.groups.shards": 1})
    cluster.nodes[0].martlet("topics", "create", "orders", "--partitions", "1", "--replication-factor", "1")
    cluster.nodes[0].martlet("groups", "reset-offsets", "readers", "--topic", "orders", "--to-offset", "0", "--create", "--execute")
    cluster.leader("orders", 0).kill()
    survivors = [node for node in cluster.nodes if node.alive]
    until("the coordinator reports the gap", lambda: sum(Metrics(node).sum("martlet_metrics_omitted_series") for node in survivors) == 1)

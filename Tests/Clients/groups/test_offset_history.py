"""The offset history with real clients: `martlet groups history`, `undo-reset` and `reset-offsets --to-commit-of`."""

import json
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from typing import Any

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from adapters.groups import JavaGroups
from harness.cluster import Cluster
from harness.console import Api
from harness.node import NODES, Node
from harness.records import fresh
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=20)


@pytest.fixture(scope="module")
def shared_cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Three nodes that sample often, with the topic `orders`: two partitions of 100 records each."""
    cluster = Cluster(tmp_path_factory.mktemp("history"), 3, {"limits.groups.history-interval-ms": 100})
    try:
        cluster.start()
        cluster.nodes[0].martlet("topics", "create", "orders", "--partitions", "2")
        producer = Producer({"bootstrap.servers": cluster.address, "enable.idempotence": True})
        for number in range(200):
            producer.produce("orders", b"order", partition=number % 2)
        assert producer.flush(DEADLINE) == 0
        yield cluster
    finally:
        cluster.end()


@pytest.fixture
def cluster(request: pytest.FixtureRequest, shared_cluster: Cluster) -> Cluster:
    request.node.stash[NODES] = shared_cluster.nodes
    return shared_cluster


def groups(node: Node, *words: str) -> Any:
    return json.JSONDecoder().raw_decode(node.martlet("groups", *words, "--output", "json"))[0]


def events(node: Node, group: str) -> list[tuple[str, list[tuple[int | None, int | None]]]]:
    entries = groups(node, "history", group, "--no-samples")["entries"]
    return [(entry["kind"], [(row.get("committed"), row.get("new")) for row in entry["partitions"]]) for entry in entries]


def member(cluster: Cluster, group: str) -> Consumer:
    consumer = Consumer({"bootstrap.servers": cluster.address, "group.id": group, "enable.auto.commit": False})
    consumer.subscribe(["orders"])
    until("the member has its partitions", lambda: consumer.poll(0.05) is None and len(consumer.assignment()) == 2)
    return consumer


def commit(consumer: Consumer, *offsets: int, metadata: str = "") -> None:
    consumer.commit(offsets=[TopicPartition("orders", *place, metadata) for place in enumerate(offsets)], asynchronous=False)


def wait_for_sample(node: Node, group: str, offsets: list[int]) -> str:
    """The sample's time."""

    def times() -> list[int]:
        samples = [entry for entry in groups(node, "history", group)["entries"] if entry["kind"] == "sample"]
        return [entry["atMs"] for entry in samples if [row["committed"] for row in entry["partitions"]] == offsets]

    seconds, milliseconds = divmod(until(f"{offsets} are sampled", times)[0], 1000)
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%S}.{milliseconds:03}Z"


def wait_until_empty(node: Node, group: str) -> None:
    until("the group is empty", lambda: groups(node, "describe", group)["state"] == "Empty")


def test_a_reset_by_javas_admin_client_is_undone_after_the_coordinator_was_killed(cluster: Cluster) -> None:
    group, java = fresh("reset"), JavaGroups(cluster.address)
    with member(cluster, group) as consumer:
        commit(consumer, 40, 50, metadata="state")
        assert "needs a group without members" in cluster.nodes[0].martlet("groups", "undo-reset", group, "--execute", status=1)
    wait_until_empty(cluster.nodes[0], group)
    assert "has no reset or deletion" in cluster.nodes[0].martlet("groups", "undo-reset", group, status=1)
    before = java.committed(group, "orders", [0, 1])
    assert [(offset, "state" in metadata) for offset, metadata in before.values()] == [(40, True), (50, True)]
    java.alter(group, "orders", {0: 100, 1: 100})

    coordinator = cluster.coordinator(group)
    node = next(node for node in cluster.nodes if node is not coordinator)
    coordinator.kill()
    try:
        assert events(node, group) == [("reset", [(40, 100), (50, 100)])]
        preview = node.martlet("groups", "undo-reset", group)
        assert "would undo entry" in preview and "client adminclient-" in preview and "nothing was changed" in preview
        assert cluster.committed(group, "orders", [0, 1]) == {0: 100, 1: 100}
        done = groups(node, "undo-reset", group, "--execute")
        assert done["executed"] and [(row["committed"], row["new"]) for row in done["partitions"]] == [(100, 40), (100, 50)]
    finally:
        coordinator.start()
    cluster.wait_healthy()
    assert java.committed(group, "orders", [0, 1]) == before
    assert events(node, group)[1:] == [("reset", [(100, 40), (100, 50)])]


def test_a_deleted_group_and_deleted_offsets_come_back(cluster: Cluster) -> None:
    group, java, node = fresh("deleted"), JavaGroups(cluster.address), cluster.nodes[0]
    with member(cluster, group) as consumer:
        commit(consumer, 70, 80)
    wait_until_empty(node, group)
    java.delete(group)
    assert group not in node.martlet("groups", "list")
    assert "group deleted" in node.martlet("groups", "history", group)
    node.martlet("groups", "undo-reset", group, "--execute")
    java.delete_offsets(group, "orders", [1])
    assert events(node, group)[-1] == ("offsetsDeleted", [(80, None)])
    node.martlet("groups", "undo-reset", group, "--execute")
    with Consumer({"bootstrap.servers": cluster.address, "group.id": group, "enable.auto.commit": False}) as consumer:
        consumer.subscribe(["orders"])
        first: dict[int, int] = {}
        while len(first) < 2:
            record = consumer.poll(DEADLINE)
            assert record is not None and record.error() is None
            first.setdefault(record.partition(), record.offset())
    assert first == {0: 70, 1: 80}


def test_an_undo_removes_the_offsets_that_the_reset_added_and_a_second_undo_brings_them_back(cluster: Cluster) -> None:
    group, node = fresh("added"), cluster.nodes[0]
    node.martlet("groups", "reset-offsets", group, "--topic", "orders:0", "--to-offset", "5", "--execute")
    node.martlet("groups", "reset-offsets", group, "--topic", "orders", "--to-latest", "--execute")
    entry = groups(node, "undo-reset", group, "--execute")["id"]
    assert cluster.committed(group, "orders", [0, 1]) == {0: 5, 1: -1}
    table = node.martlet("groups", "history", group, "--id", str(entry))
    assert [line.split() for line in table.splitlines()[-2:]] == [["orders", "0", "5", "100"], ["orders", "1", "-", "100"]]
    assert "has no entry 999" in node.martlet("groups", "undo-reset", group, "--id", "999", status=1)
    assert events(node, group)[2:] == [("reset", [(100, 5), (100, None)])]
    assert [row["partition"] for row in groups(node, "history", group)["current"]] == [0]
    node.martlet("groups", "undo-reset", group, "--execute")
    assert cluster.committed(group, "orders", [0, 1]) == {0: 100, 1: 100}


def test_the_offsets_of_a_deleted_topic_never_go_to_a_new_topic_of_its_name(cluster: Cluster) -> None:
    group, topic, node = fresh("recreated"), fresh("short-lived"), cluster.nodes[0]
    node.martlet("topics", "create", topic, "--partitions", "1")
    node.martlet("groups", "reset-offsets", group, "--topic", "orders:0", "--topic", topic, "--to-latest", "--execute")
    before = wait_for_sample(node, group, [100, 0])
    assert "cannot restore" not in node.martlet("groups", "delete", group)
    node.martlet("topics", "delete", topic)
    node.martlet("topics", "create", topic, "--partitions", "1")
    until("the coordinator knows of the deletion", lambda: f"{topic} (deleted)" in node.martlet("groups", "history", group))
    for command in (["undo-reset", group], ["reset-offsets", group, "--to-commit-of", before]):
        assert "do not apply to a new topic" in node.martlet("groups", *command, "--topic", topic, "--execute", status=1)
        assert f"deleted since: {topic}-0" in node.martlet("groups", *command, "--execute")
        assert [(row["topic"], row["committed"]) for row in groups(node, "history", group)["current"]] == [("orders", 100)]


def test_a_mistyped_group_gets_a_suggestion(cluster: Cluster) -> None:
    node = cluster.nodes[0]
    node.martlet("groups", "reset-offsets", "invoice-app", "--topic", "orders", "--to-latest", "--execute")
    for command in (["history"], ["undo-reset"], ["reset-offsets", "--to-commit-of", "2020-01-01T00:00:00Z"]):
        assert "no such group exists; did you mean invoice-app?" in node.martlet("groups", *command, "invocie-app", status=1)


def test_deleting_a_group_prints_the_offsets_that_the_history_has_no_room_for(new_node: Callable[..., Node]) -> None:
    node = new_node({"limits.groups.history-bytes-max": 200})
    node.martlet("topics", "create", "wide", "--partitions", "12")
    node.martlet("groups", "reset-offsets", "app", "--topic", "wide", "--to-earliest", "--execute")
    output = node.martlet("groups", "delete", "app")
    assert "`undo-reset` cannot restore group app" in output
    assert [line for line in output.splitlines() if line.startswith("wide,")] == [f"wide,{partition},0" for partition in range(12)]


def test_a_group_returns_to_its_commits_from_before_a_bad_deployment(cluster: Cluster) -> None:
    group, node = fresh("deployed"), cluster.nodes[0]
    with member(cluster, group) as consumer:
        commit(consumer, 10, 20)
        before = wait_for_sample(node, group, [10, 20])
        commit(consumer, 100, 100)
    wait_until_empty(node, group)
    too_early = node.martlet("groups", "reset-offsets", group, "--to-commit-of", "2020-01-01T00:00:00Z", "--execute", status=1)
    assert f"the history begins at {before}" in too_early
    assert "in the future" in node.martlet("groups", "reset-offsets", group, "--to-commit-of", "2999-01-01T00:00:00Z", status=1)
    preview = groups(node, "reset-offsets", group, "--to-commit-of", before)
    assert not preview["executed"] and [(row["committed"], row["new"]) for row in preview["partitions"]] == [(100, 10), (100, 20)]
    node.martlet("groups", "reset-offsets", group, "--to-commit-of", before, "--topic", "orders:1", "--execute")
    assert cluster.committed(group, "orders", [0, 1]) == {0: 100, 1: 20}


def test_the_history_needs_describe_on_the_group_and_hides_other_topics(new_node: Callable[..., Node]) -> None:
    authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    node = new_node({"sasl.enabled.mechanisms": "SCRAM-SHA-512", "authorizer.class.name": authorizer, "super.users": "User:ANONYMOUS"})
    node.martlet("users", "set", "alice", stdin="secret\n")
    node.martlet("topics", "create", "news", "salaries", "--partitions", "1")
    node.martlet("groups", "reset-offsets", "app", "--topic", "news", "--topic", "salaries", "--to-earliest", "--execute")
    node.martlet("groups", "delete", "app")
    alice = Api(node, user="alice", password="secret")
    assert "GROUP_AUTHORIZATION_FAILED" in alice.call("offset-history?name=app", status=403)
    node.martlet("acls", "add", "alice", "--allow", "describe", "--group", "app", "--topic", "news")
    deletion = alice.get("offset-history", name="app", show="changes")["entries"][0]
    assert (deletion["kind"], deletion["summary"]) == ("group deleted", "1 offset of news; incomplete")
    assert "lacks offsets" in alice.call(f"rewind-preview?name=app&id={deletion['id']}", status=400)
    query = {"name": "app", "id": str(deletion["id"]), "topic": "news"}
    change = {"query": query, "plan": alice.get("rewind-preview", **query)}
    assert "GROUP_AUTHORIZATION_FAILED" in alice.call("rewind-offsets", change, status=403)

"""`martlet groups` and the console's API know streams groups (KIP-1071): with ACLs, through a failover and behind a single address."""

import json
from collections.abc import Callable
from typing import Any

import pytest

from harness import restore
from harness.acls import ALICE, CONFIG, MALLORY, acls, add_users
from harness.archive import archiving_node
from harness.balancer import Balancer, add_listeners
from harness.cluster import Cluster
from harness.commands import described, parsed, run
from harness.console import Api
from harness.faulty_store import FaultyStore
from harness.health import doctor
from harness.node import Node
from harness.records import fresh
from harness.streams_member import StreamsMember, settle
from harness.waiting import until

pytestmark = pytest.mark.computes(seconds=15)

TOPIC_AUTHORIZATION_FAILED = 29
FENCED_INSTANCE_ID = 82
MISSING_INTERNAL_TOPICS = 3


def configure(node: Node, group: str) -> None:
    run(node, "groups", "configure", group, "--config", "streams.num.standby.replicas=1", "--config", "streams.initial.rebalance.delay.ms=0")


def tasks(description: dict[str, Any]) -> dict[str, tuple[list[str], list[str]]]:
    return {member["client"]: (member["streams"]["tasks"]["active"], member["streams"]["tasks"]["standby"]) for member in description["members"]}


def test_tasks_owners_and_lag_are_shown_and_an_empty_group_is_reset_and_deleted(martlet: Node) -> None:
    group, source = fresh("counter"), fresh("lines")
    configure(martlet, group)
    run(martlet, "topics", "create", source, "--partitions", "2")
    run(martlet, "produce", source, "--partition", "1", stdin="a\nb\nc\n")
    with StreamsMember(martlet.address, group, "anna", source) as anna, StreamsMember(martlet.address, group, "bert", source) as bert:
        settle(anna, tasks=4)
        assert anna.commit(source, {0: 0, 1: 1}) == [0, 0]
        bert.beat()
        until("the target has changed", lambda: "target tasks: active" in run(martlet, "groups", "describe", group, "--members-only"))
        assert "member-anna to revoke tasks" in run(martlet, "groups", "explain", group)
        settle(anna, bert, tasks=4, standbys=2)

        found = described(martlet, group)
        assert (found["type"], found["state"], found["generation"], found["lag"]) == ("streams", "Stable", anna.epoch, 2)
        assert tasks(found) == {member.name: (member.active, member.standby) for member in (anna, bert)}
        topics = {"0": source, "1": f"{group}-repartition"}
        owners = {(topics[task[0]], int(task[2])): member.name for member in (anna, bert) for task in member.active}
        assert {(row["topic"], row["partition"]): row["client"] for row in found["partitions"]} == owners
        text = run(martlet, "groups", "describe", group)
        assert "process process-bert  endpoint bert.example:8080" in text and "target tasks" not in text
        assert f"tasks: active {' '.join(bert.active)}; standby {' '.join(bert.standby)}" in text
        assert f"subtopology 1 reads {group}-repartition; keeps state in {group}-changelog" in text
        listed = parsed(martlet, "groups", "list", "--type", "streams", "--lag", "--members", "--output", "json")
        assert [(row["state"], row["members"], row["lag"]) for row in listed if row["group"] == group] == [("Stable", 2, 2)]
        last = parsed(martlet, "groups", "explain", group, "--output", "json")["rebalances"][-1]
        assert (last["type"], last["causes"][0]["kind"], last["causes"][0]["client"]) == ("streams", "memberJoined", "bert")
        api = Api(martlet)
        page = api.get("group", name=group)
        assert (page["type"], page["lag"], tasks(page), page["subtopologies"]) == ("streams", 2, tasks(found), found["subtopologies"])

        reset = ("groups", "reset-offsets", group, "--topic", source, "--to-earliest", "--execute")
        for command in (reset, ("groups", "delete", group, "--force"), ("groups", "delete-offsets", group, "--topic", source, "--execute")):
            assert "member-anna" in run(martlet, *command, ok=False)
        anna.leave()
        bert.leave()
    assert f"it stays in the internal topics {group}-changelog, {group}-repartition" in martlet.martlet(*reset)
    found = described(martlet, group)
    assert (found["type"], found["state"], found["lag"]) == ("streams", "Empty", 3)
    run(martlet, "groups", "undo-reset", group, "--execute")
    assert described(martlet, group)["lag"] == 2
    assert f"{group}-changelog" in martlet.martlet("groups", "delete", group)
    assert "no such group" in run(martlet, "groups", "describe", group, ok=False)

    # This is how an application changes its topology and keeps its offsets.
    run(martlet, "groups", "undo-reset", group, "--execute")
    with StreamsMember(martlet.address, group, "anna", source) as anna:
        anna.joining["Topology"] = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": [source]}]}
        settle(anna, tasks=2)
        assert described(martlet, group)["lag"] == 2
        anna.leave()


def test_a_group_that_is_not_ready_says_why(martlet: Node) -> None:
    group, source = fresh("counter"), fresh("lines")
    configure(martlet, group)
    with StreamsMember(martlet.address, group, "anna", source) as anna:
        anna.beat()
        reason = described(martlet, group)["notReady"]
        assert source in reason and "missing" in reason
        assert group in run(martlet, "groups", "list", "--state", "NotReady")
        for command in ("describe", "explain"):
            assert f"not ready: {reason}" in run(martlet, "groups", command, group)
        assert Api(martlet).get("group", name=group)["notes"] == [f"the group is not ready: {reason}"]
        run(martlet, "topics", "create", source, "--partitions", "2")
        settle(anna, tasks=4)
        assert "notReady" not in described(martlet, group)
        anna.leave()


def test_acls_decide_who_creates_the_internal_topics_and_who_sees_the_group(new_node: Callable[..., Node]) -> None:
    node = new_node({**CONFIG, "limits.groups.rebalance-stall-max-ms": 100})
    login_address = f"127.0.0.1:{node.login_port}"
    add_users(node)
    configure(node, "counter")
    run(node, "topics", "create", "lines", "--partitions", "2")
    acls(node, "add", "alice", "--consumer", "--topic", "lines", "--group", "counter")
    with StreamsMember(login_address, "counter", "anna", "lines", ALICE) as anna:
        assert anna.send_heartbeat(0)["ErrorCode"] == TOPIC_AUTHORIZATION_FAILED
        acls(node, "add", "alice", "--allow", "read,write", "--topic", "counter-", "--prefixed")
        until("the member hears why it waits", lambda: anna.beat() or "authoriz" in anna.statuses.get(MISSING_INTERNAL_TOPICS, "").lower())
        reason = described(node, "counter")["notReady"]
        assert "counter-changelog" in reason and "Create" in reason
        assert "counter-" not in run(node, "topics", "list")
        until("the doctor gives the reason", lambda: "CREATE on topics counter-" in json.dumps(doctor(node.address)["findings"]), pause=0.5)
        acls(node, "add", "alice", "--allow", "create", "--topic", "counter-", "--prefixed")
        settle(anna, tasks=4)

        def as_mallory(command: str, status: int) -> str:
            words = ("groups", command, "counter", "--user", MALLORY.user)
            return node.martlet(*words, bootstrap=login_address, status=status, MARTLET_PASSWORD=MALLORY.password)

        assert "GROUP_AUTHORIZATION_FAILED" in as_mallory("describe", 1)
        acls(node, "add", "mallory", "--allow", "describe", "--topic", "lines", "--group", "counter")
        for command in ("describe", "explain"):
            refusal = as_mallory(command, 1)
            assert "TOPIC_AUTHORIZATION_FAILED" in refusal and "counter-" not in refusal
        acls(node, "add", "mallory", "--allow", "describe", "--topic", "counter-", "--prefixed")
        assert "tasks: active 0_0 0_1 1_0 1_1" in as_mallory("describe", 0)


def test_no_task_moves_when_the_coordinator_is_killed_also_behind_a_single_address(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, {"listener.security.protocol.map": "BALANCED:PLAINTEXT"}, start=False)
    balancer = Balancer(cluster, "BALANCED")
    add_listeners(cluster, [balancer])
    cluster.start()
    balancer.start()
    try:
        configure(cluster.nodes[0], "counter")
        run(cluster.nodes[0], "topics", "create", "lines", "--partitions", "2")
        with StreamsMember(cluster.address, "counter", "anna", "lines") as anna, StreamsMember(balancer.address, "counter", "bert", "lines") as bert:
            # The first member asks for the internal topics, so this one joins through the balancer.
            settle(bert, tasks=4)
            settle(anna, bert, tasks=4, standbys=2)

            def state() -> tuple[object, ...]:
                found = json.loads(run(balancer, "groups", "describe", "counter", "--members-only", "--output", "json"))
                return found["state"], found["generation"], tasks(found), [(member.epoch, member.active, member.standby) for member in (anna, bert)]

            before = state()
            # HAProxy gives each connection to the next node, so two of these three are forwarded.
            assert state() == state() == before
            cluster.coordinator("counter").kill()
            for member in (anna, bert, anna, bert):
                member.beat()
            assert state() == before
            owner = anna if "0_0" in anna.active else bert
            assert owner.commit("lines", {0: 0}) == [0]
            anna.leave()
            settle(bert, tasks=4)
    finally:
        balancer.end()


def test_a_static_member_needs_the_feature_level_and_keeps_its_tasks_through_restarts(new_node: Callable[..., Node]) -> None:
    node = new_node({"feature-level-max": 19})
    configure(node, "counter")
    run(node, "topics", "create", "lines", "--partitions", "2")

    def static(name: str, instance: str) -> StreamsMember:
        return StreamsMember(node.address, "counter", name, "lines", instance=instance)

    with static("anna", "pod-0") as anna, static("bert", "pod-1") as bert, static("carl", "pod-0") as carl:
        assert "--finalize" in anna.send_heartbeat(0)["ErrorMessage"]
        node.stop()
        node.config = None
        node.start()
        run(node, "cluster", "upgrade", "--finalize")
        settle(anna, bert, tasks=4, standbys=2)
        assert anna.send_heartbeat(-2)["ErrorCode"] == 0
        node.stop()
        node.start()
        bert.beat()
        carl.beat()
        assert (carl.epoch, carl.active, carl.standby) == (anna.epoch, anna.active, anna.standby)
        assert anna.send_heartbeat(anna.epoch)["ErrorCode"] == FENCED_INSTANCE_ID
        found = described(node, "counter")
        assert (found["state"], found["generation"]) == ("Stable", anna.epoch)
        assert "pod-0" in run(node, "groups", "describe", "counter")


def test_a_group_continues_with_its_offsets_and_settings_after_a_restore(new_node: Callable[..., Node], store: FaultyStore) -> None:
    lost = archiving_node(new_node, store.endpoint, restore.CONFIG)
    configure(lost, "counter")
    run(lost, "topics", "create", "lines", "--partitions", "2", "--config", "remote.storage.enable=true")
    run(lost, "produce", "lines", "--partition", "1", stdin="a\nb\nc\n")
    with StreamsMember(lost.address, "counter", "anna", "lines") as anna:
        settle(anna, tasks=4)
        assert anna.commit("lines", {0: 0, 1: 1}) == [0, 0]
        restore.flush(lost)
        lost.kill()

    node = archiving_node(new_node, store.endpoint, restore.CONFIG)
    restore.restore(node)
    with StreamsMember(node.address, "counter", "anna", "lines") as anna, StreamsMember(node.address, "counter", "bert", "lines") as bert:
        settle(anna, bert, tasks=4, standbys=2)
        found = described(node, "counter")
        assert (found["type"], found["state"], found["lag"]) == ("streams", "Stable", 2)

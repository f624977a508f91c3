"""`martlet groups`, the lag metrics and `martlet bench` with groups of the consumer protocol (KIP-848)."""

import json
import subprocess
import urllib.request
from typing import Any

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from harness.node import Node, binary
from harness.records import fresh
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps


def run(*arguments: str, ok: bool = True) -> str:
    """What the command printed or, with ok=False, its error message."""
    done = subprocess.run([binary(), *arguments], capture_output=True, text=True, timeout=4 * DEADLINE, check=False)
    assert (done.returncode == 0) == ok, f"{arguments}: status {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done.stdout if ok else done.stderr


def groups(node: Node, *arguments: str, ok: bool = True) -> str:
    return run("groups", *arguments, "--bootstrap", node.address, ok=ok)


def parsed(node: Node, *arguments: str) -> Any:
    return json.loads(groups(node, *arguments, "--output", "json"))


def bench(node: Node, *arguments: str) -> Any:
    return json.loads(run("bench", *arguments, "--protocol", "consumer", "--topic", fresh("bench"), "--bootstrap", node.address))


@pytest.fixture
def topic(martlet: Node) -> str:
    """Two partitions of ten records each."""
    name = fresh("assigned")
    martlet.martlet("topics", "create", name, "--partitions", "2")
    producer = Producer({"bootstrap.servers": martlet.address})
    for number in range(20):
        producer.produce(name, b"x", partition=number % 2)
    assert producer.flush(DEADLINE) == 0
    return name


def member(node: Node, group: str, topic: str, name: str, more: dict[str, str] | None = None) -> Consumer:
    settings = {"bootstrap.servers": node.address, "group.id": group, "client.id": name, "group.protocol": "consumer", "enable.auto.commit": False}
    consumer = Consumer(settings | (more or {}))
    consumer.subscribe([topic])
    return consumer


def share(*members: Consumer) -> None:
    def is_shared() -> bool:
        for consumer in members:
            consumer.poll(0.05)
        return all(len(consumer.assignment()) == 2 // len(members) for consumer in members)

    until("the members share the partitions", is_shared)


def test_describe_and_explain_show_pending_revocations(martlet: Node, topic: str) -> None:
    group = fresh("group")
    with member(martlet, group, topic, "anna") as anna:
        share(anna)
        # A consumer revokes partitions only when it polls.
        with member(martlet, group, f"^{topic}.*", "bert") as bert:
            until("a partition is to move", lambda: any(row.get("revoking") for row in parsed(martlet, "describe", group)["partitions"]))
            found = parsed(martlet, "describe", group)
            assert (found["type"], found["state"], found["assignor"]) == ("consumer", "Reconciling", "uniform")
            giver, taker = sorted(found["members"], key=lambda member: member["client"])
            (moving,) = giver["revoking"][topic]
            assert (giver["assigned"], giver["target"]) == ({topic: [0, 1]}, {topic: [1 - moving]})
            assert (taker["assigned"], taker["awaited"]) == ({}, {topic: [moving]}) and topic in taker["expression"]
            assert found["partitions"][moving]["nextMember"] == taker["member"]
            text = groups(martlet, "describe", group)
            assert f"has yet to revoke: {topic}:{moving}" in text and f"waits for: {topic}:{moving}" in text
            text = groups(martlet, "explain", group)
            assert "(client bert) joined" in text and f"{giver['member']} has yet to revoke {topic}:{moving}" in text
            listed = {line["group"]: line for line in parsed(martlet, "list", "--type", "consumer", "--state", "Reconciling", "--members")}
            assert listed[group]["members"] == 2

            share(anna, bert)
            until("the group is stable", lambda: parsed(martlet, "describe", group)["state"] == "Stable")
            assert "target" not in groups(martlet, "describe", group)
            assert "reconciled after another" in groups(martlet, "explain", group, "--last", "1")


def test_describe_and_explain_show_subscriptions_that_match_no_topic(martlet: Node, topic: str) -> None:
    group, absent = fresh("group"), fresh("absent")
    with member(martlet, group, absent, "anna"), member(martlet, group, f"^{absent}.+", "bert"), member(martlet, group, f"^{topic}.*", "carl"):

        def unmatched(command: str) -> list[str]:
            found = parsed(martlet, command, group)
            return [line.get("topic") or line["expression"] for line in found.get("unmatched", [])]

        until("all have joined", lambda: any(line["group"] == group and line["members"] == 3 for line in parsed(martlet, "list", "--members")))
        for command in ("describe", "explain"):
            assert unmatched(command) == [absent, f"(^{absent}.+)"]
            text = groups(martlet, command, group)
            assert f"1 member subscribes to the topic {absent}" in text and "which matches no topic" in text
        for name in (absent, f"{absent}-1"):
            martlet.martlet("topics", "create", name, "--partitions", "1")
        until("both subscriptions match", lambda: not unmatched("describe"))


def test_lag_is_shown_and_offsets_change_only_once_the_group_is_empty(martlet: Node, topic: str) -> None:
    group = fresh("group")

    def exported_lag() -> float:
        with urllib.request.urlopen(f"http://127.0.0.1:{martlet.admin_port}/metrics", timeout=DEADLINE) as page:
            lines = page.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith("martlet_group_lag_records{") and f'group="{group}"' in line)

    with member(martlet, group, topic, "anna") as anna:
        share(anna)
        anna.commit(offsets=[TopicPartition(topic, 0, 3), TopicPartition(topic, 1, 9)], asynchronous=False)
        assert parsed(martlet, "describe", group)["lag"] == 8
        until("the metrics show the lag", lambda: exported_lag() == 8)
        assert "client anna" in groups(martlet, "reset-offsets", group, "--all-topics", "--to-earliest", "--execute", ok=False)
        assert "client anna" in groups(martlet, "delete", group, ok=False)
    until("the group is empty", lambda: parsed(martlet, "describe", group)["state"] == "Empty")
    groups(martlet, "reset-offsets", group, "--all-topics", "--to-earliest", "--execute")
    assert parsed(martlet, "describe", group)["lag"] == 20
    groups(martlet, "delete", group)
    assert "no such group" in groups(martlet, "describe", group, ok=False)


def test_a_static_member_that_has_left_is_shown_as_away_and_can_be_removed(martlet: Node, topic: str) -> None:
    group = fresh("group")
    with member(martlet, group, topic, "anna", {"group.instance.id": "one"}) as anna:
        share(anna)
    until("the member is away", lambda: [member["away"] for member in parsed(martlet, "describe", group)["members"]] == [True])
    assert "has left but keeps its place" in groups(martlet, "delete", group, ok=False)
    assert parsed(martlet, "delete", group, "--force") == {"group": group, "deleted": True, "removedMembers": 1}


def test_the_benchmarks_run_the_consumer_protocol(martlet: Node) -> None:
    report = bench(martlet, "rebalance", "--rounds", "3", "--pause", "1", "--group", fresh("bench"))
    assert report["groupProtocol"] == "consumer" and report["join"]["totalMs"]["count"] == report["leave"]["totalMs"]["count"] == 3
    report = bench(martlet, "rebalance", "--storm-members", "6", "--neighbours", "3", "--seconds", "0.3", "--group", fresh("bench"))
    assert report["rebalances"] >= 1
    report = bench(martlet, "groups", "--members", "12", "--groups", "3", "--seconds", "0.1", "--lists", "1", "--group-prefix", fresh("bench"))
    assert report["listedGroups"] >= 3 and report["generationsPerGroup"] >= 1
    report = bench(martlet, "groups", "--members", "3", "--groups", "1", "--seconds", "0", "--bystanders", "2", "--changes", "2", "--group-prefix", fresh("b"))
    assert report["changeMs"]["count"] == 2 and sorted(report["bystanderHeartbeatMs"]) == ["changes", "rest", "start"]
    assert "the server chooses" in run("bench", "groups", "--protocol", "consumer", "--heartbeat", "5", "--bootstrap", martlet.address, ok=False)


def test_the_assignment_benchmark_counts_moves() -> None:
    report = json.loads(run("bench", "assignment", "--members", "10", "--partitions", "100", "--topics", "4", "--runs", "1"))
    assert [report[step]["moved"] for step in ("first", "oneLeaves", "oneJoins", "halfLeave", "halfJoin")] == [0, 0, 10, 0, 50]
    assert "--topics must be" in run("bench", "assignment", "--partitions", "5", ok=False)

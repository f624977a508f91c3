"""Consumer groups on three real nodes: whoever dies, every record is dealt with, and nobody loses a partition."""

import contextlib
import re
import time
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, KafkaException, TopicPartition

from adapters.confluent import Confluent
from harness.cluster import Cluster
from harness.durability import create_topic, finish, wait_for_progress
from harness.load import ConfluentLoad
from harness.members import Group, MemberProcess
from harness.records import Record, fresh
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.measures(seconds=60)

LIBRARIES = {"confluent": True, "kafka-python": True, "sarama": False, "java": True}
"""Those whose members consume, and whether they stay in their generation. Sarama 1.22 begins a session anew when its coordinator does not answer."""


class ConsumedLoad(ConfluentLoad):
    """What a group consumes: slow enough for four groups and nodes on a small machine."""

    rate = 60


def consuming(cluster: Cluster, library: str) -> tuple[Group, ConsumedLoad]:
    """Two members that share a topic and commit after each batch, and its producer."""
    group = Group(cluster, library, partitions=4, commit="batch")
    group.working(2)
    return group, ConsumedLoad(library, cluster.address, group.topic, group.partitions).start()


def committed(cluster: Cluster, group: Group) -> dict[int, int]:
    return cluster.committed(group.name, group.topic, list(range(group.partitions)))


def test_consumers_go_on_while_every_node_dies_in_turn(new_cluster):
    cluster = new_cluster()
    groups, loads = [], []
    try:
        for library in LIBRARIES:
            group, load = consuming(cluster, library)
            groups.append(group)
            loads.append(load)
        wait_for_progress(loads)
        stay = [m for g in groups if LIBRARIES[g.library] for m in g.members]
        generations = [m.generation() for m in stay]
        seen = [committed(cluster, group) for group in groups]
        for victim in cluster.nodes:
            time.sleep(1)
            victim.kill()
            wait_for_progress(loads)
            for number, group in enumerate(groups):
                before = [len(m.records()) for m in group.members]
                group.wait_for("consuming again", lambda: all(len(m.records()) > b for m, b in zip(group.members, before)), timeout=20)
                now = committed(cluster, group)
                assert all(now[p] >= seen[number][p] for p in now), f"{group.library}: committed offsets went from {seen[number]} to {now}"
                seen[number] = now
            victim.start()
            cluster.wait_healthy()
        finish(cluster, loads)
        assert [m.generation() for m in stay] == generations, "somebody rebalanced"
        for group, load in zip(groups, loads):
            ends = load.ends()
            group.wait_for("all consumed", lambda: group.all_consumed(ends))
            for member in group.members:
                member.leave()
            group.check_ownership()
            assert committed(cluster, group) == ends, group.library
            if LIBRARIES[group.library]:
                group.check_once()
                assert not [e for m in group.members for e in m.errors()]
    finally:
        for group in groups:
            for member in group.members:
                member.end()
        for load in loads:
            load.stopping.set()


def test_members_with_nothing_to_commit_find_the_new_coordinator(new_cluster):
    """An idle member learns of its coordinator's death only from a failed heartbeat. The dead node does not return."""
    cluster = new_cluster()
    victim = cluster.nodes[0]
    with contextlib.ExitStack() as stack:
        groups = [stack.enter_context(Group(cluster, library, partitions=1, commit="batch", heartbeat_ms=500)) for library in LIBRARIES]
        for group in groups:
            while cluster.coordinator(group.name) is not victim:
                group.name = fresh("g")
            group.working(1)
        until("the victim coordinates all groups", lambda: all(cluster.coordinator(g.name) is victim and g.members[0].owned() for g in groups))
        (sarama,) = (group.members[0] for group in groups if group.library == "sarama")
        sessions = len(sarama.all("revoked"))
        victim.kill()
        until("Sarama's session ends", lambda: len(sarama.all("revoked")) > sessions)
        for group in groups:
            Confluent(cluster.address).produce(group.topic, 0, [Record(b"x")], idempotent=True)
        for group in groups:
            group.wait_for(f"committed by {group.library}", lambda: committed(cluster, group) == {0: 1})


def test_librdkafka_reads_its_new_partitions_when_the_coordinator_has_just_moved(new_cluster):
    """Its OffsetFetch goes to the former coordinator, because no heartbeat has shown the change yet."""
    cluster, group = new_cluster(config={"limits.groups.heartbeat-hold-max-ms": 1, "group.initial.rebalance.delay.ms": 0}), fresh("g")
    create_topic(cluster, "t", 1)
    Confluent(cluster.address).produce("t", 0, [Record(b"x")], idempotent=True)

    def move_coordinator(consumer: Consumer, partitions: list[TopicPartition]) -> None:
        former = cluster.coordinator(group)
        former.martlet("cluster", "drain", str(cluster.nodes.index(former) + 1))
        until("the coordinator has moved", lambda: cluster.coordinator(group) is not former)

    settings = {"bootstrap.servers": cluster.address, "group.id": group, "auto.offset.reset": "earliest", "heartbeat.interval.ms": 4000}
    with contextlib.closing(Consumer(settings)) as consumer:
        consumer.subscribe(["t"], on_assign=move_coordinator)
        message = consumer.poll(DEADLINE)
        assert message is not None and message.error() is None, message and message.error()
        assert message.value() == b"x"


def test_librdkafka_finds_the_new_coordinator_after_its_heartbeats_have_stopped(new_cluster):
    """A static member that exceeds max.poll.interval.ms does not leave, so its connection still looks like a member's."""
    cluster, group = new_cluster(config={"group.initial.rebalance.delay.ms": 0}), fresh("g")
    create_topic(cluster, "t", 1)
    settings = {"group.instance.id": "static", "max.poll.interval.ms": 6000, "session.timeout.ms": 6000, "heartbeat.interval.ms": 500}
    with contextlib.closing(Consumer({"bootstrap.servers": cluster.address, "group.id": group, "log_level": 0, **settings})) as consumer:
        consumer.subscribe(["t"])
        until("it has its partition", lambda: consumer.poll(0.1) is None and consumer.assignment())
        time.sleep(8)
        former = cluster.coordinator(group)
        former.martlet("cluster", "drain", str(cluster.nodes.index(former) + 1))
        until("the coordinator has moved", lambda: cluster.coordinator(group) is not former)

        def reads_its_offset() -> bool:
            try:
                return consumer.committed([TopicPartition("t", 0)], 1)[0].error is None
            except KafkaException:
                return False

        until("OffsetFetch reaches the new coordinator", reads_its_offset, 40)


def test_a_request_during_an_election_gets_the_new_coordinator(new_cluster):
    """Not that there is nobody: a client would come back only after its back-off, which is longer than an election."""
    cluster = new_cluster(config={"limits.groups.election-wait-max-ms": 10_000})
    create_topic(cluster, "t", 3)
    groups = [f"g{n}" for n in range(12)]
    for victim in cluster.nodes:
        others = [node for node in cluster.nodes if node is not victim]
        victim.kill()
        for node in others * 2:
            with Wire(node.host, node.port) as wire:
                assert [wire.coordinator(group)[0] for group in groups] == [0] * len(groups)
                assert all(p["error"] == 0 and p["leader"] >= 0 for p in wire.metadata(["t"])["topics"][0]["partitions"])
        for node in others:
            with Wire(node.host, node.port) as wire:
                assert all(wire.coordinator(group)[1] != victim.port for group in groups)
        victim.start()
        cluster.wait_healthy()


def test_members_leave_through_any_node(new_cluster):
    """A client that closes tells the coordinator that it knows, and asks for no better one."""
    cluster = new_cluster()
    with Group(cluster, "confluent") as group:
        coordinator = cluster.coordinator(group.name)
        for other in (node for node in cluster.nodes if node is not coordinator):
            (member,) = group.working(1)
            with Wire(coordinator.host, coordinator.port) as led, Wire(other.host, other.port) as wire:
                state, ids = led.group_state(group.name)
                assert state == "Stable" and len(ids) == 1
                assert wire.leave_group(group.name, "nobody") == 25, "UNKNOWN_MEMBER_ID"
                assert wire.leave_group(group.name, ids[0]) == 0
                # The client knows nothing of it, and joins again.
                assert ids[0] not in led.group_state(group.name)[1]
            member.leave()


def has_sent_leave(member: MemberProcess) -> bool:
    """librdkafka sends no LeaveGroup if it is closed while it looks for its coordinator (rd_kafka_cgrp_leave), to Kafka either."""
    states = re.findall(r"leave \(in state ([\w-]+)\)", member.log())
    assert states, "the member has tried to leave, with debug=cgrp"
    return "up" in states


def check_removal_as_the_coordinator_changes(cluster: Cluster, libraries: list[str]) -> list[str]:
    """Returns the libraries that could not be checked, because their member sent no LeaveGroup."""
    victim, groups = cluster.nodes[0], []
    unchecked: list[str] = []
    try:
        for library in libraries:
            logging = {"settings": {"debug": "cgrp", "log_level": 7}} if library == "confluent" else {}
            group = Group(cluster, library, session_ms=45000, **logging)
            while cluster.coordinator(group.name) is not victim:
                group.name = fresh("g")
            groups.append(group)
            group.working(1)
        victim.kill()
        for group in groups:
            assert cluster.coordinator(group.name) is not victim
        time.sleep(4)
        victim.start()
        left = set()
        end = time.monotonic() + 60
        while len(left) < len(groups):
            assert time.monotonic() < end, "the node does not get back what it led"
            for group in groups:
                if group not in left and cluster.coordinator(group.name) is victim:
                    group.members[0].send_command("leave")
                    left.add(group)
        for group in groups:
            group.members[0].finish()
            if group.library == "confluent" and not has_sent_leave(group.members[0]):
                unchecked.append(group.library)
                continue
            begun = time.monotonic()
            group.working(1)
            assert time.monotonic() - begun < 15, group.library
    finally:
        for group in groups:
            for member in group.members:
                member.end()
    return unchecked


def test_a_member_that_leaves_as_the_coordinator_changes_is_removed_at_once(new_cluster: Callable[..., Cluster]) -> None:
    """Its partitions would otherwise be idle until its session ends."""
    unchecked = list(LIBRARIES)
    for _ in range(8):
        # A new cluster, because a node that fails repeatedly gets its leaderships back later each time.
        cluster = new_cluster()
        unchecked = check_removal_as_the_coordinator_changes(cluster, unchecked)
        cluster.end()
        if not unchecked:
            return
        print(f"no LeaveGroup from {unchecked}")
    pytest.fail(f"{unchecked} never sent a LeaveGroup as the coordinator changed")

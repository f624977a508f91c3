"""A coordinator's node falls silent: no power, no network, a frozen machine. Its connections stand, and nothing ever comes over them."""

import dataclasses
import time

import pytest

from harness.figures import gaps
from harness.members import Group, MemberProcess
from harness.node import Node

pytestmark = pytest.mark.measures(seconds=85)


@dataclasses.dataclass
class Case:
    """What a library's members are told, and how long their commits may stand still for it."""

    library: str
    within: float
    options: dict


CASES = {
    # It hears over the connections on which it fetches that the node is away, and turns to another.
    "confluent": Case("confluent", 10, {}),
    "confluent, 10 s": Case("confluent", 10, {"session_ms": 10_000}),
    # It asks no other node before a request has timed out (30 s), and may then ask the silent one again: longer than its session.
    "kafka-python, 10 s": Case("kafka-python", 65, {"session_ms": 10_000}),
    # The settings of docs/operate/checklist.md.
    "confluent, recommended": Case("confluent", 10, {"settings": {"socket.timeout.ms": 6000}}),
    "java, recommended": Case("java", 20, {"settings": {"request.timeout.ms": "8000"}}),
}


SETTLED = 8
"""Seconds. How long the nodes of a new cluster divide among them who leads what."""


def test_nobody_loses_a_partition_to_a_node_that_falls_silent(new_cluster):
    cluster = new_cluster()
    time.sleep(SETTLED)
    groups: dict[str, Group] = {}
    victim: Node | None = None
    try:
        # All are coordinated by one node.
        for name, case in CASES.items():
            while True:
                group = Group(cluster, case.library, partitions=6, commit="count", every=0.05, **case.options)
                victim = victim or cluster.coordinator(group.name)
                if cluster.coordinator(group.name) is victim:
                    break
            groups[name] = group
            group.working(2)
        members = [m for group in groups.values() for m in group.members]
        for member in members:
            member.wait("ack")
        time.sleep(2)
        generations = [member.generation() for member in members]
        taken = [len(member.all("revoked", "lost")) for member in members]
        assert all(cluster.coordinator(group.name) is victim for group in groups.values())
        silent_since = time.time()
        cluster.pause(victim)
        for name, group in groups.items():
            group.wait_for("committing again", lambda: all(goes_on(m, silent_since) for m in group.members), timeout=90)
            print(f"{name}: commits stood still for {max(gaps(group.members, silent_since)):.1f} s")
        late = {name: gaps(group.members, silent_since) for name, group in groups.items() if max(gaps(group.members, silent_since)) > CASES[name].within}
        assert not late, late
        assert [member.generation() for member in members] == generations, "somebody rebalanced"
        assert [len(member.all("revoked", "lost")) for member in members] == taken, "somebody lost partitions"
    finally:
        for group in groups.values():
            for member in group.members:
                member.end()


def goes_on(member: MemberProcess, since: float) -> bool:
    """Whether it has committed after the silence began, and not only what was under way then."""
    return any(e["t"] > since + 1.5 for e in member.all("ack"))

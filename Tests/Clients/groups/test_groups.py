"""Consumer groups of unmodified clients: members come, go, die and return, and every record is dealt with."""

import time

import pytest

from harness.groups import EAGER, STATIC
from harness.members import LIBRARIES, Group, Trickle
from harness.node import Node
from harness.together import together
from harness.wire import Wire

pytestmark = pytest.mark.measures(seconds=115)

COOPERATIVE = ["confluent", "kafka-python", "java", "java-2.6"]

CASES = [(name, assignor) for name, assignor in EAGER.items()] + [(name, "cooperative") for name in COOPERATIVE]
CASES += [("java", "roundrobin"), ("java", "sticky")]


def exactly_once(library: str) -> bool:
    """kafka-go 0.2.1 tells its application nothing of revocations and goes on giving out what it had fetched."""
    return library != "kafka-go"


def life(node: Node, library: str, assignor: str) -> None:
    """Three members join one after the other, one leaves, another comes; records flow all the time."""
    with Group(node, library, assignor=assignor) as group:
        a, b, c, d = (group.member() for _ in range(4))
        for m in group.members:
            m.wait("ready")
        flow = Trickle(node, group.topic, group.partitions)
        a.send_command("join")
        group.wait_shared([a])
        b.send_command("join")
        group.wait_shared([a, b])
        c.send_command("join")
        group.wait_shared([a, b, c])
        # kafka-go leaves by closing its connection. Within a second of the closes of a rebalance, that looks like an outage of the path.
        time.sleep(2 if library == "kafka-go" else 0.5)
        b.leave()
        group.wait_shared([a, c], timeout=20)  # sooner than its session would end
        d.send_command("join")
        group.wait_shared([a, c, d])
        ends = flow.stop()
        group.wait_for("all consumed", lambda: group.all_consumed(ends))
        for m in (a, c, d):
            m.leave()
        group.check_ownership()
        group.check_quiet()
        assert all(end > 5 for end in ends.values())
        assert group.committed() == ends
        if exactly_once(library):
            group.check_once()
        if assignor == "cooperative":
            # One that only gives partitions away keeps the rest: it is never without.
            kept = [e for e in a.all("revoked") if e["t"] < a.all("leaving")[0]["t"]]
            assert sum(len(e["parts"]) for e in kept) <= 5, f"cooperative, yet revoked {kept}"
        # kafka-go 0.2.1 never says that it leaves. Who had not yet sent a heartbeat or a commit is missed when its session of 30 s ends.
        group.wait_for("empty", lambda: group.state() == ("Empty", []), timeout=45)


@pytest.mark.parametrize("library, assignor", CASES, ids=[f"{n}-{a}".strip("-") for n, a in CASES])
def test_members_come_and_go_and_every_record_is_dealt_with(request, martlet, library, assignor):
    together(request, lambda library, assignor: life(martlet, library, assignor))


def death(node: Node, library: str) -> tuple[float, float, float]:
    """Three members of default timing; one is killed. When, when the group begins to share anew, and when the others own everything."""
    with Group(node, library, assignor=EAGER[library]) as group:
        a, b, c = group.member(), group.member(alone=True), group.member()
        for m in group.members:
            m.wait("ready")
        flow = Trickle(node, group.topic, group.partitions)
        for n, m in enumerate((a, c, b)):
            m.send_command("join")
            group.wait_shared([a, c, b][: n + 1])
        time.sleep(4)  # past the first heartbeats
        generation = a.generation()
        b.kill()
        replaced = group.wait_shared([a, c], timeout=60)
        begun = group.rebalance_begun(generation)
        ends = flow.stop()
        group.wait_for("all consumed", lambda: group.all_consumed(ends))
        for m in (a, c):
            m.leave()
        group.check_ownership()
        assert not a.errors() + c.errors()
        assert group.committed() == ends
        return b.killed_at, begun, replaced


GRACE = 3
"""Seconds that a member has whose connection is closed. Session timeouts are 10 to 45 s."""


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_killed_member_is_replaced_soon(request, martlet, pace, library):
    killed, begun, replaced = together(request, lambda library: death(martlet, library))
    print(f"{library}: the group shared anew {begun - killed:.2f} s after a member was killed, and had done so after {replaced - killed:.2f} s")
    assert not (late := pace.late([(killed, begun)], GRACE + 0.5)), f"begun after {late}"
    # Where the others hear of it at their next heartbeat, up to 3 s later, the rebalance begins within the first second of the grace.
    assert not (late := pace.late([(killed, replaced)], 4.5, steps=4)), f"replaced after {late}"


def static_return(node: Node, library: str) -> None:
    """Members with instance ids; one is killed and comes back, one closes and comes back. The others are not disturbed."""
    with Group(node, library, assignor=EAGER[library], session_ms=20_000, commit="batch") as group:
        a, b, c = (group.member(instance=f"i{n}", alone=n == 1) for n in range(3))
        again_b, again_c = group.member(instance="i1"), group.member(instance="i2")
        for m in group.members:
            m.wait("ready")
        flow = Trickle(node, group.topic, group.partitions)
        for n, m in enumerate((a, b, c)):
            m.send_command("join")
            group.wait_shared([a, b, c][: n + 1])
        generation, owned = a.generation(), {m: m.owned() for m in (a, b, c)}
        before = len(a.all("assigned", "revoked"))
        b.kill()
        time.sleep(3.5)  # longer than the grace that a dynamic member would have
        again_b.send_command("join")
        group.wait_shared([a, again_b, c], timeout=20)
        c.leave()
        again_c.send_command("join")
        group.wait_shared([a, again_b, again_c], timeout=20)
        time.sleep(3.5)  # a heartbeat of each would tell of a rebalance by now
        assert again_b.owned() == owned[b] and again_c.owned() == owned[c] and a.owned() == owned[a]
        assert len(a.all("assigned", "revoked")) == before, "a member that was not concerned was disturbed"
        assert again_b.generation() == again_c.generation() == generation
        ends = flow.stop()
        group.wait_for("all consumed", lambda: group.all_consumed(ends))
        for m in (a, again_b, again_c):
            m.leave()
        group.check_ownership()
        group.check_quiet()
        assert group.committed() == ends
        assert len(group.state()[1]) == 3, "static members stay until their session ends"


@pytest.mark.parametrize("library", STATIC)
def test_a_static_member_returns_without_a_rebalance(request, martlet, library):
    together(request, lambda library: static_return(martlet, library))


def growth(node: Node, library: str) -> None:
    """A topic gets more partitions: its group takes them too, and the coordinator can say why it rebalanced."""
    with Group(node, library, partitions=2, assignor=EAGER[library], refresh_ms=1000) as group:
        a, b = group.working(2)
        with Wire(node.host, node.port) as wire:
            assert wire.create_partitions(group.topic, 5) == 0
        group.partitions = 5
        generation = a.generation()
        flow = Trickle(node, group.topic, group.partitions)
        group.wait_shared([a, b], timeout=40)
        ends = flow.stop()
        group.wait_for("all consumed", lambda: group.all_consumed(ends))
        causes = [c["kind"] for r in group.rebalances() if r["generation"] > generation for c in r["causes"]]
        assert causes[0] in ("leaderRejoined", "metadataChanged"), causes
        for m in (a, b):
            m.leave()
        group.check_ownership()
        group.check_quiet()
        assert group.committed() == ends


@pytest.mark.parametrize("library", STATIC)
def test_a_group_takes_what_its_topic_has_grown_by(request, martlet, library):
    """Sarama 1.22 and kafka-go 0.2.1 do not look."""
    together(request, lambda library: growth(martlet, library))


MIXES = {
    "with-sarama": ["confluent", "kafka-python", "sarama"],
    # Sarama 1.22 cannot read what Java's client says since 2.4, when it leads the group.
    "with-java": ["java", "confluent", "java-2.6", "kafka-python"],
}


def crossing(node: Node, mix: str) -> None:
    """A group of different libraries that agree on the range assignor."""
    with Group(node, "mixed", assignor="range") as group:
        members = [group.member(library) for library in MIXES[mix]]
        for m in members:
            m.wait("ready")
        flow = Trickle(node, group.topic, group.partitions)
        for n, m in enumerate(members):
            m.send_command("join")
            group.wait_shared(members[: n + 1])
        members[0].leave()
        group.wait_shared(members[1:], timeout=20)
        ends = flow.stop()
        group.wait_for("all consumed", lambda: group.all_consumed(ends))
        for m in members[1:]:
            m.leave()
        group.check_ownership()
        group.check_once()
        group.check_quiet()
        assert group.committed() == ends


@pytest.mark.parametrize("mix", MIXES)
def test_libraries_share_a_group(request, martlet, mix):
    together(request, lambda mix: crossing(martlet, mix))

"""Heartbeats that are held open for news: nothing ever waits behind one, no client is disturbed, and rebalances are quick."""

import random
import statistics
import time

import pytest

from harness.groups import EAGER, STATIC, Front
from harness.members import LIBRARIES, Group, Trickle, environment_number
from harness.node import Node, free_ports
from harness.pace import Pace
from harness.proxy import Proxy
from harness.together import together

pytestmark = pytest.mark.measures(seconds=80)

HELD = {"confluent", "kafka-python", "aiokafka", "java"}
"""The libraries whose heartbeats are held open. Sarama and kafka-go await their heartbeat before they leave."""

HOLD_MAX = 2.9


@pytest.fixture(scope="module")
def watched(tmp_path_factory):
    """A node whose clients all come through a proxy, and the machine's pace meanwhile."""
    front = free_ports(1)[0]
    node = Node(tmp_path_factory.mktemp("watched"), {"advertised": f"127.0.0.1:{front}"})
    node.start()
    with Proxy(front, node.port) as proxy, Pace() as pace:
        yield node, proxy, pace
    node.check_alive()
    node.stop()


def longest(spans: list[tuple[float, float]]) -> float:
    """Seconds that the longest of these took; each is given by its beginning and end."""
    return max((until - since for since, until in spans), default=0)


def lives_watched(node: Node, proxy: Proxy, pace: Pace, library: str, hurried: bool) -> str:
    """A group that commits now and then, is left alone for a while, and is left. Its name."""
    timing = {"session_ms": 6000, "heartbeat_ms": 300} if hurried else {}
    # The Java consumer closes only after its last fetch has returned. The default wait of 500 ms would use up the time allowed for leaving.
    settings = {"fetch.max.wait.ms": 100} if library == "java" else {}
    with Group(Front(node, proxy), library, partitions=4, assignor=EAGER[library], commit="batch", settings=settings, **timing) as group:
        a, b = group.member(), group.member()
        for m in group.members:
            m.wait("ready")
        flow = Trickle(node, group.topic, group.partitions, every=0.7)
        a.send_command("join")
        group.wait_shared([a])
        b.send_command("join")
        group.wait_shared([a, b])
        time.sleep(7)
        ends = flow.stop()
        group.wait_for("all consumed", lambda: group.all_consumed(ends))
        time.sleep(1 if hurried else 5)  # nothing but heartbeats: one of them is held for long
        b.leave()
        group.wait_shared([a], timeout=20)
        a.leave()
        group.check_ownership()
        group.check_quiet()
        # Sarama tells its application of no commit; the proxy sees them.
        commits = [(e["t"] - e["took"], e["t"]) for m in group.members for e in m.all("ack")]
        departures = [(m.wait("leaving")["t"], m.wait("left")["t"]) for m in (a, b)]
        print(f"{library}: slowest of {len(commits)} commits {longest(commits) * 1000:.0f} ms, left in {longest(departures) * 1000:.0f} ms")
        # Four steps: from the application to its library's thread, to the node, and back.
        assert not (late := pace.late(commits, 0.3, steps=4)), f"commits waited: {late}"
        assert not (late := pace.late(departures, 0.6, steps=4)), f"leaving waited: {late}"
        return group.name


@pytest.mark.parametrize("library", LIBRARIES)
def test_nothing_waits_behind_a_heartbeat(request, watched, library):
    judge(watched, library, together(request, lambda library: lives_watched(*watched, library, hurried=False)))


@pytest.mark.parametrize("library", LIBRARIES)
def test_nothing_waits_behind_a_heartbeat_of_hurried_members(request, watched, library):
    """A session of 6 s and heartbeats every 0.3 s."""
    judge(watched, library, together(request, lambda library: lives_watched(*watched, library, hurried=True)), hurried=True)


def judge(watched: tuple[Node, Proxy, Pace], library: str, group: str, hurried: bool = False) -> None:
    """What the proxy saw: requests behind a heartbeat release it at once, and each is answered long before a time-out."""
    _, proxy, pace = watched
    beats = proxy.heartbeats(group)
    # A library that has one connection for all (Sarama) has its heartbeats wait behind its own fetches.
    alone = [h for h in beats if h.alone]
    held = [(h.exchange.sent, h.exchange.answered) for h in alone]
    stayed = [(h.behind[0].sent, h.exchange.answered) for h in alone if h.behind]
    ids = {h.exchange.client_id for h in beats}
    print(
        f"{library}: {len(beats)} heartbeats (v{beats[0].exchange.version}), held open for up to {longest(held) * 1000:.0f} ms; "
        f"{sum(len(h.behind) for h in beats)} requests came behind one, which stayed for {longest(stayed) * 1000:.1f} ms at most; "
        f"its id {sorted(ids)}, its software {sorted(s[1:] for s in proxy.software if s[0] in ids)}"
    )
    if library in HELD:
        assert longest(held) > (0.15 if hurried else 1.5), "no heartbeat was held open"
    else:
        assert statistics.median(pace.net(*h) for h in held) < 0.1, "heartbeats are held open"
    assert not (late := pace.late(held, (0.3 * 6 if hurried else HOLD_MAX) + 0.1)), f"heartbeats were held open for too long: {late}"
    assert not (late := pace.late(stayed, 0.1)), f"requests waited behind a heartbeat: {late}"


def static_departure(node: Node, library: str) -> tuple[float, float]:
    """How long a static member takes to close, from a moment at which its heartbeat is held open if it ever is."""
    with Group(node, library, partitions=2, assignor=EAGER[library]) as group:
        a = group.member(instance="i")
        a.send_command("join")
        group.wait_shared([a])
        time.sleep(3.6)
        a.leave()
        return a.wait("leaving")["t"], a.wait("left")["t"]


@pytest.mark.parametrize("library", STATIC)
def test_a_static_member_closes_at_once(request, martlet, pace, library):
    """It does not leave, so nothing comes behind its heartbeat; Java's client awaits the answer all the same."""
    departure = together(request, lambda library: static_departure(martlet, library))
    assert not (late := pace.late([departure], 0.6, steps=4)), f"closing waited: {late}"


ROUNDS = int(environment_number("MARTLET_REBALANCE_ROUNDS", 2))
"""Groups of each library whose rebalances are timed."""


def rebalance_times(node: Node, library: str, index: int) -> list[tuple[str, float, float]]:
    """A second and a third member come, and one goes: when each rebalance began, and when the last member had its partitions."""
    chance = random.Random(index)
    with Group(node, library, assignor=EAGER[library]) as group:
        a, b, c = (group.member() for _ in range(3))
        for m in group.members:
            m.wait("ready")
        a.send_command("join")
        group.wait_shared([a])
        times = []
        for name, who, word, members in (
            ("second joins", b, "join", [a, b]),
            ("third joins", c, "join", [a, b, c]),
            ("one leaves", b, "leave", [a, c]),
        ):
            time.sleep(3.5 + chance.uniform(0, 3))  # at any moment between two heartbeats
            generation = a.generation()
            who.send_command(word)
            done = group.wait_shared(members)
            times.append((name, group.rebalance_begun(generation), done))
        settled = group.rebalances()
        time.sleep(3.5)
        assert group.rebalances() == settled, "the group rebalanced though nobody came or went"
        for m in (a, c):
            m.leave()
        group.check_ownership()
        return times


@pytest.mark.parametrize("index", range(ROUNDS))
@pytest.mark.parametrize("library", LIBRARIES)
def test_rebalances_take_milliseconds(request, martlet, pace, library, index):
    times = together(request, lambda library, index: rebalance_times(martlet, library, index), timeout=500)
    print(f"{library}: " + ", ".join(f"{name} {(until - since) * 1000:.0f} ms" for name, since, until in times))
    # Others hear of it at their next heartbeat, 3 s later at most. To hear, to join and to sync are steps that members take one after the other.
    limit = 0.5 if library in HELD else 3.5
    assert statistics.median(pace.net(since, until, steps=4) for _, since, until in times) <= limit


REMEDIES = {"short interval": {"heartbeat_ms": 300, "assignor": "range"}, "consumer protocol": {"protocol": "consumer"}}


def successive_joins(node: Node, library: str, remedy: str) -> list[tuple[float, float]]:
    """Each member joins as soon as the previous rebalance is over: when it began to, and when the last member had its partitions."""
    with Group(node, library, **REMEDIES[remedy]) as group:
        members, times = [group.member() for _ in range(4)], []
        for member in members:
            member.wait("ready")
        for count, member in enumerate(members, 1):
            member.send_command("join")
            times.append((member.wait("joining")["t"], group.wait_shared(members[:count])))
        return times[1:]


@pytest.mark.parametrize(("library", "remedy"), [("java", "short interval"), ("confluent", "short interval"), ("java", "consumer protocol")])
def test_a_rebalance_just_after_another_need_not_wait_3_seconds(martlet: Node, pace: Pace, library: str, remedy: str) -> None:
    """A classic member has no heartbeat to hold until its interval is over. These are the manual's two remedies."""
    times = successive_joins(martlet, library, remedy)
    assert statistics.median(pace.net(since, until, steps=4) for since, until in times) <= 1.5

"""SIGKILL of the node under commits: none that was acknowledged is lost or goes back, and members go on in their generation."""

import concurrent.futures
import os
import random
import time

import pytest

from harness.members import Group, MemberProcess, Trickle
from harness.node import Node
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = [pytest.mark.computes(seconds=40), pytest.mark.cores(8)]

KILLS = 3


class Committers:
    """Processes that commit to one or more groups, and what they were acknowledged."""

    def __init__(self, group: Group, members: list[MemberProcess], stays: bool):
        self.group, self.members, self.stays = group, members, stays
        self.seen: dict[tuple[str, int], int] = {}

    def acknowledged(self, *kinds: str) -> dict[tuple[str, int], int]:
        """The highest offset that was acknowledged (or, by `kinds`, also refused) for each group and partition."""
        found: dict[tuple[str, int], int] = {}
        for m in self.members:
            for e in m.all(*(kinds or ("ack",))):
                for p, o in e["offsets"].items():
                    at = e.get("group", self.group.name), int(p)
                    found[at] = max(found.get(at, 0), o)
        return found

    def count(self) -> list[int]:
        return [len(m.all("ack")) for m in self.members]

    def verify(self, node: Node) -> None:
        """Every acknowledged commit is there, and nothing that was seen before has gone back."""
        told = self.acknowledged()  # before reading: the members go on
        with Wire("127.0.0.1", node.port) as wire:
            for (group, p), offset in sorted(told.items()):
                there = wire.committed(group, self.group.topic, [p])[p][0]
                assert there >= offset, f"{group}/{p}: {offset} was acknowledged, {there} is there"
                before = self.seen.get((group, p), 0)
                assert there >= before, f"{group}/{p}: a reader saw {before}, and now {there}"
                self.seen[group, p] = there


def members_of(node: Node, library: str, count: int, **options) -> Committers:
    """A group whose members each commit for their own partitions."""
    group = Group(node, library, partitions=count * 2, commit="count", every=0.05, **options)
    members = [group.member() for _ in range(count)]
    for m in members:
        m.wait("ready")
    for n, m in enumerate(members):
        m.send_command("join")
        group.wait_shared(members[: n + 1])
    return Committers(group, members, stays=True)


def test_acknowledged_commits_survive_sigkill_and_members_stay(new_node):
    seed = int(os.environ.get("MARTLET_SEED") or time.time_ns() % 1_000_000)
    print(f"again with MARTLET_SEED={seed}")
    chance = random.Random(seed)
    node = new_node()
    all_of_them: list[Committers] = []
    flows: list[Trickle] = []
    try:
        sizes = {"confluent": (4, 4, 4), "kafka-python": (3, 3), "aiokafka": (3, 3), "java": (2,)}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            begun = [pool.submit(members_of, node, library, n, assignor="roundrobin") for library in sizes for n in sizes[library]]
        all_of_them += [b.result() for b in begun]
        # Sarama commits without membership, six at a time; kafka-go as the only member of its group, what it has consumed.
        sarama = Group(node, "sarama", partitions=1, every=0.05)
        mine = {"bootstrap": node.address, "group": sarama.name, "topic": sarama.topic, "every": 0.05}
        sarama.members.append(MemberProcess("sarama", mine, "committers"))
        all_of_them.append(Committers(sarama, sarama.members, stays=False))
        for _ in range(2):
            group = Group(node, "kafka-go", partitions=2, commit="batch")
            group.member()
            all_of_them.append(Committers(group, group.members, stays=False))
            flows.append(Trickle(node, group.topic, group.partitions, every=0.05))
        for c in all_of_them:
            for m in c.members:
                m.send_command("join" if not c.stays else "go")

        def progress(timeout: float = DEADLINE) -> None:
            before = [c.count() for c in all_of_them]
            end = time.monotonic() + timeout
            while True:
                stuck = [(c.group.name, m.complaints()) for c, was in zip(all_of_them, before) for m, n, now in zip(c.members, was, c.count()) if now <= n]
                if not stuck:
                    return
                assert time.monotonic() < end, f"no commit is acknowledged within {timeout} s: {stuck[:3]}"
                time.sleep(0.05)

        progress()
        generations = {id(m): m.all("ack")[-1]["generation"] for c in all_of_them if c.stays for m in c.members}
        assigned = {id(m): len(m.all("assigned", "revoked", "lost")) for c in all_of_them if c.stays for m in c.members}
        for kill in range(KILLS):
            time.sleep(chance.uniform(0.5, 2))
            node.kill()
            time.sleep(chance.uniform(0, 0.3))
            took = node.start()
            print(f"kill {kill}: answered again after {took:.2f} s; acknowledged {sum(sum(c.count()) for c in all_of_them)}")
            for c in all_of_them:
                c.verify(node)
            progress()
        time.sleep(4)  # one default heartbeat interval and more: who had to join anew would know by now
        for c in all_of_them:
            c.verify(node)
            for m in c.members:
                if c.stays:
                    changes = m.all("assigned", "revoked", "lost")
                    assert len(changes) == assigned[id(m)], f"{c.group.name}: disturbed: {changes[assigned[id(m)] :]}"
                    assert m.all("ack")[-1]["generation"] == generations[id(m)], f"{c.group.name}: another generation"
        # What is on disk alone says the same.
        for c in all_of_them:
            for m in c.members:
                m.send_command("leave")
        for c in all_of_them:
            for m in c.members:
                m.wait("left")
        node.kill()
        node.start()
        for c in all_of_them:
            c.verify(node)
            for m in c.members:
                assert not m.errors() or not c.stays, f"{c.group.name}: {m.errors()[:3]}"
    finally:
        for flow in flows:
            flow.stopping.set()
        for c in all_of_them:
            for m in c.group.members:
                m.end()

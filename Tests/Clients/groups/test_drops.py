"""Connections that are dropped on the way, by a proxy or an address translation: who lives keeps its place in its group."""

import random
import time

import pytest

from harness.groups import EAGER, Front
from harness.members import Group
from harness.node import Node, free_ports
from harness.proxy import Proxy
from harness.records import fresh
from harness.together import together

pytestmark = pytest.mark.measures(seconds=100)

LIBRARIES = ["confluent", "kafka-python", "aiokafka"]
"""Those that go on with the same member id. Sarama 1.22 and kafka-go 0.2.1 begin a session anew."""

TIMINGS = {"common": {}, "slow": {"session_ms": 30_000, "heartbeat_ms": 8000}}
"""Heartbeats every 3 s, and rarer than any grace."""

DROPS = 3


@pytest.fixture(scope="module")
def proxied(tmp_path_factory):
    """A node whose clients all come through a proxy."""
    front = free_ports(1)[0]
    node = Node(tmp_path_factory.mktemp("proxied"), {"advertised": f"127.0.0.1:{front}"})
    node.start()
    with Proxy(front, node.port) as proxy:
        yield node, proxy
    node.check_alive()
    node.stop()


def drops(node: Node, proxy: Proxy, library: str, timing: str, everything: bool) -> None:
    """Two members; the connections over which they send heartbeats, or all that they have, are dropped again and again."""
    client = fresh("dropped")
    with Group(Front(node, proxy), library, assignor=EAGER[library], client_id=client, **TIMINGS[timing]) as group:
        chance = random.Random(f"{library} {timing} {everything}")
        interval = TIMINGS[timing].get("heartbeat_ms", 3000) / 1000
        members = group.working(2)
        time.sleep(interval * 1.2)
        settled, taken = group.rebalances(), [len(m.all("revoked", "lost")) for m in members]
        for _ in range(DROPS):
            time.sleep(chance.uniform(0.1, 1) * interval)
            heartbeats = proxy.standing(client, group.name)
            assert len(heartbeats) == 2, "both members send heartbeats through the proxy"
            proxy.drop(proxy.standing(client) if everything else heartbeats)
            time.sleep(interval + 1.5)
        assert group.rebalances() == settled, "the group rebalanced though nobody came or went"
        assert [len(m.all("revoked", "lost")) for m in members] == taken, "somebody lost its partitions for a while"


@pytest.mark.parametrize("everything", [False, True], ids=["heartbeats", "everything"])
@pytest.mark.parametrize("timing", TIMINGS)
@pytest.mark.parametrize("library", LIBRARIES)
def test_a_dropped_connection_costs_nobody_its_place(request, proxied, library, timing, everything):
    together(request, lambda **case: drops(*proxied, **case), timeout=180)


def test_a_dead_member_in_a_cluster_is_replaced_soon(new_cluster):
    """Before its heartbeats are known: that it has lost its connections to the other nodes too tells that it is dead. Sessions last 45 s."""
    cluster = new_cluster()
    for library in LIBRARIES:
        with Group(cluster, library, assignor=EAGER[library]) as group:
            a, b, c = group.working(3)
            time.sleep(0.5)
            b.kill()
            replaced = group.wait_shared([a, c], timeout=40) - b.killed_at
            print(f"{library}: the others had its partitions after {replaced:.2f} s")
            assert replaced < 8

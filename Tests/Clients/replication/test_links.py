"""Links between nodes fail, one way or both, while clients still reach every node."""

import time

import pytest

from harness.durability import finish, start_loads, wait_for_progress
from harness.links import Links
from harness.load import ConfluentLoad, JavaLoad, KafkaPythonLoad

pytestmark = pytest.mark.measures(seconds=35)


@pytest.fixture
def links():
    if not Links.allowed():
        pytest.skip("network namespaces are not allowed here")
    made = Links(3)
    yield made
    made.end()


CUTS = {
    "mute toward one": (False, lambda a, b, c: [(a, b)]),
    "deaf for one": (False, lambda a, b, c: [(b, a)]),
    "apart from one": (False, lambda a, b, c: [(a, b), (b, a)]),
    "mute": (True, lambda a, b, c: [(a, b), (a, c)]),
    "deaf": (True, lambda a, b, c: [(b, a), (c, a)]),
    "alone": (True, lambda a, b, c: [(a, b), (a, c), (b, a), (c, a)]),
}
"""Whether another leads then, and what the leader (a) and the others can no longer send each other."""


def test_a_leader_is_cut_off_and_clients_go_on(new_cluster, links):
    """Who still has a majority goes on leading; who has none is replaced."""
    cluster = new_cluster(links=links)
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad, JavaLoad])
    for name, (moves, cuts) in CUTS.items():
        leader = cluster.leader("ConfluentLoad", 0)
        a = cluster.nodes.index(leader) + 1
        b, c = a % 3 + 1, (a + 1) % 3 + 1
        for sender, receiver in cuts(a, b, c):
            links.cut(sender, receiver)
        time.sleep(1.5)
        wait_for_progress(loads)
        assert (cluster.leader("ConfluentLoad", 0, cluster.nodes[c - 1]) is not leader) == moves, name
        links.heal()
        cluster.wait_healthy()
    finish(cluster, loads)

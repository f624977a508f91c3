"""Links between nodes fail, one way or both, while clients still reach every node."""

import pytest

from harness.durability import finish, start_loads, wait_for_progress
from harness.health import problems
from harness.links import Links
from harness.load import ConfluentLoad, JavaLoad, KafkaPythonLoad
from harness.waiting import until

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
"""Whether the leader loses its majority, and what the leader (a) and the others can no longer send each other."""


def test_a_leader_is_cut_off_and_clients_go_on(new_cluster, links):
    """A leader without a majority is replaced. With one broken link, the node that reaches both ends takes over."""
    cluster = new_cluster(links=links)
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad, JavaLoad])
    for name, (loses_majority, cuts) in CUTS.items():
        leader = cluster.leader("ConfluentLoad", 0)
        a = cluster.nodes.index(leader) + 1
        b, c = a % 3 + 1, (a + 1) % 3 + 1
        for sender, receiver in cuts(a, b, c):
            links.cut(sender, receiver)
        heirs = [cluster.nodes[number - 1] for number in ([b, c] if loses_majority else [c])]
        until(f"{name}: another node leads", lambda: cluster.leader("ConfluentLoad", 0, cluster.nodes[c - 1]) in heirs)
        wait_for_progress(loads)
        links.heal()
        cluster.wait_healthy()
        # Metadata looks complete while a single link is still broken.
        until(f"{name}: all links work", lambda: "nodes_apart" not in {kind for kind, _ in problems(cluster.nodes[c - 1])}, pause=0.2)
    finish(cluster, loads)

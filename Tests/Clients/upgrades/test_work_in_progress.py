"""This version continues what a release left unfinished: journal references, a streams group and a balancing run. See record_work_in_progress.py."""

import subprocess
from collections.abc import Callable

import pytest

from adapters.java import Java
from harness import unfinished
from harness.cluster import Cluster
from harness.commands import described
from harness.node import Node, binary
from harness.racks import counts
from harness.released import RELEASES, V0_6, Release
from harness.streams_member import settle
from harness.waiting import DEADLINE, until

pytestmark = [
    pytest.mark.computes(seconds=70),
    pytest.mark.parametrize("release", RELEASES[RELEASES.index(V0_6) :], ids=lambda release: release.name),
]

NewCluster = Callable[..., Cluster]


@pytest.mark.parametrize("nodes", [1, 3])
def test_the_journal_references_of_killed_nodes_are_replayed(new_cluster: NewCluster, release: Release, nodes: int) -> None:
    cluster, values = new_cluster(nodes, unfinished.CONFIG, start=False), list(unfinished.REFERENCED_VALUES)
    release.unpack_nodes(f"references-{nodes}", cluster)
    for node in cluster.nodes:
        journal = subprocess.check_output([binary(), "dump", "journal", node.directory / "data"], text=True, timeout=DEADLINE)
        assert "of partitions/" in journal and any(link.stat().st_nlink == 2 for link in node.directory.glob("data/journal.links/*"))
        assert not any(node.directory.glob("data/partitions/*/manifest")), "a checkpoint has made the references unnecessary"

    # The second start has references of both versions, and the third has this version's checkpoint.
    for end in (Node.kill, Node.stop, Node.kill):
        cluster.start()
        values.append(unfinished.value(len(values), 200_000))
        unfinished.append(cluster, values[-1])
        assert [record.value for record in Java(cluster.address).replay("t", 0)] == values
        for node in cluster.nodes:
            end(node)
    assert not any(node.says("has lost data", timeout=0) for node in cluster.nodes)


def test_a_streams_group_keeps_its_epoch_tasks_and_offsets(new_cluster: NewCluster, release: Release) -> None:
    cluster, before = new_cluster(3, unfinished.CONFIG, start=False), release.stored("streams-group")["members"]
    release.start_cluster(cluster, "streams-group")
    first = cluster.nodes[0]
    with unfinished.streams_member(cluster, "anna") as anna, unfinished.streams_member(cluster, "bert") as bert:
        for member in (anna, bert):
            member.epoch, member.tasks = before[member.name]["epoch"], before[member.name]["tasks"]

        def assert_group(offset: int) -> None:
            assert unfinished.assignment(anna, bert) == before
            assert cluster.committed("counter", "lines", [0]) == {0: offset}

        assert_group(1)
        assert described(first, "counter")["type"] == "streams"
        # The coordinator moves, so that another node's copy of the group is used too.
        until("the commit is accepted", lambda: anna.commit("lines", {0: 2}) == [0])
        assert cluster.coordinator("counter").stop() == 0
        assert_group(2)

        # Members send their topology only when they join, so this assignment comes from the stored one.
        bert.leave()
        settle(anna, tasks=4)


def test_a_balancing_run_finishes_after_the_upgrade(new_cluster: NewCluster, release: Release) -> None:
    cluster = new_cluster(4, unfinished.CONFIG, start=False)
    release.unpack_nodes("balancing", cluster)
    # The cluster is not healthy while the throttled replicas are out of sync.
    for node in cluster.nodes:
        node.launch()
    for node in cluster.nodes:
        node.wait_ready()
    assert unfinished.moves(cluster) == release.stored("balancing")["moves"]

    # The mode is `off`, so this topic moves only if the run itself has survived, and not just its moves.
    unfinished.create_unbalanced(cluster, "later", 0)
    cluster.nodes[0].martlet("cluster", "configure", "--delete", unfinished.THROTTLE)
    until("the run has finished", lambda: counts(cluster, "t") == counts(cluster, "later") == [3] * 4 and not unfinished.moves(cluster), pause=0.5)
    for partition in range(4):
        assert [record.value for record in Java(cluster.address).replay("t", partition)] == [bytes(50_000)] * 40

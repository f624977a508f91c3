"""This version continues what a release left unfinished: journal references, a streams group and a balancing run."""

import pathlib
import random
import subprocess
from collections.abc import Callable

import pytest

from adapters import offsets
from adapters.confluent import Confluent
from adapters.java import Java
from harness.cluster import Cluster
from harness.commands import described
from harness.node import Node
from harness.racks import counts, fill, report
from harness.records import Record
from harness.released import RELEASES, V0_6, Release
from harness.streams_member import StreamsMember, settle
from harness.waiting import DEADLINE, until

pytestmark = [
    pytest.mark.computes(seconds=50),
    pytest.mark.parametrize("release", RELEASES[RELEASES.index(V0_6) :], ids=lambda release: release.name),
]

NewCluster = Callable[..., Cluster]


@pytest.fixture
def old_cluster(new_cluster: NewCluster, release: Release, tmp_path: pathlib.Path) -> NewCluster:
    """Starts a cluster with the release's program, and waits for the release's feature level."""

    def start(count: int) -> Cluster:
        program, cluster = release.unpack_program(tmp_path), new_cluster(count, config={"limits.groups.shards": 4}, start=False)
        for node in cluster.nodes:
            node.program = program
        cluster.start()
        until("the feature level has risen", lambda: all(report(node).get("featureLevel") == release.feature_level for node in cluster.nodes))
        return cluster

    return start


def upgrade(node: Node) -> None:
    assert node.stop() == 0
    node.program = None
    node.start()


@pytest.mark.parametrize("nodes", [1, 3])
def test_the_journal_references_of_killed_nodes_are_replayed(old_cluster: NewCluster, nodes: int) -> None:
    cluster, chance = old_cluster(nodes), random.Random(1)
    # The first record creates the segment, so the large ones can bypass the journal.
    values = [chance.randbytes(size) for size in (10, 200_000, 200_000, 10, 200_000)]
    cluster.nodes[0].martlet("topics", "create", "t", "--partitions", "1", "--replication-factor", str(nodes))

    def append(value: bytes) -> None:
        offsets(Confluent(cluster.address).produce("t", 0, [Record(value)], idempotent=True))
        for node in cluster.nodes:
            until("the replica has the record", lambda: any(value in path.read_bytes() for path in node.directory.glob("data/partitions/*/*.log")))

    for value in values:
        append(value)
    cluster.end()
    for node in cluster.nodes:
        journal = subprocess.check_output([node.program, "dump", "journal", node.directory / "data"], text=True, timeout=DEADLINE)
        assert "of partitions/" in journal and any(node.directory.glob("data/journal.links/*"))
        assert not any(node.directory.glob("data/partitions/*/manifest")), "a checkpoint has made the references unnecessary"
        node.program = None

    # The second start has references of both versions, and the third has this version's checkpoint.
    for end in (Node.kill, Node.stop, Node.kill):
        cluster.start()
        values.append(chance.randbytes(200_000))
        append(values[-1])
        assert [record.value for record in Java(cluster.address).replay("t", 0)] == values
        for node in cluster.nodes:
            end(node)
    assert not any(node.says("has lost data", timeout=0) for node in cluster.nodes)


def test_a_streams_group_keeps_its_epoch_tasks_and_offsets(old_cluster: NewCluster) -> None:
    cluster = old_cluster(3)
    first = cluster.nodes[0]
    first.martlet("topics", "create", "lines", "--partitions", "2")
    for setting in ("num.standby.replicas=1", "initial.rebalance.delay.ms=0", "session.timeout.ms=60000"):
        first.martlet("groups", "configure", "counter", "--config", f"streams.{setting}")
    with StreamsMember(cluster.address, "counter", "anna", "lines") as anna, StreamsMember(cluster.address, "counter", "bert", "lines") as bert:

        def assignment() -> list[tuple[int, list[str], list[str]]]:
            settle(anna, bert, tasks=4, standbys=2)
            return [(member.epoch, member.active, member.standby) for member in (anna, bert)]

        before = assignment()
        assert described(first, "counter")["type"] == "streams"
        for offset, node in enumerate(cluster.nodes, 1):
            until("the commit is accepted", lambda: anna.commit("lines", {0: offset}) == [0])
            if node is first:
                node.kill()  # It then replays the release's log entries, and the others load the release's checkpoints.
            upgrade(node)
            cluster.wait_healthy()
            assert assignment() == before
            assert cluster.committed("counter", "lines", [0]) == {0: offset}

        # Members send their topology only when they join, so this assignment comes from the stored one.
        bert.leave()
        settle(anna, tasks=4)


def test_a_balancing_run_finishes_after_the_upgrade(old_cluster: NewCluster) -> None:
    cluster = old_cluster(4)
    first, throttle = cluster.nodes[0], "limits.snapshots.bytes-per-second"
    first.martlet("cluster", "configure", "auto.balance.mode=off")

    def create_unbalanced(topic: str, partition_bytes: int) -> None:
        first.martlet("cluster", "configure", "--node", "4", "cordoned.log.dirs=*")
        fill(cluster, topic, [partition_bytes] * 4)
        until(f"{topic} is on the other nodes", lambda: counts(cluster, topic) == [4, 4, 4, 0])
        first.martlet("cluster", "configure", "--node", "4", "--delete", "cordoned.log.dirs")

    def moves() -> list[str]:
        return Java(cluster.address).call("reassignments")

    create_unbalanced("t", 2_000_000)
    # The leaders would otherwise send the records from memory, without the throttle.
    for node in cluster.nodes:
        node.stop()
    cluster.start()
    first.martlet("cluster", "configure", f"{throttle}=1000")
    first.martlet("cluster", "balance", "--no-wait")
    until("three replicas are on their way", lambda: len(moves()) == 3, pause=0.5)
    planned = moves()

    for node in cluster.nodes:
        upgrade(node)
    assert moves() == planned

    # The mode is `off`, so this topic moves only if the run itself has survived, and not just its moves.
    create_unbalanced("later", 0)
    first.martlet("cluster", "configure", "--delete", throttle)
    until("the run has finished", lambda: counts(cluster, "t") == counts(cluster, "later") == [3] * 4 and not moves(), pause=0.5)
    for partition in range(4):
        assert [record.value for record in Java(cluster.address).replay("t", partition)] == [bytes(50_000)] * 40

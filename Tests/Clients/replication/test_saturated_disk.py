"""A saturated disk only slows producers down, and the metrics show what a node writes to it."""

import time
from collections.abc import Callable, Iterator

import pytest

from harness.admin import Metrics
from harness.cluster import Cluster
from harness.limited_disks import LimitedDisks, cgroup_parent
from harness.members import Group
from harness.node import Node
from harness.waiting import until

pytestmark = pytest.mark.measures


@pytest.fixture
def disks() -> Iterator[LimitedDisks]:
    if cgroup_parent() is None:
        pytest.skip("disks cannot be limited here")
    with LimitedDisks() as made:
        yield made


def produce(node: Node, megabytes: int) -> None:
    node.martlet("bench", "produce", "--topic", "load", "--partitions", "1", "--records", str(megabytes * 10), "--record-bytes", "100000")


def elections(cluster: Cluster) -> float:
    return sum(Metrics(node).sum("martlet_raft_elections_won_total") for node in cluster.nodes)


def has_settled(cluster: Cluster) -> bool:
    earlier = elections(cluster)
    time.sleep(3)
    return elections(cluster) == earlier


def test_large_appends_that_saturate_all_disks_move_no_leader(new_cluster: Callable[..., Cluster], disks: LimitedDisks) -> None:
    cluster = new_cluster(start=False)
    for node in cluster.nodes:
        disks.give_disk(node).limit(20_000_000, 3000)
    cluster.start()
    cluster.nodes[0].martlet("topics", "create", "load", "--partitions", "1", "--replication-factor", "3")
    with Group(cluster, "confluent", 1, commit="count", every=0.1, session_ms=6000, heartbeat_ms=1000) as group:
        until("the new cluster has elected all leaders, and moved them to the preferred nodes", lambda: has_settled(cluster))
        [member] = group.working(1)
        before = elections(cluster)
        produce(cluster.nodes[0], 160)
        assert elections(cluster) == before
        assert member.all("ack") and not member.all("lost", "refused")
    for node in cluster.nodes:
        assert Metrics(node).sum("martlet_journal_written_bytes_total") < 40e6, "the appends bypass the journal"
        assert not node.says("the disk is slow", timeout=0)


def test_a_checkpoint_on_a_saturated_disk_stalls_no_sync_and_moves_no_leader(new_cluster: Callable[..., Cluster], disks: LimitedDisks) -> None:
    """The topic has one replica, so that the other disks are idle during the checkpoint. With more replicas they are so only by chance."""
    # Only records that go through the journal leave work for a checkpoint.
    cluster = new_cluster(config={"limits.journal.uncheckpointed-bytes-max": 60_000_000, "limits.journal.bypass-bytes-min": "1GiB"}, start=False)
    for node in cluster.nodes:
        disks.give_disk(node).limit(30_000_000, 3000)
    cluster.start()
    cluster.nodes[0].martlet("topics", "create", "load", "--partitions", "1", "--replication-factor", "1")
    busy = cluster.leader("load", 0)

    with Group(cluster, "confluent", 1, commit="count", every=0.1, session_ms=6000, heartbeat_ms=1000) as group:
        until("the new cluster has elected all leaders, and moved them to the preferred nodes", lambda: has_settled(cluster))
        group.name = next(name for name in (f"group-{n}" for n in range(200)) if cluster.coordinator(name) is busy)
        [member] = group.working(1)
        before = elections(cluster)
        produce(busy, 70)
        until("the partition has a checkpoint", lambda: any((busy.directory / "data/partitions").glob("*/manifest")))
        assert not busy.says("[slow_sync]", timeout=0), "the segment is written back as it grows, so no sync waits for all of it"
        assert not busy.says("the disk is slow", timeout=0)
        assert elections(cluster) == before
        assert member.all("ack") and not member.all("lost", "refused")


@pytest.mark.parametrize(("config", "copies"), [({}, 1), ({"limits.journal.bypass-bytes-min": "1GiB"}, 2)])
def test_the_written_bytes_are_those_that_reach_the_device(
    new_node: Callable[..., Node], disks: LimitedDisks, config: dict[str, str], copies: int
) -> None:
    node = new_node(config, start=False)
    disk = disks.give_disk(node)
    node.start()

    def counts() -> list[float]:
        disk.sync()
        metrics = Metrics(node)
        return [disk.writes().bytes, metrics.sum("martlet_disk_written_bytes_total"), metrics.sum("martlet_journal_written_bytes_total")]

    produce(node, 1)
    before = counts()
    produce(node, 40)
    device, written, journal = (now - earlier for now, earlier in zip(counts(), before))
    assert written == pytest.approx(device, rel=0.05)
    assert journal == pytest.approx((copies - 1) * 40e6, abs=2e6)
    assert written == pytest.approx(copies * 40e6, rel=0.1)

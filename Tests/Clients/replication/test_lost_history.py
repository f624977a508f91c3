"""Nodes that come back with less than they acknowledged: damaged journals and checkpoints, disk snapshots, and disks from before a recovery."""

import fcntl
import pathlib
import resource
import shutil
import time
from collections.abc import Callable

import pytest

from adapters.confluent import Confluent
from adapters.java import Java
from harness.batches import batch
from harness.cluster import Cluster, reports_healthy
from harness.node import Node
from harness.records import Record
from harness.released import LAST, V0_3
from harness.waiting import until
from harness.wire import Wire

pytestmark = [pytest.mark.sleeps(seconds=240), pytest.mark.timeout(180)]

NewCluster = Callable[..., Cluster]
LOST = "this node has lost data that it acknowledged"
RETIRED = "belongs to an earlier cluster epoch"
HELD_LEVEL = str(LAST.feature_level)


def data(node: Node) -> pathlib.Path:
    return node.directory / "data"


def journal(node: Node) -> pathlib.Path:
    return max(data(node).glob("journal/0*.journal"))


def flip(path: pathlib.Path, within: bytes = b"") -> None:
    """Flips one bit of the last occurrence of `within`, or of the last byte."""
    content = bytearray(path.read_bytes())
    content[content.rindex(within) if within else -1] ^= 1
    path.write_bytes(content)


def write(target: Cluster | Node, name: str) -> list[bytes]:
    values = [f"{name}-{number}".encode() for number in range(20)]
    Confluent(target.address).produce("t", 0, [Record(value) for value in values], idempotent=True)
    return values


def expect(target: Cluster | Node, values: list[bytes]) -> None:
    for client in (Java(target.address), Confluent(target.address)):
        assert [record.value for record in client.consume("t", 0, 0, len(values))] == values, client.name


def until_witnessed(cluster: Cluster) -> None:
    until("the nodes witness each other", lambda: all((data(node) / "history/checkpoint").exists() for node in cluster.nodes))


def filled(new_cluster: NewCluster, count: int = 3, replicas: int = 0, config: dict[str, str] | None = None) -> tuple[Cluster, list[bytes]]:
    cluster = new_cluster(count, config=config)
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("t", 1, replicas=replicas or count) == 0
    until_witnessed(cluster)
    return cluster, write(cluster, "early")


def snapshot(cluster: Cluster, node: Node) -> pathlib.Path:
    cluster.pause(node)
    copy = shutil.copytree(data(node), node.directory / "snapshot")
    cluster.resume(node)
    return copy


def mount(node: Node, directory: pathlib.Path) -> None:
    shutil.rmtree(data(node))
    directory.rename(data(node))


def roll_back(node: Node, directory: pathlib.Path) -> None:
    """As with a snapshot of its volume, which a node cannot tell from the original."""
    mount(node, directory)
    (data(node) / "fingerprint").unlink()


def upgrade(cluster: Cluster) -> None:
    """Restarts the nodes without their `feature-level-max`, and raises the level."""
    cluster.config = None
    for node in cluster.nodes:
        node.stop()
        node.config = None
        cluster.start()
    assert "has risen" in cluster.nodes[0].martlet("cluster", "upgrade", "--finalize")


def refuses_to_run(node: Node, reason: str) -> None:
    if node.process is None:
        node.launch()
    process, node.process = node.process, None
    try:
        assert process.wait(30) != 0
    finally:
        process.kill()
    assert reason in node.log_tail()


def until_healthy(cluster: Cluster) -> None:
    until("the cluster is healthy", lambda: all(reports_healthy(node) for node in cluster.nodes), timeout=60, pause=0.5)


def recover(cluster: Cluster, node: Node) -> None:
    assert node.says("martlet cluster recover --execute")
    assert "recovered" in node.martlet("cluster", "recover", "--execute", bootstrap=cluster.address)
    until_healthy(cluster)


@pytest.mark.parametrize("damage", ["truncated", "flipped"])
def test_a_single_node_reports_a_damaged_journal_end_and_needs_consent(new_node: Callable[..., Node], damage: str) -> None:
    node = new_node()
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t", 1) == 0
        kept = write(node, "early")
        assert wire.produce("t", 0, batch([b"payment"]))[0] == 0
    node.kill()
    if damage == "flipped":
        flip(journal(node), b"payment")
    else:
        journal(node).write_bytes(journal(node).read_bytes().split(b"payment")[0])
    before = journal(node).read_bytes()
    refuses_to_run(node, "--accept-data-loss")
    assert journal(node).read_bytes() == before

    node.arguments.append("--accept-data-loss")
    node.start()
    kept += write(node, "late")
    assert node.says("vote again")
    node.stop()
    node.arguments.pop()
    node.start()
    expect(node, kept)


@pytest.mark.parametrize("damage", ["flipped", "flipped after a power loss", "rolled back"])
def test_a_node_that_lost_a_record_waits_for_the_node_that_has_it(new_cluster: NewCluster, damage: str) -> None:
    cluster, values = filled(new_cluster)
    complete, lagging, damaged = cluster.nodes
    old = snapshot(cluster, damaged)
    values += write(cluster, "middle")
    until_healthy(cluster)
    lagging.stop()
    time.sleep(2)
    values += write(cluster, "payment")
    cluster.pause(damaged)
    complete.kill()
    damaged.kill()
    if damage == "rolled back":
        mount(damaged, old)
    else:
        flip(journal(damaged), b"payment")
    if "power" in damage:
        (data(damaged) / "journal.durable").unlink()
    lagging.launch()
    damaged.launch()
    assert damaged.says("which may have the only copy")
    time.sleep(2)
    assert not reports_healthy(lagging)

    complete.start()
    until_healthy(cluster)
    complete.kill()
    expect(cluster, values + write(cluster, "late"))


@pytest.mark.parametrize("target", ["journal", "segment"])
def test_a_node_that_was_killed_during_a_write_needs_no_third_node(new_cluster: NewCluster, target: str) -> None:
    cluster, values = filled(new_cluster, config={"limits.journal.bypass-bytes-min": "1GiB"} if target == "journal" else None)
    until_healthy(cluster)
    leader = cluster.leader("t", 0)
    follower, absent = (node for node in cluster.nodes if node is not leader)
    until("the follower has applied the records", lambda: any(values[-1] in one.read_bytes() for one in data(follower).glob("partitions/*/*.log")))
    path = journal(follower) if target == "journal" else next(data(follower).glob("partitions/*/*.log"))
    # The kernel cuts the follower's next large write at this size, and then kills the process.
    resource.prlimit(follower.pid, resource.RLIMIT_CORE, (0, 0))
    size = path.read_bytes().rindex(values[-1]) + 500_000
    resource.prlimit(follower.pid, resource.RLIMIT_FSIZE, (size, size))
    values.append(b"begin" + b"x" * 900_000 + b"finish")
    Confluent(cluster.address).produce("t", 0, [Record(values[-1])], idempotent=True)
    until("the follower is killed", lambda: not follower.alive)
    written = path.read_bytes()
    assert b"beginx" in written and b"xfinish" not in written
    for node in (absent, leader, follower):
        node.kill()

    leader.launch()
    follower.start()
    values += write(follower, "late")
    assert [record.value for record in Confluent(follower.address).consume("t", 0, 0, len(values))] == values


@pytest.mark.parametrize("ends", [True, False])
def test_a_node_waits_briefly_for_the_lock_of_a_killed_process(new_node: Callable[..., Node], ends: bool) -> None:
    node = new_node()
    node.kill()
    with open(data(node) / "lock") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        node.launch()
        assert node.says("for its process to end")
        if not ends:
            refuses_to_run(node, "is in use by another process")
            return
    node.wait_ready()


def test_a_rolled_back_node_repairs_itself_beside_a_running_leader(new_cluster: NewCluster) -> None:
    cluster, values = filled(new_cluster)
    leader = cluster.leader("t", 0)
    node = next(node for node in cluster.nodes if node is not leader)
    old = snapshot(cluster, node)
    values += write(cluster, "middle")
    node.stop()
    mount(node, old)
    node.launch()
    values += write(cluster, "during")
    assert node.says(LOST)
    until_healthy(cluster)
    leader.kill()
    expect(cluster, values + write(cluster, "late"))


def test_the_only_replica_of_a_partition_stays_offline_after_a_rollback(new_cluster: NewCluster) -> None:
    cluster, values = filled(new_cluster, replicas=1)
    node = cluster.leader("t", 0)
    node.stop()
    old = shutil.copytree(data(node), node.directory / "snapshot")
    cluster.start()
    write(cluster, "lost")
    node.martlet("groups", "reset-offsets", "g", "--topic", "t", "--to-latest", "--create", "--execute")
    for stopped in sorted(cluster.nodes, key=lambda other: other is not node):
        stopped.stop()
    mount(node, old)
    node.launch()
    assert node.says("has not reached a majority") and not node.answers(1)
    for other in cluster.nodes:
        if other is not node:
            other.launch()
    until("the loss is reported", lambda: "martlet cluster recover" in node.martlet("cluster", "status", status=None), pause=0.5)
    recover(cluster, node)
    assert cluster.committed("g", "t", [0]) == {0: len(values)}, "the group would skip the records that get the lost offsets"
    expect(cluster, values + write(cluster, "late"))


@pytest.mark.parametrize("count", [2, 3])
def test_damaged_checkpoints_are_copied_from_the_one_node_that_has_them(new_cluster: NewCluster, count: int) -> None:
    cluster, values = filled(new_cluster, count)
    intact, *others = cluster.nodes
    intact.martlet("groups", "reset-offsets", "g", "--topic", "t", "--to-offset", "7", "--create", "--execute")
    for node in others:
        node.stop()
        checkpoints = [data(node) / "metadata/checkpoint", *data(node).glob("coordinators/*/checkpoint")]
        for path in checkpoints:
            flip(path)
    # A restart in the middle of the repair must not make it forget anything.
    cluster.pause(intact)
    for node in others:
        node.launch()
        assert node.says("is copied from the other nodes")
        node.kill()
        node.launch()
    cluster.resume(intact)
    until_healthy(cluster)
    if count == 3:
        intact.kill()
    assert cluster.committed("g", "t", [0]) == {0: 7}
    expect(cluster, values + write(cluster, "late"))


def test_two_damaged_journals_need_a_recovery_that_keeps_the_third_copy(new_cluster: NewCluster) -> None:
    cluster, values = filled(new_cluster)
    until_healthy(cluster)
    for node in cluster.nodes[1:]:
        node.kill()
        flip(journal(node), b"early")
    for node in cluster.nodes[1:]:
        node.launch()
    kept = data(cluster.nodes[1]) / "journal.damaged"
    until("the damaged files are kept", lambda: any(b"early-1" in path.read_bytes() for path in kept.glob("*.journal")))
    recover(cluster, cluster.nodes[0])
    until("the damaged files are removed", lambda: not kept.exists())
    expect(cluster, values + write(cluster, "late"))


def test_a_single_node_without_its_journal_does_not_start(new_node: Callable[..., Node]) -> None:
    node = new_node()
    node.stop()
    shutil.rmtree(data(node) / "journal")
    (data(node) / "journal.durable").unlink()
    refuses_to_run(node, "the journal is missing")


def test_a_damaged_record_of_witnesses_needs_no_operator(new_cluster: NewCluster) -> None:
    cluster, values = filled(new_cluster, replicas=1)
    node = cluster.leader("t", 0)
    node.stop()
    flip(data(node) / "history/checkpoint")
    node.start()
    until_healthy(cluster)
    expect(cluster, values)


@pytest.mark.parametrize("keep", ["cluster", "backup"])
def test_a_backup_from_before_the_cluster_grew_stops_and_the_operator_chooses_a_history(new_cluster: NewCluster, keep: str) -> None:
    cluster = new_cluster(1)
    node = cluster.nodes[0]
    node.martlet("topics", "create", "t", "--partitions", "1")
    values = write(cluster, "early")
    old = snapshot(cluster, node)
    others = [cluster.add(), cluster.add()]
    until_witnessed(cluster)
    until("all nodes vote", lambda: "Raft group 0: voters 1, 2, 3" in (node.directory / "node.log").read_text())
    until_healthy(cluster)
    later = write(cluster, "later")
    node.stop()
    # The others have a controller of their own, and so do not ask the backup to admit them.
    others[0].martlet("topics", "create", "without-node-1", "--replication-factor", "3")
    newer = data(node).rename(node.directory / "newer")
    old.rename(data(node))
    for other in others:
        cluster.pause(other)
    node.start()
    for other in others:
        cluster.resume(other)
    refuses_to_run(node, "[outdated_backup]")
    refuses_to_run(node, RETIRED)
    others[0].martlet("topics", "create", "after-the-backup", "--replication-factor", "3")
    for other in others:
        other.kill()
    if keep == "cluster":
        mount(node, newer)
        values += later
    else:
        for other in others:
            shutil.rmtree(data(other))
        node.arguments.append("--accept-data-loss")
    cluster.start()
    until_healthy(cluster)
    expect(cluster, values + write(cluster, "last"))


@pytest.mark.parametrize("keeps_level", [False, True])
def test_a_single_nodes_backup_from_before_an_upgrade_stops(new_cluster: NewCluster, keeps_level: bool) -> None:
    cluster = new_cluster(1, config={"feature-level-max": HELD_LEVEL})
    node = cluster.nodes[0]
    old = snapshot(cluster, node)
    upgrade(cluster)
    others = [cluster.add(), cluster.add()]
    until_witnessed(cluster)
    until("all nodes vote", lambda: "Raft group 0: voters 1, 2, 3" in (node.directory / "node.log").read_text())
    until_healthy(cluster)
    node.stop()
    others[0].martlet("topics", "create", "t", "--partitions", "1", "--replication-factor", "3")
    values = write(others[0], "early")
    mount(node, old)
    if keeps_level:
        node.arguments += ["--feature-level-max", HELD_LEVEL]
    refuses_to_run(node, "[outdated_backup]")
    refuses_to_run(node, RETIRED)
    others[0].martlet("topics", "create", "after-the-backup", "--replication-factor", "3")
    expect(others[1], values + write(others[0], "late"))


def go_back_to_backups(cluster: Cluster, backups: dict[Node, pathlib.Path]) -> list[bytes]:
    """Writes records that the backups lack, and returns them. The nodes with a backup are then stopped, and have it as their directory."""
    until_witnessed(cluster)
    values = write(cluster, "middle")
    time.sleep(2.5)  # until the witnesses are saved
    for node, old in backups.items():
        node.stop()
        mount(node, old)
    return values


def test_a_majority_of_backups_from_before_an_upgrade_leaves_the_complete_node_intact(new_cluster: NewCluster) -> None:
    """Release 0.3.0 had no witnesses, so its backups know nothing of each other's journals."""
    cluster = new_cluster(config=V0_3.config, start=False)
    complete, *restored = cluster.nodes
    V0_3.unpack_nodes("three-nodes", cluster)
    backups = {node: shutil.copytree(data(node), node.directory / "snapshot") for node in restored}
    cluster.start()
    complete.martlet("topics", "create", "t", "--partitions", "1")
    values = go_back_to_backups(cluster, backups)
    complete.stop()
    restored[0].launch()
    restored[1].start()
    restored[1].martlet("topics", "create", "t", "--partitions", "1", "--replication-factor", "2")
    write(restored[1], "forked")
    time.sleep(1)  # until both have caught up with the metadata
    refuses_to_run(complete, RETIRED)
    for node in restored:
        node.kill()
        shutil.rmtree(data(node))
    complete.arguments.append("--accept-data-loss")
    for node in cluster.nodes:
        node.launch()
    recover(cluster, complete)
    expect(cluster, values)


def test_a_backup_from_before_an_upgrade_repairs_itself_once_it_supports_the_level(new_cluster: NewCluster) -> None:
    cluster, values = filled(new_cluster, config={"feature-level-max": HELD_LEVEL})
    node = cluster.nodes[2]
    backup = snapshot(cluster, node)
    upgrade(cluster)
    values += go_back_to_backups(cluster, {node: backup})
    node.arguments += ["--feature-level-max", HELD_LEVEL]
    refuses_to_run(node, "remove its feature-level-max")
    del node.arguments[-2:]
    node.launch()
    assert node.says("remembers writes that it lacks")
    until_healthy(cluster)
    cluster.nodes[0].kill()
    expect(cluster, values + write(cluster, "late"))


def test_nodes_that_joined_a_single_node_find_each_other_after_a_restart(new_cluster: NewCluster) -> None:
    cluster = new_cluster(1)
    others = [cluster.add(), cluster.add()]
    until("all nodes vote", lambda: "Raft group 0: voters 1, 2, 3" in (cluster.nodes[0].directory / "node.log").read_text())
    until_healthy(cluster)
    for node in [*others, cluster.nodes[0]]:
        node.stop()
    cluster.start()
    until_healthy(cluster)


def test_the_only_voter_waits_for_its_peer_before_it_leads_from_a_backup(new_cluster: NewCluster) -> None:
    cluster = new_cluster(1)
    node = cluster.nodes[0]
    cluster.add()
    until_witnessed(cluster)
    node.stop()
    old = shutil.copytree(data(node), node.directory / "snapshot")
    node.start()
    node.martlet("topics", "create", "t", "--partitions", "1", "--replication-factor", "2")
    values = write(cluster, "early")
    node.stop()
    mount(node, old)
    node.launch()
    assert node.says(LOST)
    recover(cluster, node)
    expect(cluster, values)


def test_nodes_that_are_restored_from_snapshots_of_different_ages_continue_from_the_newest(new_cluster: NewCluster) -> None:
    cluster, values = filled(new_cluster)
    snapshots = []
    for node in cluster.nodes:
        values += write(cluster, f"before-{node.port}")
        time.sleep(2.5)  # until the witnesses are saved
        snapshots.append(snapshot(cluster, node))
    cluster.end()
    for node, old in zip(cluster.nodes, snapshots, strict=True):
        roll_back(node, old)
        node.martlet("cluster", "recover", "--execute", "--restored", str(data(node)))
    for node in cluster.nodes[:2]:
        node.launch()
    assert cluster.nodes[0].says("which may have the only copy")
    cluster.nodes[2].launch()
    until_healthy(cluster)
    expect(cluster, values)


def test_old_disks_cannot_undo_a_recovery(new_cluster: NewCluster) -> None:
    cluster, values = filled(new_cluster)
    survivor, *others = cluster.nodes
    until_healthy(cluster)
    for node in others:
        node.kill()
        data(node).rename(node.directory / "old")
    for node in others:
        node.launch()
    recover(cluster, survivor)
    values += write(cluster, "after")

    for node in others:
        node.kill()
        data(node).rename(node.directory / "new")
        (node.directory / "old").rename(data(node))
    for node in others:
        node.launch()
    for node in others:
        refuses_to_run(node, RETIRED)
    # The old disks remember that, even when nobody is there to tell them.
    survivor.kill()
    for node in others:
        refuses_to_run(node, RETIRED)
        mount(node, node.directory / "new")
    cluster.start()
    expect(cluster, values)


@pytest.mark.parametrize("restarts", [False, True])
def test_a_rollback_that_no_running_node_could_notice_is_reported_and_mixes_no_histories(new_cluster: NewCluster, restarts: bool) -> None:
    cluster, values = filled(new_cluster)
    complete, lagging, rolled_back = cluster.nodes
    lagging.stop()
    old = snapshot(cluster, rolled_back)
    write(cluster, "lost")
    complete.stop()
    rolled_back.kill()
    roll_back(rolled_back, old)
    lagging.launch()
    rolled_back.start()
    values += write(cluster, "late")
    if restarts:
        for node in (lagging, rolled_back):
            node.stop()
        for node in (lagging, rolled_back):
            node.launch()
    refuses_to_run(complete, RETIRED)
    lagging.wait_ready()
    rolled_back.wait_ready()
    until("the fork is reported", lambda: "may now exist only on that node" in lagging.martlet("cluster", "status", status=1), pause=0.5)
    shutil.rmtree(data(complete))
    complete.launch()
    until_healthy(cluster)
    expect(cluster, values)


@pytest.mark.parametrize("late", [False, True])
def test_empty_seed_nodes_join_the_node_that_has_the_data(new_cluster: NewCluster, late: bool) -> None:
    cluster = new_cluster()
    seeds, added = list(cluster.nodes), cluster.add()

    def empty_seeds(*arguments: str) -> None:
        for node in seeds:
            node.kill()
            shutil.rmtree(data(node))
            node.arguments += arguments
        # Until the other node has reached its longest pause between two attempts to connect.
        time.sleep(2)
        for node in seeds:
            node.launch()

    if late:
        cluster.pause(added)
    empty_seeds()
    if late:
        seeds[0].wait_ready()
        cluster.resume(added)
        until("the second cluster is reported", lambda: "--join-only" in seeds[0].martlet("cluster", "status", status=None), pause=0.5)
        cluster.pause(added)
        empty_seeds("--join-only")
        assert seeds[0].says("still waiting for a node of an existing cluster")
        cluster.resume(added)
    for node in seeds:
        assert node.says("this node joins the cluster")
        assert (data(node) / "cluster").read_text() == (data(added) / "cluster").read_text()

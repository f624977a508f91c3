"""Real nodes follow each remedy for a damaged file. DamagedFileTests has the whole table, on a simulated disk.

test_lost_history.py runs `martlet cluster recover`, and `--accept-data-loss` for the end of a journal.
"""

import pathlib
import re
import shutil
import struct
import subprocess
from collections.abc import Callable

import pytest

from adapters.confluent import Confluent
from harness.batches import batch
from harness.cluster import Cluster
from harness.health import problems, wait_for_healthy_status
from harness.mounts import on_loop_device
from harness.node import Node, binary
from harness.preload import preload
from harness.records import Record
from harness.released import unpack_last_program
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

NewNode = Callable[..., Node]
VALUES = [b"value %d " % number + b"x" * 1000 for number in range(20)]
BLOCK_BYTES = 4096

BAD_BLOCK = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
ssize_t pread(int file, void *bytes, size_t count, off_t position) {
    struct stat status;
    off_t block = atoll(BLOCK);
    if (fstat(file, &status) == 0 && status.st_ino == strtoull(INODE, 0, 10) && position < block + 4096 && block < position + count
        && block < status.st_size) {
        errno = EIO;
        return -1;
    }
    return syscall(SYS_pread64, file, bytes, count, position);
}
"""


def data(node: Node) -> pathlib.Path:
    return node.directory / "data"


def fill(node: Node, replicas: int = 1) -> None:
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t", replicas=replicas) == 0
    if replicas > 1:
        return write(node.address, VALUES)
    with Wire(node.host, node.port) as wire:
        until("the partition has a leader", lambda: wire.list_offset("t", 0, -1)[0] == 0)
        for offset, value in enumerate(VALUES):
            assert wire.produce("t", 0, batch([value])) == (0, offset)


def write(address: str, values: list[bytes]) -> None:
    Confluent(address).produce("t", 0, [Record(value) for value in values], idempotent=True)


def expect(address: str, values: list[bytes]) -> None:
    assert [record.value for record in Confluent(address).consume("t", 0, 0, len(values))] == values


def flip(path: pathlib.Path, position: int) -> None:
    with path.open("r+b") as file:
        file.seek(position)
        [byte] = file.read(1)
        file.seek(position)
        file.write(bytes([byte ^ 1]))


def break_block(node: Node, path: pathlib.Path, position: int) -> None:
    """The node's next starts get an input/output error from each read of this block."""
    preload(node, BAD_BLOCK, INODE=path.stat().st_ino, BLOCK=position - position % BLOCK_BYTES)


def expect_stop(node: Node, reason: str) -> None:
    until("the node stops", lambda: not node.alive)
    assert node.stop() != 0 and reason in node.log_tail().rsplit("--- ", 1)[-1]


def start_with_consent(node: Node) -> None:
    node.arguments.append("--accept-data-loss")
    node.start()
    node.arguments.pop()


def test_a_bad_block_in_the_preallocated_part_of_the_journal_needs_no_remedy(new_node: NewNode) -> None:
    node = new_node()
    fill(node)
    node.kill()
    [journal] = data(node).glob("journal/*.journal")
    size = journal.stat().st_size
    break_block(node, journal, size - 1)
    node.start()
    expect(node.address, VALUES)
    assert journal.stat().st_size < size


def test_a_single_node_keeps_the_journal_after_a_bad_block_with_consent(new_node: NewNode) -> None:
    node = new_node()
    fill(node)
    assert node.stop() == 0
    node.start()
    write(node.address, [b"only in the journal"])
    node.kill()
    [journal] = data(node).glob("journal/*.journal")
    before = journal.read_bytes()
    break_block(node, journal, before.index(VALUES[10]))
    node.launch()
    expect_stop(node, "--accept-data-loss")
    start_with_consent(node)
    expect(node.address, [*VALUES, b"only in the journal"])
    [kept] = until("the damaged file is kept", lambda: list(data(node).glob("forgotten/*/journal.damaged/*.journal")))
    assert kept.read_bytes() == before


def damage_journals(cluster: Cluster, replicas: int) -> list[Node]:
    """Writes six records, and kills their nodes. Each loses the fifth and a different earlier one. Returns those nodes."""
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("t", replicas=replicas) == 0
    until("the nodes witness each other", lambda: all((data(node) / "history/checkpoint").exists() for node in cluster.nodes))
    holders = cluster.nodes if replicas == 3 else [cluster.leader("t", 0)]
    journals = [next(data(node).glob("journal/*.journal")) for node in holders]
    for value in VALUES[:6]:
        write(cluster.address, [value])
        until("all replicas have the record", lambda: all(value in path.read_bytes() for path in journals))  # noqa: B023
    for node in holders:
        node.kill()
    for number, path in enumerate(journals):
        for value in (VALUES[number], VALUES[4]):
            flip(path, path.read_bytes().index(value))
    return holders


@pytest.mark.parametrize("replicas", [1, 3])
def test_a_recovery_keeps_the_records_after_the_damage_in_every_journal(new_cluster: Callable[..., Cluster], replicas: int) -> None:
    cluster = new_cluster()
    holders = damage_journals(cluster, replicas)
    for node in holders:
        node.launch()
    assert holders[0].says("martlet cluster recover --execute")
    assert "recovered" in holders[0].martlet("cluster", "recover", "--execute", bootstrap=cluster.address)
    wait_for_healthy_status(holders[0])
    write(cluster.address, [b"late"])
    expect(cluster.address, [*VALUES[0 if replicas == 3 else 1 : 4], VALUES[5], b"late"])
    assert any("partition t-0: no journal has offsets 4 to 4" in node.log.read_text() for node in holders)


def test_each_command_names_the_next_step_of_a_recovery_during_an_upgrade(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster(start=False)
    _, second, old = cluster.nodes
    old.program = unpack_last_program(tmp_path)
    cluster.start()
    assert "everything has a leader" in second.martlet("cluster", "recover", "--execute")
    damage_journals(cluster, 3)

    def failure(*words: str) -> str:
        return second.martlet("cluster", *words, bootstrap=cluster.address, status=1)

    for node in cluster.nodes[:2]:
        node.launch()
    assert "Start all nodes" in failure("recover", "--execute")
    old.launch()
    assert all(node.says("has the most complete copy") for node in cluster.nodes)
    for node in cluster.nodes:
        until("the node accepts the operator", lambda: "has the most complete copy" in node.martlet("cluster", "recover", status=None))
    assert "martlet cluster recover --execute" in failure("status").splitlines()[-1]
    assert "recovered" in second.martlet("cluster", "recover", "--execute", bootstrap=cluster.address)
    wait_for_healthy_status(second)
    write(cluster.address, [b"late"])
    expect(cluster.address, [*VALUES[:4], VALUES[5], b"late"])


@pytest.mark.parametrize("name", ["lock", "replay.crashes"])
def test_the_files_of_the_process_need_no_backup(new_node: NewNode, name: str) -> None:
    """These rows of the table are not on a simulated disk. Nodes do not share the files, so one node stands for a cluster."""
    node = new_node()
    fill(node)
    path = data(node) / name
    # A note of one crash, and a part of a second.
    notes = struct.pack("=4Q", 4096, 1, 30, 1) + b"torn"
    for fault in ("missing", "flipped bit", "bad block", "cannot be opened"):
        node.kill()
        node.environment.clear()
        path.write_bytes(notes)
        if fault == "flipped bit":
            flip(path, 23)
        elif fault == "bad block":
            break_block(node, path, 0)
        else:
            path.unlink()
        if fault == "cannot be opened":
            # Permissions do not stop root.
            path.mkdir()
            if name == "lock":
                node.launch()
                expect_stop(node, "lock")
                path.rmdir()
        node.start()
        expect(node.address, VALUES)
        wait_for_healthy_status(node)
    assert name == "lock" or node.says("cannot record which entry crashes it")


def test_a_cluster_repairs_journals_and_identities_and_names_the_node_that_rebuilds_a_manifest(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    first, second, third = cluster.nodes
    fill(first, replicas=3)
    until("the nodes witness each other", lambda: all((data(node) / "history/checkpoint").exists() for node in cluster.nodes))
    [journal] = data(first).glob("journal/*.journal")
    until("the node has the records", lambda: VALUES[10] in journal.read_bytes())
    first.kill()
    break_block(first, journal, journal.read_bytes().index(VALUES[10]))
    first.launch()
    expect_stop(first, "If the disk recovers, start the node again")
    start_with_consent(first)
    assert first.says("the disk cannot read a block") and first.says("vote again")
    first.environment.clear()
    wait_for_healthy_status(first)

    for node in cluster.nodes:
        assert node.stop() == 0
    identities = {path: path.read_bytes() for node in cluster.nodes for path in (data(node) / "cluster", data(node) / "identity")}
    for node in cluster.nodes:
        flip(data(node) / "cluster", len(identities[data(node) / "cluster"]) - 2)
        (data(node) / "identity").unlink()
        next(data(node).glob("partitions/*/manifest")).unlink()
    next(data(first).glob("partitions/*/*.log")).unlink()
    for node in cluster.nodes:
        node.launch()
    for node in cluster.nodes:
        node.wait_ready()
    assert {path: path.read_bytes() for path in identities} == identities

    advice = r"data directory of node (\d), which has the most records"
    named = until("the verdict names a node", lambda: re.search(advice, first.martlet("cluster", "status", status=None)), pause=0.2)
    builder = cluster.nodes[int(named[1]) - 1]
    assert builder in (second, third) and builder.stop() == 0
    start_with_consent(builder)
    wait_for_healthy_status(first)
    write(cluster.address, [b"late"])
    expect(cluster.address, [*VALUES, b"late"])


def test_a_read_error_that_passes_costs_a_sole_replica_nothing(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    fill(cluster.nodes[0])
    owner = cluster.leader("t", 0)
    until("the nodes witness each other", (data(owner) / "history/checkpoint").exists)
    owner.kill()
    [journal] = data(owner).glob("journal/*.journal")
    break_block(owner, journal, journal.read_bytes().index(VALUES[10]))
    owner.launch()
    expect_stop(owner, "If the disk recovers, start the node again")
    owner.environment.clear()
    owner.start()
    expect(cluster.address, VALUES)


@pytest.mark.parametrize("remedy", ["copy the files", "give up the records"])
def test_no_manifest_is_rebuilt_while_a_lagging_replica_has_more_records(new_cluster: Callable[..., Cluster], remedy: str) -> None:
    cluster = new_cluster()
    first, second, lagging = cluster.nodes
    fill(first, replicas=3)
    until("the last node has the records", lambda: any(VALUES[-1] in log.read_bytes() for log in data(lagging).glob("partitions/*/*.log")))
    assert lagging.stop() == 0
    write(first.address, [b"missed"])
    for node in (first, second):
        assert node.stop() == 0
        shutil.rmtree(next(data(node).glob("partitions/*")))
    [directory] = data(lagging).glob("partitions/*")
    for node in cluster.nodes:
        node.launch()
    for node in cluster.nodes:
        node.wait_ready()

    def advised(pattern: str) -> Node:
        found = until(pattern, lambda: re.search(pattern, lagging.martlet("cluster", "status", status=None)), pause=0.3)
        return cluster.nodes[int(found[1]) - 1]

    stopped = advised(r"node 3 has the most records but lacks the last entries: stop node (\d)")
    if remedy == "give up the records":
        stopped = lagging
    assert stopped.stop() == 0
    if stopped is lagging:
        directory.rename(lagging.directory / "given-up")
    else:
        target = data(stopped) / "partitions" / directory.name
        target.mkdir(exist_ok=True)
        for log in directory.glob("*.log"):
            shutil.copy(log, target)
    stopped.start()
    builder = advised(r"data directory of node (\d), which has the most records")
    assert builder.stop() == 0
    start_with_consent(builder)
    wait_for_healthy_status(first)
    write(cluster.address, [b"late"])
    expect(cluster.address, [b"late"] if stopped is lagging else [*VALUES, b"late"])


def test_a_rebuild_keeps_the_damaged_file_and_serves_its_other_batches(new_node: NewNode) -> None:
    node = new_node()
    fill(node)
    assert node.stop() == 0
    [segment] = data(node).glob("partitions/*/*.log")
    second_batch = 12 + struct.unpack_from(">i", segment.read_bytes(), 8)[0]
    flip(segment, second_batch + 16)
    before = segment.read_bytes()
    (segment.parent / "manifest").unlink()
    start_with_consent(node)
    assert node.says(f"kept as partitions/{segment.parent.name}/{segment.name}.damaged") and node.stop() == 0
    node.start()
    write(node.address, [b"late"])
    expect(node.address, [VALUES[0], *VALUES[2:], b"late"])
    assert segment.with_name(segment.name + ".damaged").read_bytes() == before


def test_a_single_node_gets_a_segment_and_its_metadata_from_a_backup(new_node: NewNode) -> None:
    node = new_node()
    fill(node)
    assert node.stop() == 0
    backup = shutil.copytree(data(node), node.directory / "backup")
    [segment] = data(node).glob("partitions/*/*.log")
    segment.unlink()
    node.start()
    until("the verdict names the remedy", lambda: "restore the file from a backup" in node.martlet("cluster", "status", status=None), pause=0.2)
    shutil.copy(backup / segment.relative_to(data(node)), segment)
    wait_for_healthy_status(node)
    expect(node.address, VALUES)

    assert node.stop() == 0
    flip(data(node) / "metadata/checkpoint", 30)
    node.launch()
    expect_stop(node, "restore a backup")
    shutil.rmtree(data(node))
    backup.rename(data(node))
    subprocess.run([binary(), "cluster", "recover", "--execute", "--restored", data(node)], check=True, timeout=DEADLINE)
    node.start()
    expect(node.address, VALUES)

    assert node.stop() == 0
    flip(data(node) / "restored", 0)
    node.launch()
    expect_stop(node, "delete it if the node has served clients")
    (data(node) / "restored").unlink()
    node.start()
    expect(node.address, VALUES)


def test_unwritable_files_take_a_replica_offline_or_name_their_remedy(new_node: NewNode) -> None:
    """An immutable file stops root too."""
    node = new_node({"limits.journal.uncheckpointed-bytes-max": "64KiB"}, start=False)
    with on_loop_device(node, "ext4"):
        node.start()
        fill(node)
        [directory] = data(node).glob("partitions/*")
        subprocess.run(["chattr", "+i", directory], check=True)
        with Wire(node.host, node.port) as wire:
            assert wire.produce("t", 0, batch([b"acknowledged"]))[0] == 0
            assert wire.create_topic("other") == 0
            for _ in range(20):
                assert wire.produce("other", 0, batch([bytes(10_000)]))[0] == 0
            until("the replica is offline", lambda: "replica_offline" in {kind for kind, _ in problems(node)}, pause=0.2)
            assert wire.produce("t", 0, batch([b"rejected"]))[0] != 0
        subprocess.run(["chattr", "-i", directory], check=True)
        wait_for_healthy_status(node)

        node.kill()
        journal = max(data(node).glob("journal/0*.journal"))
        subprocess.run(["chattr", "+i", journal], check=True)
        node.launch()
        expect_stop(node, "[unusable_file]")
        subprocess.run(["chattr", "-i", journal], check=True)
        node.start()
        expect(node.address, [*VALUES, b"acknowledged"])


def test_a_node_stops_when_its_data_directory_is_removed(new_node: NewNode) -> None:
    node = new_node()
    fill(node)
    shutil.rmtree(data(node))
    expect_stop(node, "[data_removed]")


def test_an_idle_node_stops_when_its_file_system_fails(new_node: NewNode) -> None:
    node = new_node(start=False)
    with on_loop_device(node, "ext4") as disk:
        node.start()
        fill(node)
        disk.cut_power()
        expect_stop(node, "[unusable_file]")
        disk.restore_power()
        node.start()
        expect(node.address, VALUES)

"""A replica that cannot be opened, or cannot apply an entry, costs only itself. The tests follow the remedies of the verdict."""

import os
import pathlib
import shutil
import signal
import struct
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import crc32c
import pytest

from adapters import offsets
from adapters.confluent import Confluent
from adapters.java import Java
from harness.cluster import Cluster
from harness.health import commits, problems, status, wait_for_healthy_status
from harness.majority import lose_disk
from harness.node import Node
from harness.records import Record
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=45)

VALUES = [b"first value", b"second value", b"third value"]


def write(address: str, topic: str, values: list[bytes]) -> None:
    for value in values:
        offsets(Confluent(address).produce(topic, 0, [Record(value)], idempotent=True))


def create(node: Node, topic: str, values: list[bytes], replicas: int = 1) -> None:
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic(topic, replicas=replicas) == 0
    write(node.address, topic, values)


def expect(address: str, topic: str, values: list[bytes]) -> None:
    for client in (Java(address), Confluent(address)):
        assert [record.value for record in client.consume(topic, 0, 0, len(values))] == values, client.name


def expect_offline(node: Node, name: str) -> None:
    until(f"the verdict names {name}", lambda: name in node.martlet("cluster", "status", status=None) and offline_nodes(node), pause=0.2)


def offline_nodes(node: Node) -> set[int | None]:
    return {number for kind, number in problems(node) if kind == "replica_offline"}


def is_in_service(node: Node) -> bool:
    try:
        urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/ready?in-sync", timeout=DEADLINE).close()
    except OSError:
        return False
    return True


def restart_with_consent(node: Node) -> None:
    assert node.stop() == 0
    node.arguments.append("--accept-data-loss")
    node.start()
    node.arguments.pop()


def journal(node: Node) -> pathlib.Path:
    return min((node.directory / "data/journal").glob("*1*"))


def plant_entry(node: Node, text: bytes) -> None:
    """Stands in for a bug: zeroes the first 8 bytes of the entry with this text, and renews the checksum of the journal's record."""
    data = bytearray(journal(node).read_bytes())
    found = data.index(text)
    flush = data.rindex(b"MJL1", 0, found)
    record = flush + 64
    while record + (length := struct.unpack_from("<I", data, record + 4)[0]) < found:
        record += (length + 7) // 8 * 8
    [count] = struct.unpack_from("<I", data, record + 12)
    payload = record + 32 + 16 * count
    for number in range(count):
        [size] = struct.unpack_from("<I", data, record + 40 + 16 * number)
        if payload <= found < payload + size:
            data[payload : payload + 8] = bytes(8)
        payload += size
    checked = data[flush + 32 : flush + 40] + struct.pack("<QQ", 1, record) + data[record + 4 : record + length]
    struct.pack_into("<I", data, record, crc32c.crc32c(checked))
    journal(node).write_bytes(data)


def crash_and_plant_entries(cluster: Cluster, texts: list[bytes]) -> None:
    until("all nodes have the entries", lambda: all(text in journal(node).read_bytes() for node in cluster.nodes for text in texts))
    for node in cluster.nodes:
        cluster.pause(node)
    for node in cluster.nodes:
        node.kill()
        for text in texts:
            plant_entry(node, text)


def expect_halts(nodes: list[Node], *names: str) -> None:
    for node in nodes:
        for name in names:
            assert node.says(f"the replica of {name}")


@pytest.mark.parametrize("remedy", ["rebuild", "rebuild without files", "delete"])
def test_a_lost_manifest_costs_only_its_partition(new_node: Callable[..., Node], remedy: str) -> None:
    node = new_node()
    create(node, "scratch", VALUES)
    [directory] = (node.directory / "data/partitions").iterdir()
    create(node, "payments", [b"payment"])
    with Wire(node.host, node.port) as wire:
        assert wire.commit("readers", "scratch", {0: len(VALUES)}) == [0]
    assert node.stop() == 0
    with (directory / "manifest").open("r+b") as manifest:
        manifest.seek(30)
        manifest.write(b"\xa5")
    before = {path: path.read_bytes() for path in directory.iterdir()}

    node.start()
    expect_offline(node, "partition scratch-0")
    expect(node.address, "payments", [b"payment"])
    assert {path: path.read_bytes() for path in directory.iterdir()} == before

    if remedy == "delete":
        node.martlet("topics", "delete", "scratch")
        until("the files are gone", lambda: not directory.exists())
    else:
        if remedy == "rebuild without files":
            shutil.rmtree(directory)
        restart_with_consent(node)
        write(node.address, "scratch", [b"late"])
        if remedy == "rebuild":
            expect(node.address, "scratch", [*VALUES, b"late"])
        else:
            node.martlet("groups", "reset-offsets", "readers", "--topic", "scratch", "--to-earliest", "--execute")
        assert "late" in node.martlet("consume", "scratch", "--group", "readers")
    wait_for_healthy_status(node)


def test_a_replica_that_cannot_be_opened_is_copied_once_it_is_moved_away(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster()
    create(cluster.nodes[0], "t", VALUES, replicas=3)
    node = cluster.leader("t", 0)
    assert node.stop() == 0
    [segment] = node.directory.glob("data/partitions/*/*.log")
    segment.unlink()
    segment.mkdir()
    node.start()
    expect_offline(node, "partition t-0")
    write(cluster.address, "t", [b"late"])

    assert node.stop() == 0
    shutil.move(segment.parent, tmp_path / "aside")
    node.start()
    wait_for_healthy_status(node)
    until("the node leads again", lambda: cluster.leader("t", 0) is node)
    expect(cluster.address, "t", [*VALUES, b"late"])


@pytest.mark.parametrize("is_third_late", [False, True], ids=["together", "one node late"])
def test_entries_that_no_replica_can_apply_are_skipped_with_consent(new_cluster: Callable[..., Cluster], is_third_late: bool) -> None:
    cluster = new_cluster()
    first = cluster.nodes[0]
    create(first, "payments", [b"payment"], replicas=3)
    create(first, "scratch", VALUES, replicas=3)
    assert commits(cluster, "unlucky-group", "payments")
    crash_and_plant_entries(cluster, [VALUES[1], b"unlucky-group"])
    names = ("partition scratch-0 is offline", "coordinator shard")
    *early, third = cluster.nodes
    for node in early:
        node.launch()
    if is_third_late:
        # It misses their elections, so its logs are shorter, and it does not know that the entries are committed.
        expect_halts(early, *names)
    third.launch()
    expect_halts(cluster.nodes, *names)
    for node in cluster.nodes:
        until("the node stays in service", lambda: is_in_service(node))
    until("the verdict names all nodes", lambda: offline_nodes(first) == {1, 2, 3})
    write(cluster.address, "payments", [b"next"])
    expect(cluster.address, "payments", [b"payment", b"next"])

    for node in cluster.nodes:
        restart_with_consent(node)
    wait_for_healthy_status(first)
    write(cluster.address, "scratch", [b"late"])
    expect(cluster.address, "scratch", [VALUES[0], VALUES[2], b"late"])
    assert commits(cluster, "unlucky-group", "payments")


def test_an_offline_shard_does_not_hide_the_other_groups_from_a_recovery(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config={"limits.groups.shards": 2})
    create(cluster.nodes[0], "mail", VALUES)
    victim = cluster.leader("mail", 0)
    first = next(node for node in cluster.nodes if node is not victim)
    commit = ("--topic", "mail", "--to-latest", "--create", "--execute")
    first.martlet("groups", "reset-offsets", "readers-1", *commit)
    lose_disk(victim)
    victim.start()
    assert victim.says("no leader can be elected for mail-0")
    create(first, "payments", [b"payment"], replicas=3)
    until("the node has its shards again", lambda: status(first)["shardsLacking"] == 0)
    assert commits(cluster, "readers-2", "payments"), "this group is in the other shard"
    crash_and_plant_entries(cluster, [b"readers-2"])
    for node in cluster.nodes:
        node.launch()
    for node in cluster.nodes:
        until("the node stays in service", lambda: is_in_service(node))
    until("the verdict names all nodes", lambda: offline_nodes(first) == {1, 2, 3})
    until("the shard has an outage", lambda: "[no_coordinator]" in first.martlet("cluster", "status", status=None))

    # Both commands wait for the shard until their timeout.
    with ThreadPoolExecutor(1) as pool:
        listed = pool.submit(first.martlet, "groups", "list", status=1)
        said = first.martlet("cluster", "recover", "--topic", "mail", "--execute", "--accept-loss", status=1)
    assert "group readers-1: its committed offsets" in said and "run this command again" in said, said
    assert "readers-1" in listed.result() and "the list is incomplete" in listed.result()


@pytest.mark.parametrize("remedy", ["try again", "skip"])
def test_an_entry_that_crashes_the_process_does_so_only_twice(new_node: Callable[..., Node], remedy: str) -> None:
    """strace stands in for a bug: it raises SIGILL, as Swift's checks do, in the thread that appends to the segment."""
    node = new_node()
    create(node, "scratch", VALUES[:1])
    [segment] = node.directory.glob("data/partitions/*/*.log")
    create(node, "payments", [b"payment"])
    assert node.stop() == 0
    node.start()
    write(node.address, "scratch", VALUES[1:])
    node.kill()

    node.wrapper = ["strace", "-D", "-f", "-o", os.devnull, "-P", str(segment), "-e", "inject=pwrite64,pwritev:signal=ILL"]
    node.environment = {"SWIFT_BACKTRACE": "enable=no"}
    for _ in range(2):
        node.launch()
        until("the node crashes", lambda: not node.alive)
        assert node.stop() == -signal.SIGILL
    node.wrapper = []
    node.start()
    expect_offline(node, "replay.crashes")
    expect(node.address, "payments", [b"payment"])

    if remedy == "skip":
        restart_with_consent(node)
    else:
        (node.directory / "data/replay.crashes").unlink()
        assert node.stop() == 0
        node.start()
    expect(node.address, "scratch", [VALUES[0], VALUES[2]] if remedy == "skip" else VALUES)
    wait_for_healthy_status(node)

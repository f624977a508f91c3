"""Large appends are written once, to their segments. Kills lose none of them, and damage to that only copy is repaired or reported."""

import pathlib
import shutil
import subprocess
from collections.abc import Callable

import pytest

from adapters import offsets
from adapters.confluent import Confluent
from adapters.java import Java
from harness.admin import Metrics
from harness.cluster import Cluster
from harness.durability import finish, start_loads, wait_for_progress
from harness.load import ConfluentLoad, JavaLoad
from harness.node import Node, binary
from harness.records import Record
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=40)

VALUES = [b"small", *(f"large-{number}".encode() + b"x" * 200_000 for number in range(4))]


def has_links(node: Node) -> bool:
    return any((node.directory / "data/journal.links").glob("*"))


def fill(target: Cluster | Node, replicas: int) -> None:
    """The first record creates the segment, so the others can bypass the journal."""
    with Wire(target.host, target.port) as wire:
        assert wire.create_topic("t", 1, replicas=replicas) == 0
    for value in VALUES:
        offsets(Confluent(target.address).produce("t", 0, [Record(value)], idempotent=True))


def segment(node: Node) -> pathlib.Path:
    [path] = (node.directory / "data/partitions").glob("*/*.log")
    return path


def damage(node: Node, value: bytes) -> None:
    with segment(node).open("r+b") as file:
        file.seek(file.read().index(value))
        file.write(b"L")


def expect(target: Cluster | Node, values: list[bytes]) -> None:
    for client in (Java(target.address), Confluent(target.address)):
        assert [record.value for record in client.consume("t", 0, 0, len(values))] == values, client.name


@pytest.mark.parametrize(("nodes", "cores"), [(3, 2), (6, 8)])
def test_no_kill_loses_a_record_that_has_bypassed_the_journal(new_cluster: Callable[..., Cluster], nodes: int, cores: int) -> None:
    """Every append counts as large. Segments roll, and checkpoints release the journal, several times a second."""
    limits = {"limits.journal.bypass-bytes-min": 1, "limits.journal.uncheckpointed-bytes-max": 100_000}
    cluster = new_cluster(nodes, config={**limits, "log.roll.ms": 300, "cores": cores})
    loads = start_loads(cluster, [ConfluentLoad, JavaLoad])
    for victims in [[cluster.leader("JavaLoad", 0)], cluster.nodes]:
        until("the nodes have references", lambda: all(has_links(node) for node in cluster.nodes))
        for node in victims:
            node.kill()
        for node in victims:
            node.launch()
        cluster.wait_healthy()
        wait_for_progress(loads)
    finish(cluster, loads)
    assert not any(node.says("has lost data", timeout=0) for node in cluster.nodes)


def test_a_killed_node_copies_a_damaged_record_from_the_others(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    until("the nodes witness each other", lambda: all((node.directory / "data/history/checkpoint").exists() for node in cluster.nodes))
    fill(cluster, replicas=3)
    victim = cluster.leader("t", 0)
    assert Metrics(victim).sum("martlet_journal_written_bytes_total") < 200_000
    victim.kill()
    damage(victim, VALUES[2])
    victim.start()
    assert victim.says("has lost data that it acknowledged") and victim.says("vote again")
    until("the node has the records", lambda: all(value in segment(victim).read_bytes() for value in VALUES))
    expect(cluster, VALUES)


def test_a_killed_node_whose_links_were_removed_loses_nothing(new_node: Callable[..., Node]) -> None:
    node = new_node()
    fill(node, replicas=1)
    node.kill()
    shutil.rmtree(node.directory / "data/journal.links")
    node.start()
    expect(node, VALUES)


def test_a_single_node_needs_consent_to_serve_a_partition_without_a_damaged_record(new_node: Callable[..., Node]) -> None:
    node = new_node()
    fill(node, replicas=1)
    node.kill()
    for path in ("data", "data/journal"):
        assert "of partitions/" in subprocess.check_output([binary(), "dump", "journal", node.directory / path], text=True)
    damage(node, VALUES[3])
    before = segment(node).read_bytes()
    node.start()
    assert node.says("partition t-0 is offline") and node.says("--accept-data-loss") and node.stop() == 0
    assert segment(node).read_bytes() == before

    node.arguments.append("--accept-data-loss")
    node.start()
    offsets(Confluent(node.address).produce("t", 0, [Record(b"late")], idempotent=True))
    assert node.says("vote again") and node.stop() == 0
    node.arguments.pop()
    node.start()
    expect(node, [*VALUES[:3], *VALUES[4:], b"late"])

"""Nodes that start at other peer addresses than their registered ones, in a cluster whose nodes list only the first in `peers`."""

import subprocess
from collections.abc import Callable

import pytest

from harness import health
from harness.cluster import Cluster
from harness.node import Node, free_ports
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=40)

NewCluster = Callable[..., Cluster]
DISTRUST = "It may be a copy, so it does not dial the registered addresses"


def list_only_the_first(cluster: Cluster) -> None:
    addresses = cluster.peers.split(",")
    for number, node in enumerate(cluster.nodes, 1):
        node.arguments = ["--node-id", str(number), "--peers", addresses[0], "--peer-listen", addresses[number - 1].partition("@")[2]]


def grown_cluster(new_cluster: NewCluster) -> Cluster:
    cluster = new_cluster(start=False)
    list_only_the_first(cluster)
    cluster.start()
    cluster.nodes[0].martlet("topics", "create", "orders", "--partitions", "1", "--replication-factor", "3")
    cluster.nodes[0].martlet("produce", "orders", "--value", "first")
    cluster.wait_healthy()
    return cluster


def values(node: Node) -> list[str]:
    return [line for line in node.martlet("consume", "orders").splitlines() if " " not in line]


def snapshot(original: Cluster, copies: list[Node]) -> None:
    for node in original.nodes:
        original.pause(node)
    for node, copy in zip(original.nodes, copies, strict=False):
        subprocess.run(["cp", "-a", node.directory / "data", copy.directory], check=True, timeout=DEADLINE)
        # A snapshot of a volume keeps the identity of its files.
        (copy.directory / "data/fingerprint").unlink()
    for node in original.nodes:
        original.resume(node)


@pytest.mark.parametrize("has_three_voters", [True, False])
def test_one_backup_and_two_empty_nodes_retire_no_node_of_the_original(new_cluster: NewCluster, has_three_voters: bool) -> None:
    """In the first seconds, the first node is the only voter. Its copy then needs no recovery to admit the empty nodes."""
    original, drill = grown_cluster(new_cluster), new_cluster(start=False)
    if has_three_voters:
        health.wait_for_healthy_status(original.nodes[0], "--may-stop", "any")
    list_only_the_first(drill)
    snapshot(original, drill.nodes[:1])
    for copy in drill.nodes:
        copy.launch()
    until("the drill recovers", lambda: health.run(drill.nodes[0], "cluster", "recover", "--execute").returncode == 0, pause=0.5)
    drill.start()
    drill.nodes[2].martlet("produce", "orders", "--value", "drill")
    original.nodes[2].martlet("produce", "orders", "--value", "real")
    assert [values(node) for node in original.nodes] == [["first", "real"]] * 3
    assert [values(node) for node in drill.nodes] == [["first", "drill"]] * 3


def test_a_snapshot_at_other_addresses_never_connects_to_the_original(new_cluster: NewCluster) -> None:
    original, drill = grown_cluster(new_cluster), new_cluster(start=False)
    list_only_the_first(drill)
    snapshot(original, drill.nodes)

    # While the third copy is missing, its registered address is the original's.
    for _ in range(2):
        for copy in drill.nodes[:2]:
            copy.stop()
            copy.launch()
        drill.nodes[1].wait_ready()
        drill.nodes[1].martlet("produce", "orders", "--value", "drill")
    assert all(copy.says(DISTRUST) for copy in drill.nodes[:2])
    drill.start()
    original.wait_healthy()
    original.nodes[2].martlet("produce", "orders", "--value", "real")
    assert [values(node) for node in original.nodes] == [["first", "real"]] * 3
    assert [values(node) for node in drill.nodes] == [["first", "drill", "drill"]] * 3
    assert not any(node.says("has lost data", timeout=0) for node in original.nodes + drill.nodes)


def test_a_single_node_moves_to_a_new_address(new_cluster: NewCluster) -> None:
    cluster = grown_cluster(new_cluster)
    first, second, third = cluster.nodes
    second.stop()
    second.arguments[-1] = f"127.0.0.1:{free_ports(1)[0]}"
    cluster.start()
    assert not second.says(DISTRUST, timeout=0)

    # The first node lists no other, so it needs the remedy.
    first.stop()
    address = f"127.0.0.1:{free_ports(1)[0]}"
    first.arguments = ["--node-id", "1", "--peers", f"1@{address}"]
    first.launch()
    assert first.says("If only this node has moved, add a running node to its peers")
    first.kill()
    first.arguments[-1] += f",3@{third.arguments[-1]}"
    cluster.start()
    assert values(first) == ["first"] and not (first.directory / "data/former-addresses").exists()

"""A cluster of the last release gets this version by a rolling upgrade, and can go back, while clients continue."""

import contextlib
import json
import pathlib
import re
import shutil
import signal
from collections.abc import Callable

import pytest

from harness.cluster import Cluster
from harness.durability import finish, start_loads, wait_for_progress
from harness.load import ConfluentLoad, JavaLoad
from harness.members import Group
from harness.node import Node
from harness.released import LAST, unpack_last_program
from harness.transactional import TransactionalLoad
from harness.upgrading import Upgrade
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=90)


class Commits:
    """A group whose members commit without end: no acknowledged commit is lost or goes back."""

    def __init__(self, cluster: Cluster, group: Group):
        self.cluster, self.group, self.members = cluster, group, group.working(2)
        self.seen: dict[int, int] = {}

    def check(self) -> None:
        """Members go on; what was acknowledged before is there."""
        before = [len(member.all("ack")) for member in self.members]
        acknowledged: dict[int, int] = {}
        for member in self.members:
            for event in member.all("ack"):
                for partition, offset in event["offsets"].items():
                    acknowledged[int(partition)] = max(offset, acknowledged.get(int(partition), 0))
        self.group.wait_for("committing", lambda: all(len(m.all("ack")) > b for m, b in zip(self.members, before)))
        there = self.cluster.committed(self.group.name, self.group.topic, list(range(self.group.partitions)))
        lost = {p: (o, there[p]) for p, o in acknowledged.items() if there[p] < o or there[p] < self.seen.get(p, 0)}
        assert not lost, f"commits lost or gone back (acknowledged, there): {lost}"
        self.seen = there


def supported_feature_level(node: Node) -> int:
    """The highest feature level that all nodes of its cluster support."""
    status = json.loads(node.martlet("cluster", "status", "--output", "json", status=None))
    return min(each["knowsFeatureLevel"] for each in status["nodes"])


def feature_level(node: Node) -> int:
    return json.loads(node.martlet("cluster", "status", "--output", "json", status=None))["featureLevel"]


def start_released(new_cluster: Callable[..., Cluster], program: str) -> Cluster:
    cluster = new_cluster(start=False)
    for node in cluster.nodes:
        node.program = program
    cluster.start()
    return cluster


def test_a_cluster_is_upgraded_node_by_node_and_back_while_clients_go_on(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    old, level = unpack_last_program(tmp_path), LAST.feature_level
    # From the program, so that this test needs no change when a feature level is added.
    probe = new_cluster(1)
    newest_level = supported_feature_level(probe.nodes[0])
    probe.end()
    assert newest_level >= level

    cluster = start_released(new_cluster, old)
    first = cluster.nodes[0]
    upgrade = Upgrade(cluster)
    libraries = {"confluent": ConfluentLoad, "java": JavaLoad}
    loads = start_loads(cluster, list(libraries.values()), rate=100)
    with contextlib.ExitStack() as stack:
        groups = [Commits(cluster, stack.enter_context(Group(cluster, library, partitions=4, commit="count", every=0.05))) for library in libraries]
        members = [member for commits in groups for member in commits.members]
        generations = [member.generation() for member in members]
        transactions = stack.enter_context(contextlib.closing(TransactionalLoad(cluster)))

        def change(program: str | None, *flags: str, emptied: Node | None = None) -> str:
            """Restarts each node with another program. The emptied node loses its data and gets snapshots from the others."""

            def replace(node: Node) -> None:
                wait_for_progress(loads)
                transactions.wait_for_progress()
                assert node.stop() == 0
                if node is emptied:
                    shutil.rmtree(node.directory / "data")
                node.program = program
                node.launch()

            transactions.open_long_transactions()
            said = upgrade.run(*flags, how=replace)
            assert upgrade.asked == [1, 2, 3]
            transactions.end_long_transactions()
            transactions.wait_for_progress()
            for commits in groups:
                commits.check()
            return said

        # Until the level rises, each node can go back: with what this version wrote, or with snapshots that it sends.
        said = change(None)
        assert "all nodes run " in said and "as before" not in said and feature_level(first) == level, said
        if newest_level > level:
            assert f"it rises to {newest_level} at " in said and f"it rises to {newest_level} at " in first.martlet("cluster", "status", status=None), said
        said = change(old, emptied=first)
        assert f"all nodes run {LAST.name}" in said and f"the feature level is {level}\n" in said, said
        outcome = f"has risen from {level} to {newest_level}" if newest_level > level else f"is {level}, the highest"
        assert f"the feature level {outcome}" in change(None, "--finalize")
        wait_for_progress(loads)
        for member in members:
            assert not member.all("refused", "error", "lost"), member.library
            print(f"{member.library}: {len(member.all('ack'))} commits, the slowest in {max(e['took'] for e in member.all('ack')):.2f} s")
        assert [member.generation() for member in members] == generations
        transactions.finish()
        print(f"transactions: {transactions.counts}, none failed")
    finish(cluster, loads)
    print({load.name: load.sent for load in loads})


def test_a_node_that_keeps_the_last_release_fails_the_upgrade_until_the_remedy_is_run(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = start_released(new_cluster, unpack_last_program(tmp_path))
    first, second, third = cluster.nodes
    upgrade = Upgrade(cluster)
    first.program = second.program = None
    assert "because no node supports" in first.martlet("cluster", "upgrade", "--finalize", status=1)
    said = upgrade.run("--finalize", status=1)
    assert upgrade.asked == [1, 2, 3] and "the upgrade is incomplete: node 3 " in said and re.search(rf"release {LAST.name}\S* runs on node 3", said), said
    assert "these nodes do not support" in first.martlet("cluster", "upgrade", "--finalize", status=1)
    assert feature_level(first) == LAST.feature_level

    third.program = None
    [flags] = re.findall(r"(?m)repeat the command with (.+)$", said)
    assert "all nodes run " in upgrade.run(*flags.split()) and upgrade.asked == [3]
    assert "would rise" in first.martlet("cluster", "upgrade", "--finalize", "--dry-run") and feature_level(first) == LAST.feature_level
    assert "has risen" in first.martlet("cluster", "upgrade", "--finalize")
    until("the node has the new level", lambda: feature_level(third) == supported_feature_level(third) > LAST.feature_level)


def test_a_node_cannot_hold_a_level_below_that_of_the_last_release(new_node: Callable[..., Node]) -> None:
    node = new_node({"feature-level-max": LAST.feature_level - 1}, start=False)
    node.launch()
    assert node.process.wait(DEADLINE) > 0
    said = node.log.read_text()
    assert "feature-level-max" in said and f"{LAST.feature_level} or more" in said and f"roll through release {LAST.name}" in said, said
    assert not (node.directory / "data").exists()


def test_a_majority_of_new_nodes_changes_nothing_beside_a_node_of_a_lower_level(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    old, held = unpack_last_program(tmp_path), {"MARTLET_FEATURE_LEVEL_MAX": str(LAST.feature_level - 1)}
    cluster = new_cluster(start=False)
    first, *others = cluster.nodes

    def relaunch(nodes: list[Node], program: str | None, environment: dict[str, str]) -> None:
        for node in nodes:
            assert node.stop() in (0, -signal.SIGTERM)  # A node that has not begun to serve ends at once.
        for node in nodes:
            node.program, node.environment = program, environment
            node.launch()

    relaunch(cluster.nodes, old, held)
    cluster.wait_healthy()
    first.martlet("topics", "create", "orders")
    first.martlet("produce", "orders", stdin="before\n")

    relaunch(others, None, {})
    for node in others:
        assert node.says("nothing has changed, and this node serves nothing") and not node.answers(0.2)
    first.check_alive()
    relaunch(others, old, held)
    cluster.wait_healthy()
    assert feature_level(first) == LAST.feature_level - 1
    first.martlet("produce", "orders", stdin="between\n")

    assert "stop all nodes and start them with the new release" in others[0].log.read_text()
    relaunch(cluster.nodes, None, {})
    cluster.wait_healthy()
    assert feature_level(first) >= LAST.feature_level
    assert first.martlet("consume", "orders", "--from", "earliest", "--max", "2").split() == ["before", "between"]

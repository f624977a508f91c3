"""Whoever runs the released version can go on with this one: with its data, its clients, its scripts, and node by node."""

import contextlib
import shutil
import time

import pytest

from harness import released
from harness.cluster import Cluster
from harness.load import ConfluentLoad, JavaLoad, KafkaPythonLoad
from harness.members import Group
from harness.node import Node
from harness.upgrading import Upgrade
from test_cluster import finish, start_loads
from test_kill import wait_for_progress

pytestmark = pytest.mark.skipif(not released.FOLDER.is_dir(), reason=f"no released version at {released.FOLDER}")


def test_everything_that_users_write_against_the_release_is_there():
    assert not released.missing_surface()


@pytest.mark.timeout(240)
def test_the_data_of_a_released_node_opens_whole(new_node, tmp_path):
    released.unpack_data("one-node", tmp_path)
    node = new_node(start=False)
    shutil.move(tmp_path / "one", node.directory / "data")
    node.start()
    assert not released.differing_data(node.address, "one-node")
    # And again from what this version has made of it.
    assert node.stop() == 0
    node.start()
    assert not released.differing_data(node.address, "one-node")


@pytest.mark.timeout(240)
def test_the_data_of_released_nodes_opens_whole(new_cluster, tmp_path):
    released.unpack_data("three-nodes", tmp_path)
    cluster = new_cluster(start=False)
    for number, node in enumerate(cluster.nodes, 1):
        shutil.move(tmp_path / f"node-{number}", node.directory / "data")
    cluster.start()
    for node in cluster.nodes:
        assert not released.differing_data(node.address, "three-nodes")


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
        there = self.committed()
        lost = {p: (o, there[p]) for p, o in acknowledged.items() if there[p] < o or there[p] < self.seen.get(p, 0)}
        assert not lost, f"commits lost or gone back (acknowledged, there): {lost}"
        self.seen = there

    def committed(self, timeout: float = 20) -> dict[int, int]:
        """As the coordinator tells; it may move between the question who it is and the next."""
        end = time.monotonic() + timeout
        while True:
            try:
                return self.cluster.committed(self.group.name, self.group.topic, list(range(self.group.partitions)))
            except (AssertionError, OSError):
                if time.monotonic() > end:
                    raise
            time.sleep(0.1)


@pytest.mark.timeout(400)
def test_a_cluster_is_upgraded_node_by_node_and_back_while_clients_go_on(new_cluster, tmp_path):
    old = released.unpack_program(tmp_path)
    cluster = new_cluster(start=False)
    for node in cluster.nodes:
        node.program = old
    cluster.start()
    first, _, third = cluster.nodes
    upgrade = Upgrade(cluster)
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad, JavaLoad])
    with contextlib.ExitStack() as stack:
        groups = [
            Commits(cluster, stack.enter_context(Group(cluster, library, partitions=4, commit="count", every=0.05)))
            for library in ("confluent", "kafka-python", "java")
        ]
        members = [member for commits in groups for member in commits.members]
        generations = [member.generation() for member in members]

        def change(program: str | None, *, anew: Node | None = None) -> str:
            """All nodes go on with another program; one may have to get all that it has from the others."""

            def restart(node: Node) -> None:
                wait_for_progress(loads)
                assert node.stop() == 0
                if node is anew:
                    shutil.rmtree(node.directory / "data")
                node.program = program
                node.launch()

            said = upgrade.run(how=restart)
            assert upgrade.asked == [1, 2, 3]
            for commits in groups:
                commits.check()
            return said

        # While one node holds the level, each can go back: with what this version wrote, or with snapshots that it sends.
        third.environment = {"MARTLET_FEATURE_LEVEL_MAX": "1"}
        assert "the feature level is 1, as before" in change(None)
        assert "the feature level is 1, as before" in change(old, anew=first)
        third.environment = {}
        assert "the feature level has risen from 1" in change(None)
        for member in members:
            assert not member.all("refused", "error", "lost"), member.library
            print(f"{member.library}: {len(member.all('ack'))} commits, the slowest in {max(e['took'] for e in member.all('ack')):.2f} s")
        assert [member.generation() for member in members] == generations
    finish(cluster, loads)
    print({load.name: load.sent for load in loads})

"""Disks of a cluster's nodes: one that is full, one that is another's, and all that a dead node had."""

import json
import pathlib
import shutil
import subprocess
import time

import pytest
from confluent_kafka.admin import AdminClient

from harness.cluster import Cluster, reports_healthy
from harness.disk import SIZE_MB, produce, read_all
from harness.durability import create_topic, finish, start_loads, wait_for_progress
from harness.load import ConfluentLoad, KafkaPythonLoad
from harness.node import Node, binary
from harness.waiting import DEADLINE

pytestmark = pytest.mark.sleeps(seconds=150)


def leads_what_it_should(cluster: Cluster, topics: list[str]) -> bool:
    """Whether every partition is led by its first replica."""
    return all(p["leader"] == p["replicas"][0] for topic in topics for p in cluster.partitions(topic))


def test_the_replicas_of_a_dead_node_move_to_the_others(new_cluster):
    """And a node that comes back gets its leaderships back."""
    cluster = new_cluster()
    cluster.add()
    cluster.wait_healthy()
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad], partitions=4)
    back, dead = cluster.nodes[1], cluster.nodes[0]
    back.kill()
    wait_for_progress(loads)
    back.start()
    cluster.wait_healthy()
    end = time.monotonic() + DEADLINE
    while not leads_what_it_should(cluster, [load.topic for load in loads]):
        assert time.monotonic() < end, "leaderships do not come back"
        time.sleep(0.2)

    dead.kill()
    wait_for_progress(loads)
    command = [binary(), "cluster", "remove-node", "1", "--output", "json", "--bootstrap", back.address]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout) == {"node": 1, "state": "removed"}
    cluster.nodes.remove(dead)
    cluster.wait_healthy()
    for load in loads:
        assert all(1 not in p["replicas"] and len(p["replicas"]) == 3 for p in cluster.partitions(load.topic))
    wait_for_progress(loads)
    finish(cluster, loads)


def put(node: Node, data: pathlib.Path) -> None:
    """The node's data directory is a copy of another."""
    shutil.rmtree(node.directory / "data", ignore_errors=True)
    shutil.copytree(data, node.directory / "data")


def ends(node: Node, why: str, timeout: float = DEADLINE) -> None:
    """The node ends by itself, and says why."""
    node.launch()
    assert node.process.wait(timeout) != 0
    assert why in node.log_tail()
    node.stop()


def test_a_copied_or_foreign_disk_is_refused(new_cluster, tmp_path: pathlib.Path):
    cluster, foreign = new_cluster(), new_cluster()
    foreign.end()
    loads = start_loads(cluster, [ConfluentLoad])
    second, third = cluster.nodes[1:]
    for node in (second, third):
        node.kill()
        shutil.copytree(node.directory / "data", tmp_path / node.directory.name)
        node.start()
        cluster.wait_healthy()
    wait_for_progress(loads)
    time.sleep(1)

    third.kill()
    put(third, tmp_path / "node-2")
    ends(third, "the data directory belongs to node 2, but this is node 3")
    # Its own of some time ago: what it has acknowledged since is not there.
    put(third, tmp_path / "node-3")
    third.launch()
    assert third.says("this node has lost data that it acknowledged")
    third.kill()
    # Of the same node in another cluster. The others do not speak to it, and without them it lets no client in.
    put(third, foreign.nodes[2].directory / "data")
    third.launch()
    time.sleep(3)
    assert third.alive and not third.answers(1)
    assert second.says("node 3 belongs to cluster")
    third.kill()

    # An empty one is a new voter's.
    shutil.rmtree(third.directory / "data")
    third.start()
    cluster.wait_healthy(60)
    finish(cluster, loads)


def test_a_full_disk_of_one_node_stops_no_writes(new_cluster, small_disk):
    """The others are a majority. They take over what the node leads, and its producers lose nothing."""
    cluster = new_cluster(start=False)
    small = cluster.nodes[0]
    (small.directory / "data").symlink_to(small_disk)
    cluster.start()
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad])
    create_topic(cluster, "full", 3)
    partition = next(p["index"] for p in cluster.partitions("full") if p["replicas"][0] != 1)
    count = SIZE_MB * 256
    acknowledged, errors = produce(cluster, "full", count, 60, partition, idempotent=True)
    assert sorted(acknowledged) == list(range(count)) and not errors
    assert small.says("below the reserve")
    assert len(read_all(cluster, "full", count - 1, partition)) == count
    # A restart of the full node changes nothing.
    small.kill()
    small.start()
    admin = AdminClient({"bootstrap.servers": cluster.address})
    admin.delete_topics(["full"])["full"].result(DEADLINE)
    wait_for_progress(loads)
    cluster.wait_healthy(60)
    finish(cluster, loads)


def test_a_cluster_is_healthy_only_when_every_replica_is_complete(new_cluster):
    """Who replaces disks waits for `martlet cluster status` before the next one: from then on any node can go."""
    cluster = new_cluster()
    create_topic(cluster, "large", 1)
    count = 75_000  # 300 MB
    acknowledged, errors = produce(cluster, "large", count, 60, idempotent=True)
    assert len(acknowledged) == count and not errors
    first, second, third = cluster.nodes
    third.kill()
    shutil.rmtree(third.directory / "data")
    third.start()
    end = time.monotonic() + DEADLINE
    # Whoever is asked: those that lead the partition, and those that only heard of it.
    while not all(reports_healthy(node) for node in (third, second, first)):
        assert time.monotonic() < end, "the node is not made whole again"
    second.kill()
    assert len(read_all(cluster, "large", count - 1)) == count


def test_a_disk_of_a_cluster_of_one_is_refused_by_a_node_of_several(new_cluster, tmp_path: pathlib.Path):
    """It would be a majority by itself, and take records that nobody else has."""
    cluster = new_cluster()
    alone = Node(tmp_path / "alone")
    alone.arguments = ["--node-id", "3"]
    alone.start()
    alone.stop()
    third = cluster.nodes[2]
    third.kill()
    put(third, alone.directory / "data")
    third.launch()
    end = time.monotonic() + 5
    while time.monotonic() < end and third.alive:
        assert not third.answers(1), "clients that come to this node are in another cluster"
        time.sleep(0.1)

"""Loses the majority of a cluster, and recovers from the surviving node."""

import shutil
import subprocess
import time

from adapters.confluent import Confluent
from harness.cluster import Cluster
from harness.node import Node, binary
from harness.records import Record

PARTITIONS, COUNT = 3, 200


def fill(address: str, name: str, first: int = 0) -> None:
    client = Confluent(address)
    for partition in range(PARTITIONS):
        client.produce(name, partition, [Record(b"%d" % n) for n in range(first, first + COUNT)])


def expect(client, name: str, count: int = COUNT) -> None:
    """The client reads every record from the start."""
    for partition in range(PARTITIONS):
        read = client.consume(name, partition, 0, count)
        assert [r.value for r in read] == [b"%d" % n for n in range(count)], f"{client.name}, partition {partition}"


def command(node: Node, *words: str, status: int = 0) -> str:
    """Runs `martlet cluster`, asked of a node; returns what it printed."""
    done = subprocess.run([binary(), "cluster", *words, "--bootstrap", node.address], capture_output=True, text=True, timeout=120)
    assert done.returncode == status, f"{words}: status {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done.stdout


def lose_disk(node: Node) -> None:
    node.kill()
    shutil.rmtree(node.directory / "data")


def has_reached(node: Node, other: int) -> bool:
    """Whether a node has had contact with another since its last start."""
    return f"node {other} is reachable" in node.log_tail().rsplit("--- ", 1)[-1]


def recover_from(survivor: Node, cluster: Cluster) -> None:
    """Starts the other nodes, whose disks are empty, and gives up what they had."""
    others = [node for node in cluster.nodes if node is not survivor]
    for node in others:
        node.launch()
    end = time.monotonic() + 30
    while not all(has_reached(node, 1) for node in others):
        assert time.monotonic() < end, "the nodes do not find each other"
        time.sleep(0.1)
    # In a cluster that is only seconds old, the survivor may not have the first entry of every coordinator shard.
    command(survivor, "recover", "--execute", "--accept-loss")
    for node in others:
        node.wait_ready(60)
    cluster.wait_healthy(60)

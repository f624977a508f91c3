"""A node that is dead for longer than a restart takes: tools that ask every node of the list go on, and it is told that one is missing."""

import json
import struct
import subprocess
import time
from collections.abc import Callable

import pytest

from adapters import CURRENT
from adapters.groups import ALL
from harness.cluster import Cluster
from harness.node import binary
from harness.records import fresh
from harness.waiting import until
from harness.wire import Wire, string

pytestmark = pytest.mark.measures(seconds=30)

SESSION = 9.0
"""Seconds. How long a silent node stays in the list, as Kafka's brokers do (broker.session.timeout.ms)."""


def listed(cluster: Cluster) -> int:
    """How many nodes the running ones list; the most that one of them does."""

    def count(node) -> int:
        with Wire(node.host, node.port) as wire:
            return len(wire.metadata([])["brokers"])

    return max(count(node) for node in cluster.nodes if node.alive)


def test_administrators_go_on_without_a_dead_node(new_cluster):
    cluster = new_cluster()
    names = {fresh("g") for _ in range(12)}  # with coordinators on every node
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("orders", 3) == 0
    for name in names:
        ALL[0](cluster.address).commit(name, "orders", {0: 1})
    victim = cluster.nodes[1]
    victim.kill()
    killed = time.monotonic()
    assert listed(cluster) == 3, "who only restarts is not forgotten"
    alive = [node.address for node in cluster.nodes if node.alive]
    # Our own commands wait only until others have taken over what it coordinated.
    groups = subprocess.run([binary(), "groups", "list", "--output", "json", "--bootstrap", alive[0]], capture_output=True, text=True, timeout=40)
    assert names <= {group["group"] for group in json.loads(groups.stdout)}, groups.stderr
    cluster.nodes[0].martlet("transactions", "list")
    assert listed(cluster) == 3, "they have waited until it was no longer listed"
    while listed(cluster) == 3:
        assert time.monotonic() < killed + SESSION + 2, "a dead node is still in the list"
        time.sleep(0.1)
    for kind in ALL:
        assert names <= kind(alive[0]).groups(), kind.name
    for kind in CURRENT:
        if kind.supports("describe_cluster"):
            assert sorted(kind(alive[0]).describe_cluster()) == sorted(alive), kind.name
    # Operators are told of it all the same.
    status = subprocess.run([binary(), "cluster", "status", "--output", "json", "--bootstrap", alive[0]], capture_output=True, timeout=20)
    assert status.returncode == 1
    assert [node["id"] for node in json.loads(status.stdout)["nodes"] if node.get("problem")] == [2]
    doctor = subprocess.run([binary(), "doctor", "--bootstrap", alive[0]], capture_output=True, text=True, timeout=60)
    assert "node 2 is down" in doctor.stdout, doctor.stdout + doctor.stderr
    victim.start()
    cluster.wait_healthy()


def test_an_offline_partition_does_not_delay_an_unknown_client(new_cluster: Callable[..., Cluster]) -> None:
    """A relay would wait 3 s for a leader, and hold back the connection's other responses."""
    cluster = new_cluster()
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("single", 1, replicas=1) == 0
    cluster.wait_healthy()
    cluster.nodes[cluster.partitions("single")[0]["leader"] - 1].kill()
    until("the partition is offline", lambda: cluster.partitions("single")[0]["leader"] < 0)
    with Wire(cluster.host, cluster.port) as wire:
        began = time.monotonic()
        response = wire.call(2, 1, struct.pack(">ii", -1, 1) + string("single") + struct.pack(">iiq", 1, 0, -1))
        assert time.monotonic() - began < 2
        assert response.data[-18:-16] == struct.pack(">h", 6), "NOT_LEADER_OR_FOLLOWER"

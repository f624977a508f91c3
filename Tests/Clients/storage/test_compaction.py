"""Programs that keep their state in a compacted topic find all of it, on every node, whichever dies; and the topic does not grow."""

import time

import pytest

from adapters import Confluent, Java
from harness.cluster import Cluster
from harness.commands import run_cluster
from harness.compaction import COMPACTED, State, write_while_each_node_dies
from harness.node import Node
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=40)

QUICK = {"log.cleaner.backoff.ms": 100}


def lead(cluster: Cluster, node: Node, topic: str, partitions: int) -> None:
    """Has a node lead the whole topic, so that readers get what its replicas have."""
    number = str(cluster.nodes.index(node) + 1)
    run_cluster(cluster, "transfer", "--to", number, "--topic", topic)
    end = time.monotonic() + DEADLINE
    while any(cluster.leader(topic, p, node) is not node for p in range(partitions)):
        assert time.monotonic() < end, f"node {number} does not lead {topic}"
        time.sleep(0.05)


def test_state_survives_every_node_and_does_not_grow(new_cluster):
    cluster = new_cluster(config=QUICK)
    clients = [Confluent(cluster.address), Java(cluster.address)]
    # With as many replicas as there are nodes.
    clients[1].create_topic("states", 2, COMPACTED)
    states = [State(client, "states", p) for p, client in enumerate(clients)]
    write_while_each_node_dies(cluster, states, up_seconds=1.5, down_seconds=1)
    for node in cluster.nodes:
        lead(cluster, node, "states", 2)
        for state in states:
            # Also keeps the cleaner from removing a tombstone in the middle of a slow read, which delete.retention.ms allows.
            until(f"{node.address} compacts the partition", lambda: len(clients[0].replay("states", state.partition)) < state.written / 2, pause=0.2)
            for reader in clients:
                read = state.check(reader)
                # At most what has not been cleaned yet: the segment that is written to, and some before it.
                assert read < state.written / 2, f"{read} of {state.written} records are left on {node.address}"

"""Compacted topics in the archive: it does not grow, and every client finds the last value of each key, whatever dies."""

import shutil
from collections.abc import Callable

import pytest

from adapters import AioKafka, Confluent, Java, KafkaPython
from harness import store as s3
from harness.archive import QUICK, archive, archiving_cluster, archiving_node, listed, wait_until_archived
from harness.cluster import Cluster
from harness.compaction import COMPACTED, State, write_while_each_node_dies
from harness.faulty_store import FaultyStore
from harness.node import Node
from harness.records import Record
from harness.waiting import until

pytestmark = pytest.mark.computes(seconds=50)

NODES = {**QUICK, "limits.archive.object-bytes-max": "1000000", "log.cleaner.backoff.ms": "100"}
ARCHIVED = {"remote.storage.enable": "true", "local.retention.bytes": "0"}


def stored_bytes(endpoint: str) -> int:
    return sum(found["Size"] for found in s3.client(endpoint).list_objects_v2(Bucket="records", Prefix="test/topics/").get("Contents", []))


def test_state_outlives_the_nodes_and_the_cluster_and_does_not_grow(new_cluster: Callable[..., Cluster], seaweed: s3.Seaweed) -> None:
    def check(cluster: Cluster) -> None:
        wait_until_archived(cluster.nodes, "states")
        # Each partition has 300 keys with 1 kB.
        until("the archive is compacted", lambda: stored_bytes(seaweed.endpoint) < 700_000, pause=0.2)
        until("the local segments are deleted", lambda: listed(cluster.nodes[0], "states", "earliest-local", 2) == [s.written for s in states], pause=0.2)
        for state in states:
            for kind in (Confluent, Java):
                assert state.check(kind(cluster.address)) <= 300

    cluster = archiving_cluster(new_cluster, seaweed.endpoint, NODES)
    Java(cluster.address).create_topic("states", 2, {**COMPACTED, **ARCHIVED, "delete.retention.ms": "3600000"})
    states = [State(kind(cluster.address), "states", p) for p, kind in enumerate((Confluent, Java))]
    write_while_each_node_dies(cluster, states, up_seconds=1, down_seconds=0.5)
    check(cluster)

    for node in cluster.nodes:
        node.kill()
        shutil.rmtree(node.directory / "data")
    cluster = archiving_cluster(new_cluster, seaweed.endpoint, NODES)
    cluster.nodes[0].martlet("archive", "restore", "--take-over", "--archive", QUICK["archive"], "--archive-endpoint", seaweed.endpoint, **s3.VARIABLES)
    check(cluster)
    # New records replace restored ones.
    for state in states:
        state.client = Confluent(cluster.address)
        state.write()
    check(cluster)


@pytest.fixture
def node(store: FaultyStore, new_node: Callable[..., Node]) -> Node:
    return archiving_node(new_node, store.endpoint, {**NODES, "limits.archive.object-bytes-max": "3000"})


def test_every_client_reads_past_objects_whose_last_records_are_gone(store: FaultyStore, node: Node) -> None:
    client = Confluent(node.address)
    client.create_topic("state", 1, COMPACTED)
    keys = [b"a", b"busy", b"b", b"busy", b"c", b"busy"]
    for key in keys:
        client.produce("state", 0, [Record(bytes(1200), key)])
    node.martlet("topics", "alter", "state", *(f"--config={name}={value}" for name, value in ARCHIVED.items()))
    until("the archive is compacted", lambda: [r.offset for r in client.replay("state", 0)] == [0, 2, 4, 5], pause=0.2)
    for kind in (Confluent, Java, KafkaPython, AioKafka):
        # At offset 1 there is a batch without records, the last of its object.
        assert [(r.offset, r.key) for r in kind(node.address).consume("state", 0, 1, 3)] == [(2, b"b"), (4, b"c"), (5, b"busy")], kind
    assert len(node.martlet("consume", "state", "--from", "earliest", "--max", "4").splitlines()) == 4
    archive(store, "verify")


@pytest.mark.parametrize("policy", ["compact", "delete"])
def test_a_topic_that_was_compacted_before_enters_the_archive_and_leaves_it(store: FaultyStore, node: Node, policy: str) -> None:
    client = Confluent(node.address)
    client.create_topic("state", 1, {**COMPACTED, "delete.retention.ms": "3600000"})
    state = State(client, "state", 0)
    for _ in range(6):
        state.write()
    until("it is compacted", lambda: client.replay("state", 0)[0].offset >= 600, pause=0.2)
    node.martlet("topics", "alter", "state", "--config=remote.storage.enable=true", f"--config=cleanup.policy={policy}")
    until("it is archived", lambda: listed(node, "state", "latest-tiered") == [state.written - 1], pause=0.2)
    node.martlet("topics", "alter", "state", "--config=remote.storage.enable=false", "--config=remote.log.delete.on.disable=true")
    until("its objects are deleted", lambda: stored_bytes(store.endpoint) == 0, pause=0.2)
    state.check(client)

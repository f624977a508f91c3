"""`read_committed` consumers skip aborted transactions that have moved to the segments' indexes or to tiered storage."""

import random
import shutil
import subprocess

import pytest
from confluent_kafka import Producer

from adapters import Confluent, Java
from harness.archive import QUICK, archiving_cluster, wait_until_archived
from harness.cluster import Cluster
from harness.node import binary
from harness.store import VARIABLES
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=30)

FEW_ABORTS = {"limits.record-log.aborted-per-segment": "3"}
TOPIC = "payments"


def write_transactions(cluster: Cluster, steps: int = 150) -> list[bytes]:
    """Interleaves the transactions of three producers, and returns the committed values in the order of their offsets."""
    chance = random.Random(1)
    producers = [Producer({"bootstrap.servers": cluster.address, "transactional.id": f"writer-{n}", "linger.ms": 0}) for n in range(3)]
    uncommitted: list[list[bytes]] = [[] for _ in producers]
    committed: list[bytes] = []

    def end(n: int, commits: bool) -> None:
        (producers[n].commit_transaction if commits else producers[n].abort_transaction)(DEADLINE)
        committed.extend(uncommitted[n] if commits else [])
        uncommitted[n].clear()

    for producer in producers:
        producer.init_transactions(DEADLINE)
    for step in range(steps):
        n = chance.randrange(len(producers))
        if uncommitted[n] and chance.random() < 0.7:
            end(n, commits=chance.random() < 0.3)
            continue
        if not uncommitted[n]:
            producers[n].begin_transaction()
        uncommitted[n].append(b"%05d" % step + b"." * 500)
        producers[n].produce(TOPIC, uncommitted[n][-1], key=b"%d" % step, partition=0)
        assert producers[n].flush(DEADLINE) == 0
    for n in range(len(producers)):
        if uncommitted[n]:
            end(n, commits=True)
    return sorted(committed)


def check_consumers(cluster: Cluster, committed: list[bytes]) -> None:
    java = Java(cluster.address)
    java.settings = {"isolation.level": "read_committed"}
    for client in (Confluent(cluster.address), java):
        # The last marker follows the response to the commit.
        found = until("all committed records are visible", lambda: len(records := client.replay(TOPIC, 0)) >= len(committed) and records)
        assert [record.value for record in found] == committed


def test_a_new_leader_rebuilds_lost_indexes(new_cluster):
    cluster = new_cluster(config=FEW_ABORTS)
    Java(cluster.address).create_topic(TOPIC, 1)
    committed = write_transactions(cluster)
    for node in cluster.nodes:
        until("each replica has indexes", lambda: len(list(node.directory.glob("data/partitions/*/*.txnindex"))) >= 5)
    check_consumers(cluster, committed)
    dump = subprocess.run([binary(), "dump", "segment", next(node.directory.glob("data/partitions/*/*.txnindex"))], capture_output=True, text=True)
    assert dump.returncode != 0 and "is an index, not a segment" in dump.stderr
    dump = subprocess.run([binary(), "dump", "segment", node.directory / "data/coordinators/1/changes"], capture_output=True, text=True)
    assert dump.returncode != 0 and "is part of a checkpoint, not a segment" in dump.stderr
    for node in cluster.nodes:
        for index in node.directory.glob("data/partitions/*/*.txnindex"):
            index.unlink()
    cluster.leader(TOPIC, 0).kill()
    check_consumers(cluster, committed)


@pytest.mark.parametrize("policy", ["delete", "compact"])
def test_records_that_were_aborted_before_their_upload_stay_hidden(new_cluster, store, policy):
    config = {**QUICK, **FEW_ABORTS, "limits.archive.object-bytes-max": "3000", "log.cleaner.backoff.ms": "100", "log.cleaner.enable": "false"}
    cluster = archiving_cluster(new_cluster, store.endpoint, config)
    Java(cluster.address).create_topic(TOPIC, 1, {"cleanup.policy": policy, "min.cleanable.dirty.ratio": "0.01"})
    committed = write_transactions(cluster)
    cluster.nodes[0].martlet("topics", "alter", TOPIC, "--config", "remote.storage.enable=true", "--config", "local.retention.bytes=0")
    wait_until_archived(cluster.nodes, TOPIC)
    for node in cluster.nodes:
        until("the local segments are deleted", lambda: len(list(node.directory.glob("data/partitions/*/*.log"))) <= 1)
    check_consumers(cluster, committed)
    cluster.nodes[0].martlet("archive", "flush")

    for node in cluster.nodes:
        node.kill()
        shutil.rmtree(node.directory / "data")
    cluster = archiving_cluster(new_cluster, store.endpoint, {**config, "log.cleaner.enable": "true"})
    cluster.nodes[0].martlet("archive", "restore", "--take-over", "--archive", QUICK["archive"], "--archive-endpoint", store.endpoint, **VARIABLES)
    if policy == "compact":
        reader = Confluent(cluster.address)
        until("compaction removes the aborted records", lambda: len(reader.replay(TOPIC, 0, "read_uncommitted")) <= len(committed))
    check_consumers(cluster, committed)

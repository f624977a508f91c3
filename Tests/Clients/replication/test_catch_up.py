"""A replica of a busy partition catches up, however much is written. One that keeps falling behind is a health problem."""

import os
import time
from collections.abc import Callable

import pytest

from adapters import Client, Confluent, Java, offsets
from harness.admin import Metrics
from harness.cluster import Cluster
from harness.health import change, problems
from harness.records import Record
from harness.waiting import until

pytestmark = [pytest.mark.sleeps(seconds=90), pytest.mark.cores(8)]

TOPIC = "busy"
BACKLOG_MB = 16
# With this little memory, a leader keeps 6 MB of entries, so a replica that lacks more needs a snapshot.
CONFIG: dict[str, object] = {"limits.memory.bytes-max": "32MiB", "limits.groups.shards": 2}


def write(client: Client, megabytes: int) -> None:
    records = [Record(os.urandom(100_000))] * (10 * megabytes)
    assert len(offsets(client.produce(TOPIC, 0, records, idempotent=True))) == len(records)


def in_sync(cluster: Cluster) -> list[int]:
    return cluster.partitions(TOPIC)[0]["isr"]


def snapshot_megabytes(cluster: Cluster) -> float:
    return sum(Metrics(node).sum("martlet_raft_snapshot_sent_bytes_total") for node in cluster.nodes) / 1e6


@pytest.mark.parametrize("library", [Java, Confluent])
def test_a_replica_gains_on_a_leader_that_writes_faster_than_the_catch_up_limit(new_cluster: Callable[..., Cluster], library: type[Client]) -> None:
    """At up to 4 MB/s of writes and a limit of 1 MB/s, it takes about four backlogs of writes. A slow machine writes less."""
    cluster = new_cluster(config=CONFIG | {"limits.snapshots.bytes-per-second": 1_000_000})
    change(cluster.nodes[0], "topics", "create", TOPIC, "--partitions", "1")
    lagging = cluster.partitions(TOPIC)[0]["replicas"][-1]
    follower = cluster.nodes[lagging - 1]
    client = library(",".join(node.address for node in cluster.nodes if node is not follower))
    assert follower.stop() == 0
    write(client, BACKLOG_MB)
    until("the stopped replica is out of sync", lambda: lagging not in in_sync(cluster))
    leader = cluster.leader(TOPIC, 0)

    follower.start()
    written = 0
    while cluster.problems(leader):
        assert written < 12 * BACKLOG_MB, f"{written} MB were written since the restart, and the replica has copied {snapshot_megabytes(cluster):.0f} MB"
        began = time.monotonic()
        write(client, 2)
        written += 2
        time.sleep(max(0, began + 0.5 - time.monotonic()))
    assert snapshot_megabytes(cluster) > BACKLOG_MB / 2, "the replica needed no snapshot"
    assert "fallen further behind" not in follower.log.read_text()


def test_a_replica_that_keeps_falling_behind_is_reported_until_its_throttle_is_deleted(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config=CONFIG)
    node, admin, client = cluster.nodes[0], Java(cluster.address), Confluent(cluster.address)
    change(node, "topics", "create", TOPIC, "--partitions", "1", "--replication-factor", "1")
    write(client, BACKLOG_MB)
    (source,) = cluster.partitions(TOPIC)[0]["replicas"]
    target = source % 3 + 1
    # As kafka-reassign-partitions does with --throttle.
    admin.change_configs(TOPIC, {"leader.replication.throttled.replicas": f"0:{source}"}, [])
    admin.change_node_settings(source, {"leader.replication.throttled.rate": "10000"}, [])
    admin.call("reassign", topic=TOPIC, partitions=[0], replicas=[source, target])

    def while_writing(what: str, condition: Callable[[], object]) -> None:
        def check() -> object:
            write(client, 1)
            return condition()

        until(what, check, pause=2)

    while_writing("the new replica is reported", lambda: ("replica_falling_behind", target) in problems(node))
    said = node.martlet("cluster", "status", status=None)
    assert f"{TOPIC}-0" in said and "leader.replication.throttled.rate" in said
    admin.change_node_settings(source, {}, ["leader.replication.throttled.rate"])
    while_writing("the problem ends", lambda: len(in_sync(cluster)) == 2 and not problems(node))

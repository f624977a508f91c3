"""The work that a release's data sets leave unfinished: what record_work_in_progress.py and upgrades/test_work_in_progress.py share."""

import random

from adapters import offsets
from adapters.confluent import Confluent
from adapters.java import Java
from harness.cluster import Cluster
from harness.racks import counts, fill
from harness.records import Record
from harness.streams_member import StreamsMember, settle
from harness.waiting import until

CONFIG: dict[str, object] = {"limits.groups.shards": 4}
THROTTLE = "limits.snapshots.bytes-per-second"


def value(seed: int, size: int) -> bytes:
    """It repeats ten random bytes, so that the data sets compress well."""
    return random.Random(seed).randbytes(10) * (size // 10)


REFERENCED_VALUES = [value(seed, size) for seed, size in enumerate((10, 200_000, 200_000, 10, 200_000))]
"""The first record creates the segment, so the large ones can bypass the journal."""


def append(cluster: Cluster, written: bytes) -> None:
    """Writes a record to the topic `t`, and waits until every node has it in a segment."""
    offsets(Confluent(cluster.address).produce("t", 0, [Record(written)], idempotent=True))
    for node in cluster.nodes:
        until("the replica has the record", lambda: any(written in path.read_bytes() for path in node.directory.glob("data/partitions/*/*.log")))


def streams_member(cluster: Cluster, name: str) -> StreamsMember:
    return StreamsMember(cluster.address, "counter", name, "lines")


def assignment(*members: StreamsMember) -> dict[str, dict[str, object]]:
    """The epoch and tasks of each member, once the group is stable."""
    settle(*members, tasks=4, standbys=2)
    return {member.name: {"epoch": member.epoch, "tasks": member.tasks} for member in members}


def create_unbalanced(cluster: Cluster, topic: str, partition_bytes: int) -> None:
    """Creates a topic that has no replica on node 4."""
    first = cluster.nodes[0]
    first.martlet("cluster", "configure", "--node", "4", "cordoned.log.dirs=*")
    fill(cluster, topic, [partition_bytes] * 4)
    until(f"{topic} is on the other nodes", lambda: counts(cluster, topic) == [4, 4, 4, 0])
    first.martlet("cluster", "configure", "--node", "4", "--delete", "cordoned.log.dirs")


def moves(cluster: Cluster) -> list[str]:
    return Java(cluster.address).call("reassignments")

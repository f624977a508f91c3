"""Programs that keep their state in a compacted topic find all of it, on every node, whichever dies; and the topic does not grow."""

import random
import threading
import time

import pytest

from adapters import Confluent, Java, offsets
from adapters.base import Client, ClientError
from harness.cluster import Cluster
from harness.node import Node
from harness.records import Record
from harness.waiting import DEADLINE, until
from test_cluster_commands import run

pytestmark = pytest.mark.computes(seconds=40)

QUICK = {"log.cleaner.backoff.ms": 100}
COMPACTED = {
    "cleanup.policy": "compact",
    "segment.bytes": "1048576",
    "min.cleanable.dirty.ratio": "0.01",
    "delete.retention.ms": "500",
}
RECORDS_MIN = 6000
"""About five segments. A slow machine would otherwise write too little for compaction to remove most of it."""


class State:
    """A program's state, a record a key, in one partition: the last one that was acknowledged counts, and one without a value deletes the key."""

    def __init__(self, client: Client, topic: str, partition: int):
        self.client, self.topic, self.partition = client, topic, partition
        self.values: dict[bytes, bytes | None] = {}
        self.written = 0
        self.errors: list[str] = []
        self.chance = random.Random(partition)
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self._work, daemon=True)

    def write(self, count: int = 600) -> None:
        records = []
        for _ in range(count):
            self.written += 1
            key = b"key-%d" % self.chance.randrange(300)
            value = None if self.chance.random() < 0.1 else b"%d:" % self.written + self.chance.randbytes(1000)
            records.append(Record(value, key))
        codec = self.client.codecs[self.written // count % len(self.client.codecs)]
        offsets(self.client.produce(self.topic, self.partition, records, codec=codec, idempotent=True, timeout=DEADLINE))
        self.values.update((r.key, r.value) for r in records)

    def _work(self) -> None:
        try:
            while not self.stopping.is_set() or self.written < RECORDS_MIN:
                self.write()
        except ClientError as e:  # the test reads it from here
            self.errors.append(f"{self.client.name}: {e}")

    def finish(self) -> None:
        self.stopping.set()
        self.thread.join(DEADLINE)
        assert not self.thread.is_alive() and not self.errors, self.errors

    def check(self, reader: Client) -> int:
        """A reader from the start has each key's last value. Returns how many records that took."""
        there: dict[bytes, bytes | None] = {}
        records = reader.replay(self.topic, self.partition)
        order = [r.offset for r in records]
        assert order == sorted(set(order)) and order[-1] == self.written - 1, "offsets moved"
        for r in records:
            there[r.key] = r.value
        differing = [key for key, value in self.values.items() if there.get(key) != value]
        assert not differing, f"{reader.name}/{self.partition}: {len(differing)} of {len(self.values)} keys have another value: {differing[:5]}"
        assert there.keys() <= self.values.keys()
        return len(records)


def write_while_each_node_dies(cluster: Cluster, states: list[State], up_seconds: float, down_seconds: float) -> None:
    for state in states:
        state.thread.start()
    for victim in cluster.nodes:
        time.sleep(up_seconds)
        victim.kill()
        time.sleep(down_seconds)
        victim.start()
        cluster.wait_whole()
    for state in states:
        state.finish()


def lead(cluster: Cluster, node: Node, topic: str, partitions: int) -> None:
    """Has a node lead the whole topic, so that readers get what its replicas have."""
    number = str(cluster.nodes.index(node) + 1)
    run(cluster, "transfer", "--to", number, "--topic", topic)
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

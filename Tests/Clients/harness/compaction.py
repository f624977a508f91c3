"""Applications that keep their state in a compacted topic."""

import random
import threading
import time

from adapters import offsets
from adapters.base import Client, ClientError
from harness.cluster import Cluster
from harness.records import Record
from harness.waiting import DEADLINE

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
        cluster.wait_healthy()
    for state in states:
        state.finish()

"""What one record costs a node when its consumer's fetch session has many idle partitions: `python -m measurements.idle_partitions`.

A producer sends one record at a time, while the consumer waits in a long poll. The records go to the session's first ten partitions in turn, so each of
them wakes an idle partition. Prints one JSON line for each size of session. CPU is the node's, for producing and fetching one record: the median of the rounds.
"""

import argparse
import json
import statistics
import struct
import uuid

from harness.batches import batch
from harness.cluster import Cluster
from harness.node import binary
from harness.wire import Reader, Wire, string
from measurements.speed import cpu_seconds, running, settle

FETCH = 1
SHARE_FETCH = 78
ALTER_SHARE_GROUP_OFFSETS = 91
ACCEPT = 1
BUSY_PARTITIONS = 10
TOPIC = "idle"


class FetchSession:
    """The client's side of a session, with Fetch v7."""

    def __init__(self, wire: Wire) -> None:
        self.wire = wire
        self.id = 0
        self.epoch = 0

    def send(self, offsets: dict[int, int], wait_ms: int) -> None:
        body = struct.pack(">iiiibii", -1, wait_ms, 1, 1 << 20, 0, self.id, self.epoch)
        body += struct.pack(">i", 1) + string(TOPIC) + struct.pack(">i", len(offsets))
        body += b"".join(struct.pack(">iqqi", partition, offset, -1, 1 << 20) for partition, offset in offsets.items())
        self.wire.send(FETCH, 7, body + struct.pack(">i", 0))
        self.epoch += 1

    def receive(self) -> dict[int, int]:
        """The high watermarks of the partitions that have returned records."""
        _, reader = self.wire.receive()
        _throttle_time, error, self.id = struct.unpack(">ihi", reader.take(10))
        assert error == 0 and self.id != 0, f"no session: error {error}"
        ends = {}
        for _ in range(reader.i32()):
            reader.string()
            for _ in range(reader.i32()):
                partition, error, end, _stable, _start, _aborted = struct.unpack(">ihqqqi", reader.take(34))
                assert error == 0, f"partition {partition}: error {error}"
                if reader.blob():
                    ends[partition] = end
        return ends

    def close(self) -> None:
        self.epoch = -1
        self.send({}, wait_ms=0)
        self.wire.receive()


def compact_length(count: int) -> bytes:
    rest = count + 1
    encoded = b""
    while rest >= 0x80:
        encoded += bytes([rest & 0x7F | 0x80])
        rest >>= 7
    return encoded + bytes([rest])


def compact_string(text: str) -> bytes:
    return compact_length(len(text)) + text.encode()


def compact_structs(items: list[bytes]) -> bytes:
    """Each struct ends with its empty tagged fields."""
    return compact_length(len(items)) + b"".join(item + b"\0" for item in items)


def read_length(reader: Reader) -> int:
    value = shift = 0
    while (byte := reader.take(1)[0]) & 0x80:
        value |= (byte & 0x7F) << shift
        shift += 7
    return max(0, (value | byte << shift) - 1)


def expect_no_error(reader: Reader) -> None:
    error = reader.i16()
    message = reader.take(read_length(reader))
    assert error == 0, f"error {error}: {message!r}"


class ShareSession:
    """The same for a worker of a new share group, with ShareFetch v1. It accepts each record in its next request."""

    def __init__(self, wire: Wire) -> None:
        self.wire = wire
        self.group = compact_string(uuid.uuid4().hex)
        self.topic_id = b""
        self.epoch = 0

    def start_group(self, offsets: dict[int, int]) -> None:
        topic = compact_string(TOPIC) + compact_structs([struct.pack(">iq", *item) for item in offsets.items()])
        reader = self.wire.call(ALTER_SHARE_GROUP_OFFSETS, 0, b"\0" + self.group + compact_structs([topic]) + b"\0")
        _tags_and_throttle_time = reader.take(5)
        expect_no_error(reader)
        assert read_length(reader) == 1 and reader.take(read_length(reader)).decode() == TOPIC
        self.topic_id = reader.take(16)

    def send(self, offsets: dict[int, int], wait_ms: int) -> None:
        if self.epoch == 0:
            self.start_group(offsets)
        partitions = []
        for partition, end in offsets.items():
            accepted = struct.pack(">qq", end - 1, end - 1) + compact_length(1) + bytes([ACCEPT])
            partitions.append(struct.pack(">i", partition) + compact_structs([accepted] if self.epoch else []))
        body = b"\0" + self.group + compact_string("worker") + struct.pack(">6i", self.epoch, wait_ms, 1, 1 << 20, 500, 500)
        self.wire.send(SHARE_FETCH, 1, body + compact_structs([self.topic_id + compact_structs(partitions)]) + compact_structs([]) + b"\0")
        self.epoch += 1

    def receive(self) -> dict[int, int]:
        """The offsets after the acquired records."""
        _, reader = self.wire.receive()
        _tags_and_throttle_time = reader.take(5)
        expect_no_error(reader)
        _lock_timeout = reader.i32()
        ends = {}
        if read_length(reader):
            assert reader.take(16) == self.topic_id
            for _ in range(read_length(reader)):
                partition = reader.i32()
                expect_no_error(reader)
                expect_no_error(reader)
                _leader = reader.take(9)
                _records = reader.take(read_length(reader))
                for _ in range(read_length(reader)):
                    _first, last, _deliveries = struct.unpack(">qqhx", reader.take(19))
                    ends[partition] = last + 1
                _tags = reader.take(1)
        return ends

    def close(self) -> None:
        self.epoch = -1
        self.send({}, wait_ms=0)
        self.wire.receive()


def measure(cluster: Cluster, partitions: int, records: int, share: bool = False) -> float:
    """Microseconds of CPU for one record."""
    port = cluster.nodes[0].port
    busy = min(partitions, BUSY_PARTITIONS)
    with Wire("127.0.0.1", port) as producer, Wire("127.0.0.1", port) as consumer:
        # The first record creates a partition's files.
        ends = {partition: producer.produce(TOPIC, partition, batch([b"first"]))[1] + 1 for partition in range(busy)}
        session = ShareSession(consumer) if share else FetchSession(consumer)
        for offsets in (dict.fromkeys(range(partitions), 0) | ends, {}):
            session.send(offsets, wait_ms=0)
            assert session.receive() == {}
        settle(cluster)
        before = cpu_seconds(cluster)
        moved: dict[int, int] = {}
        for number in range(records):
            session.send(moved, wait_ms=10_000)
            error, offset = producer.produce(TOPIC, number % busy, batch([b"x" * 100]))
            moved = session.receive()
            assert error == 0 and moved == {number % busy: offset + 1}, f"error {error}, fetched {moved}"
        used = cpu_seconds(cluster) - before
        session.close()
    return used * 1e6 / records


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--partitions", type=int, nargs="+", default=[1, 1000, 10_000], help="the sizes of the sessions")
    parser.add_argument("--records", type=int, default=1000, help="in each round")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--share", action="store_true", help="measure a share session")
    options = parser.parse_args()
    costs: dict[int, list[float]] = {size: [] for size in options.partitions}
    with running(binary(), nodes=1, round_trip_ms=0, settings={}) as cluster:
        cluster.nodes[0].martlet("topics", "create", TOPIC, "--partitions", str(max(costs)))
        cluster.wait_healthy()
        for _ in range(options.rounds):
            for size, rounds in costs.items():
                rounds.append(measure(cluster, size, options.records, options.share))
    medians = {size: statistics.median(rounds) for size, rounds in costs.items()}
    for size, median in medians.items():
        print(json.dumps({"partitions": size, "cpu_us": round(median), "ratio_to_smallest": round(median / medians[min(medians)], 2)}))


if __name__ == "__main__":
    main()

"""What one record costs a node when its consumer's fetch session has many idle partitions: `python -m measurements.idle_partitions`.

A producer sends one record at a time, while the consumer waits in a long poll. The records go to the session's first ten partitions in turn, so each of
them wakes an idle partition. Prints one JSON line for each size of session. CPU is the node's, for producing and fetching one record: the median of the rounds.
"""

import argparse
import json
import statistics
import struct

from harness.batches import batch
from harness.cluster import Cluster
from harness.node import binary
from harness.wire import Wire, string
from measurements.speed import cpu_seconds, running, settle

FETCH = 1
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


def measure(cluster: Cluster, partitions: int, records: int) -> float:
    """Microseconds of CPU for one record."""
    port = cluster.nodes[0].port
    busy = min(partitions, BUSY_PARTITIONS)
    with Wire("127.0.0.1", port) as producer, Wire("127.0.0.1", port) as consumer:
        # The first record creates a partition's files.
        ends = {partition: producer.produce(TOPIC, partition, batch([b"first"]))[1] + 1 for partition in range(busy)}
        session = FetchSession(consumer)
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
    options = parser.parse_args()
    costs: dict[int, list[float]] = {size: [] for size in options.partitions}
    with running(binary(), nodes=1, round_trip_ms=0, settings={}) as cluster:
        cluster.nodes[0].martlet("topics", "create", TOPIC, "--partitions", str(max(costs)))
        cluster.wait_healthy()
        for _ in range(options.rounds):
            for size, rounds in costs.items():
                rounds.append(measure(cluster, size, options.records))
    medians = {size: statistics.median(rounds) for size, rounds in costs.items()}
    for size, median in medians.items():
        print(json.dumps({"partitions": size, "cpu_us": round(median), "ratio_to_smallest": round(median / medians[min(medians)], 2)}))


if __name__ == "__main__":
    main()

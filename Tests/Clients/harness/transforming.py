"""Topics that programs transform in transactions, and whether each record came through once."""

import collections
import threading
import time

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

from harness.members import MemberProcess
from harness.records import fresh
from harness.waiting import DEADLINE
from harness.wire import Wire


class Transformation:
    """A topic into which numbers are written, the programs of one library that transform it, and the topic that they write."""

    partitions = 4

    def __init__(self, cluster, library: str, programs: int = 2, rate: int = 100, **options):
        self.cluster, self.library, self.rate = cluster, library, rate
        self.source, self.sink = fresh("source"), fresh("sink")
        with Wire(cluster.host, cluster.port) as wire:
            for name in (self.source, self.sink):
                assert wire.create_topic(name, self.partitions, replicas=cluster.replicas) == 0
        self.group = group = fresh("g")
        self.programs = [
            MemberProcess(
                library,
                {"bootstrap": cluster.address, "group": group, "source": self.source, "sink": self.sink, "id": f"{group}-{n}", **options},
                "transform",
            )
            for n in range(programs)
        ]
        self.sent: list[bytes] = []
        self.stopping = threading.Event()
        self.sender = threading.Thread(target=self._send, daemon=True)
        self.sender.start()

    def _send(self) -> None:
        producer = Producer({"bootstrap.servers": self.cluster.address, "enable.idempotence": True, "linger.ms": 5, "log_level": 0})

        def acknowledged(error, message) -> None:
            if not error:
                self.sent.append(message.value())

        number = 0
        while not self.stopping.is_set():
            producer.produce(self.source, b"%d" % number, on_delivery=acknowledged)
            number += 1
            producer.poll(1 / self.rate)
        assert producer.flush(DEADLINE) == 0

    def done(self) -> int:
        """Records in committed transactions, as far as the programs were told."""
        return sum(event["count"] for program in self.programs for event in program.all("done"))

    def troubles(self) -> list[str]:
        return [event["what"] for program in self.programs for event in program.all("again")]

    def written(self) -> collections.Counter:
        """What somebody finds in the sink who reads committed records only."""
        consumer = Consumer(
            {
                "bootstrap.servers": self.cluster.address,
                "group.id": fresh("reader"),
                "enable.partition.eof": True,
                "enable.auto.commit": False,
                "auto.offset.reset": "earliest",
                "log_level": 0,
            }
        )
        consumer.assign([TopicPartition(self.sink, p, 0) for p in range(self.partitions)])
        found, open_partitions = collections.Counter(), set(range(self.partitions))
        end = time.monotonic() + DEADLINE
        while open_partitions:
            assert time.monotonic() < end, f"{self.library}: partitions {open_partitions} of {self.sink} cannot be read to their ends"
            message = consumer.poll(1)
            if message is None:
                continue
            if not message.error():
                found[message.value()] += 1
            elif message.error().code() == KafkaError._PARTITION_EOF:
                open_partitions.discard(message.partition())
        consumer.close()
        return found

    def finish(self, timeout: float = DEADLINE) -> None:
        """No more is sent; what was must come through, each record once."""
        self.stopping.set()
        self.sender.join()
        expected = collections.Counter(b">" + value for value in self.sent)
        end = time.monotonic() + timeout
        while (found := self.written()) != expected:
            assert not found - expected, f"{self.library}: too much came through: {list((found - expected).items())[:5]}"
            assert time.monotonic() < end, f"{self.library}: {(expected - found).total()} records are missing: {self.troubles()[-3:]}"
            time.sleep(0.5)

    def end(self) -> None:
        self.stopping.set()
        for program in self.programs:
            program.end()

"""Records that can be computed from their topic and offset, and the clients that write and compare them."""

import contextlib
import dataclasses
import random
import threading
import time
from collections.abc import Iterator

from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition

from adapters.base import ClientError
from adapters.java import Java
from harness import secure
from harness.certificates import Certificates
from harness.records import Record
from harness.waiting import DEADLINE

NOISE = random.Random(0).randbytes(4 << 20).replace(b"\0", b"\1")
FETCH_BYTES = 1_550_000
"""A response of this size fits into the buffers of a loopback connection, so the node is done with it long before the consumer is."""

# librdkafka 2.16 can hang when it bootstraps again after all nodes were down.
LIBRDKAFKA = {"log_level": 0, "reconnect.backoff.max.ms": 500, "metadata.recovery.strategy": "none"}


class OffsetOutOfRange(Exception):
    """The partition does not have the offset that a consumer fetched."""


@dataclasses.dataclass(frozen=True)
class Topic:
    """A topic with one partition."""

    name: str
    value_sizes: tuple[int, ...]

    def key(self, offset: int) -> bytes:
        """Compaction removes only the first record, and so moves all others."""
        return b"%d" % max(offset, 1)

    def value(self, offset: int) -> bytes:
        """It has no zero byte."""
        label = f"{self.name} {offset} ".encode()
        chance = random.Random(label)
        size = chance.choice(self.value_sizes) - len(label)
        start = chance.randrange(len(NOISE) - size)
        return label + NOISE[start : start + size]


class Writer:
    def __init__(self, bootstrap: str, topic: Topic) -> None:
        self.topic, self.end = topic, 0
        self.producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, **LIBRDKAFKA})
        # Otherwise the producer waits for a timer before it looks the topic up.
        self.producer.list_topics(topic.name, DEADLINE)

    def append(self) -> None:
        """Produces the next record in its own batch, and waits for the acknowledgement."""
        reports: list[Message] = []
        topic = self.topic
        self.producer.produce(topic.name, topic.value(self.end), topic.key(self.end), 0, on_delivery=lambda _, report: reports.append(report))
        self.producer.flush(DEADLINE)
        outcomes = [report.error() or report.offset() for report in reports]
        assert outcomes == [self.end], f"record {self.end} of {topic.name} got {outcomes}"
        self.end += 1


@contextlib.contextmanager
def assigned_consumer(settings: dict[str, object], topic: str, offsets: range) -> Iterator[Consumer]:
    """librdkafka 2.16 can deadlock if OFFSET_OUT_OF_RANGE arrives while it closes. So a close may hang, but only if the next record is deleted."""
    consumer, start = Consumer(settings), TopicPartition(topic, 0, offsets.start)
    try:
        consumer.assign([start])
        yield consumer
    finally:
        closing = threading.Thread(target=consumer.close, daemon=True)
        closing.start()
        closing.join(DEADLINE)
    if closing.is_alive():
        with contextlib.closing(Consumer(settings)) as other:
            log_start, _ = other.get_watermark_offsets(start, DEADLINE)
        assert log_start > offsets.stop, f"a consumer of {topic} does not close"
        print(f"  a consumer of deleted records of {topic} hangs in close")


@dataclasses.dataclass(frozen=True)
class Reader:
    """A kind of consumer. It retries nothing beyond what its library does."""

    library: str
    bootstrap: str
    certificates: Certificates | None

    def __str__(self) -> str:
        return f"{self.library} over {'TLS' if self.certificates else 'plaintext'}"

    def compare(self, topic: Topic, offsets: range, *, is_compacted: bool = False) -> None:
        """Reads these offsets with a new consumer, and fails unless it gets exactly what was produced."""
        records = (self._read_with_java if self.library == "java" else self._read_with_librdkafka)(topic.name, offsets)
        if is_compacted and offsets.start == 0 and records[0].offset == 1:
            offsets = range(1, offsets.stop + 1)
        for offset, record in zip(offsets, records, strict=True):
            place, value = f"{self}, at offset {offset} of {topic.name}", record.value or b""
            assert (record.offset, record.key) == (offset, topic.key(offset)), f"{place}: got offset {record.offset} with key {record.key!r}"
            assert value == topic.value(offset), f"{place}: got other bytes, with {value.count(0)} zeros in {len(value)}"

    def _read_with_java(self, topic: str, offsets: range) -> list[Record]:
        client = Java(self.bootstrap)
        client.settings = {"max.partition.fetch.bytes": str(FETCH_BYTES), "request.timeout.ms": str(DEADLINE * 1000)}
        if self.certificates:
            client.settings |= secure.java_settings(self.certificates, None)
        try:
            return client.consume(topic, 0, offsets.start, len(offsets))
        except ClientError as error:
            failure = OffsetOutOfRange if str(error).startswith("OffsetOutOfRangeException") else AssertionError
            raise failure(f"{self}, in {offsets} of {topic}: {error}") from None

    def _read_with_librdkafka(self, topic: str, offsets: range) -> list[Record]:
        settings = {"bootstrap.servers": self.bootstrap, "group.id": "unused", "enable.auto.commit": False, "auto.offset.reset": "error", **LIBRDKAFKA}
        settings |= {"max.partition.fetch.bytes": FETCH_BYTES, "fetch.wait.max.ms": 100, "socket.timeout.ms": DEADLINE * 1000}
        if self.certificates:
            settings |= secure.librdkafka(self.certificates, None)
        records: list[Record] = []
        deadline = time.monotonic() + DEADLINE
        with assigned_consumer(settings, topic, offsets) as consumer:
            while len(records) < len(offsets):
                message = consumer.poll(max(0, deadline - time.monotonic()))
                assert message is not None, f"{self} got only {len(records)} records in {offsets} of {topic}"
                if error := message.error():
                    failure = OffsetOutOfRange if error.code() == KafkaError._AUTO_OFFSET_RESET else AssertionError
                    raise failure(f"{self}, in {offsets} of {topic}: {error}")
                records.append(Record(message.value(), message.key(), offset=message.offset()))
        return records


def readers(plaintext: str, tls: str, certificates: Certificates) -> list[Reader]:
    """Each library over each protocol, for these bootstrap addresses."""
    return [Reader(library, *route) for route in ((plaintext, None), (tls, certificates)) for library in ("librdkafka", "java")]

"""Produces copies of records."""

import itertools
import re
import sys
import zlib

import confluent_kafka as kafka
from confluent_kafka import KafkaError, KafkaException, Message, Producer

from .cluster import TRANSIENT, Cluster, Place, name, now, place_of


def content(record: Message) -> list[bytes]:
    """The key, the value and the headers."""
    return [record.key() or b"", record.value() or b"", *(key.encode() + (value or b"") for key, value in record.headers() or [])]


def size(record: Message) -> int:
    """An upper bound for the record's bytes in a batch."""
    return 20 + sum(len(part) + 10 for part in content(record))


def is_copy(copy: Message, original: Message) -> bool:
    # librdkafka replaces the timestamp 0 with the current time, and a topic with LogAppendTime replaces every timestamp.
    (kind, time_ms), wanted_ms = copy.timestamp(), original.timestamp()[1]
    return content(copy) == content(original) and (time_ms == wanted_ms or wanted_ms <= 0 or kind == kafka.TIMESTAMP_LOG_APPEND_TIME)


class Writer:
    """Produces records to the new cluster, so that what arrives in each partition is a prefix of what was sent."""

    def __init__(self, cluster: Cluster, topics: list[str]):
        self.limits = {topic: int(cluster.config(topic, "max.message.bytes", assumed="1000000")) - 100 for topic in topics}
        """The largest batch that each topic accepts, without the batch header."""
        defaults = {"linger.ms": 20, "message.max.bytes": 1_000_000_000, "batch.size": max(1, min(1_000_000, *self.limits.values()))}
        # A consumer does not learn the original codec. Uncompressed copies could be many times larger, and exceed retention.bytes.
        defaults |= {} if "compression.codec" in cluster.settings else {"compression.type": "gzip"}
        self.timeout_ms = int(cluster.settings.get("delivery.timeout.ms", cluster.settings.get("message.timeout.ms", 0))) or 10_000
        timeouts = {"message.timeout.ms": self.timeout_ms, "delivery.timeout.ms": self.timeout_ms}
        self.settings = {**defaults, **cluster.settings, **timeouts, "enable.idempotence": True, "enable.gapless.guarantee": True}
        self.producers: dict[str | None, Producer] = {}
        self.lease_ms = 2 * self.timeout_ms + 2000
        """A record is sent within one timeout of its plan, and expires one timeout later. librdkafka checks for that once a second."""

    def codec(self, record: Message) -> str | None:
        """The old cluster may hold a record that fits only because it is compressed. Every client can read gzip."""
        limit = self.limits[record.topic()]
        return None if size(record) <= limit else "gzip" if len(zlib.compress(b"".join(content(record)))) < 0.9 * limit else "zstd"

    def write(self, records: list[Message], planned_at: float) -> list[tuple[Message, int]] | None:
        """Returns each record with its new offset, or None if time ran out. Some of the records may then have arrived, or still arrive."""
        results: list[tuple[Message, KafkaError | None, int]] = []
        for codec, group in itertools.groupby(records, self.codec):
            if codec not in self.producers:
                self.producers[codec] = Producer({**self.settings, **({"compression.type": codec} if codec else {})})
            # A partition accepts any sequence number from an unknown producer. Only after one success does it reject a gap.
            firsts: dict[Place, Message] = {}
            others = [record for record in group if firsts.setdefault(place_of(record), record) is not record]
            for wave in (list(firsts.values()), others):
                if not self.send(self.producers[codec], wave, planned_at + self.timeout_ms / 1000, results):
                    self.producers.pop(codec).purge()
                    return None
        return [(record, offset) for record, _, offset in results]

    @staticmethod
    def send(producer: Producer, records: list[Message], deadline: float, results: list[tuple[Message, KafkaError | None, int]]) -> bool:
        """Whether all records were acknowledged in time. Exits if the new cluster rejects one."""
        before = len(results)
        try:
            for record in records:
                fields = {"headers": record.headers(), "timestamp": record.timestamp()[1]}
                fields["on_delivery"] = lambda error, copy, record=record: results.append((record, error, copy.offset()))
                while True:
                    if now() > deadline:
                        return False
                    try:
                        producer.produce(record.topic(), record.value(), record.key(), record.partition(), **fields)
                        break
                    except BufferError:
                        producer.poll(0.1)
            producer.flush()
        except KafkaException as error:
            sys.exit(rejection(error, records))
        except SystemError as error:
            # confluent-kafka runs delivery callbacks while it is raising a fatal error, and Python then wraps that error.
            cause: BaseException | None = error
            while isinstance(cause, SystemError):
                cause = cause.__cause__
            if not isinstance(cause, KafkaException):
                raise
            sys.exit(rejection(cause, records))
        for record, failure, _ in results[before:]:
            if failure and failure.code() > 0 and failure.code() not in TRANSIENT:
                sys.exit(rejection(KafkaException(failure), [record]))
        return all(failure is None and offset is not None and offset >= 0 for _, failure, offset in results[before:])


def rejection(error: KafkaException, records: list[Message]) -> str:
    """The message for an error that ended a write. A fatal error names its partition only in its text."""
    text = error.args[0].str()
    if found := re.search(r"for (\S+) \[(\d+)\] with .* failed: (.*?) \(broker", text):
        records, text = [record for record in records if place_of(record) == (found[1], int(found[2]))], found[3]
    where = f"{name(place_of(records[0]))}: " if len({place_of(record) for record in records}) == 1 else ""
    which = f"a record at or after offset {records[0].offset()}" if where else "a record"
    return f"copy-records: {where}the new cluster rejects {which}: {text}. Fix the cause and copy again"

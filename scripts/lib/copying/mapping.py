"""The topic that maps old offsets to new ones. `martlet groups import` reads it too."""

import dataclasses
import itertools
import json
import sys
import uuid
from collections.abc import Iterable, Iterator

import confluent_kafka as kafka
from confluent_kafka import KafkaError, KafkaException, Message, Producer
from confluent_kafka.admin import NewTopic, OffsetSpec

from .cluster import PATIENCE, Cluster, Place, read_until, retrying

MAPPING = "martlet-copy-offsets"


@dataclasses.dataclass
class Span:
    """A range of a source partition that is completely copied, and the plan for the records after it. One record of the mapping."""

    topic: str
    partition: int
    sourceCluster: str
    sourceTopicId: str
    targetTopicId: str
    sourceStart: int
    sourceEnd: int
    targetStart: int
    targetEnd: int
    runs: list[list[int]] = dataclasses.field(default_factory=list)
    """The source offset, the target offset and the count of records that are consecutive in both clusters."""
    plan: list[list[int]] = dataclasses.field(default_factory=list)
    """The source offset and the count of consecutive records that may be in flight."""
    leaseMs: int = 0
    """For how long after the plan was logged its records may still arrive."""
    epoch: int = 0
    number: int = 0

    @property
    def place(self) -> Place:
        return self.topic, self.partition

    def add(self, source: int, target: int) -> None:
        if self.runs and source - self.runs[-1][0] == target - self.runs[-1][1] == self.runs[-1][2]:
            self.runs[-1][2] += 1
        else:
            self.runs.append([source, target, 1])
        self.sourceEnd, self.targetEnd = source + 1, target + 1

    def intend(self, source: int) -> None:
        if self.plan and sum(self.plan[-1]) == source:
            self.plan[-1][1] += 1
        else:
            self.plan.append([source, 1])

    def following(self, source: int, target: int) -> "Span":
        """An empty span of the same partition."""
        return Span(self.topic, self.partition, self.sourceCluster, self.sourceTopicId, self.targetTopicId, source, source, target, target)

    def reversed(self, cluster: str) -> "Span":
        """The same records, as if they had been copied the other way, out of `cluster`."""
        ranges = self.targetStart, self.targetEnd, self.sourceStart, self.sourceEnd
        runs = [[target, source, count] for source, target, count in self.runs]
        return Span(self.topic, self.partition, cluster, self.targetTopicId, self.sourceTopicId, *ranges, runs)


def spans_in(records: Iterable[Message], claim: int = -1) -> list[Span]:
    """The last version of each span, in the order in which the spans were opened. A plan that was logged after `claim` is never executed."""
    latest = {record.key(): (record.offset(), record.value()) for record in records if b"/" in (record.key() or b"")}
    try:
        spans = [Span(**json.loads(value) | ({"plan": []} if offset > claim else {})) for offset, value in latest.values() if value]
    except (TypeError, ValueError) as error:
        sys.exit(f"copy-records: topic {MAPPING} has a record that this script did not write: {error}")
    return sorted(spans, key=lambda span: (span.epoch, span.number))


class Mapping:
    """The mapping topic of the new cluster. Its single partition also decides which of two runs may write."""

    def __init__(self, cluster: Cluster, topics: list[str]):
        if MAPPING not in cluster.topics:
            self.create(cluster, replicas=len(cluster.topics[topics[0]].partitions[0].replicas))
        cluster.offsets([(MAPPING, 0)], OffsetSpec.latest())  # Waits for the leader.
        self.topics = set(topics)
        self.producer = Producer({**cluster.settings, "enable.idempotence": True, "message.timeout.ms": PATIENCE * 1000})
        self.numbers = itertools.count(1)
        self.epoch = self.append({f"claim:{uuid.uuid4()}": topics})
        """The offset of this run's claim. Spans of a later epoch supersede those of an earlier one, wherever they are in the log."""
        self.consumer = cluster.reader((MAPPING, 0), kafka.OFFSET_BEGINNING)
        self.earlier = spans_in(self.read(self.epoch + 1), claim=self.epoch)

    @staticmethod
    def create(cluster: Cluster, replicas: int) -> None:
        topic = NewTopic(MAPPING, 1, replicas, config={"cleanup.policy": "compact", "segment.bytes": str(16 << 20)})
        try:
            retrying(lambda: cluster.admin.create_topics([topic])[MAPPING].result())
        except KafkaException as error:
            if error.args[0].code() != KafkaError.TOPIC_ALREADY_EXISTS:
                sys.exit(f"copy-records: cannot create topic {MAPPING} in the new cluster: {error.args[0].str()}")

    def append(self, values: dict[str, object]) -> int:
        """Returns the offset of the last record."""
        results: list[tuple[KafkaError | None, int]] = []
        for key, value in values.items():
            text = json.dumps(value, separators=(",", ":"))
            self.producer.produce(MAPPING, text, key, 0, on_delivery=lambda error, record: results.append((error, record.offset())))
        self.producer.flush()
        for error, _ in results:
            if error:
                sys.exit(f"copy-records: cannot write to topic {MAPPING} of the new cluster: {error.str()}")
        return max(offset for _, offset in results)

    def read(self, end: int) -> Iterator[Message]:
        """Reads on to `end`, and exits if a later run has claimed one of the topics."""
        for record in read_until(self.consumer, (MAPPING, 0), end):
            if record.offset() > self.epoch and (record.key() or b"").startswith(b"claim:"):
                if taken := self.topics.intersection(json.loads(record.value())):
                    sys.exit(f"copy-records: stopped, because another run has taken over topic {min(taken)}")
            yield record

    def store(self, spans: Iterable[Span]) -> None:
        """If this returns, any run that takes over will see the spans."""
        values: dict[str, object] = {}
        for span in spans:
            span.epoch, span.number = self.epoch, span.number or next(self.numbers)
            values[f"{span.topic}/{span.partition}/{span.epoch}/{span.number}"] = vars(span)
        if values:
            last = self.append(values)
            for record in self.read(last + 1):
                if record.offset() >= last:
                    break

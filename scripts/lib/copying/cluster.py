"""Requests to one cluster, with retries."""

import sys
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any, TypeVar

import confluent_kafka as kafka
from confluent_kafka import Consumer, IsolationLevel, KafkaError, KafkaException, Message, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, OffsetSpec, TopicDescription

PATIENCE = 300
"""For how many seconds a cluster may be unavailable before the script gives up."""
TRANSIENT = {
    *(KafkaError._TIMED_OUT, KafkaError._TIMED_OUT_QUEUE, KafkaError._TRANSPORT, KafkaError._WAIT_COORD, KafkaError.REQUEST_TIMED_OUT),
    *(KafkaError.LEADER_NOT_AVAILABLE, KafkaError.NOT_LEADER_FOR_PARTITION, KafkaError.OFFSET_NOT_AVAILABLE, KafkaError.UNKNOWN_TOPIC_OR_PART),
    *(KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_NOT_AVAILABLE, KafkaError.COORDINATOR_LOAD_IN_PROGRESS),
    *(KafkaError.FENCED_LEADER_EPOCH, KafkaError.UNKNOWN_LEADER_EPOCH, KafkaError.BROKER_NOT_AVAILABLE, KafkaError.REPLICA_NOT_AVAILABLE),
    # The admin client reports these while it knows no leader.
    *(KafkaError._NOENT, KafkaError._UNKNOWN_PARTITION, KafkaError._UNKNOWN_TOPIC, KafkaError._ALL_BROKERS_DOWN),
    getattr(KafkaError, "_DESTROY_BROKER", KafkaError._TRANSPORT),
}

Place = tuple[str, int]
T = TypeVar("T")


def note(text: str) -> None:
    print(f"copy-records: {text}", file=sys.stderr, flush=True)


def name(place: Place) -> str:
    return f"{place[0]}, partition {place[1]}"


def now() -> float:
    """Seconds on a clock that keeps running while the machine is suspended."""
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


def retrying(action: Callable[[], T]) -> T:
    deadline = now() + PATIENCE
    while True:
        try:
            return action()
        except KafkaException as error:
            if error.args[0].code() not in TRANSIENT or now() > deadline:
                raise
            time.sleep(0.2)


def place_of(record: Message | TopicPartition) -> Place:
    return (record.topic, record.partition) if isinstance(record, TopicPartition) else (record.topic(), record.partition())


class Cluster:
    """The clients of one cluster, and what it says about the topics."""

    def __init__(self, address: str, settings: dict[str, str]):
        # This script reports errors itself. The low log level keeps librdkafka from logging every retry.
        self.settings: dict[str, Any] = {"bootstrap.servers": address, "log_level": 2, **settings}
        self.admin = AdminClient(self.settings)
        try:
            # List all topics, because a Metadata request for a single topic might create it.
            metadata = self.admin.list_topics(timeout=20)
        except KafkaException as error:
            sys.exit(f"copy-records: {address}: {error.args[0].str()}; check the address and the security settings")
        self.id: str = metadata.cluster_id or ""
        self.topics = metadata.topics

    def describe(self, topics: list[str]) -> list[TopicDescription]:
        return retrying(lambda: [future.result() for future in self.admin.describe_topics(kafka.TopicCollection(topics)).values()])

    def identify(self, topics: list[str]) -> dict[str, str]:
        """Topic ids tell a topic from an earlier one of the same name. Before Kafka 2.8, the cluster id has to do."""
        ids = {topic.name: str(topic.topic_id).replace("+", "-").replace("/", "_") for topic in self.describe(topics)}
        return {topic: text if text.strip("A") else self.id for topic, text in ids.items()}

    def offsets(self, places: Iterable[Place], spec: OffsetSpec, isolation: IsolationLevel = IsolationLevel.READ_UNCOMMITTED) -> dict[Place, int]:
        asked = {TopicPartition(*place): spec for place in places}

        def ask() -> dict[Place, int]:
            try:
                return {place_of(at): found.result().offset for at, found in self.admin.list_offsets(asked, isolation_level=isolation).items()}
            except KafkaException:
                self.admin.list_topics(timeout=5)  # The admin client would keep an outdated leader.
                raise

        return retrying(ask)

    def partition_counts(self, topics: list[str]) -> dict[str, int]:
        return {topic.name: len(topic.partitions) for topic in self.describe(topics)}

    def configs(self, topic: str) -> dict[str, str]:
        """The topic's settings, including the inherited ones. Empty if the user may not read them."""
        resource = ConfigResource("topic", topic)
        try:
            return {key: entry.value for key, entry in retrying(lambda: self.admin.describe_configs([resource])[resource].result()).items()}
        except KafkaException as error:
            if error.args[0].code() != KafkaError.TOPIC_AUTHORIZATION_FAILED:
                raise
            return {}

    def config(self, topic: str, key: str, assumed: str) -> str:
        return self.configs(topic).get(key, assumed)

    def consumer(self, **fixed: object) -> Consumer:
        defaults = {"group.id": "martlet-copy", "receive.message.max.bytes": 2**31 - 1, "fetch.wait.max.ms": 100}
        needed = {"enable.auto.commit": False, "enable.partition.eof": True, "auto.offset.reset": "error", **fixed}
        return Consumer({**defaults, **self.settings, **needed})

    def reader(self, place: Place, offset: int) -> Consumer:
        """A consumer of one partition that sees everything from `offset` on, or from the log start if that is later."""
        consumer = self.consumer(**{"auto.offset.reset": "earliest", "isolation.level": "read_uncommitted"})
        consumer.assign([TopicPartition(*place, offset)])
        return consumer

    def read(self, place: Place, offset: int) -> Iterator[Message]:
        consumer = self.reader(place, offset)
        try:
            yield from read_until(consumer, place, self.offsets([place], OffsetSpec.latest())[place])
        finally:
            consumer.close()


def read_until(consumer: Consumer, place: Place, end: int) -> Iterator[Message]:
    """Yields records until the consumer reports the partition's end at `end` or later."""
    while True:
        record = consumer.poll(PATIENCE)
        if record is None:
            sys.exit(f"copy-records: {name(place)} could not be read for {PATIENCE} s")
        if not record.error():
            yield record
        elif record.error().code() != KafkaError._PARTITION_EOF:
            raise KafkaException(record.error())
        elif record.offset() >= end:
            return

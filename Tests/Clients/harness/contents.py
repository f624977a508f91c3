"""Reads everything that a cluster stores, in the form of the releases' listings (`one-node.json` and its siblings)."""

import hashlib
import time
from collections.abc import Iterable, Iterator
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, Consumer, ConsumerGroupTopicPartitions, KafkaError, Message, TopicCollection, TopicPartition
from confluent_kafka.admin import AdminClient, ConfigResource, ConfigSource, OffsetSpec

from harness.waiting import DEADLINE

Partition = tuple[str, int]

READER = "contents-reader"
"""librdkafka's consumer needs a group id. This group never joins and never commits."""


def read_to_end(address: str, partitions: Iterable[Partition], isolation: str, settings: dict[str, str] | None = None) -> dict[Partition, list[Message]]:
    """Every record of the partitions. One consumer reads them all at once, which is much faster than one for each."""
    records: dict[Partition, list[Message]] = {partition: [] for partition in partitions}
    reading = {"enable.auto.commit": False, "enable.partition.eof": True, "check.crcs": True, "fetch.wait.max.ms": 20, "auto.offset.reset": "error"}
    consumer = Consumer({"bootstrap.servers": address, "group.id": READER, "isolation.level": isolation, **reading, **(settings or {})})
    try:
        consumer.assign([TopicPartition(topic, index, OFFSET_BEGINNING) for topic, index in records])
        unfinished, deadline = set(records), time.monotonic() + DEADLINE
        while unfinished:
            assert time.monotonic() < deadline, f"{isolation}: {sorted(unfinished)} cannot be read to the end"
            for message in consumer.consume(10_000, 0.05):
                partition, error = (message.topic(), message.partition()), message.error()
                if error is None:
                    records[partition].append(message)
                else:
                    assert error.code() == KafkaError._PARTITION_EOF, f"{partition}: {error}"
                    unfinished.discard(partition)
    finally:
        consumer.close()
    return records


def summary(records: list[Message]) -> dict[str, Any]:
    """The count of the records, and a hash of their offsets, timestamps, keys, values and headers."""
    digest = hashlib.sha256()
    for record in records:
        digest.update(repr((record.offset(), record.timestamp(), record.key(), record.value(), record.headers())).encode())
    return {"records": len(records), "sha256": digest.hexdigest()}


def offsets(admin: AdminClient, partitions: list[Partition], which: OffsetSpec) -> dict[Partition, int]:
    futures = admin.list_offsets({TopicPartition(*partition): which for partition in partitions}, request_timeout=DEADLINE)
    return {(at.topic, at.partition): future.result().offset for at, future in futures.items()}


def groups(admin: AdminClient) -> dict[str, list[list[Any]]]:
    """The committed offsets of every group, with their metadata."""
    listed = admin.list_consumer_groups(request_timeout=DEADLINE).result()
    assert not listed.errors, listed.errors
    found = {}
    for name in sorted(group.group_id for group in listed.valid):
        committed = admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(name)], request_timeout=DEADLINE)[name].result()
        found[name] = sorted([each.topic, each.partition, each.offset, each.metadata or ""] for each in committed.topic_partitions)
    return found


def contents(address: str) -> dict[str, Any]:
    """`topics` and `groups` are as in a release's listing, which a read_committed consumer made.

    The listings lack the other two keys: `topic_ids`, and `read_uncommitted` for the partitions where that isolation level returns other records.
    """
    admin = AdminClient({"bootstrap.servers": address})
    counts = {name: len(topic.partitions) for name, topic in sorted(admin.list_topics(timeout=DEADLINE).topics.items())}
    assert counts, f"{address} has no topics"
    partitions = [(name, index) for name, count in counts.items() for index in range(count)]
    starts, ends = offsets(admin, partitions, OffsetSpec.earliest()), offsets(admin, partitions, OffsetSpec.latest())
    committed, uncommitted = (
        {partition: summary(records) for partition, records in read_to_end(address, partitions, isolation).items()}
        for isolation in ("read_committed", "read_uncommitted")
    )
    configs = admin.describe_configs([ConfigResource(ConfigResource.Type.TOPIC, name) for name in counts], request_timeout=DEADLINE)
    topics = {
        resource.name: {
            "partitions": [{"start": starts[at], "end": ends[at], **committed[at]} for at in partitions if at[0] == resource.name],
            "settings": {key: entry.value for key, entry in future.result().items() if entry.source == ConfigSource.DYNAMIC_TOPIC_CONFIG.value},
        }
        for resource, future in configs.items()
    }
    described = admin.describe_topics(TopicCollection(list(counts)), request_timeout=DEADLINE)
    return {
        "topics": topics,
        "groups": groups(admin),
        "topic_ids": {name: str(future.result().topic_id) for name, future in described.items()},
        "read_uncommitted": {f"{name}-{index}": found for (name, index), found in uncommitted.items() if found != committed[name, index]},
    }


def differences(expected: dict[str, Any], found: dict[str, Any]) -> Iterator[str]:
    """One line for each topic, group or partition that is missing, changed or unexpected."""
    for section in sorted(expected.keys() | found.keys()):
        for name in sorted(expected[section].keys() | found[section].keys()):
            if expected[section].get(name) != found[section].get(name):
                yield f"{section}, {name}: expected {expected[section].get(name)}, found {found[section].get(name)}"


def assert_contents(expected: dict[str, Any], found: dict[str, Any]) -> None:
    wrong = list(differences(expected, found))
    assert not wrong, "\n".join(wrong)

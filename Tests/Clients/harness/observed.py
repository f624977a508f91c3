"""An application's state, and all that a client can observe of it, for comparing two clusters. docs/reference/moves.md has the lists."""

from typing import Any

from confluent_kafka import Producer

from adapters import Confluent, Java
from harness.mirror import Site
from harness.node import Node
from harness.waiting import DEADLINE, until
from harness.workers import Worker

# Defaults that only the old cluster has.
BROKER_DEFAULTS = {"message.max.bytes": "200000", "compression.type": "gzip", "log.message.timestamp.type": "LogAppendTime"}
QUEUE_SETTINGS = {"share.isolation.level": "read_committed", "share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": "20000"}


def write_jobs(node: Node, topic: str, label: str) -> None:
    """An aborted and a committed transaction."""
    producer = Producer({"bootstrap.servers": node.address, "transactional.id": "bank", "log_level": 2})
    producer.init_transactions(DEADLINE)
    for outcome, end in ("aborted", producer.abort_transaction), ("committed", producer.commit_transaction):
        producer.begin_transaction()
        producer.produce(topic, f"{outcome} {label}", key="key", headers={"name": "value"}, partition=0)
        assert producer.flush(DEADLINE) == 0
        end(DEADLINE)


def work(node: Node, group: str, topic: str, last: str, library: str = "java") -> list[str]:
    """The values that a worker of a share group gets, up to `last`."""
    worker = Worker(library, node.address, group, topic)
    try:
        until(f"{group} gets '{last}'", lambda: last in worker.values)
        worker.close()
    finally:
        worker.kill()
    return worker.values


def set_up(node: Node, topic: str, *settings: str) -> None:
    """A topic with transactions and deleted records, a consumer group, a queue, and a group that has only settings."""
    site, java = Site(node), Java(node.address)
    site.create(topic, 2, "retention.ms=86400000", *settings)
    site.write(topic, 3)
    java.delete_records(topic, 0, 2)
    write_jobs(node, topic, "before")
    site.commit("readers", topic, 3, "note")
    for group in "payers", "unstarted":
        java.call("change-configs", group_config=group, set=QUEUE_SETTINGS, delete=[])
    assert work(node, "payers", topic, "committed before", "librdkafka")[1:] == ["committed before"]


def observe(node: Node, topic: str) -> dict[str, Any]:
    java, librdkafka = Java(node.address), Confluent(node.address)

    def values(**resource: str) -> dict[str, str]:
        found = java.call("describe-configs", **resource)
        return {name: entry["value"] for name, entry in found.items() if name != "archive.origin"}

    records = java.replay(topic, 0)
    return {
        "records": records,
        "committed records": librdkafka.replay(topic, 0),
        "uncommitted records": librdkafka.replay(topic, 0, "read_uncommitted"),
        "ends": [java.watermarks(topic, partition) for partition in (0, 1)],
        "offset by time": java.offset_for_time(topic, 0, records[-1].timestamp),
        "partitions": len(librdkafka.admin().list_topics(topic, DEADLINE).topics[topic].partitions),
        "topic settings": values(topic=topic),
        "group settings": [values(group_config=group) for group in ("payers", "unstarted", "readers")],
        "committed offset": Site(node).committed("readers", topic),
        "consumer groups": java.call("groups"),
        "groups": sorted((group.group_id, group.type.name) for group in librdkafka.admin().list_consumer_groups().result(DEADLINE).valid),
    }

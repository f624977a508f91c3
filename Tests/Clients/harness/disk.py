"""A small file system, and what fills it."""

import contextlib
import time

from confluent_kafka import Consumer, Producer, TopicPartition

SIZE_MB = 160
"""Of the disk that the fixture `small_disk` makes."""
OWN_BOOKS_MB = 81
"""What btrfs keeps of such a disk for itself."""


def produce(node, topic: str, count: int, timeout_s: float, partition: int = 0, idempotent: bool = False) -> tuple[list[int], set[str]]:
    """Sends up to `count` records of 4 kB. Returns the offsets acknowledged, and the errors.

    Unless the producer is idempotent, a leader change duplicates the records in flight.
    """
    offsets: list[int] = []
    errors: set[str] = set()

    def report(error, message):
        if error:
            errors.add(error.name())
        else:
            offsets.append(message.offset())

    producer = Producer({"bootstrap.servers": node.address, "acks": "all", "enable.idempotence": idempotent, "message.timeout.ms": int(timeout_s * 1000)})
    for number in range(count):
        while True:
            try:
                producer.produce(topic, number.to_bytes(4, "big") * 1000, partition=partition, callback=report)
                break
            except BufferError:
                producer.poll(0.1)
        producer.poll(0)
    producer.flush(timeout_s + 5)
    return offsets, errors


def read_all(node, topic: str, end: int, partition: int = 0) -> list[int]:
    """The offsets that a consumer finds, up to `end`."""
    consumer = Consumer({"bootstrap.servers": node.address, "group.id": "unused", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, partition, 0)])
    found: list[int] = []
    deadline = time.monotonic() + 30
    with contextlib.closing(consumer):
        while (not found or found[-1] < end) and time.monotonic() < deadline:
            found += [m.offset() for m in consumer.consume(1000, 0.5) if not m.error()]
    return found

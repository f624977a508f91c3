"""A record in and out again through each client library, however it connects."""

import asyncio
import subprocess
import uuid

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from confluent_kafka import Consumer, Producer
from confluent_kafka import TopicPartition as ConfluentPartition
from kafka import KafkaConsumer, KafkaProducer
from kafka import TopicPartition as KafkaPythonPartition

from adapters.goprogram import decoded, line, program, run
from adapters.java import JavaClient
from harness.records import Record
from harness.waiting import DEADLINE


def confluent(settings: dict[str, str], topic: str, value: bytes) -> bytes:
    producer = Producer(settings)
    producer.produce(topic, value, partition=0)
    assert producer.flush(DEADLINE) == 0
    consumer = Consumer({**settings, "group.id": uuid.uuid4().hex, "enable.auto.commit": False})
    try:
        consumer.assign([ConfluentPartition(topic, 0, 0)])
        message = consumer.poll(DEADLINE)
        assert message is not None and message.error() is None, message and message.error()
        return message.value()
    finally:
        consumer.close()


def kcat(settings: dict[str, str], bootstrap: str, topic: str, value: bytes) -> bytes:
    command = ["kcat", "-b", bootstrap, "-t", topic, "-p", "0"]
    for key, setting in settings.items():
        command += ["-X", f"{key}={setting}"]
    subprocess.run([*command, "-P"], input=value, check=True, timeout=DEADLINE)
    return subprocess.run([*command, "-C", "-o", "0", "-c", "1", "-q", "-f", "%s"], capture_output=True, check=True, timeout=DEADLINE).stdout


def kafka_python(settings: dict[str, str], topic: str, value: bytes) -> bytes:
    producer = KafkaProducer(**settings)
    producer.send(topic, value, partition=0).get(DEADLINE)
    producer.close()
    consumer = KafkaConsumer(**settings, consumer_timeout_ms=DEADLINE * 1000)
    try:
        at = KafkaPythonPartition(topic, 0)
        consumer.assign([at])
        consumer.seek(at, 0)
        return next(iter(consumer)).value
    finally:
        consumer.close()


def aiokafka(settings: dict[str, object], topic: str, value: bytes) -> bytes:
    async def both() -> bytes:
        async with AIOKafkaProducer(**settings) as producer:
            await producer.send_and_wait(topic, value, partition=0)
        async with AIOKafkaConsumer(**settings) as consumer:
            at = TopicPartition(topic, 0)
            consumer.assign([at])
            consumer.seek(at, 0)
            return (await asyncio.wait_for(consumer.getone(), DEADLINE)).value

    return asyncio.run(both())


def sarama(flags: list[str], topic: str, value: bytes) -> bytes:
    flags = ["-topic", topic, *flags]
    answers = run([program("sarama-client"), "produce", *flags], line(0, Record(value)) + "\n")
    assert "error" not in answers[0], answers
    return decoded(run([program("sarama-client"), "consume", *flags, "-offset", "0", "-count", "1"])[0]["value"])


def java(kind: type[JavaClient], settings: dict[str, str], bootstrap: str, topic: str, value: bytes) -> bytes:
    client = kind(bootstrap)
    client.settings = settings
    assert client.produce(topic, 0, [Record(value)], timeout=DEADLINE) == [(0, 0)]  # the first of all loads Java's TLS
    return client.consume(topic, 0, 0, 1, timeout=DEADLINE)[0].value

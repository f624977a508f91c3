"""Fills, inspects and restores an archive."""

import json
import os
import subprocess
from typing import Any

from confluent_kafka import TopicPartition

from adapters import Confluent
from harness import store as s3
from harness.cluster import Cluster
from harness.logins import SCRAM_256
from harness.node import Node, binary
from harness.records import Record
from harness.waiting import DEADLINE

# Nothing but a flush takes a recovery point or uploads a few records.
CONFIG = {"archive": "s3://records/test", "log.retention.check.interval.ms": "300"}
TIERED = {"remote.storage.enable": "true"}
SECURED = {
    "sasl.enabled.mechanisms": SCRAM_256,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
}


def restore(node: Node, *words: str, status: int = 0) -> str:
    """The archive's settings come from the node's file. It does not wait for the former owner's heartbeat to end."""
    return node.martlet("archive", "restore", "--take-over", "--config", str(node.config), *words, status=status, **s3.VARIABLES)


def inspect(node: Node, *words: str, status: int = 0) -> str:
    """Runs `archive list` or `archive verify`, which need no cluster."""
    command = [binary(), "archive", *words, "--config", str(node.config)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE, env={**os.environ, **s3.VARIABLES})
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def flush(node: Node) -> None:
    node.martlet("archive", "flush")


def objects(endpoint: str, under: str = "") -> dict[str, str]:
    """The checksum of each object, by name."""
    pages = s3.client(endpoint).get_paginator("list_objects_v2").paginate(Bucket="records", Prefix=f"test/{under}")
    return {found["Key"]: found["ETag"] for page in pages for found in page.get("Contents", []) if "/heartbeats/" not in found["Key"]}


def values(node: Node | Cluster, topic: str, partition: int = 0) -> list[bytes]:
    return [record.value for record in Confluent(node.address).replay(topic, partition)]


def write(node: Node, topic: str, texts: list[bytes], partition: int = 0, **fields: Any) -> None:
    Confluent(node.address).produce(topic, partition, [Record(text, **fields) for text in texts])


def commit(node: Node, group: str, topic: str, offset: int) -> None:
    line = json.dumps({"group": group, "topic": topic, "partition": 0, "offset": offset})
    node.martlet("groups", "import", "-", "--execute", stdin=line)


def committed(node: Node, group: str, topic: str) -> int:
    consumer = Confluent(node.address).consumer(**{"group.id": group})
    try:
        return consumer.committed([TopicPartition(topic, 0)], DEADLINE)[0].offset
    finally:
        consumer.close()

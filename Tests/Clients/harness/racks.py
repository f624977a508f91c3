"""Clusters whose nodes stand in racks, and where their replicas are."""

import collections
import json
from typing import Any

from confluent_kafka import Producer

from harness.cluster import Cluster
from harness.node import Node
from harness.waiting import DEADLINE


def start_in_racks(cluster: Cluster, racks: str) -> Cluster:
    """Each letter is a node's rack."""
    for node, rack in zip(cluster.nodes, racks, strict=True):
        node.arguments += ["--set", f"broker.rack={rack}"]
    cluster.start()
    return cluster


def add_in_racks(cluster: Cluster, racks: str) -> list[Node]:
    return [cluster.add("--set", f"broker.rack={rack}") for rack in racks]


def fill(cluster: Cluster, topic: str, sizes: list[int]) -> None:
    """Creates a topic with a partition of about each size, in bytes."""
    cluster.nodes[0].martlet("topics", "create", topic, "--partitions", str(len(sizes)), "--replication-factor", "3")
    producer = Producer({"bootstrap.servers": cluster.address, "log_level": 0})
    for partition, size in enumerate(sizes):
        for _ in range(size // 50_000):
            producer.produce(topic, bytes(50_000), partition=partition)
        assert producer.flush(DEADLINE) == 0


def counts(cluster: Cluster, topic: str, *, of_leaders: bool = False) -> list[int]:
    """The replicas or the preferred leaderships of each node."""
    found = collections.Counter(node for partition in cluster.partitions(topic) for node in partition["replicas"][: 1 if of_leaders else None])
    return [found[number] for number in range(1, len(cluster.nodes) + 1)]


def report(node: Node) -> dict[str, Any]:
    """That of `martlet cluster status`, whatever its verdict."""
    text = node.martlet("cluster", "status", "--output", "json", status=None)
    return json.JSONDecoder().raw_decode(text)[0] if text.startswith("{") else {"problems": [], "nodes": []}


def problem(node: Node, kind: str) -> dict[str, Any] | None:
    return next((found for found in report(node)["problems"] if found["kind"] == kind), None)


def voters(node: Node) -> list[int]:
    return [each["id"] for each in report(node)["nodes"] if each.get("isVoter")]

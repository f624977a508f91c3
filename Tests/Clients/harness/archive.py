"""Nodes with tiered storage, and the progress of their uploads."""

import os
import subprocess
import time
import urllib.request
from collections.abc import Callable

from adapters import Java
from harness import store as s3
from harness.cluster import Cluster
from harness.faulty_store import FaultyStore
from harness.node import Node, binary
from harness.store import VARIABLES
from harness.waiting import DEADLINE

QUICK = {
    "archive": "s3://records/test",
    "limits.archive.object-bytes-max": "100000",
    "limits.archive.delay-max-ms": "300",
    # After a kill of all nodes, uploads wait for two missed heartbeats.
    "limits.archive.heartbeat-interval-ms": "1000",
    "limits.archive.keep-inherited-ms": "1",
    "limits.archive.keep-replaced-ms": "1",
    "log.retention.check.interval.ms": "300",
}
ARCHIVED = {"remote.storage.enable": "true", "local.retention.bytes": "100000", "segment.bytes": "1048576"}


def archiving_node(new_node: Callable[..., Node], endpoint: str, config: dict[str, str]) -> Node:
    node = new_node({**config, "archive.endpoint": endpoint}, start=False)
    node.environment = VARIABLES
    node.start()
    return node


def archiving_cluster(new_cluster: Callable[..., Cluster], endpoint: str, config: dict[str, str]) -> Cluster:
    cluster = new_cluster(config={**config, "archive.endpoint": endpoint}, start=False)
    for node in cluster.nodes:
        node.environment = VARIABLES
    cluster.start()
    return cluster


def figure(node: Node, name: str, topic: str) -> int:
    """One of /metrics; 0 if it is not there."""
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/metrics", timeout=DEADLINE) as answer:
        lines = answer.read().decode().splitlines()
    return sum(int(float(line.split()[-1])) for line in lines if line.startswith(f'{name}{{topic="{topic}"'))


def wait_until_archived(nodes: list[Node], topic: str, timeout: float = DEADLINE) -> None:
    end = time.monotonic() + timeout
    while True:
        waiting = sum(figure(node, "martlet_archive_waiting_bytes", topic) for node in nodes)
        if waiting == 0 and sum(figure(node, "martlet_archive_bytes", topic) for node in nodes) > 0:
            return
        assert time.monotonic() < end, f"{waiting} bytes of {topic} are still not archived"
        time.sleep(0.2)


def archive(store: FaultyStore, *words: str, status: int = 0) -> str:
    command = [binary(), "archive", *words, "--archive", QUICK["archive"], "--archive-endpoint", store.endpoint]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE, env={**os.environ, **s3.VARIABLES})
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def listed(node: Node, topic: str, which: str, partitions: int = 1) -> list[int]:
    return list(Java(node.address).call("list-offsets", topic=topic, partitions=list(range(partitions)), which=which).values())

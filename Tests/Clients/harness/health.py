"""The health of a cluster, as its commands and its clients see it."""

import json
import subprocess
from typing import Any

from confluent_kafka import Consumer, KafkaException, TopicPartition

from harness.cluster import Cluster
from harness.load import Load
from harness.node import Node, binary
from harness.waiting import until


def problems(node: Node) -> set[tuple[str, int | None]]:
    verdict = json.loads(node.martlet("cluster", "status", "--output", "json", status=None))
    return {(problem["kind"], problem.get("node")) for problem in verdict["problems"]}


def doctor(bootstrap: str, *options: str, timeout: int = 20) -> dict:
    """What it finds; its status says whether that is anything."""
    command = [binary(), "doctor", "--bootstrap", bootstrap, "--output", "json", "--timeout", str(timeout), *options]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert done.stderr == "", done.stderr
    found = json.loads(done.stdout)
    assert done.returncode == (1 if found["findings"] else 0 if found["isComplete"] else 3)
    assert found["isWell"] == (done.returncode == 0)
    return found


def kinds(found: dict) -> list[tuple[str, int | None]]:
    return [(f["kind"], f.get("node")) for f in found["findings"]]


def run(node: Node, *words: str, program: str | None = None) -> subprocess.CompletedProcess[str]:
    command = [program or binary(), *words, "--bootstrap", node.address, "--timeout", "10"]
    return subprocess.run(command, capture_output=True, text=True, timeout=90)


def change(node: Node, *words: str) -> None:
    done = subprocess.run([binary(), *words, "--bootstrap", node.address, "--timeout", "60"], capture_output=True, text=True, timeout=150)
    assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}"


def status(node: Node) -> dict[str, Any]:
    """The report; an empty one if the command timed out."""
    return json.loads(run(node, "cluster", "status", "--output", "json").stdout or '{"nodes": [], "problems": []}')


def wait_for_healthy_status(node: Node, *flags: str) -> str:
    """The output of `cluster status` once it succeeds. For a cluster that is recovering."""

    def attempt() -> str:
        done = run(node, "cluster", "status", *flags)
        return done.stdout if done.returncode == 0 else ""

    return until(f"`cluster status` succeeds with the flags {flags}", attempt, pause=0.25)


def leaders(cluster: Cluster, loads: list[Load]) -> set[int]:
    return {partition["leader"] for load in loads for partition in cluster.partitions(load.topic)}


def commits(cluster: Cluster, group: str, topic: str) -> bool:
    consumer = Consumer({"bootstrap.servers": cluster.address, "group.id": group, "log_level": 0})
    try:
        return not any(p.error for p in consumer.commit(offsets=[TopicPartition(topic, 0, 1)], asynchronous=False))
    except KafkaException:
        return False
    finally:
        consumer.close()

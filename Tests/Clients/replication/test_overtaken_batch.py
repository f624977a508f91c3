"""The Java producer sends many batches to a new leader while the former leader has not responded to an earlier one."""

import contextlib
import json
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor

import pytest

from adapters.confluent import Confluent
from adapters.goprogram import line
from harness import jvm
from harness.admin import read
from harness.cluster import Cluster
from harness.node import Node
from harness.records import Record
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.measures(seconds=15)

TOPIC, PARTITIONS = "orders", 3
LATER_BATCHES = 8
"""More than the five that Kafka remembers."""

Send = Callable[[int, int], Future[int]]
"""Sends a record, given its partition and its number. The result is its offset."""


@contextlib.contextmanager
def producer(library: str, bootstrap: str) -> Iterator[Send]:
    settings = {"enable.idempotence": "true", "acks": "all", "metadata.max.age.ms": 200}
    options = {"bootstrap": bootstrap, "topic": TOPIC, "partitions": PARTITIONS, "settings": settings}
    futures: dict[int, Future[int]] = {}
    command = jvm.command(library, "produce", json.dumps(options))

    def read_results() -> None:
        for result in map(json.loads, process.stdout):
            if "error" in result:
                futures[result["index"]].set_exception(RuntimeError(result["error"]))
            elif "offset" in result:
                futures[result["index"]].set_result(result["offset"])

    def send(partition: int, number: int) -> Future[int]:
        index = number * PARTITIONS + partition
        futures[index] = Future()
        print(line(index, Record(b"%d" % number)), file=process.stdin, flush=True)
        return futures[index]

    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process, ThreadPoolExecutor(1) as pool:
        reading = pool.submit(read_results)
        try:
            yield send
        finally:
            process.kill()
        reading.result()


def last_entry(node: Node) -> int:
    return next(group["last"] for group in read(node, "/debug/raft?all")["groups"] if group["name"] == f"{TOPIC}-0")


@pytest.mark.parametrize("library", jvm.RELEASES)
def test_the_retry_of_an_overtaken_batch_is_acknowledged(new_cluster: Callable[..., Cluster], library: str) -> None:
    cluster = new_cluster()
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic(TOPIC, PARTITIONS, replicas=3) == 0
    with producer(library, cluster.address) as send:
        # This connects the client to every node, so that it need not request metadata from the paused one.
        assert [send(partition, 0).result(DEADLINE) for partition in range(PARTITIONS)] == [0] * PARTITIONS
        cluster.wait_healthy()
        leader = cluster.leader(TOPIC, 0)
        followers, before = [node for node in cluster.nodes if node is not leader], last_entry(leader)

        # The followers find record 1 in their sockets when the leader can no longer acknowledge it.
        for node in followers:
            cluster.pause(node)
        overtaken = send(0, 1)
        until("the leader replicates record 1", lambda: last_entry(leader) > before, pause=0.005)
        cluster.pause(leader)
        for node in followers:
            cluster.resume(node)
        until("another node leads", lambda: cluster.leader(TOPIC, 0, followers[0]) is not leader)
        # The client refreshes its metadata five times meanwhile.
        time.sleep(1)

        later = range(2, 2 + LATER_BATCHES)
        assert [send(0, number).result(DEADLINE) for number in later] == list(later)
        leader.kill()
        assert overtaken.result(20) == 1
        assert send(0, later.stop).result(DEADLINE) == later.stop
    stored = Confluent(cluster.address).consume(TOPIC, 0, 0, later.stop + 1)
    assert [record.value for record in stored] == [b"%d" % number for number in range(later.stop + 1)]

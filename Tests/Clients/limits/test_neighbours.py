"""A misbehaving client is bounded and named in the log once, and others are served. scripts/measure/neighbours measures their latency."""

import contextlib
import os
from collections.abc import Callable

import pytest
from confluent_kafka import Producer

from adapters.confluent import Confluent
from adapters.java import Java
from harness import batches, offenders, released
from harness.cluster import Cluster
from harness.node import Node
from harness.offenders import compact
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=25)


@pytest.mark.parametrize("kind", ["announced-frames", "slow-frames", "long-names", "many-names", "packed-batches", "rebalances", "commits"])
def test_an_offender_is_logged_once_and_others_are_served(new_node: Callable[..., Node], kind: str) -> None:
    config = offenders.node_config(256) | {"group.initial.rebalance.delay.ms": 0, "limits.connections.request-decompressed-bytes-max": "100MiB"}
    if kind == "announced-frames":
        config |= {"limits.connections.handshake-max-ms": 500, "limits.connections.stalled-frame-max-ms": 2000}
    node = new_node(config)
    offenders.grant(node, offenders.USER, offenders.TOPIC, offenders.GROUP)
    log_start = len(node.log.read_text())

    def lines() -> list[str]:
        return offenders.lines_about(node.log.read_text()[log_start:])

    with contextlib.closing(offenders.KINDS[kind](node)) as offender, Wire(node.host, node.port) as neighbour:
        until("the log names the offender", lambda: next(offender) or lines(), pause=0)
        for _ in range(2):
            next(offender)
            assert neighbour.produce(offenders.TOPIC, 0, batches.batch([os.urandom(900_000)]))[0] == 0
        assert offenders.is_named_once(lines()), lines()


def test_an_idempotent_producer_keeps_its_order_when_some_batches_go_to_a_worker_thread(new_node: Callable[..., Node]) -> None:
    node = new_node({})
    node.martlet("topics", "create", "mixed", "--partitions", "1")
    settings = {"enable.idempotence": True, "compression.type": "zstd", "message.max.bytes": 30 << 20, "batch.num.messages": 1, "linger.ms": 0}
    producer, delivered = Producer({"bootstrap.servers": node.address, **settings}), []
    sizes = [10, 2 << 20, 10, 10, 20 << 20, 10, 300_000] * 4
    for size in sizes:
        producer.produce("mixed", bytes(size), on_delivery=lambda error, message: delivered.append((error, message.offset(), len(message))))
    assert producer.flush(DEADLINE) == 0
    assert delivered == [(None, offset, size) for offset, size in enumerate(sizes)]
    assert Confluent(node.address).watermarks("mixed", 0) == (0, len(sizes))


def test_long_names_that_a_release_has_stored_are_listed_shortened(new_cluster: Callable[..., Cluster]) -> None:
    cluster, name = new_cluster(1, start=False), b"n" * 40_000
    released.V0_2.start_cluster(cluster, "long-names")
    [node] = cluster.nodes
    shortened = name[:32_764] + b"..."
    assert until("the Java client lists the group", lambda: Java(node.address).call("groups")) == [shortened.decode()]
    with Wire(node.host, node.port) as wire:
        until("the transactional id is listed", lambda: compact(shortened) in wire.call(66, 0, b"\0\1\1\0").data)

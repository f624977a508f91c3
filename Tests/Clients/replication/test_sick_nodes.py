"""A node without space, inodes or descriptors keeps running, reports it, and lets the others lead. A move obeys its throttle."""

import contextlib
import functools
import os
import pathlib
import subprocess
import time
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, TopicPartition

from adapters import Java
from harness.admin import Metrics
from harness.batches import batch
from harness.cluster import Cluster
from harness.descriptors import limit_descriptors
from harness.disk import produce
from harness.durability import finish, start_loads
from harness.health import change, commits, leaders, status
from harness.load import ConfluentLoad, JavaLoad
from harness.node import Node
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=30)

wait_until = functools.partial(until, timeout=60, pause=0.2)


def reports(node: Node, kind: str) -> bool:
    return any(problem["kind"] == kind for problem in status(node)["problems"])


@pytest.mark.timeout(300)
def test_other_nodes_lead_while_one_has_no_space_or_no_inodes(new_cluster: Callable[..., Cluster], small_disk: pathlib.Path) -> None:
    """Each shortage lasts until all work is done, so the test needs no time limit to tell a takeover from a stall."""
    if os.environ.get("MARTLET_SMALL_DISK", "tmpfs") != "tmpfs":
        pytest.skip("only a tmpfs can change its number of inodes")
    cluster = new_cluster(config={"log.roll.ms": 500}, start=False)
    sick = cluster.nodes[0]
    (sick.directory / "data").symlink_to(small_disk)
    cluster.start()
    loads = start_loads(cluster, [ConfluentLoad, JavaLoad], rate=50)

    def limit_inodes(free: int) -> bool:
        disk = os.statvfs(small_disk)
        return subprocess.run(["mount", "-o", f"remount,nr_inodes={disk.f_files - disk.f_ffree + free}", small_disk]).returncode == 0

    def check_work_goes_on(kind: str) -> None:
        wait_until("other nodes lead", lambda: leaders(cluster, loads) <= {2, 3})
        sent = [load.sent for load in loads]
        wait_until(
            "every partition accepts writes", lambda: all(n in load.acknowledged for load, first in zip(loads, sent) for n in range(first, first + 3))
        )
        wait_until("an offset is committed", lambda: commits(cluster, group, loads[0].topic))
        wait_until(f"the verdict has {kind}", lambda: reports(sick, kind))

    try:
        wait_until("node 1 leads", lambda: 1 in leaders(cluster, loads))
        group = next(name for name in (f"group-{n}" for n in range(200)) if cluster.coordinator(name) is sick)
        with (small_disk / "other").open("wb", buffering=0) as file, contextlib.suppress(OSError):
            while True:
                file.write(bytes(1 << 20))
        check_work_goes_on("disk_full")
        (small_disk / "other").unlink()
        wait_until("node 1 leads again", lambda: 1 in leaders(cluster, loads))
        wait_until("no inode is free", lambda: limit_inodes(0))
        check_work_goes_on("out_of_files")
        assert limit_inodes(100_000)
        wait_until("all is well", lambda: status(sick).get("isWell"))
    finally:
        for load in loads:
            load.stopping.set()
    finish(cluster, loads)


def test_consumers_read_more_partitions_than_the_node_may_open_files(new_node: Callable[..., Node]) -> None:
    node, partitions = new_node(start=False), 400
    node.wrapper = ["prlimit", "--nofile=256:256"]
    node.start()
    values = {p: os.urandom(17_000) for p in range(partitions)}
    with Wire(node.host, node.port) as wire:
        wait_until("the topic is created", lambda: wire.create_topic("wide", partitions) == 0)
        assert all(wire.produce("wide", p, batch([value])) == (0, 0) for p, value in values.items())
    assert node.stop() == 0
    node.start()
    consumers = [Consumer({"bootstrap.servers": node.address, "group.id": "unused", "enable.auto.commit": False}) for _ in range(3)]
    for consumer in consumers:
        consumer.assign([TopicPartition("wide", p, 0) for p in values])
    for consumer in consumers:
        with contextlib.closing(consumer):
            assert {record.partition(): record.value() for record in consumer.consume(partitions, 60)} == values
    assert not reports(node, "out_of_files")
    assert "run out of file descriptors" not in node.log.read_text()


def test_a_write_waits_for_a_descriptor(new_node: Callable[..., Node]) -> None:
    node = new_node(config={"limits.journal.segment-bytes": 4096})
    with Wire(node.host, node.port) as wire:
        assert wire.api_versions()
        limit_descriptors(node, 0)
        assert wire.create_topic("new") == 0
        wire.send(0, 7, wire.produce_body("new", 0, batch([bytes(8192)]), timeout_ms=60_000))
        assert node.says("run out of file descriptors")
        limit_descriptors(node, 1000)
        assert wire.produce_answer(wire.receive()[1]) == (0, 0)
    wait_until("all is well", lambda: status(node).get("isWell"))


def test_a_move_obeys_limits_that_are_set_at_run_time(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    change(cluster.nodes[0], "topics", "create", "moved", "--partitions", "1", "--replication-factor", "1")
    assert len(produce(cluster, "moved", 2000, 60)[0]) == 2000
    (source,) = cluster.partitions("moved")[0]["replicas"]
    leader, target, admin = cluster.nodes[source - 1], source % 3 + 1, Java(cluster.address)

    def sent() -> float:
        return Metrics(leader).sum("martlet_raft_snapshot_sent_bytes_total")

    # As kafka-reassign-partitions does with --throttle.
    admin.change_configs("moved", {"leader.replication.throttled.replicas": f"0:{source}"}, [])
    admin.change_node_settings(source, {"leader.replication.throttled.rate": "1000"}, [])
    change(leader, "cluster", "configure", "--node", str(target), "limits.snapshots.bytes-per-second=1KiB")
    admin.call("reassign", topic="moved", partitions=[0], replicas=[source, target])
    wait_until("the copy begins", lambda: sent() > 4000)
    time.sleep(1)
    assert sent() < 2 << 20
    change(leader, "cluster", "configure", "--node", str(target), "--delete", "limits.snapshots.bytes-per-second")
    time.sleep(1)
    assert sent() < 2 << 20
    admin.change_node_settings(source, {}, ["leader.replication.throttled.rate"])
    wait_until("the new replica is in sync", lambda: sent() > 8_000_000 and len(cluster.partitions("moved")[0]["isr"]) == 2)

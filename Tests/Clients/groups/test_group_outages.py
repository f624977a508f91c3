"""Applications that work on Kafka keep working when a load balancer restarts, a topic is recreated, or a consumer ends abruptly."""

import contextlib
import subprocess
import sys
import time
from collections.abc import Callable

import pytest
from confluent_kafka import OFFSET_INVALID, Consumer, TopicPartition

from harness.cluster import Cluster
from harness.groups import KIP_848_LIBRARIES, Front, join
from harness.members import Group
from harness.mirror import Site
from harness.node import Node, free_ports
from harness.proxy import Proxy
from harness.records import fresh
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=45)

ENDS_WITHOUT_CLOSE = """
import sys, time
from confluent_kafka import Consumer
members = [Consumer({"bootstrap.servers": sys.argv[1], "group.id": sys.argv[2], "group.protocol": "consumer"}) for _ in range(2)]
for member in members:
    member.subscribe([sys.argv[3]], on_assign=lambda *_: None)
end = float("inf")
while time.time() < end:
    for member in members:
        member.poll(0.05)
    if all(member.assignment() for member in members):
        end = min(end, time.time() + 0.5)
members[0].close()
time.sleep(0.5)
"""


def test_a_load_balancer_that_restarts_costs_no_member_its_place(new_node: Callable[..., Node]) -> None:
    port = free_ports(1)[0]
    node = new_node({"advertised": f"127.0.0.1:{port}"})
    with Proxy(port, node.port) as proxy, contextlib.ExitStack() as stack:
        groups = [stack.enter_context(Group(Front(node, proxy), "confluent", protocol=name, assignor="range")) for name in ("classic", "consumer")]
        for group in groups:
            group.wait_shared([join(group, library) for library in KIP_848_LIBRARIES])
        before = [len(group.rebalances()) for group in groups]
        proxy.is_down = True
        proxy.drop(set(proxy.open))
        time.sleep(6)
        proxy.is_down = False
        # The Java consumer may rejoin by itself when the path is back.
        for group, count in zip(groups, before):
            assert {cause["kind"] for rebalance in group.rebalances()[count:] for cause in rebalance["causes"]} <= {"leaderRejoined"}


def test_a_topic_recreated_while_coordinators_are_frozen_inherits_no_offsets(new_cluster: Callable[..., Cluster]) -> None:
    cluster, names = new_cluster(), [f"app-{number}" for number in range(6)]
    first, _, frozen = cluster.nodes
    first.martlet("topics", "create", "orders", "--partitions", "1")
    consumers = [Consumer({"bootstrap.servers": first.address, "group.id": name}) for name in names]
    for consumer in consumers:
        consumer.commit(offsets=[TopicPartition("orders", 0, 100)], asynchronous=False)
        consumer.close()
    assert frozen in [cluster.coordinator(name) for name in names]
    cluster.pause(frozen)
    first.martlet("topics", "delete", "orders")
    first.martlet("topics", "create", "orders", "--partitions", "1")
    time.sleep(1)
    cluster.resume(frozen)
    cluster.wait_healthy()
    for name in names:
        with contextlib.closing(Consumer({"bootstrap.servers": first.address, "group.id": name})) as consumer:
            assert consumer.committed([TopicPartition("orders", 0)], DEADLINE)[0].offset == OFFSET_INVALID


def test_librdkafka_reads_a_recreated_topic_whose_leader_epoch_has_fallen(new_node: Callable[..., Node]) -> None:
    node = new_node({"auto.create.topics.enable": False})
    site = Site(node)
    site.write(site.create("orders"), 1)
    node.stop()
    node.start()
    with contextlib.closing(site.consumer("app", {"auto.offset.reset": "earliest", "topic.metadata.refresh.interval.ms": 200})) as consumer:
        consumer.subscribe(["orders"])
        assert consumer.poll(DEADLINE).offset() == 0
        node.martlet("topics", "delete", "orders")
        until("the partition is revoked", lambda: consumer.poll(0.05) is None and not consumer.assignment())
        # A node that is killed has not saved the epochs of deleted topics either.
        node.stop()
        (node.directory / "data/deleted-topics").unlink(missing_ok=True)
        node.start()
        site.write(site.create("orders"), 1)
        assert until("the new record arrives", lambda: [record.offset() for record in consumer.consume(1, 0.1) if not record.error()]) == [0]


def test_librdkafka_ends_without_close_just_after_another_member_left(martlet: Node) -> None:
    with Group(martlet, "confluent") as group:
        subprocess.run([sys.executable, "-c", ENDS_WITHOUT_CLOSE, martlet.address, group.name, group.topic], check=True, timeout=30)


def test_a_static_member_may_restart_at_once_after_a_crash(new_node: Callable[..., Node]) -> None:
    node = new_node({"limits.groups.reconnect-wait-ms": 3000})
    with Group(node, "confluent", protocol="consumer") as group:
        crashing = [join(group, "confluent", instance=library) for library in KIP_848_LIBRARIES]
        restarts = [group.member(library, instance=library) for library in KIP_848_LIBRARIES]
        group.wait_shared(crashing)
        for old, new in zip(crashing, restarts):
            new.wait("ready")
            old.kill()
            new.send_command("join")
        group.wait_shared(restarts, timeout=30)
        assert not [error for member in restarts for error in member.errors()]


def test_resets_of_one_partition_after_another_are_undone_together(martlet: Node) -> None:
    topic, group, partitions = fresh("t"), fresh("g"), list(range(4))
    with Wire(martlet.host, martlet.port) as wire:
        assert wire.create_topic(topic, len(partitions)) == 0
        for offset in range(1, 11):
            for partition in partitions:
                assert wire.commit(group, topic, {partition: offset}) == [0]
        martlet.martlet("groups", "undo-reset", group, "--execute")
        assert [offset for offset, _ in wire.committed(group, topic, partitions).values()] == [9] * len(partitions)

"""What a node does for orchestrators: a probe that lets the next node stop, a delay for DNS caches, and independence of slow DNS."""

import pathlib
import re
import shutil
import socket
import time
from collections.abc import Callable

import pytest
from confluent_kafka import Producer

from harness.admin import ask
from harness.cluster import Cluster
from harness.isolation import run_isolated
from harness.node import Node
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=25)

PROBE = "/ready?in-sync"


def await_probe(*nodes: Node) -> None:
    until("the probe passes", lambda: all(ask(node, PROBE)[0] == 200 for node in nodes))


def produce(node: Node, count: int) -> None:
    errors = []
    producer = Producer({"bootstrap.servers": node.address, "on_delivery": lambda error, _: errors.append(error)})
    for _ in range(count):
        producer.produce("orders", b"x" * 100_000)
    producer.flush(DEADLINE)
    assert errors == [None] * count


def test_the_probe_waits_for_an_emptied_node_and_keeps_the_last_node_in_service(new_cluster: Callable[..., Cluster]) -> None:
    first, second, third = new_cluster(3).nodes
    await_probe(first, second, third)
    first.martlet("topics", "create", "orders", "--partitions", "1")
    produce(first, 200)
    # After a restart, the records are no longer in the Raft log, so the throttle applies to them.
    for node in (first, second):
        assert node.stop() == 0
        node.start()
        await_probe(node)
    first.martlet("cluster", "configure", "limits.snapshots.bytes-per-second=1MiB")
    third.kill()
    shutil.rmtree(third.directory / "data")
    third.start()
    until("only the partition is missing", lambda: ask(third, PROBE)[1].startswith("not ready: 1 replicas on this node have not caught up"))
    assert ask(third, "/ready?partial")[0] == 200
    await_probe(first, second)

    first.martlet("cluster", "configure", "--delete", "limits.snapshots.bytes-per-second")
    await_probe(third)
    second.kill()
    produce(first, 1)

    third.kill()
    until("the last node has lost its leaders", lambda: ask(first, "/ready")[0] == 503)
    assert ask(first, PROBE)[0] == 200


def test_leaderships_and_the_probe_wait_for_the_return_delay(new_cluster: Callable[..., Cluster]) -> None:
    delay = 5
    cluster = new_cluster(3, {"leader-return-delay-ms": delay * 1000})
    first, _, third = cluster.nodes
    first.martlet("topics", "create", "orders", "--partitions", "3")
    cluster.wait_healthy()
    assert third.stop() == 0
    until("other nodes lead", lambda: all(partition["leader"] in (1, 2) for partition in cluster.partitions("orders")))

    def leads() -> bool:
        return any(partition["leader"] == 3 for partition in cluster.partitions("orders"))

    began = time.monotonic()
    third.start()
    until("the node leads or passes the probe", lambda: leads() or ask(third, PROBE)[0] == 200)
    assert time.monotonic() - began >= delay
    until("the node leads", leads)
    await_probe(third)


def test_a_name_that_dns_ignores_keeps_no_other_nodes_apart() -> None:
    run_isolated(__file__, "isolated_*")


def isolated_silent_dns(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    hosts, resolver = tmp_path / "hosts", tmp_path / "resolv.conf"
    hosts.write_text("127.0.0.1 peer-1 peer-2 peer-3\n")
    resolver.write_text("nameserver 127.0.0.1\noptions timeout:30 attempts:5\n")
    cluster = new_cluster(3, start=False)
    peers = re.sub(r"(\d)@127.0.0.1", r"\1@peer-\1", cluster.peers)
    mount = 'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/resolv.conf" /etc/resolv.conf && exec "$@"'
    for number, node in enumerate(cluster.nodes, 1):
        node.arguments = ["--node-id", str(number), "--peers", peers, "--peer-security", "plaintext"]
        node.wrapper = ["unshare", "--mount", "sh", "-c", mount, str(tmp_path)]
    first, second, third = cluster.nodes
    with socket.socket(type=socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", 53))
        silent.settimeout(DEADLINE)
        cluster.start()
        third.martlet("topics", "create", "orders", "--partitions", "1")
        cluster.wait_healthy()
        hosts.write_text("127.0.0.1 peer-2 peer-3\n")
        first.kill()
        until("a node looks up the dead one", lambda: b"peer-1" in silent.recv(512))
        second.kill()
        second.start()
        produce(third, 1)


def test_a_decommissioned_node_can_be_admitted_before_it_starts(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3)
    first = cluster.nodes[0]
    assert "node 4 may join" in first.martlet("cluster", "add-node", "4", "--admit-only")
    fourth = cluster.add()
    first.martlet("cluster", "remove-node", "4")
    fourth.kill()
    first.martlet("cluster", "add-node", "4", "--admit-only")
    fourth.start()
    await_probe(fourth)
    cluster.wait_healthy()

"""`min.insync.replicas` and the replication factor mean what they mean in Kafka. Run with `-s` to see how long the writes paused."""

import json
import shutil
import time
from collections.abc import Callable

import pytest

from harness.batches import batch
from harness.cluster import Cluster
from harness.containers import private_network
from harness.durability import finish, wait_for_progress
from harness.health import change, problems, run, status, wait_for_healthy_status
from harness.links import Links
from harness.load import ConfluentLoad, JavaLoad, Load
from harness.node import Node
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.measures(seconds=90)

NewCluster = Callable[..., Cluster]
CONFIG = {"limits.groups.shards": 3}
PARTITIONS = 3
NOT_ENOUGH_REPLICAS = 19
RESUME_MAX = 2
"""Seconds from a kill until every partition with two replicas accepts writes."""


def await_newest_level(cluster: Cluster) -> None:
    """The controller raises it when all nodes have registered, which may be just after they accept clients."""
    until("the feature level has risen", lambda: "featureLevelOutlook" not in (report := status(cluster.nodes[0])) and report.get("featureLevel", 0) >= 21)


def create(cluster: Cluster, topic: str, replicas: int, *options: str) -> None:
    change(cluster.nodes[0], "topics", "create", topic, "--partitions", str(PARTITIONS), "--replication-factor", str(replicas), *options)


def start_loads(cluster: Cluster, replicas: int, *options: str) -> list[Load]:
    await_newest_level(cluster)
    loads: list[Load] = []
    for kind in (JavaLoad, ConfluentLoad):
        create(cluster, kind.__name__, replicas, *options)
        load = kind(kind.__name__, cluster.address, kind.__name__, PARTITIONS)
        load.rate = 50
        loads.append(load.start())
    await_writes(loads)
    return loads


def await_writes(loads: list[Load]) -> None:
    """Until each producer has an acknowledgement from every partition, for a record that it has not sent yet."""
    marks = [(load, load.sent) for load in loads]

    def has_written(load: Load, sent: int) -> bool:
        return len({partition for n, (partition, _) in list(load.acknowledged.items()) if n > sent}) == PARTITIONS

    until("the producers write to all partitions", lambda: all(has_written(*mark) for mark in marks))


def produce(cluster: Cluster, topic: str, partition: int, acks: int = -1) -> int | None:
    """The error code from the node that is named as the leader; None if that is down."""
    leader = cluster.leader(topic, partition)
    if not leader.alive:
        return None
    with Wire(leader.host, leader.port) as wire:
        return wire.produce_answer(wire.call(0, 7, wire.produce_body(topic, partition, batch([b"x"]), acks=acks)))[0]


def may_stop(node: Node, number: int) -> bool:
    return run(node, "cluster", "status", "--may-stop", str(number)).returncode == 0


@pytest.mark.timeout(400)
def test_two_replicas_survive_a_kill_a_replaced_disk_and_a_rolling_restart(new_cluster: NewCluster) -> None:
    cluster = new_cluster(config=CONFIG)
    first, second, third = cluster.nodes
    loads = start_loads(cluster, 2)
    create(cluster, "probe", 2)
    until("all is well", lambda: status(first).get("isWell"), pause=0.25)

    third.kill()
    killed = time.monotonic()
    for partition in range(PARTITIONS):
        until("the partition accepts writes", lambda partition=partition: produce(cluster, "probe", partition) == 0)
    paused = time.monotonic() - killed
    print(f"{paused:.2f} s from the kill until all partitions accept writes")
    assert paused < RESUME_MAX
    await_writes(loads)
    until("the partitions are only under-replicated", lambda: {kind for kind, _ in problems(first)} == {"node_down", "under_replicated"}, pause=0.25)
    assert not may_stop(first, 2)
    assert "everything has a leader" in first.martlet("cluster", "recover")
    third.start()
    wait_for_healthy_status(first, "--may-stop", "any")

    second.kill()
    shutil.rmtree(second.directory / "data")
    second.start()
    await_writes(loads)

    for number, node in enumerate(cluster.nodes, 1):
        wait_for_healthy_status(node, "--may-stop", str(number))
        assert node.stop() == 0
        await_writes(loads)
        node.start()
    cluster.wait_healthy()
    finish(cluster, loads)


@pytest.mark.timeout(300)
def test_two_replicas_survive_a_cut_link(new_cluster: NewCluster) -> None:
    if not Links.allowed():
        pytest.skip("network namespaces are not allowed here")
    with private_network():
        links = Links(3)
        try:
            cluster = new_cluster(3, CONFIG, None, links)
            loads = start_loads(cluster, 2)
            links.disconnect(1, 2)
            until("a replica is left out", lambda: any(node.says("continue with only the replica", timeout=0) for node in cluster.nodes))
            await_writes(loads)
            links.heal()
            cluster.wait_healthy()
            finish(cluster, loads)
        finally:
            links.end()


@pytest.mark.timeout(300)
@pytest.mark.parametrize("replicas", [2, 3])
def test_a_minimum_of_all_replicas_stops_the_writes_until_it_is_lowered(new_cluster: NewCluster, replicas: int) -> None:
    cluster = new_cluster(config=CONFIG)
    first, _, third = cluster.nodes
    loads = start_loads(cluster, replicas, "--config", f"min.insync.replicas={replicas}")
    create(cluster, "probe", replicas, "--config", "min.insync.replicas=3")
    partition = next(each["index"] for each in cluster.partitions("probe") if 3 in each["replicas"])
    wait_for_healthy_status(first)
    assert ("too_few_voters", None) in problems(first) and not may_stop(first, 3)

    third.kill()
    until("the write is rejected", lambda: produce(cluster, "probe", partition) == NOT_ENOUGH_REPLICAS)
    until("the verdict says so", lambda: ("under_min_isr" if replicas == 3 else "no_majority", None) in problems(first), pause=0.25)
    assert produce(cluster, "probe", partition) == NOT_ENOUGH_REPLICAS
    assert produce(cluster, "probe", partition, acks=1) == (0 if replicas == 3 else NOT_ENOUGH_REPLICAS)
    change(first, "topics", "alter", "probe", "--config", f"min.insync.replicas={replicas - 1}")
    until("the write is accepted", lambda: produce(cluster, "probe", partition) == 0)

    # The producers retry until the node is back.
    third.start()
    wait_for_progress(loads)
    await_writes(loads)
    finish(cluster, loads)


@pytest.mark.timeout(300)
def test_topics_with_the_default_replication_factor_grow_with_the_cluster(new_cluster: NewCluster) -> None:
    cluster = new_cluster(1, CONFIG)
    first = cluster.nodes[0]
    await_newest_level(cluster)
    change(first, "topics", "create", "default", "--partitions", "2")
    first.martlet("produce", "default", "--value", "before")
    create(cluster, "chosen", 1)
    cluster.add()
    cluster.add()
    change(first, "cluster", "add-node", "3")
    assert [len(each["isr"]) for each in cluster.partitions("default")] == [3, 3]
    assert "before" in first.martlet("consume", "default")
    wait_for_healthy_status(first)
    [warning] = status(first)["problems"]
    assert "only one replica for 1 topic (chosen)" in warning["text"], json.dumps(warning)
    change(first, "topics", "reassign", "chosen", "--replication-factor", "3")
    until("all is well", lambda: status(first).get("isWell"), pause=0.25)

"""The guards against a second cluster do not hinder the only one: with default settings, it needs `cluster init` once and never again."""

import shutil
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import store as s3
from harness.bootstrap import bootstrap, keep_defaults, waits
from harness.cluster import Cluster
from harness.faulty_store import FaultyStore
from harness.health import run, wait_for_healthy_status
from harness.majority import lose_disk
from harness.restore import CONFIG, TIERED, flush, inspect, values, write
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=60)

NewCluster = Callable[..., Cluster]
SETTINGS = {**CONFIG, "limits.archive.heartbeat-interval-ms": "1000", "limits.groups.shards": 2}


@pytest.fixture
def cluster(store: FaultyStore, new_cluster: NewCluster) -> Cluster:
    """It has archived one record."""
    cluster = new_cluster(config={**SETTINGS, "archive.endpoint": store.endpoint}, start=False)
    bootstrap(cluster)
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("orders", 1, TIERED, replicas=3) == 0
    write(cluster.nodes[0], "orders", [b"before"])
    flush(cluster.nodes[0])
    wait_for_healthy_status(cluster.nodes[0], "--may-stop", "any")
    return cluster


def expect_to_continue(cluster: Cluster) -> None:
    """The cluster has its record, owns the archive and reports no problem."""
    node = cluster.nodes[0]
    write(node, "orders", [b"after"])
    flush(node)
    assert values(cluster, "orders") == [b"before", b"after"]
    wait_for_healthy_status(node)
    inspect(node, "verify")


def test_a_cold_start_of_all_nodes_needs_no_command(cluster: Cluster) -> None:
    cluster.end()
    cluster.start()
    expect_to_continue(cluster)


@pytest.mark.parametrize("count", [1, 3])
def test_moved_volumes_need_no_command(cluster: Cluster, count: int) -> None:
    moved = cluster.nodes[:count]
    for node in moved:
        assert node.stop() == 0
    for node in moved:
        shutil.copytree((node.directory / "data").rename(node.directory / "old"), node.directory / "data")
    cluster.start()
    expect_to_continue(cluster)


def test_empty_nodes_join_the_last_disk_for_a_recovery(cluster: Cluster) -> None:
    *lost, survivor = cluster.nodes
    cluster.end()
    for node in lost:
        lose_disk(node)
        node.launch()
    until("the empty nodes wait", lambda: all(map(waits, lost)))
    survivor.launch()
    until("the recovery succeeds", lambda: run(survivor, "cluster", "recover", "--execute").returncode == 0, pause=0.5)
    cluster.start()
    expect_to_continue(cluster)


def test_a_cluster_that_lost_all_disks_is_bootstrapped_and_restored_from_its_archive(cluster: Cluster) -> None:
    for node in cluster.nodes:
        lose_disk(node)
    bootstrap(cluster)
    node = cluster.nodes[0]
    node.martlet("archive", "restore", "--config", str(node.config), **s3.VARIABLES)
    expect_to_continue(cluster)


def test_one_init_waits_for_nodes_that_start_long_after_each_other(new_cluster: NewCluster) -> None:
    cluster = new_cluster(start=False)
    keep_defaults(cluster.nodes)
    first, second, third = cluster.nodes
    with ThreadPoolExecutor() as pool:
        init = pool.submit(third.init, "--timeout", str(DEADLINE))
        for node in (third, second):
            node.launch()
            assert node.says("[waiting_for_peers]")
        assert not init.done() and not third.answers(1)
        first.launch()
        assert init.result().returncode == 0, init.result().stderr
    cluster.start()
    write(first, "orders", [b"first"])
    assert values(third, "orders") == [b"first"]

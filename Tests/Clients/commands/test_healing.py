"""Healing, moves and joining nodes never leave a cluster worse off, and the cluster describes them truthfully."""

import itertools
import json
from collections.abc import Callable
from typing import Any

import pytest
from confluent_kafka.admin import AdminClient, NewTopic

from harness.cluster import Cluster
from harness.commands import run_cluster
from harness.health import change, run
from harness.node import Node, free_ports
from harness.racks import counts, fill, problem, report
from harness.waiting import DEADLINE, until

pytestmark = [pytest.mark.sleeps(seconds=30), pytest.mark.timeout(300)]

FEW_SHARDS = {"limits.groups.shards": 4}
NewCluster = Callable[..., Cluster]


def audited(cluster: Cluster, action: str) -> list[dict[str, Any]]:
    lines = [line for node in cluster.nodes for line in node.log.read_text().splitlines() if f'"action":"{action}"' in line]
    return [resource for line in lines for resource in json.loads(line)["resources"]]


def test_a_moving_partition_is_described_by_its_real_members(new_cluster: NewCluster) -> None:
    cluster = new_cluster(config={**FEW_SHARDS, "limits.memory.bytes-max": "32MiB"})
    first = cluster.nodes[0]
    fill(cluster, "t", [0])
    first.martlet("topics", "reassign", "t", "--replicas", "1", "--allow-lower-fault-tolerance")
    first.martlet("produce", "t", stdin=("x" * 100_000 + "\n") * 120)
    change(first, "cluster", "configure", "--node", "3", "limits.snapshots.bytes-per-second=1KiB")

    def members() -> tuple[int, list[int], list[int]]:
        (partition,) = cluster.partitions("t")
        return partition["leader"], partition["replicas"], partition["isr"]

    first.martlet("topics", "reassign", "t", "--replicas", "3,2", "--allow-lower-fault-tolerance", "--no-wait")
    until("only node 3 is still copying", lambda: members() == (1, [3, 2, 1], [2, 1]))
    assert report(first)["nodesThatMayStop"] == []
    assert "t-0 is still moving to node 3" in run_cluster(cluster, "transfer", "--to", "3", "--topic", "t", "--timeout", "5", status=64).stderr
    assert [topic["replicationFactor"] for topic in json.loads(first.martlet("topics", "list", "--output", "json"))] == [1]
    change(first, "cluster", "configure", "--node", "3", "--delete", "limits.snapshots.bytes-per-second")
    until("the move has ended", lambda: members()[1:] == ([3, 2], [3, 2]))


def test_a_node_joins_through_any_member_is_replaced_and_gets_its_replicas_back(new_cluster: NewCluster) -> None:
    cluster = new_cluster(config={**FEW_SHARDS, "limits.metadata.heal-delay-ms": 3000})
    first = cluster.nodes[0]
    controller = until("there is a controller", lambda: report(first).get("controller"))
    cluster.peers = cluster.peers.split(",")[controller % 3]
    fourth = cluster.add()
    fill(cluster, "t", [100_000] * 2)
    first.martlet("topics", "reassign", "t", "--replicas", "4,1,2")
    first.martlet("cluster", "status")
    assert [resource["name"] for resource in audited(cluster, "JoinCluster")] == ["4"]

    fourth.kill()
    until("the manual placement is healed", lambda: counts(cluster, "t") == [2, 2, 2, 0], pause=0.5)
    until("the dead node forbids no stop", lambda: 1 in report(first).get("nodesThatMayStop", []), pause=0.5)
    assert problem(first, "node_down")["node"] == 4
    assert any("reason=node 4 is dead" in resource["details"] for resource in audited(cluster, "AutoReassignPartitions"))
    fourth.start()
    until("node 4 has its replicas again", lambda: all(found["replicas"] == [4, 1, 2] for found in cluster.partitions("t")), pause=0.5)


def test_a_node_with_a_wrong_address_leads_only_after_that_is_corrected(new_cluster: NewCluster) -> None:
    cluster = new_cluster(config=FEW_SHARDS)
    first = cluster.nodes[0]
    fourth = cluster.add("--advertised", f"127.0.0.1:{free_ports(1)[0]}")
    admin = AdminClient({"bootstrap.servers": first.address, "log_level": 0})
    admin.create_topics([NewTopic("t", 1, replica_assignment=[[4, 1, 2]])])["t"].result(DEADLINE)
    assert fourth.says("[advertised_wrongly]")
    until("another node leads", lambda: cluster.partitions("t")[0]["leader"] in (1, 2), pause=0.5)
    assert "advertised address" in run_cluster(cluster, "add-node", "4", "--timeout", "3", status=1).stderr
    refusal = run(first, "cluster", "transfer", "--to", "4", "--topic", "t").stderr
    assert "must not lead" in refusal and refusal.count("cannot read the state of node 4") == 1, refusal
    change(first, "cluster", "configure", "--node", "4", "cordoned.log.dirs=*")
    until("balancing no longer waits", lambda: run(first, "cluster", "balance", "--dry-run", "--timeout", "3").returncode == 0, pause=0.5)
    change(first, "cluster", "configure", "--node", "4", f"advertised.listeners=PLAINTEXT://{fourth.address}")
    until("node 4 leads", lambda: cluster.partitions("t")[0]["leader"] == 4, pause=0.5)


def test_only_its_own_directory_cordons_a_node(new_node: Callable[..., Node]) -> None:
    node, names = new_node(), itertools.count()

    def accepts_replicas() -> bool:
        return run(node, "topics", "create", f"t{next(names)}").returncode == 0

    mistyped = run(node, "cluster", "configure", "--node", "1", "cordoned.log.dirs=/other")
    assert mistyped.returncode == 1 and f"this node's directory is {node.directory}/data" in mistyped.stderr
    change(node, "cluster", "configure", "--node", "1", f"cordoned.log.dirs={node.directory}/data/")
    until("the node is cordoned", lambda: not accepts_replicas(), pause=0.5)
    change(node, "cluster", "configure", "--node", "1", "--delete", "cordoned.log.dirs")
    until("the node accepts replicas", accepts_replicas, pause=0.5)

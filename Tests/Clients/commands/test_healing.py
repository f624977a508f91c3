"""Healing, moves and joining nodes never leave a cluster worse off, and the cluster describes them truthfully."""

import itertools
import json
import time
from collections.abc import Callable
from typing import Any

import pytest
from confluent_kafka.admin import AdminClient, ConfigResource, NewTopic

from harness.cluster import Cluster
from harness.commands import run_cluster
from harness.health import change, problems, run
from harness.node import Node, free_ports
from harness.racks import add_in_racks, counts, fill, problem, report, start_in_racks, voters
from harness.waiting import DEADLINE, until

pytestmark = [pytest.mark.sleeps(seconds=90), pytest.mark.timeout(300)]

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


def test_started_nodes_get_votes_and_replicas_only_on_request(new_cluster: NewCluster) -> None:
    cluster = start_in_racks(new_cluster(config=FEW_SHARDS, start=False), "aab")
    first = cluster.nodes[0]
    fill(cluster, "t", [0] * 3)
    add_in_racks(cluster, "cb")
    # The controller now knows enough of both to plan with them.
    until("a run would use them", lambda: " to 1,2,3,4,5" in run(first, "cluster", "balance", "--dry-run").stdout.replace(", ", ","), pause=0.5)
    time.sleep(3)
    assert voters(first) == [1, 2, 3] and counts(cluster, "t") == [3, 3, 3, 0, 0]
    status = first.martlet("cluster", "status")
    assert "VOTES" in status and "auto.balance.mode is heal" in status
    assert "after `martlet cluster balance`, the metadata and the coordinators would survive the loss of any 2 nodes, or of any one rack" in status
    admin = AdminClient({"bootstrap.servers": first.address, "log_level": 0})
    (described,) = admin.describe_configs([ConfigResource("broker", "1")]).values()
    assert described.result(DEADLINE)["auto.balance.mode"].value == "heal"

    run_cluster(cluster, "drain", "5")
    assert "advice" not in report(first)
    run_cluster(cluster, "activate", "5")
    run_cluster(cluster, "balance")
    assert voters(first) == [1, 2, 3, 4, 5] and counts(cluster, "t")[3] == 3 and "advice" not in report(first)


def test_healing_is_cancelled_when_the_node_returns(new_cluster: NewCluster) -> None:
    cluster = new_cluster(config={**FEW_SHARDS, "limits.metadata.heal-delay-ms": 3000, "limits.memory.bytes-max": "32MiB"})
    first, _, third = cluster.nodes
    fill(cluster, "t", [6_000_000] * 2)
    cluster.add("--set", "limits.snapshots.bytes-per-second=1KiB")
    assert third.stop() == 0
    until("healing has begun", lambda: [move["reason"] for move in report(first).get("moves", [])] == ["node 3 is dead"] * 2, pause=0.5)
    until("node 4 votes", lambda: voters(first) == [1, 2, 4], pause=0.5)
    third.start()
    until("nothing moves", lambda: report(first).get("isWell") and voters(first) == [1, 2, 3], pause=0.5)
    assert counts(cluster, "t") == [2, 2, 2, 0]
    assert any("reason=node 3 has returned" in resource["details"] for resource in audited(cluster, "AutoReassignPartitions"))


def test_after_a_cold_start_no_node_may_stop_until_all_have_caught_up(new_cluster: NewCluster) -> None:
    cluster = new_cluster(config=FEW_SHARDS)
    first, second, third = cluster.nodes
    fill(cluster, "t", [0] * 3)
    change(first, "cluster", "configure", "limits.snapshots.bytes-per-second=1KiB")
    assert third.stop() == 0
    first.martlet("produce", "t", stdin=("x" * 100_000 + "\n") * 120)
    for node in (first, second):
        node.stop()
    for node in cluster.nodes:
        node.launch()
    third.wait_ready()
    end = time.monotonic() + 3
    while time.monotonic() < end:
        answer = run(third, "cluster", "status", "--may-stop", "1")
        assert answer.returncode != 0, answer.stdout
    assert ("under_replicated", None) in problems(third)
    change(first, "cluster", "configure", "--delete", "limits.snapshots.bytes-per-second")
    until("node 1 may stop", lambda: run(first, "cluster", "status", "--may-stop", "1").returncode == 0, pause=0.5)


def test_a_listener_that_fails_only_on_a_new_node_keeps_it_from_leading(new_cluster: NewCluster) -> None:
    cluster = new_cluster(config={**FEW_SHARDS, "sasl.enabled.mechanisms": "SCRAM-SHA-256"})
    first = cluster.nodes[0]
    fourth = cluster.add()
    fourth.stop()
    listeners = f"PLAINTEXT://{fourth.address},LOGIN://127.0.0.1:"
    fourth.arguments += ["--advertised", f"{listeners}{free_ports(1)[0]}"]
    fourth.start()
    admin = AdminClient({"bootstrap.servers": first.address, "log_level": 0})
    admin.create_topics([NewTopic("t", 1, replica_assignment=[[4, 1, 2]])])["t"].result(DEADLINE)
    # One failed attempt, as with a stale DNS name, does not count. The third comes 6 s later.
    assert fourth.says("ignore this if they are meant for other networks")
    time.sleep(2.5)
    assert not problem(first, "listener_missing")
    assert fourth.says("cannot reach this node on LOGIN")
    assert "cannot be reached on LOGIN" in until("the verdict names it", lambda: problem(first, "listener_missing"), pause=0.5)["text"]
    until("another node leads", lambda: cluster.partitions("t")[0]["leader"] in (1, 2), pause=0.5)
    assert "advertised address" in run_cluster(cluster, "add-node", "4", "--timeout", "3", status=1).stderr
    change(first, "cluster", "configure", "--node", "4", f"advertised.listeners={listeners}{fourth.login_port}")
    until("node 4 leads", lambda: cluster.partitions("t")[0]["leader"] == 4, pause=0.5)
    assert not problem(first, "listener_missing")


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

"""Operator commands against real nodes: a command refuses before it changes anything, and reports success only when it has finished."""

import functools
import json
import pathlib
import re
import subprocess
from collections.abc import Callable

import pytest
from confluent_kafka.admin import AdminClient
from kafka import KafkaAdminClient, TopicPartition

from adapters.confluent import Confluent
from harness.cluster import Cluster, reports_healthy
from harness.durability import finish, wait_for_progress
from harness.load import ConfluentLoad
from harness.majority import COUNT, expect, fill, lose_disk
from harness.node import Node, binary
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=60)

FEW_SHARDS: dict[str, object] = {"limits.groups.shards": 2}


def run(node: Node | Cluster, *words: str, status: int = 0) -> subprocess.CompletedProcess:
    done = subprocess.run([binary(), *words, "--bootstrap", node.address], capture_output=True, text=True, timeout=150)
    assert done.returncode == status, f"{words}: status {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done


def query(node: Node, *words: str) -> list | dict:
    return json.loads(run(node, *words, "--output", "json").stdout)


wait_until = functools.partial(until, timeout=60, pause=0.1)


def replicas(node: Node, topic: str) -> list[list[int]]:
    return [partition["replicas"] for partition in query(node, "topics", "describe", topic)["partitions"]]


def test_a_command_with_one_invalid_change_applies_none(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    node = new_node()
    run(node, "topics", "create", "a", "--partitions", "4")
    retention = ["--config", "retention.ms=1000000"]
    for words, reason in [
        (["--partitions", "2", *retention], "would not be an increase"),
        (["--partitions", "6", "--config", "retention.ms=soon"], "retention.ms"),
        (["--partitions", "6", "--replication-factor", "2", *retention], "needs 2 nodes"),
    ]:
        assert reason in run(node, "topics", "alter", "a", *words, status=1).stderr
    run(node, "topics", "alter", "a", "--partitions", "6", *retention, "--dry-run")
    topic = query(node, "topics", "describe", "a")
    assert (len(topic["partitions"]), topic["configs"]) == (4, {})

    assert "already exists" in run(node, "topics", "create", "b", "a", status=1).stderr
    assert "differ only" in run(node, "topics", "create", "b.c", "b_c", status=1).stderr
    assert "topic missing" in run(node, "topics", "delete", "a", "missing", status=1).stderr
    assert [topic["topic"] for topic in query(node, "topics", "list")] == ["a"]

    offsets = tmp_path / "offsets.csv"
    offsets.write_text("first,a,0,0\nsecond,missing,0,0\n")
    assert "missing-0 does not exist" in run(node, "groups", "import", str(offsets), "--execute", status=1).stderr
    assert query(node, "groups", "list") == []

    assert "rolling restart" in run(node, "cluster", "configure", "num.partitions=2", "limits.groups.shards=3", status=1).stderr
    assert "no other node would remain" in run(node, "cluster", "remove-node", "1", status=1).stderr
    assert query(node, "cluster", "configure") == query(node, "cluster", "configure", "--node", "1") == []


@pytest.mark.timeout(300)
def test_a_node_is_removed_only_if_that_can_finish_and_can_be_added_again(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, FEW_SHARDS)
    first, second, third = cluster.nodes
    run(first, "topics", "create", "t", "--partitions", "3")
    fill(cluster.address, "t")
    flag = "--allow-lower-fault-tolerance"
    assert "replication factor of t (3)" in run(first, "cluster", "remove-node", "3", flag, status=1).stderr
    # The controller refuses too.
    assert "replication factor of t (3)" in run(first, "cluster", "configure", "--node", "3", "node.state=leaving", status=1).stderr

    assert flag in run(first, "topics", "alter", "t", "--replication-factor", "2", status=1).stderr
    run(first, "topics", "alter", "t", "--replication-factor", "2", flag)
    assert "the failure of any one node would stop the cluster" in run(first, "cluster", "remove-node", "3", status=1).stderr
    assert "can be removed" in run(first, "cluster", "remove-node", "3", flag, "--dry-run").stdout
    assert query(first, "cluster", "configure", "--node", "3") == []

    assert "lowers fault tolerance" in run(first, "cluster", "remove-node", "3", flag).stderr
    # The command has waited for the metadata and both kinds of coordinator shard, so the node can go at once.
    third.kill()
    for group in (0, 1, 2, 1 << 48, (1 << 48) + 1):
        line = f"Raft group {group}: voters 1, 2[; ]"
        until("the change is logged", lambda line=line: any(re.search(line, node.log.read_text()) for node in (first, second, third)))
    expect(Confluent(f"{first.address},{second.address}"), "t")

    third.launch()
    assert third.says("martlet cluster add-node 3", 60)
    assert query(first, "cluster", "add-node", "3") == {"node": 3, "partitionsMoved": 2}
    wait_until("node 3 has its replicas", lambda: sum(3 in nodes for nodes in replicas(first, "t")) == 2)
    assert query(first, "cluster", "configure", "--node", "3") == []


@pytest.mark.timeout(300)
def test_one_node_grows_to_three_with_its_data_although_a_node_is_killed(new_cluster: Callable[..., Cluster]) -> None:
    """The procedure of docs/operate/deploy.md, under load."""
    cluster = new_cluster(3, FEW_SHARDS, start=False)
    first, _, third = cluster.nodes
    with_peers, first.arguments = first.arguments, []
    first.start()
    run(first, "topics", "create", "t", "--partitions", "3")
    run(first, "topics", "create", "load", "--partitions", "3")
    fill(first.address, "t")
    with Wire(first.host, first.port) as wire:
        assert wire.commit("g", "t", {0: 7}) == [0]
    assert first.stop() == 0
    first.arguments = with_peers
    cluster.start()
    # At this rate, node 3 is still copying when it is killed.
    wait_until("the coordinators have three voters", lambda: reports_healthy(first))
    third.kill()
    unthrottled, third.arguments = third.arguments, [*third.arguments, "--set", "limits.snapshots.bytes-per-second=100"]
    cluster.start()
    third.arguments = unthrottled
    load = ConfluentLoad("load", cluster.address, "load", 3).start()
    wait_for_progress([load])

    grow = ["topics", "reassign", "--all", "--replication-factor", "3"]
    assert len(query(first, *grow, "--dry-run")["partitions"]) == 6
    assert replicas(first, "t") == [[1]] * 3
    command = [binary(), *grow, "--timeout", "120", "--bootstrap", first.address]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as moving:
        try:
            assert any("remaining partitions to reassign" in line for line in moving.stderr)
            third.kill()
            assert any("node 3 is down" in line for line in moving.stderr), "the node was not killed during the move"
            wait_for_progress([load])
            third.start()
            assert moving.wait(120) == 0, moving.stderr.read()
        finally:
            moving.kill()
    wait_until("node 1 knows that the moves have ended", lambda: query(first, "topics", "reassignments") == [])
    assert [sorted(nodes) for nodes in replicas(first, "t") + replicas(first, "load")] == [[1, 2, 3]] * 6

    # The node that had everything is now dispensable.
    wait_until("the cluster is healthy", lambda: reports_healthy(first))
    first.kill()
    wait_for_progress([load])
    finish(cluster, [load])
    expect(Confluent(cluster.address), "t")
    assert cluster.committed("g", "t", [0]) == {0: 7}


@pytest.mark.timeout(300)
def test_a_blocked_move_fails_the_command_and_can_be_cancelled(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, FEW_SHARDS)
    first, _, third = cluster.nodes
    run(first, "topics", "create", "t", "--replication-factor", "1")
    assert replicas(first, "t") == [[1]]
    move = ["topics", "reassign", "t:0", "--replicas", "3"]
    third.kill()
    wait_until("the command refuses", lambda: "node 3 is down" in first.martlet(*move, "--dry-run", status=None))
    # kafka-python picks any listed node, and fails if that one is down.
    observer = AdminClient({"bootstrap.servers": first.address, "log_level": 0})
    wait_until("node 3 is no longer listed", lambda: 3 not in observer.list_topics(timeout=30).brokers)
    # Kafka's own request may name a node that is down.
    admin = KafkaAdminClient(bootstrap_servers=[first.address])
    partition = TopicPartition("t", 0)
    assert admin.alter_partition_reassignments({partition: [3]}) == {partition: None}
    admin.close()
    wait_until("the move is blocked", lambda: "blocked: node 3 is down" in run(first, "topics", "reassignments").stdout)
    assert "without progress" in run(first, *move, "--timeout", "3", status=1).stderr
    assert "reassignments cancelled: 1" in run(first, "topics", "reassign", "t", "--cancel").stdout
    assert query(first, "topics", "reassign", "t", "--from", "1", "--to", "2", "--no-wait")["finished"] is False
    wait_until("the move has ended", lambda: query(first, "topics", "reassignments") == [])
    wait_until("the partition is on node 2", lambda: replicas(first, "t") == [[2]])


@pytest.mark.timeout(300)
def test_a_restored_cluster_names_the_recovery_and_any_node_leads_to_it(new_cluster: Callable[..., Cluster]) -> None:
    """With authorization, under which a restarted node serves no clients until a majority confirms its ACLs."""
    authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    cluster = new_cluster(3, {**FEW_SHARDS, "authorizer.class.name": authorizer, "super.users": "User:ANONYMOUS"})
    emptied, restored, other = cluster.nodes
    run(emptied, "topics", "create", "t", "--partitions", "3")
    fill(cluster.address, "t")
    # The last batch of each partition need not have reached the node that is kept.
    fill(cluster.address, "t", first=COUNT)
    cluster.wait_healthy()
    assert restored.stop() == 0
    for node in (emptied, other):
        lose_disk(node)
    for node in cluster.nodes:
        node.launch()
    for node in cluster.nodes:
        assert node.says("Node 2 has the most complete copy", 60) and node.says("martlet cluster recover --execute")
    for node in (emptied, restored):
        wait_until("doctor names the recovery", lambda node=node: "cluster recover" in node.martlet("doctor", status=None))
        assert "advertised" not in node.martlet("doctor", status=1)
        assert not node.answers(5), "a node that waits for the recovery serves clients"

    preview = run(emptied, "cluster", "recover", status=1)
    assert "node 2 has the most complete copy" in preview.stdout and "stop all transactional producers" in preview.stderr
    executed = run(emptied, "cluster", "recover", "--execute")
    assert "restart all transactional producers" in executed.stderr
    recovered = executed.stdout
    for name in ("__cluster_metadata-0", "__consumer_offsets-1", "__transaction_state-1", "t-2"):
        assert f"{name}: recovered" in recovered
    for node in cluster.nodes:
        node.wait_ready(60)
    wait_until("the cluster is healthy", lambda: reports_healthy(emptied))
    expect(Confluent(cluster.address), "t")
    cluster.coordinator("any", of_transaction=True)

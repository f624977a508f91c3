"""`martlet cluster transfer|add-node|drain|activate|status` while clients go on."""

import json
import os
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Producer
from kafka import KafkaAdminClient, TopicPartition

from harness.cluster import Cluster
from harness.commands import run_cluster
from harness.durability import finish, start_loads, wait_for_progress
from harness.load import ConfluentLoad, JavaLoad, KafkaPythonLoad
from harness.node import binary
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=80)


def leaders(cluster: Cluster, topic: str) -> list[int]:
    return [p["leader"] for p in cluster.partitions(topic)]


def test_transfers_drains_and_reassignments_need_no_automatic_leader_rebalancing(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config={"auto.leader.rebalance.enable": False})
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("t", 3, replicas=3) == 0
    cluster.wait_healthy()
    run_cluster(cluster, "transfer", "--to", "3", "--topic", "t")
    until("node 3 leads all partitions", lambda: leaders(cluster, "t") == [3, 3, 3])
    cluster.nodes[0].martlet("topics", "reassign", "t:0", "--replicas", "1,2", "--allow-lower-fault-tolerance")
    until("the removed leader is replaced", lambda: leaders(cluster, "t")[0] in (1, 2))
    run_cluster(cluster, "drain", "3")
    until("node 3 leads nothing", lambda: set(leaders(cluster, "t")) <= {1, 2})


@pytest.mark.timeout(180)
def test_leaderships_go_where_they_are_sent_and_stay(new_cluster):
    cluster = new_cluster()
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad, JavaLoad])
    told = json.loads(run_cluster(cluster, "transfer", "--to", "3", "--topic", "ConfluentLoad", "--output", "json").stdout)
    assert told["node"] == 3 and told["withoutReplica"] == []
    assert leaders(cluster, "ConfluentLoad") == [3, 3, 3]
    assert "leads 0 more partitions" in run_cluster(cluster, "transfer", "--to", "3", "--topic", "ConfluentLoad").stdout
    # It is where they belong now: a second or two later they are still there.
    time.sleep(2.5)
    assert leaders(cluster, "ConfluentLoad") == [3, 3, 3]
    run_cluster(cluster, "transfer", "--to", "2", "--topic", "ConfluentLoad:1")
    assert leaders(cluster, "ConfluentLoad") == [3, 2, 3]
    run_cluster(cluster, "transfer", "--to", "1", "--from", "3", "--count", "1")
    run_cluster(cluster, "transfer", "--to", "1", "--from", "3")
    assert 3 not in leaders(cluster, "ConfluentLoad") + leaders(cluster, "KafkaPythonLoad")
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("single", 3, replicas=1) == 0
    elsewhere = [p["index"] for p in cluster.partitions("single") if p["replicas"] != [1]]
    told = json.loads(run_cluster(cluster, "transfer", "--to", "1", "--topic", "single", "--output", "json").stdout)
    assert told == {"node": 1, "transferred": [], "withoutReplica": [f"single-{p}" for p in elsewhere]}
    assert "is not part of the cluster" in run_cluster(cluster, "transfer", "--to", "9", "--topic", "single", status=64).stderr
    assert json.loads(run_cluster(cluster, "drain", "2", "--output", "json").stdout) == {"node": 2, "state": "drained"}
    assert json.loads(run_cluster(cluster, "activate", "2", "--output", "json").stdout) == {"node": 2, "state": "active"}
    wait_for_progress(loads)
    finish(cluster, loads)


@pytest.mark.timeout(240)
def test_a_new_node_gets_its_start_command_and_its_share(new_cluster):
    cluster = new_cluster()
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad], partitions=4)
    settings = json.loads(run_cluster(cluster, "add-node", "4", "--print", "--output", "json").stdout)
    assert settings["node"] == 4 and settings["peers"] == cluster.peers and "--node-id 4" in settings["command"]
    waiting = subprocess.Popen(
        [binary(), "cluster", "add-node", "4", "--output", "json", "--bootstrap", cluster.nodes[0].address],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    assert "node 4 has not joined yet" in waiting.stderr.readline()
    cluster.add()
    out, err = waiting.communicate(timeout=120)
    assert waiting.returncode == 0, err
    moved = json.loads(out)["partitionsMoved"]
    replicas = [p["replicas"] for load in loads for p in cluster.partitions(load.topic)]
    count = sum(4 in r for r in replicas)
    # A quarter of the replicas of their 8 partitions. The 6 empty ones move only while they matter for the nodes' bytes.
    assert 6 <= moved <= 11 and count == 6, (moved, replicas)
    # It has its share: there is nothing more to do.
    assert json.loads(run_cluster(cluster, "add-node", "4", "--output", "json").stdout) == {"node": 4, "partitionsMoved": 0}
    cluster.wait_healthy()
    status = json.loads(run_cluster(cluster, "status", "--output", "json").stdout)
    assert [node["id"] for node in json.loads(run_cluster(cluster, "nodes", "--output", "json").stdout)] == [1, 2, 3, 4]
    assert {node["knowsFeatureLevel"] for node in status["nodes"]} == {status["featureLevel"]}
    wait_for_progress(loads)
    finish(cluster, loads)


@pytest.mark.timeout(240)
def test_other_tools_move_partitions_call_moves_off_and_elect_leaders(new_cluster):
    """By Kafka's own requests, as kafka-python sends them."""
    cluster = new_cluster()
    loads = start_loads(cluster, [ConfluentLoad])
    fourth = cluster.add()
    admin = KafkaAdminClient(bootstrap_servers=[cluster.nodes[0].address])
    first, second, _ = (TopicPartition("ConfluentLoad", p) for p in range(3))

    def replicas(partition: TopicPartition) -> list[int]:
        return next(p["replicas"] for p in cluster.partitions(partition.topic) if p["index"] == partition.partition)

    def settled(partition: TopicPartition, wanted: list[int]) -> None:
        end = time.monotonic() + 30
        while admin.list_partition_reassignments() or replicas(partition) != wanted:
            assert time.monotonic() < end, f"{partition}: {replicas(partition)}, under way {admin.list_partition_reassignments()}"
            time.sleep(0.1)

    assert admin.alter_partition_reassignments({first: [4, 2, 3]}) == {first: None}
    settled(first, [4, 2, 3])
    admin.elect_leaders(0, {first.topic: [first.partition]})
    until("node 4 leads the moved partition", lambda: leaders(cluster, first.topic)[first.partition] == 4)

    # To a node that is gone nothing can move: the move stays under way until it is called off.
    before = replicas(second)
    fourth.kill()
    wanted = [before[0], before[1], 4]
    assert admin.alter_partition_reassignments({second: wanted}) == {second: None}
    time.sleep(2)
    under_way = admin.list_partition_reassignments()
    assert list(under_way) == [second] and under_way[second]["adding_replicas"] == [4], under_way
    assert admin.alter_partition_reassignments({second: None}) == {second: None}
    settled(second, before)
    fourth.start()
    admin.close()
    cluster.wait_healthy()
    wait_for_progress(loads)
    finish(cluster, loads)


@pytest.mark.timeout(180)
def test_a_node_that_comes_back_gets_its_leaderships_bit_by_bit(new_cluster):
    """Each core of the other nodes hands over 16 a second at most: clients of all partitions would feel a storm."""
    cluster = new_cluster()
    with Wire(cluster.host, cluster.port, 60) as wire:
        assert wire.create_topic("many", 900, replicas=3) == 0
    cluster.wait_healthy()
    first = cluster.nodes[0]
    # A node that stalls while it creates the partitions loses leaderships, and gets them back over some seconds.
    share = sum(partition["replicas"][0] == 1 for partition in cluster.partitions("many"))
    assert share > 200, "preferred leaders are spread"
    until("node 1 leads its share", lambda: leaders(cluster, "many").count(1) == share)
    first.kill()
    end = time.monotonic() + 30
    while {1, -1} & set(leaders(cluster, "many")):
        assert time.monotonic() < end, "others do not take over"
        time.sleep(0.1)
    first.start()
    seen = [(time.monotonic(), 0)]
    while seen[-1][1] < share:
        assert time.monotonic() < seen[0][0] + 90, f"it leads {seen[-1][1]} of {share} after 90 s"
        time.sleep(0.1)
        seen.append((time.monotonic(), leaders(cluster, "many").count(1)))
    a_second = 2 * int(os.environ.get("CLIENT_TEST_CORES") or os.cpu_count() or 1) * 16
    for number, (since, before) in enumerate(seen):
        for later, after in seen[number + 1 :]:
            # Steps are a second apart: a stretch of time may hold one more than it has whole seconds, and its ends lie anywhere in the time that
            # an answer took.
            steps = int(later - since) + 2
            assert after - before <= steps * a_second, f"{after - before} leaderships came back within {later - since:.2f} s"


def test_librdkafka_keeps_its_sequence_while_leaders_hand_over(new_cluster: Callable[..., Cluster]) -> None:
    """It begins a new one, under another epoch, when it is told of a gap. What it then sends again is stored twice."""
    cluster = new_cluster()
    cluster.nodes[0].martlet("topics", "create", "moving", "--partitions", "24")
    epochs: list[int] = []
    producer = Producer(
        {
            "bootstrap.servers": cluster.address,
            "enable.idempotence": True,
            "batch.num.messages": 1,
            "statistics.interval.ms": 100,
            "stats_cb": lambda text: epochs.append(json.loads(text)["eos"]["producer_epoch"]),
        }
    )

    def write_until(is_done: Callable[[], bool]) -> None:
        while not is_done():
            for partition in range(24):
                # Several batches of a partition are on their way at once.
                for _ in range(4):
                    producer.produce("moving", b"record", partition=partition)
            assert producer.flush(60) == 0

    write_until(lambda: epochs.count(0) >= 5)
    with ThreadPoolExecutor() as pool:
        moved = pool.submit(lambda: [run_cluster(cluster, "transfer", "--to", node, "--topic", "moving") for node in "12"])
        write_until(moved.done)
        moved.result()
    told = len(epochs)
    write_until(lambda: len(epochs) > told)
    assert epochs[-1] == 0

"""The majority of the nodes is gone: who is left is read, nobody can write, and all goes on when enough nodes are back."""

import json
import shutil
import time
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from kafka import KafkaProducer
from kafka.errors import KafkaError

from adapters.confluent import Confluent
from adapters.kafkapython import KafkaPython
from adapters.kcat import Kcat
from harness.admin import read
from harness.batches import batch
from harness.cluster import Cluster, reports_healthy
from harness.durability import create_topic
from harness.majority import COUNT, PARTITIONS, command, expect, fill, lose_disk, recover_from
from harness.node import Node
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

NOT_ENOUGH_REPLICAS, COORDINATOR_NOT_AVAILABLE, OFFSET_NOT_AVAILABLE_BEFORE_KIP_207 = 19, 15, 5


def wait_for_caretaker(node: Node, name: str, timeout: float = 10) -> None:
    """Until the node names itself for each partition."""
    end = time.monotonic() + timeout
    while True:
        with Wire(node.host, node.port) as wire:
            told = wire.metadata([name])["topics"][0]["partitions"]
        if all(p["error"] == 0 and p["leader"] >= 0 and p["isr"] == [p["leader"]] for p in told):
            return
        assert time.monotonic() < end, f"nobody serves readers: {told}"
        time.sleep(0.02)


def reader(cluster: Cluster, name: str) -> Consumer:
    """A consumer that has read everything."""
    consumer = Consumer(
        {"bootstrap.servers": cluster.address, "group.id": "unused", "enable.auto.commit": False, "log_level": 0, "reconnect.backoff.max.ms": 500}
    )
    consumer.assign([TopicPartition(name, p, 0) for p in range(PARTITIONS)])
    read_on(consumer)
    return consumer


def read_on(consumer: Consumer, count: int = PARTITIONS * COUNT) -> None:
    end, left = time.monotonic() + 30, count
    while left:
        message = consumer.poll(0.2)
        assert time.monotonic() < end, f"{left} of {count} records are missing"
        if message is not None and message.error() is None:
            left -= 1


@pytest.mark.timeout(240)
@pytest.mark.measures(seconds=30)
def test_the_last_node_is_read_and_nobody_writes_until_others_are_back(new_cluster):
    cluster = new_cluster()
    create_topic(cluster, "t", PARTITIONS)
    fill(cluster.address, "t")
    consumer = reader(cluster, "t")
    # The last of the followers hears within a moment that all is committed.
    time.sleep(1)
    survivor, *others = cluster.nodes
    for node in others:
        node.kill()
    wait_for_caretaker(survivor, "t")

    # New clients and one that was there before read everything.
    for client in (Confluent(cluster.address), KafkaPython(survivor.address), Kcat(cluster.address)):
        expect(client, "t")
    for partition in range(PARTITIONS):
        consumer.seek(TopicPartition("t", partition, 0))
    read_on(consumer)

    # Who writes is told so at once; its library tries again for as long as it was told to.
    with Wire(survivor.host, survivor.port) as wire:
        wire.refuse_relay()
        began = time.monotonic()
        assert wire.produce("t", 0, batch([b"x"]))[0] == NOT_ENOUGH_REPLICAS
        assert time.monotonic() - began < 1
        # What could be older than what others have committed is not told: the end, and committed offsets.
        assert wire.list_offset("t", 0, -1)[0] == OFFSET_NOT_AVAILABLE_BEFORE_KIP_207
        assert wire.list_offset("t", 0, -2)[0] == 0
        assert wire.coordinator("g")[0] == COORDINATOR_NOT_AVAILABLE
    failures = []
    producer = Producer({"bootstrap.servers": cluster.address, "message.timeout.ms": 3000, "log_level": 0})
    producer.produce("t", b"lost", partition=0, on_delivery=lambda error, _: failures.append(error))
    assert producer.flush(20) == 0 and failures[0] is not None
    python = KafkaProducer(bootstrap_servers=cluster.address.split(","), delivery_timeout_ms=3000, request_timeout_ms=2000, linger_ms=0)
    with pytest.raises(KafkaError):
        python.send("t", b"lost", partition=0).get(20)
    python.close(timeout=5)
    log = survivor.log_tail(1 << 20)
    lacks = [line for line in log.splitlines() if "lack a majority of their nodes" in line]
    assert len(lacks) == 1 and "nodes 2, 3" in lacks[0] and "t-0" in lacks[0], lacks

    # After a restart, the node cannot tell stopped peers from a firewall, behind which they may have deleted records.
    assert survivor.stop() == 0
    survivor.launch()
    assert survivor.says("has not reached a majority of the metadata quorum since it started")
    until("the status names the missing nodes", lambda: "cannot reach nodes 2, 3" in survivor.martlet("cluster", "status", status=1))
    assert not survivor.answers(1)

    # One more is a majority.
    others[0].start()
    survivor.wait_ready()
    end = time.monotonic() + 20
    while True:
        with Wire(survivor.host, survivor.port) as wire:
            if all(len(p["isr"]) == 2 for p in wire.metadata(["t"])["topics"][0]["partitions"]):
                break
        assert time.monotonic() < end, "nobody leads though two nodes live"
        time.sleep(0.05)
    fill(cluster.address, "t", first=COUNT)
    read_on(consumer)
    others[1].start()
    cluster.wait_healthy()
    for client in (Confluent(cluster.address), KafkaPython(survivor.address), Kcat(cluster.address)):
        expect(client, "t", 2 * COUNT)
    consumer.close()


@pytest.mark.timeout(240)
def test_a_partition_whose_only_disk_is_lost_restarts_empty_on_request(new_cluster):
    cluster = new_cluster()
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic("single", PARTITIONS, replicas=1) == 0
    cluster.wait_healthy()
    fill(cluster.address, "single")
    lost = next(p["index"] for p in cluster.partitions("single") if p["leader"] == 2)
    producer = Producer({"bootstrap.servers": cluster.address, "log_level": 0, "reconnect.backoff.max.ms": 500})
    producer.produce("single", b"before", partition=lost)
    assert producer.flush(20) == 0

    first, victim, _ = cluster.nodes
    victim.kill()
    # While its disk may come back nothing is given up.
    said = json.loads(command(first, "recover", "--execute", "--topic", f"single:{lost}", "--output", "json", status=1))
    assert [p["name"] for p in said] == [f"single-{lost}"] and "node 2 may have the missing records" in said[0]["problem"]
    lose_disk(victim)
    victim.start()
    assert victim.says(f"no leader can be elected for single-{lost}", 30) and victim.says("martlet cluster recover --execute")
    assert f"single-{lost}" in command(first, "recover", status=1)
    assert f"the backup lacks single-{lost}" in command(first, "check-backup", "1", "2", "3", status=1)
    assert f"single-{lost}: has no replica left: restarting it empty loses all its records" in command(first, "recover", "--execute", status=1)
    assert f"single-{lost}: restarted empty, and lost all its records" in command(first, "recover", "--execute", "--accept-loss")
    cluster.wait_healthy()
    assert "everything has a leader" in command(first, "recover")

    # A client that knew the partition before goes on with it, though it is empty now; the others have everything.
    delivered = []
    producer.produce("single", b"after", partition=lost, on_delivery=lambda error, message: delivered.append((error, message.offset())))
    assert producer.flush(30) == 0 and delivered == [(None, 0)]
    for partition in set(range(PARTITIONS)) - {lost}:
        assert len(Confluent(cluster.address).consume("single", partition, 0, COUNT)) == COUNT


def lags(node: Node) -> list[int]:
    """The lags of the followers that are behind this node."""
    return [follower["lag"] for group in read(node, "/debug/raft?all")["groups"] for follower in group.get("followers", []) if follower["lag"]]


def fill_and_commit(cluster: Cluster) -> None:
    """A topic `t` with records, and an offset that a group `g` has committed for it."""
    create_topic(cluster, "t", PARTITIONS)
    fill(cluster.address, "t")
    coordinator = cluster.coordinator("g")
    with Wire(coordinator.host, coordinator.port) as wire:
        assert wire.commit("g", "t", {0: 7}) == [0]
    # A majority has acknowledged them, but the survivor need not be part of it.
    until("no replica lags", lambda: not any(lags(node) for node in cluster.nodes))
    time.sleep(1)


@pytest.mark.timeout(240)
def test_a_cluster_that_lost_two_of_three_disks_goes_on_with_the_third(new_cluster):
    cluster = new_cluster()
    fill_and_commit(cluster)
    survivor, *others = cluster.nodes
    for node in others:
        lose_disk(node)
    recover_from(survivor, cluster)
    expect(Confluent(cluster.address), "t")
    assert cluster.committed("g", "t", [0]) == {0: 7}
    fill(cluster.address, "t", first=COUNT)
    # The new replicas are worth as much as the old one.
    end = time.monotonic() + 60
    while not reports_healthy(survivor):
        assert time.monotonic() < end, "the nodes are not made whole again"
        time.sleep(0.2)
    time.sleep(3)
    survivor.kill()
    expect(Confluent(cluster.address), "t", 2 * COUNT)


@pytest.mark.timeout(240)
def test_the_metadata_is_not_recovered_while_a_node_without_a_vote_is_down(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    fill_and_commit(cluster)
    survivor, *emptied = cluster.nodes
    added = cluster.add()
    cluster.wait_healthy()
    lacking = command(survivor, "check-backup", "4", status=1)
    assert "lacks the committed offsets" in lacking and "lacks t-0, t-1, t-2" in lacking
    until("a coordinator's node completes the backup", lambda: "has every partition" in survivor.martlet("cluster", "check-backup", "1", "4", status=None))
    for node in [added, *emptied]:
        lose_disk(node)
    for node in emptied:
        node.launch()
    assert survivor.says("[majority_lost]")
    assert "node 4 may have the missing records" in command(survivor, "recover", "--execute", status=1)
    for node in emptied:
        node.kill()
    recover_from(survivor, cluster)
    expect(Confluent(cluster.address), "t")


@pytest.mark.timeout(240)
def test_a_cluster_comes_back_from_the_copy_of_one_stopped_node(new_cluster):
    """As docs/operate/recovery.md has it: records, offsets and settings as they were then; what came later is gone."""
    cluster = new_cluster()
    fill_and_commit(cluster)
    first = cluster.nodes[0]
    data, copy = first.directory / "data", first.directory / "copy"
    assert first.stop() == 0
    shutil.copytree(data, copy)
    first.start()
    cluster.wait_healthy()
    fill(cluster.address, "t", first=COUNT)

    for node in cluster.nodes:
        lose_disk(node)
    copy.rename(data)
    first.launch()
    recover_from(first, cluster)
    expect(Confluent(cluster.address), "t")
    assert cluster.committed("g", "t", [0]) == {0: 7}
    fill(cluster.address, "t", first=COUNT)
    expect(Confluent(cluster.address), "t", 2 * COUNT)


@pytest.mark.timeout(240)
def test_a_producer_that_outlives_a_restore_shares_its_id_with_no_new_one(new_cluster):
    """With one id, a partition would acknowledge the records of the second producer as retries of the first, and drop them."""
    cluster = new_cluster()
    create_topic(cluster, "t", 2)
    first = cluster.nodes[0]
    data, copy = first.directory / "data", first.directory / "copy"
    assert first.stop() == 0
    shutil.copytree(data, copy)
    first.start()
    cluster.wait_healthy()

    def send(producer: Producer, partition: int, value: bytes) -> int:
        delivered = []
        producer.produce("t", value, partition=partition, on_delivery=lambda error, message: delivered.append((error, message.offset())))
        assert producer.flush(60) == 0 and delivered[0][0] is None, delivered
        return delivered[0][1]

    settings = {"bootstrap.servers": cluster.address, "enable.idempotence": True, "log_level": 0, "reconnect.backoff.max.ms": 500}
    old = Producer(settings)
    send(old, 1, b"before")
    for node in cluster.nodes:
        lose_disk(node)
    copy.rename(data)
    first.launch()
    recover_from(first, cluster)
    assert [send(old, 0, b"old"), send(Producer(settings), 0, b"new")] == [0, 1]

"""Nodes that are 150 ms apart, over TLS. Every call between them takes longer than its retry interval."""

import contextlib
import pathlib
import random
import shutil
import time
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Consumer, ElectionType, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from adapters import offsets
from adapters.java import Java
from harness.admin import Metrics
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.distance import DelayingRelay
from harness.majority import lose_disk
from harness.ports import free_port
from harness.records import Record
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps

ROUND_TRIP = 0.15


@pytest.fixture
def distant(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> Iterator[Cluster]:
    cluster = new_cluster(certificates=Certificates(tmp_path / "certificates"))
    with contextlib.ExitStack() as stack:
        for node in cluster.nodes:
            node.kill()
        for node, peer in zip(cluster.nodes, cluster.peers.split(",")):
            port = free_port()
            node.arguments += ["--peer-listen", f"127.0.0.1:{port}"]
            stack.callback(DelayingRelay(int(peer.rpartition(":")[2]), port, ROUND_TRIP / 2).end)
        cluster.start()
        until("both round trips are exported", lambda: Metrics(cluster.nodes[0]).sum("martlet_peer_round_trip_seconds") >= 2 * ROUND_TRIP)
        yield cluster


def test_a_restarted_cluster_creates_topics_and_commits_transactions(distant: Cluster) -> None:
    cluster = distant
    with contextlib.ExitStack() as stack:
        cluster.nodes[1].martlet("topics", "create", "results", "--partitions", "3")
        assert offsets(Java(cluster.address).produce("results", 0, [Record(b"first")], idempotent=True)) == [0]

        coordinator = cluster.coordinator("job", of_transaction=True)
        group = next(name for name in (f"app-{number}" for number in range(100)) if cluster.coordinator(name) is not coordinator)
        consumer = stack.enter_context(contextlib.closing(Consumer({"bootstrap.servers": cluster.address, "group.id": group})))
        producer = Producer({"bootstrap.servers": cluster.address, "transactional.id": "job"})
        producer.init_transactions(DEADLINE)
        for number in range(3):
            producer.begin_transaction()
            for partition in range(3):
                producer.produce("results", b"sum", partition=partition)
            producer.send_offsets_to_transaction([TopicPartition("results", 0, number)], consumer.consumer_group_metadata(), DEADLINE)
            producer.commit_transaction(DEADLINE)
        assert consumer.committed([TopicPartition("results", 0)], DEADLINE)[0].offset == 2


def test_a_group_reads_every_byte_from_a_node_that_has_caught_up_by_snapshot(distant: Cluster) -> None:
    admin = AdminClient({"bootstrap.servers": distant.address})
    admin.create_topics([NewTopic("events", 1, replica_assignment=[[3, 1, 2]])])["events"].result(DEADLINE)
    distant.wait_healthy()
    distant.nodes[2].kill()
    values = [random.Random(number).randbytes(100_000) for number in range(200)]
    producer = Producer({"bootstrap.servers": distant.address, "enable.idempotence": True})
    for value in values:
        producer.produce("events", value)
    assert producer.flush(DEADLINE) == 0

    distant.start()
    assert sum(Metrics(node).sum("martlet_raft_snapshot_sent_bytes_total") for node in distant.nodes) > 10_000_000

    def is_led_by_returned_node() -> bool:
        admin.elect_leaders(ElectionType.PREFERRED, [TopicPartition("events", 0)]).result(DEADLINE)
        return admin.list_topics("events", DEADLINE).topics["events"].partitions[0].leader == 3

    until("the returned node leads", is_led_by_returned_node)
    settings = {"bootstrap.servers": distant.address, "group.id": "app", "auto.offset.reset": "earliest"}
    with contextlib.closing(Consumer(settings)) as consumer:
        consumer.subscribe(["events"])
        assert [record.value() for record in consumer.consume(len(values), DEADLINE)] == values


def test_a_recovery_does_not_spend_a_round_trip_on_each_transaction_coordinator(distant: Cluster) -> None:
    admin = AdminClient({"bootstrap.servers": distant.address, "log_level": 0})
    admin.create_topics([NewTopic("events", 1, replica_assignment=[[3]])])["events"].result(DEADLINE)
    distant.wait_healthy()
    lose_disk(distant.nodes[2])
    distant.nodes[2].start()
    # The command gets 10 s, and there are 48 coordinator shards.
    assert "events-0: restarted empty" in distant.nodes[0].martlet("cluster", "recover", "--execute", "--accept-loss", status=None)


def test_empty_seed_nodes_wait_for_the_handshake_of_a_distant_node_that_has_the_data(distant: Cluster) -> None:
    seeds = list(distant.nodes)
    distant.add()
    for node in seeds:
        node.kill()
        shutil.rmtree(node.directory / "data")
    # Until the added node has reached its longest pause between two attempts to connect.
    time.sleep(3)
    for node in seeds:
        node.launch()
    for node in seeds:
        assert node.says("this node joins the cluster")

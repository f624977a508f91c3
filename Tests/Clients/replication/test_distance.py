"""Nodes that are 150 ms apart, over TLS. Every call between them takes longer than its retry interval."""

import contextlib
import pathlib
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from adapters import offsets
from adapters.java import Java
from harness.admin import Metrics
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.distance import DelayingRelay
from harness.ports import free_port
from harness.records import Record
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps

ROUND_TRIP = 0.15


def test_a_restarted_cluster_creates_topics_and_commits_transactions(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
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

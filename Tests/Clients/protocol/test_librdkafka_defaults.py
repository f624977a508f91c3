"""librdkafka with its default settings keeps its order in a burst, and its group coordinator when a node fails."""

import pathlib
from collections.abc import Callable

import pytest
from confluent_kafka import ConsumerGroupTopicPartitions, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness.balancer import Balancer, add_listeners
from harness.cluster import Cluster
from harness.node import Node
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=15)


def test_a_burst_is_stored_in_order(new_node: Callable[..., Node]) -> None:
    node = new_node({"limits.raft.uncommitted-bytes-max": 50_000})
    producer, offsets = Producer({"bootstrap.servers": node.address, "batch.size": 20_000}), {}
    for number in range(1000):
        producer.produce("burst", bytes(15_000), on_delivery=lambda error, record, number=number: offsets.update({number: error or record.offset()}))
    assert producer.flush(DEADLINE) == 0
    assert offsets == {number: number for number in range(1000)}


def read_offset(admin: AdminClient) -> int:
    """Uses the same cache of coordinators as a transactional producer, whose call would ignore its timeout."""
    found = admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions("billing")], request_timeout=20)
    return found["billing"].result().topic_partitions[0].offset


def admin_with_offset(cluster: Cluster, address: str, errors: list[KafkaError]) -> AdminClient:
    cluster.nodes[0].martlet("topics", "create", "orders")
    for node in cluster.nodes:
        cluster.leader("orders", 0, told_by=node)
    admin = AdminClient({"bootstrap.servers": address, "log_level": 0, "error_cb": errors.append})
    admin.alter_consumer_group_offsets([ConsumerGroupTopicPartitions("billing", [TopicPartition("orders", 0, 7)])])["billing"].result(DEADLINE)
    assert read_offset(admin) == 7
    return admin


def test_the_coordinator_is_found_after_the_entry_node_has_died(tmp_path: pathlib.Path) -> None:
    cluster = Cluster(tmp_path, 3, {"listener.security.protocol.map": "BALANCED:PLAINTEXT"})
    balancer = Balancer(cluster, "BALANCED")
    add_listeners(cluster, [balancer])
    try:
        cluster.start()
        balancer.start()
        errors: list[KafkaError] = []
        admin = admin_with_offset(cluster, balancer.address, errors)
        # One of them is the entry node.
        for node in cluster.nodes:
            node.kill()
            node.start()
            cluster.wait_healthy()
            until("the balancer uses the node", lambda node=node: balancer.uses(node))
        assert read_offset(admin) == 7
        admin.poll(0)
        # After this error, librdkafka discards its brokers.
        assert KafkaError._ALL_BROKERS_DOWN not in [error.code() for error in errors]
        assert [group.group_id for group in admin.list_consumer_groups().result(DEADLINE).valid] == ["billing"]
    finally:
        balancer.end()
        cluster.end()

"""Admin clients that do not look for a new coordinator are served by the former one."""

import asyncio
import struct
from collections.abc import Callable

import pytest
from aiokafka.admin import AIOKafkaAdminClient
from confluent_kafka import Producer
from kafka import KafkaAdminClient, OffsetAndMetadata, TopicPartition
from kafka.errors import NoError

from harness import health
from harness.cluster import Cluster
from harness.waiting import DEADLINE, until
from harness.wire import NOT_COORDINATOR, Wire, string

pytestmark = pytest.mark.sleeps(seconds=15)

ORDERS = TopicPartition("orders", 0)


@pytest.fixture
def cluster(new_cluster: Callable[..., Cluster]) -> Cluster:
    """The group `idle` has committed offset 7."""
    cluster = new_cluster(config={"limits.groups.shards": 1})
    cluster.nodes[0].martlet("topics", "create", "orders")
    with Wire(cluster.host, cluster.coordinator("idle").port) as wire:
        assert wire.commit("idle", "orders", {0: 7}) == [0]
    return cluster


def move_coordinator(cluster: Cluster, name: str, of_transaction: bool = False) -> None:
    former = cluster.coordinator(name, of_transaction=of_transaction)
    health.change(former, "cluster", "drain", str(cluster.nodes.index(former) + 1))
    until("the coordinator moves", lambda: cluster.coordinator(name, of_transaction=of_transaction) is not former)


def test_kafka_python_administers_a_group_through_its_former_coordinator(cluster: Cluster) -> None:
    with KafkaAdminClient(bootstrap_servers=cluster.address.split(",")) as admin:
        assert admin.list_group_offsets("idle")["idle"][ORDERS].offset == 7
        move_coordinator(cluster, "idle")
        assert admin.list_group_offsets("idle")["idle"][ORDERS].offset == 7
        assert admin.describe_groups(["idle"])["idle"]["group_state"] == "Empty"
        assert admin.alter_group_offsets("idle", {ORDERS: OffsetAndMetadata(8, "", -1)}) == {ORDERS: NoError}
        assert admin.list_group_offsets("idle")["idle"][ORDERS].offset == 8
        admin.delete_groups(["idle"])
        assert not admin.list_groups()


def test_kafka_python_describes_a_transaction_through_its_former_coordinator(cluster: Cluster) -> None:
    Producer({"bootstrap.servers": cluster.address, "transactional.id": "billing"}).init_transactions(DEADLINE)
    with KafkaAdminClient(bootstrap_servers=cluster.address.split(",")) as admin:
        before = admin.describe_transactions(["billing"])
        move_coordinator(cluster, "billing", of_transaction=True)
        assert admin.describe_transactions(["billing"]) == before


def test_aiokafka_reads_a_group_whose_coordinator_moves_after_the_lookup(cluster: Cluster) -> None:
    """It looks the coordinator up for each call, but repeats no request."""

    async def read() -> None:
        admin = AIOKafkaAdminClient(bootstrap_servers=cluster.address)
        try:
            await admin.start()
            former = await admin.find_coordinator("idle")
            await asyncio.to_thread(move_coordinator, cluster, "idle")
            offsets = await admin.list_consumer_group_offsets("idle", group_coordinator_id=former)
            assert [committed.offset for committed in offsets.values()] == [7]
        finally:
            await admin.close()

    asyncio.run(read())


def test_the_version_of_aiokafka_names_a_coordinator_change_for_each_partition(cluster: Cluster) -> None:
    """Its consumer reads no other error, and would take an empty response for a group without offsets."""
    other = next(node for node in cluster.nodes if node is not cluster.coordinator("idle"))
    with Wire(other.host, other.port) as wire:
        wire.refuse_relay()  # Nothing is forwarded for the members of aiokafka either.
        response = wire.call(9, 3, string("idle") + struct.pack(">i", 1) + string("orders") + struct.pack(">ii", 1, 0))
    response.i32()
    topics = response.array(lambda: (response.string(), response.array(lambda: (response.i32(), response.i64(), response.string(), response.i16()))))
    assert [(name, [partition[3] for partition in partitions]) for name, partitions in topics] == [("orders", [NOT_COORDINATOR])]
    assert response.i16() == NOT_COORDINATOR

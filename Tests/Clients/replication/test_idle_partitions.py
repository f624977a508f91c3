"""Java's consumer uses fetch sessions, in which a node stops reading the partitions that have no news. Their next records must still arrive."""

import time
from collections.abc import Callable

import pytest
from confluent_kafka import Producer

from harness.cluster import Cluster
from harness.members import Group
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes(seconds=15)

PARTITIONS = 12
FETCH_WAIT_MS = 100


def let_partitions_become_idle() -> None:
    """That takes two responses without records, and no client can see it."""
    time.sleep(10 * FETCH_WAIT_MS / 1000)


def produce_to_all(producer: Producer, topic: str) -> None:
    for partition in range(PARTITIONS):
        producer.produce(topic, b"x", partition=partition)
    assert producer.flush(DEADLINE) == 0


def test_idle_partitions_deliver_after_a_commit_and_after_a_failover(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    settings = {"isolation.level": "read_committed", "fetch.max.wait.ms": FETCH_WAIT_MS}
    with Group(cluster, "java", PARTITIONS, settings=settings) as group:
        plain = Producer({"bootstrap.servers": cluster.address, "enable.idempotence": True})
        transactional = Producer({"bootstrap.servers": cluster.address, "transactional.id": group.name})
        transactional.init_transactions(DEADLINE)
        group.working(1)
        produce_to_all(plain, group.topic)
        group.wait_for("reading", lambda: len(group.consumed()) >= PARTITIONS)

        let_partitions_become_idle()
        transactional.begin_transaction()
        produce_to_all(transactional, group.topic)
        let_partitions_become_idle()
        assert len(group.consumed()) == PARTITIONS, "an open transaction was read"
        transactional.commit_transaction(DEADLINE)
        group.wait_for("reading the transaction", lambda: len(group.consumed()) >= 2 * PARTITIONS)

        let_partitions_become_idle()
        cluster.leader(group.topic, 0).kill()
        for rounds in (3, 4):
            produce_to_all(plain, group.topic)
            group.wait_for("reading after the failover", lambda: len(group.consumed()) >= rounds * PARTITIONS)
            let_partitions_become_idle()
        # The marker has offset 2.
        assert sorted(group.consumed()) == [(partition, offset) for partition in range(PARTITIONS) for offset in (0, 1, 3, 4)]

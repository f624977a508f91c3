"""A node whose clock is a month off reports it, gives up leading, and neither deletes, rejects nor misdates anything. A late one shortens no life."""

import struct
import time
from collections.abc import Callable

import pytest
from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import NewTopic

from adapters import Confluent, offsets
from adapters.confluent import answer
from adapters.java import Java
from harness.cluster import Cluster
from harness.health import commits, doctor, kinds, problems
from harness.node import Node
from harness.preload import preload
from harness.records import Record
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=55)

SHIFTED_CLOCK = """
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec *time) {
    static volatile long *shift;
    if (!shift) shift = mmap(0, sizeof *shift, PROT_READ, MAP_SHARED, open(SHIFT, O_RDONLY), 0);
    int result = syscall(SYS_clock_gettime, clock, time);
    if (clock == CLOCK_REALTIME) time->tv_sec += *shift;
    return result;
}
"""
FREQUENT_CHECKS = {"log.retention.check.interval.ms": 100, "offsets.retention.check.interval.ms": 100}


def set_clock(node: Node, days_ahead: int) -> None:
    with open(node.directory / "shift", "r+b") as file:
        file.write(struct.pack("q", days_ahead * 86400))


def with_settable_clock(node: Node) -> None:
    (node.directory / "shift").write_bytes(bytes(8))
    preload(node, SHIFTED_CLOCK, SHIFT=node.directory / "shift")


@pytest.fixture
def cluster(new_cluster: Callable[..., Cluster]) -> Cluster:
    cluster = new_cluster(config=FREQUENT_CHECKS, start=False)
    for node in cluster.nodes:
        with_settable_clock(node)
    cluster.start()
    return cluster


@pytest.mark.parametrize("days, difference", [(30, "30 days ahead of"), (-30, "30 days behind")])
def test_one_wrong_clock_does_no_harm(cluster: Cluster, days: int, difference: str) -> None:
    healthy, _, wrong = cluster.nodes
    client = Confluent(cluster.address)
    topics = {
        "replicated": NewTopic("replicated", 1, replica_assignment=[[3, 1, 2]]),
        "single": NewTopic("single", 1, replica_assignment=[[3]]),
        "stamped": NewTopic("stamped", 1, replica_assignment=[[3]], config={"message.timestamp.type": "LogAppendTime"}),
    }
    for topic in topics.values():
        answer(client.admin().create_topics([topic]))
    until("node 3 leads", lambda: cluster.leader("replicated", 0) is wrong)
    group = until("node 3 coordinates a group", lambda: next((f"g{n}" for n in range(20) if cluster.coordinator(f"g{n}") is wrong), None))

    def write() -> None:
        for topic in topics:
            offsets(client.produce(topic, 0, [Record(b"value")], idempotent=True))

    one_replica = ("too_few_voters", None)
    write()
    set_clock(wrong, days)
    until("an offset is committed", lambda: commits(cluster, group, "replicated"))
    write()
    until("the verdict names the clock", lambda: problems(healthy) == {("clock_skew", 3), one_replica})
    assert difference in healthy.martlet("cluster", "status", status=None)
    assert ("clockOff", 3) in kinds(doctor(cluster.address))
    until("node 3 gives up leading", lambda: wrong not in (cluster.leader("replicated", 0), cluster.coordinator(group)))

    wrong.stop()
    wrong.start()
    write()
    until("the verdict names the clock after a restart", lambda: problems(healthy) == {("clock_skew", 3), one_replica})

    set_clock(wrong, 0)
    until("the remedy works", lambda: problems(healthy) == {one_replica} and cluster.leader("replicated", 0) is wrong)
    assert [client.watermarks(topic, 0) for topic in topics] == [(0, 3)] * 3
    assert cluster.committed(group, "replicated", [0]) == {0: 1}
    assert all(abs(record.timestamp / 1000 - time.time()) < 3600 for record in client.consume("stamped", 0, 0, 3))

    for node in cluster.nodes:
        set_clock(node, 8)
    until("the records expire after a week", lambda: all(client.watermarks(topic, 0) == (3, 3) for topic in topics))
    until("the offset expires after a week", lambda: cluster.committed(group, "replicated", [0]) == {0: -1})


def test_a_start_in_1970_shortens_the_life_of_nothing(new_node: Callable[..., Node]) -> None:
    node = new_node(FREQUENT_CHECKS, start=False)
    with_settable_clock(node)
    node.start()
    for topic in ("before", "meanwhile"):
        node.martlet("topics", "create", topic, "--partitions", "1", "--config", "message.timestamp.type=LogAppendTime")
    offsets(Confluent(node.address).produce("before", 0, [Record(b"value")]))

    node.stop()
    set_clock(node, 1 - int(time.time() / 86400))
    node.start()
    assert node.says("the clock has gone back by")
    offsets(Java(node.address).produce("meanwhile", 0, [Record(b"value")]))
    consumer = Consumer({"bootstrap.servers": node.address, "group.id": "g"})
    consumer.commit(offsets=[TopicPartition("before", 0, 1)], asynchronous=False)

    def kept() -> list[bool]:
        client = Confluent(node.address)
        [committed] = consumer.committed([TopicPartition("before", 0)], timeout=30)
        return [client.watermarks(topic, 0) == (0, 1) for topic in ("before", "meanwhile")] + [committed.offset == 1]

    for days in (0, 6):
        set_clock(node, days)
        time.sleep(1)  # ten retention checks
        assert kept() == [True] * 3
    set_clock(node, 8)
    until("all expire after a week", lambda: kept() == [False] * 3, pause=0.3)
    consumer.close()

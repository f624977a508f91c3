"""The topic `__consumer_offsets`: Burrow and a reader of Kafka's record formats see what the coordinators have, and no client can change it."""

import json
import pathlib
import re
import shlex
from collections.abc import Callable
from typing import Any

import pytest
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Message, Producer, TopicPartition

from adapters.groups import JavaGroups
from harness import acls, restore
from harness.archive import archiving_node
from harness.batches import batch
from harness.burrow import Burrow
from harness.cluster import Cluster
from harness.commands import described
from harness.faulty_store import FaultyStore
from harness.majority import lose_disk
from harness.node import Node, free_ports
from harness.waiting import DEADLINE, until
from harness.wire import Reader, Wire

pytestmark = pytest.mark.sleeps(seconds=40)

TOPIC = "__consumer_offsets"
FEW_SHARDS = {"limits.groups.shards": 3}
ENABLED = {**FEW_SHARDS, "offsets.topic.enable": True}
INVALID_TOPIC = 17

Key = str | tuple[str, str, int]
"""A group, or a group's partition."""


def decode(message: Message) -> tuple[Key, dict[str, Any] | None]:
    """By Kafka's schemas OffsetCommitKey, OffsetCommitValue, GroupMetadataKey and GroupMetadataValue."""
    key, value = Reader(message.key()), Reader(message.value() or b"")
    name = {1: lambda: (key.string(), key.string(), key.i32()), 2: key.string}[key.i16()]()

    def member() -> tuple[str, dict[str, list[int]]]:
        _id, client, _host, _rebalance_timeout, _session_timeout = value.string(), value.string(), value.string(), value.i32(), value.i32()
        _subscription, assignment = value.blob(), Reader(value.blob() or bytes(6))
        assignment.i16()
        return client, dict(assignment.array(lambda: (assignment.string(), assignment.array(assignment.i32))))

    if message.value() is None:
        fields = None
    elif isinstance(name, tuple):
        assert value.i16() == 3
        fields = {"offset": value.i64(), "epoch": value.i32(), "metadata": value.string(), "time": value.i64()}
    else:
        assert value.i16() == 1
        fields = {"type": value.string(), "generation": value.i32(), "protocol": value.string(), "leader": value.string(), "owners": dict(value.array(member))}
    assert (key.at, value.at) == (len(key.data), len(value.data))
    return name, fields


class TopicReader:
    """Follows the topic from its start with librdkafka, and keeps the latest value of each key."""

    def __init__(self, address: str, settings: dict[str, str] | None = None) -> None:
        self.consumer = Consumer({"bootstrap.servers": address, "group.id": "reader", "enable.auto.commit": False, **(settings or {})})
        self.consumer.assign([TopicPartition(TOPIC, 0, OFFSET_BEGINNING)])
        self.latest: dict[Key, dict[str, Any] | None] = {}
        self.errors: set[int] = set()

    def __enter__(self) -> "TopicReader":
        return self

    def __exit__(self, *_: object) -> None:
        self.consumer.close()

    def poll(self) -> dict[Key, dict[str, Any] | None]:
        for message in self.consumer.consume(100, 0.05):
            if message.error():
                self.errors.add(message.error().code())
            else:
                self.latest.update([decode(message)])
        return self.latest

    def wait_for(self, key: Key, **fields: object) -> None:
        until(f"{key} has {fields}", lambda: fields.items() <= (self.poll().get(key) or {}).items())

    def wait_for_tombstone(self, key: Key) -> None:
        until(f"{key} has a tombstone", lambda: self.poll().get(key, {}) is None)


def has_topic(node: Node) -> bool:
    with Wire(node.host, node.port) as wire:
        return any(topic["name"] == TOPIC for topic in wire.metadata(None)["topics"])


def wait_for_topic(*nodes: Node) -> None:
    until(f"{TOPIC} exists", lambda: all(map(has_topic, nodes)))


def member(address: str, group: str, protocol: str) -> Consumer:
    settings = {"group.id": group, "client.id": f"{group}-client", "group.protocol": protocol, "enable.auto.commit": False}
    consumer = Consumer({"bootstrap.servers": address, **settings})
    consumer.subscribe(["orders"])
    until("the member has its partitions", lambda: consumer.poll(0.05) is None and len(consumer.assignment()) == 2)
    return consumer


def wait_for_lag(burrow: Burrow, node: Node, group: str, lags: list[int]) -> None:
    """Until Burrow reports the lag and the owners that `martlet groups describe` shows."""
    expected = [(row["lag"], row.get("client", "")) for row in described(node, group)["partitions"]]
    assert [lag for lag, _ in expected] == lags
    until(f"Burrow reports {expected} for {group}", lambda: [(p["current-lag"], p["client_id"]) for p in burrow.partitions(group, "orders")] == expected)


def test_burrow_reports_the_lag_through_a_failover_and_a_deleted_group(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster(3, {**FEW_SHARDS, "log.cleaner.backoff.ms": 200})
    node, java = cluster.nodes[0], JavaGroups(cluster.address)
    node.martlet("topics", "create", "orders", "--partitions", "2")
    for partition in range(2):
        restore.write(cluster, "orders", [b"order"] * 100, partition)
    # Burrow forgets the owners of a group that it is asked about before the group's first commit.
    for group in ("earlier", "classic", "modern"):
        java.commit(group, "orders", {0: 10, 1: 20})
    node.martlet("cluster", "configure", "offsets.topic.enable=true")
    wait_for_topic(*cluster.nodes)
    cluster.wait_healthy()

    with Burrow(tmp_path / "burrow", cluster.address, "2.1.0") as burrow:
        wait_for_lag(burrow, node, "earlier", [90, 80])
        with member(cluster.address, "classic", "classic") as classic, member(cluster.address, "modern", "consumer") as modern:
            for group, consumer in (("classic", classic), ("modern", modern)):
                consumer.commit(offsets=[TopicPartition("orders", 0, 30), TopicPartition("orders", 1, 40)], asynchronous=False)
                wait_for_lag(burrow, node, group, [70, 60])

        # One node is the topic's leader and the coordinator of a group, whose deletion it has no time to copy.
        leader = cluster.leader(TOPIC, 0)
        names = (f"group-{number}" for number in range(10_000))
        deleted = until("the topic's leader coordinates a group", lambda: cluster.coordinator(name := next(names)) is leader and name)
        node = next(other for other in cluster.nodes if other is not leader)
        java.commit(deleted, "orders", {0: 50, 1: 50})
        wait_for_lag(burrow, node, deleted, [50, 50])
        java.delete(deleted)
        leader.kill()
        for group in ("earlier", "classic", "modern"):
            java.alter(group, "orders", {0: 95, 1: 99})
        for group in ("earlier", "classic", "modern"):
            wait_for_lag(burrow, node, group, [5, 1])
        history = [commit["offset"] for commit in burrow.partitions("earlier", "orders")[0]["offsets"] if commit]
        assert history == [10, 95], "the failover has repeated a commit"
        assert "failed to decode" not in burrow.log.read_text()

    # This release of Burrow ignores tombstones. It forgets a deleted group when it reads the compacted topic.
    with TopicReader(node.address) as reader:
        for key in (deleted, (deleted, "orders", 0), (deleted, "orders", 1)):
            reader.wait_for_tombstone(key)
    node.martlet("topics", "alter", TOPIC, "--config", "segment.ms=1", "--config", "min.cleanable.dirty.ratio=0")
    java.alter("earlier", "orders", {0: 97, 1: 98})
    leader = cluster.leader(TOPIC, 0)

    def is_compacted() -> bool:
        with Wire(leader.host, leader.port) as wire:
            return wire.fetch(TOPIC, 0, 0)[2].count(deleted.encode()) == 3

    until("only the group's tombstones are left", is_compacted)
    running = ",".join(other.address for other in cluster.nodes if other.alive)
    with Burrow(tmp_path / "restarted", running, "0.8") as burrow:
        wait_for_lag(burrow, node, "earlier", [3, 2])
        assert burrow.groups() == {"earlier", "classic", "modern"}


def test_readers_need_an_acl_and_see_only_committed_transactions_and_nobody_writes(new_node: Callable[..., Node], store: FaultyStore) -> None:
    node = archiving_node(new_node, store.endpoint, {**ENABLED, **acls.CONFIG, **restore.CONFIG})
    wait_for_topic(node)
    acls.add_users(node)
    acls.acls(node, "add", "alice", "--consumer", "--topic", TOPIC, "--group", "reader")
    acls.acls(node, "add", "mallory", "--allow", "describe", "--topic", TOPIC, "--group", "reader")
    node.martlet("topics", "create", "orders", "--partitions", "2")
    address = f"{node.host}:{node.login_port}"
    with TopicReader(address, acls.MALLORY.librdkafka) as reader:
        until("the reader is denied", lambda: not reader.poll() and KafkaError.TOPIC_AUTHORIZATION_FAILED in reader.errors)

    with TopicReader(address, acls.ALICE.librdkafka) as reader, member(node.address, "app", "consumer") as consumer:
        reader.wait_for("app", type="consumer", owners={"app-client": {"orders": [0, 1]}})
        producer = Producer({"bootstrap.servers": node.address, "transactional.id": "app"})
        producer.init_transactions(DEADLINE)
        for offset, end in ((7, producer.abort_transaction), (8, producer.commit_transaction)):
            producer.begin_transaction()
            producer.send_offsets_to_transaction([TopicPartition("orders", 0, offset, "state")], consumer.consumer_group_metadata(), DEADLINE)
            consumer.commit(offsets=[TopicPartition("orders", 1, offset)], asynchronous=False)
            reader.wait_for(("app", "orders", 1), offset=offset)
            assert ("app", "orders", 0) not in reader.latest
            end(DEADLINE)
        reader.wait_for(("app", "orders", 0), offset=8)
        with Wire(node.host, node.port) as wire:
            assert wire.committed("app", "orders", [0])[0] == (8, reader.latest["app", "orders", 0]["metadata"])
        assert not reader.errors

    with Wire(node.host, node.port) as wire:
        assert wire.produce(TOPIC, 0, batch([b"forged"]))[0] == INVALID_TOPIC
    assert "cannot use tiered storage" in node.martlet("topics", "alter", TOPIC, "--config", "remote.storage.enable=true", status=1)
    [remedy] = re.findall(r"`martlet (cluster configure [^`]*)`", node.martlet("topics", "delete", TOPIC, "--yes", status=1))
    node.martlet(*shlex.split(remedy))
    until("the topic is deleted", lambda: not has_topic(node))
    assert "offsets.topic.enable" in node.martlet("topics", "create", TOPIC, status=1)


def test_the_topic_is_recovered_after_a_lost_majority_and_read_through_a_single_address(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, {**ENABLED, "listener.security.protocol.map": "SINGLE:PLAINTEXT", "single.address.listeners": "SINGLE"}, start=False)
    addresses = [f"127.0.0.1:{port}" for port in free_ports(3)]
    for node, address in zip(cluster.nodes, addresses, strict=True):
        node.arguments += ["--listen", f"PLAINTEXT://{node.address},SINGLE://{address}"]
    cluster.start()
    first, kept, third = cluster.nodes
    kept.martlet("topics", "create", "orders", "--partitions", "1")
    restore.write(cluster, "orders", [b"order"] * 10)
    wait_for_topic(*cluster.nodes)
    until("the topic has three replicas", lambda: len(cluster.partitions(TOPIC)[0]["isr"]) == 3)
    # No replica of the topic survives, which needs no --accept-loss.
    kept.martlet("topics", "reassign", TOPIC, "--replicas", "1,3", "--allow-lower-fault-tolerance")
    assert kept.stop() == 0
    for node in (first, third):
        lose_disk(node)
    for node in cluster.nodes:
        node.launch()
    assert all(node.says("martlet cluster recover --execute") for node in cluster.nodes)
    recovered = kept.martlet("cluster", "recover", "--execute")
    assert f"{TOPIC}-0: recovered" in recovered and f"{TOPIC}-0 (the read-only copy): recovered" in recovered
    cluster.start()
    restore.commit(kept, "app", "orders", 4)
    leader = cluster.leader(TOPIC, 0)
    with TopicReader(next(address for node, address in zip(cluster.nodes, addresses, strict=True) if node is not leader)) as reader:
        reader.wait_for(("app", "orders", 0), offset=4)


def test_a_restored_cluster_and_a_mirror_write_their_own_topic(new_node: Callable[..., Node], store: FaultyStore) -> None:
    lost = archiving_node(new_node, store.endpoint, {**FEW_SHARDS, **restore.CONFIG})
    lost.martlet("cluster", "configure", "offsets.topic.enable=true")
    wait_for_topic(lost)
    lost.martlet("topics", "create", "orders", "--partitions", "1", "--config", "remote.storage.enable=true")
    restore.write(lost, "orders", [b"order"] * 10)
    restore.commit(lost, "app", "orders", 4)
    restore.flush(lost)
    lost.kill()

    restored = archiving_node(new_node, store.endpoint, {**FEW_SHARDS, **restore.CONFIG})
    assert TOPIC not in restore.restore(restored)
    mirror = new_node(ENABLED)
    wait_for_topic(restored, mirror)
    mirror.martlet("mirror", "create", "all", "--from", restored.address, "--topics", ".*", "--groups", "app")
    for node in (restored, mirror):
        with TopicReader(node.address) as reader:
            reader.wait_for(("app", "orders", 0), offset=4)
    [link] = json.JSONDecoder().raw_decode(mirror.martlet("mirror", "status", "all", "--json", status=None))[0]
    assert [topic["name"] for topic in link["topics"]] == ["orders"]

"""Schemas survive what records survive, and the id of a lost schema is not given to another."""

import os
import re
import shutil
import struct
from collections.abc import Callable

import pytest
from confluent_kafka import KafkaError, Producer

from harness.archive import archiving_node, wait_until_archived
from harness.batches import batch
from harness.cluster import Cluster
from harness.faulty_store import FaultyStore
from harness.node import Node
from harness.restore import CONFIG, TIERED, flush, restore, values, write
from harness.schemas import REGISTRY, TOPIC, call, framed, record, register
from harness.waiting import DEADLINE, until
from harness.wire import Wire, string

pytestmark = pytest.mark.sleeps(seconds=20)

IMPATIENT = {**REGISTRY, "limits.schema-registry.wait-max-ms": "500"}


def attempt(node: Node, field: str) -> dict:
    return call(node, "POST", "/subjects/t-value/versions", {"schema": record(field)}, status=None)


def ids(node: Node) -> list[int]:
    """From the node's first successful response."""
    (listed,) = until("the node lists schemas", lambda: [r for r in [call(node, "GET", "/schemas", status=None)] if isinstance(r, list)])
    return [each["id"] for each in listed]


def produce(node: Node, schema_id: int) -> int | None:
    """The error code of one attempt."""
    producer, errors = Producer({"bootstrap.servers": node.address, "retries": 0}), []
    producer.produce("t", framed(schema_id, b"\2"), on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(DEADLINE) == 0
    return errors[0] and errors[0].code()


def test_a_restore_returns_the_schemas_and_skips_the_ids_of_those_that_were_not_archived(new_node: Callable[..., Node], store: FaultyStore) -> None:
    old = archiving_node(new_node, store.endpoint, {**CONFIG, **REGISTRY})
    with Wire(old.host, old.port) as wire:
        assert wire.create_topic("t", configs=TIERED) == 0
    write(old, "t", [framed(register(old, "t-value", record("kept")), b"\2")])
    flush(old)
    lost = register(old, "t-value", record("lost"))
    old.kill()

    new = archiving_node(new_node, store.endpoint, {**CONFIG, **IMPATIENT})
    until("an early client is told of the restore", lambda: "archive restore" in attempt(new, "early")["message"])
    restore(new)
    assert until("a schema is registered", lambda: attempt(new, "new").get("id")) > lost
    assert new.martlet("consume", "t") == '{"kept":1}\n'
    until("the lost schema is not found", lambda: call(new, "GET", f"/schemas/ids/{lost}", status=None)["error_code"] == 40403)


def test_a_restore_of_one_topic_brings_the_schemas_of_its_records_and_can_be_undone(new_node: Callable[..., Node], store: FaultyStore) -> None:
    old = archiving_node(new_node, store.endpoint, {**CONFIG, **REGISTRY, "limits.archive.object-bytes-max": "100000"})
    with Wire(old.host, old.port) as wire:
        assert wire.create_topic("t", configs=TIERED) == 0
    flush(old)
    schema = record("kept")
    kept = register(old, "t-value", schema)
    # Only this record is large enough to be uploaded without a flush.
    write(old, "t", [framed(kept, os.urandom(200_000))])
    wait_until_archived([old], "t")
    old.kill()

    new = archiving_node(new_node, store.endpoint, {**CONFIG, **REGISTRY})

    def expect_the_schema() -> None:
        until("the schema is found", lambda: call(new, "GET", f"/schemas/ids/{kept}", status=None).get("schema") == schema)

    restore(new, "t", "--as", "copy", "--read-only")
    expect_the_schema()
    assert f"`martlet topics delete {TOPIC}`" in restore(new, "t", status=1)
    new.martlet("topics", "delete", "copy")
    new.martlet("topics", "delete", TOPIC)

    assert f"except {TOPIC}, and restore again with --owner-epoch 1" in restore(new, "t")
    expect_the_schema()
    later = until("a schema is registered", lambda: attempt(new, "later").get("id"))
    new.martlet("topics", "delete", "t")
    restore(new, "--owner-epoch", "1")
    assert len(values(new, "t")) == 1 and sorted(ids(new)) == [kept, later]


def test_an_unclean_election_skips_ids_and_every_node_follows_the_new_log(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config=IMPATIENT)
    first, second, third = cluster.nodes
    lost = until("a schema is registered", lambda: attempt(first, "lost").get("id"))
    first.martlet("topics", "reassign", TOPIC, "--replicas", "3", "--allow-lower-fault-tolerance")
    until("only node 3 has the topic", lambda: not any(any((node.directory / "data/partitions").iterdir()) for node in (first, second)))
    first.martlet("topics", "create", "t", "--config", "confluent.value.schema.validation=true")
    assert [ids(node) for node in cluster.nodes] == [[lost]] * 3

    third.kill()
    assert call(second, "GET", f"/schemas/ids/{lost}")["schema"] == record("lost")
    write(first, "t", [framed(lost, b"\2")])
    until("an unknown id gets a retriable error", lambda: produce(first, lost + 1) == KafkaError.NOT_ENOUGH_REPLICAS)
    follower = second if cluster.leader("t", 0, told_by=first) is first else first
    with Wire(follower.host, follower.port) as wire:
        assert wire.produce("t", 0, batch([framed(lost + 1, b"\2")]))[0] == KafkaError.NOT_LEADER_FOR_PARTITION
    shutil.rmtree(third.directory / "data")
    third.launch()
    recover = ("cluster", "recover", "--execute", "--accept-loss")
    until("the topic is recovered", lambda: f"{TOPIC}-0: restarted empty, and lost all schemas" in first.martlet(*recover, status=None))

    new = until("a schema is registered", lambda: attempt(first, "new").get("id"))
    assert new > lost and [ids(node) for node in cluster.nodes] == [[new]] * 3


def test_a_node_without_the_registry_does_not_delete_its_topic(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(1, {**REGISTRY, "limits.groups.shards": "2"})
    first = cluster.nodes[0]
    kept = register(first, "t-value", record("kept"))
    assert "--schema-registry-listen" in first.martlet("cluster", "add-node", "2", "--print")
    cluster.config = None
    added = cluster.add()
    with Wire(added.host, added.port) as wire:
        # DeleteTopics v0. A client library would send it to the controller.
        response = wire.call(20, 0, struct.pack(">i", 1) + string(TOPIC) + struct.pack(">i", 30_000))
        assert response.array(lambda: (response.string(), response.i16())) == [(TOPIC, KafkaError.INVALID_REQUEST)]
    assert ids(first) == [kept]


def test_no_schema_is_registered_until_those_that_a_restore_left_out_are_restored(new_node: Callable[..., Node], store: FaultyStore) -> None:
    old = archiving_node(new_node, store.endpoint, {**CONFIG, **REGISTRY})
    old.martlet("topics", "create", "t", "--partitions", "1", "--config", "remote.storage.enable=true")
    kept = register(old, "t-value", record("kept"))
    flush(old)
    old.kill()

    new = archiving_node(new_node, store.endpoint, CONFIG)
    with Wire(new.host, new.port) as wire:
        assert wire.create_topic(TOPIC, configs={"cleanup.policy": "compact", "delete.retention.ms": "86400000", "remote.storage.enable": "false"}) == 0
    restore(new, "t", "--accept-loss")
    new.martlet("topics", "delete", TOPIC)
    new.stop()
    new.arguments += [f"--set={name}={value}" for name, value in IMPATIENT.items()]
    new.start()
    (remedy,) = until("the refusal names the restore", lambda: re.findall("`martlet archive restore (.+?)`", attempt(new, "early")["message"]))
    restore(new, remedy)
    assert until("a schema is registered", lambda: attempt(new, "new").get("id")) > kept
    assert kept in ids(new)

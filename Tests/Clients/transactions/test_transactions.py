"""Exactly once, by programs that read, change, write and commit in transactions."""

import os
import time

import pytest
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from adapters import Java
from adapters.confluent import Confluent
from harness.commands import described, parsed, run
from harness.node import Node
from harness.records import Record, fresh
from harness.transforming import Transformation
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes(seconds=130)

PROGRAMS = {"java": 2, "java-2.6": 2, "confluent": 2, "kafka-python": 2, "aiokafka": 1}
"""How many share a topic. aiokafka commits without its generation, so that two of them might commit the same records."""


ROUNDS = int(os.environ.get("MARTLET_KILL_ROUNDS", "1"))
"""How often every node dies. With 5 the test goes on for minutes."""


@pytest.mark.timeout(600 * ROUNDS)
def test_each_record_comes_through_once_while_every_node_dies_in_turn(new_cluster):
    cluster = new_cluster()
    all_of_them = [Transformation(cluster, library, programs) for library, programs in PROGRAMS.items()]
    try:
        for victim in [None, *cluster.nodes * ROUNDS]:
            if victim:
                victim.kill()
            before = [each.done() for each in all_of_them]
            end = time.monotonic() + DEADLINE
            while not all(each.done() > b + 100 for each, b in zip(all_of_them, before)):
                stuck = {each.library: each.troubles()[-3:] for each, b in zip(all_of_them, before) if each.done() <= b + 100}
                assert time.monotonic() < end, f"no progress with {victim and victim.address} down: {stuck}"
                time.sleep(0.1)
            if victim:
                victim.start()
                cluster.wait_healthy()
        for each in all_of_them:
            each.finish()
    finally:
        for each in all_of_them:
            each.end()


@pytest.fixture
def opened(martlet):
    """A topic with a record, and behind it a transaction that stays open; its id, and its producer."""
    topic, name = fresh("held"), fresh("t")
    client = Confluent(martlet.address)
    client.create_topic(topic, 1)
    client.produce(topic, 0, [Record(b"before")])
    producer = Producer({"bootstrap.servers": martlet.address, "transactional.id": name, "transaction.timeout.ms": 600_000})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce(topic, b"open")
    producer.flush()
    return topic, name, producer


def test_a_transaction_that_blocks_consumers_is_found_and_aborted(martlet, opened):
    topic, name, producer = opened
    line = next(t for t in parsed(martlet, "transactions", "list", "--open", "--output", "json") if t["id"] == name)
    assert line["state"] == "Ongoing" and line["partitions"] == [f"{topic}-0"] and line["openForMs"] >= 0
    assert name in run(martlet, "transactions", "list") and "timeout 10 min" in run(martlet, "transactions", "describe", name)
    assert f"martlet transactions abort {name}" in run(martlet, "transactions", "abort", "--topic", topic, "--partition", "0", ok=False)
    assert "aborted" in run(martlet, "transactions", "abort", name)
    assert "no open transaction" in run(martlet, "transactions", "abort", name)
    with pytest.raises(KafkaException, match="fenced"):
        producer.commit_transaction()
    assert "it has not been used recently" in run(martlet, "transactions", "describe", fresh("none"), ok=False)


def test_a_group_shows_the_transaction_that_it_waits_for(martlet, opened):
    topic, name, _ = opened
    group = fresh("g")
    reader = Consumer({"bootstrap.servers": martlet.address, "group.id": group})
    reader.commit(offsets=[TopicPartition(topic, 0, 1)], asynchronous=False)
    reader.close()
    # Not worth a word before it is open for 10 s.
    while not (held := described(martlet, group).get("heldBack")):
        time.sleep(0.5)
    assert [(h["partition"], h["offset"], h["transaction"]) for h in held] == [(0, 1, name)] and held[0]["openForMs"] >= 10_000
    assert f"wait at offset 1 for transaction {name}" in run(martlet, "groups", "describe", group)


def test_javas_admin_client_knows_of_transactions(martlet, opened):
    topic, name, producer = opened
    admin = Java(martlet.address)
    assert admin.call("transactions")[name] == "Ongoing"
    assert admin.call("transaction", transaction=name) == {"state": "Ongoing", "partitions": f"[{topic}-0]", "timeout": 600_000}
    admin.call("fence", transaction=name)
    assert admin.call("transaction", transaction=name)["state"] == "Empty"
    with pytest.raises(KafkaException, match="fenced"):
        producer.commit_transaction()


def test_transactional_ids_are_listed_by_a_pattern(martlet: Node) -> None:
    stem = fresh("shop")
    names = [f"{stem}-eu-1", f"{stem}-eu-22", f"{stem}-ö-1", f"{stem}-{'a' * 60}b"]
    for name in names:
        Producer({"bootstrap.servers": martlet.address, "transactional.id": name}).init_transactions()
    admin = Java(martlet.address)
    assert list(admin.call("transactions", pattern=rf"{stem}-eu-\d+")) == names[:2]
    assert list(admin.call("transactions", pattern=f"(?i){stem.upper()}-.-1")) == [names[2]]
    assert admin.call("transactions", pattern=stem) == {}, "the whole id must match"
    assert set(names) <= set(admin.call("transactions", pattern=""))
    for refused in ("(open", f"{stem}-(a|aa)+[cd]", "a" * 5000):
        with pytest.raises(Exception, match="InvalidRegularExpression|INVALID_REGULAR_EXPRESSION"):
            admin.call("transactions", pattern=refused)

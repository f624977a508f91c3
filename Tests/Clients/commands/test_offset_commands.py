"""`martlet groups delete-offsets`, `reset-offsets --to-group`, and resets of a group that does not exist."""

import json
import os
import pty
import subprocess

import pytest
from confluent_kafka import Consumer, TopicPartition

from harness.batches import batch
from harness.members import Group
from harness.node import Node, binary
from harness.records import fresh
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.sleeps


def new_topic(node: Node) -> str:
    """Two partitions of ten records each."""
    name = fresh("topic")
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic(name, 2) == 0
        assert [wire.produce(name, partition, batch([b"x"] * 10))[0] for partition in (0, 1)] == [0, 0]
    return name


def commit(node: Node, group: str, topic: str, offsets: dict[int, int]) -> None:
    with Wire(node.host, node.port) as wire:
        assert wire.commit(group, topic, offsets) == [0] * len(offsets)


def committed(node: Node, group: str, topic: str) -> list[int]:
    with Wire(node.host, node.port) as wire:
        return [offset for _, (offset, _) in sorted(wire.committed(group, topic, [0, 1]).items())]


def test_a_reset_says_that_it_creates_a_group_and_which_name_was_perhaps_meant(martlet: Node) -> None:
    topic, real = new_topic(martlet), fresh("billing")
    typo = real.replace("billing", "biling")
    commit(martlet, real, topic, {0: 3})
    reset = ("groups", "reset-offsets", typo, "--topic", topic, "--to-latest")
    assert f"--execute would create it; did you mean {real}" in martlet.martlet(*reset)
    for words in ((*reset, "--no-create"), (*reset[:5], "--shift-by", "1"), (*reset[:3], "--all-topics", "--to-latest")):
        assert f"no such group; did you mean {real}" in martlet.martlet(*words, "--execute", status=1)
    assert f"did you mean {real}" in martlet.martlet("groups", "describe", typo, status=1)

    text = martlet.martlet(*reset, "--execute", "--output", "json")
    assert json.loads(text.splitlines()[0])["isNewGroup"] is True
    assert f"created group {typo}, which did not exist; did you mean {real}" in text and f"martlet groups delete {typo}" in text
    assert committed(martlet, typo, topic) == [10, 10]
    assert "isNewGroup" not in json.loads(martlet.martlet(*reset, "--execute", "--no-create", "--output", "json"))


@pytest.mark.parametrize(("answer", "flags", "expected"), [("no", [], -1), ("yes", [], 10), ("no", ["--create"], 10)])
def test_a_terminal_is_asked_before_a_group_with_a_similar_name_is_created(martlet: Node, answer: str, flags: list[str], expected: int) -> None:
    topic, real = new_topic(martlet), fresh("billing")
    commit(martlet, real, topic, {0: 3})
    command = [binary(), "groups", "reset-offsets", f"{real}x", "--topic", topic, "--to-latest", "--execute", *flags, "--bootstrap", martlet.address]
    keyboard, terminal = pty.openpty()
    try:
        os.write(keyboard, f"{answer}\n".encode())
        done = subprocess.run(command, stdin=terminal, stdout=terminal, stderr=terminal, timeout=DEADLINE, check=False)
    finally:
        os.close(keyboard)
        os.close(terminal)
    assert (done.returncode, committed(martlet, f"{real}x", topic)) == (int(expected < 0), [expected] * 2)


def test_a_day_that_does_not_exist_is_rejected(martlet: Node) -> None:
    for flag in ("--to-datetime", "--to-commit-of"):
        for day in ("2026-02-31", "2026-02-31T10:00:00Z"):
            assert day in martlet.martlet("groups", "reset-offsets", "g", "--all-topics", flag, day, "--execute", status=64)


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_the_offsets_of_one_topic_are_deleted_while_the_group_consumes_another(martlet: Node, protocol: str) -> None:
    old = new_topic(martlet)
    with Group(martlet, "confluent", partitions=2, protocol=protocol, commit="count") as group:
        commit(martlet, group.name, old, {0: 3, 1: 4})
        commit(martlet, group.name, group.topic, {0: 0, 1: 0})
        member = group.member()
        member.send_command("join")
        group.wait_shared([member])
        delete = ("groups", "delete-offsets", group.name, "--topic")
        assert "nothing was changed" in martlet.martlet(*delete, old)
        assert "still subscribe" in martlet.martlet(*delete, old, "--topic", group.topic, "--execute", status=1)
        assert "no committed offsets of topic absent" in martlet.martlet(*delete, old, "--topic", "absent", "--execute", status=1)
        assert committed(martlet, group.name, old) == [3, 4]
        martlet.martlet(*delete, f"{old}:1", "--execute")
        assert committed(martlet, group.name, old) == [3, -1]
        martlet.martlet(*delete, old, "--execute")
        assert committed(martlet, group.name, old) + committed(martlet, group.name, group.topic) == [-1, -1, 0, 0]
        member.leave()
        martlet.martlet("groups", "undo-reset", group.name, "--execute")
        assert committed(martlet, group.name, old) == [3, -1]


def test_a_consumer_continues_where_the_copied_group_stood(martlet: Node) -> None:
    topic, other, source, target = new_topic(martlet), new_topic(martlet), fresh("blue"), fresh("green")
    settings = {"bootstrap.servers": martlet.address, "enable.auto.commit": False}
    with Consumer({**settings, "group.id": source}) as consumer:
        consumer.commit(offsets=[TopicPartition(topic, 0, 7, "note"), TopicPartition(topic, 1, 10), TopicPartition(other, 0, 2)], asynchronous=False)
    copy = ("groups", "reset-offsets", target, "--to-group", source)
    assert "would create it" in martlet.martlet(*copy)
    assert "no such group" in martlet.martlet(*copy[:-1], fresh("absent"), "--execute", status=1)
    assert "name two groups" in martlet.martlet(*copy[:-1], target, "--execute", status=1)
    assert committed(martlet, target, topic) == [-1, -1]

    assert f"created group {target}" in martlet.martlet(*copy, "--topic", topic, "--execute")
    assert committed(martlet, target, other) == [-1, -1]
    commit(martlet, target, other, {0: 9, 1: 9})
    assert f"no offset of {other}-1: left unchanged" in martlet.martlet(*copy, "--execute")
    assert committed(martlet, target, other) == [2, 9]
    with Wire(martlet.host, martlet.port) as wire:
        assert wire.committed(target, topic, [0]) == wire.committed(source, topic, [0])
        assert (wire.committed(target, topic, [0])[0][1] or "").startswith("note")
    with Consumer({**settings, "group.id": target, "group.protocol": "consumer"}) as consumer:
        consumer.subscribe([topic])
        record = consumer.poll(DEADLINE)
        assert (record.partition(), record.offset()) == (0, 7)
        assert "needs a group without members" in martlet.martlet(*copy, "--execute", status=1)

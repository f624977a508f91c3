"""Committed offsets, and groups as administrators see and change them, by every library that can."""

import pytest

from adapters.base import ClientError
from adapters.groups import ALL, ConfluentGroups, Groups, KafkaPythonGroups
from harness.members import LIBRARIES, Group, Trickle
from harness.node import Node
from harness.records import fresh
from harness.together import together
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=60)


def each(*needs: str):
    """Parametrizes over the libraries that have these operations."""
    chosen = [k for k in ALL if all(k.supports(n) for n in needs)]
    assert chosen
    return pytest.mark.parametrize("kind", chosen, ids=[k.name for k in chosen])


def new_topic(node: Node, partitions: int = 3) -> str:
    topic = fresh("offsets")
    with Wire("127.0.0.1", node.port) as wire:
        assert wire.create_topic(topic, partitions) == 0
    return topic


def code_of(work) -> int | None:
    """The error code that a library reports; 0 for none."""
    try:
        work()
    except ClientError as e:
        return e.code
    return 0


@each()
def test_offsets_that_one_client_commits_are_read_by_every_other(martlet, kind: type[Groups]):
    topic, group = new_topic(martlet), fresh("g")
    said = "ünï 🐦" if kind.metadata else "by sarama"
    kind(martlet.address).commit(group, topic, {0: 7, 1: 1 << 40}, said)
    for other in ALL:
        found = other(martlet.address).committed(group, topic, [0, 1, 2])
        # confluent-kafka commits C's end of a string along.
        found = {p: (offset, metadata.removesuffix("\0")) for p, (offset, metadata) in found.items()}
        expected = said if other.reads_metadata else ""
        assert found == {0: (7, expected), 1: (1 << 40, expected), 2: (-1, "")}, f"as {other.name} reads it"
    kind(martlet.address).commit(group, topic, {0: 3}, said)  # back, on purpose
    assert ConfluentGroups(martlet.address).committed(group, topic, [0, 1])[0][0] == 3


@each()
def test_groups_are_listed_and_described(martlet, kind: type[Groups]):
    topic, group = new_topic(martlet), fresh("g")
    library = kind(martlet.address)
    assert group not in library.groups()
    library.commit(group, topic, {0: 1})
    assert group in library.groups()
    assert library.describe(group) == ("empty", 0)


@each("delete")
def test_a_deleted_group_is_gone_with_its_offsets(martlet, kind: type[Groups]):
    topic, group = new_topic(martlet), fresh("g")
    library = kind(martlet.address)
    library.commit(group, topic, {0: 1})
    library.delete(group)
    assert group not in library.groups()
    assert library.committed(group, topic, [0]) == {0: (-1, "")}
    assert code_of(lambda: library.delete(group)) == 69  # GROUP_ID_NOT_FOUND


@each("alter")
def test_offsets_are_altered_only_where_nobody_consumes(martlet, kind: type[Groups]):
    with Group(martlet, "confluent", partitions=2) as group:
        library = kind(martlet.address)
        library.alter(group.name, group.topic, {0: 5, 1: 6})
        assert library.committed(group.name, group.topic, [0, 1]) == {0: (5, ""), 1: (6, "")}
        m = group.member(commit="batch")
        m.send_command("join")
        group.wait_shared([m])
        assert library.describe(group.name) == ("stable", 1)
        assert code_of(lambda: library.alter(group.name, group.topic, {0: 1})) == 25  # UNKNOWN_MEMBER_ID
        if kind.supports("delete"):
            assert code_of(lambda: library.delete(group.name)) == 68  # NON_EMPTY_GROUP
        m.leave()
        assert library.describe(group.name) == ("empty", 0)


def test_offsets_are_deleted_only_where_nobody_is_subscribed(martlet):
    library = KafkaPythonGroups(martlet.address)
    with Group(martlet, "kafka-python", partitions=2) as group:
        other = new_topic(martlet)
        for topic in (group.topic, other):
            library.commit(group.name, topic, {0: 5, 1: 6})
        m = group.member(commit="batch")
        m.send_command("join")
        group.wait_shared([m])
        assert code_of(lambda: library.delete_offsets(group.name, group.topic, [0])) == 86  # GROUP_SUBSCRIBED_TO_TOPIC
        library.delete_offsets(group.name, other, [0])
        assert library.committed(group.name, other, [0, 1]) == {0: (-1, ""), 1: (6, "")}
        m.leave()
        library.delete_offsets(group.name, group.topic, [0])
        assert library.committed(group.name, group.topic, [0])[0][0] == -1


def test_offsets_of_a_deleted_topic_are_gone(martlet):
    topic, group = new_topic(martlet), fresh("g")
    library = ConfluentGroups(martlet.address)
    library.commit(group, topic, {0: 5})
    library.admin.delete_topics([topic])[topic].result(20)
    with Wire("127.0.0.1", martlet.port) as wire:
        assert wire.create_topic(topic, 3) == 0
    assert library.committed(group, topic, [0]) == {0: (-1, "")}


def test_too_much_metadata_is_refused(martlet):
    topic, group = new_topic(martlet), fresh("g")
    library = ConfluentGroups(martlet.address)
    library.commit(group, topic, {0: 1}, "é" * 4095)  # characters, not bytes; confluent-kafka adds one
    assert code_of(lambda: library.commit(group, topic, {0: 2}, "x" * 4097)) == 12  # OFFSET_METADATA_TOO_LARGE
    assert library.committed(group, topic, [0])[0][0] == 1


def reset(node: Node, library: str) -> None:
    """A group is stopped, its offsets are set back and forth, and it goes on from there."""
    with Group(node, library, partitions=2, commit="batch") as group:
        flow = Trickle(node, group.topic, group.partitions, every=0.01)
        first = group.member()
        first.send_command("join")
        group.wait_for("some consumed", lambda: len(set(group.consumed())) > 40)
        ends = flow.stop()
        group.wait_for("all consumed", lambda: group.all_consumed(ends))
        first.leave()
        empty = lambda: group.state() == ("Empty", [])  # noqa: E731
        group.wait_for("empty", empty, timeout=75)  # kafka-go 0.2.1 sends no LeaveGroup, so its session must time out
        assert group.committed() == ends
        ConfluentGroups(node.address).alter(group.name, group.topic, {0: 3, 1: ends[1] - 1})
        second = group.member()
        second.send_command("join")
        expected = {(0, o) for o in range(3, ends[0])} | {(1, ends[1] - 1)}
        group.wait_for("read again", lambda: set(second.records()) >= expected)
        second.leave()
        assert sorted(second.records()) == sorted(expected), "it began where it was told to, and read each once"
        assert group.committed() == ends


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_group_goes_on_from_where_it_was_reset(request, martlet, library):
    together(request, lambda library: reset(martlet, library))

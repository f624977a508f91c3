"""Lost recovery points and offsets fail every check, and nothing is lost between the runs of a restore or between owners."""

import json
from collections.abc import Callable

import pytest

from adapters import Confluent
from harness import store as s3
from harness.archive import archiving_node
from harness.faulty_store import FaultyStore
from harness.node import Node
from harness.restore import CONFIG, SECURED, TIERED, commit, flush, inspect, objects, restore, values, write
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=100)

NewNode = Callable[..., Node]
POINT = "the recovery point is missing, damaged or outdated (recovery/0000000001.a and .b)"


def start_with_readers(new_node: NewNode, store: FaultyStore, config: dict[str, str]) -> Node:
    """The group `readers` is at offset 1 of the topics `x` and `y`, and all is archived."""
    node = archiving_node(new_node, store.endpoint, config)
    for topic in ("x", "y"):
        Confluent(node.address).create_topic(topic, 1, TIERED)
        write(node, topic, [b"a", b"b", b"c"])
        commit(node, "readers", topic, 1)
    flush(node)
    return node


def offsets(node: Node) -> dict[str, int]:
    return {line["topic"]: line["offset"] for line in map(json.loads, node.martlet("groups", "export", "readers").splitlines())}


def take(store: FaultyStore, under: str) -> dict[str, bytes]:
    """Deletes objects, and returns them."""
    bucket = s3.client(store.endpoint)
    taken = {name: bucket.get_object(Bucket="records", Key=name)["Body"].read() for name in objects(store.endpoint, under)}
    assert taken, f"nothing is under {under}"
    for name in taken:
        bucket.delete_object(Bucket="records", Key=name)
    return taken


def put(store: FaultyStore, contents: dict[str, bytes]) -> None:
    bucket = s3.client(store.endpoint)
    for name, content in contents.items():
        bucket.put_object(Bucket="records", Key=name, Body=content)


def test_a_lost_or_outdated_point_and_a_lost_offset_file_need_the_operators_consent(new_node: NewNode, store: FaultyStore) -> None:
    lost = start_with_readers(new_node, store, CONFIG)
    older = take(store, "recovery/0")
    take(store, "groups/")
    said = inspect(lost, "verify", status=1)
    assert POINT in said and "the offset file groups/readers.json is missing" in said, said
    flush(lost)
    inspect(lost, "verify")
    commit(lost, "readers", "x", 2)
    flush(lost)
    # A deleted group's file is not missed.
    commit(lost, "deleted", "x", 1)
    flush(lost)
    lost.martlet("groups", "delete", "deleted")
    flush(lost)
    assert list(objects(store.endpoint, "groups/")) == ["test/groups/readers.json"]
    lost.kill()

    # A deposed controller's request arrives late. One copy of the newest point is enough, but none is not.
    node, (first, second) = archiving_node(new_node, store.endpoint, CONFIG), sorted(older)
    put(store, {first: older[first]})
    inspect(node, "verify")
    put(store, {second: older[second]})
    before = objects(store.endpoint)
    assert POINT in restore(node, status=1) and POINT in inspect(node, "list")
    assert objects(store.endpoint) == before
    restore(node, "--latest", "--dry-run")

    # The files are found without a listing.
    files = take(store, "groups/")
    assert "groups/readers.json is missing" in restore(node, "--latest", status=1)
    assert "committed offsets of 0 groups" in restore(node, "--accept-loss", "--dry-run")
    put(store, files)
    store.unlisted = "/groups/"
    assert f"accepted loss: {POINT}" in restore(node, "--accept-loss")
    assert offsets(node) == {"x": 2, "y": 1} and values(node, "x") == [b"a", b"b", b"c"]
    inspect(node, "verify")


def test_the_nodes_report_a_lost_point_and_lost_offset_files_until_they_have_replaced_them(new_node: NewNode, store: FaultyStore) -> None:
    node = start_with_readers(new_node, store, {**CONFIG, "limits.archive.audit-interval-ms": "1000", "limits.archive.delay-max-ms": "2000"})
    store.is_read_only = True
    take(store, "recovery/0")
    take(store, "groups/")

    def is_reported() -> bool:
        said = node.martlet("archive", "status", status=None)
        return "recovery/0000000001.a" in said and "groups/readers.json" in said

    until("the status names what is missing", is_reported, pause=0.2)
    said = node.martlet("archive", "status", status=1)
    assert "incomplete" in said and "healthy" not in said, said
    store.is_read_only = False
    until("the problem is gone", lambda: node.martlet("archive", "status", status=None).count("healthy") == 2, pause=0.2)
    inspect(node, "verify")


def test_an_archive_that_a_restore_cannot_list_is_in_the_verdict(new_node: NewNode, store: FaultyStore) -> None:
    node = start_with_readers(new_node, store, {**CONFIG, "limits.archive.audit-interval-ms": "300"})
    store.unlistable = "prefix=test%2Ftopics%2F"
    assert "AccessDenied" in inspect(node, "verify", status=1)
    until("the verdict says so", lambda: "a restore from the archive would fail" in node.martlet("cluster", "status", status=None), pause=0.2)
    said = node.martlet("archive", "status", status=1)
    assert "AccessDenied" in said and "healthy" not in said, said
    store.unlistable = None
    until("the problem is gone", lambda: node.martlet("archive", "status", status=None).count("healthy") == 2, pause=0.2)


def test_offsets_without_a_first_recovery_point_need_the_operators_consent(new_node: NewNode, store: FaultyStore) -> None:
    lost = start_with_readers(new_node, store, CONFIG)
    lost.kill()
    take(store, "recovery/0")
    take(store, "manifest/recovery/0")
    node = archiving_node(new_node, store.endpoint, CONFIG)
    assert "x has transactions or committed offsets, but no recovery point" in restore(node, status=1)
    restore(node, "--latest", "--dry-run")


def test_unrestored_data_waits_for_a_later_run_or_owner(new_node: NewNode, store: FaultyStore) -> None:
    config = {**CONFIG, **SECURED}
    first = start_with_readers(new_node, store, config)
    first.martlet("users", "set", "alice", stdin="secret")
    first.martlet("acls", "add", "alice", "--producer", "--topic", "x")
    first.martlet("quotas", "set", "--principal", "alice", "producer_byte_rate=1000000")
    flush(first)
    access = [first.martlet(command, "list") for command in ("users", "acls", "quotas")]
    first.kill()

    second = archiving_node(new_node, store.endpoint, config)
    restore(second, "x", "--latest")
    commit(second, "readers", "x", 3)
    flush(second)
    assert '"y"' not in (s3.read_object(store.endpoint, "records", "test/groups/readers.json") or '"y"')
    assert "committed offsets of 1 group" in restore(second, "y", "--latest", "--dry-run")
    second.kill()

    third = archiving_node(new_node, store.endpoint, config)
    handover = take(store, "recovery/handover/")
    assert "offsets that are not restored yet is missing" in inspect(third, "verify", status=1)
    assert "offsets that are not restored yet is missing" in restore(third, "--latest", status=1)
    put(store, handover)
    restore(third, "x", "--latest")
    assert "from the earlier owner" in restore(third, "--latest")
    assert offsets(third) == {"x": 3, "y": 1}
    assert [third.martlet(command, "list") for command in ("users", "acls", "quotas")] == access
    # What is restored once is not restored again.
    third.martlet("users", "delete", "alice")
    restore(third, "--latest")
    assert "alice" not in third.martlet("users", "list")


def test_an_offset_file_from_before_a_topics_recreation_does_not_apply_to_it(new_node: NewNode, store: FaultyStore) -> None:
    lost = start_with_readers(new_node, store, CONFIG)
    older = take(store, "groups/")
    lost.martlet("topics", "delete", "x")
    Confluent(lost.address).create_topic("x", 1, TIERED)
    write(lost, "x", [b"d", b"e"])
    flush(lost)
    lost.kill()
    put(store, older)
    node = archiving_node(new_node, store.endpoint, CONFIG)
    restore(node, "--latest")
    assert offsets(node) == {"y": 1}

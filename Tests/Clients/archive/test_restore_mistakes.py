"""A restore checks before it changes anything, can be interrupted, and can be undone."""

import contextlib
import os
import subprocess
import threading
import time
from collections.abc import Callable

import pytest

from adapters import Confluent, Java
from harness import store as s3
from harness.archive import archiving_cluster, archiving_node
from harness.cluster import Cluster
from harness.faulty_store import FaultyStore
from harness.health import problems
from harness.members import HostedMember, MemberProcess
from harness.node import Node, binary
from harness.restore import CONFIG, SECURED, TIERED, commit, committed, flush, inspect, objects, restore, values, write
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=80)

NewNode = Callable[..., Node]
BEATING = {**CONFIG, "limits.archive.heartbeat-interval-ms": "500"}


def archive(node: Node, *words: str, status: int | None = 0) -> str:
    return node.martlet("archive", *words, "--config", str(node.config), status=status, **s3.VARIABLES)


def start_owner(new_node: NewNode, store: FaultyStore, config: dict[str, str], groups: tuple[str, ...] = ("readers",)) -> Node:
    """The topic `t` has three archived records, and each group has read the first."""
    node = archiving_node(new_node, store.endpoint, config)
    Confluent(node.address).create_topic("t", 1, {**TIERED, "local.retention.ms": "1", "segment.ms": "100"})
    write(node, "t", [b"a", b"b", b"c"])
    for group in groups:
        commit(node, group, "t", 1)
    flush(node)
    return node


def interrupt_restore(node: Node, store: FaultyStore, method: str, part: str) -> None:
    """Kills a restore when the store gets such a request, from the command or from the node."""
    reached, released = threading.Event(), threading.Event()

    def hold(verb: str, path: str) -> None:
        # The command also reads records while it plans.
        if verb == method and part in path and (verb != "GET" or "t" in Confluent(node.address).topics()):
            reached.set()
            released.wait()

    store.observer = hold
    command = [binary(), "archive", "restore", "--take-over", "--config", str(node.config), "--bootstrap", node.address]
    with subprocess.Popen(command, env={**os.environ, **s3.VARIABLES}) as running:
        try:
            assert reached.wait(DEADLINE)
        finally:
            running.kill()
            released.set()
    assert ("restore_incomplete", 1) in problems(node)


def test_a_running_owner_keeps_its_archive_or_gets_it_back(new_node: NewNode, store: FaultyStore) -> None:
    production, rehearsal = start_owner(new_node, store, BEATING), archiving_node(new_node, store.endpoint, BEATING)
    assert "is running. Add --read-only" in archive(rehearsal, "restore", status=1)
    assert "has never owned" in archive(rehearsal, "reclaim", status=1)
    assert "epoch 1" in inspect(production, "list") and not problems(rehearsal)

    assert "martlet archive reclaim" in archive(rehearsal, "restore", "--take-over")
    write(rehearsal, "t", [b"rehearsed"] * 2)
    commit(rehearsal, "readers", "t", 5)
    flush(rehearsal)
    until("the idle owner notices", lambda: "martlet archive reclaim" in production.martlet("cluster", "status", status=None))
    write(production, "t", [b"d"])
    assert "is running. Stop it" in archive(production, "reclaim", status=1)
    rehearsal.kill()
    archive(production, "reclaim")
    until("the owner is healthy", lambda: not problems(production))
    assert [record.value for record in Java(production.address).replay("t", 0)] == [b"a", b"b", b"c", b"d"]
    inspect(production, "verify")

    production.kill()
    successor = archiving_node(new_node, store.endpoint, BEATING)
    archive(successor, "restore")
    write(successor, "t", [b"e"])
    flush(successor)
    assert values(successor, "t") == [b"a", b"b", b"c", b"d", b"e"] and committed(successor, "readers", "t") == 1


def test_a_late_reclaim_leaves_the_archive_to_its_owner(new_node: NewNode, store: FaultyStore) -> None:
    former = start_owner(new_node, store, CONFIG)
    inherited = objects(store.endpoint, "topics/")
    manifests = objects(store.endpoint, "manifest/topics/")
    restore(archiving_node(new_node, store.endpoint, CONFIG))
    bucket = s3.client(store.endpoint)
    for name in manifests:
        bucket.delete_object(Bucket="records", Key=name)
    assert "its manifest of t-0 is gone" in archive(former, "reclaim", "--take-over", status=1)
    for name in inherited:
        bucket.delete_object(Bucket="records", Key=name)
    assert "t-0: offsets 0 to 2 are missing" in archive(former, "reclaim", "--take-over", status=1)
    assert "would become the owner" in archive(former, "reclaim", "--take-over", "--accept-loss", "--dry-run")
    assert len(objects(store.endpoint, "manifest/owners/")) == 2
    archive(former, "reclaim", "--take-over", "--accept-loss", status=None)
    assert len(objects(store.endpoint, "manifest/owners/")) == 3


def test_an_emptied_prefix_is_reclaimed_only_with_consent(new_node: NewNode, store: FaultyStore) -> None:
    node = archiving_node(new_node, store.endpoint, CONFIG)
    Confluent(node.address).create_topic("t", 1, TIERED)
    write(node, "t", [b"a"])
    flush(node)
    node.stop()
    bucket = s3.client(store.endpoint)
    for name in objects(store.endpoint):
        bucket.delete_object(Bucket="records", Key=name)
    node.start()
    assert "--accept-loss" in archive(node, "reclaim", status=1)
    assert "--accept-loss" in archive(node, "reclaim", "--dry-run", status=1)
    assert "would begin a new archive" in archive(node, "reclaim", "--accept-loss", "--dry-run")
    assert not objects(store.endpoint, "manifest/owners/")
    archive(node, "reclaim", "--accept-loss")
    assert "already owns the archive" in archive(node, "reclaim", "--dry-run")
    inspect(node, "verify")
    assert objects(store.endpoint, "topics/t/")


def test_a_restore_waits_for_a_store_that_limits_writes_and_does_not_blame_the_credentials(new_node: NewNode, store: FaultyStore) -> None:
    start_owner(new_node, store, CONFIG).kill()
    written: dict[str, float] = {}
    throttled: list[str] = []

    def limit(path: str) -> str | None:
        """Google Cloud Storage and R2 accept one write a second to each name. Here, another writer takes every second turn."""
        if time.monotonic() < written.get(path, 0) + 2:
            throttled.append(path)
            return "TooManyRequests"
        written[path] = time.monotonic()
        return None

    node = archiving_node(new_node, store.endpoint, CONFIG)
    store.write_fault = lambda path: "ServiceUnavailable"
    said = restore(node, status=1)
    assert "the object store is unavailable" in said and "credentials" not in said
    until("no restore is pending", lambda: not problems(node))
    store.write_fault = limit
    restore(node)
    assert throttled and committed(node, "readers", "t") == 1


def test_a_restore_that_cannot_succeed_changes_nothing(new_node: NewNode, store: FaultyStore) -> None:
    lost = start_owner(new_node, store, {**CONFIG, **SECURED})
    lost.martlet("acls", "add", "alice", "--producer", "--topic", "t")
    flush(lost)
    lost.kill()
    node, before = archiving_node(new_node, store.endpoint, CONFIG), objects(store.endpoint)
    assert "its ACLs would be missing" in restore(node, status=1)
    store.reader_key = "reader"
    reader = {**s3.VARIABLES, "AWS_ACCESS_KEY_ID": store.reader_key}
    assert "this command cannot write" in node.martlet("archive", "restore", "t", "--take-over", "--config", str(node.config), status=1, **reader)
    until("the restore is withdrawn", lambda: not problems(node))
    store.is_read_only = True
    assert "node 1: it cannot use the archive" in restore(node, "t", status=1)
    until("no restore is pending", lambda: not problems(node))
    assert objects(store.endpoint) == before and "t" not in Confluent(node.address).topics()


def test_consumers_wait_for_their_offsets_however_often_a_restore_is_interrupted(new_node: NewNode, store: FaultyStore) -> None:
    clients = {f"{library}-{protocol}": (library, protocol) for library in ("java", "confluent") for protocol in ("classic", "consumer")}
    start_owner(new_node, store, CONFIG, tuple(clients)).kill()
    node = archiving_node(new_node, store.endpoint, CONFIG)
    for part in ("/recovery/handover/", "/manifest/owners/"):
        interrupt_restore(node, store, "PUT", part)
    interrupt_restore(node, store, "GET", ".log")
    with contextlib.ExitStack() as stack:
        members = []
        for group, (library, protocol) in clients.items():
            options = {"bootstrap": node.address, "group": group, "topic": "t", "reset": "latest", "protocol": protocol}
            member = (HostedMember if library == "java" else MemberProcess)(library, options)
            stack.callback(member.end)
            member.wait("ready")
            member.send_command("join")
            member.send_command("go")
            members.append(member)
        until("the consumers have their partition", lambda: all(member.owned() for member in members))
        time.sleep(3)  # for offset resets that must not happen
        assert "committed offsets of 4 groups restored" in restore(node)
        write(node, "t", [b"d"])
        for member in members:
            until("the consumer has reached the end", lambda: (0, 3) in member.records())
            assert member.records() == [(0, 1), (0, 2), (0, 3)] and not member.errors(), member.complaints()
    assert not problems(node)


def test_a_restore_names_a_group_that_was_let_in_without_its_offsets(new_node: NewNode, store: FaultyStore) -> None:
    start_owner(new_node, store, CONFIG).kill()
    node = archiving_node(new_node, store.endpoint, CONFIG)
    interrupt_restore(node, store, "GET", ".log")
    node.martlet("cluster", "configure", "--delete", "archive.restore")
    commit(node, "readers", "t", 3)
    assert "t-0 at 3 instead of 1" in restore(node, status=1)


def test_topics_keep_their_replication_factor(new_cluster: Callable[..., Cluster], new_node: NewNode, store: FaultyStore) -> None:
    lost = archiving_cluster(new_cluster, store.endpoint, CONFIG)
    lost.nodes[0].martlet("topics", "create", "t", "--replication-factor", "3", "--config", "remote.storage.enable=true")
    flush(lost.nodes[0])
    for node in lost.nodes:
        node.kill()
    single = archiving_node(new_node, store.endpoint, CONFIG)
    assert "t had replication factor 3" in restore(single, status=1)
    assert "accepted loss: t had replication factor 3" in restore(single, "--accept-loss", "--dry-run")
    cluster = archiving_cluster(new_cluster, store.endpoint, {**CONFIG, "default.replication.factor": "1"})
    restore(cluster.nodes[0])
    with contextlib.closing(Confluent(cluster.address).consumer(**{"group.id": "unused"})) as consumer:
        assert len(consumer.list_topics("t", DEADLINE).topics["t"].partitions[0].replicas) == 3

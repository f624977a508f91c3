"""Only the cluster that owns an archive changes it, and nothing waits longer for it than it must."""

import shutil
import threading
import time
from collections.abc import Callable

import pytest

from adapters import Confluent
from harness import store as s3
from harness.archive import QUICK, archiving_cluster, archiving_node, figure
from harness.cluster import Cluster, reports_healthy
from harness.faulty_store import FaultyStore
from harness.health import problems
from harness.node import Node
from harness.records import Record
from harness.restore import commit, committed
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=150)

SLOW = {"archive": QUICK["archive"]}
"""Records wait ten minutes, as by default."""
TIERED = {"remote.storage.enable": "true"}


def objects(endpoint: str, prefix: str = "test/") -> dict[str, str]:
    """The ETag of each object, except heartbeats and the one with which a node probes the store."""
    pages = s3.client(endpoint).get_paginator("list_objects_v2").paginate(Bucket="records", Prefix=prefix)
    return {o["Key"]: o["ETag"] for page in pages for o in page.get("Contents", []) if not o["Key"].endswith("README.txt") and "/heartbeats/" not in o["Key"]}


def archived_end(endpoint: str, topic: str, partition: int = 0) -> int:
    names = [name.split("/") for name in objects(endpoint, f"test/topics/{topic}/")]
    return max((int(parts[-1].split("-")[1]) for parts in names if parts[-2] == str(partition)), default=0)


def produce(node: Node, topic: str, count: int, partition: int = 0, size: int = 1) -> None:
    Confluent(node.address).produce(topic, partition, [Record(b"x" * size)] * count)


def restore(node: Node, endpoint: str, *words: str, status: int = 0) -> str:
    place = ("--archive", QUICK["archive"], "--archive-endpoint", endpoint)
    return node.martlet("archive", "restore", "--take-over", *place, *words, status=status, **s3.VARIABLES)


def records_in(node: Node, topic: str) -> int:
    return len(Confluent(node.address).replay(topic, 0))


def test_an_old_cluster_that_comes_back_leaves_the_archive_to_the_new_one(real_store: s3.RealStore, new_node: Callable[..., Node]) -> None:
    endpoint = real_store.endpoint
    old = archiving_node(new_node, endpoint, QUICK)
    Confluent(old.address).create_topic("orders", 1, TIERED)
    produce(old, "orders", 100)
    assert "up to date with 1 topic" in old.martlet("archive", "flush")
    old.kill()
    new = archiving_node(new_node, endpoint, QUICK)
    restore(new, endpoint)
    produce(new, "orders", 60)
    new.stop()
    before = objects(endpoint)
    assert archived_end(endpoint, "orders") == 160

    old.start()
    produce(old, "orders", 50)
    until("the old cluster reports that it has lost the archive", lambda: ("archive_not_owned", 1) in problems(old), pause=0.2)
    assert old.says("the archive belongs to cluster")
    assert "belongs to cluster" in old.martlet("archive", "flush", "--wait", "1", status=1)
    Confluent(old.address).delete_topic("orders")
    time.sleep(2)  # for deletions that must not happen
    old.stop()
    assert objects(endpoint) == before

    new.start()
    Confluent(new.address).delete_topic("orders")
    until("the owner's objects are deleted", lambda: not objects(endpoint, "test/topics/") and not objects(endpoint, "test/manifest/topics/"), pause=0.2)


def test_a_backup_leaves_the_archive_alone_until_it_takes_over(real_store: s3.RealStore, new_node: Callable[..., Node]) -> None:
    endpoint = real_store.endpoint
    node = archiving_node(new_node, endpoint, SLOW)
    data, backup = node.directory / "data", node.directory / "backup"
    Confluent(node.address).create_topic("orders", 1, TIERED)
    produce(node, "orders", 100)
    # A store that has just started can take longer than a stopping node waits.
    node.martlet("archive", "flush")
    node.stop()
    shutil.copytree(data, backup)
    node.start()
    produce(node, "orders", 60)
    commit(node, "readers", "orders", 150)
    Confluent(node.address).create_topic("newer", 1, TIERED)
    produce(node, "newer", 1)
    node.martlet("archive", "flush")
    node.stop()
    before = objects(endpoint)

    shutil.rmtree(data)
    backup.rename(data)
    node.start()
    produce(node, "orders", 10)
    until("the backup reports that the archive is ahead", lambda: problems(node) == {("archive_ahead", 1)}, pause=0.2)
    until("the status shows the failure", lambda: "failing" in node.martlet("archive", "status", status=1), pause=0.2)
    assert node.martlet("archive", "status", status=1).count("martlet archive reclaim") == 1
    assert "ahead of this cluster" in node.martlet("archive", "flush", "--wait", "1", status=1)
    assert "a restore cannot add the newer records" in restore(node, endpoint, status=1)
    assert objects(endpoint) == before

    node.martlet("archive", "reclaim", "--take-over", "--config", str(node.config), **s3.VARIABLES)
    until("the cluster takes over", lambda: not problems(node), pause=0.2)
    node.martlet("archive", "flush")
    node.martlet("archive", "status")
    # Both histories can be restored.
    restore(node, endpoint, "--read-only", "orders", "--as", "now")
    restore(node, endpoint, "--read-only", "orders", "--as", "earlier", "--owner-epoch", "1")
    assert (records_in(node, "now"), records_in(node, "earlier")) == (110, 160)
    assert "recovery point: 20" in restore(node, endpoint, "newer") and records_in(node, "newer") == 1
    # A mistaken takeover is undone like a mistaken restore.
    assert "a different topic with that name" in restore(node, endpoint, "orders", "--owner-epoch", "1", status=1)
    Confluent(node.address).delete_topic("orders")
    assert "recovery point: 20" in restore(node, endpoint, "orders", "--owner-epoch", "1")
    assert (records_in(node, "orders"), committed(node, "readers", "orders")) == (160, 150)


def test_a_partition_that_restarts_empty_leaves_its_archived_records_alone(store: FaultyStore, new_cluster: Callable[..., Cluster]) -> None:
    cluster = archiving_cluster(new_cluster, store.endpoint, SLOW)
    cluster.nodes[0].martlet("topics", "create", "t", "--partitions", "1", "--replication-factor", "1", "--config", "remote.storage.enable=true")
    node = cluster.leader("t", 0)
    produce(node, "t", 3)
    node.martlet("archive", "flush")
    node.kill()
    before = objects(store.endpoint, "test/manifest/topics/")
    shutil.rmtree(node.directory / "data")

    def is_recovered() -> bool:
        return "t-0: restarted empty" in node.martlet("cluster", "recover", "--execute", "--accept-loss", status=None) or reports_healthy(node)

    # The new records pass the archived ones before the leader has seen its manifest.
    released = threading.Event()
    store.observer = lambda method, path: released.wait() if "/manifest/topics/" in path else None
    try:
        node.start()
        until("the partition is recovered", is_recovered, pause=0.2)
        produce(node, "t", 5)
        # A leader takes its log's end before it reads the manifest.
        node.kill()
        node.start()
    finally:
        released.set()
    until("the cluster reports that the archive is ahead", lambda: ("archive_ahead", 1) in problems(node), pause=0.2)
    assert objects(store.endpoint, "test/manifest/topics/") == before


def test_a_mistaken_restore_can_be_repeated(store: FaultyStore, new_node: Callable[..., Node]) -> None:
    endpoint, bucket = store.endpoint, s3.client(store.endpoint)
    old = archiving_node(new_node, endpoint, SLOW)
    Confluent(old.address).create_topic("t", 1, TIERED)
    for _ in range(3):
        produce(old, "t", 1)
        old.martlet("archive", "flush")
    old.kill()
    hidden = sorted(objects(endpoint, "test/topics/"))[1]
    content = bucket.get_object(Bucket="records", Key=hidden)["Body"].read()
    bucket.delete_object(Bucket="records", Key=hidden)
    # The objects must stay because they are inherited, not because their topic was deleted recently.
    new = archiving_node(new_node, endpoint, {**SLOW, "limits.archive.keep-replaced-ms": "1"})
    assert "must be below" in restore(new, endpoint, "--owner-epoch", "1", status=1)
    restore(new, endpoint, "--accept-loss")
    assert records_in(new, "t") == 1

    Confluent(new.address).delete_topic("t")
    assert new.says("its objects stay for")
    bucket.put_object(Bucket="records", Key=hidden, Body=content)
    restore(new, endpoint, "--owner-epoch", "1")
    produce(new, "t", 1)
    new.martlet("archive", "flush")
    assert records_in(new, "t") == 4 and not problems(new)


def test_a_node_with_another_prefix_is_reported(store: FaultyStore, new_cluster: Callable[..., Cluster]) -> None:
    cluster = archiving_cluster(new_cluster, store.endpoint, QUICK)
    first, _, stray = cluster.nodes
    Confluent(cluster.address).create_topic("t", 3, TIERED)
    first.martlet("archive", "flush")
    stray.stop()
    stray.arguments += ["--set", f"archive={QUICK['archive']}-typo"]
    stray.start()
    until("the node with the other prefix is reported", lambda: ("archive_misplaced", 3) in problems(first), pause=0.2)
    assert not objects(store.endpoint, "test-typo/")


def test_stopping_the_nodes_one_by_one_archives_every_record(store: FaultyStore, new_cluster: Callable[..., Cluster]) -> None:
    cluster = archiving_cluster(new_cluster, store.endpoint, SLOW)
    cluster.nodes[0].martlet("topics", "create", "t", "--partitions", "4", "--config", "remote.storage.enable=true")
    cluster.wait_healthy()
    cluster.nodes[0].martlet("archive", "flush")
    cluster.nodes[0].stop()
    for partition in range(4):
        produce(cluster.nodes[2], "t", 5, partition)
    # The last node has no majority, and could log no upload.
    cluster.nodes[1].stop()
    assert [archived_end(store.endpoint, "t", partition) for partition in range(4)] == [5] * 4


def test_a_flush_and_a_stop_upload_what_waits(store: FaultyStore, new_node: Callable[..., Node]) -> None:
    node = archiving_node(new_node, store.endpoint, SLOW)
    assert "no topic is archived" in node.martlet("archive", "flush")
    Confluent(node.address).create_topic("t", 1, TIERED)
    # A new topic causes a recovery point, which would upload the records.
    node.martlet("archive", "flush")
    produce(node, "t", 3)
    until("the age of the waiting records is reported", lambda: figure(node, "martlet_archive_oldest_waiting_seconds", "t") >= 2, pause=0.2)
    assert archived_end(store.endpoint, "t") == 0
    node.martlet("archive", "flush")
    assert archived_end(store.endpoint, "t") == 3 and figure(node, "martlet_archive_oldest_waiting_seconds", "t") == 0
    produce(node, "t", 2)
    node.stop()
    assert archived_end(store.endpoint, "t") == 5


def test_only_changed_offsets_of_archived_topics_are_written(store: FaultyStore, new_node: Callable[..., Node]) -> None:
    node = archiving_node(new_node, store.endpoint, SLOW)
    client = Confluent(node.address)
    client.create_topic("tiered", 1, TIERED)
    client.create_topic("plain", 1)
    written: list[str] = []
    store.observer = lambda method, path: written.append(path) if method != "GET" and "/groups/" in path else None

    def commit(offset: int) -> None:
        lines = "".join(f'{{"group":"{name}","topic":"{name}","partition":0,"offset":{offset}}}\n' for name in ("tiered", "plain"))
        node.martlet("groups", "import", "-", "--execute", stdin=lines)
        node.martlet("archive", "flush")

    for topic in ("tiered", "plain"):
        produce(node, topic, 3)
    for offset in (1, 1, 1, 2):
        commit(offset)
    assert written == ["/records/test/groups/tiered.json"] * 2


def test_a_flush_waits_for_a_group_behind_many_that_need_no_file(store: FaultyStore, new_node: Callable[..., Node]) -> None:
    node = archiving_node(new_node, store.endpoint, {**SLOW, "limits.groups.shards": "1"})
    client = Confluent(node.address)
    client.create_topic("plain", 1)
    client.create_topic("later", 1)
    with Wire(node.host, node.port) as wire:
        until("the coordinator is ready", lambda: wire.commit("reader", "later", {0: 0}) == [0])
        assert not any(wire.commit(f"idle-{number}", "plain", {0: 0})[0] for number in range(1200))
    # The new coordinator has seen none of these commits.
    node.stop()
    node.start()
    with Wire(node.host, node.port) as wire:
        until("the coordinator is ready again", lambda: wire.commit("idle-0", "plain", {0: 0}) == [0])
    node.martlet("topics", "alter", "later", "--config", "remote.storage.enable=true")
    node.martlet("archive", "flush")
    assert list(objects(store.endpoint, "test/groups/")) == ["test/groups/reader.json"]


def test_one_partition_uploads_as_many_objects_at_a_time_as_allowed(store: FaultyStore, new_node: Callable[..., Node]) -> None:
    node = archiving_node(new_node, store.endpoint, {**QUICK, "limits.archive.uploads-max": "8"})
    Confluent(node.address).create_topic("t", 1, TIERED)
    node.martlet("archive", "flush")
    held: list[str] = []
    released = threading.Event()

    def hold(method: str, path: str) -> None:
        if method == "PUT" and path.endswith(".log"):
            held.append(path)
            released.wait()

    store.observer = hold
    try:
        produce(node, "t", 12, size=600_000)
        until("eight uploads run at a time", lambda: len(set(held)) >= 8, pause=0.2)
        assert len(set(held)) == 8
    finally:
        released.set()
    node.martlet("archive", "flush")
    assert archived_end(store.endpoint, "t") == 12

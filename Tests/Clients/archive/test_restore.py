"""A restore gives a state that applications can continue from, or says why it cannot."""

import json
import pathlib
import time
from collections.abc import Callable

import pytest
from confluent_kafka import AcknowledgeType, KafkaError, Producer, TopicPartition

from adapters import Confluent, Java
from harness import released
from harness import store as s3
from harness.archive import archiving_cluster, archiving_node
from harness.cluster import Cluster
from harness.faulty_store import FaultyStore
from harness.jobs import DEAD_LETTERS, QUEUE, Jobs
from harness.logins import SCRAM_256, Login, ask_kafka_python
from harness.node import Node
from harness.restore import CONFIG, SECURED, TIERED, commit, committed, flush, inspect, objects, restore, values, write
from harness.schemas import REGISTRY
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=300)

NewNode = Callable[..., Node]


def archived_end(node: Node, topic: str) -> int:
    """By the manifest. The topic has one partition."""
    lines = [json.loads(line) for line in inspect(node, "list", "--output", "json").splitlines() if line.startswith("{")]
    return sum(line["records"] for line in lines if line["topic"] == topic)


def queue_lag(node: Node) -> int | None:
    """The number of unfinished jobs."""
    first_line = node.martlet("groups", "describe", QUEUE, "--output", "json").splitlines()[0]
    return json.loads(first_line)["partitions"][0].get("lag")


def process(node: Node, end: int) -> None:
    """An exactly-once application. It copies `in` to `out` and, padded, to `audit`, and keeps the last input in `state`."""
    consumer = Confluent(node.address).consumer(**{"group.id": "app", "isolation.level": "read_committed"})
    producer = Producer({"bootstrap.servers": node.address, "transactional.id": "app"})
    producer.init_transactions(DEADLINE)
    position = max(0, committed(node, "app", "in"))
    consumer.assign([TopicPartition("in", 0, position)])
    while position < end:
        batch = [message for message in consumer.consume(min(10, end - position), DEADLINE) if not message.error()]
        producer.begin_transaction()
        for message in batch:
            producer.produce("out", message.value(), partition=0)
            producer.produce("audit", message.value().ljust(1000), partition=0)
            producer.produce("state", message.value().ljust(1000), key=b"last", partition=0)
        position = batch[-1].offset() + 1
        producer.send_offsets_to_transaction([TopicPartition("in", 0, position)], consumer.consumer_group_metadata(), DEADLINE)
        producer.commit_transaction(DEADLINE)
    consumer.close()


def test_an_exactly_once_application_and_a_queue_continue_after_a_restore(new_cluster: Callable[..., Cluster], real_store: s3.RealStore) -> None:
    """The restore drill: transactions, compaction, committed offsets, schemas, and a queue with dead letters."""
    config = {**CONFIG, **REGISTRY, "limits.archive.object-bytes-max": "30000", "log.cleaner.backoff.ms": "100"}
    compacted = {**TIERED, "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01"}
    lost = archiving_cluster(new_cluster, real_store.endpoint, config)
    node, inputs = lost.nodes[0], [b"%d" % number for number in range(200)]
    for topic in ("in", "out", "audit", "state"):
        Confluent(lost.address).create_topic(topic, 1, compacted if topic == "state" else TIERED)
    write(node, "in", inputs)
    process(node, 50)
    jobs = Jobs(node)
    jobs.create()
    ids = [jobs.submit(range(10), "first")]
    jobs.work(set(range(10)), {0: AcknowledgeType.RELEASE, 1: AcknowledgeType.REJECT})
    until("only the released job is unfinished", lambda: queue_lag(node) == 1, pause=0.2)
    flush(node)
    # These jobs fill objects after the recovery point, but their schema does not.
    ids.append(jobs.submit(range(10, 20), "second", key=bytes(10000)))
    until("jobs with the new schema are uploaded", lambda: archived_end(node, QUEUE) > 10, pause=0.2)
    # `audit` and `state` fill objects after the recovery point, but `out` does not.
    process(node, 200)
    until("full objects are uploaded", lambda: min(archived_end(node, "audit"), archived_end(node, "state")) > 150, pause=0.2)
    assert archived_end(node, "out") <= 55
    for each in lost.nodes:
        each.kill()

    cluster = archiving_cluster(new_cluster, real_store.endpoint, config)
    node, before = cluster.nodes[1], objects(real_store.endpoint)
    planned = restore(node, "--dry-run")
    assert "recovery point: 20" in planned and " s ago" in planned and "audit-0: offsets 65 to " in planned, planned
    assert objects(real_store.endpoint) == before and not set(Confluent(cluster.address).topics()) & {"in", "out"}
    assert "audit-0: offsets 65 to " in restore(node)
    assert committed(node, "app", "in") == 50
    assert values(cluster, "out") == [value.strip() for value in values(cluster, "audit")] == inputs[:50]
    assert values(cluster, "state")[-1].strip() == inputs[49]
    jobs = Jobs(node)
    restored = jobs.numbers()
    assert len(restored) > 10 and restored == list(range(len(restored)))
    assert jobs.numbers(DEAD_LETTERS) == [1]
    ids.append(jobs.submit(range(20, 22), "third"))
    assert len(set(ids)) == 3
    jobs.work({0, *restored[10:], 20, 21}, {20: AcknowledgeType.REJECT})
    until("all jobs are finished", lambda: queue_lag(node) == 0, pause=0.2)

    process(node, 200)
    assert values(cluster, "out") == [value.strip() for value in values(cluster, "audit")] == inputs
    java = Java(cluster.address)
    java.settings = {"isolation.level": "read_committed"}
    assert [record.value.strip() for record in java.replay("audit", 0)] == inputs
    # The new owner's archive is complete in its turn.
    flush(node)
    inspect(node, "verify")
    for each in cluster.nodes:
        each.kill()
    third = archiving_cluster(new_cluster, real_store.endpoint, config).nodes[0]
    assert "dropped" not in restore(third)
    assert committed(third, "app", "in") == 200 and [value.strip() for value in values(third, "audit")] == inputs
    jobs = Jobs(third)
    assert jobs.submit(range(22, 23), "fourth") not in ids
    jobs.work({22})
    assert jobs.numbers() == [*restored, 20, 21, 22] and jobs.numbers(DEAD_LETTERS) == [1, 20]


def test_a_restore_brings_back_the_whole_cluster_and_retention_deletes_nothing(new_node: NewNode, real_store: s3.RealStore) -> None:
    endpoint, long_ago = real_store.endpoint, int(time.time() - 300 * 86400) * 1000
    lost = archiving_node(new_node, endpoint, {**CONFIG, **SECURED, "log.retention.bytes": "-1", "limits.archive.keep-replaced-ms": "1"})
    client = Confluent(lost.address)
    lost.martlet("cluster", "configure", "log.retention.ms=-1")
    lost.martlet("users", "set", "alice", stdin="secret")
    lost.martlet("acls", "add", "alice", "--producer", "--topic", "ledger")
    lost.martlet("quotas", "set", "--principal", "alice", "producer_byte_rate=1000000")
    # SeaweedFS does not list what is under a name that ends in `.versions`.
    for topic in ("ledger", "document.versions", "empty", "deleted"):
        client.create_topic(topic, 1, {**TIERED, "max.message.bytes": "5000"})
    client.create_topic("local", 2, {"cleanup.policy": "compact"})
    for topic in ("ledger", "document.versions", "deleted"):
        write(lost, topic, [b"a", b"b"], timestamp=long_ago)
    flush(lost)
    bucket = s3.client(endpoint)
    (left_over,) = objects(endpoint, "topics/deleted/")
    content = bucket.get_object(Bucket="records", Key=left_over)["Body"].read()
    client.delete_topic("deleted")
    until("the deleted topic's objects are gone", lambda: not objects(endpoint, "topics/deleted/"), pause=0.2)
    client.create_partitions("ledger", 3)
    client.change_configs("ledger", {"max.message.bytes": "6000"}, [])
    flush(lost)
    access = [lost.martlet(command, "list") for command in ("users", "acls", "quotas")]
    lost.kill()
    bucket.put_object(Bucket="records", Key=left_over, Body=content)
    for name in ("topics/R&D notes.txt", "topics/ledger/a&b/0/x.log", "groups/R&D.json"):
        bucket.put_object(Bucket="records", Key=f"test/{name}", Body=b"not of Martlet")

    # The new nodes' own file would keep only one byte of each partition.
    node = archiving_node(new_node, endpoint, {**CONFIG, **SECURED, "log.retention.bytes": "1"})
    inspect(node, "verify")
    said = restore(node)
    assert "is left out, because it was deleted" in said and "local: created empty" in said and "ledger gets retention.bytes=-1" in said, said
    assert "NOT_LEADER_OR_FOLLOWER" not in said
    client = Confluent(node.address)
    assert {"ledger", "document.versions", "empty", "local"} == {name for name in client.topics() if not name.startswith("__")}
    assert client.watermarks("ledger", 2) == (0, 0) and client.watermarks("local", 1) == (0, 0)
    assert "6000" in node.martlet("topics", "describe", "ledger")
    assert "log.retention.ms" in node.martlet("cluster", "configure")
    assert [node.martlet(command, "list") for command in ("users", "acls", "quotas")] == access
    ask_kafka_python(f"127.0.0.1:{node.login_port}", Login(SCRAM_256, "alice", "secret"))
    # Retention has run when it has emptied a topic that is not protected.
    client.create_topic("expiring", 1, {"retention.ms": "1"})
    write(node, "expiring", [b"a"], timestamp=long_ago)
    until("retention runs", lambda: client.watermarks("expiring", 0)[0] == 1, pause=0.2)
    assert values(node, "ledger") == values(node, "document.versions") == [b"a", b"b"]


@pytest.fixture
def lost(new_node: NewNode, store: FaultyStore) -> Node:
    """A running node that has archived the topic `t`, in three objects, and the offset of a group."""
    node = archiving_node(new_node, store.endpoint, CONFIG)
    Confluent(node.address).create_topic("t", 1, {**TIERED, "local.retention.ms": "1", "segment.ms": "100"})
    for value in (b"a", b"b", b"c"):
        write(node, "t", [value])
        commit(node, "readers", "t", 1)
        flush(node)
    return node


def test_a_wrong_prefix_fails_before_anything_changes(lost: Node, new_node: NewNode, store: FaultyStore) -> None:
    lost.kill()
    node, before = archiving_node(new_node, store.endpoint, {**CONFIG, "archive": "s3://records/typo"}), objects(store.endpoint)
    assert "there is no archive at" in restore(node, status=1)
    for command in ("list", "verify"):
        assert "there is no archive at" in inspect(node, command, status=1)
    assert "uses the archive s3://records/typo" in restore(node, "--archive", CONFIG["archive"], status=1)
    assert "t" not in Confluent(node.address).topics() and objects(store.endpoint) == before


def test_a_different_topic_of_the_same_name_gets_no_offsets(lost: Node, new_node: NewNode, store: FaultyStore) -> None:
    lost.kill()
    node = archiving_node(new_node, store.endpoint, CONFIG)
    Confluent(node.address).create_topic("t", 1, TIERED)
    write(node, "t", [b"new", b"new"])
    assert "a different topic with that name" in restore(node, status=1)
    assert committed(node, "readers", "t") < 0
    assert "old: 3 records restored" in restore(node, "t", "--as", "old")
    assert values(node, "old") == [b"a", b"b", b"c"] and committed(node, "readers", "old") == 1
    assert values(node, "t") == [b"new", b"new"]
    assert "already uses these archived records" in restore(node, "old", "--as", "again", status=1)
    assert "old " in node.martlet("archive", "status")


def test_a_restored_publication_keeps_its_raw_format(lost: Node, new_node: NewNode, store: FaultyStore) -> None:
    lost.martlet("topics", "alter", "t", "--config", "seaweedmq.topic=shop/t", "--config", "seaweedmq.format=raw")
    # As an earlier release has stored it.
    lost.martlet("topics", "alter", "t", "--delete-config", "seaweedmq.format")
    assert "seaweedmq.format" not in Confluent(lost.address).describe_configs("t")
    flush(lost)
    lost.kill()
    node = archiving_node(new_node, store.endpoint, CONFIG)
    restore(node)
    assert Confluent(node.address).describe_configs("t")["seaweedmq.format"] == "raw"


def test_a_restore_into_the_old_cluster_is_refused(lost: Node, new_node: NewNode, store: FaultyStore) -> None:
    node = archiving_node(new_node, store.endpoint, CONFIG)
    restore(node)
    assert "restored with other options" in restore(node, "--latest", status=1)
    assert "this cluster has lost the archive" in restore(lost, status=1)
    assert "epoch 2" in inspect(node, "list")


@pytest.mark.parametrize("options", ["", ":name=payments:read-only"])
def test_a_user_cannot_name_another_topic_as_an_origin(new_node: NewNode, store: FaultyStore, options: str) -> None:
    node = archiving_node(new_node, store.endpoint, {**CONFIG, **SECURED})
    node.martlet("users", "set", "alice", stdin="secret")
    node.martlet("acls", "add", "alice", "--allow", "create", "--topic", "mine")
    words = ["topics", "create", "mine", "--config", "remote.storage.enable=true", "--config", f"archive.origin={'A' * 22}:0{options}"]
    login = ["--user", "alice", "--mechanism", SCRAM_256]
    said = node.martlet(*words, *login, bootstrap=f"127.0.0.1:{node.login_port}", status=1, MARTLET_PASSWORD="secret")
    assert "needs Alter on the cluster" in said


def test_a_rehearsal_leaves_the_owner_alone(lost: Node, new_node: NewNode, store: FaultyStore) -> None:
    node, before = archiving_node(new_node, store.endpoint, CONFIG), objects(store.endpoint)
    assert "3 records restored" in restore(node, "--read-only")
    write(node, "t", [b"rehearsed"])
    assert values(node, "t") == [b"a", b"b", b"c", b"rehearsed"] and committed(node, "readers", "t") == 1
    said = node.martlet("archive", "status")
    assert "read-only" in said and "healthy" not in said, said
    until("the status shows it", lambda: "read-only, so new records are not archived: t\n" in node.martlet("cluster", "status"), pause=0.2)
    assert "read-only" not in lost.martlet("cluster", "status")
    Confluent(node.address).delete_topic("t")
    assert node.stop() == 0
    # The owner itself can restore a copy too.
    restore(lost, "t", "--as", "copy", "--read-only")
    assert values(lost, "copy") == [b"a", b"b", b"c"]
    Confluent(lost.address).delete_topic("copy")
    write(lost, "t", [b"d"])
    flush(lost)
    after = objects(store.endpoint)
    assert all(after.get(name) == tag for name, tag in before.items() if "/topics/t/" in name or "/owner" in name)
    inspect(lost, "verify")
    assert archived_end(lost, "t") == 4


@pytest.mark.parametrize(("gone", "left"), [(0, [b"b", b"c"]), (2, [b"a", b"b"])], ids=["first", "last"])
def test_a_missing_object_fails_every_check(lost: Node, new_node: NewNode, store: FaultyStore, gone: int, left: list[bytes]) -> None:
    until("no record is local", lambda: Java(lost.address).call("list-offsets", topic="t", partitions=[0], which="earliest-local")["0"] == 3, pause=0.2)
    s3.client(store.endpoint).delete_object(Bucket="records", Key=sorted(objects(store.endpoint, "topics/"))[gone])
    missing = f"t-0: offsets {gone} to {gone} are missing from the archive"
    assert missing in inspect(lost, "verify", status=1)
    consumer = Confluent(lost.address).consumer(**{"group.id": "unused"})
    consumer.assign([TopicPartition("t", 0, gone)])
    message = consumer.poll(DEADLINE)
    consumer.close()
    assert message is not None and message.error().code() == KafkaError.INVALID_MSG
    until("the doctor reports the loss", lambda: "lacks 1 of its archived objects" in lost.martlet("doctor", status=None), pause=0.2)
    until("the status shows the failure", lambda: "failing" in lost.martlet("archive", "status", status=None), pause=0.2)
    for command in (["archive", "status"], ["doctor"], ["archive", "flush"]):
        lost.martlet(*command, status=1)
    lost.kill()
    node = archiving_node(new_node, store.endpoint, CONFIG)
    assert missing in restore(node, status=1) and "t" not in Confluent(node.address).topics()
    restore(node, "--accept-loss")
    assert values(node, "t") == left


def test_an_earlier_owners_manifest_does_not_stand_in_for_a_lost_one(lost: Node, new_node: NewNode, store: FaultyStore) -> None:
    lost.kill()
    node = archiving_node(new_node, store.endpoint, CONFIG)
    restore(node)
    node.kill()
    inspect(node, "verify")
    for name in sorted(objects(store.endpoint, "manifest/cluster/"))[-2:]:
        s3.client(store.endpoint).delete_object(Bucket="records", Key=name)
    assert "the owner's cluster manifest is lost" in inspect(node, "verify", status=1)
    assert "the owner's cluster manifest is lost" in restore(archiving_node(new_node, store.endpoint, CONFIG), "--dry-run", status=1)


def test_a_node_notices_missing_objects_that_nobody_reads(new_node: NewNode, store: FaultyStore) -> None:
    node = archiving_node(new_node, store.endpoint, {**CONFIG, "limits.archive.audit-interval-ms": "200"})
    Confluent(node.address).create_topic("t", 1, TIERED)
    write(node, "t", [b"a"])
    flush(node)
    bucket, (name,) = s3.client(store.endpoint), objects(store.endpoint, "topics/")
    content = bucket.get_object(Bucket="records", Key=name)["Body"].read()
    bucket.delete_object(Bucket="records", Key=name)
    until("the verdict shows the loss", lambda: "lacks 1 of its archived objects" in node.martlet("cluster", "status", status=None), pause=0.2)
    bucket.put_object(Bucket="records", Key=name, Body=content)
    until("the problem is gone", lambda: "lacks" not in node.martlet("cluster", "status", status=None), pause=0.2)


def test_an_archive_of_0_2_0_is_restored_without_losing_old_records(new_node: NewNode, real_store: s3.RealStore, tmp_path: pathlib.Path) -> None:
    released.V0_2.unpack_data("old-records", tmp_path)
    released.upload(tmp_path / "bucket", real_store.endpoint, "records")
    node = archiving_node(new_node, real_store.endpoint, CONFIG)
    said = restore(node, "ledger")
    assert "there is no recovery point for ledger" in said and "ledger gets retention.ms=-1" in said, said
    assert values(node, "ledger") == [b"a", b"b"] and committed(node, "readers", "ledger") == 1
    # The archive has a manifest now, which still names the other topic.
    assert "no manifest" not in inspect(node, "verify")
    assert "later: 2 records restored" in restore(node)
    assert values(node, "later") == [b"a", b"b"] and committed(node, "readers", "later") == 1

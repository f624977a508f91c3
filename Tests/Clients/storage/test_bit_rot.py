"""Damaged segment files: consumers never get a wrong byte, and the node repairs the files from a replica or from tiered storage."""

import pathlib
import shutil
from collections.abc import Callable

import crc32c
import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from adapters import ClientError, Confluent, Java
from harness.admin import Metrics
from harness.archive import ARCHIVED, QUICK, archiving_node, wait_until_archived
from harness.cluster import Cluster, reports_healthy
from harness.faulty_store import FaultyStore
from harness.node import Node
from harness.waiting import until

pytestmark = [pytest.mark.sleeps(seconds=40), pytest.mark.cores(8)]

VALUES = [b"%07d" % number + b"x" * 1000 for number in range(4000)]
SEGMENTS = {"segment.bytes": "1048576"}
FROM_DISK = {"limits.record-log.tail-bytes-max": "1"}


def fill(target: Node | Cluster, settings: dict[str, str]) -> None:
    address = target.address
    admin = AdminClient({"bootstrap.servers": address})
    admin.create_topics([NewTopic("orders", 1, target.replicas, config=settings)])["orders"].result(60)
    producer = Producer({"bootstrap.servers": address, "enable.idempotence": True, "batch.num.messages": 50})
    for value in VALUES:
        producer.produce("orders", value, partition=0)
    assert producer.flush(60) == 0


def segments(node: Node) -> list[pathlib.Path]:
    return sorted((node.directory / "data/partitions").glob("*[0-9]/*.log"))


def rot(segment: pathlib.Path) -> None:
    """Changes one byte of a value in the middle of the file."""
    position = segment.read_bytes().index(b"x" * 20, 500_000) + 10
    with segment.open("r+b") as file:
        file.seek(position)
        file.write(b"y")


def is_repaired(node: Node) -> bool:
    """Whether the node has rewritten a segment, and removed the damaged file."""
    try:
        return Metrics(node).sum("martlet_repaired_segments_total") > 0 and not any(b"xxxyxxx" in file.read_bytes() for file in segments(node))
    except FileNotFoundError:
        return False


def values(client: Confluent | Java) -> list[bytes | None]:
    return [record.value for record in client.consume("orders", 0, 0, len(VALUES), timeout=60)]


@pytest.mark.parametrize("client", [Java, Confluent])
def test_consumers_do_not_notice_a_damaged_leader(new_cluster: Callable[..., Cluster], client: type[Confluent | Java]) -> None:
    """Java verifies checksums and would fail. librdkafka does not, and would return the changed byte."""
    # The scrubber finds the damage if the leadership happens to move before the consumer reads.
    cluster = new_cluster(config={**FROM_DISK, "limits.scrub.interval-ms": 20_000})
    fill(cluster, SEGMENTS)
    leader = cluster.leader("orders", 0)
    until("the leader has stored all records", lambda: len(segments(leader)) > 3, pause=0.2)
    rot(segments(leader)[1])
    # With one node down, a single healthy copy is left.
    next(node for node in cluster.nodes if node is not leader).kill()
    assert values(client(cluster.address)) == VALUES
    until("the segment is repaired", lambda: is_repaired(leader), pause=0.2)
    assert leader.says("cannot be read on this node")


def test_a_leader_whose_intact_batches_differ_from_the_majority_is_repaired(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config={**FROM_DISK, "limits.scrub.interval-ms": 1000, "limits.scrub.bytes-per-second": 100 << 20})
    fill(cluster, SEGMENTS)
    leader = cluster.leader("orders", 0)
    until("the leader has stored all records", lambda: len(segments(leader)) > 3, pause=0.2)
    for segment in segments(leader)[1:3]:
        stored = segment.read_bytes()
        checked = stored[21 : 12 + int.from_bytes(stored[8:12], "big")].replace(b"xxxxxxx", b"xxxyxxx", 1)
        with segment.open("r+b") as file:
            file.seek(17)
            file.write(crc32c.crc32c(checked).to_bytes(4, "big") + checked)
    assert leader.says("has other records at offset")
    until("the segments are repaired", lambda: is_repaired(leader), pause=0.2)
    cluster.wait_healthy()
    assert values(Java(cluster.address)) == values(Confluent(cluster.address)) == VALUES


def test_the_scrubber_repairs_a_follower_and_a_node_starts_without_its_partition(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config={**FROM_DISK, "limits.scrub.interval-ms": 500})
    fill(cluster, SEGMENTS)
    leader = cluster.leader("orders", 0)
    first, second = (node for node in cluster.nodes if node is not leader)
    until("the followers have stored all records", lambda: len(segments(first)) > 3 and len(segments(second)) > 3, pause=0.2)
    rot(segments(first)[2])
    until("the scrubber has found the damage", lambda: is_repaired(first), pause=0.2)

    second.stop()
    shutil.rmtree(segments(second)[0].parent)
    second.start()
    assert second.says("replaced the manifest", 60)
    until("the replica is rebuilt", lambda: is_repaired(second) and reports_healthy(second), pause=0.2)
    stored = b"".join(file.read_bytes() for file in segments(second))
    assert stored.count(b"x" * 1000) == len(VALUES)


def test_a_single_node_repairs_from_tiered_storage(new_node: Callable[..., Node], store: FaultyStore) -> None:
    node = archiving_node(new_node, store.endpoint, {**QUICK, **FROM_DISK})
    fill(node, {**SEGMENTS, "remote.storage.enable": "true"})
    wait_until_archived([node], "orders")
    node.stop()
    rot(segments(node)[1])
    segments(node)[2].unlink()
    node.start()
    assert values(Confluent(node.address)) == VALUES
    until("the segments are repaired", lambda: is_repaired(node) and reports_healthy(node), pause=0.2)


def test_a_damaged_copy_of_archived_records_is_downloaded_again(new_node: Callable[..., Node], store: FaultyStore) -> None:
    node = archiving_node(new_node, store.endpoint, {**QUICK, **FROM_DISK})
    fill(node, ARCHIVED)
    wait_until_archived([node], "orders")
    until("the local segments are deleted", lambda: len(segments(node)) < 3, pause=0.2)
    assert Confluent(node.address).consume("orders", 0, 0, 1, timeout=60)[0].value == VALUES[0]
    with next((node.directory / "data/cold").glob("*-0-*")).open("r+b") as copy:
        copy.seek(500)
        copy.write(b"y")
    assert values(Confluent(node.address)) == VALUES
    assert node.says("is downloaded again")


def test_without_a_healthy_copy_consumers_get_an_error_and_the_status_names_the_offsets(new_node: Callable[..., Node]) -> None:
    node = new_node(FROM_DISK)
    fill(node, SEGMENTS)
    rot(segments(node)[1])
    consumer = Consumer({"bootstrap.servers": node.address, "group.id": "reader", "enable.auto.commit": False})
    consumer.assign([TopicPartition("orders", 0, 0)])
    served = []
    while (message := consumer.poll(60)) is not None and not message.error():
        served.append(message.value())
    consumer.close()
    assert message is not None and message.error().code() == 2, "CORRUPT_MESSAGE"
    assert 1000 < len(served) < 2000 and served == VALUES[: len(served)]
    with pytest.raises(ClientError, match="(?i)corrupt"):
        Java(node.address).consume("orders", 0, len(served), 1, timeout=60)

    status = node.martlet("cluster", "status", status=1)
    assert f"orders-0 is damaged at offsets {len(served)} to " in status and "no healthy copy exists" in status
    after = int(status.split("seek to offset ")[1].split()[0])
    assert after - len(served) <= 100
    assert [record.value for record in Confluent(node.address).consume("orders", 0, after, len(VALUES) - after, timeout=60)] == VALUES[after:]

"""The way from one cluster to another, and back, as docs/moving.md has it."""

import json
import pathlib
import subprocess
import sys
from collections.abc import Iterator

import pytest
from confluent_kafka import Consumer, Producer

from harness.node import ROOT, Node, binary
from harness.waiting import DEADLINE

pytestmark = pytest.mark.sleeps

COPY = [sys.executable, str(ROOT / "scripts/copy-records")]
PARTITIONS = 3

Clusters = tuple[Node, Node]
"""The old one and the new one."""


def martlet(node: Node, *arguments: str) -> str:
    """What a command prints."""
    done = subprocess.run([binary(), *arguments, "--bootstrap", node.address], capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == 0, done.stderr
    return done.stdout


def copy(old: Node, new: Node, *topics: str) -> str:
    """What scripts/copy-records prints."""
    done = subprocess.run([*COPY, old.address, new.address, *topics], capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == 0, done.stderr
    return done.stdout


def produce(node: Node, numbers: range) -> None:
    """Records with everything that a record can have; every seventh has no value."""
    producer = Producer({"bootstrap.servers": node.address})
    for n in numbers:
        value = b"%d" % n if n % 7 else None
        producer.produce("orders", value, b"k%d" % n, n % PARTITIONS, timestamp=1_700_000_000_000 + n, headers=[("n", b"%d" % n)])
    assert producer.flush(DEADLINE) == 0


def consume(node: Node, count: int) -> list[bytes]:
    """Keys that a member of the group gets next; it commits them."""
    settings = {"bootstrap.servers": node.address, "group.id": "app", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = Consumer(settings)
    consumer.subscribe(["orders"])
    keys = [record.key() for record in consumer.consume(count, timeout=DEADLINE)]
    consumer.commit(asynchronous=False)
    consumer.close()
    return keys


def everything(node: Node) -> list[dict]:
    """All records with their places."""
    records = [json.loads(line) for line in martlet(node, "consume", "orders", "--output", "json").splitlines()]
    return sorted(records, key=lambda r: (r["partition"], r["offset"]))


@pytest.fixture
def clusters(tmp_path: pathlib.Path) -> Iterator[Clusters]:
    """Two single nodes, each with the same empty topic."""
    nodes = Node(tmp_path / "old"), Node(tmp_path / "new")
    for node in nodes:
        node.start()
        martlet(node, "topics", "create", "orders", "--partitions", str(PARTITIONS), "--config", "retention.ms=-1")
    yield nodes
    for node in nodes:
        node.stop()


def test_a_topic_and_its_groups_move_to_another_cluster_and_back(clusters: Clusters, tmp_path: pathlib.Path) -> None:
    old, new = clusters
    produce(old, range(300))
    assert "300 records copied" in copy(old, new, "orders")
    read = consume(old, 100)
    produce(old, range(300, 400))
    assert copy(old, new, "orders") == "100 records copied\n"  # goes on where it was; offsets are the same
    assert everything(old) == everything(new)

    offsets = tmp_path / "groups.json"
    offsets.write_text(martlet(old, "groups", "export", "app"))
    martlet(new, "groups", "import", str(offsets), "--execute")
    martlet(new, "groups", "reset-offsets", "martlet-copy", "--topic", "orders", "--to-latest", "--execute")
    read += consume(new, 300)
    assert sorted(read) == sorted(b"k%d" % n for n in range(400))

    produce(new, range(400, 450))
    assert copy(new, old, "orders") == "50 records copied\n"  # only what is new there
    assert everything(old) == everything(new)


def test_offsets_that_mean_other_records_in_the_new_cluster_are_told(clusters: Clusters) -> None:
    old, new = clusters
    produce(new, range(0, 30, PARTITIONS))
    produce(old, range(60))
    assert "orders, partition 0: offset 19 of the old cluster is 29 in the new one" in copy(old, new, "orders")


def test_a_topic_that_is_not_there_is_neither_copied_nor_made(clusters: Clusters) -> None:
    old, new = clusters
    done = subprocess.run([*COPY, old.address, new.address, "absent"], capture_output=True, text=True, timeout=DEADLINE)
    assert (done.returncode, "absent has 0 partitions in the old cluster" in done.stderr) == (1, True), done.stderr
    assert "absent" not in martlet(new, "topics", "list")

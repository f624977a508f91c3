"""A disk of its own that fills up: nothing acknowledged is lost, the node stays, and giving space back is enough."""

import os
import shutil
import time

import pytest
from confluent_kafka.admin import AdminClient

from adapters import Confluent, offsets
from harness.admin import Metrics
from harness.disk import SIZE_MB, produce, read_all
from harness.health import doctor, kinds
from harness.records import Record
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.sleeps


def test_a_full_disk_refuses_records_and_loses_none(new_node, small_disk):
    node = new_node(start=False)
    (node.directory / "data").symlink_to(small_disk)
    node.start()
    acknowledged, errors = produce(node, "full", SIZE_MB * 256, 6)
    assert acknowledged, "nothing was taken at all"
    assert errors, f"{SIZE_MB} MB of records fitted on a disk of that size"
    node.check_alive()
    assert set(acknowledged) <= set(read_all(node, "full", max(acknowledged)))

    # Also a restart finds no space, and must come up all the same, by way of a crash.
    node.kill()
    node.start()
    assert set(acknowledged) <= set(read_all(node, "full", max(acknowledged)))

    # Giving space back is enough: no restart, no repair.
    admin = AdminClient({"bootstrap.servers": node.address})
    for future in admin.delete_topics(["full"]).values():
        future.result(DEADLINE)
    deadline = time.monotonic() + DEADLINE
    again: list[int] = []
    while not again and time.monotonic() < deadline:
        again, _ = produce(node, "again", 10, 3)
    assert again, "no record was taken after the topic was deleted"
    assert node.says("below the reserve")


def test_compaction_waits_for_room(new_node, small_disk):
    """It says so, harms nobody, and goes on by itself."""
    reserve = 24 << 20
    node = new_node({"limits.journal.free-bytes-reserve": reserve, "log.cleaner.backoff.ms": 100}, start=False)
    (node.directory / "data").symlink_to(small_disk)
    node.start()
    settings = {"cleanup.policy": "compact", "segment.bytes": str(1 << 20), "min.cleanable.dirty.ratio": "0.01"}
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("states", 1, settings) == 0
    client = Confluent(node.address)
    filler = small_disk / "filler"
    with filler.open("wb") as file:
        # Records are taken above the reserve, and logs compacted above twice as much.
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(small_disk).free - 2 * reserve)
    for _ in range(5):
        offsets(client.produce("states", 0, [Record(bytes(10_000), b"key-%d" % (n % 10)) for n in range(100)]))
    deadline = time.monotonic() + DEADLINE
    while kinds(doctor(node.address)) != [("notCompacted", 1)]:
        assert time.monotonic() < deadline, node.log.read_text()
    failing = "martlet_compaction_failing_partitions"
    assert Metrics(node).values(failing) == [({"topic": "states"}, 1)]
    left = client.replay("states", 0)
    assert {record.key for record in left} == {b"key-%d" % n for n in range(10)}
    # More records are taken all the same.
    offsets(client.produce("states", 0, [Record(b"last", b"key-%d" % n) for n in range(10)]))
    assert node.says("cannot be compacted") and node.log.read_text().count("cannot be compacted") == 1
    filler.unlink()
    while len(client.replay("states", 0)) >= len(left):
        assert time.monotonic() < deadline, node.log.read_text()
        time.sleep(0.2)
    assert kinds(doctor(node.address)) == []
    assert Metrics(node).values(failing) == [({"topic": "states"}, 0)]

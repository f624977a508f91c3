"""Deleting records frees a disk on which another program has taken every block."""

import os
import shutil
from collections.abc import Callable

import pytest

from harness.batches import batch
from harness.mounts import FILE_SYSTEMS, on_loop_device, take_every_block
from harness.node import Node
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

BATCH_BYTES = 500_000
BATCHES = 24


@pytest.mark.parametrize("kind", FILE_SYSTEMS)
def test_deleting_records_needs_no_free_block(new_node: Callable[..., Node], kind: str) -> None:
    """`old` has a checkpoint and several segments. `new` has no manifest yet, and the journal has a link to its only segment."""
    node = new_node({"limits.journal.free-bytes-reserve": 4 << 20}, start=False)

    def fill(topic: str, configs: dict[str, str]) -> None:
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic(topic, configs=configs) == 0
            for offset in range(BATCHES):
                assert wire.produce(topic, 0, batch([b"x" * BATCH_BYTES])) == (0, offset)

    with on_loop_device(node, kind) as disk:
        node.start()
        fill("old", {"segment.bytes": "2000000"})
        assert node.stop() == 0
        node.start()
        fill("new", {})
        for deletion in (["delete-records", "new", "--all", "--execute"], ["alter", "old", "--config", "retention.ms=1"]):
            take_every_block(disk.place / "other")
            used = shutil.disk_usage(disk.place).used
            node.martlet("topics", *deletion)
            until("the space is free", lambda: shutil.disk_usage(disk.place).used < used - 0.9 * BATCHES * BATCH_BYTES)

        (disk.place / "other").unlink()
        node.kill()
        node.start()
        with Wire(node.host, node.port) as wire:
            for topic in ("old", "new"):
                assert wire.list_offset(topic, 0, -2)[2] == BATCHES
                until("the node accepts records", lambda: wire.produce(topic, 0, batch([b"late"])) == (0, BATCHES))
        assert not node.says("cannot be read", timeout=0)


def test_a_shorter_retention_applies_soon_on_a_disk_that_is_just_above_its_reserve(new_node: Callable[..., Node]) -> None:
    reserve = 16 << 20
    node = new_node({"limits.journal.free-bytes-reserve": reserve}, start=False)
    with on_loop_device(node, "xfs") as disk:
        node.start()
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic("events") == 0
            assert wire.produce("events", 0, batch([b"old"])) == (0, 0)
            with (disk.place / "other").open("wb") as file:
                os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(disk.place).free - reserve * 5 // 4)
            node.martlet("topics", "alter", "events", "--config", "retention.ms=1")
            until("retention runs before its interval of five minutes", lambda: wire.list_offset("events", 0, -2)[2] == 1, 50)

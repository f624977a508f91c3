"""On a node with many partitions, small batches wait in memory for a larger write. Readers see them, and no fault loses them."""

import shutil
from collections.abc import Callable

import pytest

from harness.archive import ARCHIVED, QUICK, listed
from harness.batches import batch
from harness.faulty_store import FaultyStore
from harness.mirror import SETTINGS, Link, Site
from harness.mounts import FILE_SYSTEMS, on_loop_device, take_every_block
from harness.node import Node
from harness.store import VARIABLES
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

PARTITIONS = 130


def value(partition: int, offset: int) -> bytes:
    """The first one is too large for the cache of recent records, so a fetch from the start reads the file."""
    return f"<{partition}-{offset}>".encode() + b"x" * (300_000 if offset == 0 else 6000)


def is_in_a_segment(node: Node, wanted: bytes) -> bool:
    return any(wanted in path.read_bytes() for path in node.directory.glob("data/partitions/*/*.log"))


def write_four_batches(node: Node, settings: dict[str, str] | None = None) -> bytes:
    """Creates the topic. Returns what a fetch gets of its first partition, whose last batch is in no segment yet."""
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t", PARTITIONS, settings) == 0
        for offset in range(4):
            until("the partition accepts the batch", lambda: wire.produce("t", 0, batch([value(0, offset)])) == (0, offset))
    assert not is_in_a_segment(node, value(0, 3)), "no batch was delayed"
    return read_four_batches(node)


def read_four_batches(node: Node) -> bytes:
    found = b""
    with Wire(node.host, node.port) as wire:
        for offset in range(4):
            found += until("the partition serves the batch", lambda: wire.fetch("t", 0, offset, max_bytes=1)[2])
    assert all(value(0, offset) in found for offset in range(4))
    return found


def test_a_mirror_copies_delayed_batches(new_node: Callable[..., Node]) -> None:
    source, target = new_node(SETTINGS, start=False), new_node(SETTINGS)
    with on_loop_device(source, "ext4"):
        source.start()
        served = write_four_batches(source)
        link = Link(Site(source), Site(target))
        link.run("create", "--from", source.address, "--topics", "t")
        link.wait_until_copied("t")
        assert not is_in_a_segment(source, value(0, 3))
        assert read_four_batches(target) == served
        source.kill()
        source.start()
        assert read_four_batches(source) == served


def test_tiered_storage_uploads_delayed_batches(store: FaultyStore, new_node: Callable[..., Node]) -> None:
    only_when_flushed = {"limits.archive.delay-max-ms": "600000", "limits.archive.object-bytes-max": "8MiB"}
    node = new_node(QUICK | only_when_flushed | {"archive.endpoint": store.endpoint}, start=False)
    node.environment = VARIABLES
    with on_loop_device(node, "ext4"):
        node.start()
        served = write_four_batches(node, ARCHIVED)
        node.martlet("archive", "flush")
        assert not is_in_a_segment(node, value(0, 3))
        node.martlet("topics", "alter", "t", "--config", "local.retention.bytes=0", "--config", "segment.ms=1000")
        until("the local copies are gone", lambda: listed(node, "t", "earliest-local") == [4])
        assert read_four_batches(node) == served


@pytest.mark.computes(seconds=60)
def test_a_node_with_little_memory_and_ten_thousand_partitions_writes_sooner(new_node: Callable[..., Node]) -> None:
    """A container of 256 MiB has this budget by default."""
    node, partitions = new_node({"limits.memory.bytes-max": "64MiB"}, start=False), range(10_000)

    def delayed(offset: int) -> int:
        """How many of the first eight partitions have this batch in no segment."""
        return sum(not is_in_a_segment(node, value(p, offset + 1)) for p in range(8))

    def write(offset: int, used: range) -> None:
        with Wire(node.host, node.port) as wire:
            for start in range(0, len(used), 100):
                some = used[start : start + 100]
                for p in some:
                    wire.send(0, 5, wire.produce_body("t", p, batch([value(p, offset + 1)])))
                assert all(wire.produce_answer(wire.receive()[1]) == (0, offset if p < 8 else offset - 2) for p in some)

    def check_all() -> None:
        with Wire(node.host, node.port) as wire:
            for p in partitions:
                served = until("the partition serves its records", lambda: wire.fetch("t", p, 0)[2])
                assert all(value(p, offset + 1) in served for offset in (range(7) if p < 8 else range(2, 6)))

    # A lack of space would end the delay too.
    with on_loop_device(node, "ext4", size=16 << 30) as disk:
        node.start()
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic("t", len(partitions)) == 0
            for p in partitions:
                until("the partition has a leader", lambda: wire.list_offset("t", p, -1)[0] == 0)
        for offset in range(2):
            write(offset, range(8))
        assert delayed(1) > 0
        for offset in range(2, 6):
            write(offset, partitions)
            assert node.resident_bytes() < 128 << 20
        write(6, range(8))
        assert delayed(6) == 0
        check_all()
        node.kill()
        disk.cut_power()
        disk.restore_power()
        node.start()
        check_all()
        assert node.resident_bytes() < 128 << 20


@pytest.mark.parametrize("kind", FILE_SYSTEMS)
def test_delayed_batches_are_served_and_survive_a_power_cut(new_node: Callable[..., Node], kind: str) -> None:
    node, used = new_node({"limits.record-log.tail-bytes-max": "256KiB"}, start=False), range(8)

    def fetch_all() -> list[bytes]:
        with Wire(node.host, node.port) as wire:
            until("the partitions serve their records", lambda: all(wire.fetch("t", p, 0)[:2] == (0, 3) for p in used))
            return [wire.fetch("t", p, 0)[2] for p in used]

    with on_loop_device(node, kind) as disk:
        node.start()
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic("t", PARTITIONS) == 0
            assert all(wire.produce("t", p, batch([value(p, offset)])) == (0, offset) for offset in range(3) for p in used)
        served = fetch_all()
        assert all(value(p, offset) in served[p] for offset in range(3) for p in used)
        assert not all(is_in_a_segment(node, value(p, 2)) for p in used), "no batch was delayed"
        node.kill()
        disk.cut_power()
        disk.restore_power()
        node.start()
        assert fetch_all() == served
        assert node.stop() == 0
        assert all(is_in_a_segment(node, value(p, 2)) for p in used)


@pytest.mark.parametrize(
    ("kind", "is_shared", "partitions", "is_synced"),
    [("ext4", False, PARTITIONS, True), ("ext4", True, PARTITIONS, False), ("ext4", False, 1, False), ("xfs", False, PARTITIONS, False)],
)
def test_only_a_delaying_node_with_its_own_ext4_syncs_the_file_system(
    new_node: Callable[..., Node], kind: str, is_shared: bool, partitions: int, is_synced: bool
) -> None:
    node = new_node({"limits.record-log.tail-bytes-max": "32KiB"}, start=False)
    calls = node.directory / "calls"
    node.wrapper = ["strace", "-D", "-f", "--seccomp-bpf", "-o", str(calls), "-e", "trace=syncfs"]
    with on_loop_device(node, kind) as disk:
        node.start()
        if is_shared:
            (disk.place / "other").mkdir()
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic("t", partitions) == 0
            assert all(wire.produce("t", 0, batch([b"x" * 20_000])) == (0, offset) for offset in range(200))
        assert node.stop() == 0
    until("strace has seen the node's end", lambda: "exited with 0" in calls.read_text())
    assert ("syncfs(" in calls.read_text()) == is_synced


@pytest.mark.parametrize("kind", FILE_SYSTEMS)
def test_an_idle_segment_keeps_little_unused_space(new_node: Callable[..., Node], kind: str) -> None:
    """XFS allocates ahead for a growing file, and does not free that by itself once the file has been preallocated."""
    node = new_node({"limits.disk.erasure-max-ms": 6000}, start=False)

    def unused_bytes() -> int:
        return sum(status.st_blocks * 512 - status.st_size for status in (path.stat() for path in node.directory.glob("data/partitions/*/*.log")))

    with on_loop_device(node, kind):
        node.start()
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic("t", PARTITIONS) == 0
            values = [b"x" * 1000] * 3 + [b"x" * 900_000] * 20
            assert all(wire.produce("t", 0, batch([one])) == (0, offset) for offset, one in enumerate(values))
        until("the unused space is free", lambda: unused_bytes() < 300_000)


@pytest.mark.parametrize("kind", FILE_SYSTEMS)
def test_a_full_disk_takes_the_delayed_batches_and_frees_deleted_records(new_node: Callable[..., Node], kind: str) -> None:
    node, large = new_node({"limits.journal.free-bytes-reserve": 4 << 20}, start=False), 8
    with on_loop_device(node, kind) as disk:
        node.start()
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic("t", PARTITIONS, {"segment.bytes": "2000000"}) == 0
            assert all(wire.produce("t", 0, batch([b"x" * 900_000])) == (0, offset) for offset in range(large))
        assert node.stop() == 0
        node.start()
        with Wire(node.host, node.port) as wire:
            until("the node accepts records", lambda: wire.produce("t", 0, batch([value(0, large)])) == (0, large))
            assert wire.produce("t", 0, batch([value(0, large + 1)])) == (0, large + 1)
        assert not is_in_a_segment(node, value(0, large + 1))
        take_every_block(disk.place / "other")
        used = shutil.disk_usage(disk.place).used
        node.martlet("topics", "alter", "t", "--config", "retention.bytes=1000000")
        until("the space is free", lambda: shutil.disk_usage(disk.place).used < used - 4_000_000)
        assert is_in_a_segment(node, value(0, large + 1))
        node.kill()
        node.start()
        with Wire(node.host, node.port) as wire:
            until("the delayed batch is served", lambda: value(0, large + 1) in wire.fetch("t", 0, large + 1)[2])

"""SIGKILL under load: whatever was acknowledged is there afterwards, where it was said to be, as it was sent, and once."""

import os
import pathlib
import random
import tempfile
import time
from collections.abc import Iterator

import pytest

from adapters import offsets
from adapters.confluent import Confluent
from harness import batches
from harness.durability import verify, wait_for_progress
from harness.load import (
    AioKafkaLoad,
    ConfluentLoad,
    Java26Load,
    JavaLoad,
    KafkaGoLoad,
    KafkaPythonLoad,
    KcatLoad,
    Load,
    SaramaLoad,
    payload,
)
from harness.node import ROOT
from harness.records import Record
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=130)

KILLS = 4


@pytest.fixture
def tmp_path() -> Iterator[pathlib.Path]:
    """On the disk, where a sync takes long enough for a kill to interrupt it."""
    with tempfile.TemporaryDirectory(dir=ROOT / ".build") as directory:
        yield pathlib.Path(directory)


GROUPS = {
    "confluent-sarama-aiokafka-java": [(ConfluentLoad, 3), (SaramaLoad, 1), (AioKafkaLoad, 2), (JavaLoad, 3)],
    "kcat-kafka_python-kafka_go-java_2_6": [(KcatLoad, 1), (KafkaPythonLoad, 2), (KafkaGoLoad, 1), (Java26Load, 2)],
}


@pytest.mark.parametrize("group", GROUPS)
def test_acknowledged_records_survive_sigkill(new_node, group):
    seed = int(os.environ.get("MARTLET_SEED") or time.time_ns() % 1_000_000)
    print(f"again with MARTLET_SEED={seed}")
    chance = random.Random(seed)
    node = new_node()
    loads: list[Load] = []
    for kind, partitions in GROUPS[group]:
        name = kind.__name__
        Confluent(node.address).create_topic(name, partitions)
        loads.append(kind(name, node.address, name, partitions))
        # Each check reads all records while more arrive, so the test's duration grows much faster than the rate.
        loads[-1].rate = 200
    seen: dict[str, dict] = {load.name: {} for load in loads}
    try:
        for load in loads:
            load.start()
        wait_for_progress(loads)
        for kill in range(KILLS):
            time.sleep(chance.uniform(0.3, 2.0))
            node.kill()
            time.sleep(chance.uniform(0.0, 0.5))
            took = node.start()
            print(f"kill {kill}: answered again after {took:.2f} s; acknowledged {[len(x.acknowledged) for x in loads]}")
            for load in loads:
                seen[load.name] = verify(node, load, seen[load.name])
            wait_for_progress(loads)
    finally:
        for load in loads:
            load.stopping.set()
        for load in loads:
            load.finish(DEADLINE)
    for load in loads:
        assert not load.errors, load.errors[:5]
        assert len(load.acknowledged) == load.sent > 300, f"{load.name}: {len(load.acknowledged)} of {load.sent} acknowledged"
        there = verify(node, load, seen[load.name])
        assert set(there.values()) == set(range(load.sent))
        if load.exactly_once:
            assert len(there) == load.sent
    # And once more from what is on disk alone.
    node.kill()
    node.start()
    for load in loads:
        verify(node, load, seen[load.name])


def test_a_graceful_stop_loses_nothing_and_restarts_quickly(new_node):
    node = new_node()
    client = Confluent(node.address)
    client.create_topic("kept", 3, {"retention.ms": "-1"})
    for p in range(3):
        offsets(client.produce("kept", p, [Record(payload("kept", n)) for n in range(1000)], codec="zstd", idempotent=True))
    assert node.stop() == 0
    node.start()
    client = Confluent(node.address)
    assert client.topics()["kept"] == 3
    assert client.describe_configs("kept")["retention.ms"] == "-1"
    for p in range(3):
        assert [r.value for r in client.consume("kept", p, 0, 1000)] == [payload("kept", n) for n in range(1000)]


def test_an_idempotent_producer_is_known_again_after_sigkill(new_node):
    """A batch sent again after a restart is recognised, and a gap in the sequence is refused."""
    node = new_node()
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("sequences") == 0
        producer = wire.init_producer_id()
        first = batches.batch([b"a", b"b"], producer=(*producer, 0))
        second = batches.batch([b"c"], producer=(*producer, 2))
        assert wire.produce("sequences", 0, first) == (0, 0)
        assert wire.produce("sequences", 0, second) == (0, 2)
    node.kill()
    node.start()
    with Wire(node.host, node.port) as wire:
        assert wire.produce("sequences", 0, second) == (0, 2), "a duplicate is answered with the old offset"
        gap = batches.batch([b"e"], producer=(*producer, 4))
        assert wire.produce("sequences", 0, gap)[0] == 45
        third = batches.batch([b"d"], producer=(*producer, 3))
        assert wire.produce("sequences", 0, third) == (0, 3)
        assert wire.init_producer_id() != producer, "a producer id is given out once"
    assert [b["base"] for b in batches.stored(node, "sequences")] == [0, 2, 3]

"""The soak's verdict on growth, and its measure of the heap."""

from collections.abc import Callable

import pytest

from harness.batches import batch
from harness.node import Node
from harness.wire import Wire
from measurements import heap
from measurements.soak import GROWTH_MAX, Sample, still_growing

pytestmark = pytest.mark.computes


def samples(figure: str, values: list[float]) -> list[Sample]:
    return [dict.fromkeys(GROWTH_MAX, 100.0) | {figure: value} for value in values]


def test_each_figure_that_keeps_growing_fails_the_soak() -> None:
    for figure in GROWTH_MAX:
        assert still_growing(samples(figure, [(100 + minute) * 1e6 for minute in range(120)])) == {figure: (144.5e6, 204.5e6)}


def test_a_cache_that_fills_and_a_sawtooth_are_no_growth() -> None:
    assert not still_growing(samples("heapBytes", [min(minute, 10) * 100 for minute in range(40)]))
    assert not still_growing(samples("diskBytes", [100 + 50 * (minute % 7) for minute in range(120)]))


def test_a_leak_of_a_fifth_in_an_hour_is_found() -> None:
    assert still_growing(samples("heapBytes", [100 + minute / 3 for minute in range(120)]))


def test_a_small_node_may_keep_free_memory() -> None:
    assert not still_growing(samples("memoryBytes", [(30 + minute / 8) * 1e6 for minute in range(120)]))


def test_the_heap_counts_the_records_that_a_node_caches(new_node: Callable[..., Node]) -> None:
    node = new_node({"limits.record-log.tail-bytes-max": "32MiB"})
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t") == 0
        before = heap.used_bytes(node.pid)
        assert all(wire.produce("t", 0, batch([b"x" * 500_000])) == (0, offset) for offset in range(20))
    assert 10e6 < heap.used_bytes(node.pid) - before < 40e6

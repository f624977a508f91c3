"""The soak waits for resident memory to level off, and fails if it never does."""

from collections.abc import Callable

import pytest

from measurements import soak

pytestmark = pytest.mark.computes(seconds=1)


def run(figure: str, value_at: Callable[[int], float]) -> tuple[int, list[str]]:
    """The minutes that a soak takes, and the figures that fail it, if one figure changes."""
    samples: list[soak.Sample] = []
    while not soak.is_over(samples, soak.MINUTES_TO_JUDGE_GROWTH):
        samples.append(dict.fromkeys(soak.GROWTH_MAX, 1.0) | {figure: value_at(len(samples))})
    return len(samples), list(soak.still_growing(samples))


def test_memory_that_levels_off_late_passes_after_a_longer_run() -> None:
    minutes, growing = run("memoryBytes", lambda minute: 37e6 + 90e3 * min(minute, 150))
    assert soak.MINUTES_TO_JUDGE_GROWTH < minutes < soak.MINUTES_FOR_MEMORY_TO_LEVEL_OFF and growing == []


def test_memory_that_keeps_growing_fails_however_small_the_node_is() -> None:
    assert run("memoryBytes", lambda minute: 37e6 + 90e3 * minute) == (soak.MINUTES_FOR_MEMORY_TO_LEVEL_OFF, ["memoryBytes"])


def test_other_growth_fails_at_once() -> None:
    assert run("descriptors", lambda minute: 100 + minute) == (soak.MINUTES_TO_JUDGE_GROWTH, ["descriptors"])

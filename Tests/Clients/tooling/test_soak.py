"""The soak's verdict on growth."""

import pytest

from measurements.soak import GROWTH_MAX, Sample, still_growing

pytestmark = pytest.mark.computes


def samples(figure: str, values: list[float]) -> list[Sample]:
    return [dict.fromkeys(GROWTH_MAX, 100.0) | {figure: value} for value in values]


def test_each_figure_that_keeps_growing_fails_the_soak() -> None:
    for figure in GROWTH_MAX:
        assert still_growing(samples(figure, [100 + minute for minute in range(120)])) == {figure: (144.5, 204.5)}


def test_a_cache_that_fills_and_a_sawtooth_are_no_growth() -> None:
    assert not still_growing(samples("memoryBytes", [min(minute, 10) * 100 for minute in range(40)]))
    assert not still_growing(samples("diskBytes", [100 + 50 * (minute % 7) for minute in range(120)]))


def test_a_leak_of_a_fifth_in_an_hour_is_found() -> None:
    assert still_growing(samples("memoryBytes", [100 + minute / 3 for minute in range(120)]))

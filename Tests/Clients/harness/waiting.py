"""Waits for what must happen sooner or later. CI runs on busy cores, where any step can take ten times as long as on an idle machine."""

import time
from collections.abc import Callable
from typing import TypeVar

DEADLINE = 120
"""Seconds for anything that a test waits for without asserting its duration. Only a failing test waits this long."""

T = TypeVar("T")


def until(what: str, condition: Callable[[], T], timeout: float = DEADLINE, pause: float = 0.05) -> T:
    """Returns the condition's first true result."""
    end = time.monotonic() + timeout
    while not (result := condition()):
        assert time.monotonic() < end, f"not within {timeout} s: {what}"
        time.sleep(pause)
    return result

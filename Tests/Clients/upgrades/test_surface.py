"""Scripts, settings, dashboards and clients that were written for the last release keep working."""

import pytest

from harness.node import Node
from harness.released import LAST
from harness.surface import surface

pytestmark = pytest.mark.computes

WITHDRAWN = {f"flag martlet archive restore --{name}" for name in ("allow-incomplete", "allow-old-point", "skip-gaps")}
"""Hidden former names of `--accept-loss`. Neither the help nor the manual of release 0.8.0 shows them."""


def test_everything_that_users_write_against_the_release_is_there(martlet: Node) -> None:
    missing = set((LAST.folder / "surface.txt").read_text().splitlines()) - surface(martlet)
    assert WITHDRAWN <= missing, f"these exceptions are no longer needed: {sorted(WITHDRAWN - missing)}"
    gone = missing - WITHDRAWN
    assert not gone, f"{len(gone)} promises of release {LAST.name} are broken: {sorted(gone)[:20]}"

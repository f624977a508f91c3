"""Scripts, settings, dashboards and clients that were written for the last release keep working."""

import pytest

from harness.node import Node
from harness.released import LAST
from harness.surface import surface

pytestmark = pytest.mark.computes


def test_everything_that_users_write_against_the_release_is_there(martlet: Node) -> None:
    gone = set((LAST.folder / "surface.txt").read_text().splitlines()) - surface(martlet)
    assert not gone, f"{len(gone)} promises of release {LAST.name} are broken: {sorted(gone)[:20]}"

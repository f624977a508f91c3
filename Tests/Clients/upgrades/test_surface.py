"""Scripts, settings, dashboards and clients that were written for a release keep working."""

import pytest

from harness.node import Node
from harness.released import RELEASES
from harness.surface import surface

pytestmark = pytest.mark.computes


def test_everything_that_users_write_against_the_release_is_there(martlet: Node) -> None:
    found = surface(martlet)
    for release in RELEASES:
        gone = set((release.folder / "surface.txt").read_text().splitlines()) - found
        assert not gone, f"{len(gone)} promises of release {release.name} are broken: {sorted(gone)[:20]}"

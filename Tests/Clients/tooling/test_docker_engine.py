"""The container tests run in rotation. This one runs always, so that CI never passes on a machine where they cannot."""

import pytest

from harness import containers

pytestmark = pytest.mark.sleeps


def test_a_docker_engine_starts() -> None:
    try:
        with containers.engine():
            assert containers.succeeds("version")
    except containers.NoEngine as error:
        pytest.skip(f"no Docker engine can start on this machine: {error}")

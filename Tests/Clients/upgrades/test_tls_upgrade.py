"""Nodes of the last release and of this one accept each other's certificates."""

import pathlib
from collections.abc import Callable

import pytest

from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.durability import finish, start_loads, wait_for_progress
from harness.load import ConfluentLoad
from harness.released import unpack_last_program

pytestmark = pytest.mark.sleeps(seconds=20)


def test_a_rolling_upgrade_over_tls(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster(certificates=Certificates(tmp_path / "certificates"), start=False)
    old = unpack_last_program(tmp_path)
    for node in cluster.nodes:
        node.program = old
    cluster.start()
    loads = start_loads(cluster, [ConfluentLoad], over_tls=True, rate=50)
    for node in cluster.nodes:
        wait_for_progress(loads)
        assert node.stop() == 0
        node.program = None
        cluster.start()
    wait_for_progress(loads)
    finish(cluster, loads)
    for node in cluster.nodes:
        assert not [text for text in ("its certificate", "rejects our", "does not trust our") if text in node.log.read_text()]

"""A node frees the space of a replica that has moved away."""

import pathlib
import shutil
from collections.abc import Callable

import pytest

from harness.cluster import Cluster
from harness.health import change
from harness.mirror import Site
from harness.waiting import until

pytestmark = pytest.mark.sleeps


def test_files_that_a_crash_leaves_of_a_moved_replica_are_removed(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster()
    first, _, third = cluster.nodes
    site, partitions = Site(cluster), third.directory / "data" / "partitions"
    site.write(site.create("moved"), 100)
    third.stop()
    [directory] = partitions.iterdir()
    shutil.copytree(directory, tmp_path / "saved")
    cluster.start()
    change(first, "topics", "reassign", "moved", "--replicas", "1,2", "--allow-lower-fault-tolerance")
    until("the replica is removed", lambda: not directory.exists())

    # The state after a crash between the journal's removal and the files' removal.
    third.kill()
    shutil.copytree(tmp_path / "saved", directory)
    cluster.start()
    until("the leftover files are removed", lambda: not directory.exists())

    change(first, "topics", "reassign", "moved", "--replicas", "3", "--allow-lower-fault-tolerance")
    until("the partition is back", lambda: cluster.partitions("moved")[0]["replicas"] == [3])
    assert len(site.records("moved")) == 100

"""Consumers get the bytes that were produced, through every event in disk_workload/events.py. scripts/suites/disk-faults runs this test for longer."""

import contextlib
import os
import pathlib
import random
import time
from collections.abc import Callable

import pytest

from disk_workload.events import Events
from disk_workload.stage import NODE_SETTINGS, Stage
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.faulty_store import FaultyStore
from harness.mounts import FILE_SYSTEMS

SECONDS = int(os.environ.get("MARTLET_WORKLOAD_SECONDS") or 0)
SEED = int(os.environ.get("MARTLET_SEED") or 1)

pytestmark = [pytest.mark.computes(seconds=100), pytest.mark.timeout(600 + SECONDS)]


@pytest.mark.parametrize("file_system", FILE_SYSTEMS)
def test_slow_consumers_get_the_bytes_that_were_produced(
    store: FaultyStore, new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path, file_system: str
) -> None:
    print(f"again with: MARTLET_SEED={SEED} MARTLET_WORKLOAD_SECONDS={SECONDS} scripts/test-clients test_disk_workload.py -k {file_system}")
    cluster = new_cluster(config={**NODE_SETTINGS, "archive.endpoint": store.endpoint}, certificates=Certificates(tmp_path / "certificates"), start=False)
    with contextlib.ExitStack() as stack:
        events = Events(Stage(cluster, file_system, random.Random(f"{SEED} {file_system}"), stack), store)
        end = time.monotonic() + SECONDS
        events.run_round()
        while time.monotonic() < end:
            events.run_round()
    for node in cluster.nodes:
        assert not node.says("has lost data", timeout=0), "the other replicas have hidden that a power cut lost acknowledged data"

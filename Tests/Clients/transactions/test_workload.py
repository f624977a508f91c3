"""Exactly-once processing survives every fault in workload/faults.py. scripts/suites/transaction-faults runs this test for longer."""

import contextlib
import os
from collections.abc import Callable, Iterator

import pytest

from harness.cluster import Cluster
from harness.links import Links
from workload.actors import Plan
from workload.checker import check, report
from workload.history import STATE
from workload.run import NODE_SETTINGS, Workload

SECONDS = int(os.environ.get("MARTLET_WORKLOAD_SECONDS") or 0)
SEED = int(os.environ.get("MARTLET_SEED") or 1)

pytestmark = [pytest.mark.computes(seconds=60), pytest.mark.cores(8), pytest.mark.timeout(600 + 2 * SECONDS)]


@pytest.fixture
def links() -> Iterator[Links | None]:
    """Only a long run cuts links: two tests that choose their addresses at the same moment could get the same ones."""
    made = Links(3) if SECONDS and Links.allowed() else None
    yield made
    if made:
        made.end()


def test_transactions_are_atomic_and_exactly_once_under_faults(links: Links | None, new_cluster: Callable[..., Cluster]) -> None:
    print(f"again with MARTLET_SEED={SEED}")
    cluster = new_cluster(config=NODE_SETTINGS, links=links)
    with contextlib.closing(Workload(cluster, SEED)) as workload:
        workload.run(SECONDS)
        if anomalies := check(workload.history):
            pytest.fail(report(anomalies))
    for node in cluster.nodes:
        node.check_alive()
    # The run reached the situations that it is meant to test.
    assert all(worker.done[plan] for worker in workload.workers for plan in Plan)
    committed = sum(worker.done[Plan.COMMIT] for worker in workload.workers)
    assert any(read.topic == STATE and read.is_final and len(read.records) < 2 * committed for read in workload.history.reads), "nothing was compacted"

"""A command that waits for every node continues when one of them restarts."""

import signal
import subprocess
from collections.abc import Callable

import pytest

from harness.archive import ARCHIVED, QUICK, archiving_cluster
from harness.cluster import Cluster
from harness.node import binary
from harness.store import RealStore
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps


def test_a_flush_reconnects_to_a_node_that_was_killed(new_cluster: Callable[..., Cluster], seaweed: RealStore) -> None:
    cluster = archiving_cluster(new_cluster, seaweed.endpoint, QUICK)
    first, _, last = cluster.nodes
    with Wire(first.host, first.port) as wire:
        assert wire.create_topic("t", 3, ARCHIVED, replicas=3) == 0
    first.martlet("archive", "flush")
    begun = last.log.read_text().count("FlushArchive")
    command = [binary(), "archive", "flush", "--wait", "60", "--bootstrap", first.address]
    # A store that does not respond keeps the flush waiting.
    seaweed.process.send_signal(signal.SIGSTOP)
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as flush:
        try:
            until("the last node takes part", lambda: last.log.read_text().count("FlushArchive") > begun)
            last.kill()
        finally:
            seaweed.process.send_signal(signal.SIGCONT)
        last.start()
        output = flush.communicate(timeout=DEADLINE)[0]
    assert flush.returncode == 0, output

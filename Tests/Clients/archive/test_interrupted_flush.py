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


@pytest.mark.parametrize("position", [0, 2], ids=["the bootstrap node", "another node"])
def test_a_flush_reconnects_to_a_node_that_was_killed(new_cluster: Callable[..., Cluster], seaweed: RealStore, position: int) -> None:
    cluster = archiving_cluster(new_cluster, seaweed.endpoint, QUICK)
    first, victim = cluster.nodes[0], cluster.nodes[position]
    with Wire(first.host, first.port) as wire:
        assert wire.create_topic("t", 3, ARCHIVED, replicas=3) == 0
    first.martlet("archive", "flush")
    begun = victim.log.read_text().count("FlushArchive")
    command = [binary(), "archive", "flush", "--wait", "60", "--bootstrap", first.address]
    # A store that does not respond keeps the flush waiting.
    seaweed.process.send_signal(signal.SIGSTOP)
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as flush:
        try:
            until("the node takes part", lambda: victim.log.read_text().count("FlushArchive") > begun)
            victim.kill()
        finally:
            seaweed.process.send_signal(signal.SIGCONT)
        victim.start()
        output = flush.communicate(timeout=DEADLINE)[0]
    assert flush.returncode == 0, output

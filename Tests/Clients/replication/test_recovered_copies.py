"""A recovery restarts a partition's offsets. Publishing and mirrors must not continue at their former positions."""

import contextlib
from collections.abc import Callable

import pytest

from harness.cluster import Cluster
from harness.isolation import run_isolated
from harness.majority import lose_disk
from harness.node import Node
from harness.queue import SeaweedQueue
from harness.restore import values
from harness.store import weed
from harness.waiting import until

pytestmark = [pytest.mark.sleeps(seconds=20), pytest.mark.timeout(300)]


def test_publishing_and_a_mirror_skip_nothing_after_an_empty_restart() -> None:
    """SeaweedMQ's broker listens on all addresses, so the test runs in a network of its own."""
    weed()
    run_isolated(__file__, "isolated_empty_restart")


def isolated_empty_restart(new_node: Callable[..., Node], new_cluster: Callable[..., Cluster]) -> None:
    with contextlib.ExitStack() as stack:
        queue = SeaweedQueue(flush_seconds=1)
        stack.callback(queue.end)
        queue.start()
        settings = {"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer, "default.replication.factor": 1}
        source, cluster = new_node(), new_cluster(3, {**settings, "limits.groups.shards": 2})
        source.martlet("topics", "create", "copied", "--partitions", "1")
        source.martlet("produce", "copied", stdin="one\ntwo\n")
        cluster.nodes[0].martlet("mirror", "create", "east", "--from", source.address, "--topics", "copied", "--read-only")
        until("the mirror exists", lambda: "copied" in cluster.nodes[0].martlet("topics", "list"), pause=0.3)
        until("the records are copied", lambda: values(cluster, "copied") == [b"one", b"two"], pause=0.3)
        victim = cluster.leader("copied", 0)
        first = next(node for node in cluster.nodes if node is not victim)
        # One of the three partitions is on each node.
        first.martlet("topics", "create", "sent", "--partitions", "3", "--config", "seaweedmq.topic=kafka/sent")
        (partition,) = [str(index) for index in range(3) if cluster.leader("sent", index) is victim]

        def published() -> set[bytes]:
            return {value for records in queue.read("kafka", "sent") for _, value in records}

        first.martlet("produce", "sent", "--partition", partition, stdin="a\nb\n")
        until("the records are published", lambda: published() == {b"a", b"b"}, pause=0.3)
        lose_disk(victim)
        victim.start()
        assert victim.says("no leader can be elected for")
        said = first.martlet("cluster", "recover", "--execute", "--accept-loss")
        assert "copied-0: restarted empty" in said and f"sent-{partition}: restarted empty" in said

        first.martlet("produce", "sent", "--partition", partition, stdin="c\n")
        source.martlet("produce", "copied", stdin="three\n")
        until("the record at a reused offset is published", lambda: published() == {b"a", b"b", b"c"}, pause=0.3)
        until("the lost records are copied again", lambda: values(cluster, "copied") == [b"one", b"two", b"three"], pause=0.3)

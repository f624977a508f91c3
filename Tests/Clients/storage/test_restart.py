"""A node starts again from its data."""

from collections.abc import Callable

import pytest

from harness.batches import batch
from harness.cluster import Cluster
from harness.node import Node
from harness.wire import Wire

pytestmark = pytest.mark.computes


@pytest.mark.parametrize("end", [Node.stop, Node.kill])
def test_data_opens_with_another_number_of_cores(new_node: Callable[..., Node], end: Callable[[Node], int | None]) -> None:
    node, partitions = new_node(start=False), list(range(16))
    for offset, cores in enumerate(["8", "1", "8"]):
        node.arguments = ["--cores", cores]
        node.start()
        with Wire(node.host, node.port) as wire:
            if offset == 0:
                assert wire.create_topic("t", len(partitions)) == 0
            for p in partitions:
                assert wire.produce("t", p, batch([f"{p}-{offset};".encode()])) == (0, offset)
                records = wire.fetch("t", p, 0)[2]
                assert all(f"{p}-{earlier};".encode() in records for earlier in range(offset + 1))
                assert wire.committed(f"g{p}", "t", [p])[p][0] == offset - 1
                assert wire.commit(f"g{p}", "t", {p: offset}) == [0]
        assert not end(node)


def test_a_node_that_joined_a_single_voter_becomes_ready_from_its_checkpoint(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(1)
    learner = cluster.add()
    # A late change of the metadata could make it ready the first time.
    for _ in range(2):
        assert learner.stop() == 0
        cluster.start()

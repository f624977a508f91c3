"""Removing a file's name never changes its bytes: a socket may still hold its pages, and the file may have another name."""

import contextlib
import random
import socket
from collections.abc import Callable

import pytest

from harness.batches import batch
from harness.cluster import Cluster
from harness.mounts import FILE_SYSTEMS, on_loop_device, on_sshfs
from harness.node import Node
from harness.segments import PROMPT_REMOVAL, SEGMENT_BYTES, FirstSegment
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=15)

FETCH = 1
VALUE_BYTES = 100_000


def fill(node: Node) -> list[bytes]:
    """Creates the topic `t` with one large segment, and returns its values. Each has its own batch, and no zero byte."""
    chance = random.Random(1)
    values = [chance.randbytes(VALUE_BYTES).replace(b"\0", b"\1") for _ in range(SEGMENT_BYTES // VALUE_BYTES)]
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t") == 0
        until("the partition has a leader", lambda: wire.list_offset("t", 0, -1)[0] == 0)
        for offset, value in enumerate(values):
            assert wire.produce("t", 0, batch([value])) == (0, offset)
    return values


def restart(node: Node) -> None:
    """Afterwards no record is in the node's memory, so a fetch reads the file."""
    assert node.stop() == 0
    node.start()
    with Wire(node.host, node.port) as wire:
        until("the partition has a leader", lambda: wire.list_offset("t", 0, -1)[0] == 0)


@pytest.mark.parametrize("kind", FILE_SYSTEMS)
def test_a_response_that_waits_in_a_socket_outlives_its_segment(new_node: Callable[..., Node], kind: str) -> None:
    node = new_node(PROMPT_REMOVAL, start=False)
    with on_loop_device(node, kind), contextlib.ExitStack() as stack:
        node.start()
        values = fill(node)
        restart(node)
        segment = FirstSegment(node, values[0])
        # With a connection for each batch, every page of the segment waits in some socket.
        wires = [stack.enter_context(Wire(node.host, node.port)) for _ in values]
        for offset, wire in enumerate(wires):
            wire.send(FETCH, 4, Wire.fetch_body("t", 0, offset, max_bytes=1))
            assert wire.socket.recv(1, socket.MSG_PEEK)

        node.martlet("topics", "delete", "t")
        segment.wait_until_removed()

        responses = [wire.receive()[1].data for wire in wires]
        zeros = {offset: response.count(0) for offset, response in enumerate(responses) if values[offset] not in response}
        assert not zeros, f"responses have changed; their zero bytes by offset: {zeros}"


@pytest.mark.parametrize("kind", FILE_SYSTEMS)
def test_pages_that_wait_in_a_socket_outlive_a_kill_and_a_restart(new_cluster: Callable[..., Cluster], kind: str) -> None:
    """The second record is in the page where the checkpoint ends. Without a majority, the restarted node cannot replay it."""
    cluster = new_cluster(start=False)
    node = cluster.nodes[0]
    with on_loop_device(node, kind):
        cluster.start()
        node.martlet("topics", "create", "t", "--partitions", "1")
        node.martlet("produce", "t", stdin="checkpointed")
        [segment] = until("the node has the record", lambda: list(node.directory.glob("data/partitions/*/*.log")))
        assert node.stop() == 0
        node.start()
        node.martlet("produce", "t", stdin="served")
        until("the node has the record", lambda: b"served" in segment.read_bytes())
        # The node would send so recent a record from memory. Its page is queued here as the node queues it later.
        sender, receiver = socket.socketpair()
        with sender, receiver, segment.open("rb") as file:
            queued = sender.sendfile(file)
            for victim in cluster.nodes:
                victim.kill()
            node.log.unlink()
            node.launch()
            assert node.says("not accepting clients yet")
            assert b"served" in receiver.recv(queued, socket.MSG_WAITALL)


def test_a_segment_outlives_its_journal_link_where_link_counts_are_wrong(new_node: Callable[..., Node]) -> None:
    node = new_node(start=False)
    with on_sshfs(node) as served:
        node.start()
        values = fill(node)
        [segment] = served.glob("partitions/*/*.log")
        assert segment.stat().st_nlink > 1
        assert (node.directory / "data" / segment.relative_to(served)).stat().st_nlink == 1

        # Frequent checkpoints from the start would have removed the link while the segment was still small.
        node.kill()
        node.arguments += ["--set", "limits.disk.erasure-max-ms=3000"]
        node.start()
        until("a checkpoint removes the link", lambda: segment.stat().st_nlink == 1)
        restart(node)

        with Wire(node.host, node.port) as wire:
            lost = [offset for offset, value in enumerate(values) if value not in wire.fetch("t", 0, offset, max_bytes=1)[2]]
        assert not lost

"""A process may have so many files and sockets open: clients take neither what a node needs for its own files, nor its processor."""

import contextlib
import os
import resource
import socket
import time

import pytest

from harness.batches import batch
from harness.descriptors import limit_descriptors
from harness.node import Node
from harness.records import fresh
from harness.waiting import until
from harness.wire import Wire

pytestmark = [pytest.mark.sleeps, pytest.mark.cores(8)]


def test_connections_leave_a_node_what_its_files_need(new_node):
    node, partitions = new_node(), 60
    with contextlib.ExitStack() as stack:
        known = stack.enter_context(Wire(node.host, node.port))
        limit_descriptors(node, 400)
        for _ in range(600):
            stack.enter_context(socket.create_connection((node.host, node.port), 10))
        # Each partition has a file from its first record on.
        topic = fresh("files")
        assert known.create_topic(topic, partitions) == 0
        assert all(known.produce(topic, p, batch([b"x"])) == (0, 0) for p in range(partitions))
        assert node.says("may open 400 files and sockets")
    node.check_alive()
    # They are gone: everybody is let in again.
    until("the node accepts connections again", lambda: node.answers(10))


def test_a_node_serves_more_partitions_than_it_may_open_files(new_node):
    node, partitions = new_node(start=False), 400
    node.wrapper = ["prlimit", "--nofile=256:256"]
    node.start()
    topic = fresh("many")
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic(topic, partitions) == 0
        for offset in range(2):
            assert all(wire.produce(topic, p, batch([f"{p}-{offset};".encode()])) == (0, offset) for p in range(partitions))
        # The cached files leave descriptors for further clients.
        with contextlib.ExitStack() as stack:
            assert all(stack.enter_context(Wire(node.host, node.port)).api_versions() for _ in range(5))
    # First the journal restores the records, then the checkpoints of the graceful stop do.
    for end in (node.kill, node.stop):
        assert not end()
        node.start()
        with Wire(node.host, node.port) as wire:
            for p in range(partitions):
                error, high_watermark, records = wire.fetch(topic, p, 0)
                assert (error, high_watermark) == (0, 2) and f"{p}-0;".encode() in records and f"{p}-1;".encode() in records
    assert "too many open files" not in node.log.read_text()


def test_a_listener_that_cannot_accept_pauses(new_node):
    node = new_node()
    most = resource.prlimit(node.pid, resource.RLIMIT_NOFILE)[0]
    # Not as many as it has now: one of those may be about to close, such as the connection that asked whether it is ready.
    limit_descriptors(node, 0)
    with socket.create_connection((node.host, node.port), 10):
        time.sleep(0.5)
        before = used(node)
        time.sleep(2)
        # One that tries all the time uses a processor of its own.
        assert used(node) - before < 0.5
        assert node.says("cannot accept connections: too many open files")
    limit_descriptors(node, most)
    until("the node accepts connections again", lambda: node.answers(10))


def used(node: Node) -> float:
    """Seconds of processor time so far."""
    with open(f"/proc/{node.pid}/stat") as stat:
        fields = stat.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

"""What a node does with a connection that its client has closed."""

import os
import pathlib
import signal
import socket
import struct
from collections.abc import Callable

import pytest

from harness.batches import batch
from harness.certificates import Certificates
from harness.node import Node
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.computes


@pytest.mark.parametrize(("tls", "count"), [(False, 30), (True, 1)])
def test_records_with_acks_0_are_stored_although_the_connection_is_reset(
    new_node: Callable[..., Node], tmp_path: pathlib.Path, tls: bool, count: int
) -> None:
    certificates = Certificates(tmp_path / "certificates")
    node = new_node(certificates=certificates)
    with Wire(node.host, node.tls_port if tls else node.port, security=certificates.context() if tls else None) as wire:
        assert wire.create_topic("t") == 0
        assert wire.produce("t", 0, batch([b"first"])) == (0, 0)
        # The node finds the requests and the reset together, and cannot send its response to ApiVersions.
        os.kill(node.pid, signal.SIGSTOP)
        os.waitid(os.P_PID, node.pid, os.WSTOPPED | os.WNOWAIT)
        wire.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
        wire.send(18, 0, b"")
        for _ in range(count):
            wire.send(0, 3, wire.produce_body("t", 0, batch([bytes(count * 30)]), acks=0))
        wire.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)
        wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    os.kill(node.pid, signal.SIGCONT)
    with Wire(node.host, node.port) as wire:
        until("all records are stored", lambda: wire.fetch("t", 0, 0)[1] == 1 + count)


def test_closed_tls_connections_leave_no_memory_behind(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "certificates")
    node, context, records = new_node(certificates=certificates), certificates.context(), bytes(900_000)

    def memory_after(connections: int) -> int:
        for _ in range(connections):
            with Wire(node.host, node.tls_port, security=context) as wire:
                # The request makes the read buffers grow, and stores nothing.
                assert wire.produce("missing", 0, records)[0] != 0
        return node.resident_bytes()

    before = memory_after(50)
    assert memory_after(300) - before < 32 << 20

"""A client that closes only its sending side, as `nc -N` and socat do, and other unusual uses of a socket."""

import contextlib
import os
import pathlib
import signal
import socket
import ssl
import struct
import urllib.request
from collections.abc import Callable, Iterator

import pytest

from harness.batches import batch
from harness.certificates import Certificates
from harness.node import Node
from harness.waiting import until
from harness.wire import Wire, string

pytestmark = pytest.mark.computes


@contextlib.contextmanager
def stopped(node: Node) -> Iterator[None]:
    """The node finds everything that is sent meanwhile at once."""
    os.kill(node.pid, signal.SIGSTOP)
    os.waitid(os.P_PID, node.pid, os.WSTOPPED | os.WNOWAIT)
    try:
        yield
    finally:
        os.kill(node.pid, signal.SIGCONT)


def frames(wire: Wire, key: int, version: int, body: bytes, count: int) -> bytes:
    requests = (wire.header(key, version) + body for _ in range(count))
    return b"".join(struct.pack(">i", len(request)) + request for request in requests)


def connection_count(node: Node) -> int:
    with urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/metrics") as page:
        return next(int(line.split()[1]) for line in page.read().decode().splitlines() if line.startswith("martlet_connections "))


def test_every_request_before_a_half_close_gets_its_response(new_node: Callable[..., Node]) -> None:
    node = new_node()
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t") == 0
        until("the partition has a leader", lambda: wire.list_offset("t", 0, -1)[0] == 0)
        wire.raw(frames(wire, 0, 7, wire.produce_body("t", 0, batch([b"x"])), 600))
        fetch = wire.send(1, 4, wire.fetch_body("t", 0, 600, max_wait_ms=3_600_000))
        wire.socket.shutdown(socket.SHUT_WR)
        assert [wire.produce_answer(wire.receive()[1]) for _ in range(600)] == [(0, offset) for offset in range(600)]
        assert wire.receive()[0] == fetch
        assert wire.socket.recv(1) == b""


@pytest.mark.parametrize("notifies", [False, True])
def test_a_tls_client_may_half_close_right_after_its_handshake(new_node: Callable[..., Node], tmp_path: pathlib.Path, notifies: bool) -> None:
    certificates = Certificates(tmp_path / "certificates")
    node, incoming, outgoing = new_node(certificates=certificates), ssl.MemoryBIO(), ssl.MemoryBIO()
    tls = certificates.context().wrap_bio(incoming, outgoing, server_hostname=node.host)
    with Wire(node.host, node.tls_port) as wire:
        while True:
            try:
                tls.do_handshake()
                break
            except ssl.SSLWantReadError:
                wire.raw(outgoing.read())
                incoming.write(wire.socket.recv(1 << 16))
        tls.write(frames(wire, 18, 0, b"", 40))
        if notifies:
            with pytest.raises(ssl.SSLWantReadError):
                tls.unwrap()
        with stopped(node):
            wire.raw(outgoing.read())
            wire.socket.shutdown(socket.SHUT_WR)
        while received := wire.socket.recv(1 << 16):
            incoming.write(received)
    responses = b""
    with contextlib.suppress(ssl.SSLWantReadError, ssl.SSLZeroReturnError):
        while part := tls.read(1 << 16):
            responses += part
    size = 4 + int.from_bytes(responses[:4], "big")
    assert [int.from_bytes(responses[at + 4 : at + 8], "big") for at in range(0, len(responses), size)] == list(range(1, 41))


def test_a_closed_connection_does_not_wait_for_its_long_poll(new_node: Callable[..., Node]) -> None:
    node = new_node()
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t") == 0
        until("the partition has a leader", lambda: wire.list_offset("t", 0, -1)[0] == 0)
        # More than a connection may have in flight, so that the node has stopped reading when the client closes it.
        wire.raw(frames(wire, 1, 4, wire.fetch_body("t", 0, 0, max_wait_ms=3_600_000), 600))
    until("the connection is gone", lambda: connection_count(node) == 0)


def test_throttled_producers_that_have_closed_count_towards_max_connections(new_node: Callable[..., Node]) -> None:
    node = new_node({"max.connections": 4})
    with Wire(node.host, node.port) as admin:
        assert admin.create_topic("t") == 0
        assert admin.produce("t", 0, batch([b"first"])) == (0, 0)

        def set_quota(rate: float) -> None:
            entity = struct.pack(">ii", 1, 1) + string("client-id") + string("wire")
            response = admin.call(49, 0, entity + struct.pack(">i", 1) + string("producer_byte_rate") + struct.pack(">d??", rate, False, False))
            assert response.take(10)[8:] == b"\0\0"

        set_quota(1)
        for _ in range(20):
            with Wire(node.host, node.port) as job, contextlib.suppress(ConnectionError):
                job.raw(frames(job, 0, 7, job.produce_body("t", 0, batch([bytes(1000)]), acks=0), 20))
        assert node.says("reached its limit of 4 connections")
        until("the admitted producers are throttled", lambda: connection_count(node) == 4)
        set_quota(1e9)
        until("their connections are gone", lambda: connection_count(node) == 1)
        until("their records are stored", lambda: admin.list_offset("t", 0, -1)[2] >= 1 + 3 * 20)


def test_an_urgent_byte_does_not_stall_a_request(new_node: Callable[..., Node]) -> None:
    node = new_node()
    with Wire(node.host, node.port) as wire:
        wire.api_versions()
        request = frames(wire, 18, 0, b"", 1)
        with stopped(node):
            wire.raw(request[:9])
            wire.socket.send(b"!", socket.MSG_OOB)
            wire.raw(request[9:])
        assert wire.receive()[0] == wire.correlation

"""A listener that expects the PROXY protocol takes the client's address from the header, and every other listener names such a header."""

import socket
import struct
from collections.abc import Iterator

import pytest

from harness.batches import batch
from harness.certificates import Certificates
from harness.node import NODES, Node, free_ports
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

TOPIC_AUTHORIZATION_FAILED = 29
SIGNATURE = b"\r\n\r\n\0\r\nQUIT\n"


def v1(address: str, port: int = 4321) -> bytes:
    return (f"PROXY TCP6 {address} ::1 {port} 9092\r\n" if ":" in address else f"PROXY TCP4 {address} 127.0.0.1 {port} 9092\r\n").encode()


def v2(address: str, port: int = 4321) -> bytes:
    source = socket.inet_pton(socket.AF_INET6 if ":" in address else socket.AF_INET, address)
    rest = source + bytes(len(source)) + struct.pack(">HH", port, 9092) + b"\x04\x00\x02ab"
    return SIGNATURE + bytes([0x21, 0x21 if ":" in address else 0x11]) + struct.pack(">H", len(rest)) + rest


class ProxiedNode(Node):
    """Also has a plaintext and a TLS listener that expect the header. The addresses in the tests' headers are never dialled."""

    proxied_port: int
    proxied_tls_port: int

    @property
    def listen(self) -> str:
        return f"PROXIED://127.0.0.1:{self.proxied_port},PROXIED_TLS://127.0.0.1:{self.proxied_tls_port},{super().listen}"

    def connect(self, header: bytes, source: str = "127.0.0.1") -> Wire:
        wire = Wire(self.host, self.proxied_port, source=source)
        wire.raw(header)
        return wire


@pytest.fixture(scope="module")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ProxiedNode]:
    directory = tmp_path_factory.mktemp("proxy-protocol")
    config: dict[str, object] = {
        "listener.security.protocol.map": "MUTUAL:SSL,PROXIED:PLAINTEXT,PROXIED_TLS:SSL",
        "proxy.protocol.listeners": "PROXIED,PROXIED_TLS",
        "proxy.protocol.trusted.addresses": "127.0.0.0/30",
        "limits.connections.proxy-header-max-ms": 3000,
        "max.connections.per.ip.overrides": "192.0.2.9:1,127.0.0.2:0",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": True,
    }
    node = ProxiedNode(directory / "node", config, Certificates(directory / "tls"))
    node.proxied_port, node.proxied_tls_port = free_ports(2)
    try:
        node.start()
        node.martlet("topics", "create", "guarded")
        for host in ("192.0.2.7", "2001:db8::7", "127.0.0.3"):
            node.martlet("acls", "add", "*", "--allow", "write", "--topic", "guarded", "--host", host)
        yield node
    finally:
        node.stop()


@pytest.fixture
def node(request: pytest.FixtureRequest, running: ProxiedNode) -> ProxiedNode:
    request.node.stash[NODES] = [running]
    return running


def produce(wire: Wire) -> int:
    with wire:
        return wire.produce("guarded", 0, batch([b"x"]))[0]


def test_acls_apply_to_the_address_in_the_header(node: ProxiedNode) -> None:
    for header in (v1, v2):
        assert [produce(node.connect(header(address))) for address in ("192.0.2.7", "2001:db8::7", "::ffff:192.0.2.7")] == [0, 0, 0]
        assert produce(node.connect(header("192.0.2.8"), source="127.0.0.3")) == TOPIC_AUTHORIZATION_FAILED


def test_a_header_without_a_client_leaves_the_sockets_own_address(node: ProxiedNode) -> None:
    for header in (b"PROXY UNKNOWN\r\n", SIGNATURE + b"\x20\x00\x00\x00"):
        assert produce(node.connect(header, source="127.0.0.3")) == 0
        assert produce(node.connect(header)) == TOPIC_AUTHORIZATION_FAILED


def test_the_header_precedes_tls(node: ProxiedNode) -> None:
    wire = Wire(node.host, node.proxied_tls_port)
    wire.raw(v2("192.0.2.7"))
    wire.socket = node.certificates.context().wrap_socket(wire.socket, server_hostname="localhost")
    assert produce(wire) == 0
    with Wire(node.host, node.proxied_tls_port) as wire:
        wire.raw(v1("192.0.2.20", 777) + b"GET / HTTP/1.0\r\n\r\n")
        assert wire.closed_within(DEADLINE)
    assert node.says("client 192.0.2.20:777 on PROXIED_TLS: no TLS connection")


def test_the_log_names_the_client(node: ProxiedNode) -> None:
    with node.connect(v1("192.0.2.21", 888) + b"\xff\xff\xff\xff") as wire:
        assert wire.closed_within(DEADLINE)
    assert node.says("client 192.0.2.21:888 (connection")


def test_connection_limits_count_clients_and_not_the_proxy(node: ProxiedNode) -> None:
    """The proxy's own address, 127.0.0.2, is allowed no connection at all."""

    def is_served(address: str) -> bool:
        with node.connect(v2(address), source="127.0.0.2") as wire:
            try:
                return bool(wire.api_versions())
            except (EOFError, ConnectionError):
                return False

    with node.connect(v2("192.0.2.9"), source="127.0.0.2") as first:
        assert first.api_versions()
        assert not is_served("192.0.2.9") and is_served("192.0.2.10")
    assert node.says("client 192.0.2.9 rejected: the client's address has reached its limit of 1 connections")
    until("the closed connection is released", lambda: is_served("192.0.2.9"))


@pytest.mark.parametrize(
    ("sent", "source", "logged"),
    [
        (b"", "127.0.0.4", "is not in proxy.protocol.trusted.addresses"),
        (b"\0\0\0\x0a\0\x12\0\0\0\0\0\1\xff\xff", "127.0.0.1", "did not begin with a PROXY protocol header"),
        (b"PROXY TCP4 192.0.2.7\r\n", "127.0.0.1", "its PROXY protocol v1 header is invalid"),
        (SIGNATURE + b"\x21\x11\xff\xff", "127.0.0.1", "exceed limits.connections.proxy-header-bytes-max"),
        (v2("192.0.2.7")[:-1], "127.0.0.1", "stayed incomplete"),
    ],
    ids=["untrusted", "missing", "malformed", "too-long", "too-slow"],
)
def test_a_connection_without_a_valid_and_trusted_header_is_closed(node: ProxiedNode, sent: bytes, source: str, logged: str) -> None:
    with node.connect(sent, source) as wire:
        assert wire.closed_within(DEADLINE)
    assert node.says(logged)


def test_other_listeners_name_the_header(node: ProxiedNode) -> None:
    for port, before in ((node.port, "): "), (node.tls_port, "no TLS connection: ")):
        for version, header in ((1, v1), (2, v2)):
            # The log has few lines for each address.
            with Wire(node.host, port, source=f"127.0.0.{10 + version}") as wire:
                wire.raw(header("192.0.2.7"))
                assert wire.closed_within(DEADLINE)
            assert node.says(f"{before}it sent a PROXY protocol v{version} header, which this listener does not expect")
    assert "1347571544" not in node.log.read_text()

"""Clients that misbehave, for scripts/measure/neighbours and test_neighbours.py.

Each is a generator that yields after every step and runs until it is closed.
"""

import contextlib
import os
import socket
import struct
import time
from collections.abc import Callable, Iterator

import zstandard

from harness import batches
from harness.node import Node
from harness.waiting import DEADLINE
from harness.wire import Wire, blob, string

MIB = 1 << 20
USER, PASSWORD = "offender", "secret"
ADDRESS = "127.0.0.2"
"""Where the offender connects from, so that the node can tell it from its neighbours before it has authenticated."""
TOPIC, GROUP = "noisy", "noisy"
"""The only resources that the offender may use."""


def node_config(budget_mib: int) -> dict[str, object]:
    """A node with ACLs and two users. The operator uses its plaintext listener."""
    users = f'user_{USER}="{PASSWORD}" user_neighbour="{PASSWORD}"'
    return {
        "limits.memory.bytes-max": f"{budget_mib}MiB",
        "sasl.enabled.mechanisms": "PLAIN",
        "listener.name.login.plain.sasl.jaas.config": f"'org.apache.kafka.common.security.plain.PlainLoginModule required {users};'",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
        "delegation.token.secret.key": "neighbours",
    }


def grant(node: Node, user: str, topic: str, group: str) -> None:
    """Creates a topic, and lets a user produce to it and consume from it."""
    node.martlet("topics", "create", topic, "--partitions", "1")
    node.martlet("acls", "add", user, "--producer", "--topic", topic)
    node.martlet("acls", "add", user, "--consumer", "--topic", topic, "--group", group)


def connect(node: Node, port: int) -> socket.socket:
    return socket.create_connection((node.host, port), DEADLINE, source_address=(ADDRESS, 0))


class Offender(Wire):
    """An authenticated connection from the offender's address."""

    def __init__(self, node: Node):
        self.socket, self.correlation = connect(node, node.login_port), 0
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        assert self.call(17, 1, string("PLAIN")).i16() == 0
        assert self.call(36, 0, blob(f"\0{USER}\0{PASSWORD}".encode())).i16() == 0


def unsigned(number: int) -> bytes:
    """A variable-length number, as in the lengths of flexible versions."""
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + unsigned(number >> 7)


def compact(text: bytes) -> bytes:
    return unsigned(len(text) + 1) + text


def packed_request(count: int) -> bytes:
    """The body of a Produce v7 request with batches of 4 kB that decompress to 120 MiB each."""
    batch = batches.batch([b""], codec=4, payload=zstandard.compress(batches.record(0, bytes(120 * MIB)), 1))
    return string(None) + struct.pack(">hii", -1, 30_000, 1) + string(TOPIC) + struct.pack(">i", count) + (struct.pack(">i", 0) + blob(batch)) * count


def hold(node: Node, port: int, count: int, greeting: bytes) -> Iterator[None]:
    """Keeps connections open that have sent only the greeting, and replaces those that the node closes."""
    held: list[socket.socket] = []
    try:
        while True:
            for connection in list(held):
                with contextlib.suppress(BlockingIOError):
                    with contextlib.suppress(ConnectionError):
                        if connection.recv(4096):
                            continue
                    connection.close()
                    held.remove(connection)
            for _ in range(count - len(held)):
                held.append(connect(node, port))
                held[-1].sendall(greeting)
                held[-1].setblocking(False)
            yield
            time.sleep(0.5)
    finally:
        for connection in held:
            connection.close()


def announced_frames(node: Node) -> Iterator[None]:
    """300 unauthenticated connections announce 512 KiB each and send nothing more."""
    return hold(node, node.login_port, 300, struct.pack(">i", 512 << 10))


def slow_frames(node: Node) -> Iterator[None]:
    """40 authenticated connections send 8 MiB of a request of 20 MiB, and then one byte at a time."""
    with contextlib.ExitStack() as stack:
        left = {stack.enter_context(Offender(node)): 8 * MIB for _ in range(40)}
        for wire in left:
            wire.raw(struct.pack(">i", 20 * MIB))
            wire.socket.setblocking(False)
        while True:
            for wire in left:
                with contextlib.suppress(BlockingIOError, ConnectionError):
                    left[wire] -= wire.socket.send(bytes(max(1, min(left[wire], 256 << 10))))
            yield
            time.sleep(0.05)


def many_frames(node: Node) -> Iterator[None]:
    """1,000 authenticated connections send 100 KiB of a request of 1 MiB each, and nothing more."""
    # The logins are preparation, and not part of the measurement.
    return send_beginnings([Offender(node) for _ in range(1000)])


def send_beginnings(wires: list[Offender]) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for wire in wires:
            stack.enter_context(wire)
        for wire in wires:
            with contextlib.suppress(BlockingIOError, ConnectionError):
                wire.socket.setblocking(False)
                wire.socket.send(struct.pack(">i", MIB) + bytes(100 << 10))
            yield
        while True:
            time.sleep(0.5)
            yield


def repeat(node: Node, key: int, version: int, body: bytes) -> Iterator[None]:
    """Sends one request again and again, on a new connection whenever the node closes one."""
    while True:
        with Offender(node) as wire, contextlib.suppress(EOFError, ConnectionError):
            while True:
                wire.call(key, version, body)
                yield
        yield


def long_names(node: Node) -> Iterator[None]:
    """Metadata for a topic whose name has 20 MB."""
    return repeat(node, 3, 9, b"\0" + unsigned(2) + compact(b"x" * 20_000_000) + bytes(5))


def find_coordinators(node: Node, count: int) -> Iterator[None]:
    return repeat(node, 10, 4, b"\0\0" + unsigned(count + 1) + compact(b"name") * count + b"\0")


def denied_names(node: Node) -> Iterator[None]:
    """FindCoordinator for 100,000 forbidden groups: the most that are authorized."""
    return find_coordinators(node, 100_000)


def excess_names(node: Node) -> Iterator[None]:
    """FindCoordinator for 200,000 groups: the most that are decoded."""
    return find_coordinators(node, 200_000)


def many_names(node: Node) -> Iterator[None]:
    """FindCoordinator for 4 million groups."""
    return find_coordinators(node, 4_000_000)


def packed_batches(node: Node) -> Iterator[None]:
    """Produce requests of 400 kB that decompress to 12 GiB."""
    return repeat(node, 0, 7, packed_request(100))


def delegation_tokens(node: Node) -> Iterator[None]:
    """Creates delegation tokens with 64 kB of renewers each."""
    return repeat(node, 38, 1, struct.pack(">i", 2) + (string("User") + string("r" * 32_000)) * 2 + struct.pack(">q", -1))


def idle_admin(node: Node) -> Iterator[None]:
    """200 idle connections to the admin port."""
    return hold(node, node.admin_port, 200, b"")


def rebalances(node: Node) -> Iterator[None]:
    """A group member that rejoins with a new subscription as soon as it has its assignment."""
    with Offender(node) as wire:
        member = ""
        while True:
            protocols = struct.pack(">i", 1) + string("range") + blob(os.urandom(16))
            response = wire.call(11, 1, string(GROUP) + struct.pack(">ii", 10_000, 10_000) + string(member) + string("noise") + protocols)
            error, generation, _, _, member = response.i16(), response.i32(), response.string(), response.string(), response.string()
            assert error == 0, f"JoinGroup returns {error}"
            wire.call(14, 0, string(GROUP) + struct.pack(">i", generation) + string(member) + struct.pack(">i", 1) + string(member) + blob(b"work"))
            yield


def commits(node: Node) -> Iterator[None]:
    """Commits offsets as fast as the node responds, 200 requests at a time."""
    with Offender(node) as wire:
        head = string(GROUP) + struct.pack(">i", -1) + string("") + struct.pack(">qi", -1, 1) + string(TOPIC) + struct.pack(">ii", 1, 0)
        while True:
            requests = [wire.header(8, 2) + head + struct.pack(">q", wire.correlation) + string("") for _ in range(200)]
            wire.raw(b"".join(map(blob, requests)))
            for _ in requests:
                assert wire.receive()[1].data[-2:] == b"\0\0", "a commit was rejected"
            yield


KINDS: dict[str, Callable[[Node], Iterator[None]]] = {
    kind.__name__.replace("_", "-"): kind
    for kind in (
        *(announced_frames, slow_frames, many_frames, long_names, denied_names, excess_names, many_names),
        *(packed_batches, delegation_tokens, idle_admin, rebalances, commits),
    )
}


def lines_about_group(log: str) -> list[str]:
    """The lines of a node's log about rebalances of the offender's group."""
    return [line for line in log.splitlines() if f"group {GROUP} rebalanced" in line]


def is_named_once(lines: list[str]) -> bool:
    """Whether there is one line for the offence. A denial by an ACL, and connections closed for lack of memory, each have one of their own."""
    closed = sum("share of limits.memory.bytes-max" in line for line in lines)
    denied = sum("is denied: no ACL allows" in line for line in lines)
    return bool(lines) and max(closed, denied, len(lines) - closed - denied) <= 1


def lines_about(log: str) -> list[str]:
    """The lines of a node's log that name the offender. Audit events have a rate limit of their own, and are left out."""
    return [line for line in log.splitlines() if (ADDRESS in line or f"User:{USER}" in line) and '"message":"audit"' not in line]

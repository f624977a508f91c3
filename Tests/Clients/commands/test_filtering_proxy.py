"""Martlet's own operations work behind a proxy that hides the API key MartletAdmin. They then travel as fields of DescribeCluster (`ReleasedForm`)."""

import contextlib
import json
import pathlib
import socket
import socketserver
import threading
from collections.abc import Callable, Iterator
from typing import BinaryIO

import pytest

from harness import schemas
from harness.faulty_store import FaultyStore
from harness.mirror import SETTINGS, Link, Site
from harness.node import Node
from harness.ports import free_port
from harness.store import VARIABLES
from harness.waiting import DEADLINE
from replay.primitives import Reader, unsigned_varint, with_length

pytestmark = pytest.mark.sleeps(seconds=10)

API_VERSIONS, DESCRIBE_CLUSTER, MARTLET_ADMIN = 18, 60, 19796


def read_frame(stream: BinaryIO) -> bytes:
    return stream.read(int.from_bytes(stream.read(4), "big"))


def without_private_key(response: bytes) -> bytes:
    """For ApiVersions from v3 on. The list follows the correlation id and the error code, and each entry has seven bytes."""
    reader = Reader(response[6:])
    count = reader.unsigned_varint() - 1
    rest = response[len(response) - reader.remaining :]
    kept = [entry for index in range(count) if (entry := rest[7 * index : 7 * index + 7])[:2] != MARTLET_ADMIN.to_bytes(2, "big")]
    return response[:6] + unsigned_varint(len(kept) + 1) + b"".join(kept) + rest[7 * count :]


class Relay(socketserver.StreamRequestHandler):
    server: "FilteringProxy"

    def handle(self) -> None:
        node = self.server.node
        with contextlib.suppress(OSError), socket.create_connection((node.host, node.port), DEADLINE) as upstream, upstream.makefile("rb") as responses:
            while request := read_frame(self.rfile):
                key, version = int.from_bytes(request[:2], "big"), int.from_bytes(request[2:4], "big")
                self.server.keys.add(key)
                upstream.sendall(with_length(request))
                if not (response := read_frame(responses)):
                    return
                is_filtered = self.server.hides_key and key == API_VERSIONS and version >= 3 and response[4:6] == b"\0\0"
                self.wfile.write(with_length(without_private_key(response) if is_filtered else response))


class FilteringProxy(socketserver.ThreadingTCPServer):
    """The node advertises the proxy's address, so every connection passes through it."""

    daemon_threads = True

    def __init__(self, node: Node) -> None:
        port = free_port()
        super().__init__(("127.0.0.1", port), Relay)
        self.node, self.hides_key, self.site = node, True, Site(f"127.0.0.1:{port}")
        self.keys: set[int] = set()
        """Of all requests so far."""
        node.arguments += ["--set", f"advertised.listeners=PLAINTEXT://{self.site.address}"]


NewProxy = Callable[[dict[str, object]], FilteringProxy]


@pytest.fixture
def new_proxy(new_node: Callable[..., Node]) -> Iterator[NewProxy]:
    """Starts a node with these settings behind a proxy."""
    with contextlib.ExitStack() as stack:

        def start(config: dict[str, object]) -> FilteringProxy:
            proxy = stack.enter_context(FilteringProxy(new_node(config, start=False)))
            threading.Thread(target=proxy.serve_forever).start()
            stack.callback(proxy.shutdown)
            proxy.node.environment = VARIABLES
            proxy.node.start()
            return proxy

        yield start


@pytest.mark.parametrize("hides_key", [False, True])
def test_the_commands_use_the_private_api_only_if_it_is_listed(new_proxy: NewProxy, store: FaultyStore, tmp_path: pathlib.Path, hides_key: bool) -> None:
    proxy = new_proxy({**schemas.REGISTRY, "archive": "s3://records/proxied", "archive.endpoint": store.endpoint})
    proxy.hides_key = hides_key

    def run(*words: str) -> str:
        proxy.keys.clear()
        done = proxy.site.run(*words)
        assert (MARTLET_ADMIN in proxy.keys) != hides_key and (DESCRIBE_CLUSTER in proxy.keys or not hides_key), (words, proxy.keys)
        return done.stdout + done.stderr

    schema = tmp_path / "order.avsc"
    schema.write_text(schemas.record("a"))
    run("schemas", "register", "orders", str(schema))
    assert "orders" in run("schemas", "list")
    proxy.site.write(proxy.site.create("archived", 1, "remote.storage.enable=true"), 1)
    assert "up to date with 2 topics" in run("archive", "flush"), "the topic of the schemas is archived too"
    run("mirror", "status")
    [node] = json.loads(run("cluster", "status", "--output", "json"))["nodes"]
    assert node["release"]


def test_a_link_is_reversed_from_both_sides(new_proxy: NewProxy) -> None:
    proxies = [new_proxy(SETTINGS) for _ in range(2)]
    link = Link(proxies[0].site, proxies[1].site)
    back = Link(link.target, link.source, link.name)
    topic = link.source.create(link.name)
    link.create()

    def reverse(current: Link, following: Link) -> None:
        current.source.write(topic, 3)
        current.wait_until_copied(topic)
        words = ("mirror", "reverse", current.name, "--address", current.target.address)
        current.wait("the dry run passes", lambda: current.target.run(*words, status=None).returncode == 0)
        current.target.run(*words, "--execute")
        following.wait("the old source follows", lambda: following.states() == {topic: "copying"})

    reverse(link, back)
    reverse(back, link)
    assert link.source.write(topic, 1) == [6]
    assert all(DESCRIBE_CLUSTER in proxy.keys and MARTLET_ADMIN not in proxy.keys for proxy in proxies)

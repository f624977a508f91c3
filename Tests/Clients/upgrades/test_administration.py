"""Martlet's own operations work between this version and 0.4.0, which has them only as fields of DescribeCluster."""

import json
import pathlib
import socket
import socketserver
import threading
from collections.abc import Callable
from typing import BinaryIO

import pytest

from harness import health, released, schemas
from harness.cluster import Cluster
from harness.faulty_store import FaultyStore
from harness.mirror import SETTINGS, Link, Site
from harness.node import Node, binary
from harness.roots import run
from harness.store import VARIABLES
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=20)

DESCRIBE_CLUSTER = 60
MARTLET_ADMIN = 19796

ELECTIONS = {"no_controller", "no_coordinator", "no_leader", "under_replicated"}
"""What a node of 0.4.0 may report while a leadership is transferred."""


@pytest.fixture(scope="module")
def old(tmp_path_factory: pytest.TempPathFactory) -> str:
    return released.V0_4.unpack_program(tmp_path_factory.mktemp("released"))


def read_frame(stream: BinaryIO) -> bytes:
    length = stream.read(4)
    return length + stream.read(int.from_bytes(length, "big"))


def keys_sent(node: Node, *words: str) -> set[int]:
    """The API keys that a proxy sees on a command's bootstrap connection."""
    keys: set[int] = set()

    class Relay(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            with socket.create_connection((node.host, node.port), DEADLINE) as upstream, upstream.makefile("rb") as responses:
                while request := read_frame(self.rfile):
                    keys.add(int.from_bytes(request[4:6], "big"))
                    upstream.sendall(request)
                    self.wfile.write(read_frame(responses))

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Relay) as proxy:
        threading.Thread(target=proxy.serve_forever).start()
        try:
            node.martlet(*words, bootstrap=f"127.0.0.1:{proxy.server_address[1]}")
        finally:
            proxy.shutdown()
    return keys


@pytest.mark.parametrize("is_old", [False, True])
def test_a_command_uses_the_private_api_if_the_node_has_it(new_node: Callable[..., Node], old: str, is_old: bool) -> None:
    node = new_node(schemas.REGISTRY, start=False)
    node.program = old if is_old else None
    node.start()
    for words in [("schemas", "list"), ("mirror", "status")]:
        assert keys_sent(node, *words) & {DESCRIBE_CLUSTER, MARTLET_ADMIN} == {DESCRIBE_CLUSTER if is_old else MARTLET_ADMIN}


def test_both_programs_administer_a_mixed_cluster(
    new_cluster: Callable[..., Cluster], new_node: Callable[..., Node], store: FaultyStore, old: str, tmp_path: pathlib.Path
) -> None:
    cluster = new_cluster(config={**schemas.REGISTRY, "archive": "s3://records/mixed", "archive.endpoint": store.endpoint}, start=False)
    cluster.nodes[0].program = old
    for node in cluster.nodes:
        node.environment = VARIABLES
    cluster.start()
    site = Site(cluster)
    site.create("archived", 3, "remote.storage.enable=true")
    link = Link(Site(new_node()), site)
    link.source.create(link.name)
    link.create()
    schema = tmp_path / "order.avsc"
    schema.write_text(schemas.record("a"))
    for number, (program, node) in enumerate((program, node) for program in (old, binary()) for node in cluster.nodes[:2]):
        target = ("--bootstrap", node.address, "--timeout", str(DEADLINE))
        run(program, "schemas", "register", f"subject-{number}", schema, *target)
        assert schemas.call(cluster.nodes[2], "GET", f"/subjects/subject-{number}/versions") == [1]
        run(program, "mirror", "update", link.name, "--groups", f"group-{number}", *target)
        assert link.status()["groupPatterns"] == [f"group-{number}"]
        site.write("archived", 1)
        assert "up to date with 2 topics" in run(program, "archive", "flush", *target), "the topic of the schemas is archived too"
        until("the cluster is healthy", lambda: site.run("cluster", "status", status=None).returncode == 0, pause=0.25)
        status = health.run(node, "cluster", "status", "--output", "json", program=program).stdout
        assert "0.4.0" in status and {problem["kind"] for problem in json.loads(status)["problems"]} <= ELECTIONS, status


def test_a_link_to_a_released_cluster_is_reversed_from_both_sides(new_node: Callable[..., Node], old: str) -> None:
    source = new_node(SETTINGS, start=False)
    source.program = old
    source.start()
    link = Link(Site(source), Site(new_node(SETTINGS)))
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

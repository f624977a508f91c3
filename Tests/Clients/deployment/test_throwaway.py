"""A node for one test: the fixture of docs/start/testing.md, ports that the system chooses, ephemeral data, and an address that is set later."""

import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from adapters.confluent import Confluent
from harness import roundtrip
from harness.batches import batch
from harness.cluster import Cluster
from harness.node import ROOT, Node, binary, free_ports
from harness.records import Record
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

PAGE = ROOT / "docs/start/testing.md"


def blocks(language: str) -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```", PAGE.read_text(), re.MULTILINE | re.DOTALL)


@contextlib.contextmanager
def serving(directory: pathlib.Path, *arguments: str) -> Iterator[subprocess.Popen[str]]:
    """A node whose working directory and directory for temporary files are both `directory`."""
    environment = os.environ | {"TMPDIR": str(directory)}
    with subprocess.Popen([binary(), "serve", *arguments], cwd=directory, env=environment, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def ready(process: subprocess.Popen[str]) -> dict[str, Any]:
    return json.loads(process.stdout.readline())


EPHEMERAL = ["--ephemeral", "--listen", "127.0.0.1:0", "--ready-file", "-"]


def test_the_fixture_of_the_manual_serves_its_example(tmp_path: pathlib.Path) -> None:
    fixture, example = blocks("python")
    (tmp_path / "conftest.py").write_text(fixture)
    (tmp_path / "test_example.py").write_text(example)
    (tmp_path / "martlet").symlink_to(pathlib.Path(binary()).resolve())
    environment = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", "PYTEST_ADDOPTS": ""}
    done = subprocess.run([sys.executable, "-m", "pytest", "-q"], cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=2 * DEADLINE)
    assert done.returncode == 0 and "1 passed" in done.stdout, done.stdout + done.stderr


def test_every_port_can_be_chosen_by_the_system_and_is_reported(tmp_path: pathlib.Path) -> None:
    arguments = ["--ephemeral", "--ready-file", "-", "--listen", "PLAINTEXT://127.0.0.1:0,OTHER://127.0.0.1:0", "--peer-listen", "127.0.0.1:0"]
    arguments += ["--advertised", "OTHER://localhost:0", "--set", "listener.security.protocol.map=OTHER:PLAINTEXT"]
    with serving(tmp_path, *arguments) as one, serving(tmp_path, *EPHEMERAL) as another:
        report, neighbour = ready(one), ready(another)
        [documented] = blocks("json")
        assert set(neighbour) == set(json.loads(documented)) == set(report) - {"peer"} and report["pid"] == one.pid
        assert [(each["name"], each["securityProtocol"]) for each in report["listeners"]] == [("PLAINTEXT", "PLAINTEXT"), ("OTHER", "PLAINTEXT")]
        for listener, host in zip(report["listeners"], ("127.0.0.1", "localhost")):
            # No retry: the node serves clients once it has reported.
            with Wire(listener["host"], listener["port"]) as wire:
                metadata = wire.metadata([])
            assert [broker[:3] for broker in metadata["brokers"]] == [(report["nodeID"], host, listener["port"])]
            assert listener["advertised"] == f"{host}:{listener['port']}" and metadata["cluster"] == report["clusterID"]
        assert report["bootstrap"] == report["listeners"][0]["advertised"]
        socket.create_connection(("127.0.0.1", int(report["peer"].rpartition(":")[2])), DEADLINE).close()
        for each in (report, neighbour):
            with socket.create_connection(("127.0.0.1", int(each["admin"].rpartition(":")[2])), DEADLINE) as admin:
                admin.sendall(b"GET /ready HTTP/1.1\r\nHost: localhost\r\n\r\n")
                assert admin.makefile("rb").readline().startswith(b"HTTP/1.1 200")


@pytest.mark.parametrize("ending", [signal.SIGTERM, signal.SIGKILL])
def test_an_ephemeral_node_leaves_nothing_behind(tmp_path: pathlib.Path, ending: signal.Signals) -> None:
    with serving(tmp_path, *EPHEMERAL) as process:
        client = Confluent(ready(process)["bootstrap"])
        client.create_topic("events", 2, {"segment.bytes": "1048576"})
        values = [os.urandom(100_000) for _ in range(25)]
        client.produce("events", 0, [Record(value) for value in values])
        assert [record.value for record in client.consume("events", 0, 0, len(values))] == values
        assert list(tmp_path.iterdir()) == []
        process.send_signal(ending)
        assert process.wait(DEADLINE) == (0 if ending == signal.SIGTERM else -ending)
    assert list(tmp_path.iterdir()) == []


def test_the_ready_file_exists_only_while_the_node_serves_clients(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "ready.json"
    file.write_text('{"pid": 0}')

    def is_reported() -> bool:
        with contextlib.suppress(FileNotFoundError):
            return json.loads(file.read_text())["pid"] == process.pid
        return False

    with serving(tmp_path, "--listen", "127.0.0.1:0", "--ready-file", file.name) as process:
        until("the node reports", is_reported, pause=0.001)
        process.terminate()
        assert process.wait(DEADLINE) == 0
    assert not file.exists()


@pytest.mark.parametrize(("path", "message"), [(".", "is not a regular file"), ("missing/ready.json", "cannot be written")])
def test_a_node_that_cannot_report_fails(tmp_path: pathlib.Path, path: str, message: str) -> None:
    done = subprocess.run([binary(), "serve", *EPHEMERAL[:-1], path], cwd=tmp_path, capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == 1 and message in done.stderr, done.stderr


def advertised(node: Node) -> dict[int, str]:
    with Wire(node.host, node.port) as wire:
        return {number: f"{host}:{port}" for number, host, port, _ in wire.metadata([])["brokers"]}


def test_the_advertised_address_is_set_although_neither_the_old_nor_the_new_one_can_be_reached(new_node: Callable[..., Node]) -> None:
    """As inside a container, with the command of the manual's Testcontainers example."""
    old, new = (f"127.0.0.1:{port}" for port in free_ports(2))
    node = new_node({"advertised": old})
    assert "`martlet cluster configure --node 1 advertised.listeners=HOST:PORT`" in PAGE.read_text()
    assert new in node.martlet("cluster", "configure", "--node", "1", f"advertised.listeners={new}")
    assert advertised(node) == {1: new}
    assert "NAME://HOST:PORT" in node.martlet("cluster", "configure", "--node", "1", f"advertised=OTHER://{new}", status=1)
    assert "specify the node" in node.martlet("cluster", "configure", f"advertised={new}", status=1)

    node.stop()
    node.start()
    assert advertised(node) == {1: new} and node.says(f"advertising {new}, which was set at run time")
    node.martlet("cluster", "configure", "--node", "1", f"advertised=PLAINTEXT://{node.address}")
    assert roundtrip.confluent({"bootstrap.servers": node.address}, "events", b"value") == b"value"
    node.martlet("cluster", "configure", "--node", "1", "--delete", "advertised.listeners")
    until("the node advertises its startup address", lambda: advertised(node) == {1: old})


def test_any_node_changes_the_address_of_another_for_an_authorized_user(new_cluster: Callable[..., Cluster]) -> None:
    config = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": True}
    cluster = new_cluster(config=config)
    first, second, _ = cluster.nodes
    address = f"localhost:{second.port}"
    first.martlet("cluster", "configure", "--node", "2", f"advertised.listeners={address}")
    until("every node has the address", lambda: all(advertised(node)[2] == address for node in cluster.nodes))
    with Wire(first.host, first.port) as wire:
        assert wire.create_topic("events", 3, replicas=3) == 0
    cluster.wait_healthy()
    leader = cluster.leader("events", 1)
    with Wire(leader.host, leader.port) as wire:
        until("the leader accepts records", lambda: wire.produce("events", 1, batch([b"x"]))[0] == 0)

    first.martlet("acls", "add", "*", "--allow", "describe", "--cluster")
    change = ["cluster", "configure", "--node", "2", f"advertised.listeners={address}"]
    until("the change is denied", lambda: "authoriz" in first.martlet(*change, status=None).lower())
    first.martlet(*change[:-1], f"advertised.listeners={second.address}", status=1)
    assert advertised(first)[2] == address

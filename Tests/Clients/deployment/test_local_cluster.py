"""The scripts under cluster/: what they say they do to the nodes of this machine, they do."""

import os
import pathlib
import re
import socket
import subprocess

import pytest
from confluent_kafka.admin import AdminClient

from adapters.confluent import Confluent
from harness.node import ROOT, binary
from harness.ports import free_block
from harness.records import Record
from harness.shell import Shell
from harness.terminal import Terminal
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

NODES = (1, 2, 3)


class LocalCluster:
    def __init__(self, directory):
        self.directory, self.base = directory, free_block(30)

    def run(self, script: str, *words: object, status: int | None = 0) -> str:
        """Runs a script; returns all that it printed. With `status=None`, any exit status will do."""
        command = [str(ROOT / "cluster" / script), "--dir", str(self.directory), *map(str, words)]
        environment = os.environ | {"MARTLET_BIN": binary()}
        # Into a file: the nodes go on, and would keep a pipe open.
        with open(self.directory.with_suffix(".said"), "w+") as said:
            done = subprocess.run(command, stdout=said, stderr=said, stdin=subprocess.DEVNULL, env=environment, timeout=100)
            said.seek(0)
            text = said.read()
        assert status in (None, done.returncode), f"{script} {words}: status {done.returncode}\n{text}"
        return text

    def up(self, *options: str) -> str:
        return self.run("up", "--base-port", self.base, "--quiet", *options)

    def states(self, status: int = 0) -> list[str]:
        """Of the nodes' processes, as cluster/status shows them."""
        return re.findall(r"^[123] +(\w+) ", self.run("status", status=status), re.MULTILINE)[: len(NODES)]

    def port(self, node: int, offset: int = 0) -> int:
        return self.base + 10 * (node - 1) + offset

    def write_and_read(self, by: int, told: int, count: int) -> None:
        """A record through one node; then all through another."""
        Confluent(f"127.0.0.1:{self.port(by)}").produce("t", 0, [Record(b"%d" % (count - 1))])
        read = Confluent(f"127.0.0.1:{self.port(told)}").consume("t", 0, 0, count)
        assert [r.value for r in read] == [b"%d" % n for n in range(count)]


@pytest.fixture
def local(tmp_path):
    cluster = LocalCluster(tmp_path / "local")
    yield cluster
    cluster.run("down", "--remove")


@pytest.mark.parametrize("script", sorted(path.name for path in (ROOT / "cluster").iterdir() if os.access(path, os.X_OK)))
def test_help_prints_the_usage_and_changes_nothing(tmp_path: pathlib.Path, script: str) -> None:
    cluster = LocalCluster(tmp_path / "local")
    said = cluster.run(script, "--help")
    assert f"\n  cluster/{script} [" in said and "shellcheck" not in said
    assert not cluster.directory.exists()


def test_nodes_are_started_killed_paused_and_stopped_one_by_one(local):
    assert "all is well" in local.up()
    assert local.states() == ["running"] * 3
    with Wire("127.0.0.1", local.port(1)) as wire:
        assert wire.create_topic("t", 1, replicas=3) == 0
    local.write_and_read(by=1, told=2, count=1)
    tls = {"security.protocol": "SSL", "ssl.ca.location": str(local.directory / "tls/ca.pem")}
    for node in NODES:
        assert "t" in AdminClient({"bootstrap.servers": f"localhost:{local.port(node, 1)}", **tls}).list_topics(timeout=20).topics

    local.run("pause", 1)
    assert local.states(status=1) == ["paused", "running", "running"]
    local.write_and_read(by=2, told=3, count=2)
    local.run("resume", 1)
    local.run("kill", 2)
    assert local.states(status=1) == ["running", "stopped", "running"]
    local.write_and_read(by=3, told=1, count=3)
    local.run("start", 2)
    local.run("stop", 3)
    local.write_and_read(by=1, told=2, count=4)
    assert "node 3 is not running" in local.run("kill", 3, status=1)
    assert "expected 1 to 3" in local.run("start", 4, status=1)

    # A second `up` starts what is missing, and one after `down` goes on with the data.
    assert "all is well" in local.up()
    local.run("down")
    assert "no node is running" in local.run("status", status=1)
    assert "all is well" in local.up()
    local.write_and_read(by=2, told=3, count=5)


def test_clients_speak_tls_where_nothing_else_is_allowed(local):
    assert "all is well" in local.up("--tls-only")
    assert local.states() == ["running"] * 3
    tls = {"security.protocol": "SSL", "ssl.ca.location": str(local.directory / "tls/ca.pem")}
    assert len(AdminClient({"bootstrap.servers": f"localhost:{local.port(2, 1)}", **tls}).list_topics(timeout=20).brokers) == 3
    for node in NODES:
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", local.port(node)), timeout=5)


def test_the_failover_benchmark_reports_no_result_without_a_failover(local: LocalCluster) -> None:
    local.up()
    shell, address = Shell(local.directory), f"127.0.0.1:{local.port(1)}"
    assert "was not killed within" in shell.error("bench", "failover", "--bootstrap", address, "--wait", "0.2")
    assert "bench-failover" not in shell.run("topics", "list", "--bootstrap", address).stdout


def test_the_failover_says_that_a_stopped_cluster_is_not_running(local: LocalCluster) -> None:
    local.up()
    local.run("down")
    assert f"no node is running in {local.directory}" in local.run("failover", status=1)


def test_ctrl_c_during_the_failover_leaves_three_nodes_and_no_topic_or_group(local: LocalCluster) -> None:
    local.up()
    terminal = Terminal(ROOT, dict(os.environ))
    try:
        for moment in ("starting a producer", "killing node", "starting node . again"):
            terminal.start(f"cluster/failover --dir {local.directory}")
            terminal.expect(moment)
            terminal.interrupt()
            for kind in ("topics", "groups"):
                assert "bench-failover" not in terminal.run(f"{binary()} {kind} list --bootstrap 127.0.0.1:{local.port(1)}")
            until("the cluster is healthy", lambda: "all is well" in local.run("status", status=None), pause=0.3)
    finally:
        terminal.close()

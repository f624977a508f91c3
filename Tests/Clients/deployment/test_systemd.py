"""What a node reports on systemd's notification socket. packaging/smoke runs the unit under systemd itself."""

import contextlib
import socket
import subprocess
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness.node import binary, free_ports
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=15)


@contextlib.contextmanager
def service(directory: Path, *flags: str, address: str = "") -> Iterator[socket.socket]:
    """Starts a node, and yields the socket on which it reports."""
    address = address or f"@martlet-{uuid.uuid4()}"
    command = [binary(), "serve", "--data-dir", directory, "--admin-listen", "127.0.0.1:0", "--cores", "1", *flags]
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(address.replace("@", "\0"))
        manager.settimeout(DEADLINE)
        with subprocess.Popen(command, env={"NOTIFY_SOCKET": address}) as process:
            try:
                yield manager
            finally:
                process.kill()


def status_when_ready(manager: socket.socket) -> str:
    while not (message := manager.recv(4096).decode()).startswith("READY=1\n"):
        assert message.startswith("STATUS=not serving")
    return message.partition("STATUS=")[2]


def test_a_node_serves_clients_when_it_reports_ready(tmp_path_factory: pytest.TempPathFactory) -> None:
    directory, (port,) = tmp_path_factory.mktemp("unit"), free_ports(1)
    with service(directory / "data", "--listen", f"127.0.0.1:{port}", address=f"{directory}/notify") as manager:
        assert status_when_ready(manager) == "serving clients"
        with Wire("127.0.0.1", port) as wire:
            assert wire.create_topic("orders") == 0


def test_nodes_can_be_started_one_after_another(tmp_path: Path) -> None:
    flags = ["--listen", "127.0.0.1:0", "--peers", "1@127.0.0.1:{},2@127.0.0.1:{}".format(*free_ports(2))]
    # The first round bootstraps the cluster, and the second is a cold start.
    for is_new in (True, False):
        with service(tmp_path / "1", *flags, "--node-id", "1") as first:
            status = status_when_ready(first)
            assert status.startswith("not serving clients: ") and ("martlet cluster init" in status) == is_new
            with service(tmp_path / "2", *flags, "--node-id", "2"):
                if is_new:
                    subprocess.run([binary(), "cluster", "init", "--data-dir", tmp_path / "2"], check=True, timeout=DEADLINE)
                until("the first node serves", lambda: status_when_ready(first) == "serving clients")

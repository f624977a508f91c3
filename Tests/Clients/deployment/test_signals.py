"""A node that is still starting obeys SIGTERM."""

import os
import signal
import socket
import subprocess
from collections.abc import Callable

import pytest

from harness.cluster import Cluster
from harness.node import Node
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes


def accepts(port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex(("127.0.0.1", port)) == 0


def test_a_node_stops_gracefully_as_soon_as_it_accepts_clients(new_node: Callable[..., Node]) -> None:
    node = new_node(start=False)
    for _ in range(20):
        node.launch()
        until("the node accepts connections", lambda: accepts(node.port), pause=0)
        assert node.stop() == 0


def test_a_starting_node_stops_as_the_first_process_of_a_container(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(3, start=False).nodes[0]
    node.wrapper = ["unshare", "--pid", "--kill-child"]
    if subprocess.run([*node.wrapper, "true"], capture_output=True).returncode != 0:
        pytest.skip("process namespaces are not available")
    node.launch()
    until("the node waits for its peers", lambda: accepts(node.admin_port))
    child = subprocess.run(["pgrep", "--parent", str(node.pid)], capture_output=True, check=True).stdout
    os.kill(int(child), signal.SIGTERM)
    assert node.process is not None and node.process.wait(DEADLINE) == 128 + signal.SIGTERM

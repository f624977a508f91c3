"""A node obeys SIGTERM, also while it is still starting, and exits cleanly."""

import os
import pathlib
import signal
import socket
import subprocess
from collections.abc import Callable

import pytest

from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.node import Node
from harness.preload import preload
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes

LATE_USE_OF_LIBCRYPTO = """
#include <openssl/crypto.h>
#include <stdio.h>
__attribute__((destructor)) static void use_after_the_exit_handlers(void) {
    fputs(OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CRYPTO_STRINGS, NULL) ? "libcrypto still works\\n" : "libcrypto was freed\\n", stderr);
}
"""


def accepts(port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex(("127.0.0.1", port)) == 0


def test_a_node_stops_gracefully_as_soon_as_it_accepts_clients(new_node: Callable[..., Node]) -> None:
    node = new_node(start=False)
    for _ in range(20):
        node.launch()
        until("the node accepts connections", lambda: accepts(node.port), pause=0)
        assert node.stop() == 0


def test_libcrypto_is_not_freed_under_the_threads_of_an_exiting_process(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    node = new_node(start=False, certificates=Certificates(tmp_path / "certificates"))
    preload(node, LATE_USE_OF_LIBCRYPTO)
    node.start()
    assert node.stop() == 0
    assert "libcrypto still works" in node.log.read_text()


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

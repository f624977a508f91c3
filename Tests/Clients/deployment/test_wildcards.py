"""A wildcard address accepts IPv4 and IPv6 on every port, and a node starts without IPv6."""

import os
import pathlib
import re
import socket
import subprocess
import urllib.request

import pytest

from harness.isolation import ISOLATED, run_isolated
from harness.node import Node, binary, free_ports
from harness.preload import preload
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes

IPV6_SETTINGS = pathlib.Path("/proc/sys/net/ipv6")
NO_IPV6 = """
#include <errno.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
int socket(int family, int type, int protocol) {
    if (family != AF_INET6) return syscall(SYS_socket, family, type, protocol);
    errno = EAFNOSUPPORT;
    return -1;
}
"""


class WildcardNode(Node):
    """All its ports are on one wildcard address."""

    def __init__(self, directory: pathlib.Path, wildcard: str, config: dict[str, object] | None = None) -> None:
        self.peer_port, self.registry_port = free_ports(2)
        settings = {"admin.security": "open", "schema-registry.listen": f'"{wildcard}:{self.registry_port}"'}
        super().__init__(directory, settings | (config or {}))
        self.admin_host = wildcard
        self.arguments = ["--advertised", self.address, "--node-id", "1", "--peers", f"1@127.0.0.1:{self.peer_port}"]
        self.arguments += ["--peer-listen", f"{wildcard}:{self.peer_port}", "--peer-security", "plaintext"]

    @property
    def listen(self) -> str:
        return f"{self.admin_host}:{self.port}"

    def __enter__(self) -> "WildcardNode":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start_all_ports(self) -> None:
        self.start()
        until("the registry listens", lambda: accepts("127.0.0.1", self.registry_port))

    def check_served(self, host: str) -> None:
        with Wire(host, self.port) as wire:
            assert wire.metadata([])["brokers"]
        assert accepts(host, self.peer_port)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for port, path in (self.admin_port, "metrics"), (self.registry_port, "schemas/types"):
            with direct.open(f"http://{f'[{host}]' if ':' in host else host}:{port}/{path}", timeout=DEADLINE) as response:
                assert response.status == 200


def accepts(host: str, port: int) -> bool:
    try:
        socket.create_connection((host, port), DEADLINE).close()
    except ConnectionRefusedError:
        return False
    return True


def set_ipv6(setting: str, value: int) -> None:
    assert ISOLATED in os.environ, "only in the test's own network namespace"
    (IPV6_SETTINGS / setting).write_text(str(value))


def test_wildcard_addresses() -> None:
    if not IPV6_SETTINGS.exists() or os.statvfs(IPV6_SETTINGS).f_flag & os.ST_RDONLY:
        pytest.skip("IPv6 cannot be configured here")
    run_isolated(__file__, "isolated_*")


@pytest.mark.parametrize("wildcard", ["0.0.0.0", "[::]"])
def isolated_both_families_are_served_and_keep_their_own_addresses(tmp_path: pathlib.Path, wildcard: str) -> None:
    set_ipv6("bindv6only", 1)
    with WildcardNode(tmp_path, wildcard, {"max.connections.per.ip.overrides": "127.0.0.9:0"}) as node:
        node.start_all_ports()
        for host, logged in ("127.0.0.1", r"127\.0\.0\.1"), ("::1", r"\[::1\]"):
            node.check_served(host)
            with Wire(host, node.port) as wire:
                wire.frame(b"\x7f\xff" + bytes(8))
                line = rf"client {logged}:{wire.socket.getsockname()[1]} "
                until("the invalid request is logged", lambda line=line: re.search(line, node.log.read_text()), 10)
        with Wire("127.0.0.1", node.port, source="127.0.0.9") as wire:
            assert wire.closed_within(10) and node.says("client 127.0.0.9 rejected")
        assert "::ffff:" not in node.log.read_text()


@pytest.mark.parametrize(("wildcard", "lacking"), [("0.0.0.0", "kernel"), ("[::]", "kernel"), ("0.0.0.0", "interfaces")])
def isolated_a_node_serves_ipv4_where_ipv6_is_off(tmp_path: pathlib.Path, wildcard: str, lacking: str) -> None:
    with WildcardNode(tmp_path, wildcard) as node:
        if lacking == "kernel":
            preload(node, NO_IPV6)
        set_ipv6("conf/all/disable_ipv6", int(lacking == "interfaces"))
        try:
            node.start_all_ports()
            node.check_served("127.0.0.1")
            health = [binary(), "health", "--admin", f"{wildcard}:{node.admin_port}"]
            until("the node is ready", lambda: subprocess.run(health, capture_output=True).returncode == 0)
            assert lacking == "interfaces" or not accepts("::1", node.port)
        finally:
            set_ipv6("conf/all/disable_ipv6", 0)

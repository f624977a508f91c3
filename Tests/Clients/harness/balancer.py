"""A real HAProxy in front of three nodes, with the configuration that docker/compose.haproxy.yaml uses."""

import os
import pathlib
import re
import shutil
import subprocess

from harness.cluster import Cluster
from harness.node import ROOT, Node, free_ports
from harness.waiting import DEADLINE, until

CONFIGURATION = ROOT / "docker/haproxy.cfg"


def haproxy() -> str:
    program = shutil.which("haproxy", path=f"{ROOT}/.build/clients-tools:{os.environ['PATH']}:/usr/sbin")
    if program is None:
        raise RuntimeError("haproxy is missing: run scripts/prepare/clients")
    return program


class Balancer:
    """One port that leads to one listener of each node in turn. Tests use it like a single node."""

    host = "127.0.0.1"
    replicas = 3

    def __init__(self, cluster: Cluster, listener: str) -> None:
        self.cluster, self.listener = cluster, listener
        self.port, *self.node_ports = free_ports(4)
        self.address = f"{self.host}:{self.port}"
        self.log: pathlib.Path = cluster.directory / f"haproxy-{listener}.log"
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        variables = {"BALANCER_BIND": self.address}
        for number, (node, port) in enumerate(zip(self.cluster.nodes, self.node_ports, strict=True), 1):
            variables |= {f"NODE_{number}": f"127.0.0.1:{port}", f"ADMIN_PORT_{number}": str(node.admin_port)}
        # With a variable missing, HAProxy would dial the Compose network's names.
        assert set(re.findall(r"\$\{(\w+)", CONFIGURATION.read_text())) == set(variables)
        with self.log.open("wb") as log:
            self.process = subprocess.Popen([haproxy(), "-db", "-f", CONFIGURATION], env=variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until("HAProxy listens", self._listens)

    def _listens(self) -> bool:
        """Without connecting, which would take a node's turn."""
        assert self.process.poll() is None, self.log.read_text()
        return f"0100007F:{self.port:04X} 00000000:0000 0A" in pathlib.Path("/proc/net/tcp").read_text()

    def uses(self, node: Node) -> bool:
        """Whether the node passes HAProxy's health checks."""
        states = re.findall(rf"Server martlet/martlet-{self.cluster.nodes.index(node) + 1} is (UP|DOWN)", self.log.read_text())
        return states[-1:] != ["DOWN"]

    def end(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait(DEADLINE)


def add_listeners(cluster: Cluster, balancers: list[Balancer], single_address: bool = True, unbalanced: dict[str, list[int]] | None = None) -> None:
    """Gives each node a listener for each balancer, from its next start on. `listener.security.protocol.map` must name them.

    `unbalanced` adds single-address listeners without a balancer: their names, and their port on each node.
    """
    proxied = ",".join(balancer.listener for balancer in balancers)
    ports = {balancer.listener: balancer.node_ports for balancer in balancers} | (unbalanced or {})
    for index, node in enumerate(cluster.nodes):
        own = node.listen if "://" in node.listen else f"PLAINTEXT://{node.listen}"
        listen = [own, *(f"{name}://127.0.0.1:{each[index]}" for name, each in ports.items())]
        node.arguments += ["--listen", ",".join(listen), "--advertised", ",".join(f"{each.listener}://{each.address}" for each in balancers)]
        node.arguments += ["--set", f"proxy.protocol.listeners={proxied}", "--set", "proxy.protocol.trusted.addresses=127.0.0.1"]
        if single_address:
            node.arguments += ["--set", f"single.address.listeners={','.join(ports)}"]

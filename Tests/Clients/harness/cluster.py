"""Several real nodes that form a cluster, as child processes on loopback."""

import os
import pathlib
import signal
import subprocess
import time

from harness.certificates import Certificates
from harness.links import Links
from harness.node import Node, binary, free_ports
from harness.waiting import DEADLINE, until
from harness.wire import CoordinatorMoved, Wire


class Cluster:
    """Nodes 1 to N with one list of peers; node ids and ports stay the same over restarts. Tests use it like a single node.

    With certificates the nodes speak TLS with each other, and with clients too: see `Node`.
    """

    replicas = 3
    """Of the topics that tests make."""

    def __init__(
        self,
        directory: pathlib.Path,
        count: int = 3,
        config: dict[str, object] | None = None,
        certificates: Certificates | None = None,
        links: Links | None = None,
    ):
        self.certificates, self.links = certificates, links
        self.directory, self.config = pathlib.Path(directory), config
        peer_ports = free_ports(count)
        hosts = [links.peer_host(i + 1) if links else "127.0.0.1" for i in range(count)]
        self.peers = ",".join(f"{i + 1}@{host}:{port}" for i, (host, port) in enumerate(zip(hosts, peer_ports)))
        self.nodes: list[Node] = []
        for i in range(count):
            node = Node(self.directory / f"node-{i + 1}", config, certificates)
            node.arguments = ["--node-id", str(i + 1), "--peers", self.peers, *self.security(i + 1)]
            if links:
                node.host, node.wrapper = links.client_host(i + 1), links.command(i + 1)
            self.nodes.append(node)

    def security(self, number: int) -> list[str]:
        """What a node is told of its certificate."""
        if not self.certificates:
            return ["--peer-security", "plaintext"] if self.links else []
        name = f"node-{number}"
        if self.links:
            self.certificates.make("node", name, self.links.client_host(number), self.links.peer_host(number))
        elif number > 1:
            self.certificates.make("node", name, "localhost", "127.0.0.1")
        made = self.certificates
        return ["--tls-certificate", made.certificate(name), "--tls-key", made.key(name), "--tls-ca", made.ca]

    @property
    def address(self) -> str:
        """Every node, as clients are told."""
        return ",".join(node.address for node in self.nodes)

    @property
    def mutual_address(self) -> str:
        """The same for clients with certificates."""
        return ",".join(f"localhost:{node.mutual_port}" for node in self.nodes)

    def start(self, timeout: float = DEADLINE) -> None:
        """Starts those that do not run, and waits until each answers and all is well."""
        fresh = [node for node in self.nodes if node.process is None]
        for node in fresh:
            node.launch()
        for node in fresh:
            node.wait_ready(timeout)
        self.wait_healthy(timeout)

    def add(self, *arguments: str, data: pathlib.Path | None = None) -> Node:
        """One more node, which joins those that are there. `data` is a folder elsewhere for its data."""
        number = len(self.nodes) + 1
        node = Node(self.directory / f"node-{number}", self.config, self.certificates)
        node.arguments = ["--node-id", str(number), "--peers", self.peers, "--peer-listen", f"127.0.0.1:{free_ports(1)[0]}"]
        node.arguments += [*self.security(number), *arguments]
        if data:
            (node.directory / "data").symlink_to(data)
        self.nodes.append(node)
        node.start()
        return node

    def wait_healthy(self, timeout: float = DEADLINE) -> None:
        """Until every running node lists every node, a controller, and a leader and all replicas for each partition."""
        end = time.monotonic() + timeout
        while True:
            problems = [p for node in self.nodes if node.alive for p in self.problems(node)]
            if not problems:
                return
            assert time.monotonic() < end, f"the cluster is not whole after {timeout} s: {problems[:5]}"
            time.sleep(0.05)

    def problems(self, node: Node) -> list[str]:
        """What one node finds lacking."""
        try:
            with Wire(node.host, node.port, 5) as wire:
                told = wire.metadata(None)
        except (OSError, EOFError) as error:
            return [f"{node.address}: {error}"]
        found = []
        if len(told["brokers"]) != len(self.nodes):
            found.append(f"{node.address} lists {len(told['brokers'])} nodes")
        if told["controller"] < 0:
            found.append(f"{node.address} knows no controller")
        for topic in told["topics"]:
            for partition in topic["partitions"]:
                if partition["error"] or partition["leader"] < 0 or len(partition["isr"]) != len(partition["replicas"]):
                    found.append(f"{node.address}: {topic['name']}: {partition}")
        return found

    @property
    def host(self) -> str:
        """Of a node that runs."""
        return next(node.host for node in self.nodes if node.alive)

    @property
    def port(self) -> int:
        """Of the same node."""
        return next(node.port for node in self.nodes if node.alive)

    def partitions(self, topic: str) -> list[dict]:
        """As a running node tells of them."""
        with Wire(self.host, self.port) as wire:
            return wire.metadata([topic])["topics"][0]["partitions"]

    def coordinator(self, name: str, *, of_transaction: bool = False, timeout: float = DEADLINE) -> Node:
        """The node that coordinates a consumer group, or a transactional id."""
        end = time.monotonic() + timeout
        while True:
            with Wire(self.host, self.port) as wire:
                error, port = wire.transaction_coordinator(name) if of_transaction else wire.coordinator(name)
            if error == 0:
                return next(node for node in self.nodes if node.port == port)
            assert time.monotonic() < end, f"{name} has no coordinator after {timeout} s: error {error}"
            time.sleep(0.02)

    def committed(self, group: str, topic: str, partitions: list[int]) -> dict[int, int]:
        """The group's committed offsets, by partition, as its coordinator tells them."""
        end = time.monotonic() + DEADLINE
        while True:
            coordinator = self.coordinator(group)
            try:
                with Wire(coordinator.host, coordinator.port) as wire:
                    return {p: offset for p, (offset, _) in wire.committed(group, topic, partitions).items()}
            except (CoordinatorMoved, ConnectionError, EOFError):  # It has moved, or the others have not noticed its death yet.
                if time.monotonic() > end:
                    raise
            time.sleep(0.05)

    def leader(self, topic: str, partition: int, told_by: Node | None = None) -> Node:
        """The node that leads a partition, as a certain node or any that runs tells it."""
        node = told_by or next(node for node in self.nodes if node.alive)

        def elected() -> list[int]:
            with Wire(node.host, node.port) as wire:
                return [p["leader"] for p in wire.metadata([topic])["topics"][0]["partitions"] if p["index"] == partition and p["leader"] > 0]

        return self.nodes[until(f"{node.address} knows a leader of {topic}-{partition}", elected)[0] - 1]

    def pause(self, node: Node) -> None:
        """SIGSTOP: the process stands still, its connections stay."""
        node.process.send_signal(signal.SIGSTOP)
        # The signal is asynchronous: until all its threads have stopped, the node may still serve a request.
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self, node: Node) -> None:
        node.process.send_signal(signal.SIGCONT)

    def end(self) -> None:
        """Kills whatever runs."""
        for node in self.nodes:
            if node.alive:
                self.resume(node)
            node.kill()


def reports_healthy(node: Node) -> bool:
    """Whether `martlet cluster status`, asked of this node, finds nothing missing."""
    status = subprocess.run([binary(), "cluster", "status", "--bootstrap", node.address], capture_output=True, timeout=DEADLINE)
    return status.returncode == 0

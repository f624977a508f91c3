"""Clusters whose nodes keep the default of `join-only`, and so wait for `martlet cluster init`."""

from harness import store as s3
from harness.cluster import Cluster
from harness.node import Node, free_ports
from harness.waiting import DEADLINE, until

WAITS = "martlet cluster init"
"""The log line of an empty node that waits names this command."""


def keep_defaults(nodes: list[Node]) -> None:
    """They also get credentials for an archive."""
    for node in nodes:
        node.needs_init, node.environment = True, s3.VARIABLES


def log_since_start(node: Node) -> str:
    return node.log.read_text().rpartition("\n--- ")[2]


def waits(node: Node) -> bool:
    return WAITS in log_since_start(node)


def keeps_waiting(node: Node) -> bool:
    """The warning comes later than a node with `join-only: false` bootstraps."""
    return any(WAITS in line and "[waiting_for_peers]" in line for line in log_since_start(node).splitlines())


def bootstrap(cluster: Cluster) -> None:
    """Starts the nodes, and runs `cluster init` on the first."""
    keep_defaults(cluster.nodes)
    for node in cluster.nodes:
        node.launch()
    first = cluster.nodes[0]
    until("the first node waits or serves", lambda: waits(first) or first.answers(1))
    # A release without the command has bootstrapped by itself. The same tests can thus show what it does wrong.
    if waits(first):
        done = first.init("--timeout", str(DEADLINE))
        assert done.returncode == 0, done.stdout + done.stderr
    cluster.start()


def grow(cluster: Cluster, count: int) -> None:
    """Adds nodes that have only the founders in `peers`."""
    for port in free_ports(count):
        number = len(cluster.nodes) + 1
        node = Node(cluster.directory / f"node-{number}", cluster.config)
        node.arguments = ["--node-id", str(number), "--peers", cluster.peers, "--peer-listen", f"127.0.0.1:{port}"]
        cluster.nodes.append(node)
    keep_defaults(cluster.nodes)
    cluster.start()

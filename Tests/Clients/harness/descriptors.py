"""Lowers a running node's limit of open files."""

import resource

from harness.node import Node


def limit_descriptors(node: Node, count: int) -> None:
    """Lets the node have so many descriptors from now on."""
    _, most = resource.prlimit(node.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(node.pid, resource.RLIMIT_NOFILE, (count, most))

"""Runs `martlet` commands and checks their exit status."""

import json
import subprocess

from harness.cluster import Cluster
from harness.node import binary


def run_cluster(cluster: Cluster, *words: str, status: int = 0) -> subprocess.CompletedProcess:
    command = [binary(), "cluster", *words, "--bootstrap", cluster.nodes[0].address]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120)
    assert done.returncode == status, f"{words}: status {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done


def run(node, *arguments, ok=True, stdin=""):
    """Runs a command against the node; returns what it printed, or, with ok=False, what it said had gone wrong."""
    command = [binary(), *arguments, "--bootstrap", node.address, "--timeout", "20"]
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=120)
    assert (done.returncode == 0) == ok, f"{command}: status {done.returncode}\n{done.stdout}\n{done.stderr}"
    return done.stdout if ok else done.stderr


def parsed(node, *arguments):
    """Its JSON."""
    return json.loads(run(node, *arguments))


def described(node, group):
    return parsed(node, "groups", "describe", group, "--output", "json")

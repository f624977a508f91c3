"""`martlet cluster upgrade` at work on a cluster of the tests."""

import os
import subprocess
import time
from collections.abc import Callable

from harness.cluster import Cluster
from harness.node import Node, binary


def restart(node: Node) -> None:
    """As systemd does it: without waiting until the node serves."""
    assert node.stop() == 0
    node.launch()


class Upgrade:
    """Nodes are children of the test. So the program `restart-node ID` only leaves a file, and waits until the test has done the rest."""

    def __init__(self, cluster: Cluster):
        self.cluster, self.directory = cluster, cluster.directory / "upgrade"
        self.directory.mkdir()
        self.program("restart-node", 'touch "ask-$1"; while [ -e "ask-$1" ]; do sleep 0.05; done')
        self.bootstrap = cluster.address
        self.asked: list[int] = []
        """The nodes whose restart the last run has asked for."""

    def program(self, name: str, script: str) -> None:
        """Puts a program first on the command's path."""
        (self.directory / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.directory / name).chmod(0o755)

    def run(self, *words: str, how: Callable[[Node], None] = restart, status: int = 0) -> str:
        """What the command says, which must end with that status."""
        way = [] if {"--ssh", "--compose", "--command"} & set(words) else ["--command", "restart-node {id}"]
        command = [binary(), "cluster", "upgrade", "--bootstrap", self.bootstrap, "--settle", "1", *way, *words]
        environment = {**os.environ, "PATH": f"{self.directory}:{os.environ['PATH']}"}
        said, self.asked = self.directory / "said", []
        with said.open("w") as file:
            self.process = subprocess.Popen(command, cwd=self.directory, env=environment, stdout=file, stderr=file)
        try:
            end = time.monotonic() + 400
            while self.process.poll() is None:
                assert time.monotonic() < end, said.read_text()
                for ask in self.directory.glob("ask-*"):
                    self.asked.append(int(ask.name.removeprefix("ask-")))
                    how(self.cluster.nodes[self.asked[-1] - 1])
                    ask.unlink()
                time.sleep(0.05)
        finally:
            self.process.kill()
            self.process.wait()
            for ask in self.directory.glob("ask-*"):
                ask.unlink()
        assert self.process.returncode == status, said.read_text()
        return said.read_text()

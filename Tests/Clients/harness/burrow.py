"""Debian's Burrow, as a child process on loopback."""

import json
import os
import pathlib
import shutil
import socket
import subprocess
import urllib.error
import urllib.request
from typing import Any

from harness.node import ROOT
from harness.ports import free_port
from harness.waiting import DEADLINE, until

CONFIGURATION = """
[zookeeper]
servers = ["127.0.0.1:{zookeeper_port}"]
root-path = "/"

[client-profile.test]
kafka-version = "{kafka_version}"

[cluster.test]
class-name = "kafka"
client-profile = "test"
servers = {servers}
offset-refresh = 1

[consumer.test]
class-name = "kafka"
client-profile = "test"
cluster = "test"
servers = {servers}

[httpserver.test]
address = "{address}"
"""


class Burrow:
    """Monitors one cluster. It ignores the offsets of a topic that it does not know, so create the topics first."""

    def __init__(self, directory: pathlib.Path, bootstrap: str, kafka_version: str) -> None:
        program = shutil.which("Burrow", path=f"{ROOT}/.build/clients-tools:{os.environ['PATH']}")
        if program is None:
            raise RuntimeError("Burrow is missing: run scripts/prepare/clients")
        directory.mkdir(parents=True)
        # Burrow always dials ZooKeeper, but with this root path only its notifiers would wait for a response.
        self.zookeeper = socket.create_server(("127.0.0.1", 0))
        self.address, self.log = f"127.0.0.1:{free_port()}", directory / "burrow.log"
        values = {"zookeeper_port": self.zookeeper.getsockname()[1], "servers": json.dumps(bootstrap.split(",")), "address": self.address}
        (directory / "burrow.toml").write_text(CONFIGURATION.format(kafka_version=kafka_version, **values))
        with self.log.open("wb") as log:
            self.process = subprocess.Popen([program], cwd=directory, env={}, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def __enter__(self) -> "Burrow":
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait(DEADLINE)
        self.zookeeper.close()

    def _get(self, path: str) -> dict[str, Any]:
        """Empty while Burrow does not listen, and for a group that it does not know."""
        assert self.process.poll() is None, self.log.read_text()
        try:
            with urllib.request.urlopen(f"http://{self.address}/v3/kafka/test/{path}", timeout=DEADLINE) as response:
                return json.load(response)
        except urllib.error.URLError:
            return {}

    def groups(self) -> set[str]:
        return set(until("Burrow responds", lambda: self._get("consumer"))["consumers"])

    def partitions(self, group: str, topic: str) -> list[dict[str, Any]]:
        """Each partition's `current-lag`, `client_id` and recent `offsets`."""
        return self._get(f"consumer/{group}").get("topics", {}).get(topic, [])

"""A worker of Kafka Connect in distributed mode: all that it knows stands in three topics of the cluster."""

import json
import pathlib
import signal
import subprocess
import time
import urllib.error
import urllib.request

from harness.jvm import QUICK_START
from harness.node import ROOT, free_ports
from harness.waiting import DEADLINE

PLACE = ROOT / ".build/connect"


class Worker:
    """One process at a time. Its settings hold from the next start on."""

    def __init__(self, bootstrap: str, directory: pathlib.Path):
        self.directory = directory
        (self.port,) = free_ports(1)
        self.process: subprocess.Popen | None = None
        self.classes = [f"{PLACE}/worker/*"]
        self.settings = {
            "bootstrap.servers": bootstrap,
            "group.id": "connect",
            "key.converter": "org.apache.kafka.connect.json.JsonConverter",
            "value.converter": "org.apache.kafka.connect.json.JsonConverter",
            "key.converter.schemas.enable": "false",
            "value.converter.schemas.enable": "false",
            "offset.flush.interval.ms": "200",
            "offset.flush.timeout.ms": "60000",
            # By default, a worker that missed its heartbeats on a busy machine gets its connectors back only after five minutes.
            "scheduled.rebalance.max.delay.ms": "0",
            "offset.storage.partitions": "3",
            "status.storage.partitions": "1",
            "listeners": f"http://127.0.0.1:{self.port}",
            "plugin.path": str(PLACE / "plugins"),
            "plugin.discovery": "service_load",
        }
        for kind in ("config", "offset", "status"):
            self.settings[f"{kind}.storage.topic"] = f"connect-{kind}"
            self.settings[f"{kind}.storage.replication.factor"] = "-1"

    def launch(self) -> None:
        settings = self.directory / "worker.properties"
        settings.write_text("".join(f"{key}={value}\n" for key, value in self.settings.items()))
        command = ["java", *QUICK_START, "-Dlog4j2.level=WARN", "-cp", ":".join(self.classes), "org.apache.kafka.connect.cli.ConnectDistributed", settings]
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def start(self, timeout: float = 2 * DEADLINE) -> None:
        """Waits until the worker takes requests."""
        self.launch()
        end = time.monotonic() + timeout
        while self.ask("/connectors") is None:
            assert self.process.poll() is None and time.monotonic() < end, f"Kafka Connect takes no requests: {self.said()}"
            time.sleep(0.2)

    @property
    def log(self) -> pathlib.Path:
        return self.directory / "connect.log"

    def said(self) -> str:
        return self.log.read_text(errors="replace")[-3000:]

    def ask(self, path: str, body: dict | None = None) -> dict | list | None:
        """Its answer; None while it has none."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}", method="PUT" if body else "GET")
        if body:
            request.data = json.dumps(body).encode()
            request.add_header("Content-Type", "application/json")
        try:
            with urllib.request.urlopen(request, timeout=DEADLINE) as answer:
                return json.load(answer)
        except urllib.error.HTTPError as error:
            # 404, 409, 500: it begins, or its group rebalances.
            assert error.code in (404, 409, 500), error.read().decode()
        except (OSError, ValueError):
            pass
        return None

    def connect(self, name: str, settings: dict[str, str], timeout: float = DEADLINE) -> None:
        """Makes a connector."""
        end = time.monotonic() + timeout
        while self.ask(f"/connectors/{name}/config", settings) is None:
            assert time.monotonic() < end, f"{name} is not taken: {self.said()}"
            time.sleep(0.2)

    def wait_running(self, names: list[str], timeout: float = DEADLINE) -> None:
        """Until these connectors and their tasks work."""
        end = time.monotonic() + timeout
        while True:
            told = {name: self.ask(f"/connectors/{name}/status") for name in names}
            if all(each and each["tasks"] and {x["state"] for x in [each["connector"], *each["tasks"]]} == {"RUNNING"} for each in told.values()):
                return
            assert time.monotonic() < end, f"not all connectors run: {told}; {self.said()}"
            time.sleep(0.2)

    def end(self, with_signal: signal.Signals = signal.SIGKILL) -> None:
        if self.process is None:
            return
        self.process.send_signal(with_signal)
        try:
            self.process.wait(DEADLINE)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        self.process = None

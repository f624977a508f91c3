"""A real Prometheus that scrapes nodes, as a child process on loopback."""

import json
import math
import pathlib
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request

from harness.admin import PROMTOOL
from harness.node import Node, free_ports
from harness.waiting import DEADLINE


class Prometheus:
    """One with its own folder, which scrapes every second."""

    def __init__(self, directory: pathlib.Path, nodes: list[Node]):
        directory.mkdir(parents=True)
        targets = ", ".join(f"127.0.0.1:{node.admin_port}" for node in nodes)
        config = directory / "prometheus.yaml"
        config.write_text(f"global: {{ scrape_interval: 1s }}\nscrape_configs: [{{ job_name: martlet, static_configs: [{{ targets: [{targets}] }}] }}]\n")
        self.address, self.log = f"127.0.0.1:{free_ports(1)[0]}", directory / "prometheus.log"
        self.began = time.time()
        command = [
            str(PROMTOOL.with_name("prometheus")),
            f"--config.file={config}",
            f"--storage.tsdb.path={directory / 'data'}",
            f"--web.listen-address={self.address}",
        ]
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _ask(self, path: str, **parameters: object) -> list:
        """What its HTTP API answers; a refused query fails with Prometheus' own words."""
        query = urllib.parse.urlencode({k: str(v) for k, v in parameters.items()})
        try:
            with urllib.request.urlopen(f"http://{self.address}/api/v1/{path}?{query}", timeout=DEADLINE) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            if error.code == 503:  # it is starting
                raise
            raise AssertionError(f"{parameters}: {error.read().decode()}") from error

    def wait_scraped(self, count: int, timeout: float = DEADLINE) -> None:
        """Until so many nodes were scraped."""
        end = time.monotonic() + timeout
        while True:
            assert self.process.poll() is None and time.monotonic() < end, self.log.read_text()
            try:
                if len(self.ever("up == 1")) == count:
                    return
            except OSError:  # it does not answer yet
                pass
            time.sleep(0.1)

    def ever(self, query: str) -> list[dict]:
        """Each series that the query has given since the start, as a graph over all that time shows it: what is no number at any time shows nothing."""
        series = self._ask("query_range", query=query, start=self.began, end=time.time(), step=1)["result"]
        return [one for one in series if any(math.isfinite(float(value)) for _, value in one["values"])]

    def label_values(self, label: str, metric: str) -> list[str]:
        return self._ask(f"label/{label}/values", **{"match[]": metric})

    def end(self) -> None:
        self.process.kill()
        self.process.wait(DEADLINE)

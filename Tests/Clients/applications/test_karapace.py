"""A schema registry, whose schemas are in a compacted topic and nowhere else."""

import json
import os
import pathlib
import subprocess
import time
import urllib.request

import pytest

from harness.node import free_ports

pytestmark = pytest.mark.sleeps

PROGRAM = os.environ.get("KARAPACE_PROGRAM")


class Registry:
    """Karapace, one process at a time."""

    def __init__(self, bootstrap: str, directory: pathlib.Path):
        (self.port,) = free_ports(1)
        self.log = directory / "karapace.log"
        self.settings = directory / "karapace.json"
        settings = {"bootstrap_uri": bootstrap, "port": self.port, "karapace_registry": True, "replication_factor": 3, "advertised_port": self.port}
        self.settings.write_text(json.dumps(settings))
        self.start()

    def start(self) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([PROGRAM, self.settings], stdout=log, stderr=log)

    def ask(self, path: str, schema: str | None = None, timeout: float = 40) -> dict | list:
        """Its answer, once it has one: it begins, or looks for another leader."""
        request = urllib.request.Request(f"http://127.0.0.1:{self.port}{path}")
        if schema:
            request.data = json.dumps({"schema": schema}).encode()
            request.add_header("Content-Type", "application/vnd.schemaregistry.v1+json")
        end = time.monotonic() + timeout
        while True:
            try:
                with urllib.request.urlopen(request, timeout=10) as answer:
                    return json.load(answer)
            except OSError as error:
                assert time.monotonic() < end, f"{path}: {error}; {self.log.read_text(errors='replace')[-2000:]}"
                time.sleep(0.2)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def schema(number: int) -> str:
    fields = [{"name": f"f{n}", "type": "string", "default": ""} for n in range(number)]
    return json.dumps({"type": "record", "name": "order", "fields": fields})


@pytest.mark.skipif(not PROGRAM, reason="KARAPACE_PROGRAM does not name a karapace program")
def test_schemas_stay(new_cluster, tmp_path):
    cluster = new_cluster(config={"log.cleaner.backoff.ms": 100, "log.cleaner.min.cleanable.ratio": 0.01, "log.segment.bytes": 1 << 20})
    registry = Registry(cluster.address, tmp_path)
    made: dict[int, str] = {}

    def register() -> None:
        text = schema(len(made) + 1)
        made[registry.ask("/subjects/order-value/versions", text)["id"]] = text

    def check() -> None:
        for number, text in made.items():
            assert json.loads(registry.ask(f"/schemas/ids/{number}")["schema"]) == json.loads(text)
        assert registry.ask("/subjects/order-value/versions") == list(range(1, len(made) + 1))

    try:
        register()
        for victim in cluster.nodes:
            victim.kill()
            register()
            check()
            victim.start()
            cluster.wait_healthy()
            registry.kill()
            registry.start()
            check()
            register()
        assert len(made) == 1 + 2 * len(cluster.nodes)
    finally:
        registry.kill()

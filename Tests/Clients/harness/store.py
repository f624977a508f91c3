"""Stores that speak S3, for archives: SeaweedFS, and one in memory that fails in the ways that S3's documentation names."""

import http.client
import json
import os
import pathlib
import random
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import wsgiref.simple_server

import pytest
from moto.server import DomainDispatcherApplication, create_backend_app

from harness.node import ROOT, free_ports

KEY, SECRET = "martlet", "martlet-secret"
VARIABLES = {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET}


def free_pairs(count: int) -> list[int]:
    """Ports for servers that also listen 10000 above each. All lie below the ports that the system gives to connections, so that none is taken by one
    while a server starts, or while it is down."""
    ports: list[int] = []
    while len(ports) < count:
        port = random.SystemRandom().randrange(11000, 22000)
        if not is_taken(port) and not is_taken(port + 10000) and not {port, port + 10000, port - 10000} & set(ports):
            ports.append(port)
    return ports


def is_taken(port: int) -> bool:
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) == 0


def weed() -> str:
    """The program; without it the test is skipped."""
    program = ROOT / ".build/seaweedfs/bin/weed"
    if not os.access(program, os.X_OK):
        pytest.skip("SeaweedFS is missing: scripts/setup-clients installs it where there is micromamba")
    return str(program)


def weed_server(directory: pathlib.Path, master: int, volume: int, filer: int) -> list[str]:
    """The command for a small one with a filer, on loopback alone."""
    ports = [f"-master.port={master}", f"-volume.port={volume}", f"-filer.port={filer}"]
    local = ["-ip=127.0.0.1", "-ip.bind=127.0.0.1", f"-dir={directory}", "-master.telemetry=false"]
    return [weed(), "server", *local, *ports, "-volume.max=50", "-master.volumeSizeLimitMB=64", "-filer"]


class Seaweed:
    """A SeaweedFS in one process, on loopback. Its ports and its data stay the same over restarts."""

    def __init__(self) -> None:
        weed()  # skips before anything is made
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="weed-"))
        identity = {"name": KEY, "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin", "Read", "List", "Write"]}
        (self.directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
        master, volume, filer, self.port = free_pairs(4)
        s3 = ["-s3", f"-s3.port={self.port}", "-s3.port.iceberg=0", "-s3.iam=false", f"-s3.config={self.directory}/s3.json"]
        self.command = [*weed_server(self.directory, master, volume, filer), *s3]
        self.process: subprocess.Popen | None = None

    @property
    def endpoint(self) -> str:
        return f"http://127.0.0.1:{self.port}"

    def start(self) -> None:
        """Returns when it answers."""
        with (self.directory / "log").open("ab") as log:
            self.process = subprocess.Popen(self.command, cwd=self.directory, stdout=log, stderr=log)
        end = time.monotonic() + 90
        while not self._answers():
            assert self.process.poll() is None and time.monotonic() < end, (self.directory / "log").read_text()[-2000:]
            time.sleep(0.2)

    def _answers(self) -> bool:
        try:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=2)
            connection.request("GET", "/")
            return connection.getresponse().status < 500
        except OSError:
            return False

    def kill(self) -> None:
        process, self.process = self.process, None
        if process:
            process.kill()
            process.wait()

    def end(self) -> None:
        self.kill()
        shutil.rmtree(self.directory, ignore_errors=True)


class MoodyStore:
    """Moto, behind something that loses requests and answers until it is told to be calm."""

    def __init__(self, seed: int = 1) -> None:
        self.app = DomainDispatcherApplication(create_backend_app)
        self.chance = random.Random(seed)
        self.is_calm = False
        self.moods: dict[str, int] = {}

        class Silent(wsgiref.simple_server.WSGIRequestHandler):
            protocol_version = "HTTP/1.0"

            def log_message(self, *_) -> None:
                pass

        (port,) = free_ports(1)
        self.endpoint = f"http://127.0.0.1:{port}"
        self.server = wsgiref.simple_server.make_server("127.0.0.1", port, self._answer, handler_class=Silent)
        self.thread = threading.Thread(target=self.server.serve_forever, daemon=True)
        self.thread.start()

    def _answer(self, environ, start_response):
        mood = "well" if self.is_calm else self.chance.choice(["well", "well", "500", "503", "429", "lost", "slow"])
        self.moods[mood] = self.moods.get(mood, 0) + 1
        if mood == "slow":
            time.sleep(0.3)
        if mood in ("500", "503", "429"):
            environ["wsgi.input"].read(int(environ.get("CONTENT_LENGTH") or 0))
            start_response(f"{mood} No", [("Content-Type", "application/xml")])
            return [b"<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>"]
        answer = list(self.app(environ, start_response))
        if mood == "lost":  # done, but nobody hears of it
            start_response("500 Lost", [("Content-Type", "application/xml")], (RuntimeError, RuntimeError("lost"), None))
            return [b"<Error><Code>InternalError</Code></Error>"]
        return answer

    def end(self) -> None:
        self.server.shutdown()
        self.server.server_close()


def client(endpoint: str):
    """Amazon's own library, as a user would take it."""
    import boto3

    return boto3.client("s3", endpoint_url=endpoint, aws_access_key_id=KEY, aws_secret_access_key=SECRET, region_name="us-east-1")


def make_bucket(endpoint: str, name: str) -> None:
    client(endpoint).create_bucket(Bucket=name)


def read_object(endpoint: str, bucket: str, name: str) -> str | None:
    """Its text; None: there is no such object."""
    s3 = client(endpoint)
    try:
        return s3.get_object(Bucket=bucket, Key=name)["Body"].read().decode()
    except s3.exceptions.NoSuchKey:
        return None

"""SeaweedFS and MinIO as stores for archives, and Amazon's own library to look into one."""

import base64
import http.client
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time

import pytest

from harness.node import ROOT
from harness.ports import free_port
from harness.waiting import DEADLINE

KEY, SECRET = "martlet", "martlet-secret"
VARIABLES = {"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET}


def free_pairs(count: int) -> list[int]:
    """Ports for servers of SeaweedFS, which also listen 10000 above each."""
    return [free_port(above=10000) for _ in range(count)]


def weed() -> str:
    """The program; without it the test is skipped."""
    program = ROOT / ".build/seaweedfs/bin/weed"
    if not os.access(program, os.X_OK):
        pytest.skip("SeaweedFS is missing: scripts/prepare/clients installs it where there is micromamba")
    return str(program)


def weed_server(directory: pathlib.Path, master: int, volume: int, filer: int, volume_megabytes: int = 64) -> list[str]:
    """The command for a small one with a filer, on loopback alone."""
    ports = [f"-master.port={master}", f"-volume.port={volume}", f"-filer.port={filer}"]
    local = ["-ip=127.0.0.1", "-ip.bind=127.0.0.1", f"-dir={directory}", "-master.telemetry=false"]
    return [weed(), "server", *local, *ports, "-volume.max=50", f"-master.volumeSizeLimitMB={volume_megabytes}", "-filer"]


class RealStore:
    """An object store's own program, on loopback. Its ports and its data stay the same over restarts."""

    directory: pathlib.Path
    port: int
    command: list[str]
    environment: dict[str, str] | None = None
    ready_path = "/"
    process: subprocess.Popen | None = None

    @property
    def endpoint(self) -> str:
        return f"http://127.0.0.1:{self.port}"

    def start(self) -> None:
        """Returns when it answers."""
        with (self.directory / "log").open("ab") as log:
            self.process = subprocess.Popen(self.command, cwd=self.directory, env=self.environment, stdout=log, stderr=log)
        end = time.monotonic() + DEADLINE
        while not self._answers():
            assert self.process.poll() is None and time.monotonic() < end, (self.directory / "log").read_text()[-2000:]
            time.sleep(0.2)

    def _answers(self) -> bool:
        try:
            connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=2)
            connection.request("GET", self.ready_path)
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


class Seaweed(RealStore):
    """A SeaweedFS in one process."""

    def __init__(self, volume_megabytes: int = 64) -> None:
        weed()  # skips before anything is made
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="weed-"))
        identity = {"name": KEY, "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin", "Read", "List", "Write"]}
        (self.directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
        master, volume, filer, self.port = free_pairs(4)
        s3 = ["-s3", f"-s3.port={self.port}", "-s3.port.iceberg=0", "-s3.iam=false", f"-s3.config={self.directory}/s3.json"]
        self.command = [*weed_server(self.directory, master, volume, filer, volume_megabytes), *s3]
        # Without a key, newer versions reject uploads with server-side encryption.
        self.environment = {**os.environ, "WEED_S3_SSE_KEY": "for-tests"}


class Minio(RealStore):
    """A MinIO with one drive and a key for server-side encryption. It has no console, and contacts nobody."""

    ready_path = "/minio/health/cluster"
    KMS_KEY = "martlet-key"

    def __init__(self) -> None:
        program = ROOT / ".build/minio/bin/minio"
        if not os.access(program, os.X_OK):
            pytest.skip("MinIO is missing: scripts/prepare/clients installs it where there is micromamba")
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="minio-"))
        self.port = free_port()
        self.command = [str(program), "server", "--quiet", f"--address=127.0.0.1:{self.port}", "--certs-dir=certs", "data"]
        self.environment = {
            "HOME": str(self.directory),
            "MINIO_ROOT_USER": KEY,
            "MINIO_ROOT_PASSWORD": SECRET,
            "MINIO_KMS_SECRET_KEY": f"{self.KMS_KEY}:{base64.b64encode(os.urandom(32)).decode()}",
            "MINIO_UPDATE": "off",
            "MINIO_CALLHOME_ENABLE": "off",
            "MINIO_BROWSER": "off",
            # Allows a drive on the root file system, and allocates little memory in advance.
            "MINIO_CI_CD": "on",
        }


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

"""The scripts that prepare the Compose cluster, run without Docker."""

import os
import subprocess
from pathlib import Path

import pytest
import yaml

from harness.node import ROOT

pytestmark = pytest.mark.sleeps(seconds=1)


def start(file: str, service: str, directory: Path) -> subprocess.Popen[bytes]:
    """Runs a service's script with its volumes in a directory."""
    text = (ROOT / "docker" / file).read_text().replace("!reset", "").replace("!override", "")
    [script] = yaml.safe_load(text)["services"][service]["command"]
    script = script.replace("$$", "$").replace("/tls/", "./").replace("/archive", "./archive")
    return subprocess.Popen(["bash", "-euc", script], cwd=directory, env={"PATH": os.environ["PATH"], "ARCHIVE_KEY": "martlet"})


def test_the_nodes_and_prometheus_get_one_token(tmp_path: Path) -> None:
    (tmp_path / "ca").mkdir()
    tokens = set()
    for _ in range(2):
        services = [start("compose.secure.yaml", "password", tmp_path), start("compose.console.yaml", "token", tmp_path)]
        assert [service.wait() for service in services] == [0, 0]
        tokens |= {(tmp_path / name).read_text() for name in ("admin.token", "ca/admin.token")}
    assert [len(token) for token in tokens] == [33]


@pytest.mark.parametrize("has_data", [False, True])
def test_only_a_new_store_gets_a_new_secret(tmp_path: Path, has_data: bool) -> None:
    (tmp_path / "archive").mkdir()
    if has_data:
        (tmp_path / "archive/1.dat").touch()
    for _ in range(2):
        assert start("compose.seaweedfs.yaml", "store-keys", tmp_path).wait() == 0
        assert ("martlet-secret" in (tmp_path / "credentials").read_text()) == has_data
        (tmp_path / "archive/1.dat").touch()


def test_passwords_without_tls_are_refused() -> None:
    files = ["-f", "docker/compose.secure.yaml", "-f", "docker/compose.plaintext.yaml"]
    done = subprocess.run([ROOT / "docker/up", *files], capture_output=True, text=True)
    assert done.returncode == 1 and "compose.secure.yaml needs TLS" in done.stderr

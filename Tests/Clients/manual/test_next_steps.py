"""The commands that scripts/quickstart and cluster/up print work when a user pastes them in order."""

import shutil
import sys
from pathlib import Path

import pytest

from harness.manual import commented_lines
from harness.node import ROOT, binary
from harness.roots import run

pytestmark = pytest.mark.sleeps

# $0 is Python, $1 the cluster's directory, $2 the checkout. The rest is the command that starts the cluster.
SESSION = """
ip link set lo up
trap '"$2/cluster/down" --dir "$1"' EXIT
"${@:3}" >started.txt 2>&1 || { cat started.txt; exit 1; }
"$0" -c 'import sys, urllib.request; print(urllib.request.urlopen(sys.argv[1], timeout=20).read().decode())' \\
    "$(sed -n 's/^Web console.*: //p' started.txt)" >console.html
sed -n '/^Next steps/,/^$/s/^  //p' started.txt >steps.sh
timeout 400 bash -eo pipefail steps.sh >steps.txt 2>&1 || { cat steps.sh steps.txt; exit 1; }
"""


def follow_steps(checkout: Path, working_directory: Path, cluster: Path, *start: object) -> str:
    """Starts a cluster in a new network namespace, where the default ports are free. Returns the output of the printed steps, which must all succeed."""
    environment = ["env", "-i", f"--chdir={working_directory}", "PATH=/usr/sbin:/usr/bin", f"MARTLET_BIN={checkout / 'martlet'}"]
    run(*environment, "unshare", "--net", "bash", "-ec", SESSION, sys.executable, cluster, checkout, *start)
    assert "<title>Martlet" in (working_directory / "console.html").read_text()
    assert commented_lines((working_directory / "steps.sh").read_text()) == []
    output = (working_directory / "steps.txt").read_text()
    assert "first order" in output.splitlines() and "stopped the cluster" in output.splitlines()[-1]
    return output


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    """A copy of the scripts, at a path that needs quoting."""
    copy = tmp_path / "my checkout"
    for directory in ("scripts", "cluster", "docker"):
        shutil.copytree(ROOT / directory, copy / directory)
    (copy / "martlet").symlink_to(Path(binary()).resolve())
    return copy


def test_the_steps_of_quickstart_work_in_order(checkout: Path) -> None:
    output = follow_steps(checkout, checkout, checkout / ".build/quickstart", "scripts/quickstart")
    assert "0 lost, 0 repeated" in output


@pytest.mark.parametrize("options", [["--tls-only", "--base-port", "29092"], ["--plaintext", "--nodes", "1"]], ids=["tls-only", "one-node"])
def test_the_steps_of_cluster_up_work_from_another_directory(checkout: Path, tmp_path: Path, options: list[str]) -> None:
    elsewhere, cluster = tmp_path / "elsewhere", tmp_path / "my cluster"
    elsewhere.mkdir()
    output = follow_steps(checkout, elsewhere, cluster, checkout / "cluster/up", "--dir", cluster, *options)
    assert ("0 lost, 0 repeated" in output) == ("--nodes" not in options)

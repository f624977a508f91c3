"""scripts/checks/jobs finds background work that reports to nobody."""

import pathlib
import shutil
import subprocess

import pytest

from harness.node import ROOT

pytestmark = pytest.mark.computes

WORK = "environment.backgroundLane.run { sweep() }\n"


@pytest.mark.parametrize(
    ("source", "exceptions", "complaint"),
    [
        (WORK, "", "Sweeper.swift has background work, but no JobWatch"),
        ("var pause = RetryPause(range)\n", "Sweeper.swift\n", "Sweeper.swift has background work, but no JobWatch"),
        (WORK, "Sweeper.swift  it runs once\n", ""),
        (WORK + "let watch: JobWatch\n", "", ""),
        (WORK + "let watch: JobWatch\n", "Sweeper.swift  it runs once\n", "Sweeper.swift needs no line"),
    ],
)
def test_background_work_needs_a_watch_or_a_reason(tmp_path: pathlib.Path, source: str, exceptions: str, complaint: str) -> None:
    for name, text in {"Sources/Broker/Sweeper.swift": source, "Tests/background-work.txt": exceptions, "scripts/checks/jobs": ""}.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(text)
    done = subprocess.run([shutil.copy(ROOT / "scripts/checks/jobs", tmp_path / "scripts/checks")], capture_output=True, text=True, timeout=60)
    assert done.returncode == bool(complaint) and done.stdout.startswith(complaint)

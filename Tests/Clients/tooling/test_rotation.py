"""CI leaves out a slow folder only if it has neither changed nor its turn."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from harness.node import ROOT
from harness.roots import run

pytestmark = pytest.mark.computes

HOUR, DAY = 3600, 86_400
START = 20_000 * DAY
"""Midnight before a day of turn 0."""

ROTATION = "# folder, turn, what it tests\narchive 0 Sources/Archive\nmirror 1 Sources/Mirror\n"


def commit(checkout: Path, time: int, *files: str) -> None:
    for file in files:
        (checkout / file).parent.mkdir(parents=True, exist_ok=True)
        (checkout / file).write_text(ROTATION if file.endswith("rotation.txt") else str(time))
    run("git", "-C", checkout, "add", ".")
    command = ["git", "-C", checkout, "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--quiet", "--message=change"]
    subprocess.run(command, env={**os.environ, "GIT_COMMITTER_DATE": f"@{time} +0000"}, check=True)


def left_out(checkout: Path, status: int = 0) -> str:
    return run(sys.executable, ROOT / "scripts/lib/rotation.py", checkout, status=status).strip()


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    run("git", "init", "--quiet", tmp_path / "checkout")
    files = ["Sources/Archive/a", "Sources/Mirror/a", "Tests/Clients/archive/a", "Tests/Clients/mirror/a", "Tests/Clients/rotation.txt"]
    commit(tmp_path / "checkout", START - DAY, *files)
    return tmp_path / "checkout"


def test_the_folders_take_turns_from_day_to_day(checkout: Path) -> None:
    for day, expected in enumerate(["mirror", "archive", "mirror"]):
        commit(checkout, START + day * DAY, "README.md")
        assert left_out(checkout) == expected


@pytest.mark.parametrize("file", ["Sources/Mirror/a", "Tests/Clients/mirror/new"])
def test_a_folder_runs_after_a_recent_change_to_it_or_its_modules(checkout: Path, file: str) -> None:
    commit(checkout, START, file)
    commit(checkout, START + 3 * HOUR, "README.md")
    assert left_out(checkout) == ""
    commit(checkout, START + 5 * HOUR, "README.md")
    assert left_out(checkout) == "mirror"


def test_a_clone_without_history_runs_everything(checkout: Path, tmp_path: Path) -> None:
    commit(checkout, START, "README.md")
    run("git", "clone", "--quiet", "--depth=1", checkout.as_uri(), tmp_path / "shallow")
    assert left_out(tmp_path / "shallow") == ""


def test_a_module_that_has_moved_is_an_error(checkout: Path) -> None:
    run("git", "-C", checkout, "mv", "Sources/Mirror", "Sources/Links")
    assert "do not exist: Sources/Mirror" in left_out(checkout, status=1)

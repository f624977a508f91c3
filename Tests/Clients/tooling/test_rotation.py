"""CI runs the parts whose turn has come, and then as many as its time allows, the changed ones first."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from harness.kinds import KINDS
from harness.node import ROOT
from harness.roots import run

pytestmark = pytest.mark.computes

MINUTE, HOUR, DAY = 60, 3600, 86_400
START = 20_000 * DAY
"""Midnight before a day of turn 0."""

ROTATION = "# part, turn, seconds, what it tests\narchive 0 300 Sources/Archive\nmirror 1 300 Sources/Mirror\n"


def commit(checkout: Path, time: int, *files: str) -> None:
    for file in files:
        (checkout / file).parent.mkdir(parents=True, exist_ok=True)
        (checkout / file).write_text(ROTATION if file.endswith("rotation.txt") else str(time))
    run("git", "-C", checkout, "add", ".")
    command = ["git", "-C", checkout, "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--quiet", "--message=change"]
    subprocess.run(command, env={**os.environ, "GIT_COMMITTER_DATE": f"@{time} +0000"}, check=True)


def left_out(checkout: Path, minutes: int = 36, status: int = 0) -> str:
    return run(sys.executable, ROOT / "scripts/lib/rotation.py", str(minutes * MINUTE), checkout, status=status).strip()


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    run("git", "init", "--quiet", tmp_path / "checkout")
    files = ["Sources/Archive/a", "Sources/Mirror/a", "archive/a", "mirror/a", "Tests/rotation.txt"]
    commit(tmp_path / "checkout", START - DAY, *files)
    return tmp_path / "checkout"


def test_the_parts_take_turns_from_day_to_day(checkout: Path) -> None:
    for day, expected in enumerate(["mirror", "archive", "mirror"]):
        commit(checkout, START + day * DAY, "README.md")
        assert left_out(checkout) == expected


@pytest.mark.parametrize("file", ["Sources/Mirror/a", "mirror/new"])
def test_a_part_runs_after_a_recent_change_to_it_or_its_modules(checkout: Path, file: str) -> None:
    commit(checkout, START, file)
    commit(checkout, START + 3 * HOUR, "README.md")
    assert left_out(checkout) == ""
    commit(checkout, START + 5 * HOUR, "README.md")
    assert left_out(checkout) == "mirror"


def test_time_that_is_left_goes_to_unchanged_parts(checkout: Path) -> None:
    commit(checkout, START, "README.md")
    assert left_out(checkout, minutes=20) == ""


def test_a_late_run_keeps_only_the_parts_whose_turn_has_come(checkout: Path) -> None:
    commit(checkout, START, "Sources/Mirror/a")
    assert left_out(checkout, minutes=60) == "mirror"


def test_each_turn_has_client_tests_of_every_kind() -> None:
    """A step without tests fails."""
    rows = [line.split() for line in (ROOT / "Tests/rotation.txt").read_text().splitlines() if not line.startswith("#")]
    for turn in {row[1] for row in rows}:
        code = "".join(file.read_text() for row in rows if row[1] == turn for file in (ROOT / row[0]).glob("test_*.py"))
        assert [kind for kind in KINDS if f"pytest.mark.{kind}" not in code] == [], turn


def test_in_a_clone_without_history_everything_has_changed(checkout: Path, tmp_path: Path) -> None:
    commit(checkout, START, "README.md")
    run("git", "clone", "--quiet", "--depth=1", checkout.as_uri(), tmp_path / "shallow")
    assert left_out(tmp_path / "shallow") == ""


def test_a_module_that_has_moved_is_an_error(checkout: Path) -> None:
    run("git", "-C", checkout, "mv", "Sources/Mirror", "Sources/Links")
    assert "do not exist: Sources/Mirror" in left_out(checkout, status=1)

"""CI always runs the parts that guard data and consumer groups, then the changed ones, and then others in turn. Only the commit decides."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from harness.kinds import KINDS
from harness.node import ROOT
from harness.roots import run

pytestmark = pytest.mark.computes

ROTATING = ("archive", "groups", "mirror")
# The budget has room for the first part and one other.
ROTATION = "# part, seconds, what it tests\nupgrades 900 always\n\n" + "".join(f"{name} 300 Sources/{name}\n" for name in ROTATING)


def git(checkout: Path, *arguments: str) -> None:
    """With fixed dates, so that the commits' hashes are the same in each run."""
    dates = dict.fromkeys(("GIT_AUTHOR_DATE", "GIT_COMMITTER_DATE"), "2026-01-01T00:00:00Z")
    command = ["git", "-C", checkout, "-c", "user.name=Test", "-c", "user.email=test@example.com", *arguments]
    subprocess.run(command, env={**os.environ, **dates}, check=True, capture_output=True)


def commit(checkout: Path, *files: str) -> None:
    for file in files:
        (checkout / file).parent.mkdir(parents=True, exist_ok=True)
        with open(checkout / file, "a") as text:
            text.write(ROTATION if file.endswith("rotation.txt") else "a change\n")
    git(checkout, "add", ".")
    git(checkout, "commit", "--message=change")


def left_out(checkout: Path, status: int = 0) -> str:
    return run(sys.executable, ROOT / "scripts/lib/rotation.py", checkout, status=status)


def chosen(checkout: Path) -> str:
    """The one part that runs beside `upgrades`."""
    names = left_out(checkout).split()
    assert "upgrades" not in names
    [name] = set(ROTATING) - set(names)
    return name


@pytest.fixture(scope="module")
def origin(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A repository in which no part has changed for 100 commits."""
    path = tmp_path_factory.mktemp("origin")
    git(path, "init", "--initial-branch=main")
    commit(path, "Tests/rotation.txt", "upgrades/a", *(file for name in ROTATING for file in (f"{name}/a", f"Sources/{name}/a", f"Sources/{name}/b")))
    for _ in range(100):
        git(path, "commit", "--allow-empty", "--message=nothing")
    return path


@pytest.fixture
def checkout(origin: Path, tmp_path: Path) -> Path:
    git(tmp_path, "clone", str(origin), "checkout")
    return tmp_path / "checkout"


def test_unchanged_parts_take_turns(checkout: Path) -> None:
    seen = set()
    while seen != set(ROTATING):
        commit(checkout, "README.md")
        seen.add(chosen(checkout))
        assert len((checkout / "README.md").read_text().splitlines()) < 40, seen


@pytest.mark.parametrize("name", ROTATING)
def test_a_part_runs_after_a_change_to_it_or_its_modules(checkout: Path, name: str) -> None:
    commit(checkout, *(f"Sources/{other}/{file}" for other in ROTATING if other != name for file in "ab"))
    for file in (f"Sources/{name}/a", f"{name}/new"):
        commit(checkout, file)
        assert chosen(checkout) == name


@pytest.mark.parametrize("name", ROTATING)
def test_the_most_changed_part_of_a_long_push_with_merges_runs(checkout: Path, name: str) -> None:
    git(checkout, "switch", "--create", "feature")
    commit(checkout, f"{name}/a", f"Sources/{name}/a", f"Sources/{name}/b")
    git(checkout, "switch", "main")
    commit(checkout, *(f"{other}/a" for other in ROTATING if other != name))
    git(checkout, "merge", "--no-ff", "--message=merge", "feature")
    assert chosen(checkout) == name
    for _ in range(80):
        git(checkout, "commit", "--allow-empty", "--message=nothing")
    assert chosen(checkout) == name


def test_a_checkout_without_history_still_gets_a_choice(checkout: Path, tmp_path: Path) -> None:
    commit(checkout, "README.md")
    git(tmp_path, "clone", "--depth=1", checkout.as_uri(), "shallow")
    assert chosen(tmp_path / "shallow") == chosen(checkout)
    shutil.rmtree(checkout / ".git")
    assert chosen(checkout) == ROTATING[0]


def test_some_files_of_a_folder_can_be_a_part_of_their_own(checkout: Path) -> None:
    with open(checkout / "Tests/rotation.txt", "a") as table:
        table.write("archive/test_restore* 300 Sources/archive/b\n")
    commit(checkout, "archive/test_upload.py", "archive/test_restore.py", "archive/test_restore_losses.py")
    for changed, omitted in {
        "archive/test_upload.py": {"archive/test_restore.py", "archive/test_restore_losses.py", "groups", "mirror"},
        "archive/test_restore.py": {"archive/test_upload.py", "groups", "mirror"},
        "groups/a": {"archive", "mirror"},
    }.items():
        commit(checkout, changed)
        assert sorted(left_out(checkout).split()) == sorted(omitted)


def test_a_module_that_has_moved_is_an_error(checkout: Path) -> None:
    git(checkout, "mv", "Sources/mirror", "Sources/links")
    assert "do not exist: Sources/mirror" in left_out(checkout, status=1)


def test_a_part_that_can_never_fit_is_an_error(checkout: Path) -> None:
    (checkout / "Tests/rotation.txt").write_text(ROTATION.replace("mirror 300", "mirror 900"))
    assert "could never run beside those that always do: mirror" in left_out(checkout, status=1)


def test_the_parts_that_guard_data_and_groups_always_run_and_have_client_tests_of_every_kind() -> None:
    """A step without tests fails."""
    always = [line.split()[0] for line in (ROOT / "Tests/rotation.txt").read_text().splitlines() if line.endswith(" always")]
    guards = {f"Tests/Clients/{name}" for name in ("replication", "upgrades", "filesystems", "groups", "routine")} | {"scripts/suites/behaviour"}
    assert guards <= set(always) - set(left_out(ROOT).split())
    code = "".join(file.read_text() for part in always for file in (ROOT / part).glob("test_*.py"))
    assert [kind for kind in KINDS if f"pytest.mark.{kind}" not in code] == []

"""scripts/suites/release and scripts/prepare/released, in a small repository whose builds and tests are stand-ins."""

import os
import shutil
from pathlib import Path

import pytest

from harness import released
from harness.node import ROOT
from harness.roots import run

pytestmark = pytest.mark.computes

STAND_INS = ("scripts/test", "scripts/mutants", "scripts/build-example", "bin/swift")
COMMANDS = ("test --all", "mutants", "swift build", "swift test", "build-example")


def write_script(path: Path, body: str) -> None:
    path.parent.mkdir(exist_ok=True)
    path.write_text(f"#!/bin/sh\n{body}\n")
    path.chmod(0o755)


def commit(checkout: Path) -> str:
    run("git", "-C", checkout, "add", ".")
    run("git", "-C", checkout, "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--message=change")
    return run("git", "-C", checkout, "rev-parse", "HEAD")


@pytest.fixture
def checkout(tmp_path: Path) -> Path:
    path = tmp_path / "a checkout"
    shutil.copytree(ROOT / "scripts", path / "scripts")
    shutil.copy(ROOT / ".gitignore", path)
    for name in STAND_INS:
        # Each fails after a count without failures, if FAILING names it.
        write_script(path / name, 'set -- "${0##*/}" "$@"; echo "ran $* in $PWD"; echo "1 passed, 0 failed"; [ "$*" != "$FAILING" ]')
    run("git", "init", path)
    commit(path)
    return path


def check_release(checkout: Path, failing: str, *parts: str, status: int) -> list[str]:
    environment = [f"PATH={checkout}/bin:{os.environ['PATH']}", f"FAILING={failing}"]
    return run("env", *environment, checkout / "scripts/suites/release", *parts, status=status).splitlines()


def test_a_release_passes_every_test_the_mutants_and_the_plain_build_of_a_fresh_clone(checkout: Path) -> None:
    lines = check_release(checkout, "", status=0)
    places = dict(line.removeprefix("ran ").split(" in ", 1) for line in lines if line.startswith("ran "))
    assert tuple(places) == COMMANDS and lines[-1] == "5 passed, 0 failed"
    assert places["swift build"] == places["swift test"] != str(checkout) and not Path(places["swift build"]).exists()


def test_a_release_passes_all_fault_pairs(checkout: Path) -> None:
    write_script(checkout / "scripts/test", 'echo "pairs: $MARTLET_FAULT_PAIRS"; echo "1 passed, 0 failed"')
    commit(checkout)
    assert "pairs: all" in check_release(checkout, "", "tests", status=0)


@pytest.mark.parametrize("failing", COMMANDS)
def test_a_release_fails_with_any_of_its_steps(checkout: Path, failing: str) -> None:
    assert check_release(checkout, failing, status=1)[-1] == "5 passed, 1 failed"


def test_a_check_of_some_parts_says_that_it_is_not_the_whole_release(checkout: Path) -> None:
    lines = check_release(checkout, "test --all", "mutants", "example", status=0)
    assert lines[-3].endswith("for these parts only: mutants example.") and lines[-1] == "2 passed, 0 failed"
    assert "usage: " in check_release(checkout, "", "mutant", status=1)[0]


def test_a_release_is_checked_only_as_committed(checkout: Path) -> None:
    (checkout / "forgotten").touch()
    [line] = check_release(checkout, "", status=1)
    assert "differs from its commit" in line


def test_the_tests_run_the_program_that_was_built_from_the_last_releases_commit(checkout: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    write_script(checkout / "scripts/build", 'cd "$(dirname "$0")/.." && mkdir -p .build/bin && cp program .build/bin/martlet')
    for release in released.RELEASES[-2:]:
        write_script(checkout / "program", f"echo {release.name}")
        released_commit, folder = commit(checkout), checkout / release.folder.relative_to(ROOT)
        folder.mkdir(parents=True)
        (folder / "commit").write_text(released_commit)
    write_script(checkout / "program", "echo new")
    commit(checkout)

    assert "usage: " in run(checkout / "scripts/prepare/released", released.RELEASES[-2].name, status=1)
    shallow = checkout.with_name("shallow")
    run("git", "clone", "--depth=1", checkout.as_uri(), shallow)
    assert "run git fetch --unshallow" in run(shallow / "scripts/prepare/released", status=1)
    run("git", "-C", shallow, "fetch", "--unshallow")
    run(shallow / "scripts/prepare/released")
    monkeypatch.setattr(released, "BUILT", shallow / released.BUILT.relative_to(ROOT))
    assert run(released.unpack_last_program(checkout.parent)) == f"{released.LAST.name}\n"

"""The cache of third-party builds: a missing or damaged entry costs time, and never changes a result."""

import os
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from harness.node import ROOT

pytestmark = pytest.mark.sleeps

FILL = """mkdir "$1/lib"; echo code >"$1/lib/a.o"; ln -s lib "$1/link" """


def start(folder: Path, fill: str = FILL, name: str = "third-party-1") -> subprocess.Popen[str]:
    """Asks for an entry. Each build adds a line to the file `builds`."""
    script = f"""source "$0/scripts/lib/common.sh"; source "$0/scripts/lib/cache.sh"
        fill() {{ echo built >>builds; {fill}; }}
        cached_directory {name} fill"""
    environment = {**os.environ, "MARTLET_CACHE": str(folder / "the cache")}
    return subprocess.Popen(["bash", "-c", script, ROOT], cwd=folder, env=environment, stdout=subprocess.PIPE, text=True)


def entry_of(process: subprocess.Popen[str]) -> Path:
    output = process.communicate(timeout=60)[0]
    assert process.returncode == 0
    return Path(output.removesuffix("\n"))


def builds(folder: Path) -> int:
    return len((folder / "builds").read_text().splitlines())


def change_one_byte(entry: Path) -> None:
    """As a failing disk would: the size and the time stay."""
    file = entry / "lib/a.o"
    before = file.stat()
    file.write_text("cone\n")
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))


DAMAGE: dict[str, Callable[[Path], object]] = {
    "a changed byte": change_one_byte,
    "a missing file": lambda entry: (entry / "lib/a.o").unlink(),
    "an added file": lambda entry: (entry / "lib/b.o").touch(),
    "a missing link": lambda entry: (entry / "link").unlink(),
    "no directory": shutil.rmtree,
    "empty checksums": lambda entry: entry.with_suffix(".checksums").write_text(""),
    "no cache": lambda entry: shutil.rmtree(entry.parent),
}


@pytest.mark.parametrize("damage", DAMAGE)
def test_a_damaged_entry_is_built_again(tmp_path: Path, damage: str) -> None:
    entry = entry_of(start(tmp_path))
    assert entry_of(start(tmp_path)) == entry and builds(tmp_path) == 1
    DAMAGE[damage](entry)
    assert entry_of(start(tmp_path)) == entry and builds(tmp_path) == 2
    assert [(file.name, file.read_text()) for file in (entry / "link").iterdir()] == [("a.o", "code\n")]


def test_a_failed_build_is_reported_and_never_used(tmp_path: Path) -> None:
    failing = start(tmp_path, 'touch "$1/half"; false; true')
    assert failing.communicate(timeout=60)[0] == "" and failing.returncode != 0
    assert not (entry_of(start(tmp_path)) / "half").exists()


def test_concurrent_builds_share_one_entry(tmp_path: Path) -> None:
    processes = [start(tmp_path, f"sleep 1; {FILL}") for _ in range(3)]
    assert len({entry_of(process) for process in processes}) == 1 and builds(tmp_path) == 1


def test_only_entries_unused_for_a_month_are_deleted(tmp_path: Path) -> None:
    unused, recent, wanted = (entry_of(start(tmp_path, name=f"third-party-{number}")) for number in range(3))
    for entry, days in ((unused, 40), (recent, 20), (wanted, 40)):
        os.utime(entry.with_suffix(".lock"), (time.time() - days * 86400,) * 2)
    entry_of(start(tmp_path, name=wanted.name))
    assert [entry.exists() for entry in (unused, recent, wanted)] == [False, True, True] and builds(tmp_path) == 3

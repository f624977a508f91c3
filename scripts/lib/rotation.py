"""Prints the parts of Tests/rotation.txt that a CI run leaves out.

    rotation.py SECONDS [CHECKOUT]      SECONDS: how long the run has taken so far

The parts whose turn has come always run. The changed ones follow while the run stays under an hour, and then the others while it stays under 45 minutes.
"""

import dataclasses
import pathlib
import subprocess
import sys

DAY = 86_400
RECENT = 4 * 3600
"""A fresh clone does not say which commits are new. Those from this many seconds before its last one count as new."""

# Both leave room for wrong estimates.
LIMIT_WITH_CHANGED_PARTS = 55 * 60
LIMIT = 42 * 60


@dataclasses.dataclass(frozen=True)
class Part:
    name: str
    turn: int
    seconds: int
    paths: list[str]
    """Its own files, and what it tests."""


def read_parts(root: pathlib.Path) -> list[Part]:
    lines = (root / "Tests/rotation.txt").read_text().splitlines()
    rows = [line.split() for line in lines if line.strip() and not line.startswith("#")]
    parts = [Part(name, int(turn), int(seconds), [name, *paths]) for name, turn, seconds, *paths in rows]
    if missing := [path for part in parts for path in part.paths if not (root / path).exists()]:
        sys.exit(f"rotation.txt names paths that do not exist: {', '.join(missing)}")
    return parts


def git(root: pathlib.Path, *arguments: str) -> str:
    return subprocess.run(["git", "-C", root, *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def changed_parts(root: pathlib.Path, parts: list[Part], time: int) -> list[Part]:
    base = git(root, "rev-list", "-1", "--first-parent", f"--before=@{time - RECENT}", "HEAD")
    if not base:
        return parts  # A shallow clone: anything may have changed.
    return [part for part in parts if git(root, "diff", "--name-only", base, "--", *part.paths)]


def left_out(root: pathlib.Path, seconds: int) -> list[str]:
    parts = read_parts(root)
    time = int(git(root, "log", "-1", "--format=%ct"))
    turns = 1 + max(part.turn for part in parts)
    today = time // DAY % turns
    seconds += sum(part.seconds for part in parts if part.turn == today)
    # The parts whose turn is next have waited longest.
    waiting = sorted((part for part in parts if part.turn != today), key=lambda part: (part.turn - today) % turns)
    for candidates, limit in ((changed_parts(root, waiting, time), LIMIT_WITH_CHANGED_PARTS), (waiting, LIMIT)):
        for part in list(candidates):
            if seconds + part.seconds <= limit:
                seconds += part.seconds
                waiting.remove(part)
    return [part.name for part in waiting]


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3) or not sys.argv[1].isdecimal():
        sys.exit("usage: rotation.py SECONDS [CHECKOUT], where SECONDS is a whole number")
    print(*left_out(pathlib.Path(sys.argv[2]) if sys.argv[2:] else pathlib.Path(__file__).resolve().parents[2], int(sys.argv[1])))

"""Prints the folders of Tests/Clients that a CI run leaves out: those of rotation.txt that have neither changed nor their turn.

    rotation.py [CHECKOUT]

The result depends only on the checkout, so a failed run can be repeated.
"""

import dataclasses
import pathlib
import subprocess
import sys

DAY = 86_400
RECENT = 4 * 3600
"""A fresh clone does not say which commits are new. Those from this many seconds before its last one count as new."""


@dataclasses.dataclass(frozen=True)
class Folder:
    name: str
    turn: int
    paths: list[str]
    """What it tests, besides itself."""


def read_folders(root: pathlib.Path) -> list[Folder]:
    lines = (root / "Tests/Clients/rotation.txt").read_text().splitlines()
    rows = [line.split() for line in lines if line.strip() and not line.startswith("#")]
    folders = [Folder(name, int(turn), [f"Tests/Clients/{name}", *paths]) for name, turn, *paths in rows]
    if missing := [path for folder in folders for path in folder.paths if not (root / path).exists()]:
        sys.exit(f"rotation.txt names paths that do not exist: {', '.join(missing)}")
    return folders


def git(root: pathlib.Path, *arguments: str) -> str:
    return subprocess.run(["git", "-C", root, *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def left_out(root: pathlib.Path) -> list[str]:
    folders = read_folders(root)
    time = int(git(root, "log", "-1", "--format=%ct"))
    base = git(root, "rev-list", "-1", "--first-parent", f"--before=@{time - RECENT}", "HEAD")
    if not base:
        return []  # A shallow clone: anything may have changed.
    turn = time // DAY % (1 + max(folder.turn for folder in folders))
    return [folder.name for folder in folders if folder.turn != turn and not git(root, "diff", "--name-only", base, "--", *folder.paths)]


if __name__ == "__main__":
    print(*left_out(pathlib.Path(sys.argv[1]) if sys.argv[1:] else pathlib.Path(__file__).resolve().parents[2]))

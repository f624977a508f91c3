"""Prints the folders and files that CI leaves out for the checked-out commit. Tests/rotation.txt divides them into parts.

    rotation.py [CHECKOUT]

The parts marked `always` run. The others fill the rest of the budget in this order, and a part that does not fit is passed over:

1. those that the last commit changed. For a merge, that is everything that it brought in;
2. those that the commits before it changed;
3. the unchanged ones, starting at a part that the commit's hash selects.

Within 1 and 2, the part with the largest share of changed files comes first. A shallow clone has no history to compare, so all its parts count as unchanged.
"""

import dataclasses
import pathlib
import subprocess
import sys
from collections.abc import Iterable

BUDGET_SECONDS = 23 * 60
"""What remains of 70 minutes on two slow cores, after the builds, scripts/test and the slow Swift tests (about 46), and 1 to spare."""

RECENT_COMMITS = 100
"""A fresh clone does not say which commits are new. A push of this many, with all its merged branches, is covered."""
HALF_LIFE_COMMITS = 40
"""A change counts half after this many further commits, because an earlier run has probably seen it."""


@dataclasses.dataclass(frozen=True)
class Part:
    name: str
    seconds: int
    always_runs: bool
    tests: tuple[str, ...]
    """The folder or the files that it runs."""
    tested: tuple[str, ...]


def read_parts(root: pathlib.Path) -> list[Part]:
    lines = (root / "Tests/rotation.txt").read_text().splitlines()
    rows = [line.split() for line in lines if line.strip() and not line.startswith("#")]

    def matches(pattern: str) -> list[str]:
        return sorted(str(path.relative_to(root)) for path in root.glob(pattern))

    if missing := [path for name, _, *paths in rows for path in (name, *paths) if path != "always" and not matches(path)]:
        sys.exit(f"rotation.txt names paths that do not exist: {', '.join(missing)}")

    def tests(name: str) -> tuple[str, ...]:
        split_off = {file for other, *_ in rows if other.startswith(f"{name}/") for file in matches(other)}
        return tuple(file for file in matches(f"{name}/test_*.py" if split_off else name) if file not in split_off)

    return [Part(name, int(seconds), paths == ["always"], tests(name), tuple(paths)) for name, seconds, *paths in rows]


def git(root: pathlib.Path, *arguments: str) -> str:
    return subprocess.run(["git", "-C", root, *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


def changed_files(root: pathlib.Path, *selection: str) -> dict[str, float]:
    """The files that the commits selected by these options of `git log` changed, each with the weight of its latest change."""
    log = git(root, "log", *selection, "--no-renames", "--name-only", "--format=%x00")
    weights: dict[str, float] = {}
    for age, files in enumerate(log.split("\0")[1:]):
        for file in files.splitlines():
            weights.setdefault(file, 0.5 ** (age / HALF_LIFE_COMMITS))
    return weights


def changed_share(part: Part, files: list[str], weights: dict[str, float]) -> float:
    """A share, because a count would always favour the parts that test the most code."""

    def own(candidates: Iterable[str]) -> list[str]:
        return [file for file in candidates if f"{file}/".startswith(tuple(f"{path}/" for path in part.tests + part.tested))]

    return sum(weights[file] for file in own(weights)) / max(1, len(own(files)))


def by_priority(root: pathlib.Path, parts: list[Part]) -> list[Part]:
    if not (root / ".git").exists():
        return parts
    start = int(git(root, "rev-parse", "HEAD"), 16) % len(parts)
    rotated = parts[start:] + parts[:start]
    if git(root, "rev-parse", "--is-shallow-repository") == "true":
        return rotated
    files = git(root, "ls-tree", "-r", "--name-only", "HEAD").splitlines()
    last = changed_files(root, "-1", "--diff-merges=first-parent")
    recent = changed_files(root, f"-{RECENT_COMMITS}", "--no-merges")
    # The sort is stable, so the unchanged parts stay rotated.
    return sorted(rotated, key=lambda part: (-changed_share(part, files, last), -changed_share(part, files, recent)))


def left_out(root: pathlib.Path) -> list[str]:
    parts = read_parts(root)
    seconds = sum(part.seconds for part in parts if part.always_runs)
    others = [part for part in parts if not part.always_runs]
    if too_long := [part.name for part in others if seconds + part.seconds > BUDGET_SECONDS]:
        sys.exit(f"these parts of rotation.txt could never run beside those that always do: {', '.join(too_long)}")
    omitted = []
    for part in by_priority(root, others):
        if seconds + part.seconds <= BUDGET_SECONDS:
            seconds += part.seconds
        else:
            omitted.append(part)
    paths = []
    for part in omitted:
        # A folder stands for all its files if none of its parts runs.
        folder = part.name if (root / part.name).is_dir() else part.name.rpartition("/")[0]
        siblings = [other for other in parts if f"{other.name}/".startswith(f"{folder}/")]
        is_whole = any(other.name == folder for other in siblings) and all(other in omitted for other in siblings)
        paths += [folder] if is_whole else part.tests
    return list(dict.fromkeys(paths))


if __name__ == "__main__":
    if len(sys.argv) > 2:
        sys.exit("usage: rotation.py [CHECKOUT]")
    print(*left_out(pathlib.Path(sys.argv[1]) if sys.argv[1:] else pathlib.Path(__file__).resolve().parents[2]))

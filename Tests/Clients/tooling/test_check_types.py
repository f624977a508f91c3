"""scripts/checks/types finds types with one name, and tuples that hide statements."""

import pathlib
import shutil
import subprocess

import pytest

from harness.node import ROOT

pytestmark = pytest.mark.computes


def check(directory: pathlib.Path, files: dict[str, str]) -> tuple[int, str]:
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    (directory / "scripts/checks").mkdir(parents=True, exist_ok=True)
    done = subprocess.run([shutil.copy(ROOT / "scripts/checks/types", directory / "scripts/checks")], capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout


@pytest.mark.parametrize(
    ("statement", "is_refused"),
    [
        ("(a, b) = (first(1, 2), 3)", True),
        ("var (a, b): (Int, Int) = (1, 2)", True),
        ("send(.with { ($0.name, $0.value) = (name, value) })", True),
        ("case .some(let c): (a, b) = (\n        a + 1, c\n    )", True),
        ("(a, b) = (b, a)", False),
        ("(all[i], all[j]) = (all[j], all[i])", False),
        ("let (a, b) = (c + 1).quotientAndRemainder(dividingBy: 2)", False),
        ("let pair: (Int, Int) = (1, 2)", False),
        ("if case (.record, .record) = (a, b) {}", False),
        ("// (a, b) = (1, 2)", False),
    ],
)
def test_a_tuple_may_not_join_independent_assignments(tmp_path: pathlib.Path, statement: str, is_refused: bool) -> None:
    expected = (1, "Sources/A/Run.swift:2: assign one value a line\n") if is_refused else (0, "")
    assert check(tmp_path, {"Sources/A/Run.swift": f"func run() {{\n    {statement}\n}}\n"}) == expected


def test_two_types_may_share_a_name_only_if_one_is_private(tmp_path: pathlib.Path) -> None:
    first = {"Sources/A/Place.swift": "struct Place {}\n"}
    assert check(tmp_path, first | {"Sources/B/Other.swift": "private struct Place {}\n"}) == (0, "")
    assert check(tmp_path, first | {"Sources/B/Other.swift": "extension Place {}\n"}) == (0, "")
    status, output = check(tmp_path, first | {"Sources/B/Other.swift": "enum Place {}\n"})
    assert status == 1 and "two types are named Place" in output

"""scripts/checks/types measures a type across its extensions."""

import pathlib
import shutil
import subprocess

import pytest

from harness.node import ROOT

pytestmark = pytest.mark.computes


def declaration(header: str, statements: int) -> str:
    return f"{header} {{\n" + "    var field = 0\n" * (statements - 1) + "}\n"


def check(directory: pathlib.Path, files: dict[str, str], ceilings: str = "") -> tuple[int, str]:
    for name, text in {**files, "Tests/type-ceilings.txt": ceilings}.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    (directory / "scripts/checks").mkdir(parents=True, exist_ok=True)
    done = subprocess.run([shutil.copy(ROOT / "scripts/checks/types", directory / "scripts/checks")], capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout


def test_extensions_in_other_modules_count_and_a_ceiling_only_falls(tmp_path: pathlib.Path) -> None:
    files = {"Sources/A/Core.swift": declaration("package final class Core", 350), "Sources/B/Core+More.swift": declaration("extension Core", 300)}
    assert check(tmp_path, files) == (1, "Core has 650 statements in 2 files, and may have 400: move a job to a new type\n")
    assert check(tmp_path, files, "Core 650\n") == (0, "")
    assert check(tmp_path, files, "Core 700\n") == (1, "Core has 650 statements: lower its ceiling from 700\n")


@pytest.mark.parametrize(
    "two_statements",
    [
        "    a = first(1, 2)\n    b = 3\n",
        "    (a, b) = (first(1, 2), 3)\n",
        "    // The reason.\n    a = first(\n        1,\n        2\n    )\n\n    b =\n        3\n",
    ],
)
def test_squeezing_code_does_not_shrink_a_type(tmp_path: pathlib.Path, two_statements: str) -> None:
    status, output = check(tmp_path, {"Sources/A/Core.swift": "struct Core {\n" + two_statements * 200 + "}\n"})
    assert status == 1 and output.startswith("Core has 401 statements")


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
    status, output = check(tmp_path, first | {"Sources/B/Other.swift": "enum Place {}\n"})
    assert status == 1 and "two types are named Place" in output

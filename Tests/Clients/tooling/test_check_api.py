"""The check behind scripts/checks/api, on a tiny library: breaking changes fail, and additions pass."""

import pathlib
import shutil
import subprocess
import sys

import pytest

from harness.node import ROOT
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes

SOURCES = {
    "Base": """
        public struct Code { public var raw: Int }
        public struct Exported {}
        public struct Unrelated { public var unused: Int }
        public protocol Request { func encode() }
        public struct Ping: Request { public var token: Int; public func encode() {} }
    """,
    "Library": """
        @_exported public import struct Base.Exported
        public import Base
        public struct Client: Sendable {
            public var timeout: Int
            public let name: String
            public func close() {}
            public func fetch(from offset: Int, labels: [String] = ["a, b)", "c"]) -> Code? { nil }
            public func send(_ request: some Request) {}
            func helper() {}
        }
        public enum Start { case earliest }
        public protocol Listener { func heard() }
        extension Exported { public var extra: Int { 0 } }
    """,
}


def build(directory: pathlib.Path, module: str, source: str) -> None:
    command = ["swiftc", "-emit-module", "-enable-testing", "-module-name", module, "-I", ".", "-o", f"{module}.swiftmodule", "-"]
    subprocess.run(command, input=source, text=True, cwd=directory, check=True, timeout=DEADLINE)


def check_api(directory: pathlib.Path, *words: str) -> tuple[int, str]:
    command = [sys.executable, str(ROOT / "Tests/API/check_api.py"), "--library", "Library", "--modules", ".", *words]
    done = subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=DEADLINE)
    assert not done.stderr
    return done.returncode, done.stdout


@pytest.fixture(scope="module")
def release(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """A directory with the modules of SOURCES and their baseline."""
    directory = tmp_path_factory.mktemp("api")
    for module, source in SOURCES.items():
        build(directory, module, source)
    assert check_api(directory, "--record", "baseline.txt", "--conformers", "Base", "Request")[0] == 0
    return directory


def check_edited(release: pathlib.Path, directory: pathlib.Path, edits: dict[str, str]) -> tuple[int, str]:
    assert all(sum(source.count(old) for source in SOURCES.values()) == 1 for old in edits)
    for module, source in SOURCES.items():
        for old, new in edits.items():
            source = source.replace(old, new)
        build(directory, module, source)
    return check_api(directory, "--baseline", str(release / "baseline.txt"))


def test_additions_and_changes_that_callers_cannot_see_pass(release: pathlib.Path, tmp_path: pathlib.Path) -> None:
    edits = {
        "func helper() {}": "public func added() {}",
        "from offset: Int,": "from position: Int = 0,",
        "public let name": "public var name",
        "public var unused: Int": "",
        "func heard() }": "func heard(); func left() }\nextension Listener { public func left() {} }\npublic enum Added { case one }",
    }
    status, output = check_edited(release, tmp_path, edits)
    assert status == 0 and output.startswith("passed: "), output


def test_each_breaking_change_is_reported(release: pathlib.Path, tmp_path: pathlib.Path) -> None:
    gone = "removed or changed:"
    changes = [
        ("public func close() {}", "", f"Library.Client: {gone} func close()"),
        ("public var extra", "public var renamed", f"Library.Exported: {gone} var extra: Int {{ get }}"),
        ("name: String", "name: Substring", f"Library.Client: {gone} var name: String {{ get }}"),
        ("public var timeout", "public let timeout", f"Library.Client: {gone} var timeout: Int"),
        (' = ["a, b)", "c"]', "", f"Library.Client: {gone} func fetch(from: Int, labels: [String] = default) -> Code?"),
        ("Client: Sendable", "Client", f"Library.Client: {gone} conforms to Sendable"),
        ("@_exported public import struct Base.Exported", "", f"Library: {gone} re-exports Base.Exported"),
        ("public var raw", "var raw", f"Base.Code: {gone} var raw: Int"),
        ("token: Int", "token: Int32", f"Base.Ping: {gone} var token: Int"),
        ("case earliest", "case earliest, latest", "Library.Start: new enum case, which breaks exhaustive switches: case latest"),
        ("func heard()", "func heard(); func left()", "Library.Listener: new protocol requirement without a default implementation: func left()"),
    ]
    status, output = check_edited(release, tmp_path, {old: new for old, new, _ in changes})
    *reported, verdict = output.splitlines()
    assert sorted(reported) == sorted(f"baseline.txt: {message}" for _, _, message in changes)
    assert status == 1 and verdict.startswith("FAILED: ")


@pytest.mark.parametrize("damaged", ["Library.swiftmodule", "Base.swiftmodule", "baseline.txt"])
def test_an_empty_module_or_baseline_fails(release: pathlib.Path, tmp_path: pathlib.Path, damaged: str) -> None:
    shutil.copytree(release, tmp_path, dirs_exist_ok=True)
    (tmp_path / damaged).write_bytes(b"")
    status, output = check_api(tmp_path, "--baseline", "baseline.txt")
    assert status == 1 and output.splitlines()[-1].startswith("FAILED: "), output

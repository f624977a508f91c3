"""scripts/test-module and scripts/third-party, on a package so small that its cache is filled in seconds."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from harness.node import ROOT

pytestmark = pytest.mark.computes(seconds=60)

MANIFEST = """// swift-tools-version: 6.2
import PackageDescription
let package = Package(
    name: "small", dependencies: [.package(url: "https://github.com/apple/swift-atomics", from: "1.3.0")],
    targets: [
        .target(name: "Counter", dependencies: [.product(name: "Atomics", package: "swift-atomics")]),
        .testTarget(name: "CounterTests", dependencies: ["Counter"]), .testTarget(name: "OtherTests"),
    ])
"""

FILES = {
    "Sources/Counter/Counter.swift": "import Atomics\nfunc next() -> Int { ManagedAtomic(1).wrappingIncrementThenLoad(ordering: .relaxed) }\n",
    "Tests/CounterTests/CounterTests.swift": "import Testing\n@testable import Counter\n@Test func counts() { #expect(next() == 2) }\n",
    "Tests/OtherTests/OtherTests.swift": "import Atomics\nthis does not compile\n",
}


def test_one_module_is_tested_against_the_cached_packages(tmp_path: Path) -> None:
    checkout = tmp_path / "a checkout"
    shutil.copytree(ROOT / "scripts", checkout / "scripts")
    switches = "".join((ROOT / "Package.swift").read_text().partition("// The scripts choose parts")[1:])
    for name, text in {"Package.swift": MANIFEST + switches, **FILES}.items():
        (checkout / name).parent.mkdir(parents=True, exist_ok=True)
        (checkout / name).write_text(text)

    def script(name: str, *arguments: str, status: int) -> str:
        environment = {**os.environ, "MARTLET_CACHE": str(tmp_path / "a cache")}
        done = subprocess.run([checkout / "scripts" / name, *arguments], env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert done.returncode == status, done.stdout
        return done.stdout

    assert "compiling the third-party packages" in script("test-module", "Counter", status=0)
    assert "no test ran" in script("test-module", "Counter", "--filter", "NoSuchTest", status=1)
    assert "one of: Counter Other" in script("test-module", "Countr", status=1)
    assert script("check-imports", status=1) == "Tests/OtherTests/OtherTests.swift imports Atomics, on which OtherTests does not depend\n"

    source = checkout / "Sources/Counter/Counter.swift"
    source.write_text(source.read_text().replace("ManagedAtomic(1)", "ManagedAtomic(41)"))
    output = script("test-module", "Counter", status=1)
    assert "Expectation failed" in output and "42" in output and "compiling the third-party packages" not in output

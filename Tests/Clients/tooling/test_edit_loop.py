"""scripts/test-module and scripts/prepare/third-party, on a package so small that its cache is filled in seconds."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from harness.node import ROOT
from harness.roots import run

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

SWITCHES = "".join((ROOT / "Package.swift").read_text().partition("// The scripts choose parts")[1:])

FILES = {
    "packaging/swift-packages.txt": "https://github.com/apple/swift-atomics 1.3.0\n",
    "Sources/Counter/Counter.swift": "import Atomics\nfunc next() -> Int { ManagedAtomic(1).wrappingIncrementThenLoad(ordering: .relaxed) }\n",
    "Tests/CounterTests/CounterTests.swift": "import Testing\n@testable import Counter\n@Test func counts() { #expect(next() == 2) }\n",
    "Tests/OtherTests/OtherTests.swift": "import Atomics\nthis does not compile\n",
}


def test_one_module_is_tested_against_the_cached_packages(tmp_path: Path) -> None:
    checkout = tmp_path / "a checkout"
    shutil.copytree(ROOT / "scripts", checkout / "scripts")
    for name, text in {"Package.swift": MANIFEST + SWITCHES, **FILES}.items():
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
    assert script("checks/imports", status=1) == "Tests/OtherTests/OtherTests.swift imports Atomics, on which OtherTests does not depend\n"

    source = checkout / "Sources/Counter/Counter.swift"
    source.write_text(source.read_text().replace("ManagedAtomic(1)", "ManagedAtomic(41)"))
    output = script("test-module", "Counter", status=1)
    assert "Expectation failed" in output and "42" in output and "compiling the third-party packages" not in output


def test_the_pinned_version_is_built_although_a_newer_one_exists(tmp_path: Path) -> None:
    library, checkout = tmp_path / "swift-atomics", tmp_path / "checkout"
    (library / "Sources/Atomics").mkdir(parents=True)
    (library / "Package.swift").write_text(
        "// swift-tools-version: 6.2\nimport PackageDescription\n"
        'let package = Package(name: "atomics", products: [.library(name: "Atomics", targets: ["Atomics"])], targets: [.target(name: "Atomics")])\n'
    )
    git = ["git", "-C", library, "-c", "user.name=Test", "-c", "user.email=test@example.com"]
    run(*git, "init")
    for version in ("1.2.0", "1.3.0", "1.4.0"):
        # The build ends here, and shows which version it has.
        (library / "Sources/Atomics/Version.swift").write_text(f'#error("this is {version}")\n')
        for command in (["add", "."], ["commit", "-m", version], ["tag", version]):
            run(*git, *command)
    shutil.copytree(ROOT / "scripts", checkout / "scripts")
    (checkout / "Package.swift").write_text(MANIFEST.replace("https://github.com/apple/swift-atomics", library.as_uri()) + SWITCHES)
    (checkout / "packaging").mkdir()
    for pin, expected in [("1.2.0", "does not list"), ("1.3.0", "this is 1.3.0")]:
        (checkout / "packaging/swift-packages.txt").write_text(f"{library.as_uri()} {pin}\n")
        assert expected in run("env", f"MARTLET_CACHE={tmp_path}/cache", checkout / "scripts/prepare/third-party", status=1)

"""The traits `.slow` and `.realTime`, and the steps that run the Swift tests, on a package that compiles in seconds."""

import shutil
from pathlib import Path

import pytest

from harness.node import ROOT
from harness.roots import run

pytestmark = pytest.mark.computes(seconds=40)

MANIFEST = """// swift-tools-version: 6.2
import PackageDescription
let package = Package(
    name: "martlet",
    targets: [.target(name: "TestTraits", path: "Tests/TestTraits"), .testTarget(name: "SmallTests", dependencies: ["TestTraits"])])
"""

TESTS = """import Foundation
import Synchronization
import TestTraits
import Testing

let started = Atomic(0)
let awaiting = Atomic(0)
let processors = ProcessInfo.processInfo.activeProcessorCount
let computingCount = 10 * processors

func awaitAlone() async throws {
    #expect(started.load(ordering: .relaxed) > computingCount - processors)
    #expect(awaiting.add(1, ordering: .relaxed).newValue == 1)
    try await Task.sleep(for: .milliseconds(50))
    awaiting.subtract(1, ordering: .relaxed)
}

struct Outer {
    struct Computing {
        @Test(arguments: 0..<computingCount) func holdsItsThread(_: Int) {
            started.add(1, ordering: .relaxed)
            let end = ContinuousClock.now + .milliseconds(200)
            while .now < end {}
        }

        @Test(.slow, arguments: [1, 2]) func slowWithArguments(number: Int) {}
    }
}

@Suite(.realTime) struct Awaiting {
    @Test(arguments: 1...3) func waits(_: Int) async throws { try await awaitAlone() }
    @Test(.realTime) func hasTheTraitTwice() async throws { try await awaitAlone() }
}

@Test(.realTime) func waitsOutsideASuite() async throws { try await awaitAlone() }
@Test(.slow) func slowOutsideASuite() {}

@Suite(.slow) struct Slow {
    @Test func inASlowSuite() {}
}

@Test(.enabled(if: getenv("SKIP") == nil)) func optional() {}
"""


def test_each_test_runs_in_one_step_and_those_that_await_run_last(tmp_path: Path) -> None:
    shutil.copytree(ROOT / "scripts/lib", tmp_path / "scripts/lib")
    shutil.copytree(ROOT / "Tests/Base/TestTraits", tmp_path / "Tests/TestTraits")
    (tmp_path / "Tests/SmallTests").mkdir()
    (tmp_path / "Tests/SmallTests/SmallTests.swift").write_text(TESTS)
    (tmp_path / "Package.swift").write_text(MANIFEST)
    run("swift", "build", "--build-system", "native", "--build-tests", "--package-path", tmp_path)
    (tmp_path / ".build/release").symlink_to("debug")

    def counts(steps: str, *variables: str) -> list[str]:
        """The passed, failed and skipped tests of each step."""
        script = f'cd "$0"; for part in common steps swift-steps; do source scripts/lib/$part.sh; done; start_run; {steps}'
        run("env", "CI=true", *variables, "bash", "-c", script, tmp_path)
        return [" ".join(line.split("\t")[1:4]) for line in (tmp_path / ".build/test-results/steps").read_text().splitlines()]

    quick = "quick_swift_steps .build/release"
    assert counts(f"{quick}; slow_swift_step", "MARTLET_SEEDS=1..2") == ["5 0 0", "3 0 0"]
    assert counts(quick, "SKIP=1") == ["4 1 1"]
    assert counts("slow_swift_step") == ["0 1 0"]

"""The build on other people's machines: a later Swift, little memory, and Git for Windows."""

import os
import shutil
from pathlib import Path

import pytest

from harness.node import ROOT
from harness.roots import run

pytestmark = pytest.mark.computes

GIB = 1 << 30
GIT = ["git", "-c", "user.name=Test", "-c", "user.email=test@example.com"]
HEAD = "// swift-tools-version: 6.2\nimport PackageDescription\n"
SWITCHES = "".join((ROOT / "Package.swift").read_text().partition("// The scripts choose parts")[1:])

# Stands in for a later Swift, whose default build system is swiftbuild. The first line says what else has changed.
LATER_SWIFT = """#!/bin/bash
{change}
[ "$*" != --version ] || exec echo "Swift version 6.9"
[[ $1 != build || $* == *--build-system* ]] || set -- "$@" --build-system swiftbuild
PATH={tools}:$PATH exec swift "$@"
"""
CHANGES = {
    "nothing": "",
    "the cache cannot be built": '[[ $* != *"--product ThirdParty"* ]] || { echo >>"$0.attempts"; exit 1; }',
    "no native build system": '[[ $* != *"--build-system native"* ]] || exit 64',
}
# When it happens, what the stand-in then does, and the exit status of the script.
MISHAPS = {
    "a failed download": ('$* == *" resolve"', "exit 1", 1),
    "an interrupt that SwiftPM reports as a failure": ('$* == *"/cache/"*" resolve"', "trap '' INT; kill -INT 0; exit 1", 130),
}


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def commit(folder: Path) -> None:
    for command in (["init"], ["add", "."], ["commit", "-m", "Start"], ["tag", "1.0.0"]):
        run(*GIT, "-C", folder, *command)


def small_checkout(folder: Path) -> Path:
    """The real scripts, with a program that prints a number from its one dependency."""
    library, checkout = folder / "toy", folder / "checkout"
    manifest = 'let package = Package(name: "toy", products: [.library(name: "CToy", targets: ["CToy"])], targets: [.target(name: "CToy")])\n'
    write(library, {"Package.swift": HEAD + manifest, "Sources/CToy/include/CToy.h": "int toy(void);\n", "Sources/CToy/toy.c": "int toy(void) { return 7; }\n"})
    commit(library)
    manifest = f"""let package = Package(
        name: "martlet", dependencies: [.package(url: "{library.as_uri()}", from: "1.0.0")],
        targets: [.executableTarget(name: "small", dependencies: [.product(name: "CToy", package: "toy")])])\n"""
    write(checkout, {"Package.swift": HEAD + manifest + SWITCHES, "Sources/small/main.swift": "import CToy\nprint(toy())\n"})
    write(checkout, {"packaging/swift-packages.txt": f"{library.as_uri()} 1.0.0\n"})
    shutil.copytree(ROOT / "scripts", checkout / "scripts")
    for name in ("link-static", "resolver.c"):
        shutil.copy(ROOT / "packaging" / name, checkout / "packaging")
    return checkout


def later_swift(folder: Path, change: str) -> list[str]:
    """The start of a command that runs with the stand-in, and with a cache of its own."""
    write(folder, {"bin/swift": LATER_SWIFT.format(change=change, tools=Path(run("which", "swift").strip()).resolve().parent)})
    (folder / "bin/swift").chmod(0o755)
    return ["env", f"PATH={folder}/bin:{os.environ['PATH']}", f"MARTLET_CACHE={folder}/cache"]


@pytest.mark.computes(seconds=30)
@pytest.mark.parametrize("change", CHANGES)
def test_a_later_swift_builds_with_the_cache_or_without_it(tmp_path: Path, change: str) -> None:
    checkout = small_checkout(tmp_path)
    environment = later_swift(tmp_path, CHANGES[change])

    said = run(*environment, checkout / "scripts/swift", "build", "--product", "small")
    assert ("does not work with this toolchain" in said) == (change != "nothing")
    assert run(checkout / ".build/release/small") == "7\n"

    link = [*environment, checkout / "packaging/link-static", "small", tmp_path / "static"]
    if change == "no native build system":
        assert ".build/release/small is the same program" in run(*link, status=1)
    else:
        run(*link)
        assert run(tmp_path / "static") == "7\n"
    if change == "the cache cannot be built":
        assert (tmp_path / "bin/swift.attempts").read_text() == "\n"


@pytest.mark.computes(seconds=15)
@pytest.mark.parametrize("mishap", MISHAPS)
def test_a_mishap_does_not_turn_the_cache_off(tmp_path: Path, mishap: str) -> None:
    condition, action, status = MISHAPS[mishap]
    once = f'if [[ {condition} && ! -e $0.happened ]]; then touch "$0.happened"; {action}; fi'
    # In a process group of its own, as a terminal would start it.
    prepare = ["setsid", "--wait", "env", "--default-signal=INT", *later_swift(tmp_path, once), small_checkout(tmp_path) / "scripts/prepare/third-party"]
    run(*prepare, status=status)
    assert Path(run(*prepare).splitlines()[-1], "libThirdParty.a").exists()


@pytest.mark.computes(seconds=15)
def test_a_checkout_downloads_nothing_if_the_cache_is_filled(tmp_path: Path) -> None:
    first = small_checkout(tmp_path)
    second = shutil.copytree(first, tmp_path / "another checkout")
    environment = ["env", f"MARTLET_CACHE={tmp_path}/cache"]
    entry = run(*environment, first / "scripts/prepare/third-party").splitlines()[-1]
    offline = 'swift() { [[ $* != *" resolve" ]] && command swift "$@"; }; export -f swift; "$0"'
    assert run(*environment, "bash", "-c", offline, second / "scripts/prepare/third-party") == f"{entry}\n"


@pytest.mark.parametrize(
    ("groups", "limits", "expected"),
    [
        ("0::/", {"memory.max": "max"}, []),
        ("0::/", {"memory.max": 4 * GIB}, ["--jobs", "2"]),
        ("0::/", {"memory.max": "max", "memory.high": 4 * GIB}, ["--jobs", "2"]),
        ("0::/", {"memory.max": GIB}, ["--jobs", "1"]),
        ("0::/user/shell", {"user/memory.max": 6 * GIB, "user/shell/memory.max": 12 * GIB}, ["--jobs", "3"]),
        ("5:cpu:/other\n4:memory:/docker/1f0c", {"memory/memory.limit_in_bytes": 8 * GIB}, ["--jobs", "4"]),
        ("4:memory:/", {"memory/memory.limit_in_bytes": (1 << 63) - 4096}, []),
    ],
)
def test_eight_processors_get_only_as_many_jobs_as_fit_into_memory(tmp_path: Path, groups: str, limits: dict[str, object], expected: list[str]) -> None:
    write(tmp_path, {"proc/meminfo": "MemTotal:       16374584 kB\nMemFree:          100000 kB\n", "proc/self/cgroup": f"{groups}\n"})
    write(tmp_path / "sys/fs/cgroup", {name: f"{limit}\n" for name, limit in limits.items()})
    script = 'source "$0/scripts/lib/common.sh"; source "$0/scripts/lib/swiftpm.sh"; job_options "$(memory_bytes "$1")" 8'
    assert run("bash", "-c", script, ROOT, tmp_path).split() == expected


def test_the_scripts_start_in_a_clone_of_git_for_windows(tmp_path: Path) -> None:
    shutil.copytree(ROOT / "scripts", tmp_path / "origin/scripts")
    shutil.copy(ROOT / ".gitattributes", tmp_path / "origin")
    commit(tmp_path / "origin")
    run("git", "clone", "-c", "core.autocrlf=true", tmp_path / "origin", tmp_path / "clone")
    run(tmp_path / "clone/scripts/certs", tmp_path / "tls")
    assert (tmp_path / "tls/ca.pem").exists()

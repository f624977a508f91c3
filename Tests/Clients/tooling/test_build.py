"""What makes the first build shorter changes no code, and nobody runs the unoptimised program without being told."""

import json
import shutil
from pathlib import Path

import pytest

from harness.node import ROOT, binary
from harness.roots import run

pytestmark = pytest.mark.computes


@pytest.fixture(scope="module")
def boringssl() -> Path:
    return Path(run(ROOT / "scripts/prepare/third-party").splitlines()[-1]) / ".build/checkouts/swift-nio-ssl/Sources/CNIOBoringSSL"


@pytest.mark.parametrize("source", ["crypto/asn1/a_bool.cc", "crypto/rand/urandom.cc", "ssl/ssl_stat.cc"])
def test_the_precompiled_header_changes_neither_code_nor_symbols(tmp_path: Path, boringssl: Path, source: str) -> None:
    folder = tmp_path / "CNIOBoringSSL.build"
    folder.mkdir()
    arguments = ["-O2", "-std=c++17", "-D_GNU_SOURCE", "-I", boringssl / "include", "-c", boringssl / source, "-o", folder / "object.o"]

    def code(*compiler: str | Path) -> str:
        run(*compiler, *arguments)
        return run("objdump", "--disassemble", "--reloc", folder / "object.o").partition("file format")[2]

    plain = code("clang")
    assert "CNIOBoringSSL" in plain
    assert code("env", "MARTLET_CLANG=clang", ROOT / "scripts/lib/clang") == plain
    assert len(list(folder.glob("*.pch"))) == 1


def test_quickstart_builds_quickly_until_there_is_an_optimised_build(tmp_path: Path) -> None:
    if shutil.which("martlet", path="/usr/sbin:/usr/bin"):
        pytest.skip("quickstart builds nothing where Martlet is installed")
    for folder in ("scripts", "cluster"):
        shutil.copytree(ROOT / folder, tmp_path / folder)
    # Compiling would take many minutes: each kind of build is a link to the program under test.
    (tmp_path / "scripts/build").write_text(f"""#!/bin/sh
        echo "build $1"
        [ "$1" = quick ] && into='{tmp_path}/.build/quick/release' || into='{tmp_path}/.build/bin'
        mkdir -p "$into" && ln -sf '{binary()}' "$into/martlet"
        """)

    def quickstart(*options: str) -> str:
        """In a network of its own, where the default ports are free."""
        script = """ip link set lo up; trap '"$0" --down' EXIT; "$0" "$@" """
        return run("env", "-i", "PATH=/usr/sbin:/usr/bin", "unshare", "--net", "bash", "-ec", script, tmp_path / "scripts/quickstart", *options)

    said = quickstart()
    assert "build quick\n" in said and "build martlet\n" not in said and "not optimised" in said and "\nhello\n" in said
    for said in (quickstart("--build"), quickstart()):
        assert "build martlet\n" in said and "build quick\n" not in said and "not optimised" not in said and "\nhello\n" in said


def test_a_silent_build_reports_its_progress_and_keeps_its_messages(tmp_path: Path) -> None:
    objects = [tmp_path / "a checkout" / f"{name}.swift.o" for name in "abc"]
    objects[0].parent.mkdir()
    objects[0].touch()
    inputs = json.dumps(["<link-file-list>", *map(str, objects)])
    (tmp_path / "plan").write_text(f'  "/build/martlet.product/Objects.LinkFileList":\n    tool: write-auxiliary-file\n    inputs: {inputs}\n')
    script = """source "$0/scripts/lib/common.sh"; source "$0/scripts/lib/progress.sh"; PROGRESS_INTERVAL=1
        compile() { echo '[7/9] Compiling'; printf 'error: half'; until grep -q files "$1"; do sleep 0.1; done; printf ' a line\\nlast'; return 3; }
        compile "$1/said" | report_progress compiling "$1/plan" martlet >"$1/said" """
    (tmp_path / "said").touch()
    run("bash", "-c", script, ROOT, tmp_path, status=3)
    lines = (tmp_path / "said").read_text().splitlines()
    assert "compiling: 1 of 3 files, after 0 min" in lines[0]
    assert [line for line in lines if "1 of 3 files" not in line] == ["error: half a line", "last"]


def test_the_optimised_build_is_current_until_a_source_changes(tmp_path: Path) -> None:
    shutil.copytree(ROOT / "scripts/lib", tmp_path / "scripts/lib")
    for name in ("Package.swift", "Sources/Raft/Raft.swift", "Sources/Raft/README.md", "packaging/swift-packages.txt", ".build/bin/martlet"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("first")

    def shell(command: str, status: int = 0) -> None:
        run("bash", "-c", f'source "$0/scripts/lib/common.sh"; source "$0/scripts/lib/builds.sh"; {command}', tmp_path, status=status)

    shell("is_optimised_build_current", status=1)
    shell('source_fingerprint >"$BUILT_SOURCES"')
    (tmp_path / "Sources/Raft/README.md").write_text("other")
    shell("is_optimised_build_current")
    (tmp_path / "Sources/Raft/Raft.swift").write_text("other")
    shell("is_optimised_build_current", status=1)

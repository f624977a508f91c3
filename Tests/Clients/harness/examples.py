"""The programs of docs/start/clients.md, and how to run them."""

import os
import re
import sys
from collections.abc import Callable
from pathlib import Path

from harness import jvm
from harness.node import ROOT
from harness.roots import run


def replaced(text: str, old: str, new: str) -> str:
    assert old in text, f"the example in docs/start/clients.md no longer contains {old}"
    return text.replace(old, new)


def example(language: str, secure: bool) -> str:
    """A language's program. The secure one adds the second block at the marked line, further blocks at the end, and the imports that the page names."""
    program, settings, *rest = re.findall(rf"^```{language}\n(.*?)^```", (ROOT / "docs/start/clients.md").read_text(), re.MULTILINE | re.DOTALL)
    if not secure:
        return program
    marker = "SASL settings go here.\n"
    program = replaced(program, marker, marker + settings) + "".join(rest)
    if language == "go":
        return replaced(program, "import (\n", 'import (\n"github.com/xdg-go/scram"\n')
    return program


def prepare_java(source: str, directory: Path) -> list[str]:
    (directory / "Example.java").write_text(source)
    client = jvm.command("java")
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", client[client.index("-cp") + 1], "Example.java"]


def prepare_go(source: str, directory: Path) -> list[str]:
    # Debian packages Sarama under its former import path. The build cache of scripts/prepare/clients already holds the library.
    (directory / "main.go").write_text(replaced(source, "github.com/IBM/sarama", "github.com/Shopify/sarama"))
    cache = os.environ.get("GOCACHE", ROOT / ".build/clients-go/cache")
    variables = ["GO111MODULE=off", "GOFLAGS=", "GOPATH=/usr/share/gocode", f"GOCACHE={cache}", "CGO_CFLAGS=-w"]
    run("env", *variables, "go", "build", "-o", directory / "example", directory / "main.go")
    return ["./example"]


def prepare_python(source: str, directory: Path) -> list[str]:
    (directory / "example.py").write_text(source)
    return [sys.executable, "example.py"]


PREPARE: dict[str, Callable[[str, Path], list[str]]] = {"java": prepare_java, "go": prepare_go, "python": prepare_python}
"""Each writes a program into a directory and returns the command that runs it there."""

"""The programs in docs/start/clients.md produce and consume through a real node, with and without the page's TLS and SASL settings."""

import os
import re
import select
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from confluent_kafka import Producer

from harness import jvm
from harness.certificates import Certificates
from harness.node import ROOT, Node
from harness.records import fresh
from harness.roots import run
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes

PASSWORD = "correct-horse"
PROTOCOLS = ["PLAINTEXT", "SASL_SSL"]


def replaced(text: str, old: str, new: str) -> str:
    assert old in text, f"the example in docs/start/clients.md no longer contains {old}"
    return text.replace(old, new)


def example(language: str, secure: bool) -> str:
    """A language's program. The secure one adds the second block at the marked line, further blocks at the end, and the imports that the page names."""
    program, settings, *rest = re.findall(rf"^```{language}\n(.*?)^```", (ROOT / "docs/start/clients.md").read_text(), re.MULTILINE | re.DOTALL)
    if not secure:
        return program
    marker = "TLS and SASL settings go here.\n"
    program = replaced(program, marker, marker + settings) + "".join(rest)
    if language == "go":
        return replaced(program, "import (\n", 'import (\n"crypto/tls"\n"crypto/x509"\n"os"\n"github.com/xdg-go/scram"\n')
    return f"import os\n{program}" if language == "python" else program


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


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    directory = tmp_path_factory.mktemp("snippets")
    config: dict[str, object] = {"sasl.enabled.mechanisms": "SCRAM-SHA-512", "group.initial.rebalance.delay.ms": 0}
    node = Node(directory / "node", config, Certificates(directory / "tls"))
    try:
        node.start()
        node.martlet("users", "set", "alice", stdin=f"{PASSWORD}\n")
        yield node
    finally:
        node.stop()


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.parametrize("language", PREPARE)
def test_the_example_consumes_the_record_that_it_produced(node: Node, tmp_path: Path, language: str, protocol: str) -> None:
    secure, topic = protocol == "SASL_SSL", fresh("orders")
    node.martlet("topics", "create", topic, "--partitions", "6")
    source = example(language, secure)
    for old, new in {"localhost:9092": f"localhost:{node.login_port if secure else node.port}", "orders": topic, "billing": fresh("billing")}.items():
        source = replaced(source, f'"{old}"', f'"{new}"')
    shutil.copy(node.certificates.ca, tmp_path / "ca.pem")
    command, log = PREPARE[language](source, tmp_path), tmp_path / "stderr"
    environment = os.environ | {"KAFKA_PASSWORD": PASSWORD}
    with log.open("w") as errors, subprocess.Popen(command, cwd=tmp_path, env=environment, stdout=subprocess.PIPE, stderr=errors, text=True) as process:
        try:
            assert select.select([process.stdout], [], [], 300)[0], f"no record within 300 s\n{log.read_text()}"
            assert process.stdout.readline() == "order-1: two coffees\n", log.read_text()
        finally:
            process.kill()


def test_the_python_example_prints_tombstones_and_binary_records(node: Node, tmp_path: Path) -> None:
    """The other start pages write such records to the same topic."""
    topic = fresh("orders")
    node.martlet("topics", "create", topic, "--partitions", "1")
    producer = Producer({"bootstrap.servers": node.address})
    producer.produce(topic, key=b"k1", value=None)
    producer.produce(topic, key=None, value=b"\xff")
    assert producer.flush(DEADLINE) == 0
    source = example("python", secure=False)
    for old, new in {"localhost:9092": node.address, "orders": topic, "billing": fresh("billing")}.items():
        source = replaced(source, f'"{old}"', f'"{new}"')
    environment = os.environ | {"PYTHONIOENCODING": "utf-8"}
    with subprocess.Popen(prepare_python(source, tmp_path), cwd=tmp_path, env=environment, stdout=subprocess.PIPE, encoding="utf-8") as process:
        try:
            assert [process.stdout.readline() for _ in range(3)] == ["k1: null\n", "null: \ufffd\n", "order-1: two coffees\n"]
        finally:
            process.kill()


@pytest.mark.skipif(not shutil.which("node"), reason="Node.js is not installed")
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_the_javascript_example_parses(tmp_path: Path, protocol: str) -> None:
    """The library is only published on npm, which the tests do not use, so this example is not run."""
    (tmp_path / "example.js").write_text(example("js", protocol == "SASL_SSL"))
    run("node", "--check", tmp_path / "example.js")

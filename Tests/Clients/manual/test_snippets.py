"""The programs in docs/start/clients.md produce and consume through a real node, with and without TLS and the page's SASL settings."""

import os
import select
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from confluent_kafka import Producer

from harness.certificates import Certificates
from harness.examples import PREPARE, example, prepare_python, replaced
from harness.node import Node
from harness.records import fresh
from harness.roots import run
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes

PASSWORD = "correct-horse"
PROTOCOLS = ["PLAINTEXT", "SASL_SSL"]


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
    for old, new in {"orders": topic, "billing": fresh("billing")}.items():
        source = replaced(source, f'"{old}"', f'"{new}"')
    command, log = PREPARE[language](source, tmp_path), tmp_path / "stderr"
    environment = os.environ | {"KAFKA_BOOTSTRAP_SERVERS": f"localhost:{node.login_port if secure else node.port}"}
    if secure:
        environment |= {"KAFKA_CA_FILE": str(node.certificates.ca), "KAFKA_PASSWORD": PASSWORD}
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

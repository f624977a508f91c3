"""Commands accept what users of Kafka's tools, rpk and kcat type, and their errors name the cause without retrying."""

import json
import pathlib
import socket
import subprocess
import threading
from collections.abc import Iterator

import pytest

from harness.node import Node, binary
from harness.ports import free_port
from harness.shell import Shell
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes


@pytest.fixture(scope="module")
def peer_port() -> int:
    return free_port()


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory, peer_port: int) -> Iterator[Node]:
    node = Node(tmp_path_factory.mktemp("node"), {"auto.create.topics.enable": False, "peers": f"7@127.0.0.1:{peer_port}"})
    node.environment["MARTLET_NODE_ID"] = "7"
    node.start()
    try:
        node.martlet("topics", "create", "orders")
        yield node
    finally:
        node.stop()


@pytest.fixture
def shell(tmp_path: pathlib.Path) -> Shell:
    return Shell(tmp_path)


def test_the_node_id_comes_from_the_variable(shell: Shell, node: Node) -> None:
    assert json.loads(shell.run("topics", "describe", "orders", "-o", "json", "-b", node.address).stdout)["partitions"][0]["leader"] == 7


def test_short_flags_singular_names_and_units(shell: Shell, node: Node) -> None:
    shell.run("-b", node.address, "topic", "create", "clicks", "-p", 3, "-r", 1, "-c", "retention.ms=7d", "-c", "retention.bytes=1GiB")
    shell.run("topic", "--bootstrap-server", node.address, "alter", "clicks", "-c", "segment.ms=1h30m", "-c", "segment.bytes=1.5 MB")
    topic = json.loads(shell.run("topic", "describe", "clicks", "-b", node.address, "-o", "json").stdout)
    assert len(topic["partitions"]) == 3
    assert topic["configs"] == {"retention.ms": "604800000", "retention.bytes": "1073741824", "segment.ms": "5400000", "segment.bytes": "1500000"}
    assert "43200000" in shell.run("cluster", "configure", "log.retention.ms=12h", "-b", node.address).stdout
    shell.run("group", "list", "-b", node.address)
    assert shell.run("version").stdout == shell.run("--version").stdout


@pytest.mark.parametrize("setting", ["retention.ms=1M", "retention.ms=1GiB", "retention.ms=0.5ms", "retention.ms=99999999999999w", "retention.bytes=1G"])
def test_an_unclear_value_is_rejected(shell: Shell, node: Node, setting: str) -> None:
    assert f"{setting} is not valid" in shell.error("topics", "alter", "orders", "-c", setting, "-b", node.address, status=1)


@pytest.mark.parametrize(
    ("words", "advice"),
    [
        ("topcs list", "did you mean `martlet topics`?"),
        ("topics descibe orders --all-configs", "did you mean `martlet topics describe`?"),
        ("topic rm orders", "did you mean `martlet topics delete`?"),
        ("topic consume orders", "did you mean `martlet consume`?"),
        ("help grups", "did you mean `martlet groups`?"),
        ("topics frobnicate", "expected one of create, list"),
        ("topics --topic orders --describe", "see `martlet topics describe --help`"),
    ],
)
def test_a_mistyped_subcommand_gets_a_suggestion(shell: Shell, words: str, advice: str) -> None:
    assert advice in shell.error(*words.split(), status=64)


def test_topic_settings_are_listed_and_suggested(shell: Shell, node: Node) -> None:
    (section,) = json.loads(shell.run("settings", "--topic", "-o", "json").stdout)
    settings = {setting["name"]: setting for setting in section["settings"]}
    assert "log.retention.ms" in settings["retention.ms"]["meaning"] and "no effect" in settings["flush.ms"]["meaning"]
    assert "martlet topics alter TOPIC --config cleanup.policy=" in shell.run("settings", "cleanup.policy").stdout
    assert "did you mean retention.ms" in shell.error("topics", "create", "new", "-c", "retension.ms=1", "-b", node.address)
    assert "the topic setting is retention.ms" in shell.error("topics", "alter", "orders", "-c", "log.retention.hours=1", "-b", node.address)


@pytest.mark.parametrize("words", ["topics describe ordrs", "consume ordrs", "produce ordrs --value v", "groups reset-offsets app --to-earliest --topic ordrs"])
def test_a_mistyped_topic_is_not_retried(shell: Shell, node: Node, words: str) -> None:
    # A command that retried until its timeout would exceed the test's deadline.
    error = shell.error(*words.split(), "-b", node.address, "--timeout", 10 * DEADLINE)
    assert "topic ordrs does not exist" in error and "did you mean orders?" in error


def test_a_port_of_another_kind_is_named(shell: Shell, node: Node, peer_port: int) -> None:
    for prefix in ("", "SSL://"):
        assert "admin port" in shell.error("topics", "list", "-b", f"{prefix}127.0.0.1:{node.admin_port}")
        assert "peer port" in shell.error("topics", "list", "-b", f"{prefix}127.0.0.1:{peer_port}")
    assert "expected HOST:PORT" in shell.error("topics", "list", "-b", f"http://{node.address}", status=64)


def test_a_proxy_whose_node_is_not_up_yet_is_retried(shell: Shell) -> None:
    """Docker's proxy accepts connections and closes them until the container listens."""
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def close_all() -> None:
            try:
                while True:
                    listener.accept()[0].close()
            except OSError:
                return

        thread = threading.Thread(target=close_all)
        thread.start()
        try:
            error = shell.run("topics", "list", "-b", f"127.0.0.1:{listener.getsockname()[1]}", "--timeout", 2, status=1).stderr
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()
    assert "peer port" not in error


def test_a_full_disk_is_named(node: Node) -> None:
    with open("/dev/full", "w") as full:
        done = subprocess.run([binary(), "topics", "list", "-b", node.address], stdout=full, stderr=subprocess.PIPE, text=True, timeout=DEADLINE)
    assert (done.returncode, done.stderr) == (1, "standard output cannot be written: no space left on device\n")

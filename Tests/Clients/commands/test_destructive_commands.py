"""Commands that destroy data take --dry-run and --execute, and do nothing on a terminal without consent."""

import dataclasses
import os
import pty
import select
import subprocess
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Producer

from harness.node import Node, binary
from harness.records import fresh
from harness.schemas import REGISTRY, record, register
from harness.surface import commands, told
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes


@dataclasses.dataclass(frozen=True)
class Doomed:
    """A topic, a group, a subject or a user."""

    deletion: list[str]
    exists: Callable[[], bool]


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    started = Node(tmp_path_factory.mktemp("node"), REGISTRY)
    started.start()
    try:
        yield started
    finally:
        started.stop()


@pytest.fixture(params=["topics", "groups", "schemas", "users"])
def doomed(node: Node, request: pytest.FixtureRequest) -> Doomed:
    kind, name = request.param, fresh("doomed")
    node.martlet("topics", "create", name)
    if kind == "groups":
        node.martlet("groups", "reset-offsets", name, "--topic", name, "--to-earliest", "--create", "--execute")
    if kind == "schemas":
        register(node, name, record("total"))
    if kind == "users":
        subprocess.run([binary(), "users", "set", name, "--bootstrap", node.address], input=b"a password\n", timeout=DEADLINE, check=True)
    return Doomed([binary(), kind, "delete", name, "--bootstrap", node.address], lambda: name in node.martlet(kind, "list"))


def shown(keyboard: int) -> str:
    """What has been written to the terminal."""
    output = b""
    while select.select([keyboard], [], [], 0)[0]:
        output += os.read(keyboard, 4096)
    return output.decode()


def on_terminal(command: list[str], typed: str = "", captures_errors: bool = False) -> subprocess.CompletedProcess[str]:
    keyboard, terminal = pty.openpty()
    try:
        os.write(keyboard, typed.encode())
        errors = subprocess.PIPE if captures_errors else terminal
        result = subprocess.run(command, stdin=terminal, stdout=subprocess.PIPE, stderr=errors, text=True, timeout=DEADLINE, check=False)
        if not captures_errors:
            result.stderr = shown(keyboard)
        return result
    finally:
        os.close(keyboard)
        os.close(terminal)


def test_a_deletion_on_a_terminal_needs_a_yes(doomed: Doomed) -> None:
    assert "would be" in on_terminal([*doomed.deletion, "--dry-run"]).stdout
    assert on_terminal([*doomed.deletion, "--dry-run", "--execute"]).returncode == 64
    assert on_terminal(doomed.deletion, "no\n").returncode == 1
    assert doomed.exists()
    assert on_terminal(doomed.deletion, "yes\n").returncode == 0
    assert not doomed.exists()
    # As in release 0.4.0, an unknown user is a usage error.
    assert on_terminal([*doomed.deletion, "--dry-run"]).returncode == (64 if "users" in doomed.deletion else 1)


def test_execute_deletes_without_a_question(doomed: Doomed) -> None:
    assert on_terminal([*doomed.deletion, "--execute"]).returncode == 0
    assert not doomed.exists()


@pytest.mark.parametrize(("doomed", "asks"), [("topics", False), ("schemas", False), ("groups", True)], indirect=["doomed"])
def test_with_captured_output_only_a_command_that_always_asked_asks(doomed: Doomed, asks: bool) -> None:
    assert on_terminal(doomed.deletion, "no\n", captures_errors=True).returncode == int(asks)
    assert doomed.exists() == asks


def test_an_abort_on_a_terminal_needs_a_yes(node: Node) -> None:
    name = fresh("open")
    node.martlet("topics", "create", name)
    producer = Producer({"bootstrap.servers": node.address, "transactional.id": name, "transaction.timeout.ms": 600_000})
    producer.init_transactions(DEADLINE)
    producer.begin_transaction()
    producer.produce(name, b"open")
    assert producer.flush(DEADLINE) == 0
    abort = [binary(), "transactions", "abort", name, "--bootstrap", node.address]
    assert on_terminal(abort, "no\n").returncode == 1
    assert "would be aborted" in on_terminal([*abort, "--dry-run"]).stdout
    assert f"{name}: aborted" in on_terminal(abort, "yes\n").stdout
    assert "no open transaction" in on_terminal([*abort, "--execute"]).stdout


@pytest.mark.parametrize("command", ["restore", "reclaim"])
def test_taking_an_archive_on_a_terminal_needs_a_yes(node: Node, command: str) -> None:
    declined = on_terminal([binary(), "archive", command, "--bootstrap", node.address], "no\n")
    assert declined.returncode == 1
    assert "the answer was not yes" in declined.stderr


def test_a_missing_topic_needs_no_answer(node: Node) -> None:
    deletion = [binary(), "topics", "delete", "missing", "--bootstrap", node.address]
    assert on_terminal(deletion).returncode == 1
    assert on_terminal([*deletion, "--if-exists"]).returncode == 0


def test_the_dry_run_of_a_permanent_deletion_needs_a_soft_one(node: Node) -> None:
    register(node, "live", record("total"))
    assert "not found" in node.martlet("schemas", "delete", "absent", "--dry-run", status=1)
    assert "omit --permanent" in node.martlet("schemas", "delete", "live", "--permanent", "--dry-run", status=1)
    node.martlet("schemas", "delete", "live")
    assert "would be deleted permanently" in node.martlet("schemas", "delete", "live", "--permanent", "--dry-run")


def test_every_command_with_execute_has_a_dry_run() -> None:
    flags = set(commands(told("--experimental-dump-help")["command"]))
    executing = {flag for flag in flags if flag.endswith(" --execute")}
    assert {"flag martlet archive restore --execute", "flag martlet cluster recover --execute"} <= executing
    assert {flag.replace("--execute", "--dry-run") for flag in executing} <= flags

"""What nodes tell their logs: one line for what happens, with its cause and how long it took, and none for a request."""

import contextlib
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import time
from collections.abc import Iterator
from typing import BinaryIO

import pytest
from confluent_kafka import Consumer

from harness.batches import batch
from harness.node import Node, binary
from harness.records import fresh
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.sleeps


def said(node: Node, words: str) -> list[str]:
    """Its messages with these words; every line is JSON and names the node."""
    lines = [json.loads(line) for line in node.log.read_text().splitlines() if not line.startswith("--- ")]
    assert all(line["time"] and line["level"] and line["node"] == str(number_of(node)) for line in lines), lines
    return [line["message"] for line in lines if words in line["message"]]


def number_of(node: Node) -> int:
    """The node's number, as it was told."""
    return int(node.arguments[node.arguments.index("--node-id") + 1])


@pytest.mark.measures
def test_rebalances_and_elections_are_logged_once_with_cause_and_duration(new_cluster):
    cluster, topic, group = new_cluster(3, {"log-format": "json"}), fresh("t-log"), fresh("g-log")
    with Wire("127.0.0.1", cluster.port) as wire:
        assert wire.create_topic(topic, 3, replicas=3) == 0
    consumer = Consumer({"bootstrap.servers": cluster.address, "group.id": group, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    end = time.monotonic() + DEADLINE
    while not consumer.assignment():
        assert time.monotonic() < end
        consumer.poll(0.1)
    coordinator = cluster.coordinator(group)
    assert coordinator.says(f"group {group} ")
    (rebalance,) = said(coordinator, f"group {group} ")
    assert re.fullmatch(rf"group {group} rebalanced after memberJoined \S+: generation 1, 1 members, \d+ ms", rebalance), rebalance

    # Nothing is told of requests.
    leader = cluster.leader(topic, 0)
    before = len(leader.log.read_text())
    with Wire(leader.host, leader.port) as wire:
        for _ in range(200):
            assert wire.produce(topic, 0, batch([b"x"]))[0] == 0
    assert len(leader.log.read_text()) - before < 2000
    consumer.close()

    coordinator.kill()
    number = number_of(coordinator)
    for node in cluster.nodes:
        if node is coordinator:
            continue
        while not (told := said(node, f"the Raft groups that node {number} led have new leaders")):
            assert time.monotonic() < end, node.log_tail()
            time.sleep(0.05)
        assert len(told) == 1 and re.search(r"leaders: \d+ groups, after \d+ ms$", told[0]), told
        assert len(said(node, f"node {number} is unresponsive: the Raft groups that it led")) == 1


@contextlib.contextmanager
def node_with_full_output(directory: pathlib.Path, kind: str) -> Iterator[tuple[Node, BinaryIO]]:
    """A node that has served requests although its standard error has no room, and the other end of that pipe or socket."""
    reader, writer = os.pipe() if kind == "pipe" else (end.detach() for end in socket.socketpair())
    os.set_blocking(writer, False)
    with contextlib.suppress(BlockingIOError):
        while True:
            os.write(writer, b"\n" * 4096)
    os.set_blocking(writer, True)
    node = Node(directory, {})
    command = [binary(), "serve", "--listen", node.listen, "--admin-listen", "127.0.0.1:0", "--data-dir", str(directory / "data"), "--log-level", "debug"]
    node.process = subprocess.Popen(command, stderr=writer, cwd=directory)
    os.close(writer)
    with open(reader, "rb") as output:
        try:
            node.wait_ready()
            with Wire(node.host, node.port) as wire:
                assert wire.create_topic("orders", 1) == 0
            yield node, output
        finally:
            node.kill()


@pytest.mark.parametrize("kind", ["socket", "pipe"])
def test_a_node_serves_while_its_log_is_unread_and_writes_it_before_it_ends(tmp_path: pathlib.Path, kind: str) -> None:
    with node_with_full_output(tmp_path, kind) as (node, output):
        os.kill(node.pid, signal.SIGTERM)
        time.sleep(0.1)
        log = subprocess.run(["cat"], stdin=output, capture_output=True, text=True, check=True, timeout=DEADLINE).stdout
    assert " debug client " in log and '"action":"CreateTopics"' in log
    assert " info stopped" in log


def test_the_shell_completes_commands():
    script = subprocess.run([binary(), "--generate-completion-script", "bash"], capture_output=True, text=True, check=True, timeout=DEADLINE).stdout
    typed = 'COMP_WORDS=(martlet groups desc); COMP_CWORD=2; COMP_LINE="martlet groups desc"; COMP_POINT=${#COMP_LINE}'
    ask = typed + '; _martlet martlet desc groups; echo "${COMPREPLY[@]}"'
    done = subprocess.run(["bash"], input=f"{script}\n{ask}", capture_output=True, text=True, timeout=DEADLINE)
    assert done.stdout.split() == ["describe"], done

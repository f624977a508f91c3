"""`cluster status`, `doctor`, the console and the metrics show the same problems of real nodes."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import time
from collections.abc import Callable
from typing import Any

import pytest
from kafka import KafkaAdminClient, TopicPartition
from kafka.errors import KafkaError

from harness.admin import Metrics, ask
from harness.cluster import Cluster
from harness.console import Api
from harness.health import change, run, status
from harness.node import Node, binary
from harness.released import LAST, unpack_last_program
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=45)

Problems = set[tuple[str, int | None]]
"""Kinds, each with the node that it is about."""

WARNINGS = {"node_drained", "too_few_voters", "limit_near", "limit_reached"}


def reassign(node: Node, partition: TopicPartition, replicas: list[int]) -> object:
    """Returns the error, if any. The client may pick a node that has just been killed."""
    try:
        with contextlib.closing(KafkaAdminClient(bootstrap_servers=[node.address])) as admin:
            return admin.alter_partition_reassignments({partition: replicas})[partition]
    except KafkaError as error:
        return error


def of_findings(findings: list[dict[str, Any]]) -> Problems:
    return {(re.sub("[A-Z]", lambda letter: "_" + letter[0].lower(), each["kind"]), each.get("node")) for each in findings}


def by_status(node: Node, program: str | None = None) -> tuple[Problems, bool] | str:
    """Like each view, it returns the problems and whether all is well, or the output of an attempt that failed."""
    done = run(node, "cluster", "status", "--output", "json", program=program)
    if not done.stdout:
        return done.stderr
    report = json.loads(done.stdout)
    assert all(each["text"] and each["remedy"] for each in report["problems"])
    assert done.returncode == (0 if all(each["severity"] == "warning" for each in report["problems"]) else 1)
    if len(report["nodes"]) >= 3 and all(each["mayStop"] == "any" for each in report["problems"]):
        assert report["nodesThatMayStop"] == [each["id"] for each in report["nodes"] if report["isComplete"] and "neededBy" not in each]
    return {(each["kind"], each.get("node")) for each in report["problems"]}, report["isWell"]


def by_doctor(node: Node, program: str | None = None) -> tuple[Problems, bool]:
    done = run(node, "doctor", "--output", "json", program=program)
    return of_findings(json.loads(done.stdout)["findings"]), done.returncode == 0


def by_console(node: Node) -> tuple[Problems, bool] | str:
    with Api(node).open("cluster") as response:
        text = response.read().decode()
    return (of_findings(json.loads(text)["findings"]), json.loads(text)["isWell"]) if response.status == 200 else text


def by_metrics(nodes: list[Node]) -> tuple[Problems, bool]:
    pages = [Metrics(node) for node in nodes if node.alive]
    series = [labels for page in pages for labels, _ in page.values("martlet_health_problems")]
    problems = {(each["kind"], int(each["affected_node"]) if each["affected_node"] else None) for each in series}
    return problems, all(page.sum("martlet_healthy") == 1 for page in pages)


def wait_for(expected: object, view: Callable[[], object], name: str) -> None:
    end = time.monotonic() + 60
    while (found := view()) != expected:
        assert time.monotonic() < end, f"{name} shows {found}, not {expected}"
        time.sleep(0.2)


def all_show(nodes: list[Node], *problems: tuple[str, int | None]) -> None:
    """Waits until each view shows exactly these problems."""
    first, expected = nodes[0], (set(problems), not problems)
    for view in (by_status, by_doctor, by_console):
        wait_for(expected, lambda: view(first), view.__name__)
    wait_for(expected, lambda: by_metrics(nodes), "the metrics")

    def text() -> tuple[bool, int]:
        done = run(first, "cluster", "status")
        return "all is well" in done.stdout, done.returncode

    wait_for((not problems, 0 if {kind for kind, _ in problems} <= WARNINGS else 1), text, "the table")


@pytest.mark.timeout(400)
def test_operator_actions_and_failures_show_in_every_view(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    nodes = cluster.nodes
    first, second, third = nodes
    change(first, "topics", "create", "t", "--partitions", "1", "--replication-factor", "3")
    change(first, "topics", "create", "single", "--partitions", "1", "--replication-factor", "1")
    all_show(nodes, ("too_few_voters", None))
    version = subprocess.run([binary(), "--version"], capture_output=True, text=True, timeout=20).stdout.split()[0]
    wait_for([version] * 3, lambda: [node.get("release") for node in status(first)["nodes"]], "the releases")
    change(first, "topics", "delete", "single")

    # A script can still drain a node, restart it, and wait for the cluster before it activates the node.
    change(first, "cluster", "drain", "2")
    assert second.stop() == 0
    second.start()
    all_show(nodes, ("node_drained", 2))
    wait_for(200, lambda: ask(second, "/ready")[0], "/ready")
    assert Metrics(first).lint() == ""
    change(first, "cluster", "activate", "2")

    fourth = cluster.add()
    change(first, "cluster", "configure", "--node", "4", "node.state=leaving")
    all_show(nodes, ("node_leaving", 4))
    change(first, "cluster", "activate", "4")

    fourth.kill()
    wait_for(None, lambda: reassign(first, TopicPartition("t", 0), [1, 2, 4]), "the reassignment")
    all_show(nodes, ("node_down", 4), ("under_replicated", None), ("move_stuck", 4))
    fourth.start()
    all_show(nodes)

    for node in (second, third, fourth):
        node.kill()
    lost = {("node_down", 2), ("no_controller", None), ("no_coordinator", None), ("no_majority", None)}
    wait_for(lost, lambda: by_metrics(nodes)[0] & lost, "the metrics")
    wait_for(lost, lambda: by_doctor(first)[0] & lost, "the doctor")
    wait_for(lost, lambda: {(each["kind"], each.get("node")) for each in status(first)["problems"]} & lost, "status")


@pytest.mark.timeout(200)
def test_two_nodes_are_too_few_voters(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(2)
    all_show(cluster.nodes, ("too_few_voters", None))
    cluster.add()
    all_show(cluster.nodes)
    change(cluster.nodes[0], "topics", "create", "pair", "--replication-factor", "2", "--config", "min.insync.replicas=2")
    all_show(cluster.nodes, ("too_few_voters", None))


@pytest.mark.timeout(200)
def test_addresses_that_all_lead_to_one_node_are_unhealthy(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(start=False)
    for node in cluster.nodes[1:]:
        node.arguments += ["--advertised", cluster.nodes[0].address]
    cluster.start()
    first = cluster.nodes[0]
    wait_for(({("advertised_wrongly", 2), ("advertised_wrongly", 3)}, False), lambda: by_status(first), "by_status")
    # The doctor names the cause once, in place of its effect on each node. The console shows the doctor's findings.
    for view in (by_doctor, by_console):
        wait_for(({("shared_address", None)}, False), lambda: view(first), view.__name__)
    table = run(first, "cluster", "status")
    assert table.returncode == 1 and "all is well" not in table.stdout


@pytest.mark.timeout(200)
def test_a_full_disk_shows_until_there_is_space(new_node: Callable[..., Node], small_disk: pathlib.Path) -> None:
    reserve = 24 << 20
    node = new_node({"limits.journal.free-bytes-reserve": reserve}, start=False)
    (node.directory / "data").symlink_to(small_disk)
    node.start()
    filler = small_disk / "filler"
    with filler.open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(small_disk).free - reserve // 2)
    all_show([node], ("disk_full", 1))
    filler.unlink()
    all_show([node])


@pytest.mark.timeout(200)
def test_limits_show_when_the_node_rejects_work(new_node: Callable[..., Node]) -> None:
    node = new_node({"limits.metadata.partitions-max": 2, "limits.groups.groups-max": 1, "max.connections": 20})
    change(node, "topics", "create", "t", "--partitions", "2")
    all_show([node], ("limit_reached", 1))
    with Wire(node.host, node.port) as wire:
        assert wire.commit("g", "t", {0: 0}) == [0]
    with contextlib.ExitStack() as connections:
        for _ in range(21):
            connections.enter_context(socket.create_connection((node.host, node.port), 10))
        assert node.says("has reached its limit of 20 connections", 60)
    words = ["rejected client connections", "rejects new consumer groups", "rejects new partitions"]
    wait_for(words, lambda: [each for each in words if each in run(node, "cluster", "status").stdout], "status")


@pytest.mark.timeout(300)
def test_old_and_new_commands_judge_old_and_new_nodes(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    old = unpack_last_program(tmp_path)
    cluster = new_cluster(start=False)
    for node in cluster.nodes:
        node.program = old
    cluster.start()
    first, _, third = cluster.nodes
    wait_for((set(), True), lambda: by_status(first), "status")
    change(first, "cluster", "drain", "2")
    for upgraded in (False, True):
        if upgraded:
            assert third.stop() == 0
            third.program = None
            third.start()
        for view in (by_status, by_doctor):
            wait_for(({("node_drained", 2)}, False), lambda: view(third), view.__name__)
        expected = [True, True, not upgraded]
        wait_for(expected, lambda: [node.get("release", "").startswith(LAST.name) for node in status(first)["nodes"]], "the releases")
    for view in (by_status, by_doctor):
        wait_for(({("node_drained", 2)}, False), lambda: view(third, old), f"the old {view.__name__}")

"""Commands and console pages show what is available while a node is dead or frozen, and one partition has no leader."""

import concurrent.futures
import contextlib
import json
import pathlib
import subprocess
from collections.abc import Callable, Iterator

import pytest

from harness.cluster import Cluster
from harness.console import TOKEN, Api
from harness.node import Node, binary
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=40)


def run(words: str, bootstrap: str, timeout: int = 3600) -> subprocess.CompletedProcess[str]:
    """A command that waits for its timeout fails the test."""
    return subprocess.run([binary(), *words.split(), "-b", bootstrap, "--timeout", str(timeout)], capture_output=True, text=True, timeout=DEADLINE)


@contextlib.contextmanager
def following(node: Node, path: pathlib.Path, *words: str) -> Iterator[Callable[[], str]]:
    """Yields a function that returns the output and the notes so far."""
    command = [binary(), "consume", "scratch", "--follow", "-b", node.address, *words]
    with path.open("w") as file, subprocess.Popen(command, stdout=file, stderr=file) as process:
        try:
            yield path.read_text
        finally:
            process.kill()


def check_commands(node: Node, victim: Node, lost: int) -> None:
    readers = ["consume scratch", "consume scratch --last 5", "consume scratch --group audit", "consume scratch --from -1h --isolation read_committed"]
    partial = [*readers, "groups describe shop -o json", "groups describe shop", "groups list --lag", "topics describe scratch"]
    failing = [*partial, "cluster status", "archive status"]
    commands = [*failing, "groups list", "transactions list", "cluster nodes"]
    with concurrent.futures.ThreadPoolExecutor(len(commands) + 1) as pool:
        first_is_down = pool.submit(run, "consume scratch -n 2", f"{victim.address},{node.address}")
        done = dict(zip(commands, pool.map(lambda words: run(words, node.address), commands)))
    assert first_is_down.result().returncode == 0, first_is_down.result()
    for words, result in done.items():
        assert result.stdout and result.returncode == int(words in failing), result
        assert words not in partial or f"scratch-{lost}" in result.stderr, result
        assert words not in readers or sorted(result.stdout.split()) == [f"in-{p}" for p in range(3) if p != lost], result
    check_lag(json.loads(done["groups describe shop -o json"].stdout)["partitions"], lost)
    assert "unavailable" in done["groups describe shop"].stdout and "total lag: at least 2" in done["groups describe shop"].stdout


def check_lag(rows: list[dict[str, object]], lost: int) -> None:
    assert [(row["committed"], row.get("lag"), row.get("unavailable")) for row in rows] == [(0, None, True) if p == lost else (0, 1, None) for p in range(3)]


def check_pages(api: Api, lost: int) -> None:
    group, records = api.get("group", name="shop"), api.get("records", name="scratch")
    check_lag(group["partitions"], lost)
    assert {record["partition"] for record in records["records"]} == {0, 1, 2} - {lost} and "next" not in records
    for page in (group, records, api.get("topic", name="scratch")):
        assert f"scratch-{lost}" in " ".join(page["notes"])
    api.get("past-lag", name="shop", periodMs=60_000)


@pytest.mark.parametrize("fault", ["killed", "frozen"])
def test_tools_work_with_the_partitions_that_have_a_leader(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path, fault: str) -> None:
    cluster = new_cluster(3, {"admin.token": TOKEN, "console.listener": "plaintext"})
    node, victim = cluster.nodes[0], cluster.nodes[2]
    api = Api(node, token=TOKEN)
    node.martlet("topics", "create", "scratch", "-p", "3", "-r", "1")
    [lost] = [partition["index"] for partition in cluster.partitions("scratch") if partition["leader"] == 3]
    for partition in range(3):
        api.post("produce", topic="scratch", partition=partition, value=f"in-{partition}")
    node.martlet("groups", "reset-offsets", "shop", "--topic", "scratch", "--to-earliest", "--create", "--execute")
    with contextlib.ExitStack() as stack:
        early = stack.enter_context(following(node, tmp_path / "early", "--timeout", "3"))
        until("all records are printed", lambda: early().count("in-") == 3)
        victim.kill() if fault == "killed" else cluster.pause(victim)
        until("the leader is lost", lambda: any(partition["leader"] < 0 for partition in cluster.partitions("scratch")))
        late = [stack.enter_context(following(node, tmp_path / name, *words)) for name, words in (("alone", []), ("member", ["-g", "tail"]))]
        check_commands(node, victim, lost)
        check_pages(api, lost)
        until("the outage is reported", lambda: all(f"scratch-{lost} is unavailable" in output() for output in (early, *late)))
        # Each file goes to the next partition.
        (tmp_path / "value").write_text("keyless")
        node.martlet("produce", "scratch", *["--file", str(tmp_path / "value")] * 3)
        for _ in range(5):
            api.post("produce", topic="scratch", value="keyless")
        until("the readers continue", lambda: all(output().count("keyless") == 8 for output in (early, *late)))
        deleted = run("topics delete-records scratch --before-offset 1 --execute -o json", node.address, timeout=5)
        assert deleted.returncode == 1 and f"scratch-{lost} is unavailable" in deleted.stderr, deleted
        assert {row["partition"]: row["newStart"] for row in json.loads(deleted.stdout)["partitions"]} == {p: 1 for p in range(3) if p != lost}
        victim.start() if fault == "killed" else cluster.resume(victim)
        until("the readers include the partition", lambda: all(f"in-{lost}" in output() for output in late))


def test_running_commands_outlast_a_frozen_bootstrap_node_and_a_frozen_leader(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster(3)
    node, victim = cluster.nodes[0], cluster.nodes[2]
    node.martlet("topics", "create", "scratch", "-p", "3", "-r", "3")
    until("each node leads a partition", lambda: {partition["leader"] for partition in cluster.partitions("scratch")} == {1, 2, 3})
    led_by = {partition["leader"]: partition["index"] for partition in cluster.partitions("scratch")}
    with contextlib.ExitStack() as stack:
        output = stack.enter_context(following(victim, tmp_path / "output", "--timeout", "9"))
        producers = []
        for leader, bootstrap in ((1, victim), (3, node)):
            command = [binary(), "produce", "scratch", "-p", str(led_by[leader]), "-b", bootstrap.address, "--timeout", "9"]
            producers.append(stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, text=True)))
            stack.callback(producers[-1].kill)
            print("record-1", file=producers[-1].stdin, flush=True)
        until("the first records are printed", lambda: output().count("record-1") == 2)
        cluster.pause(victim)
        stack.callback(cluster.resume, victim)
        # This record goes to the frozen leader. The other producer writes later, when it must refresh its metadata.
        print("record-2", file=producers[1].stdin, flush=True)
        until("the leader is replaced", lambda: all(partition["leader"] in (1, 2) for partition in cluster.partitions("scratch")))
        print("record-2", file=producers[0].stdin, flush=True)
        for producer in producers:
            producer.communicate(timeout=DEADLINE)
        assert [producer.returncode for producer in producers] == [0, 0]
        until("the later records are printed", lambda: output().count("record-2") == 2)


def test_the_transaction_benchmark_retries_only_for_its_timeout(new_cluster: Callable[..., Cluster]) -> None:
    node = new_cluster(1).nodes[0]
    node.martlet("topics", "create", "bench", "-p", "1")
    command = [binary(), "bench", "transactions", "--transactions", "1000000", "--records", "6", "-b", node.address, "--timeout", "3"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as bench:
        try:
            until("the benchmark writes", lambda: run("consume bench -n 1", node.address).stdout)
            # The requests now get a retriable error, as they do when a leader has moved.
            node.martlet("topics", "delete", "bench")
            _, errors = bench.communicate(timeout=20)
        finally:
            bench.kill()
    assert bench.returncode == 1 and "transactional id" in errors, errors

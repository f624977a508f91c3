"""The commands for share groups: `consume --share-group`, `groups` with its redrive, and `bench queue`. They use the library's share consumer."""

import contextlib
import json
import re
import select
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from confluent_kafka import Producer, ShareConsumer

from harness.acls import CONFIG, acls, add_users
from harness.cluster import Cluster
from harness.node import ROOT, Node, binary
from harness.records import fresh
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=30)


class Queue:
    """A topic with the records k0:v0 to k5:v5, and a share group of the same name that starts at the first."""

    def __init__(self, node: Node, *settings: str) -> None:
        self.node, self.name = node, fresh("jobs")
        node.martlet("topics", "create", self.name, "--partitions", "1")
        node.martlet("produce", self.name, "-K:", stdin="".join(f"k{number}:v{number}\n" for number in range(6)))
        self.groups("configure", "--dead-letter-topic", f"dlq.{self.name}", *(f"--config={setting}" for setting in settings))
        assert "--share is implied" in self.groups("reset-offsets", "--topic", self.name, "--to-earliest", "--execute")

    def groups(self, command: str, *words: str, status: int = 0) -> str:
        return self.node.martlet("groups", command, self.name, *words, status=status)

    def json(self, command: str, *words: str, status: int = 0) -> Any:
        return json.loads(self.groups(command, *words, "--output", "json", status=status).splitlines()[0])

    def consume(self, *words: str, group: str = "") -> list[str]:
        return re.findall(r"(?m)^v\d$", self.node.martlet("consume", self.name, "--share-group", group or self.name, *words))

    def reject_all(self) -> None:
        assert len(self.consume("--max", "6", "--acknowledge", "reject")) == 6
        until("the dead letters are written", lambda: self.json("describe")["lag"] == 0)


def test_unfinished_records_are_shown_with_their_holder_count_and_due_time(martlet: Node) -> None:
    queue = Queue(martlet, "share.retry.backoff.ms=10m")
    assert {"name": "share.retry.backoff.ms", "value": "600000", "isDefault": False} in queue.json("configure")
    assert queue.consume("--max", "1", "--acknowledge", "release") == ["v0"]
    assert queue.consume("--max", "2") == ["v1", "v2"]
    with ShareConsumer({"bootstrap.servers": martlet.address, "group.id": queue.name, "client.id": "holder"}) as holder:
        holder.subscribe([queue.name])
        assert [record.delivery_count() for record in until("records arrive", lambda: holder.poll(1))] == [1, 1, 1], "--max acquired no more"
        described = queue.json("describe")
        assert (described["type"], described["lag"]) == ("share", 4) and described["ageMs"] > 0
        waiting, held = queue.json("unfinished")[0]["unfinished"]
        assert (waiting["state"], waiting["deliveryCount"]) == ("waiting", 1) and waiting["dueAtMs"] / 1000 > time.time() + 300
        assert (held["firstOffset"], held["lastOffset"], held["member"]) == (3, 5, described["members"][0]["member"])
        assert re.search(r"3-5 +acquired +1 .* holder/", queue.groups("unfinished"))
        assert "continue with --from 3" in queue.groups("unfinished", "--max", "1")
        assert "oldest unfinished record" in queue.groups("describe")
        assert re.search(rf"{queue.name} +Stable +share +share +1 +4 +\d", martlet.martlet("groups", "list", "--lag", "--type", "share"))
        assert "Stop them first" in queue.groups("delete", "--force", status=1)


def test_a_redrive_reaches_only_its_group_and_can_be_repeated(martlet: Node) -> None:
    queue, other = Queue(martlet), fresh("audit")
    martlet.martlet("groups", "configure", other, "--dead-letter-topic", f"dlq.{queue.name}", "--config", "share.auto.offset.reset=earliest")
    assert len(queue.consume("--acknowledge", "reject", group=other)) == 6
    queue.reject_all()
    assert queue.json("redrive")["redriven"] == 6 and queue.json("describe")["lag"] == 0, "a dry run"
    assert queue.json("redrive", "--until", "-1h")["redriven"] == queue.json("redrive", "--topic", f"{queue.name}:1")["redriven"] == 0
    for words in (("--key", "k1"), ("--contains", "3"), ("--max", "1")):
        assert queue.json("redrive", *words, "--execute")["redriven"] == 1
    assert queue.consume("--max", "3") == ["v0", "v1", "v3"]
    began = time.monotonic()
    tally = queue.json("redrive", "--rate", "4", "--execute")
    assert (tally["redriven"], tally["notFailed"]) == (3, 3) and time.monotonic() - began >= 0.5
    assert queue.json("redrive", "--offset", "1", "--force", "--execute")["redriven"] == 1
    assert queue.consume() == ["v1", "v2", "v4", "v5"] and queue.consume(group=other) == []


def test_a_redrive_fails_for_expired_originals_unless_it_may_copy_them(martlet: Node) -> None:
    queue = Queue(martlet)
    queue.reject_all()
    martlet.martlet("topics", "delete-records", queue.name, "--before-offset", "2", "--execute")
    assert "2 left: the original is gone" in queue.groups("redrive", "--execute", status=1)
    assert queue.json("redrive", "--copy-expired-to", queue.name, "--execute")["copied"] == 2
    assert martlet.martlet("consume", queue.name, "--from", "6", "--format", r"%k %v %h\n") == "k0 v0 \nk1 v1 \n"


def test_a_redrive_does_not_take_a_new_topic_for_the_deleted_one(martlet: Node) -> None:
    queue, rescued = Queue(martlet, "share.auto.offset.reset=earliest"), fresh("rescued")
    queue.reject_all()
    martlet.martlet("topics", "delete", queue.name)
    for topic in (queue.name, rescued):
        martlet.martlet("topics", "create", topic, "--partitions", "1")
    martlet.martlet("produce", queue.name, stdin="v7\nv8\n")
    assert queue.consume("--max", "2", "--follow", "--acknowledge", "reject") == ["v7", "v8"]
    until("the dead letters are written", lambda: queue.json("describe")["lag"] == 0)
    tally = queue.json("redrive", "--key", "k0", "--force", "--execute", status=1)
    assert (tally["redriven"], tally["expired"]) == (0, 1)

    # Release 0.4.0 wrote no topic id.
    headers = {"topic": queue.name, "partition": "0", "offset": "1", "group": queue.name}
    producer = Producer({"bootstrap.servers": martlet.address})
    producer.produce(f"dlq.{queue.name}", key="old", headers={f"__dlq.errors.{name}": value for name, value in headers.items()})
    assert producer.flush(DEADLINE) == 0
    assert queue.json("redrive", "--key", "old", "--execute")["redriven"] == 1
    tally = queue.json("redrive", "--copy-expired-to", rescued, "--execute")
    assert (tally["redriven"], tally["copied"]) == (1, 6)
    assert queue.consume("--max", "2") == ["v7", "v8"]


def test_a_dead_letter_without_a_topic_id_is_matched_by_its_timestamp(martlet: Node) -> None:
    queue = Queue(martlet)
    assert len(queue.consume("--max", "6")) == 6
    timestamps = [json.loads(line)["timestamp"] for line in martlet.martlet("consume", queue.name, "--output", "json").splitlines()]
    producer = Producer({"bootstrap.servers": martlet.address})
    # As release 0.4.0 wrote them. All but the last are from an earlier topic of the same name.
    for offset, timestamp in ((0, 1000), (1, 1000), (50, 1000), (1, timestamps[1])):
        headers = {"topic": queue.name, "partition": 0, "offset": offset, "group": queue.name, "timestamp": timestamp}
        producer.produce(f"dlq.{queue.name}", key="old", headers={f"__dlq.errors.{name}": str(value) for name, value in headers.items()})
    assert producer.flush(DEADLINE) == 0
    tally = queue.json("redrive", "--force", "--execute", status=1)
    assert (tally["redriven"], tally["expired"]) == (1, 3)
    assert queue.consume() == ["v1"]


def test_a_queue_takes_over_from_a_consumer_group_and_is_deleted_with_its_state(martlet: Node) -> None:
    queue, former = Queue(martlet, "share.auto.offset.reset=earliest"), fresh("former")
    martlet.martlet("groups", "reset-offsets", former, "--topic", queue.name, "--to-offset", "4", "--execute")
    assert "not a share group" in martlet.martlet("consume", queue.name, "--share-group", former, status=1)
    assert "not a share group" in martlet.martlet("groups", "redrive", former, status=1)
    queue.groups("reset-offsets", "--to-group", former, "--execute")
    assert queue.consume("--max", "2") == ["v4", "v5"]
    for deletion in (("delete-offsets", "--topic", queue.name, "--execute"), ("delete",)):
        queue.groups(*deletion)
        assert queue.consume("--max", "1") == ["v0"]


def test_consume_releases_each_record_only_once(martlet: Node) -> None:
    queue = Queue(martlet)
    assert "needs --max" in martlet.martlet("consume", queue.name, "--share-group", queue.name, "--acknowledge", "release", status=64)
    assert len(queue.consume("--max", "100", "--acknowledge", "release")) == 6
    [partition] = queue.json("unfinished")
    assert partition["lag"] == 6 and {row["deliveryCount"] for row in partition["unfinished"]} == {1}


def test_consume_succeeds_while_an_open_transaction_holds_records_back(martlet: Node) -> None:
    queue = Queue(martlet, "share.isolation.level=read_committed")
    producer = Producer({"bootstrap.servers": martlet.address, "transactional.id": queue.name, "transaction.timeout.ms": 600_000})
    producer.init_transactions(DEADLINE)
    producer.begin_transaction()
    producer.produce(queue.name, "v6")
    assert producer.flush(DEADLINE) == 0
    said = martlet.martlet("consume", queue.name, "--share-group", queue.name)
    assert "v5" in said and "v6" not in said and "lag is still 1" in said
    producer.abort_transaction(DEADLINE)


def test_consume_outlasts_a_quota_that_throttles_it_for_longer_than_its_timeout(new_node: Callable[..., Node]) -> None:
    node = new_node()
    queue = Queue(node)
    assert len(queue.consume()) == 6
    node.martlet("quotas", "set", "--client-id", "martlet", "consumer_byte_rate=1000")
    # The first record uses up the burst of 10 s, and 3 s more. Released records are held, so no acknowledgement waits for the throttle.
    for value in ("x" * 13000, "y" * 2000):
        node.martlet("produce", queue.name, stdin=value + "\n")
    words = ["consume", queue.name, "--share-group", queue.name, "--acknowledge", "release", "--max", "2", "--format", r"%o\n", "--timeout", "2"]
    done = subprocess.run([binary(), *words, "--bootstrap", node.address], capture_output=True, text=True, timeout=DEADLINE, check=False)
    assert (done.returncode, done.stdout.split()) == (0, ["6", "7"]), done.stderr


def test_consume_succeeds_while_more_records_are_blocked_than_one_response_lists(martlet: Node) -> None:
    queue = Queue(martlet, "share.ordering=key", "share.retry.backoff.ms=10m")
    assert len(queue.consume("--max", "6", "--acknowledge", "release")) == 6
    martlet.martlet("produce", queue.name, "-K:", stdin="".join(f"k{number % 6}:later\n" for number in range(1200)) + "free:v6\n")
    said = martlet.martlet("consume", queue.name, "--share-group", queue.name)
    assert "v6" in said and "later" not in said and "lag is still 1206" in said


def test_start_offsets_are_exported_imported_and_copied(martlet: Node) -> None:
    queue, imported, plain = Queue(martlet), fresh("imported"), fresh("plain")
    queue.consume("--max", "2")
    [line] = [line for line in queue.groups("export").splitlines() if line.startswith("{")]
    assert line in martlet.martlet("groups", "export", "--all")
    assert "use JSON" in queue.groups("export", "--format", "csv", status=1)
    martlet.martlet("groups", "import", "--group", imported, "--execute", stdin=line)
    assert queue.consume("--max", "1", group=imported) == ["v2"]
    martlet.martlet("groups", "reset-offsets", plain, "--to-group", queue.name, "--execute")
    assert martlet.martlet("groups", "export", plain, "--format", "csv") == f"{queue.name},0,2\n"


def test_mistakes_fail_and_leave_the_queue_unchanged(martlet: Node, tmp_path: Path) -> None:
    queue, script = Queue(martlet), tmp_path / "kafka-consumer-groups"
    assert "needs a name" in queue.groups("configure", "--dead-letter-topic", "", status=64)
    assert "mistyped" in queue.groups("redrive", "--topic", "mistyped", "--execute", status=1)
    assert "original offset 99" in queue.groups("redrive", "--offset", "99", "--execute", status=1)
    assert "share group" in queue.groups("history", status=1)
    script.symlink_to(Path(binary()).resolve())
    for words in (["--reset-offsets", "--all-topics", "--to-latest", "--execute"], ["--delete-offsets", "--topic", queue.name]):
        command = [script, "--bootstrap-server", martlet.address, "--group", queue.name, *words]
        done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE, check=False)
        assert done.returncode == 1 and "share group" in done.stdout
    assert queue.json("describe")["lag"] == 6


def test_inspection_and_redrive_need_acls_on_the_group_and_the_topic(new_node: Callable[..., Node]) -> None:
    node = new_node(CONFIG)
    add_users(node)
    queue = Queue(node)
    queue.reject_all()

    def as_alice(command: str, *words: str, status: int = 0) -> str:
        login = {"bootstrap": f"127.0.0.1:{node.login_port}", "MARTLET_USER": "alice", "MARTLET_PASSWORD": "secret"}
        return node.martlet("groups", command, queue.name, *words, status=status, **login)

    assert "GROUP_AUTHORIZATION_FAILED" in as_alice("unfinished", status=1)
    acls(node, "add", "alice", "--allow", "describe", "--group", queue.name)
    assert "no start offsets" in as_alice("describe"), "the topic is hidden"
    acls(node, "add", "alice", "--allow", "read", "--topic", f"dlq.{queue.name}")
    redrive = ("redrive", "--dead-letter-topic", f"dlq.{queue.name}", "--execute")
    for missing in ("group", "topic"):
        assert f"{missing.upper()}_AUTHORIZATION_FAILED" in as_alice(*redrive, status=1)
        acls(node, "add", "alice", "--allow", "read", f"--{missing}", queue.name)
    assert as_alice(*redrive).startswith("6 redriven")


def test_copies_of_dead_letters_need_acls_on_both_ends(new_node: Callable[..., Node]) -> None:
    node = new_node(CONFIG)
    add_users(node)
    queue = Queue(node)
    queue.reject_all()
    letters = f"dlq.{queue.name}"
    node.martlet("topics", "delete-records", queue.name, "--before-offset", "6", "--execute")
    for topic in ("own", "foreign"):
        node.martlet("topics", "create", topic, "--partitions", "1")
    acls(node, "add", "alice", "--allow", "read", "--group", queue.name, "--topic", queue.name, "--topic", "foreign")
    acls(node, "add", "alice", "--allow", "write", "--topic", "own", "--topic", letters)

    def copy(target: str, status: int) -> str:
        login = {"bootstrap": f"127.0.0.1:{node.login_port}", "MARTLET_USER": "alice", "MARTLET_PASSWORD": "secret"}
        return node.martlet("groups", "redrive", queue.name, "--dead-letter-topic", letters, "--copy-expired-to", target, "--execute", status=status, **login)

    def copies(target: str) -> list[str]:
        return re.findall(r"(?m)^v\d$", node.martlet("consume", target))

    assert "TOPIC_AUTHORIZATION_FAILED" in copy("own", status=1)
    acls(node, "add", "alice", "--allow", "read", "--topic", letters)
    assert "TOPIC_AUTHORIZATION_FAILED" in copy("foreign", status=1)
    assert copies("own") == copies("foreign") == []
    copy("own", status=0)
    assert copies("own") == [f"v{number}" for number in range(6)]


def test_consume_reads_from_several_leaders_and_its_acknowledgements_survive_one(new_cluster: Callable[..., Cluster]) -> None:
    cluster, values = new_cluster(3), [f"v{number}" for number in range(9)]
    run = cluster.nodes[0].martlet
    run("topics", "create", "jobs", "--partitions", "3")
    run("produce", "jobs", "-K:", stdin="".join(f"{value}:{value}\n" for value in values))
    run("groups", "reset-offsets", "workers", "--share", "--topic", "jobs", "--to-earliest", "--execute")
    printed = run("consume", "jobs", "--share-group", "workers", "--max", "5")
    cluster.leader("jobs", 0).kill()
    printed += run("consume", "jobs", "--share-group", "workers", "--max", "4", "--follow", bootstrap=cluster.address)
    assert sorted(re.findall(r"(?m)^v\d$", printed)) == values


def test_the_benchmark_finishes_every_record_and_deletes_its_group(martlet: Node) -> None:
    for words, lag in ((["--keys", "10"], 0), (["--rate", "500"], 0), (["--release"], 100)):
        report = json.loads(martlet.martlet("bench", "queue", "--partitions", "3", "--workers", "3", "--records", "100", *words).splitlines()[0])
        assert report["lag"] == lag and report["ratio"] > 0, report
    assert "bench-queue" not in martlet.martlet("groups", "list")


def worker_of_the_manual(node: Node, name: str) -> str:
    """Its source, for a topic and a group of that name."""
    [source] = re.findall(r"(?ms)^```python\n(.*?)^```", (ROOT / "docs/start/queues.md").read_text())
    assert '"localhost:9092"' in source
    return re.sub(r'"mail(ers)?"', f'"{name}"', source.replace("localhost:9092", node.address))


def test_the_worker_of_the_manual_runs(martlet: Node) -> None:
    queue = Queue(martlet)
    source = worker_of_the_manual(martlet, queue.name)
    with subprocess.Popen([sys.executable, "-uc", source], stdout=subprocess.PIPE, text=True) as worker:
        try:
            assert select.select([worker.stdout], [], [], DEADLINE)[0] and worker.stdout.readline() == "sending v0\n"
            until("the worker has accepted all records", lambda: queue.json("describe")["lag"] == 0)
        finally:
            worker.kill()


def test_the_workers_of_the_manual_run_each_job_once_although_its_batch_outlasts_the_lock(martlet: Node, tmp_path: Path) -> None:
    """One batch has 40 s of work, and the default lock lasts 30 s."""
    queue = Queue(martlet)
    assert len(queue.consume("--max", "6")) == 6
    producer = Producer({"bootstrap.servers": martlet.address, "linger.ms": 10_000})
    producer.list_topics(queue.name, DEADLINE)
    for job in range(2000):
        producer.produce(queue.name, str(job))
    assert producer.flush(DEADLINE) == 0
    source, count = re.subn(r"(?m)^( +)print\(", r"\1time.sleep(0.02)\n\g<0>", worker_of_the_manual(martlet, queue.name))
    assert count == 1
    outputs = [tmp_path / f"worker-{number}" for number in range(4)]

    def runs() -> list[str]:
        return [line for output in outputs for line in output.read_text().splitlines()]

    with contextlib.ExitStack() as stack:
        for output in outputs:
            file = stack.enter_context(output.open("w"))
            worker = stack.enter_context(subprocess.Popen([sys.executable, "-uc", f"import time\n{source}"], stdout=file))
            stack.callback(worker.kill)
        until("the workers have run 2,000 jobs", lambda: len(runs()) >= 2000)
        until("all jobs are accepted, or one is repeated", lambda: len(runs()) > 2000 or queue.json("describe")["lag"] == 0)
    assert sorted(runs()) == sorted(f"sending {job}" for job in range(2000))

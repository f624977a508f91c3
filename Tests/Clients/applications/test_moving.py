"""The way from one cluster to another, and back, as docs/kafka/copying.md has it."""

import importlib
import json
import os
import pathlib
import random
import signal
import subprocess
import sys
import types
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from harness.node import ROOT, Node, binary
from harness.ports import free_port
from harness.proxy import Proxy
from harness.records import fresh
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=120)

SCRIPT = str(ROOT / "scripts/copy-records")
PARTITIONS = 3

INTERRUPTED = """
import os, runpy, sys
script, number, share = sys.argv[1], int(sys.argv[2]), float(sys.argv[3])
sys.path.insert(0, os.path.dirname(script))
from lib.copying.writer import Writer
write = Writer.write
def write_some(self, records, planned_at):
    Writer.write, count = write, int(len(records) * share)
    first = write(self, records[:count], planned_at)
    os.kill(os.getpid(), number)
    rest = None if first is None else write(self, records[count:], planned_at)
    return None if rest is None else first + rest
Writer.write = write_some
sys.argv[:4] = [script]
runpy.run_path(script, run_name="__main__")
"""
"""Runs the script, and sends it a signal when it has written a share of its first plan."""

Clusters = tuple[Node, Node]
"""The old one and the new one."""


def martlet(node: Node, *arguments: str, stdin: str = "") -> str:
    """What a command prints."""
    done = subprocess.run([binary(), *arguments, "--bootstrap", node.address], input=stdin, capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == 0, done.stderr
    return done.stdout


def copy(old: Node, new: Node, *arguments: str, status: int = 0) -> str:
    """What scripts/copy-records prints: its result, or its messages if it is meant to fail."""
    done = subprocess.run([sys.executable, SCRIPT, old.address, new.address, *arguments], capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == status, done.stderr
    return done.stderr if status else done.stdout


def interrupted(clusters: Clusters, topic: str, number: signal.Signals, share: float) -> subprocess.Popen[str]:
    """Returns when the script has been killed or stopped. The short timeout shortens the wait of the next run."""
    arguments = [SCRIPT, str(number.value), str(share), *(node.address for node in clusters), topic, "--to", "message.timeout.ms=1500"]
    process = subprocess.Popen([sys.executable, "-c", INTERRUPTED, *arguments], stderr=subprocess.PIPE, text=True)
    state = until("the signal", lambda: os.waitid(os.P_PID, process.pid, os.WEXITED | os.WSTOPPED | os.WNOWAIT | os.WNOHANG))
    assert state.si_status == number, process.communicate()[1]
    return process


def create(clusters: Clusters, *settings: str) -> str:
    topic = fresh("orders")
    configs = [word for setting in ("retention.ms=-1", *settings) for word in ("--config", setting)]
    for node in clusters:
        martlet(node, "topics", "create", topic, "--partitions", str(PARTITIONS), *configs)
    return topic


def produce(node: Node, topic: str, numbers: range, producer: Producer | None = None) -> None:
    """Records with everything that a record can have; every seventh has no value."""
    producer = Producer({"bootstrap.servers": node.address}) if producer is None else producer
    for n in numbers:
        value = b"%d" % n if n % 7 else None
        producer.produce(topic, value, b"k%d" % n, n % PARTITIONS, timestamp=1_700_000_000_000 + n, headers=[("n", b"%d" % n), ("none", None)])
    assert producer.flush(DEADLINE) == 0


def stored(node: Node, topic: str, group: str = "nobody", isolation: str = "read_uncommitted") -> list[tuple]:
    """The records that a group has yet to read: partition, offset, key, value, headers and timestamp."""
    settings = {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False, "enable.partition.eof": True}
    consumer = Consumer({"bootstrap.servers": node.address, "isolation.level": isolation, "fetch.wait.max.ms": 10, **settings})
    consumer.assign([TopicPartition(topic, partition) for partition in range(PARTITIONS)])
    records, ended = [], set()
    while len(ended) < PARTITIONS:
        record = consumer.poll(DEADLINE)
        if record.error():
            assert record.error().name() == "_PARTITION_EOF", record.error()
            ended.add(record.partition())
        else:
            records.append((record.partition(), record.offset(), record.key(), record.value(), record.headers(), record.timestamp()))
    consumer.close()
    return sorted(records, key=lambda record: record[:2])


def without_offsets(records: list[tuple]) -> list[tuple]:
    return [record[:1] + record[2:] for record in records]


def commit(node: Node, topic: str, offsets: dict[str, int]) -> str:
    """Gives each group its offset in all partitions, and returns their export."""
    rows = "".join(f"{group},{topic},{partition},{offset}\n" for group, offset in offsets.items() for partition in range(PARTITIONS))
    martlet(node, "groups", "import", "--no-translate", "--execute", stdin=rows)
    return martlet(node, "groups", "export", *offsets)


def assert_groups_move(old: Node, new: Node, topic: str, *offsets: int) -> None:
    """After the import, a group with any of these offsets reads what it would have read in the old cluster."""
    groups = {f"{topic}-at-{offset}": offset for offset in offsets}
    martlet(new, "groups", "import", "--execute", stdin=commit(old, topic, groups))
    for group in groups:
        unread = (without_offsets(stored(node, topic, group, "read_committed")) for node in (old, new))
        assert next(unread) == next(unread), group


def delete(node: Node, topic: str, offset: int) -> None:
    martlet(node, "topics", "delete-records", topic, "--before-offset", str(offset), "--execute")


@pytest.fixture(scope="module")
def clusters(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Clusters]:
    """Two single nodes."""
    nodes = Node(tmp_path_factory.mktemp("old"), {"log.retention.check.interval.ms": 200, "log.cleaner.backoff.ms": 200}), Node(tmp_path_factory.mktemp("new"))
    for node in nodes:
        node.start()
    yield nodes
    for node in nodes:
        node.stop()


def test_a_topic_and_its_groups_move_to_another_cluster_and_back(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(300))
    assert copy(old, new, topic) == "300 records copied\n"
    produce(old, topic, range(300, 400))
    assert copy(old, new, topic, "--to", "queue.buffering.max.messages=40") == "100 records copied\n"
    assert stored(old, topic) == stored(new, topic)
    assert_groups_move(old, new, topic, 33)

    assert "partition 0: records before offset 134 were copied from TO" in copy(new, old, topic, status=1)
    martlet(new, "groups", "reset-offsets", "martlet-copy", "--topic", topic, "--to-latest", "--execute")
    produce(new, topic, range(400, 450))
    assert copy(new, old, topic) == "50 records copied\n"
    assert "partition 0: records before offset 150 were copied from TO" in copy(old, new, topic, status=1)
    assert stored(old, topic) == stored(new, topic)


def test_shifted_offsets_are_translated_after_a_resumed_run_and_in_a_rollback(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(300))
    delete(old, topic, 40)
    copy(old, new, topic)
    assert f"0 records copied\n{topic}, partition 0: offset 99 of the old cluster is 59 in the new one" in copy(old, new, topic)
    assert_groups_move(old, new, topic, 40, 50, 100)

    own = martlet(new, "groups", "export", f"{topic}-at-50")
    assert [row["new"] for row in json.loads(martlet(new, "groups", "import", "--output", "json", stdin=own))["partitions"]] == [10] * 3
    produce(old, topic, range(300, 303))
    ahead = commit(old, topic, {f"{topic}-ahead": 101})
    assert "has only reached offset 100" in new.martlet("groups", "import", "--execute", stdin=ahead, status=1)
    copy(old, new, topic)

    martlet(new, "groups", "reset-offsets", "martlet-copy", "--topic", topic, "--to-latest", "--execute")
    produce(new, topic, range(303, 330))
    assert "27 records copied" in copy(new, old, topic)
    assert_groups_move(new, old, topic, 5, 61, 65)


def test_offsets_of_a_transactional_and_compacted_topic_are_translated(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    # A segment's age goes by timestamps, and only the markers have current ones. Transactions follow each other within milliseconds.
    martlet(old, "topics", "alter", topic, *"--config cleanup.policy=compact --config segment.ms=1 --config min.cleanable.dirty.ratio=0".split())
    producer = Producer({"bootstrap.servers": old.address, "transactional.id": topic})
    producer.init_transactions(DEADLINE)
    for numbers, end in ((range(30), "commit"), (range(30, 60), "abort"), (range(9, 15), "commit"), (range(60, 66), "abort")):
        producer.begin_transaction()
        produce(old, topic, numbers, producer)
        getattr(producer, f"{end}_transaction")(DEADLINE)
    until("compaction", lambda: len(stored(old, topic, isolation="read_committed")) == 30, pause=0.3)
    producer.begin_transaction()
    produce(old, topic, range(66, 69), producer)
    assert "an open transaction holds back offsets 28 to 28" in copy(old, new, topic, status=1)
    producer.commit_transaction(DEADLINE)
    until("the markers", lambda: len(stored(old, topic, isolation="read_committed")) == 33)
    assert "3 records copied" in copy(old, new, topic)
    assert without_offsets(stored(new, topic)) == without_offsets(stored(old, topic, isolation="read_committed"))
    assert_groups_move(old, new, topic, 4, 15, 23, 30)


def test_a_copy_is_exact_after_it_was_killed_before_in_and_after_a_write(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(300))
    for share in (0, 0.5, 1):
        interrupted(clusters, topic, signal.SIGKILL, share).communicate()
    assert "has only reached offset" in new.martlet("groups", "import", stdin=commit(old, topic, {topic: 100}), status=1)
    copy(old, new, topic)
    assert stored(old, topic) == stored(new, topic)
    assert_groups_move(old, new, topic, 70)


def test_records_and_markers_of_another_producer_are_not_taken_for_copies(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(300))
    other = Producer({"bootstrap.servers": new.address, "transactional.id": topic})
    other.init_transactions(DEADLINE)
    other.begin_transaction()
    produce(new, topic, range(1000, 1003), other)
    interrupted(clusters, topic, signal.SIGKILL, 0.5).communicate()
    other.commit_transaction(DEADLINE)
    produce(new, topic, range(1003, 1600))
    copy(old, new, topic)
    martlet(new, "groups", "import", "--execute", stdin=commit(old, topic, {topic: 80}))
    for group in ("nobody", topic):
        assert without_offsets([record for record in stored(new, topic, group) if int(record[2][1:]) < 1000]) == without_offsets(stored(old, topic, group))


def test_a_second_copy_takes_over_from_a_paused_one_which_then_writes_nothing(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(300))
    first = interrupted(clusters, topic, signal.SIGSTOP, 0.5)
    try:
        copy(old, new, topic)
    finally:
        first.send_signal(signal.SIGCONT)
    assert f"another run has taken over topic {topic}" in first.communicate(timeout=DEADLINE)[1]
    assert (first.returncode, stored(new, topic)) == (1, stored(old, topic))


def test_a_copy_outlasts_a_killed_target(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(300))
    process = interrupted(clusters, topic, signal.SIGSTOP, 0.5)
    new.kill()
    process.send_signal(signal.SIGCONT)
    try:
        assert "trying again" in process.stderr.readline()
    finally:
        new.start()
    messages = process.communicate(timeout=DEADLINE)[1]
    assert process.returncode == 0, messages
    assert stored(new, topic) == stored(old, topic)


def test_large_records_are_copied_if_they_fit_and_a_rejected_one_is_not_skipped(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters, "max.message.bytes=3000000")
    producer = Producer({"bootstrap.servers": old.address, "message.max.bytes": 10**7, "compression.type": "lz4", "batch.num.messages": 1})
    noise = random.Random(1).randbytes
    for value in (b"", noise(2_000_000), b"fits only compressed" * 200_000, b"small"):
        producer.produce(topic, value, b"", 0)
    assert producer.flush(DEADLINE) == 0
    assert copy(old, new, topic) == "4 records copied\n"

    martlet(new, "topics", "alter", topic, "--config", "max.message.bytes=10000")
    for value in (noise(20_000), *[noise(1000)] * 30):
        producer.produce(topic, value, partition=0)
    assert producer.flush(DEADLINE) == 0
    error = copy(old, new, topic, "--to", "message.timeout.ms=1500", status=1)
    assert "at or after offset 4: Broker: Message size too large" in error
    martlet(new, "topics", "alter", topic, "--config", "max.message.bytes=21000")
    assert copy(old, new, topic) == "31 records copied\n"
    assert stored(new, topic) == stored(old, topic)


def test_records_that_were_deleted_before_the_copy_are_reported_and_a_new_target_starts_over(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(30))
    copy(old, new, topic)
    produce(old, topic, range(30, 90))
    delete(old, topic, 15)
    assert "partition 2: offsets 10 to 14 were deleted before they were copied" in copy(old, new, topic, status=1)
    martlet(new, "topics", "delete", topic)
    martlet(new, "topics", "create", topic, "--partitions", str(PARTITIONS), "--config", "retention.ms=-1")
    assert "45 records copied" in copy(old, new, topic)
    assert_groups_move(old, new, topic, 20)


def test_the_table_of_kafkas_tool_is_imported_and_translated(clusters: Clusters, tmp_path: pathlib.Path) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(60))
    delete(old, topic, 5)
    copy(old, new, topic)

    def table(group: str, *rows: tuple[object, ...]) -> str:
        """With the format string of Kafka's ConsumerGroupCommand."""
        layout = f"\n%-{max(15, len(group))}s %-{max(15, len(topic))}s %-10s %-15s %-15s %-15s %-15s %-15s %s"
        heading = "GROUP TOPIC PARTITION CURRENT-OFFSET LOG-END-OFFSET LAG CONSUMER-ID HOST CLIENT-ID".split()
        return layout % tuple(heading) + "".join(layout % (group, *row, "-", "-", "my client") for row in rows) + "\n"

    text = "\nConsumer group 'a' has no active members.\n" + table("a", (topic, 0, 12, 20, 8), (topic, 1, "-", 20, "-"), ("-",) * 5)
    text += "\nWarning: Consumer group 'größe 2 b' is rebalancing.\n" + table("größe 2 b", (topic, 2, 20, 20, 0))
    file = tmp_path / "groups.txt"
    file.write_text(text, encoding="utf-8-sig", newline="\r\n")
    said = new.martlet("groups", "import", str(file), "--execute")
    assert "translated from 12" in said and f"skipped {topic}-1 of a" in said and "the file does not name its cluster" in said
    assert martlet(new, "groups", "export", "a", "größe 2 b", "--format", "csv") == f'a,{topic},0,7\n"größe 2 b",{topic},2,15\n'
    file.write_text(text + "\nError: Consumer group 'c' does not exist.\n")
    assert "offsets may be missing" in new.martlet("groups", "import", str(file), status=1)


def test_an_import_says_which_offsets_it_cannot_translate(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(30))
    exported = commit(old, topic, {topic: 2})
    assert "are not translated" in new.martlet("groups", "import", stdin=exported)
    assert "a reset does not translate" in new.martlet("groups", "reset-offsets", topic, "--from-file", "-", stdin=exported)
    commit(old, topic, {"martlet-copy": 5})
    assert "15 records copied" in copy(old, new, topic)
    assert "the copy started at a later offset" in new.martlet("groups", "import", "--execute", stdin=exported, status=1)


def test_a_topic_that_is_not_there_is_neither_copied_nor_made(clusters: Clusters) -> None:
    old, new = clusters
    assert "absent has 0 partitions in the old cluster" in copy(old, new, "absent", status=1)
    assert "absent" not in martlet(new, "topics", "list")


def test_the_documented_pipeline_carries_inherited_retention_over(new_node: Callable[..., Node]) -> None:
    old, new = new_node({"log.retention.hours": 2160}), new_node({"log.retention.bytes": 1000})
    martlet(old, "cluster", "configure", "message.max.bytes=5000000")
    martlet(old, "topics", "create", "ledger", "--config", "cleanup.policy=compact,delete")
    pipeline = (ROOT / "docs/kafka/copying.md").read_text().partition("## Create the topics")[2].split("```")[1].removeprefix("sh")
    variables = {"OLD": old.address, "NEW": new.address, "PATH": f"{os.path.dirname(os.path.abspath(binary()))}:{os.environ['PATH']}"}
    subprocess.run(["bash", "-o", "pipefail", "-c", pipeline], env={**os.environ, **variables}, check=True, timeout=DEADLINE)
    expected = {"cleanup.policy": "compact,delete", "max.message.bytes": "5000000", "retention.bytes": "-1", "retention.ms": "7776000000"}
    assert json.loads(martlet(new, "topics", "describe", "ledger", "-o", "json"))["configs"] == expected


def test_a_topic_that_would_lose_records_or_timestamps_is_refused(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters, "message.timestamp.type=LogAppendTime")
    martlet(new, "topics", "alter", topic, *"-c retention.ms=7d -c retention.bytes=1GiB -c cleanup.policy=compact,delete".split())
    produce(old, topic, range(3))
    said = copy(old, new, topic, status=1)
    corrections = ["retention.ms=-1", "retention.bytes=-1", "cleanup.policy=delete", "message.timestamp.type=CreateTime"]
    assert all(f"--config {setting}`" in said for setting in corrections) and stored(new, topic) == []
    martlet(new, "topics", "alter", topic, "--config", corrections[-1])
    copy(old, new, topic, "--accept-loss")
    assert [record[-1][1] for record in stored(new, topic)] == [record[-1][1] for record in stored(old, topic)]


def test_a_compressed_topic_stays_small_and_deleted_copies_are_reported(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters, "retention.bytes=1GiB")
    martlet(old, "produce", topic, "-p", "0", "-z", "zstd", stdin="".join(f"{'page view ' * 20}{n * 7919 % 10007}\n" for n in range(2000)))
    copy(old, new, topic)
    there, here = (json.loads(martlet(node, "topics", "describe", topic, "-o", "json"))["partitions"][0]["bytes"] for node in clusters)
    assert here < 2 * there
    delete(old, f"{topic}:0", 10)
    delete(new, f"{topic}:0", 30)
    assert "deleted the copies of offsets 10 to 29" in copy(old, new, topic, status=1)


def test_a_partition_that_is_added_stops_a_following_copy(clusters: Clusters) -> None:
    (old, new), topic = clusters, create(clusters)
    produce(old, topic, range(3))
    with subprocess.Popen([sys.executable, SCRIPT, old.address, new.address, topic, "--follow"], stderr=subprocess.PIPE, text=True) as process:
        try:
            until("the copy runs", lambda: len(stored(new, topic)) == 3, pause=0.3)
            martlet(old, "topics", "alter", topic, "--partitions", "4")
            martlet(old, "produce", topic, "-p", "3", "--value", "late")
            assert f"alter {topic} --partitions 4" in process.communicate(timeout=DEADLINE)[1] and process.returncode == 1
        finally:
            process.kill()
    martlet(new, "topics", "alter", topic, "--partitions", "4")
    copy(old, new, topic)
    assert martlet(new, "consume", f"{topic}:3") == "late\n"


def test_requests_for_partitions_have_the_timeout_that_kafka_needs(new_node: Callable[..., Node]) -> None:
    port, create_partitions = free_port(), 37
    node = new_node({"advertised": f"127.0.0.1:{port}"})
    with Proxy(port, node.port) as proxy:
        martlet(node, "topics", "create", "t")
        martlet(node, "topics", "alter", "t", "--partitions", "9")
    assert [int.from_bytes(sent.tail[-6:-2]) for sent in proxy.exchanges if sent.key == create_partitions] == [30_000] * 2


def test_retention_that_a_server_does_not_report_is_a_risk(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.syspath_prepend(ROOT / "scripts")
    monkeypatch.setattr(sys, "dont_write_bytecode", True)
    cluster = types.SimpleNamespace(configs=lambda topic: {"cleanup.policy": "delete", "retention.ms": "1000"})
    [problem] = importlib.import_module("lib.copying.losses").lossy_settings(cluster, cluster, "t")
    assert "cannot be compared" in problem

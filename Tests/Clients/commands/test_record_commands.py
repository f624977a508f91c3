"""`martlet consume` and `martlet produce`, against records that kcat and confluent-kafka write and read."""

import base64
import contextlib
import dataclasses
import json
import os
import pathlib
import pty
import random
import re
import shlex
import signal
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import TopicPartition

from adapters import offsets
from adapters.confluent import Confluent
from harness.node import DEADLINE, Node, binary
from harness.ports import free_port
from harness.proxy import Proxy
from harness.records import Record, fresh
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=30)

MINUTE = 60_000
PRODUCE = 0


class Shell:
    """The two commands and two other clients, all pointed at one node."""

    def __init__(self, node: Node) -> None:
        self.address = node.address
        self.client = Confluent(node.address)

    def command(self, *words: str) -> list[str]:
        return [binary(), *words, "--bootstrap", self.address, "--timeout", str(DEADLINE)]

    def run(self, *words: str, data: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        return subprocess.run(self.command(*words), input=data, capture_output=True, timeout=2 * DEADLINE)

    def out(self, *words: str, data: bytes = b"") -> bytes:
        done = self.run(*words, data=data)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def values(self, *words: str) -> list[str]:
        return self.out("consume", *words).decode().split()

    def failure(self, *words: str, data: bytes = b"") -> str:
        done = self.run(*words, data=data)
        assert done.returncode in (1, 64) and not done.stdout, done
        assert b"trying again" not in done.stderr
        return done.stderr.decode()

    def kcat(self, *words: str, data: bytes = b"") -> bytes:
        return subprocess.run(["kcat", "-q", "-b", self.address, *words], input=data, capture_output=True, check=True, timeout=DEADLINE).stdout

    def topic(self, *partitions: list[Record], name: str = "", configs: dict[str, str] | None = None) -> str:
        name = name or fresh("commands")
        self.client.create_topic(name, max(1, len(partitions)), configs)
        for index, records in enumerate(partitions):
            if records:
                offsets(self.client.produce(name, index, records))
        return name

    def records(self, topic: str, partition: int = 0) -> list[Record]:
        start, end = self.client.watermarks(topic, partition)
        return self.client.consume(topic, partition, start, end - start)

    def pairs(self, topic: str) -> list[tuple[bytes | None, bytes | None]]:
        return [(record.key, record.value) for record in self.records(topic)]

    @contextlib.contextmanager
    def following(self, path: pathlib.Path, *words: str) -> Iterator[subprocess.Popen[bytes]]:
        with path.open("wb") as file, subprocess.Popen(self.command("consume", *words), stdout=file) as process:
            try:
                yield process
            finally:
                process.kill()


@pytest.fixture
def shell(martlet: Node) -> Shell:
    return Shell(martlet)


def texts(*values: object) -> list[Record]:
    return [Record(str(value).encode()) for value in values]


def awkward() -> list[Record]:
    headers = (("same", b"1"), ("same", b"2"), ("null", None), ("empty", b""), ("binary", b"\xff\x00"))
    return [
        Record(bytes(range(256)), b"\x80key", headers, 1_700_000_000_123),
        Record(None, b"tombstone", (), 1_700_000_000_000),
        Record(b"", b"", (), 1),
        Record(None, None, (), 1_700_000_000_001),
        Record('\ufeff"a"\\\r\n\0\x1b[31m\u2028e\u0301😀'.encode(), "\ufeff".encode(), (), 1_700_000_000_002),
    ]


def test_a_round_trip_through_json_is_exact(shell: Shell) -> None:
    source, copy = shell.topic(awkward(), [], awkward()[::-1]), shell.topic([], [], [])
    lines = shell.out("consume", source, "--output", "json")
    shell.out("produce", copy, "--input", "json", "-z", "zstd", data=lines)
    for partition, sent in ((0, awkward()), (1, []), (2, awkward()[::-1])):
        assert [dataclasses.replace(r, partition=None, offset=None, timestamp_type=None) for r in shell.records(copy, partition)] == sent
    small = shell.topic()
    assert "--repartition" in shell.failure("produce", small, "--input", "json", data=lines)
    shell.out("produce", small, "--input", "json", "--repartition", "--timestamp", "1970-01-02", data=lines)
    assert [record.timestamp for record in shell.records(small)] == [86_400_000] * 10


def test_random_records_survive_a_round_trip_through_json(shell: Shell) -> None:
    chance = random.Random(1)
    parts = [b"a", b"\xff", b"\0", b"\r\n", b'"', b"\\", b"{", *(text.encode() for text in ("\ufeff", "\ufffd", "\u0301", "\u00e9", "\u2028"))]

    def field() -> bytes | None:
        return None if chance.random() < 0.1 else b"".join(chance.choices(parts, k=chance.randrange(4)))

    sent = [Record(field(), field(), tuple(("h", field()) for _ in range(chance.randrange(3))), 1 + chance.randrange(2**41)) for _ in range(300)]
    settings = {"retention.ms": "-1", "message.timestamp.after.max.ms": str(2**62)}
    source, copy = shell.topic(sent, configs=settings), shell.topic(configs=settings)
    shell.out("produce", copy, "--input", "json", data=shell.out("consume", source, "--output", "json"))
    assert shell.records(copy) == shell.records(source)


def test_json_keeps_its_topic_a_binary_header_name_and_a_missing_timestamp(shell: Shell) -> None:
    header = {"name": "\ufffd", "nameBase64": base64.b64encode(b"\xff").decode()}
    line = {"topic": shell.topic(), "partition": 0, "offset": 0, "timestamp": -1, "value": "v", "headers": [header]}
    shell.out("produce", "--input", "json", data=json.dumps(line).encode())
    assert json.loads(shell.out("consume", str(line["topic"]), "-J")) == line


def test_json_that_is_not_a_record_sends_nothing(shell: Shell) -> None:
    topic = shell.topic()
    for line, cause in [
        ('{"key":"k","valeu":"v"}', "unknown field 'valeu'"),
        ('{"value":"v","payload":"v"}', "exclude each other"),
        ('{"payload":null,"payload_error":"not Avro"}', "unknown field 'payload_error'"),
        ('{"headers":["name"]}', "no value"),
        ('{"value":{"a":1}}', "value must be a string"),
        ('{"valueBase64":"*"}', "not valid base64"),
        ('{"headers":[{"value":"v"}]}', "no name"),
        ('{"value"', "one JSON object on each line"),
    ]:
        said = shell.failure("produce", topic, "--input", "json", data=b'{"value":"good"}\n\n' + line.encode() + b"\n")
        assert "line 3" in said and cause in said
    assert shell.records(topic) == []


def test_the_json_of_kcat_and_rpk_is_produced(shell: Shell) -> None:
    sent = [Record(b"v", b"k", (("a", b"1"), ("a", None)), 1_700_000_000_123), Record(None, b"gone", (), 5)]
    source, copy = shell.topic(sent), shell.topic()
    shell.out("produce", copy, "--input", "json", data=shell.kcat("-C", "-t", source, "-e", "-J"))
    rpk = {"topic": source, "key": "k", "value": "}", "headers": [{"key": "h", "value": "1"}], "timestamp": 7, "partition": 0, "offset": 9}
    shell.out("produce", copy, "--input", "json", data=f"{json.dumps(rpk, indent=2)}\n{json.dumps(rpk)}\n".encode())
    assert "not closed" in shell.failure("produce", copy, "--input", "json", data=json.dumps(rpk, indent=2)[:-1].encode())
    stored = [dataclasses.replace(r, partition=None, offset=None, timestamp_type=None) for r in shell.records(copy)]
    assert stored == sent + [Record(b"}", b"k", (("h", b"1"),), 7)] * 2


def test_a_record_is_not_taken_for_the_password(shell: Shell) -> None:
    advice = "set MARTLET_PASSWORD, or give --password-file"
    assert f"cannot supply the password: {advice}" in shell.failure("produce", "orders", "--user", "alice", data=b"record\n")
    assert f"no password was read from standard input: {advice}" in shell.failure("topics", "list", "--user", "alice")


def test_the_flags_and_the_zoneless_time_of_kafkas_tools_are_accepted(shell: Shell, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("TZ", "Asia/Tokyo")
    topic = shell.topic([Record(b"v", None, (), 1_700_000_000_000 + n) for n in range(3)])
    shell.out("groups", "reset-offsets", "--group", topic, "--topic", topic, "--to-datetime", "2023-11-14T22:13:20.001", "--create", "--execute")
    assert json.loads(shell.out("groups", "describe", f"--group={topic}", "-o", "json"))["lag"] == 2
    words = ["--brokers", shell.address, "topics", "describe", "--topic", topic]
    assert subprocess.run([binary(), *words], capture_output=True, text=True, timeout=DEADLINE).stdout.startswith(topic)


def test_format_strings_print_what_kcat_prints(shell: Shell) -> None:
    topic = shell.topic(awkward()[1:], [Record(b"v\xff", b"k", (("a", b"1"), ("b", None)), 1_700_000_000_123)])
    for options in (["-f", r"%t [%p] %o %T %K:%k %S:%s %R <%h> 100%%\t\x41\n"], ["-K:"], ["-K", r"\t", "-D", ";"]):
        for partition in ("0", "1"):
            assert shell.out("consume", "-t", topic, "-p", partition, "-e", *options) == shell.kcat("-C", "-t", topic, "-p", partition, "-e", *options)
    printed = shell.out("consume", f"{topic}:1", "-f", "%k{hex} %v{base64} %V %H %h{[%k=%v]} %d %d{iso} %d{strftime[%F]} %{%}")
    assert printed == b"6b dv8= 2 2 [a=1][b=] 1700000000123 2023-11-14T22:13:20.123Z 2023-11-14 {}"
    assert "%x is not supported" in shell.failure("consume", topic, "-f", "%x")
    lines = shell.out("consume", topic, "--output", "text").decode().split("\n")
    assert lines[0] == f"{topic}-0@0\t2023-11-14T22:13:20.000Z\tkey=tombstone\ttombstone"
    assert lines[4:] == [f"{topic}-1@0\t2023-11-14T22:13:20.123Z\tkey=k\theader.a=1\theader.b\tvalue=0x76ff", ""]


def test_only_a_terminal_gets_control_characters_escaped(shell: Shell) -> None:
    topic = shell.topic([Record(b"\x1b[2J")])
    assert shell.out("consume", topic) == b"\x1b[2J\n"
    reading, writing = pty.openpty()
    with os.fdopen(reading, "rb", buffering=0) as screen, os.fdopen(writing, "wb") as terminal:
        subprocess.run(shell.command("consume", topic), stdout=terminal, check=True, timeout=DEADLINE)
        assert screen.read(9) == rb"\u001b[2J"


def test_ranges_of_offsets_and_times(shell: Shell) -> None:
    now = int(time.time() * 1000)
    times = [86_400_000, now - 150 * MINUTE, now - 100 * MINUTE, now - 40 * MINUTE, now]
    topic = shell.topic([Record(b"%d" % index, timestamp=at) for index, at in enumerate(times)], configs={"retention.ms": "-1"})
    for options, expected in [
        ("--from 1 --until 3", "12"),
        ("--from -1h", "34"),
        ("--from -2h --until -1h10m", "2"),
        ("--from 1970-01-03 -n 2", "12"),
        (f"--from {times[2]} --until {times[4]}", "23"),
        ("-o +1 -c1", "1"),
        ("-o 2:4", "23"),
        ("-o @-1h:end", "34"),
        ("--from 9", ""),
        ("--last 2 --until 4", "23"),
    ]:
        assert "".join(shell.values(topic, *options.split())) == expected, options
    for options in ("-o -2", "-o -9", "-o end", f"-o s@{times[1]} -o e@{times[3]}"):
        assert shell.out("consume", topic, "-e", *options.split()) == shell.kcat("-C", "-t", topic, "-e", *options.split()), options
    assert "--output json" in shell.failure("consume", topic, "-o", "json")
    assert "expected" in shell.failure("consume", topic, "--from", "2026-02-31")
    shell.client.delete_records(topic, 0, 3)
    assert "starts at offset 3" in shell.failure("consume", topic, "--from", "0")
    assert shell.values(topic) == ["3", "4"]


def test_the_last_records_are_the_newest_of_all_partitions(shell: Shell) -> None:
    now = int(time.time() * 1000)
    topic = shell.topic(*([Record(b"%d" % at, timestamp=now + at) for at in times] for times in ([1, 2, 6], [3, 5, 7], [], [0])))
    assert shell.values(topic, "--last", "4") == ["3", "5", "6", "7"]
    assert shell.values(topic, "--last", "99") == ["0", "1", "2", "3", "5", "6", "7"]
    assert shell.values(topic, "-o", "-1", "-p", "0,3") == ["6", "0"]


def test_aborted_and_open_transactions_are_left_out_by_default(shell: Shell) -> None:
    topic = shell.topic()
    producer = shell.client.producer(**{"transactional.id": topic, "transaction.timeout.ms": 600_000})
    producer.init_transactions(DEADLINE)
    for value, end in (("committed", producer.commit_transaction), ("aborted", producer.abort_transaction), ("open", None)):
        producer.begin_transaction()
        producer.produce(topic, value, partition=0)
        assert producer.flush(DEADLINE) == 0
        if end:
            end(DEADLINE)
    assert shell.values(topic, "--isolation", "read_uncommitted") == ["committed", "aborted", "open"]
    for options in ([], ["--until", "9"], ["--group", topic], ["--follow", "-n", "1"]):
        done = shell.run("consume", topic, *options)
        assert (done.returncode, done.stdout) == (0, b"committed\n") and f"open transaction in {topic}-0 at offset 4" in done.stderr.decode()
    assert shell.run("consume", topic, "--until", "4").stderr == b""
    assert shell.values(topic, "--last", "1") == ["committed"]
    producer.abort_transaction(DEADLINE)


def test_several_topics_and_a_pattern_that_finds_new_ones(shell: Shell, tmp_path: pathlib.Path) -> None:
    prefix, printed = fresh("pattern"), tmp_path / "printed"
    first, second = shell.topic(texts("a"), name=f"{prefix}-a"), shell.topic(texts("b"), name=f"{prefix}-b")
    assert shell.values(second, first) == shell.values("-r", f"{prefix}-.*") == ["a", "b"]
    assert "whole name" in shell.failure("consume", "-r", prefix)
    with shell.following(printed, "-r", f"{prefix}-.*", "--follow", "-n", "4") as process:
        until("the old records are printed", lambda: len(printed.read_text().split()) == 2)
        shell.topic(texts("c"), name=f"{prefix}-c")
        shell.kcat("-P", "-t", first, data=b"d\n")
        assert process.wait(DEADLINE) == 0
    assert sorted(printed.read_text().split()) == ["a", "b", "c", "d"]


def test_a_group_commits_exactly_what_was_printed_and_is_left_on_a_signal(shell: Shell, tmp_path: pathlib.Path) -> None:
    topic, group, printed = shell.topic(texts(0, 1, 2), texts(3, 4)), fresh("group"), tmp_path / "printed"
    assert shell.values(topic, "-g", group, "-n", "2") == ["0", "1"]
    assert shell.values(topic, "-g", group) == ["2", "3", "4"]
    shell.kcat("-P", "-t", topic, "-p", "1", data=b"5\n")
    with shell.following(printed, topic, "-g", group, "--follow") as process:
        until("the new record is printed", lambda: printed.read_text() == "5\n")
        process.send_signal(signal.SIGINT)
        assert process.wait(DEADLINE) == 0
    assert shell.client.admin().describe_consumer_groups([group])[group].result(DEADLINE).members == []
    with contextlib.closing(shell.client.consumer(**{"group.id": group})) as consumer:
        assert [place.offset for place in consumer.committed([TopicPartition(topic, 0), TopicPartition(topic, 1)], DEADLINE)] == [3, 3]


def test_a_closed_pipe_commits_nothing_and_the_group_is_left(shell: Shell) -> None:
    topic, group = shell.topic(texts(0, 1)), fresh("group")
    reading, writing = os.pipe()
    os.close(reading)
    with os.fdopen(writing, "wb") as pipe:
        done = subprocess.run(shell.command("consume", topic, "-g", group), stdout=pipe, stderr=subprocess.PIPE, timeout=2 * DEADLINE)
    assert done.returncode == -signal.SIGPIPE, done.stderr
    assert shell.client.admin().describe_consumer_groups([group])[group].result(DEADLINE).members == []
    assert shell.values(topic, "-g", group) == ["0", "1"]


def reader(shell: Shell, kind: str, count: int, *settings: str) -> list[str]:
    """The arguments that read a new topic of numbers as a new group."""
    topic = shell.topic(texts(*range(count)))
    if kind == "--share-group":
        shell.out("groups", "configure", topic, *(f"--config={setting}" for setting in ("share.auto.offset.reset=earliest", *settings)))
    return [topic, kind, topic]


@pytest.mark.parametrize("kind", ["--group", "--share-group"])
def test_only_what_the_reader_takes_from_the_pipe_is_finished(shell: Shell, kind: str) -> None:
    words = reader(shell, kind, 1000)
    for command, printed in (("sleep 1", ""), ("head -1", "0\n"), ("head -3", "1\n2\n3\n")):
        line = f"{shlex.join(shell.command('consume', *words))} | {command}"
        done = subprocess.run(["bash", "-o", "pipefail", "-c", line], capture_output=True, text=True, timeout=2 * DEADLINE)
        assert (done.returncode, done.stdout) == (128 + signal.SIGPIPE, printed), done.stderr
    assert sorted(map(int, shell.values(*words))) == list(range(4, 1000))


@pytest.mark.parametrize("kind", ["--group", "--share-group"])
def test_a_signal_ends_the_wait_for_a_reader_and_keeps_its_progress(shell: Shell, kind: str) -> None:
    words = reader(shell, kind, 5)
    with subprocess.Popen(shell.command("consume", *words), stdout=subprocess.PIPE, bufsize=0) as process:
        assert process.stdout and [process.stdout.read(2) for _ in range(2)] == [b"0\n", b"1\n"]
        process.terminate()
        assert process.wait(DEADLINE) == 130
    assert shell.values(*words) == ["2", "3", "4"]


def piped(shell: Shell, words: list[str], script: bool = False) -> subprocess.Popen[bytes]:
    """Starts `consume`, or Kafka's script, with the arguments from `reader`. Nothing reads its output ahead."""
    command = shell.command("consume", *words)
    if script:
        command = ["kafka-console-consumer", "--bootstrap-server", shell.address, "--from-beginning", "--topic", *words[:3]]
    return subprocess.Popen(command, executable=binary(), stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)


@pytest.mark.parametrize("script", [False, True])
def test_a_rebalance_does_not_wait_for_a_slow_reader_to_take_a_whole_poll(shell: Shell, script: bool) -> None:
    words = reader(shell, "--group", 400)
    settings = {"group.id": words[0], "enable.auto.commit": False}
    with piped(shell, [*words, "--follow"], script) as process, contextlib.closing(shell.client.consumer(**settings)) as other:
        try:
            assert process.stdout and process.stdout.read(9) == b"0\n"
            joined: list[object] = []
            other.subscribe([shell.topic()], on_assign=lambda _, places: joined.append(places))
            taken = [0]
            while not joined:
                other.poll(0.2)
                taken.append(int(process.stdout.read(9)))
                assert len(taken) < 100, "the rebalance still waits"
            taken += [int(process.stdout.read(9)) for _ in range(len(taken), 400)]
            assert taken == list(range(400))
        finally:
            process.kill()


@pytest.mark.parametrize("script", [False, True])
def test_a_closed_pipe_ends_the_wait_for_new_records(shell: Shell, script: bool) -> None:
    words = reader(shell, "--group", 1)
    with piped(shell, [*words, "--follow"], script) as process:
        try:
            assert process.stdout and process.stdout.read(9) == b"0\n"
            process.stdout.close()
            assert process.wait(DEADLINE) == (0 if script else -signal.SIGPIPE)
        finally:
            process.kill()
    assert shell.values(*words) == []


@pytest.mark.parametrize("values", [(0, 1, 2, 3), (0, 1, 2, 3, 1)])
def test_a_filter_commits_nothing_after_the_last_record_that_a_closed_pipe_gave(shell: Shell, values: tuple[int, ...]) -> None:
    topic = shell.topic(texts(*values))
    with piped(shell, [topic, "--group", topic, "--contains", "1"]) as process:
        assert process.stdout and process.stdout.read(9) == b"1\n"
        process.stdout.close()
        assert process.wait(DEADLINE) == -signal.SIGPIPE
    assert shell.values(topic, "--group", topic) == [str(value) for value in values[2:]]


@pytest.mark.parametrize("script", [False, True])
def test_a_signal_in_the_middle_of_a_record_is_an_error(shell: Shell, script: bool) -> None:
    topic = shell.topic(texts("x" * 10_000))
    words = [topic, "--group", topic]
    with piped(shell, [*words, "--follow"], script) as process:
        assert process.stdout and process.stderr and process.stdout.read(1) == b"x"
        process.terminate()
        assert process.wait(DEADLINE) == 1 and b"is incomplete" in process.stderr.read()
    assert shell.values(*words) == ["x" * 10_000]


def test_a_share_group_has_its_own_isolation_level(shell: Shell) -> None:
    words = reader(shell, "--share-group", 2)
    for level in ("read_committed", "read_uncommitted"):
        assert "share.isolation.level" in shell.failure("consume", *words, "--isolation", level)
    [advice] = re.findall("delivers aborted records too. `martlet (.*)`", shell.run("consume", *words, "-n", "1").stderr.decode())
    shell.out(*advice.replace("GROUP", words[0]).split())
    done = shell.run("consume", *words, "-n", "1")
    assert (done.stdout, done.stderr) == (b"1\n", b"")


def test_a_reader_that_slows_down_keeps_the_locks_of_its_jobs(new_node: Callable[..., Node]) -> None:
    shell = Shell(new_node({"group.share.min.record.lock.duration.ms": 1000}))
    topic = shell.topic(*[texts(*range(start, start + 1000)) for start in (0, 1000, 2000)])
    shell.out("groups", "configure", topic, "--config=share.auto.offset.reset=earliest", "--config=share.record.lock.duration.ms=2000")
    with piped(shell, [topic, "--share-group", topic]) as process:
        assert process.stdout
        first = b"".join(process.stdout.read(9) for _ in range(1200))
        time.sleep(4)
        rest, said = process.communicate(timeout=DEADLINE)
    assert sorted(map(int, (first + rest).split())) == list(range(3000)) and b"delivered again" not in said


def test_a_slow_reader_keeps_the_locks_of_its_jobs(new_node: Callable[..., Node]) -> None:
    shell = Shell(new_node({"group.share.min.record.lock.duration.ms": 1000}))
    words = reader(shell, "--share-group", 3, "share.record.lock.duration.ms=2000", "share.isolation.level=read_committed")
    with subprocess.Popen(shell.command("consume", *words), stdout=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0) as process:
        assert process.stdout and process.stdout.read(2) == b"0\n"
        time.sleep(4)
        assert process.communicate(timeout=DEADLINE) == (b"1\n2\n", b"")


@pytest.mark.parametrize("form", ["csv", "json"])
def test_offsets_return_to_groups_with_awkward_names(new_node: Callable[..., Node], form: str) -> None:
    shell = Shell(new_node({}))
    topic, names = shell.topic(texts(*range(9))), ["billing ", "billing", "caf\u00e9", "cafe\u0301", "a\nb", "=1+2", "\x1b[2J"]
    lines = [{"group": name, "topic": topic, "partition": 0, "offset": offset} for offset, name in enumerate(names)]
    shell.out("groups", "import", "--execute", data=json.dumps(lines).encode())
    saved = shell.out("groups", "export", "--all", "--format", form)
    assert len(saved.splitlines()) == len(names) and b"\x1b" not in saved
    shell.out("groups", "delete", *names)
    assert shell.out("groups", "export", "--all") == b""
    shell.out("groups", "import", "--execute", data=saved)
    found = map(json.loads, shell.out("groups", "export", "--all").splitlines())
    assert {line["group"]: line["offset"] for line in found} == {name: offset for offset, name in enumerate(names)}


@pytest.mark.parametrize("name", ["-dash2", "it's\n$(two) lines"])
def test_the_advice_to_delete_a_new_group_works_for_any_name(shell: Shell, name: str) -> None:
    topic, environment = shell.topic(), {**os.environ, "MARTLET_BOOTSTRAP": shell.address, "PROGRAM": binary()}
    reset = [binary(), "groups", "reset-offsets", "--topic", topic, "--to-earliest", "--execute", "--", name]
    [advice] = re.findall("run `martlet (.*)`", subprocess.run(reset, env=environment, capture_output=True, text=True, check=True).stderr)
    done = subprocess.run(["bash", "-c", f'"$PROGRAM" {advice}'], env=environment, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.stdout == name.replace("\n", "\\n") + " deleted\n", done.stderr


def test_a_client_id_adds_no_line_to_any_output(shell: Shell) -> None:
    topic = shell.topic(texts(0))
    with contextlib.closing(shell.client.consumer(**{"group.id": topic, "client.id": "app\n  forged  client audit"})) as consumer:
        consumer.subscribe([topic])
        until("the member has joined", lambda: consumer.poll(0.1))
        assert rb'client "app\n  forged  client audit"  host' in shell.out("groups", "describe", topic)
        for command in ("describe", "explain", "delete"):
            done = shell.run("groups", command, topic)
            assert b"forged" in done.stdout + done.stderr and b"\n  forged" not in done.stdout + done.stderr


def test_the_largest_batch_that_a_node_accepts_is_read_and_a_larger_one_names_the_limit(shell: Shell) -> None:
    topic, size = shell.topic(), (128 << 20) - 100
    assert "128 MiB after decompression" in shell.failure("produce", topic, "-z", "zstd", "--file", "-", data=bytes(size + 100))
    shell.out("produce", topic, "-z", "zstd", "--file", "-", data=bytes(size))
    assert shell.values(topic, "-f", "%V") == [str(size)]


def test_a_retry_after_a_lost_response_writes_nothing_twice(new_node: Callable[..., Node]) -> None:
    front = free_port()
    node = new_node({"advertised": f"127.0.0.1:{front}"})
    with Proxy(front, node.port) as proxy:
        shell = Shell(node)
        proxy.responses_to_lose.add(PRODUCE)
        receipts = shell.out("produce", "once", "-p", "0", "--file", "/dev/null", "--file", "-", "--output", "json", data=b"second")
        assert not proxy.responses_to_lose
        assert [json.loads(line)["offset"] for line in receipts.splitlines()] == [0, 1]
        assert shell.out("consume", "once") == b"\nsecond\n"


def test_a_mistyped_topic_or_partition_is_not_retried(new_node: Callable[..., Node]) -> None:
    shell = Shell(new_node({"auto.create.topics.enable": "false"}))
    topic = shell.topic()
    for command in ("consume", "produce"):
        assert "does not exist" in shell.failure(command, topic + "x", data=b"v\n")
        assert "has 1 partition" in shell.failure(command, topic, "-p", "1", data=b"v\n")


def test_produce_says_when_it_creates_a_topic(shell: Shell) -> None:
    topic = fresh("new")
    assert b"created automatically" in shell.run("produce", topic, "--value", "v").stderr
    assert shell.run("produce", topic, "--value", "v").stderr.decode() == f"1 record sent to {topic}\n"


def test_lines_give_the_same_records_however_they_were_saved(shell: Shell) -> None:
    topic, text = shell.topic(), "ké\tv😀\nk2\t\n"
    windows = "\ufeff" + text.replace("\n", "\r\n")
    for data in (text.encode(), windows.encode(), windows.encode("utf-16-le"), windows.encode("utf-16-be")):
        shell.out("produce", topic, "--key-separator", r"\t", data=data)
    assert "UTF-32" in shell.failure("produce", topic, data=text.encode("utf-32"))
    shell.out("produce", topic, "-K", "\t", "--encoding", "utf-16le", data=text.encode("utf-16-le"))
    shell.out("produce", topic, "--encoding", "binary", data=b"\xff\xfe\r\n")
    assert shell.pairs(topic) == [("ké".encode(), "v😀".encode()), (b"k2", b"")] * 5 + [(None, b"\xff\xfe\r")]


def test_lines_without_the_separator_are_sent_without_keys_and_counted(shell: Shell) -> None:
    topic = shell.topic()
    done = shell.run("produce", topic, "-K", ";", data=b"a:1\n")
    assert done.returncode == 0 and b"no key separator in 1 of 1 lines" in done.stderr
    done = shell.run("produce", topic, "-K:", data=b"plain\nb:2\n")
    assert done.returncode == 0 and b"1 of 2 lines" in done.stderr
    assert shell.pairs(topic) == [(None, b"a:1"), (None, b"plain"), (b"b", b"2")]


def test_tombstones_files_and_delimiters(shell: Shell, tmp_path: pathlib.Path) -> None:
    topic, file, contents = shell.topic(), tmp_path / "file", b"\xff\xfe" + bytes(range(256)) * 2000 + b"\r\n"
    file.write_bytes(contents)
    assert "No such file" in shell.failure("produce", topic, "--file", str(file), "--file", str(tmp_path / "missing"))
    shell.out("produce", topic, "-k", "file", "--file", str(file), "--file", "-", data=b"a\nb\n")
    shell.out("produce", topic, "-k", "one", "--tombstone", data=b"not read\n")
    shell.out("produce", topic, "--tombstone", data=b"two\n\nthree\n")
    assert shell.pairs(topic) == [(b"file", contents), (b"file", b"a\nb\n"), (b"one", None), (b"two", None), (b"three", None)]
    ours, theirs, options, data = shell.topic(), shell.topic(), ("-K:", "-Z", "-D", ";", "-H", "h=1"), b"k:;:v;k:a\nb;"
    shell.out("produce", "-t", ours, *options, data=data)
    shell.kcat("-P", "-t", theirs, *options, data=data)
    assert [(r.key, r.value, r.headers) for r in shell.records(ours)] == [(r.key, r.value, r.headers) for r in shell.records(theirs)]


def test_batches_shrink_to_the_limit_of_the_topic_and_an_error_says_what_was_sent(shell: Shell) -> None:
    topic, lines = shell.topic(configs={"max.message.bytes": "1000"}), [b"%0100d" % index for index in range(30)]
    said = shell.failure("produce", topic, data=b"\n".join([*lines, b"x" * 2000, b"never"]))
    assert "30 records sent" in said and "max.message.bytes" in said
    assert [record.value for record in shell.records(topic)] == lines


def test_keys_select_partitions_as_in_java_and_calls_without_keys_spread(shell: Shell) -> None:
    topic, keys = shell.topic(*[[]] * 8), [b"key%d" % index for index in range(20)]
    expected = shell.client.produce(topic, None, [Record(b"v", key) for key in keys])
    shell.out("produce", topic, "-K:", data=b"".join(key + b":ours\n" for key in keys))
    found = {line["key"].encode(): line["partition"] for line in map(json.loads, shell.out("consume", topic, "-J").splitlines()) if line["value"] == "ours"}
    assert [found[key] for key in keys] == [partition for partition, _ in expected]
    chosen = (json.loads(shell.out("produce", topic, "--value", "v", "--output", "json"))["partition"] for _ in range(20))
    assert any(partition != 0 for partition in chosen)

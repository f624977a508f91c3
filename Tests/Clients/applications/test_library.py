"""The Swift library, through the program in Examples/Lines. MARTLET_EXAMPLE names another build of it."""

import pathlib
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

import pytest

from harness.acls import ALICE, CONFIG, acls, add_users
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.members import Group
from harness.node import ROOT, Node, example
from harness.records import fresh
from harness.transforming import Transformation
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes(seconds=100)


class Lines:
    """One run of the example."""

    def __init__(self, *words: str):
        self.process = subprocess.Popen([example(), *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.said: list[str] = []
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self) -> None:
        for line in self.process.stdout:
            self.said.append(line.strip())

    def feed(self, *lines: str) -> "Lines":
        self.process.stdin.write("".join(f"{line}\n" for line in lines))
        self.process.stdin.flush()
        return self

    def told(self, word: str) -> list[list[str]]:
        """What follows that word in the lines that begin with it."""
        return [words[1:] for words in map(str.split, list(self.said)) if words[:1] == [word]]

    def records(self, word: str) -> list[tuple[int, int, str]]:
        return [(int(place.rpartition("-")[2]), int(offset), text) for place, offset, text in self.told(word)]

    def owned(self) -> set[int]:
        return {int(partition) for last in self.told("owns")[-1:] for partition in last}

    def wait(self, word: str, count: int = 1) -> "Lines":
        end = time.monotonic() + DEADLINE
        while len(self.told(word)) < count:
            assert self.process.poll() is None and time.monotonic() < end, self.said[-5:]
            time.sleep(0.01)
        return self

    def finish(self, status: int = 0) -> "Lines":
        self.process.stdin.close()
        self.reader.join(DEADLINE)
        assert self.process.wait(DEADLINE) == status, self.said[-5:]
        return self


@pytest.fixture
def lines() -> Iterator[Callable[..., Lines]]:
    """Starts the example; whatever still runs is ended afterwards."""
    runs: list[Lines] = []

    def start(*words: str) -> Lines:
        runs.append(Lines(*words))
        return runs[-1]

    yield start
    for run in runs:
        run.process.kill()
        run.process.wait()


def test_another_package_gets_the_library_by_a_git_url() -> None:
    done = subprocess.run([ROOT / "scripts/build-example", "--plan"], capture_output=True, text=True, timeout=500)
    assert done.returncode == 0, done.stderr[-3000:]


def test_members_share_a_group_with_other_libraries_and_outlive_its_coordinator(
    new_cluster: Callable[..., Cluster], lines: Callable[..., Lines]
) -> None:
    cluster = new_cluster()
    with Group(cluster, "confluent", commit="batch") as group:
        # The first member leads: it makes the assignments of the others. They know of one node only, which is to die.
        victim = cluster.coordinator(group.name)
        ours = lines(victim.address, "consume", group.topic, group.name).wait("owns")
        others = [group.member(), group.member("java")]
        for member in others:
            member.wait("ready")
            member.send_command("join")
        group.wait_for("shared", lambda: group.shared_by([ours, *others]))
        generations = [member.generation() for member in others]

        texts = [str(n) for n in range(600)]
        producer = lines(victim.address, "produce", group.topic).feed(*texts[:400]).wait("wrote", 30)
        victim = cluster.coordinator(group.name)
        victim.kill()
        written = producer.feed(*texts[400:]).finish().records("wrote")
        assert [text for _, _, text in written] == texts
        assert sorted(lines(cluster.address, "read", group.topic).finish().records("read")) == sorted(written)
        ends = {partition: offset + 1 for partition, offset, _ in written}
        group.wait_for("committed", lambda: cluster.committed(group.name, group.topic, list(ends)) == ends)
        assert [member.generation() for member in others] == generations and not ours.told("again")

        # Now another library leads, and a new member goes on at what was committed.
        ours.process.terminate()
        ours.finish()
        group.wait_shared(others, 30)
        later = lines(cluster.address, "consume", group.topic, group.name)
        group.wait_for("shared again", lambda: group.shared_by([later, *others]))
        written += lines(cluster.address, "produce", group.topic).feed(*texts[:60]).finish().records("wrote")

        def consumed() -> list[tuple[int, int]]:
            return sorted(group.consumed() + [record[:2] for member in (ours, later) for record in member.records("read")])

        group.wait_for("consumed once each", lambda: consumed() == sorted(record[:2] for record in written))


def test_each_record_comes_through_once_though_coordinator_and_program_are_killed(
    new_cluster: Callable[..., Cluster], lines: Callable[..., Lines]
) -> None:
    cluster = new_cluster()
    transformation = Transformation(cluster, "swift", programs=0)
    try:
        words = [cluster.address, "quote", transformation.source, transformation.sink, "quoting"]
        first = lines(*words, "first").wait("quoted", 10)
        second = lines(*words, "second").wait("quoted", 10)
        second.process.kill()
        second = lines(*words, "second").wait("quoted", 10)
        cluster.coordinator("first", of_transaction=True).kill()
        for program in (first, second):
            program.wait("quoted", len(program.told("quoted")) + 10)
        transformation.finish()
    finally:
        transformation.end()


def test_only_committed_transactions_are_read_and_a_successor_fences(martlet: Node, lines: Callable[..., Lines]) -> None:
    topic, name = fresh("lines"), fresh("t")
    lines(martlet.address, "create", topic).finish()
    words = [martlet.address, "import", topic, name]

    def read() -> list[str]:
        return sorted(text for _, _, text in lines(martlet.address, "read", topic).finish().records("read"))

    lines(*words).feed("a", "b").finish()
    assert "nothing is imported" in lines(*words).feed("a", "aborted", "").finish(1).said[-1]
    assert "exceeds batchBytesMax" in lines(*words).feed("b", "x" * 600_000).finish(1).said[-1]
    ended = lines(*words).feed("ended").wait("wrote")
    ended.process.terminate()
    assert ended.process.wait(DEADLINE) == 1
    zombie = lines(*words).feed("a", "fenced").wait("wrote", 2)
    assert read() == ["a", "b"]
    lines(*words).feed("a", "c").finish()
    assert "PRODUCER_FENCED" in zombie.finish(1).said[-1]
    # The next one begins only when all markers of the last are written.
    lines(*words).finish()
    assert read() == ["a", "a", "b", "c"]


def test_over_tls_a_user_does_what_its_acls_allow_and_errors_name_the_missing_acl(
    new_node: Callable[..., Node], lines: Callable[..., Lines], tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    certificates = Certificates(tmp_path / "certificates")
    node = new_node(CONFIG, certificates=certificates)
    add_users(node)
    acls(node, "add", ALICE.user, "--producer", "--consumer", "--prefixed", "--topic", "own", "--group", "own", "--transactional-id", "own")
    acls(node, "add", ALICE.user, "--allow", "Read", "--topic", "foreign")
    lines(node.address, "create", "foreign").finish()
    for name, value in {"LINES_CA": certificates.ca, "LINES_USER": ALICE.user, "LINES_PASSWORD": ALICE.password}.items():
        monkeypatch.setenv(name, value)
    address = f"127.0.0.1:{node.login_port}"
    for topic in ("own-source", "own-sink"):
        lines(address, "create", topic).finish()
    lines(address, "produce", "own-source").feed("a").finish()
    lines(address, "quote", "own-source", "own-sink", "own-quoting", "own-id")
    assert lines(address, "consume", "own-sink", "own-group").wait("read").records("read")[0][2] == ">a"

    assert "TOPIC_AUTHORIZATION_FAILED" in lines(address, "import", "foreign", "own-import").feed("a").finish(1).said[-1]
    assert "TRANSACTIONAL_ID_AUTHORIZATION_FAILED" in lines(address, "import", "own-sink", "foreign").finish(1).said[-1]
    assert "GROUP_AUTHORIZATION_FAILED" in lines(address, "consume", "own-sink", "foreign").finish(1).said[-1]
    monkeypatch.setenv("LINES_PASSWORD", "wrong")
    assert "SASL_AUTHENTICATION_FAILED" in lines(address, "read", "own-sink").finish(1).said[-1]

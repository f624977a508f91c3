"""Group members as processes, and what can be said of a group from what its members tell."""

import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
import time

from adapters.goprogram import program
from harness import jvm
from harness.batches import batch
from harness.node import Node, binary
from harness.records import fresh
from harness.waiting import DEADLINE
from harness.wire import Wire

HERE = pathlib.Path(__file__).resolve().parents[1]

LIBRARIES = ["confluent", "kafka-python", "aiokafka", "sarama", "kafka-go", "java"]
"""The libraries whose members are tested."""

ON_REQUEST = [library for library, variable in (("franz-go", "MARTLET_FRANZ_GO"), ("kafkajs", "MARTLET_KAFKAJS")) if os.environ.get(variable)]
"""The libraries that Debian and PyPI lack, if this run has them (see the README)."""

MODULES = {"confluent": "confluent", "kafka-python": "kafkapython", "aiokafka": "aio"}
PACKAGES = {"member": "members", "transform": "transformers"}


def command(library: str, kind: str = "member") -> list[str]:
    """A library's program: a group member, or one that transforms a topic."""
    if library in MODULES:
        return [sys.executable, "-m", f"{PACKAGES[kind]}.{MODULES[library]}"]
    if library in jvm.RELEASES:
        return jvm.command(library, kind)
    if library == "franz-go":
        return [os.environ["MARTLET_FRANZ_GO"], kind]
    if library in ("kcat", "martlet"):
        return [sys.executable, "-m", "members.tool", library]
    if library == "kafkajs":
        return ["node", str(HERE / "members" / "kafkajs.js")]
    return [program("sarama-client" if library == "sarama" else "kafkago-client"), kind]


class MemberProcess:
    """One member in a process of its own. `events` is all that it has told, in order."""

    def __init__(self, library: str, options: dict, kind: str = "member"):
        self.library, self.options = library, options
        self.events: list[dict] = []
        self.news = threading.Condition()
        self.killed_at: float | None = None
        self.start(kind)

    def start(self, kind: str) -> None:
        self.said = tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [*command(self.library, kind), json.dumps(self.options)],
            cwd=HERE,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self.said,
            text=True,
        )
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self) -> None:
        for line in self.process.stdout:
            try:
                event = json.loads(line)
            except json.JSONDecodeError:  # cut short by SIGKILL
                continue
            self.hear(event)
        self.hear({"e": "ended", "t": time.time()})

    def hear(self, event: dict) -> None:
        with self.news:
            self.events.append(event)
            self.news.notify_all()

    def send_command(self, word: str) -> None:
        try:
            self.process.stdin.write(word + "\n")
            self.process.stdin.flush()
        except (BrokenPipeError, ValueError):
            pass

    def all(self, *kinds: str) -> list[dict]:
        """The events of these kinds so far."""
        with self.news:
            return [e for e in self.events if e["e"] in kinds]

    def wait(self, kind: str, timeout: float = DEADLINE) -> dict:
        """The first event of this kind."""
        end = time.monotonic() + timeout
        with self.news:
            while True:
                for event in self.events:
                    if event["e"] == kind:
                        return event
                    if event["e"] == "ended":
                        raise AssertionError(f"{self.library}: ended before it was {kind}: {self.complaints()}")
                left = end - time.monotonic()
                if left <= 0:
                    raise AssertionError(f"{self.library}: not {kind} within {timeout} s: {self.complaints()}")
                self.news.wait(left)

    def owned(self) -> set[int]:
        """The partitions it owns now, as its application sees it."""
        mine: set[int] = set()
        for event in self.all("assigned", "revoked", "lost", "left", "ended"):
            if event["e"] == "assigned":
                mine |= set(event["parts"])
            elif event["e"] in ("left", "ended"):
                mine = set()
            else:
                mine -= set(event["parts"])
        return mine

    def generation(self) -> int | None:
        """That of its newest assignment."""
        found = self.all("assigned")
        return found[-1].get("generation") if found else None

    def ownership(self) -> list[tuple[int, float, float]]:
        """Each time that it owned a partition: (partition, from, until)."""
        since: dict[int, float] = {}
        intervals = []

        def end(parts, at):
            intervals.extend((p, since.pop(p), at) for p in list(parts) if p in since)

        for event in self.all("assigned", "revoked", "lost", "left", "ended"):
            at = min(event["t"], self.killed_at or event["t"])
            if event["e"] == "assigned":
                for p in event["parts"]:
                    since.setdefault(p, at)
            elif event["e"] in ("left", "ended"):
                end(since, at)
            else:
                end(event["parts"], at)
        end(since, time.time())
        return intervals

    def records(self) -> list[tuple[int, int]]:
        """What its application has dealt with: (partition, offset)."""
        return [tuple(r) for event in self.all("records") for r in event["records"]]

    def errors(self) -> list[str]:
        return [e["what"] for e in self.all("error")]

    def log(self) -> str:
        """What its library said on standard error."""
        self.said.seek(0)
        return self.said.read().decode(errors="replace")

    def complaints(self) -> str:
        """What it said of troubles, for a failing test."""
        return f"{[e for e in self.events if e['e'] != 'records'][-12:]} {self.log()[-1500:]}"

    def kill(self) -> None:
        """SIGKILL: nothing that it has is said to anybody."""
        self.process.send_signal(signal.SIGKILL)
        self.killed_at = time.time()
        self.process.wait(DEADLINE)
        self.reader.join(DEADLINE)

    def leave(self, timeout: float = DEADLINE) -> None:
        """Closes its consumer, and ends."""
        self.send_command("leave")
        self.wait("left", timeout)
        self.finish()

    def finish(self) -> None:
        """Waits for its end, which has begun."""
        self.process.wait(DEADLINE)
        self.reader.join(DEADLINE)

    def end(self) -> None:
        """By force, if it still runs."""
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait(DEADLINE)
        self.reader.join(DEADLINE)
        for pipe in (self.process.stdin, self.process.stdout):
            pipe.close()


class HostedMember(MemberProcess):
    """A member of Apache Kafka's client in the machine that does all calls: one of its own takes a second of processor time to start."""

    def start(self, kind: str) -> None:
        self.machine = jvm.machine(self.library)
        self.machine.warm(self.options)
        self.number = self.machine.host(self.options, self.hear)

    def send_command(self, word: str) -> None:
        self.machine.command(self.number, word)

    def finish(self) -> None:
        pass

    def log(self) -> str:
        return "".join(line for line in self.machine.log().splitlines(keepends=True) if self.options["group"] in line)

    def kill(self) -> None:
        raise NotImplementedError("it has no process of its own: ask for one by alone=True")

    def end(self) -> None:
        if not self.all("ended"):
            self.send_command("end")


class Trickle:
    """Produces to each partition of a topic, one record at a time, until told to stop."""

    def __init__(self, node: Node, topic: str, partitions: int, every: float = 0.1):
        self.node, self.topic, self.partitions, self.every = node, topic, partitions, every
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.failed: Exception | None = None
        self.thread.start()

    def _run(self) -> None:
        wire: Wire | None = None
        try:
            while not self.stopping.wait(self.every):
                try:
                    wire = wire or Wire(self.node.host, self.node.port)
                    for p in range(self.partitions):
                        error, _ = wire.produce(self.topic, p, batch([b"x"]))
                        assert error == 0, f"produce answers {error}"
                except (OSError, EOFError):  # a test that kills the node
                    wire = None
        except Exception as e:
            self.failed = e
        finally:
            if wire:
                wire.close()

    def stop(self) -> dict[int, int]:
        """Ends it. By partition, how many records there are."""
        self.stopping.set()
        self.thread.join(DEADLINE)
        if self.failed:
            raise self.failed
        with Wire(self.node.host, self.node.port) as wire:
            return {p: wire.list_offset(self.topic, p, -1)[2] for p in range(self.partitions)}


class Group:
    """A group under test: its topic, its members so far, and its laws."""

    def __init__(self, node: Node, library: str, partitions: int = 6, **options):
        self.node, self.library, self.partitions, self.options = node, library, partitions, options
        self.topic, self.name = fresh(f"t-{library}"), fresh(f"g-{library}")
        self.members: list[MemberProcess] = []
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic(self.topic, partitions, replicas=getattr(node, "replicas", 1)) == 0

    def __enter__(self) -> "Group":
        return self

    def __exit__(self, *_) -> None:
        for m in self.members:
            m.end()

    def member(self, library: str | None = None, alone: bool = False, **options) -> MemberProcess:
        """A new member that is ready to join, but has not yet. To be killed it must be alone in its process."""
        mine = {"bootstrap": self.node.address, "group": self.name, "topic": self.topic, **self.options, **options}
        kind = HostedMember if (library or self.library) in jvm.RELEASES and not alone else MemberProcess
        made = kind(library or self.library, mine)
        self.members.append(made)
        return made

    def working(self, count: int) -> list[MemberProcess]:
        """So many members that have shared the partitions, one after the other, and have all been told to go."""
        members = [self.member() for _ in range(count)]
        for n, member in enumerate(members):
            member.wait("ready")
            member.send_command("join")
            self.wait_shared(members[: n + 1])
        for member in members:
            member.send_command("go")
        return members

    def wait_for(self, what: str, condition, timeout: float = DEADLINE) -> float:
        """Until the condition holds; the wall-clock time then."""
        end = time.monotonic() + timeout
        while not condition():
            if time.monotonic() > end:
                shown = "\n".join(f"{i}: owns {sorted(m.owned())} {m.complaints()}" for i, m in enumerate(self.members))
                raise AssertionError(f"{self.name}: not {what} within {timeout} s\n{shown}")
            time.sleep(0.02)
        return time.time()

    def shared_by(self, members: list[MemberProcess]) -> bool:
        """Whether these own all partitions, each its fair share and none twice."""
        owned = [m.owned() for m in members]
        if sorted(p for o in owned for p in o) != list(range(self.partitions)):
            return False
        return max(map(len, owned)) - min(map(len, owned)) <= 1

    def wait_shared(self, members: list[MemberProcess], timeout: float = DEADLINE) -> float:
        """Until these share the partitions; when the last of them was told so."""
        self.wait_for(f"shared by {len(members)}", lambda: self.shared_by(members), timeout)
        return max(m.all("assigned")[-1]["t"] for m in members)

    def committed(self) -> dict[int, int]:
        """The group's committed offsets, by partition; -1 for none."""
        with Wire(self.node.host, self.node.port) as wire:
            return {p: o for p, (o, _) in wire.committed(self.name, self.topic, list(range(self.partitions))).items()}

    def state(self) -> tuple[str, list[str]]:
        """The group's state and its members' ids, as DescribeGroups tells them."""
        with Wire(self.node.host, self.node.port) as wire:
            return wire.group_state(self.name)

    def rebalances(self) -> list[dict]:
        """Those that the coordinator remembers, as `martlet groups explain` tells of them."""
        command = [binary(), "groups", "explain", self.name, "--bootstrap", self.node.address, "--timeout", "20", "--output", "json"]
        return json.loads(subprocess.run(command, capture_output=True, check=True, timeout=DEADLINE).stdout)["rebalances"]

    def rebalance_begun(self, after: int) -> float:
        """When the first rebalance after this generation began, as the coordinator tells it: how soon a member's process takes part is its own
        affair."""
        return next(r["begunAtMilliseconds"] / 1000 for r in self.rebalances() if r["generation"] > after)

    def check_ownership(self) -> None:
        """No partition was owned by two members at a time."""
        claims = [(p, since, until, i) for i, m in enumerate(self.members) for p, since, until in m.ownership()]
        for a, b in ((a, b) for a in claims for b in claims if a[3] < b[3] and a[0] == b[0]):
            overlap = min(a[2], b[2]) - max(a[1], b[1])
            assert overlap <= 0, f"{self.name}: partition {a[0]} was owned by members {a[3]} and {b[3]} for {overlap * 1000:.1f} ms"

    def consumed(self) -> list[tuple[int, int]]:
        """All records that members have dealt with, each as often as it was."""
        return [r for m in self.members for r in m.records()]

    def all_consumed(self, ends: dict[int, int]) -> bool:
        """Whether every record up to these ends was dealt with at least once."""
        seen = set(self.consumed())
        return all((p, o) in seen for p, end in ends.items() for o in range(end))

    def check_once(self) -> None:
        """No record was dealt with twice."""
        seen = sorted(self.consumed())
        twice = [a for a, b in zip(seen, seen[1:]) if a == b]
        assert not twice, f"{self.name}: {len(twice)} of {len(seen)} records came twice: {twice[:10]}"

    def check_quiet(self, members: list[MemberProcess] | None = None) -> None:
        """No member reported an error, no commit was refused, and Java's client warned of nothing."""
        for i, m in enumerate(self.members if members is None else members):
            bad = m.errors() + [e["what"] for e in m.all("refused")]
            if m.library in jvm.RELEASES:
                bad += m.log().splitlines()
            assert not bad, f"{self.name}: member {i} reports {bad[:5]}"


def environment_number(name: str, default: float) -> float:
    """A number from the environment."""
    return float(os.environ.get(name) or default)

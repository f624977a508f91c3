"""Replays recorded behaviour against a fresh node and compares the differences with those that differences.txt explains.

usage: behaviour.py [FAMILY...]      MARTLET_BIN names the program; replay/README.md describes the recordings
"""

import concurrent.futures
import dataclasses
import json
import pathlib
import subprocess
import sys
import tempfile
import textwrap
import threading
from collections.abc import Callable

from harness.node import Node
from harness.wire import Wire

FAMILIES = """
acls admin apiversions compaction fetch groups_classic groups_consumer groups_streams listoffsets metadata offsets produce quotas sasl share_groups
transactions
""".split()

# What the recorded broker was set to.
CONFIG = {
    "num.partitions": 2,
    "auto.create.topics.enable": True,
    "group.initial.rebalance.delay.ms": 0,
    "group.min.session.timeout.ms": 1000,
    "log.cleaner.backoff.ms": 36_000_000,
    "log.retention.check.interval.ms": 36_000_000,
    "log.retention.hours": 168,
    "log.segment.bytes": 1_073_741_824,
    "min.insync.replicas": 1,
}

USERS = "org.apache.kafka.common.security.plain.PlainLoginModule required " + " ".join(f'user_{name}="{name}-secret"' for name in ("admin", "alice", "bob"))

# The recorded broker had rules, too: whoever came without a login made them.
WITH_LOGINS = {
    "listener.security.protocol.map": "LOGIN:SASL_PLAINTEXT,REAUTH:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512,SCRAM-SHA-256",
    "listener.name.login.plain.sasl.jaas.config": f"'{USERS}'",
    "listener.name.reauth.plain.sasl.jaas.config": f"'{USERS}'",
    "listener.name.reauth.connections.max.reauth.ms": 4000,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS;User:admin",
    "delegation.token.secret.key": "secret",
}

# What it was set to for one family alone; None: to nothing.
FAMILY_CONFIG = {
    "acls": {**WITH_LOGINS, "log.retention.hours": None, "log.segment.bytes": None},
    "compaction": {"log.cleaner.backoff.ms": 500, "log.retention.check.interval.ms": 500, "log.segment.bytes": None},
    "groups_consumer": {
        "group.consumer.assignment.interval.ms": 0,
        "group.consumer.max.size": 6,
        "group.consumer.min.session.timeout.ms": 1000,
        "group.consumer.min.heartbeat.interval.ms": 500,
    },
    "groups_streams": {
        "group.streams.assignment.interval.ms": 0,
        "group.streams.initial.rebalance.delay.ms": 0,
        "group.streams.max.size": 6,
        "group.streams.min.session.timeout.ms": 1000,
        "group.streams.min.heartbeat.interval.ms": 500,
    },
    "quotas": {**WITH_LOGINS, "log.retention.hours": None, "log.segment.bytes": None},
    "sasl": WITH_LOGINS,
    "share_groups": {
        "group.share.assignment.interval.ms": 0,
        "group.share.min.session.timeout.ms": 1000,
        "group.share.min.heartbeat.interval.ms": 500,
        "group.share.min.record.lock.duration.ms": 1000,
    },
}

# What the recorded cluster had set for all brokers, while it ran.
CLUSTER_DEFAULTS = {"min.insync.replicas": "1"}

DIFFERENCES = pathlib.Path(__file__).with_name("differences.txt")
RACY = pathlib.Path(__file__).with_name("racy.txt")


def listed(path: pathlib.Path, family: str) -> set[str]:
    """The scenarios of a family that a file lists. It has a reason and then, indented, the scenarios that the reason applies to."""
    found: set[tuple[str, str]] = set()
    reason = None
    for number, text in enumerate(path.read_text().splitlines(), 1):
        if not text.strip() or text.startswith("#"):
            continue
        if not text.startswith(" "):
            reason = text
            continue
        name, bar, scenario = text.strip().partition(" | ")
        if reason is None or not bar or name not in FAMILIES or (name, scenario) in found:
            sys.exit(f"behaviour: {path.name}:{number}: expected a new 'family | scenario' below a reason")
        found.add((name, scenario))
    return {scenario for name, scenario in found if name == family}


class TwiceListening(Node):
    """On `mutual_port` logins hold for a while only."""

    @property
    def listen(self) -> str:
        return f"{super().listen},REAUTH://127.0.0.1:{self.mutual_port}" if self.asks_for_logins else super().listen


def set_cluster_defaults(node: Node) -> None:
    """Sets what the recorded cluster had as its brokers' dynamic defaults."""
    with Wire("127.0.0.1", node.port) as wire:
        for name, value in CLUSTER_DEFAULTS.items():
            if error := wire.set_cluster_default(name, value):
                sys.exit(f"behaviour: {name}={value} was refused with error {error}")


# For the scenarios in racy.txt. All others have one attempt.
ATTEMPTS = 3

PORTS = threading.Lock()
"""Held while a node chooses its ports: free_port keeps processes apart, but not threads."""

Replayed = tuple[dict[str, bool], dict[str, str]]


def replay(node: Node, family: str, only: str | None = None) -> Replayed:
    """Scenario -> whether it is as recorded, and for the others what differs. A process of its own keeps other families from delaying it."""
    command = [sys.executable, "-m", "replay", node.address, family]
    if node.asks_for_logins:
        command += [f"--sasl=127.0.0.1:{node.login_port}", f"--reauth=127.0.0.1:{node.mutual_port}"]
    if only:
        command.append(f"--scenario={only}")
    done = subprocess.run(command, cwd=pathlib.Path(__file__).parent, capture_output=True, text=True, timeout=600)
    differences = {result["scenario"]: result["difference"] for result in map(json.loads, done.stdout.splitlines())}
    if done.stderr or done.returncode not in (0, 1):
        differences["replay itself"] = f"status {done.returncode}\n{done.stderr[-3000:]}"
    same = {scenario: not difference for scenario, difference in differences.items()}
    return same, {scenario: textwrap.indent(difference, " " * 7) for scenario, difference in differences.items() if difference}


@dataclasses.dataclass
class Verdict:
    """What the replay of one family came to."""

    passed: int = 0
    failures: list[str] = dataclasses.field(default_factory=list)
    notes: list[str] = dataclasses.field(default_factory=list)


def judge(family: str, replay_family: Callable[[str | None], Replayed]) -> Verdict:
    """Replays a family through `replay_family`, which takes the name of one scenario or None for all, and compares the result with the two lists."""
    verdict, known, racy = Verdict(), listed(DIFFERENCES, family), listed(RACY, family)
    same, details = replay_family(None)
    for scenario in sorted(racy & same.keys() - known):
        for attempt in range(2, ATTEMPTS + 1):
            if not same[scenario] and replay_family(scenario)[0].get(scenario):
                verdict.notes.append(f"-- {family} | {scenario}: as recorded at attempt {attempt}")
                same[scenario] = True
    for scenario, as_recorded in same.items():
        if as_recorded and scenario in known:
            verdict.failures.append(f"{family} | {scenario}\n       listed in {DIFFERENCES.name}, but no longer different")
        elif not as_recorded and scenario not in known:
            verdict.failures.append(f"{family} | {scenario}\n{details.get(scenario, '').rstrip()}")
        else:
            verdict.passed += 1
    for path, scenarios in ((DIFFERENCES, known), (RACY, racy)):
        for scenario in sorted(scenarios - same.keys()):
            verdict.failures.append(f"{family} | {scenario}\n       listed in {path.name}, but no such scenario was recorded")
    verdict.notes.append(f"-- {family}: {sum(same.values())} as Kafka, {sum(not x for x in same.values())} different, {len(known)} explained")
    return verdict


def run_family(family: str) -> Verdict:
    """Replays a family against a node of its own."""
    with tempfile.TemporaryDirectory(prefix="martlet-behaviour-") as directory:
        config = {**CONFIG, **FAMILY_CONFIG.get(family, {})}
        with PORTS:
            node = TwiceListening(pathlib.Path(directory), {name: value for name, value in config.items() if value is not None})
        node.start()
        try:
            set_cluster_defaults(node)
            verdict = judge(family, lambda only: replay(node, family, only))
            if not node.alive:
                verdict.failures.append(f"{family}: the node ended by itself\n{node.log_tail()}")
        finally:
            node.stop()
    return verdict


def main() -> int:
    families = sys.argv[1:] or FAMILIES
    if unknown := sorted(set(families) - set(FAMILIES)):
        sys.exit(f"behaviour: no family is named {', '.join(unknown)}; the families are {', '.join(FAMILIES)}")
    passed = failed = 0
    # The families mostly wait for the node's timers, so they all run at once.
    with concurrent.futures.ThreadPoolExecutor(len(families)) as pool:
        for verdict in pool.map(run_family, families):
            print(*(f"FAILED {failure}" for failure in verdict.failures), *verdict.notes, sep="\n", flush=True)
            passed, failed = passed + verdict.passed, failed + len(verdict.failures)
    print(f"{passed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())

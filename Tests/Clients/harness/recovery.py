"""Measures how soon applications work again after a network fault."""

import base64
import concurrent.futures
import functools
import hashlib
import itertools
import math
import time
from collections.abc import Callable

from harness import durability
from harness.load import PATIENCE, ConfluentLoad, Load
from harness.network import LIBRARIES, NODES, Network
from harness.waiting import until

RECOVERY_MAX = 20
"""Seconds. The goal is 5 s, but the machine may be busy. A client that recovers only by its own request timeout takes 30 s or more."""

PARTITIONS = 3


class Timings:
    """The durations of one test. They are checked together, so that a failure shows all of them."""

    def __init__(self) -> None:
        self.began = time.time()
        self.seconds: dict[str, float] = {}

    def watch(self, conditions: dict[str, Callable[[], object]], pause: float = 0.1) -> None:
        """Notes when each condition first holds, and stops waiting at the limit."""
        self.seconds |= dict.fromkeys(conditions, math.inf)
        waiting = dict(conditions)
        while True:
            for what, condition in list(waiting.items()):
                if condition():
                    self.seconds[what] = time.time() - self.began
                    del waiting[what]
            if not waiting or time.time() - self.began > RECOVERY_MAX:
                return
            time.sleep(pause)

    def check(self) -> None:
        print("".join(f"\n{seconds:5.1f} s  {what}" for what, seconds in self.seconds.items()))
        late = [what for what, seconds in self.seconds.items() if seconds > RECOVERY_MAX]
        assert not late, f"over {RECOVERY_MAX} s: " + "; ".join(late)


class TimedLoad(Load):
    """Writes records that do not fit into one packet, even when compressed, and notes when each is acknowledged."""

    rate = 12

    def __init__(self, network: Network, through: list[int], topic: str) -> None:
        super().__init__(topic, network.bootstrap(through), topic, PARTITIONS, network.certificates)
        self.network = network
        self.times: list[tuple[int, float]] = []
        """The partition and the time of each acknowledgement."""

    def value(self, n: int) -> bytes:
        label = f"{self.name}:{n}:".encode()
        return label + hashlib.shake_128(label).digest(3000)

    def acknowledge(self, n: int, partition: int, offset: int | None) -> None:
        self.times.append((partition, time.time()))
        super().acknowledge(n, partition, offset)


class TimedConfluentLoad(TimedLoad, ConfluentLoad):
    pass


class TimedJavaLoad(TimedLoad):
    """Runs in the network's JVM, so that the times of a new producer do not include the start of a JVM."""

    def work(self) -> None:
        options = {"producer": self.name, "bootstrap": self.bootstrap, "topic": self.topic, "settings": self.network.settings("java")}
        for n in self.numbers():
            call = self.network.machine.submit("send", partition=n % self.partitions, value=base64.b64encode(self.value(n)).decode(), **options)
            call.add_done_callback(functools.partial(self.note_answer, n))
        until("every record has its result", lambda: self.errors or len(self.acknowledged) == self.sent, PATIENCE)

    def note_answer(self, n: int, call: concurrent.futures.Future) -> None:
        if error := call.exception() or call.result().get("error"):
            self.errors.append(f"{self.name}: record {n}: {error}")
        else:
            self.acknowledge(n, **call.result()["result"])


def longest_gap(events: list[tuple[int, float]], since: float) -> float:
    """The longest time from `since` until now in which some partition had no event."""
    now = time.time()
    timelines = [[since, *(at for partition, at in events if partition == wanted and at > since), now] for wanted in range(PARTITIONS)]
    return max(later - earlier for times in timelines for earlier, later in itertools.pairwise(times))


class Application:
    """An idempotent producer and a group member of one library. Each node is the preferred leader of one partition of their topic."""

    def __init__(self, network: Network, library: str, through: list[int], age: str) -> None:
        self.name = f"{age} {library} through {','.join(map(str, through))}"
        self.group = network.group(library, PARTITIONS)
        # Every fault involves node 1, and its link to node 2. A client that knows only node 1 must find a coordinator across that link.
        self.group.name = network.group_ids_on(2 if through == [1] else 1)[0]
        self.member = network.member(self.group, through)
        self.load = (TimedJavaLoad if library == "java" else TimedConfluentLoad)(network, through, self.group.topic)
        self.started = math.inf

    def start(self) -> None:
        self.started = time.time()
        self.load.start()
        self.member.send_command("join")

    def has_processed(self, first: int) -> bool:
        """Whether the records from this number on, one for each partition, are acknowledged, consumed and committed."""
        places = [self.load.acknowledged.get(n) for n in range(first, first + PARTITIONS)]
        committed = {int(partition): offset for event in self.member.all("ack") for partition, offset in event["offsets"].items()}
        return all(place is not None and committed.get(place[0], 0) > (place[1] or 0) for place in places)

    def pauses(self, since: float) -> dict[str, float]:
        """The longest pauses of any partition. A record is due every 0.25 s. Java also commits unchanged offsets, which do not count."""
        since = max(since, self.started)
        first_commits: dict[tuple[int, int], float] = {}
        for event in self.member.all("ack"):
            for partition, offset in event["offsets"].items():
                first_commits.setdefault((int(partition), offset), event["t"])
        commits = [(partition, at) for (partition, _), at in first_commits.items()]
        return {
            f"{self.name}: longest pause in writes": longest_gap(list(self.load.times), since),
            f"{self.name}: longest pause in commits of new records": longest_gap(commits, since),
        }


class Applications:
    """Java and librdkafka applications: some run before the fault, and new ones start during it."""

    def __init__(self, network: Network, running: list[list[int]], new: list[list[int]]) -> None:
        """Each library has one application for each list of bootstrap nodes. Returns when the running ones work."""
        self.network = network
        network.wait_for_preferred_coordinators()
        self.running = [Application(network, library, through, "running") for through in running for library in LIBRARIES]
        self.new = [Application(network, library, through, "new") for through in new for library in LIBRARIES]
        self.topics = [application.group.topic for application in self.running + self.new]
        for application in self.running + self.new:
            application.member.wait("ready")
        for application in self.running:
            application.start()
        until("the applications work", lambda: all(application.has_processed(0) for application in self.running))
        network.wait_for_preferred_coordinators()
        until("each node leads a partition of each topic", lambda: all(sorted(network.leaders(3, [topic])) == NODES for topic in self.topics))

    def start_new(self) -> None:
        for application in self.new:
            application.start()
        self.running += self.new
        self.new = []

    def pauses(self, since: float) -> dict[str, float]:
        return {what: seconds for application in self.running for what, seconds in application.pauses(since).items()}

    def measure(self, timings: Timings) -> None:
        """Waits until all have processed records that are not sent yet, or one has paused for too long. Notes their pauses since the fault."""
        marks = {application: application.load.sent + 1 for application in self.running}

        def is_decided() -> bool:
            have_processed = all(application.has_processed(first) for application, first in marks.items())
            return have_processed or max(self.pauses(timings.began).values()) > RECOVERY_MAX

        until("the applications have caught up", is_decided, pause=0.2)
        timings.seconds |= self.pauses(timings.began)

    def finish(self) -> None:
        """Every record was acknowledged, is stored once, and was consumed once."""
        self.network.cluster.wait_healthy()
        durability.finish(self.network.cluster, [application.load for application in self.running])
        for application in self.running:
            group, acknowledged = application.group, set(application.load.acknowledged.values())
            group.wait_for("at the end of its topic", lambda: set(group.consumed()) == acknowledged)
            group.check_once()

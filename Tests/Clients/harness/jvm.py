"""Apache Kafka's own client, in the Java program around it (java/): one machine a release does the calls of all tests, and has most group members."""

import atexit
import functools
import itertools
import json
import os
import pathlib
import queue
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future

from harness.node import ROOT
from harness.waiting import DEADLINE

RELEASES = {"java": "current", "java-2.6": "former"}
"""The names of the client's releases in tests, and where scripts/prepare/clients puts them."""

QUICK_START = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"]
"""Options for a JVM that starts quickly and stays small."""


def command(library: str, *arguments: str, main: str = "Program") -> list[str]:
    """The program around a release, as a machine that starts quickly and is small."""
    place = pathlib.Path(os.environ.get("MARTLET_CLIENTS_JAVA", ROOT / ".build/clients-java")) / RELEASES[library]
    if not (place / "program/Program.class").exists():
        raise RuntimeError(f"{place}/program is missing: run scripts/prepare/clients")
    # The former release's jar has an old slf4j inside, so the newer one stands before it.
    classes = [str(place / "program"), *map(str, place.glob("slf4j-api-*.jar")), f"{place}/*"]
    log = ["-Dslf4j.provider=Warnings", "-Dslf4j.internal.verbosity=WARN"]
    return ["java", *QUICK_START, *log, "-cp", ":".join(classes), main, *arguments]


class Machine:
    """A running program that does calls, many at the same time."""

    def __init__(self, library: str):
        self.said = tempfile.TemporaryFile()
        """The library's log: warnings and errors."""
        self.process = subprocess.Popen(command(library, "serve"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.said, text=True)
        self.numbers = itertools.count()
        self.waiting: dict[int, Future] = {}
        self.members: dict[int, Callable[[dict], None]] = {}
        self.joining = threading.Lock()
        self.has_joined = False
        self.lock = threading.Lock()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        for line in self.process.stdout:
            answer = json.loads(line)
            if "member" in answer:
                self.members[answer["member"]](answer)
            else:
                self.waiting.pop(answer["id"]).set_result(answer)
        for future in list(self.waiting.values()):
            future.set_exception(RuntimeError(f"the Java program has ended: {self.log()[-1500:]}"))
        for hear in self.members.values():
            hear({"e": "ended", "t": time.time()})

    def _write(self, line: dict) -> None:
        with self.lock:
            self.process.stdin.write(json.dumps(line) + "\n")
            self.process.stdin.flush()

    def call(self, name: str, timeout: float, **options) -> dict:
        """What the program answers: `result`, or `error` and, where Kafka has one for it, `code`."""
        return self.submit(name, **options).result(timeout)

    def submit(self, name: str, **options: object) -> Future:
        """The same without waiting."""
        number, future = next(self.numbers), Future()
        self.waiting[number] = future
        self._write({"id": number, "call": name, **options})
        return future

    def host(self, options: dict, hear: Callable[[dict], None]) -> int:
        """Makes a group member, whose events `hear` is given. Its number."""
        number = next(self.numbers)
        self.members[number] = hear
        self._write({"member": number, "options": options})
        return number

    def warm(self, options: dict) -> None:
        """Has a first member join a group of its own, once: it loads what every other uses. Beside busy neighbours that takes longer than tests wait."""
        with self.joining:
            if self.has_joined:
                return
            news: queue.SimpleQueue[dict] = queue.SimpleQueue()
            number = self.host({**options, "group": f"first-{options['group']}", "instance": None}, news.put)
            self.command(number, "join")
            while (event := news.get(timeout=DEADLINE)["e"]) not in ("assigned", "ended"):
                pass
            self.has_joined = event == "assigned"
            self.command(number, "leave")

    def command(self, member: int, word: str) -> None:
        self._write({"member": member, "word": word})

    def log(self) -> str:
        """What the library has warned of so far."""
        return os.pread(self.said.fileno(), 1 << 20, 0).decode(errors="replace")

    def log_tail(self, limit: int = 2000) -> str:
        return os.pread(self.said.fileno(), limit, max(0, os.fstat(self.said.fileno()).st_size - limit)).decode(errors="replace")

    def end(self) -> None:
        self.process.kill()
        self.process.wait(DEADLINE)


STARTING = threading.Lock()


def machine(library: str) -> Machine:
    """The one of a release, started when the first test needs it."""
    with STARTING:
        return started(library)


@functools.cache
def started(library: str) -> Machine:
    made = Machine(library)
    atexit.register(made.end)
    return made

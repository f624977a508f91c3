"""Applications whose instances are replaced one at a time. This module is also their program for librdkafka.

One process hosts all instances of a library. It reads these commands, and ends with its standard input:

    produce NAME BOOTSTRAP TOPIC -         writes NAME:0, NAME:1 and so on, idempotently, one every 50 ms
    consume NAME BOOTSTRAP TOPIC GROUP     reads in a group, with the library's automatic commits
    resume NAME BOOTSTRAP TOPIC 5,0,7      reads without a group, from these offsets of partitions 0, 1 and 2
    stop NAME                              closes the instance cleanly

It prints `written` or `read` with NAME PARTITION OFFSET VALUE AGE_MS, `error NAME TEXT`, `warning NAME TEXT` and `stopped NAME`.
"""

import collections
import itertools
import os
import pathlib
import subprocess
import sys
import threading
import time
from typing import NamedTuple

from confluent_kafka import Consumer, KafkaError, Message, Producer, TopicPartition

from harness import jvm
from harness.waiting import DEADLINE, until


class Event(NamedTuple):
    place: tuple[int, int]
    """The partition and the offset."""
    value: str
    age: float
    """Seconds since the application created the record."""
    at: float


class Library:
    """`java`, `librdkafka`, or the path of a program for another library."""

    def __init__(self, program: str) -> None:
        self.name = pathlib.Path(program).name
        known = {"java": [*jvm.command("java")[:-1], "RollingApplication"], "librdkafka": [sys.executable, "-m", __name__]}
        self.process = subprocess.Popen(
            known.get(program, [program]), cwd=pathlib.Path(__file__).parents[1], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )
        self.events: dict[str, list[Event]] = collections.defaultdict(list)
        self.errors: list[str] = []
        self.stopped: set[str] = set()
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        for line in self.process.stdout:
            match line.split():
                case ["written" | "read", name, partition, offset, value, age]:
                    self.events[name].append(Event((int(partition), int(offset)), value, int(age) / 1000, time.monotonic()))
                case ["stopped", name]:
                    self.stopped.add(name)
                case ["warning", *_]:
                    sys.stderr.write(line)
                case _:
                    self.errors.append(line)

    def send(self, *words: str) -> None:
        print(*words, file=self.process.stdin, flush=True)

    def end(self) -> None:
        self.process.kill()
        self.process.wait(DEADLINE)


class Application:
    """The instances, past and present, of one role of one library."""

    def __init__(self, library: Library, role: str, topic: str, partitions: int) -> None:
        self.library, self.role, self.topic, self.partitions = library, role, topic, partitions
        self.name = f"{topic}-{library.name}-{role}"
        """Also its group."""
        self.instances: dict[str, str] = {}
        """The bootstrap address of each."""
        self.running: list[str] = []

    def events(self, bootstrap: str | None = None) -> list[Event]:
        assert not self.library.errors, self.library.errors[:5]
        return [event for name, address in self.instances.items() if bootstrap in (None, address) for event in self.library.events[name]]

    def start(self, bootstrap: str) -> None:
        name = f"{self.name}-{len(self.instances)}"
        last = dict(event.place for event in self.events())
        stored = ",".join(str(last.get(partition, -1) + 1) for partition in range(self.partitions))
        self.instances[name] = bootstrap
        self.running.append(name)
        self.library.send(self.role, name, bootstrap, self.topic, {"produce": "-", "consume": self.name, "resume": stored}[self.role])

    def stop_oldest(self) -> None:
        name = self.running.pop(0)
        self.library.send("stop", name)
        until(f"{name} stops", lambda: name in self.library.stopped)

    def wait_for_progress(self, since: float) -> None:
        """Until it has handled a record in each partition that was created after that time."""

        def is_current() -> bool:
            return len({event.place[0] for event in self.events() if event.at - event.age > since}) == self.partitions

        until(f"{self.name} makes progress", is_current, pause=0.1)


def emit(*words: object) -> None:
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def run(stopped: threading.Event, role: str, name: str, bootstrap: str, topic: str, position: str) -> None:
    def report(error: KafkaError | None, record: Message) -> None:
        if error:
            emit("error", name, error)
        else:
            age = int(time.time() * 1000) - record.timestamp()[1]
            # librdkafka has no offset for a batch whose success it infers from that of the next one.
            offset = -1 if record.offset() is None else record.offset()
            emit("written" if role == "produce" else "read", name, record.partition(), offset, record.value().decode(), age)

    settings = {"bootstrap.servers": bootstrap, "client.id": name, "log_level": 2}
    if role == "produce":
        producer = Producer(settings | {"enable.idempotence": True})
        for number in itertools.takewhile(lambda _: not stopped.wait(0.05), itertools.count()):
            producer.produce(topic, f"{name}:{number}", f"{name}:{number}", on_delivery=report)
            producer.poll(0)
        if producer.flush(DEADLINE):
            emit("error", name, "records were not delivered")
    else:
        member = {"group.id": position, "auto.offset.reset": "earliest"}
        alone = {"group.id": name, "auto.offset.reset": "error", "enable.auto.commit": False}
        with Consumer(settings | (member if role == "consume" else alone)) as consumer:
            if role == "consume":
                consumer.subscribe([topic])
            else:
                consumer.assign([TopicPartition(topic, index, int(offset)) for index, offset in enumerate(position.split(","))])
            while not stopped.is_set():
                if (record := consumer.poll(0.1)) is not None:
                    report(record.error(), record)
    emit("stopped", name)


if __name__ == "__main__":
    threading.excepthook = lambda failure: emit("error", failure.thread.name, failure.exc_value)
    stops: dict[str, threading.Event] = collections.defaultdict(threading.Event)
    for command in map(str.split, sys.stdin):
        if command[0] == "stop":
            stops[command[1]].set()
        else:
            threading.Thread(target=run, name=command[1], args=[stops[command[1]], *command], daemon=True).start()
    os._exit(0)

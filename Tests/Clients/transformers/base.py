"""What every program does alike that reads, changes, writes and commits in transactions: each record of one topic comes once into another,
with a `>` before it.

Options (JSON, the first argument): bootstrap, group, source, sink, id (the transactional id), and for librdkafka and Java protocol (that of the group).
It goes on until its standard input ends.

What it tells, as JSON lines: `ready`, `done` (a transaction is committed: count of its records), `again` (what went wrong, and made it begin anew), `left`.
"""

import abc
import json
import os
import sys
import threading
import time


class Transformer(abc.ABC):
    errors: type[Exception]
    """What the library throws."""
    batch = 50
    patience = 10
    """Seconds for one transaction. kafka-python 3.0 forgets a request whose coordinator it cannot reach, and waits for ever: it is started again."""

    def __init__(self, options: dict):
        self.options = options
        self.leaving = threading.Event()
        self.began: float | None = None

    def emit(self, event: str, **facts) -> None:
        sys.stdout.write(json.dumps({"e": event, "t": time.time(), **facts}) + "\n")
        sys.stdout.flush()

    @abc.abstractmethod
    def open(self) -> None:
        """Makes a consumer and a producer, which fences the one before it."""

    @abc.abstractmethod
    def take(self) -> list[tuple[int, int, bytes]]:
        """Records that have come, soon or none: partition, offset, value."""

    @abc.abstractmethod
    def put(self, values: list[bytes], offsets: dict[int, int]) -> None:
        """Writes the values and commits the offsets, in one transaction."""

    @abc.abstractmethod
    def close(self) -> None:
        """Also what was opened in part, or is of no use any more."""

    def run(self) -> None:
        while not self.leaving.is_set():
            try:
                self.open()
                while not self.leaving.is_set():
                    taken = self.take()
                    if taken:
                        self.began = time.monotonic()
                        self.put([b">" + value for _, _, value in taken], {partition: offset + 1 for partition, offset, _ in taken})
                        self.began = None
                        self.emit("done", count=len(taken))
            except self.errors as e:
                self.began = None
                self.emit("again", what=f"{type(e).__name__}: {e}"[:300])
                time.sleep(0.1)
            finally:
                self.close()

    def watch(self) -> None:
        while True:
            time.sleep(1)
            began = self.began
            if began and time.monotonic() - began > self.patience:
                self.emit("again", what=f"a transaction takes more than {self.patience} s: the program starts again")
                os.execv(sys.executable, sys.orig_argv)

    @classmethod
    def main(cls) -> None:
        transformer = cls(json.loads(sys.argv[1]))

        def listen() -> None:
            sys.stdin.read()
            transformer.leaving.set()

        threading.Thread(target=listen, daemon=True).start()
        threading.Thread(target=transformer.watch, daemon=True).start()
        transformer.emit("ready")
        transformer.run()
        transformer.emit("left")

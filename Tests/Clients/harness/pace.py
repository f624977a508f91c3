"""Measures how slow the machine is at the moment, so that a timing test blames the node for its own delays only.

The probe never involves Martlet: if it did, a node that stalls would make the machine look slow, and so excuse itself.
"""

import socket
import subprocess
import sys
import threading
import time

INTERVAL = 0.05

SERVER = """
import os, tempfile
with tempfile.TemporaryFile() as file:
    while request := os.read(0, 1):
        os.write(file.fileno(), request * 128)
        os.fdatasync(file.fileno())
        os.write(0, request)
"""
"""Does for each request what a node must do for a commit: wakes up, appends to a file beside the nodes' data, syncs it, and responds."""


class Pace:
    """Sends a request to a trivial process every 50 ms. Only busy processors and a busy disk can delay the response."""

    def __init__(self) -> None:
        self.samples: list[tuple[float, float]] = []
        """When each request was due and when its response came, by the wall clock."""
        self.due = time.time()
        self.stopping = threading.Event()
        self.failed: Exception | None = None
        self.thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> "Pace":
        self.socket, theirs = socket.socketpair()
        with theirs:
            self.server = subprocess.Popen([sys.executable, "-IS", "-c", SERVER], stdin=theirs)
        self.socket.settimeout(60)
        self._request()  # The time that Python takes to start is no sample.
        self.due = time.time()
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopping.set()
        self.thread.join(20)
        self.socket.close()
        self.server.wait(20)

    def _request(self) -> None:
        self.socket.sendall(b".")
        if not self.socket.recv(1):
            raise EOFError("the probe's process has ended")

    def _run(self) -> None:
        try:
            while not self.stopping.is_set():
                self.due = time.time() + INTERVAL
                time.sleep(INTERVAL)
                self._request()
                self.samples.append((self.due, time.time()))
        except (OSError, EOFError) as error:
            self.failed = error

    def slowest(self, since: float, until: float) -> float:
        """The duration of the slowest request that was in flight between these times, or half a second before or after."""
        if self.failed:
            raise self.failed
        open_then = [end - due for due, end in [*self.samples, (self.due, time.time())] if due < until + 0.5 and end > since - 0.5]
        return max([0, *open_then])

    def net(self, since: float, until: float, steps: int = 2) -> float:
        """The seconds between these times, less what the machine may have added: its slowest request, once for each sequential step."""
        return max(0, until - since - steps * self.slowest(since, until))

    def late(self, spans: list[tuple[float, float]], limit: float, steps: int = 2) -> list[str]:
        """Describes those spans (start and end) whose net time is above the limit."""
        return [
            f"{(until - since) * 1000:.0f} ms (the machine: {self.slowest(since, until) * 1000:.0f} ms)"
            for since, until in spans
            if self.net(since, until, steps) > limit
        ]

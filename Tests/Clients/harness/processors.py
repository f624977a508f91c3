"""A real shortage of processor time for some nodes."""

import contextlib
import os
import pathlib
import subprocess
from collections.abc import Iterator, Sequence

from harness.node import Node

SPINNERS = 100
"""With these, a node takes up to a second to respond to Metadata."""
SECONDS_MAX = 20
"""The spinning processes end by themselves, even if the test is killed."""


def threads(nodes: Sequence[Node]) -> list[pathlib.Path]:
    return [thread for node in nodes for thread in pathlib.Path(f"/proc/{node.pid}/task").iterdir()]


def pin(nodes: Sequence[Node], processors: set[int]) -> None:
    """A new thread inherits the affinity of its parent, which may not have been changed yet."""
    pinned: set[pathlib.Path] = set()
    while rest := set(threads(nodes)) - pinned:
        for thread in rest:
            with contextlib.suppress(ProcessLookupError):
                os.sched_setaffinity(int(thread.name), processors)
        pinned |= rest


@contextlib.contextmanager
def starved(nodes: Sequence[Node]) -> Iterator[None]:
    """The nodes share one processor with spinning processes. Clients and other tests keep the other processors."""
    allowed = os.sched_getaffinity(0)
    processor = max(allowed)
    spin = ["bash", "-c", f"read; while ((SECONDS < {SECONDS_MAX})); do :; done"]
    with contextlib.ExitStack() as stack:
        # They begin to spin together and are killed together, because starting and ending need the processor too.
        spinners: list[subprocess.Popen] = []
        stack.callback(lambda: [spinner.wait() for spinner in spinners])
        for _ in range(SPINNERS):
            spinners.append(subprocess.Popen(spin, stdin=subprocess.PIPE))
            stack.callback(spinners[-1].kill)
            os.sched_setaffinity(spinners[-1].pid, {processor})
        stack.callback(pin, nodes, allowed)
        pin(nodes, {processor})
        for spinner in spinners:
            spinner.stdin.close()
        yield

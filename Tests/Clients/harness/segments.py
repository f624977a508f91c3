"""Watches a node remove a segment file."""

import contextlib
import pathlib
import time

from harness.node import Node
from harness.waiting import until

SEGMENT_BYTES = 9_100_000
"""Releases 0.2.0 to 0.6.0 truncated a removed file if it was larger than 8 MiB."""

PROMPT_REMOVAL = {"log.retention.check.interval.ms": 200, "log.cleaner.backoff.ms": 200, "limits.disk.erasure-max-ms": 3000}
"""Node settings. The last one brings on the checkpoints that release the journal's links to a segment."""


def identity(path: pathlib.Path) -> tuple[int, int] | None:
    """The device and the inode, or None if the file is gone."""
    try:
        status = path.stat()
    except FileNotFoundError:
        return None
    return status.st_dev, status.st_ino


class FirstSegment:
    """The file of the partition whose log begins with this value."""

    def __init__(self, node: Node, first_value: bytes) -> None:
        self.node, data = node, node.directory / "data"

        def find() -> pathlib.Path | None:
            # The node may be removing other partitions.
            with contextlib.suppress(FileNotFoundError):
                for path in data.glob(f"partitions/*/{0:020}*.log"):
                    with path.open("rb") as file:
                        if first_value in file.read(len(first_value) + 4096):
                            return path
            return None

        path = until("the segment is written", find)
        self.identity = identity(path)
        self.names = [path, *(link for link in data.glob("journal.links/*") if identity(link) == self.identity)]

    def is_open(self) -> bool:
        return self.identity in map(identity, pathlib.Path(f"/proc/{self.node.pid}/fd").iterdir())

    def wait_until_closed(self) -> None:
        """Gives the node time to do whatever it does to a removed file. It may keep the file for a response that the socket has no room for."""
        end = time.monotonic() + 2
        while self.is_open() and time.monotonic() < end:
            time.sleep(0.05)

    def wait_until_removed(self) -> None:
        until(f"the node removes {self.names}", lambda: not any(name.exists() for name in self.names))
        self.wait_until_closed()

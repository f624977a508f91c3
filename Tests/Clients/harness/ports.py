"""Ports for the servers of tests.

A port must stay free while its server starts, and while it is down. So all lie below those that the system gives to connections, and test processes that
run side by side keep out of each other's way by a lock for each port, which ends with the process.
"""

import fcntl
import os
import random
import socket
from collections.abc import Collection

SCATTERED = range(10000, 31000)
BLOCKS = range(31000, 32768)
"""Blocks have their own range, because a long run takes so many scattered ports that no gap between them holds a block."""
LOCKS = os.open(f"/tmp/martlet-test-ports-{os.getuid()}", os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
"""Not in TMPDIR, which differs between the kinds of tests."""
GIVEN: set[int] = set()
"""A process gets its own locks again and again."""


def free_port(above: int = 0) -> int:
    """One of loopback that nobody was given before. The port that lies so much above it is the caller's, too."""
    for _ in range(10000):
        port = random.SystemRandom().randrange(SCATTERED.start, SCATTERED.stop - above)
        if _take({port, port + above}):
            return port
    raise AssertionError("no ports are free")


def free_block(size: int) -> int:
    """The first of `size` consecutive ports that nobody was given before."""
    for port in range(BLOCKS.start, BLOCKS.stop - size + 1, size):
        if _take(range(port, port + size)):
            return port
    raise AssertionError(f"no {size} consecutive ports are free")


def _take(wanted: Collection[int]) -> bool:
    if not (GIVEN.isdisjoint(wanted) and all(map(_reserve, wanted))):
        return False
    GIVEN.update(wanted)
    return True


def _reserve(port: int) -> bool:
    try:
        fcntl.lockf(LOCKS, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", port))
        return True
    except OSError:
        return False

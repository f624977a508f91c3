"""Linux reports a failed writeback only once, so the node must stop whatever the error is."""

import errno
from collections.abc import Callable

import pytest

from harness.batches import batch
from harness.node import Node
from harness.preload import preload
from harness.wire import Wire

pytestmark = pytest.mark.computes

FAILING_WRITE_OUT = """
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

int sync_file_range(int file, off64_t offset, off64_t count, unsigned flags) {
    if (!(flags & SYNC_FILE_RANGE_WAIT_AFTER)) return 0;
    errno = atoi(ERROR);
    return -1;
}
"""


@pytest.mark.parametrize(("error", "is_fatal"), [(errno.EIO, True), (errno.ETIMEDOUT, True), (errno.ENOSYS, False)])
def test_a_checkpoint_stops_the_node_unless_the_call_is_only_unsupported(new_node: Callable[..., Node], error: int, is_fatal: bool) -> None:
    node = new_node(start=False)
    preload(node, FAILING_WRITE_OUT, ERROR=error)
    node.start()
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t", 1) == 0
        assert wire.produce("t", 0, batch([b"acknowledged"])) == (0, 0)
    assert (node.stop() != 0) == is_fatal
    assert ("sync failed" in node.log.read_text()) == is_fatal

    del node.environment["LD_PRELOAD"]
    node.start()
    with Wire(node.host, node.port) as wire:
        assert b"acknowledged" in wire.fetch("t", 0, 0)[2]

"""A node returns the memory of a burst to the system."""

import contextlib
import struct
from collections.abc import Callable

import pytest

from harness.batches import batch
from harness.node import Node
from harness.waiting import until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=15)

MIB = 1 << 20
UNKNOWN_TOPIC_OR_PARTITION = 3


def test_the_memory_of_a_short_burst_is_returned(new_node: Callable[..., Node]) -> None:
    # With this limit, a client may have 128 MiB of incomplete requests, so the node reads the whole burst.
    node = new_node({"cores": 8, "limits.memory.bytes-max": "3GiB"})
    before = node.resident_bytes()
    # The topic does not exist, so the node keeps none of these records.
    body = Wire.produce_body("missing", 0, batch([bytes(900_000)]))
    with contextlib.ExitStack() as stack:
        wires = [stack.enter_context(Wire(node.host, node.port)) for _ in range(140)]
        for wire in wires:
            request = wire.header(0, 7) + body
            wire.raw(struct.pack(">i", len(request)) + request[:-1])
        until("the node holds the incomplete requests", lambda: node.resident_bytes() > before + 100 * MIB)
        for wire in wires:
            wire.raw(body[-1:])
        assert {wire.produce_answer(wire.receive()[1])[0] for wire in wires} == {UNKNOWN_TOPIC_OR_PARTITION}
    until("the node has returned the memory", lambda: node.resident_bytes() < before + 70 * MIB)

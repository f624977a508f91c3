"""What clients see of a mirror that is far behind its source."""

import time
from collections.abc import Callable

import pytest

from harness.mirror import SETTINGS, Link, Site
from harness.node import Node
from harness.wire import Wire

RECORDS = 100_000
LEADER_NOT_AVAILABLE = 5

pytestmark = pytest.mark.sleeps


def test_offset_lookups_do_not_take_the_copied_part_for_the_whole(new_node: Callable[..., Node]) -> None:
    target = new_node(SETTINGS)
    link = Link(Site(new_node(SETTINGS)), Site(target))
    topic = link.source.create(link.name)
    link.source.run("bench", "produce", "--topic", topic, "--records", str(RECORDS))
    time.sleep(0.01)
    before_last = int(time.time() * 1000)
    link.source.write(topic, 1)
    link.create("--rate", "100000")
    with Wire(target.host, target.port) as wire:
        link.wait("the copy begins", lambda: wire.fetch(topic, 0, 0)[2])
        assert wire.list_offset(topic, 0, -1)[2] == RECORDS + 1
        assert wire.list_offset(topic, 0, before_last)[0] == LEADER_NOT_AVAILABLE
        assert wire.fetch(topic, 0, 0)[1] < RECORDS
        link.run("update", "--rate", "1000000000")
        link.wait("the last record is found", lambda: wire.list_offset(topic, 0, before_last)[2] == RECORDS)

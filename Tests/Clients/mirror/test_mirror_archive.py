"""A mirror with tiered storage: its logs begin above offset 0, and have gaps and another cluster's leader epochs."""

import pathlib
import shutil
from collections.abc import Callable

import pytest

from harness.archive import QUICK, archive, archiving_node, figure, wait_until_archived
from harness.faulty_store import FaultyStore
from harness.migration import fill_special_topics
from harness.mirror import SETTINGS, Link, Site
from harness.node import Node
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=15)


def test_a_mirror_and_its_fresh_copy_are_archived(new_node: Callable[..., Node], store: FaultyStore, tmp_path: pathlib.Path) -> None:
    node = archiving_node(new_node, store.endpoint, QUICK)
    origin = new_node(SETTINGS)
    source, target = Site(origin), Site(node)
    link = Link(source, target)
    topics = fill_special_topics(source, link.name)
    link.create()
    for topic in topics.values():
        link.wait_until_copied(topic)
        target.run("topics", "alter", topic, "--config=remote.storage.enable=true", "--config=local.retention.ms=1")
    for topic in topics.values():
        wait_until_archived([node], topic)

    node.stop()
    source.write(trimmed := topics["trimmed"], 20)
    source.run("topics", "delete-records", f"{trimmed}:0", "--before-offset", "110", "--execute")
    node.start()
    link.wait_until_copied(trimmed)

    origin.stop()
    shutil.copytree(origin.directory / "data", tmp_path / "backup")
    origin.start()
    source.write(trimmed, 5)
    link.wait_until_copied(trimmed)
    origin.stop()
    shutil.rmtree(origin.directory / "data")
    shutil.move(tmp_path / "backup", origin.directory / "data")
    origin.start()
    link.wait("the mirror stops", lambda: link.states()[trimmed] == "stopped")
    recopy = link.remedy("partition-stopped", "mirror recopy")
    link.wait("the lost records are saved", lambda: target.run(*recopy, status=None).returncode == 0)
    target.run(*recopy, "--execute")
    link.wait_until_copied(trimmed)
    until("only the archive has records", lambda: not any(figure(node, "martlet_topic_bytes", topic) for topic in topics.values()))
    for topic in topics.values():
        assert target.records(topic) == source.records(topic)

    link.promote()
    assert target.write(trimmed, 1) == [120]
    wait_until_archived([node], trimmed)
    archive(store, "verify")

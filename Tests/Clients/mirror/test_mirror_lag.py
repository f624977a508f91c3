"""What clients see of a mirror that is far behind its source."""

import contextlib
import pathlib
import shutil
import time
from collections.abc import Callable

import pytest

from harness.mirror import SETTINGS, Link, Site
from harness.node import Node
from harness.waiting import DEADLINE
from harness.wire import Wire
from harness.workers import Worker

RECORDS = 100_000
LEADER_NOT_AVAILABLE = 5

pytestmark = [pytest.mark.sleeps, pytest.mark.cores(8)]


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
        wire.refuse_relay()
        link.wait("the copy begins", lambda: wire.fetch(topic, 0, 0)[2])
        assert wire.list_offset(topic, 0, -1)[2] == RECORDS + 1
        assert wire.list_offset(topic, 0, before_last)[0] == LEADER_NOT_AVAILABLE
        assert wire.fetch(topic, 0, 0)[1] < RECORDS
        assert wire.fetch(topic, 0, RECORDS, max_wait_ms=0)[0] == 0, "a consumer that is ahead of the mirror must wait"
        link.run("update", "--rate", "1000000000")
        link.wait("the last record is found", lambda: wire.list_offset(topic, 0, before_last)[2] == RECORDS)


def test_a_forced_promotion_counts_the_uncopied_records_and_names_a_torn_transaction(new_node: Callable[..., Node]) -> None:
    source = new_node(SETTINGS)
    link = Link(Site(source), Site(new_node(SETTINGS)))
    topic = link.source.create(link.name, 2)
    writer = link.source.producer({"transactional.id": "torn", "batch.num.messages": 100})
    writer.init_transactions(DEADLINE)
    writer.begin_transaction()
    link.source.write(topic, 1, 0, writer)
    marker = link.source.write(topic, RECORDS // 2, 1, writer)[-1] + 1
    writer.commit_transaction(DEADLINE)
    link.wait("the source has the marker", lambda: link.source.batches(topic, 1)[-1]["base"] == marker)
    link.create("--rate", "20000")
    link.wait_until_copied(topic)
    link.wait("the second partition begins", lambda: link.target.batches(topic, 1))
    link.target.commit(link.name, topic, 5)
    source.kill()

    report = link.run("promote", "--force", "--execute")
    copied = link.target.batches(topic, 1)[-1]["base"]
    assert f"({marker + 1 - copied} in {topic}-1)" in report
    assert f"aborted in {topic}-1 from offset 0, but may be committed in {topic}-0" in report
    assert link.target.committed(link.name, topic)[0] == 2, "the group would skip the next records"
    assert link.target.write(topic, 1, 1) == [copied + 1]
    assert [record.place for record in link.target.records(topic, 2)] == [(0, 0), (1, copied + 1)]


def test_the_rate_limit_does_not_delay_the_latest_offset_after_a_restart_of_the_source(new_node: Callable[..., Node]) -> None:
    source, target = new_node(SETTINGS), new_node(SETTINGS)
    link = Link(Site(source), Site(target))
    topic = link.source.create(link.name)
    link.source.run("bench", "produce", "--topic", topic, "--records", str(RECORDS), "--batch-bytes", "900000")
    link.create("--rate", "2000")
    with Wire(target.host, target.port) as wire:
        link.wait("the copy begins", lambda: wire.fetch(topic, 0, 0)[2])
        source.kill()
        source.start()
        time.sleep(2)
        link.wait("the latest offset is the source's", lambda: wire.list_offset(topic, 0, -1)[2] == RECORDS)
        assert wire.fetch(topic, 0, 0)[1] < RECORDS // 2


@pytest.mark.parametrize("event", ["restart", "forced promotion", "restored source"])
def test_a_new_share_group_gets_exactly_the_records_after_its_join(new_node: Callable[..., Node], tmp_path: pathlib.Path, event: str) -> None:
    source, target = new_node(SETTINGS), new_node(SETTINGS)
    link = Link(Site(source), Site(target))
    topic = link.source.create(link.name)
    fill = ["bench", "produce", "--topic", topic, "--records", str(RECORDS // 2)]
    link.source.run(*fill)
    source.stop()
    shutil.copytree(source.directory / "data", tmp_path / "backup")
    source.start()
    link.source.run(*fill)
    link.create("--rate", "20000")
    with contextlib.closing(Worker("java", link.target.address, link.name, topic)) as worker:
        link.wait("the group has its start", lambda: str(RECORDS) in link.target.run("groups", "describe", link.name, status=None).stdout.split())
        assert not worker.values
    if event == "restart":
        link.source.write(topic, 10)
        target.kill()
        target.start()
        link.run("update", "--rate", "0")
    elif event == "restored source":
        source.stop()
        shutil.rmtree(source.directory / "data")
        shutil.move(tmp_path / "backup", source.directory / "data")
        source.start()
        link.run("update", "--rate", "0")
        link.wait("the topic is promoted", lambda: "promoted 1 topic" in link.run("promote", "--execute", status=None))
        link.target.write(topic, 10)
    else:
        source.kill()
        assert "consumers-past-copy" in link.run("promote", "--force", "--execute", "--output", "json")
        link.target.write(topic, 10)
    with contextlib.closing(Worker("librdkafka", link.target.address, link.name, topic)) as worker:
        link.wait("the new records are delivered", lambda: len(worker.values) >= 10)
        assert len(set(worker.values)) == 10 and all(value.startswith("value") for value in worker.values)

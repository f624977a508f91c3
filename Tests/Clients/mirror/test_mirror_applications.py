"""What applications need besides their records: the topics with their state, and their transactional ids."""

import json
import re
import shlex
import struct
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.mirror import SETTINGS, Link, Site
from harness.node import Node
from harness.streams_member import StreamsMember, settle
from harness.waiting import DEADLINE, until
from harness.wire import Wire, string

pytestmark = pytest.mark.sleeps(seconds=30)


def test_a_group_waits_for_its_changelog_and_a_job_repeats_its_commit(new_node: Callable[..., Node]) -> None:
    nodes = [new_node(SETTINGS), new_node(SETTINGS)]
    link = Link(Site(nodes[0]), Site(nodes[1]))
    source, target = link.source, link.target
    source.write(topic := source.create(link.name), 10)
    source.write(changelog := source.create("billing.v1-totals-changelog", 1, "cleanup.policy=compact"), 5)
    with source.consumer("billing.v1", {"auto.offset.reset": "earliest"}) as old:
        old.subscribe([topic])
        assert len(old.consume(10, DEADLINE)) == 10
        old.commit(asynchronous=False)
    identity: dict[str, int] = {}
    job = source.producer({"transactional.id": "job", "statistics.interval.ms": 100, "stats_cb": lambda text: identity.update(json.loads(text)["eos"])})
    job.init_transactions(DEADLINE)
    job.begin_transaction()
    source.write(topic, 1, producer=job)
    job.commit_transaction(DEADLINE)
    until("the producer reports its id", lambda: job.poll(0.1) >= 0 and identity.get("producer_id", -1) >= 0)

    link.run("create", "--from", source.address, "--topics", topic)
    with target.consumer("billing.v1") as new:
        new.subscribe([topic])
        assert changelog in link.finding("group-waiting")
        assert changelog in link.run("promote", status=1) and new.poll(0) is None
        remedies = {found["code"]: found["remedy"] for found in link.status()["findings"]}
        [command, _] = re.findall(r"`martlet (mirror update .*?)`", remedies["group-partly-mirrored"])
        target.run(*shlex.split(command))
        assert new.poll(DEADLINE).offset() == 10
    link.promote()
    assert link.states() == {topic: "promoted", changelog: "promoted"}
    assert target.records(changelog) == source.records(changelog)

    def commit_again(node: Node) -> int:
        with Wire(node.host, node.port) as wire:
            response = wire.call(26, 1, string("job") + struct.pack(">qh?", identity["producer_id"], identity["producer_epoch"], True))
            response.i32()
            return response.i16()

    assert [commit_again(node) for node in nodes] == [0, 0]
    restarted = target.producer({"transactional.id": "job"})
    restarted.init_transactions(DEADLINE)
    restarted.begin_transaction()
    assert target.write(topic, 1, producer=restarted) == [12]
    restarted.commit_transaction(DEADLINE)


def test_a_streams_group_moves_with_its_settings_after_its_last_member_has_left_the_source(new_node: Callable[..., Node]) -> None:
    link = Link(Site(new_node(SETTINGS)), Site(new_node(SETTINGS)))
    source, target, group = link.source, link.target, link.name
    source.write(topic := source.create(link.name), 10)
    source.run("groups", "configure", group, "--config", "streams.num.standby.replicas=1", "--config", "streams.initial.rebalance.delay.ms=0")
    with StreamsMember(source.address, group, "anna", topic) as anna, StreamsMember(target.address, group, "bert", topic) as bert:
        settle(anna, tasks=2)
        assert anna.commit(topic, {0: 7}) == [0]
        link.create()
        link.wait_until_copied(topic)
        with ThreadPoolExecutor() as pool:
            join = pool.submit(bert.beat)
            assert "anna" in link.finding("group-waiting") and not join.done()
            anna.leave()
            join.result()
        settle(bert, tasks=2)
        assert target.committed(group, topic)[0] == 7 and bert.commit(topic, {0: 8}) == [0]
        assert re.search(r"streams.num.standby.replicas +1 ", target.run("groups", "configure", group).stdout)
        link.promote()
        assert link.states() == dict.fromkeys((topic, f"{group}-repartition", f"{group}-changelog"), "promoted")

"""What applications need besides their records: the topics with their state, and their transactional ids."""

import json
import re
import shlex
import struct
from collections.abc import Callable

import pytest

from harness.mirror import SETTINGS, Link, Site
from harness.node import Node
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

"""A Martlet cluster as the standby of another: a reversal, a disaster, and the failback."""

import contextlib
import pathlib
import subprocess
from collections.abc import Iterator

import pytest
from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import expect

from harness import batches
from harness.browser import address, chromium, photograph
from harness.migration import PARTITIONS, Migration
from harness.mirror import Link, martlet_site
from harness.node import NODES, binary
from harness.ports import free_port
from harness.proxy import Proxy
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=70)


@pytest.fixture
def link(request: pytest.FixtureRequest, tmp_path: pathlib.Path) -> Iterator[Link]:
    with martlet_site(tmp_path / "east") as east, martlet_site(tmp_path / "west") as west:
        request.node.stash[NODES] = east.nodes + west.nodes
        yield Link(east, west)


def test_a_link_is_reversed_and_reversed_again_under_running_applications(link: Link) -> None:
    back = Link(link.target, link.source, link.name)
    with contextlib.closing(Migration(link, crashes=False)) as migration:
        migration.move_in()
        with migration.step("reverse"):
            link.run("reverse", "--address", link.target.address, "--execute")
            back.wait("the old source follows", lambda: back.states() == {migration.topic: "copying"})
        with migration.step("move the producers back"):
            migration.redeploy(migration.producers, link.source)
        with migration.step("reverse again"):
            back.wait("the dry run passes", lambda: back.target.run("mirror", "reverse", back.name, status=None).returncode == 0)
            back.run("reverse", "--execute")
        migration.check(link.source)
    link.wait_until_copied(migration.topic, PARTITIONS)


def test_a_forced_promotion_aborts_open_transactions_and_the_failback_saves_what_was_lost(link: Link) -> None:
    east, west = link.source, link.target
    east.write(topic := east.create(link.name), 10)
    east.commit(link.name, topic, 6)
    writer = east.producer({"transactional.id": "open", "transaction.timeout.ms": 600_000})
    writer.init_transactions(DEADLINE)
    writer.begin_transaction()
    east.write(topic, 3, producer=writer)
    link.create("--read-only")
    link.wait_until_copied(topic)
    link.wait("the offset is copied", lambda: west.committed(link.name, topic)[0] == 6)
    with pytest.raises(AssertionError, match="NOT_ENOUGH_REPLICAS"):
        west.write(topic, 1, producer=west.producer({"enable.idempotence": False, "retries": 0}))

    west.cluster.end()
    writer.produce(topic, b"never copied")
    writer.commit_transaction(DEADLINE)
    east.cluster.end()
    west.cluster.start()
    link.wait("the source is reported", lambda: link.status()["sourceError"])
    with chromium() as browser:
        page = browser.new_page()
        page.goto(address(west.nodes[0], "mirrors"))
        expect(page.get_by_text("source unavailable")).to_be_visible()
        page.get_by_role("link", name=f"Partitions of {topic}").click()
        expect(page.get_by_role("table", name="Partitions", exact=True).get_by_role("cell", name="13", exact=True).first).to_be_visible()
        assert Axe().run(page).response["violations"] == []
        photograph(page, "mirrors")

    assert "--force" in link.run("promote", "--execute", status=1)
    assert "abort" in link.run("promote", "--force", "--execute")
    # Offset 13 is the abort marker.
    assert west.write(topic, 2) == [14, 15]
    *mirrored, own = dict.fromkeys(batch["producer"] for batch in west.batches(topic))
    assert len(mirrored) == 2 and own >= 0
    with west.consumer(link.name) as consumer:
        consumer.subscribe([topic])
        assert [record.offset() for record in consumer.consume(6, DEADLINE)] == [6, 7, 8, 9, 14, 15]
    leader = west.cluster.leader(topic, 0)
    with Wire(leader.host, leader.port) as wire:
        survivor = batches.batch([b"after lost batches"], producer=(mirrored[0], 0, 50))
        assert (0, 16) in [wire.produce(topic, 0, survivor) for _ in range(2)], "a surviving producer's first retry must succeed"

    east.cluster.start()
    until("the source is back", lambda: not link.status()["sourceError"])
    link.run("reverse", "--address", west.address, "--execute")
    Link(west, east, link.name).wait_until_copied(topic)
    saved = [path for node in east.nodes for path in node.directory.glob("data/diverged/*/*")]
    assert any(b"never copied" in subprocess.check_output([binary(), "dump", "segment", path, "--records"]) for path in saved), saved


def test_running_applications_follow_their_bootstrap_address_to_a_standby_that_lacks_records(link: Link) -> None:
    east, west = link.source, link.target
    with contextlib.closing(Migration(link, crashes=False)) as migration, Proxy(free_port(), east.cluster.port) as name:
        # They have no reset policy, so they would rightly fail on the truncation.
        migration.resumers.clear()
        with migration.step("start"):
            for application in migration.producers + migration.groups:
                application.start(f"127.0.0.1:{name.port}")
        link.create("--read-only")
        link.wait("the copy runs", lambda: all(west.batches(migration.topic, partition) for partition in range(PARTITIONS)))
        with migration.step("write what the standby will lack"):
            west.cluster.end()
        with migration.step("fail over"):
            east.cluster.end()
            west.cluster.start()
            link.run("promote", "--force", "--execute")
            name.to = west.cluster.port
        stored = [record.value.decode() for record in west.records(migration.topic, PARTITIONS)]
        assert len(set(stored)) == len(stored)
        for group in migration.groups:
            until(f"{group.name} skips no record", lambda group=group: {event.value for event in group.events()} >= set(stored))

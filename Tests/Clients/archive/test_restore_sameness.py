"""The same clients observe the same before and after a restore, and a group that existed skips no new record."""

from collections.abc import Callable

import pytest

from harness import observed
from harness.archive import archiving_node
from harness.faulty_store import FaultyStore
from harness.mirror import Site
from harness.node import Node
from harness.restore import CONFIG, flush, restore, write
from harness.waiting import DEADLINE

pytestmark = pytest.mark.sleeps(seconds=10)

SETTINGS = CONFIG | {"group.initial.rebalance.delay.ms": "0"}


def test_a_client_observes_the_same_on_both_sides(new_node: Callable[..., Node], store: FaultyStore) -> None:
    old = archiving_node(new_node, store.endpoint, SETTINGS | observed.BROKER_DEFAULTS)
    observed.set_up(old, "jobs", "remote.storage.enable=true")
    flush(old)
    before = observed.observe(old, "jobs")
    old.kill()

    new = archiving_node(new_node, store.endpoint, SETTINGS)
    assert "the topics get new ids" in restore(new)
    assert observed.observe(new, "jobs") == before
    observed.write_jobs(new, "jobs", "after")
    assert observed.work(new, "payers", "jobs", "committed after") == ["committed after"]
    assert Site(new).committed("readers", "jobs") == (3, "note")
    with Site(new).consumer("readers") as reader:
        write(new, "jobs", [b"first"], partition=1)
        reader.subscribe(["jobs"])
        assert b"first" in [record.value() for record in reader.consume(3, DEADLINE)]


@pytest.mark.parametrize("named", [[], ["tiered"]], ids=["at once", "in two steps"])
def test_the_groups_of_a_topic_without_tiered_storage_skip_no_new_record(new_node: Callable[..., Node], store: FaultyStore, named: list[str]) -> None:
    old = archiving_node(new_node, store.endpoint, SETTINGS)
    Site(old).create("tiered", 1, "remote.storage.enable=true")
    Site(old).create("plain", 2)
    old.martlet("consume", "plain", "--share-group", "mailers")
    write(old, "plain", [b"before"])
    Site(old).commit("readers", "plain", 1)
    flush(old)
    old.kill()

    new = archiving_node(new_node, store.endpoint, SETTINGS)
    if named:
        restore(new, *named)
    assert "these groups start at its first record: mailers, readers" in restore(new)
    for partition in 0, 1:
        write(new, "plain", [b"job-%d" % partition], partition)
    assert {"job-0", "job-1"} <= set(new.martlet("consume", "plain", "--share-group", "mailers").split())
    with Site(new).consumer("readers") as reader:
        reader.subscribe(["plain"])
        assert sorted(record.value() for record in reader.consume(2, DEADLINE)) == [b"job-0", b"job-1"]
        reader.commit(asynchronous=False)
    restore(new)
    assert Site(new).committed("readers", "plain")[0] == 1

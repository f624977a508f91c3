"""A restored share group continues with the records that were unfinished, and keeps its dead letters."""

import json
from collections.abc import Callable

import pytest

from harness.archive import archiving_node
from harness.faulty_store import FaultyStore
from harness.node import Node
from harness.restore import CONFIG, flush, restore, values, write
from harness.waiting import until
from harness.workers import Worker

pytestmark = pytest.mark.sleeps


def work(node: Node, library: str, is_done: Callable[[Worker], bool]) -> list[tuple[str, int]]:
    """The value and the delivery count of each delivery."""
    worker = Worker(library, node.address, "workers", "jobs")
    try:
        until("the worker has processed its records", lambda: is_done(worker))
        worker.close()
    finally:
        worker.kill()
    return [(delivery["value"], delivery["count"]) for delivery in worker.deliveries]


def test_only_the_waiting_record_comes_again_and_dead_letters_survive(new_node: Callable[..., Node], store: FaultyStore) -> None:
    old = archiving_node(new_node, store.endpoint, CONFIG)
    old.martlet("topics", "create", "jobs", "--partitions", "1", "--config", "remote.storage.enable=true")
    settings = ("--config=share.auto.offset.reset=earliest", "--config=share.retry.backoff.ms=600000")
    old.martlet("groups", "configure", "workers", "--dead-letter-topic", "dlq.jobs", *settings)
    write(old, "jobs", [b"retry", b"bad", *(b"job %d" % number for number in range(20))])
    work(old, "librdkafka", lambda worker: len(worker.values) >= 22)
    until("the dead letter is written", lambda: values(old, "dlq.jobs") == [b"bad"])
    flush(old)
    old.kill()

    new = archiving_node(new_node, store.endpoint, CONFIG)
    restore(new)
    assert values(new, "dlq.jobs") == [b"bad"]
    new.martlet("groups", "configure", "workers", "--config=share.retry.backoff.ms=0")
    write(new, "jobs", [b"new"])
    assert sorted(work(new, "java", lambda worker: {"retry", "new"} <= set(worker.values))) == [("new", 1), ("retry", 2)]


def test_an_interleaved_backlog_stops_no_other_key_and_survives_a_restart_and_a_restore(new_node: Callable[..., Node], store: FaultyStore) -> None:
    config = {**CONFIG, "limits.shares.unfinished-ranges-max": 600}
    old = archiving_node(new_node, store.endpoint, config)
    old.martlet("topics", "create", "jobs", "--partitions", "1", "--config", "remote.storage.enable=true")
    settings = ("share.auto.offset.reset=earliest", "share.retry.backoff.ms=600000", "share.ordering=key")
    old.martlet("groups", "configure", "workers", *(f"--config={setting}" for setting in settings))
    busy = ["retry", *(f"busy-{number}" for number in range(1500))]
    old.martlet("produce", "jobs", "-K:", stdin="".join(f"busy:{value}\n{number}:other\n" for number, value in enumerate(busy)))
    delivered = work(old, "librdkafka", lambda worker: len(worker.values) > len(busy))
    assert sorted(delivered) == [("other", 1)] * len(busy) + [("retry", 1)]
    assert old.stop() == 0
    old.start()
    until("the backlog is the lag", lambda: f"total lag: {len(busy)}" in old.martlet("groups", "describe", "workers", status=None), pause=0.2)
    assert "stored by key" in old.martlet("groups", "unfinished", "workers", "--max", "1000")
    flush(old)
    old.kill()

    new = archiving_node(new_node, store.endpoint, config)
    restore(new)
    new.martlet("groups", "configure", "workers", "--config=share.retry.backoff.ms=0")
    assert [value for value, _ in work(new, "librdkafka", lambda worker: busy[-1] in worker.values)] == busy


def test_an_automatically_created_dead_letter_topic_is_tiered_like_its_queue(new_node: Callable[..., Node], store: FaultyStore) -> None:
    node = archiving_node(new_node, store.endpoint, {**CONFIG, "errors.deadletterqueue.auto.create.topics.enable": "true"})
    node.martlet("topics", "create", "jobs", "--partitions", "1", "--config", "remote.storage.enable=true")
    settings = ("--config=share.auto.offset.reset=earliest", "--config=errors.deadletterqueue.topic.name=dlq.jobs")
    node.martlet("groups", "configure", "workers", *settings)
    assert "dlq.jobs" not in node.martlet("topics", "list")
    write(node, "jobs", [b"bad"])
    work(node, "librdkafka", lambda worker: "bad" in worker.values)
    until("the dead-letter topic exists", lambda: "dlq.jobs" in node.martlet("topics", "list"), pause=0.3)
    assert json.loads(node.martlet("topics", "describe", "dlq.jobs", "-o", "json"))["configs"]["remote.storage.enable"] == "true"

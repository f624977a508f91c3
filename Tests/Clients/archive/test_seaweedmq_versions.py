"""Publishing to and importing from the files of SeaweedFS 4.57 and later, which `FencedFiler` shows in front of an older one."""

import contextlib
import json
from collections.abc import Callable, Iterator

import pytest

from adapters import Confluent, Java
from harness.isolation import run_isolated
from harness.mirror import SETTINGS, Site
from harness.node import Node
from harness.queue import SeaweedQueue, row
from harness.queue_layout import FencedFiler
from harness.records import Record
from harness.store import weed
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=60)

VALUES = [b"order %d" % number for number in range(100)]


@pytest.fixture
def filer() -> Iterator[FencedFiler]:
    queue = SeaweedQueue(flush_seconds=1)
    with contextlib.ExitStack() as stack:
        stack.callback(queue.end)
        queue.start()
        proxy = FencedFiler(queue)
        stack.callback(proxy.end)
        yield proxy


def test_records_are_published_once_and_keep_headers_and_nulls_by_default() -> None:
    weed()
    run_isolated(__file__, "isolated_publishing")


def test_an_import_has_all_records_or_its_promotion_is_blocked() -> None:
    weed()
    run_isolated(__file__, "isolated_import")


def isolated_publishing(new_node: Callable[..., Node], filer: FencedFiler) -> None:
    filer.encrypted.add("secret")
    filer.suffixes["later"] = ".next"
    node = new_node({"seaweedmq.broker": filer.queue.broker, "seaweedmq.filer": filer.address})
    client = Confluent(node.address)
    for topic, destination in {"orders": "kafka/orders", "secret": "kafka/secret", "later": "kafka/later", "whole": "shop/whole"}.items():
        Java(node.address).create_topic(topic, 1, {"seaweedmq.topic": destination})
    client.produce("whole", 0, [Record(None, key=b"gone", headers=(("source", b"web"),))])
    for end in (50, 100):
        for topic in ("orders", "secret", "later"):
            client.produce(topic, 0, [Record(value) for value in VALUES[end - 50 : end]])
        for topic in ("orders", "secret"):
            await_position(node, topic, end)
    for topic in ("orders", "secret"):
        assert [value for _, value in filer.queue.read("kafka", topic)[0]] == VALUES

    await_position(node, "whole", 1)
    assert client.describe_configs("whole")["seaweedmq.format"] == "envelope"
    [[(_, stored)]] = filer.queue.read("shop", "whole")
    assert (row(stored)["kafka_has_value"], json.loads(row(stored)["kafka_headers"])) == (0, [{"name": "source", "value": "web"}])

    # This opens a new stream.
    until("the records are in files", lambda: [len(found) for found in filer.queue.read("kafka", "later")] == [100], pause=0.3)
    node.stop()
    node.start()
    until("the unknown file is named", lambda: ".next has an unknown name" in node.log_tail(), pause=0.3)
    assert len(filer.queue.read("kafka", "later")[0]) == 100


def isolated_import(new_node: Callable[..., Node], filer: FencedFiler) -> None:
    queue = filer.queue
    publisher = new_node({"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer})
    topics = ("orders", "secret", "later", "elsewhere", "stopped")
    for topic in topics:
        Java(publisher.address).create_topic(topic, 1, {"seaweedmq.topic": f"shop/{topic}", "seaweedmq.format": "raw"})
    for end in (50, 100):
        for topic in topics:
            Confluent(publisher.address).produce(topic, 0, [Record(value) for value in VALUES[end - 50 : end]])
        for topic in topics:
            await_position(publisher, topic, end)
    filer.encrypted.add("secret")
    filer.suffixes["later"] = ".next"
    filer.hidden.add("elsewhere")

    site = Site(new_node({"seaweedmq.broker": queue.broker, "seaweedmq.filer": filer.address, **SETTINGS}))
    # The link is created, and the command reports its blockers.
    created = site.run("mirror", "create", "weed", "--from", "seaweedmq://shop", "--topics", ".*", status=1)
    assert (created.stdout + created.stderr).count("[file-unreadable]") == 2, created
    for topic in ("orders", "stopped"):
        until(f"{topic} is imported", lambda topic=topic: [record.value for record in site.records(topic)] == VALUES, pause=0.3)

    def promote(topic: str, *options: str, status: int = 0) -> str:
        done = site.run("mirror", "promote", "weed", "--ignore-clients", "--execute", "--topics", topic, *options, status=status)
        return " ".join((done.stdout + done.stderr).split())

    assert "encrypted by -encryptVolumeData" in promote("secret", "--accept-differences", status=1)
    assert ".next (unknown name)" in promote("later", "--accept-differences", status=1)
    assert "ends at offset 100 and its files at 0" in promote("elsewhere", status=1)
    promote("orders")
    assert site.write("orders", 1) == [100]

    queue.kill("broker")
    assert "end offsets of topic stopped are unknown" in promote("stopped", status=1)
    promote("stopped", "--accept-differences")


def await_position(node: Node, topic: str, position: int) -> None:
    until(f"{topic} is published", lambda: f'"position":{position},' in node.martlet("topics", "publishing", topic, "-o", "json"), pause=0.3)

"""Publishing to and importing from a SeaweedFS that requires client certificates and signed tokens."""

import pathlib
import shutil
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Consumer, TopicPartition

from harness.admin import Metrics
from harness.certificates import Certificates
from harness.health import problems
from harness.isolation import run_isolated
from harness.mirror import Site
from harness.node import Node
from harness.ports import free_port
from harness.queue import SeaweedQueue
from harness.store import weed
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=30)

KEY = "the filer's key"


@pytest.fixture
def trusted(tmp_path: pathlib.Path) -> Certificates:
    return Certificates(tmp_path / "trusted")


@pytest.fixture
def queue(trusted: Certificates) -> Iterator[SeaweedQueue]:
    queue = SeaweedQueue(flush_seconds=1)
    queue.secure(trusted, KEY)
    try:
        queue.start()
        yield queue
    finally:
        queue.end()


def test_a_secured_installation_gets_records_and_each_mismatch_is_named() -> None:
    """SeaweedMQ's broker listens on all addresses, so the test runs in a network that has only loopback."""
    weed()
    run_isolated(__file__, "isolated_secured")


def isolated_secured(new_node: Callable[..., Node], queue: SeaweedQueue, trusted: Certificates, tmp_path: pathlib.Path) -> None:
    foreign = Certificates(tmp_path / "foreign")
    for name, key in {"key": KEY, "wrong-key": "another key"}.items():
        (tmp_path / name).write_text(f"{key}\n")
    unused = f"127.0.0.1:{free_port()}"
    # The certificate names only 127.0.0.1 and localhost.
    other_name = f"SSL://127.0.0.2:{queue.broker_port}"
    right: dict[str, object] = {
        "broker": f"SSL://{queue.broker}",
        "filer": f"https://{queue.filer}",
        "tls.ca": trusted.ca,
        "tls.certificate": trusted.certificate(),
        "tls.key": trusted.key(),
        "signing-key-file": tmp_path / "key",
    }
    nodes: dict[str, Node] = {}

    def publish(topic: str, changes: dict[str, object]) -> None:
        node = nodes[topic] = new_node({f"seaweedmq.{key}": value for key, value in (right | changes).items() if value})
        node.martlet("topics", "create", topic, "--partitions", "2", "--config", f"seaweedmq.topic=kafka/{topic}")
        node.martlet("produce", topic, stdin=f"{topic}\n")

    def stored(topic: str) -> list[bytes]:
        return [value for partition in queue.read("kafka", topic) for _, value in partition]

    # The first address of each list is down, and the second broker needs the remedy for a certificate without its name.
    lists = {"broker": f"SSL://{unused},{other_name}", "filer": f"https://{unused},https://{queue.filer}"}
    publish("pooled", {**lists, "tls.verify-host-name": "false"})
    replaced = {"tls.certificate": shutil.copy(foreign.certificate(), tmp_path), "tls.key": shutil.copy(foreign.key(), tmp_path)}
    plain_server = f"127.0.0.1:{queue.master_port}"
    mismatches: dict[str, tuple[dict[str, object], str]] = {
        "plain-broker": ({"broker": queue.broker}, "write SSL://HOST:PORT in seaweedmq.broker"),
        "needless-tls": ({"broker": f"SSL://{plain_server}"}, "remove SSL:// from seaweedmq.broker"),
        "other-ca": ({"tls.ca": foreign.ca}, "set seaweedmq.tls.ca"),
        "other-name": ({"broker": other_name}, "set seaweedmq.tls.verify-host-name=false"),
        "plain-filer": ({"filer": queue.filer}, "write https://HOST:PORT in seaweedmq.filer"),
        "no-token": ({"signing-key-file": None}, "it requires a signed token"),
        "wrong-key": ({"signing-key-file": tmp_path / "wrong-key"}, "it rejects our token"),
        "wrong-certificate": (replaced, "set seaweedmq.tls.certificate to a certificate"),
    }
    for topic, (changes, _) in mismatches.items():
        publish(topic, changes)
    for topic, (_, message) in mismatches.items():
        assert nodes[topic].says(message), nodes[topic].log_tail()

    # Corrected files take effect without a restart.
    shutil.copy(tmp_path / "key", tmp_path / "wrong-key")
    shutil.copy(trusted.key(), tmp_path)
    shutil.copy(trusted.certificate(), tmp_path)
    for topic in ("pooled", "wrong-key", "wrong-certificate"):
        until(f"{topic} is published", lambda topic=topic: topic.encode() in stored(topic), pause=0.3)
    assert Metrics(nodes["wrong-certificate"]).sum("martlet_seaweedmq_reconnections_total", broker=queue.broker) >= 1

    pooled = nodes["pooled"]
    until("the node finds its record stored", lambda: Metrics(pooled).sum("martlet_seaweedmq_waiting_records") == 0, pause=0.3)
    until("both partitions have a stream", lambda: Metrics(pooled).sum("martlet_seaweedmq_streams", broker=queue.broker) == 2, pause=0.3)
    metrics = Metrics(pooled)
    assert metrics.sum("martlet_seaweedmq_connections", broker=queue.broker) == 1
    assert metrics.sum("martlet_seaweedmq_connections", broker=unused) == 0
    assert metrics.sum("martlet_seaweedmq_broker_errors_total", broker=unused) >= 1
    assert metrics.sum("martlet_seaweedmq_filer_errors_total", filer=unused) >= 1
    check_offsets_and_import(pooled, nodes["wrong-key"], queue)
    check_renewed_files(nodes["wrong-certificate"], trusted, foreign, tmp_path)


def check_renewed_files(node: Node, trusted: Certificates, foreign: Certificates, directory: pathlib.Path) -> None:
    """The node has its client certificate and its signing key in `directory`. Its open connections would hide a wrong certificate."""

    def install(certificates: Certificates) -> None:
        shutil.copy(certificates.key(), directory)
        shutil.copy(certificates.certificate(), directory)

    def kinds() -> set[str]:
        return {kind for kind, _ in problems(node)} & {"certificate_rejected", "reload_failed"}

    until("the corrected files are accepted", lambda: not kinds(), pause=0.3)
    install(foreign)
    (directory / "key").write_text("")
    until("both files are reported", lambda: kinds() == {"certificate_rejected", "reload_failed"}, pause=0.3)
    assert node.says("a new connection to SeaweedMQ at") and node.says("keeping the current key"), node.log_tail()
    install(trusted)
    (directory / "key").write_text(KEY)
    until("the restored files are accepted", lambda: not kinds(), pause=0.3)


def check_offsets_and_import(publisher: Node, importer: Node, queue: SeaweedQueue) -> None:
    """Offsets are written through the filer's gRPC port, and an import has connections of its own."""
    publisher.martlet("topics", "create", "moved", "--partitions", "1", "-c", "seaweedmq.topic=kafka/moved", "-c", "seaweedmq.offsets.enable=true")
    publisher.martlet("produce", "moved", stdin="a\nb\n")
    with Consumer({"bootstrap.servers": publisher.address, "group.id": "billing"}) as consumer:
        consumer.commit(offsets=[TopicPartition("moved", 0, 2)], asynchronous=False)
    until("the offset is copied", lambda: queue.gateway_offset("billing", "moved", 0) == 2, pause=0.3)
    importer.martlet("mirror", "create", "weed", "--from", "seaweedmq://kafka", "--topics", "moved")
    until("the records are imported", lambda: [record.value for record in Site(importer).records("moved")] == [b"a", b"b"], pause=0.3)

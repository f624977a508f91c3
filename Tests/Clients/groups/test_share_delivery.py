"""Delivery to share groups through a single address, with transactions, ACLs and quotas, and its metrics."""

import time
from collections.abc import Callable

import pytest
from confluent_kafka import KafkaException, Producer, ShareConsumer
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource

from harness.acls import ALICE, CONFIG, acls, add_users
from harness.admin import Metrics
from harness.cluster import Cluster
from harness.node import Node, free_ports
from harness.records import fresh
from harness.waiting import DEADLINE, until
from harness.workers import Worker

pytestmark = [pytest.mark.sleeps(seconds=15), pytest.mark.cores(8)]


def new_queue(node: Node, *settings: str, partitions: int = 1) -> str:
    name = fresh("jobs")
    node.martlet("topics", "create", name, "--partitions", str(partitions))
    node.martlet("groups", "configure", name, *(f"--config={setting}" for setting in ("share.auto.offset.reset=earliest", *settings)))
    return name


def total(nodes: list[Node], metric: str, label: str) -> int:
    """The sum of the samples of a share group metric that have a label value."""
    lines = "".join(Metrics(node).text for node in nodes).splitlines()
    return sum(int(line.split()[-1]) for line in lines if line.startswith(f"martlet_share_group_{metric}{{") and f'"{label}"' in line)


def test_workers_get_committed_records_in_key_order_through_a_single_address(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config={"listener.security.protocol.map": "SINGLE:PLAINTEXT", "single.address.listeners": "SINGLE"}, start=False)
    addresses = [f"127.0.0.1:{port}" for port in free_ports(len(cluster.nodes))]
    for node, address in zip(cluster.nodes, addresses, strict=True):
        node.arguments += ["--listen", f"PLAINTEXT://{node.address},SINGLE://{address}"]
    cluster.start()
    producer = Producer({"bootstrap.servers": cluster.address, "transactional.id": "writer", "compression.type": "lz4"})
    producer.init_transactions(DEADLINE)
    for library, settings in (("java", {"share.acquire.mode": "record_limit", "max.poll.records": 2}), ("librdkafka", {})):
        name = new_queue(cluster.nodes[0], "share.isolation.level=read_committed", "share.ordering=key", partitions=3)
        for value, end in (("retry", producer.commit_transaction), ("aborted", producer.abort_transaction), ("last", producer.commit_transaction)):
            producer.begin_transaction()
            for key in range(6):
                producer.produce(name, f"{value}-{key}", str(key), partition=key % 3)
            assert producer.flush(DEADLINE) == 0
            end(DEADLINE)
        worker = Worker(library, addresses[0], name, name, settings)
        try:
            until("all records are finished", lambda w=worker, n=name: len(w.values) >= 18 and total(cluster.nodes, "lag", n) == 0, pause=0.2)
            worker.close()
        finally:
            worker.kill()
        for key in range(6):
            # A leader change may add a delivery.
            assert list(dict.fromkeys(value for value in worker.values if value.endswith(str(key)))) == [f"retry-{key}", f"last-{key}"]


def test_dead_letters_need_the_acls_of_the_user_who_configured_them(new_node: Callable[..., Node]) -> None:
    node = new_node(CONFIG | {"limits.shares.dead-letter-stall-max-ms": 1})
    add_users(node)
    name, alice = new_queue(node), {"bootstrap": f"127.0.0.1:{node.login_port}", "MARTLET_USER": "alice", "MARTLET_PASSWORD": "secret"}
    acls(node, "add", "alice", "--allow", "all", "--group", name, "--topic", "dlq.own")
    node.martlet("groups", "configure", name, "--dead-letter-topic", "dlq.own", **alice)
    assert "needs Alter on the cluster" in node.martlet("groups", "configure", name, "--config=errors.deadletterqueue.owner=User:root", status=1, **alice)

    def reject(value: str, lacking: str) -> None:
        node.martlet("produce", name, stdin=f"{value}\n")
        assert value in node.martlet("consume", name, "--share-group", name, "--max", "1", "--follow", "--acknowledge", "reject")
        until("the stall is reported", lambda: f"who configured them, lacks {lacking}" in node.martlet("cluster", "status", status=None), pause=0.2)
        assert value not in node.martlet("consume", "dlq.own")

    def await_letter(value: str) -> None:
        until("the dead letter is written", lambda: value in node.martlet("consume", "dlq.own"), pause=0.2)

    # The group subscribes to the topic only now.
    reject("salary-1", f"Read on topic {name}")
    acls(node, "add", "alice", "--allow", "read", "--topic", name)
    await_letter("salary-1")
    acls(node, "add", "alice", "--deny", "write", "--topic", "dlq.own")
    # A tool that sends back the settings that it has read does not take over.
    node.martlet("groups", "configure", name, "--dead-letter-topic", "dlq.own", "--config=errors.deadletterqueue.owner=User:alice at 127.0.0.1")
    reject("salary-2", "Write on topic dlq.own")
    node.martlet("groups", "configure", name, "--dead-letter-topic", "dlq.own")
    await_letter("salary-2")


def test_dead_letters_from_before_authorization_wait_until_a_user_takes_them_over(new_node: Callable[..., Node]) -> None:
    node = new_node({"sasl.enabled.mechanisms": CONFIG["sasl.enabled.mechanisms"], "limits.shares.dead-letter-stall-max-ms": 1})
    node.martlet("users", "set", "root", stdin="secret\n")
    name, root = new_queue(node), {"bootstrap": f"127.0.0.1:{node.login_port}", "MARTLET_USER": "root", "MARTLET_PASSWORD": "secret"}
    node.martlet("groups", "configure", name, "--dead-letter-topic", "dlq.mail")
    assert node.stop() == 0
    node.arguments = ["--set", f"authorizer.class.name={CONFIG['authorizer.class.name']}", "--set", "super.users=User:root"]
    node.start()
    node.martlet("produce", name, stdin="salary\n", **root)
    assert "salary" in node.martlet("consume", name, "--share-group", name, "--max", "1", "--follow", "--acknowledge", "reject", **root)
    stall = f"User:ANONYMOUS, who configured them, lacks Read on topic {name}"
    until("the stall is reported", lambda: stall in node.martlet("cluster", "status", status=None, **root), pause=0.2)
    assert "salary" not in node.martlet("consume", "dlq.mail", **root)
    node.martlet("groups", "configure", name, "--dead-letter-topic", "dlq.mail", **root)
    until("the dead letter is written", lambda: "salary" in node.martlet("consume", "dlq.mail", **root), pause=0.2)


def test_acls_guard_the_dead_letter_topic_and_a_quota_slows_a_worker(new_node: Callable[..., Node]) -> None:
    node = new_node(CONFIG | {"quota.window.num": 2})
    add_users(node)
    name, login = new_queue(node), {"bootstrap.servers": f"127.0.0.1:{node.login_port}", **ALICE.librdkafka}
    admin = AdminClient(login)

    def configure(key: str, value: str) -> None:
        entry = ConfigEntry(f"errors.deadletterqueue.{key}", value, incremental_operation=AlterConfigOpType.SET)
        for result in admin.incremental_alter_configs([ConfigResource("group", name, incremental_configs=[entry])]).values():
            result.result(DEADLINE)

    acls(node, "add", "alice", "--allow", "alter-configs", "--group", name)
    for key, value in (("topic.name", "dlq.own"), ("copy.record.enable", "true")):
        with pytest.raises(KafkaException, match="need Read on the group"):
            configure(key, value)
    acls(node, "add", "alice", "--allow", "all", "--group", name, "--topic", name, "--topic", "dlq.own")
    with pytest.raises(KafkaException, match="need Write on topic dlq.other"):
        configure("topic.name", " dlq.other")
    with pytest.raises(KafkaException, match="starts with dlq."):
        configure("topic.name", name)
    configure("topic.name", "dlq.own")

    node.martlet("quotas", "set", "--principal", "alice", "consumer_byte_rate=10000")
    for size in (30000, 1):
        node.martlet("produce", name, stdin="x" * size + "\n")
    with ShareConsumer(login | {"group.id": name}) as worker:
        began = time.monotonic()
        worker.subscribe([name])
        assert len(until("the large record arrives", lambda: worker.poll(1))) == 1
        assert (total([node], "lag", name), total([node], "records", "acquired")) == (2, 1)
        until("the small record arrives", lambda: worker.poll(1))
        assert time.monotonic() - began >= 1.9
        until("the first record is accepted", lambda: total([node], "events_total", "accepted") >= 1)


def test_deleted_unfinished_records_are_reported_and_the_rest_arrives_below_the_minimum_bytes(new_node: Callable[..., Node]) -> None:
    node = new_node({})
    name = new_queue(node)
    node.martlet("groups", "reset-offsets", name, "--share", "--topic", name, "--to-earliest", "--execute")
    node.martlet("produce", name, stdin="a\nb\nc\n")
    node.martlet("topics", "delete-records", name, "--before-offset", "2", "--execute")
    with ShareConsumer({"bootstrap.servers": node.address, "group.id": name, "fetch.min.bytes": 100_000}) as worker:
        worker.subscribe([name])
        assert [record.value() for record in until("the last record arrives", lambda: worker.poll(1))] == [b"c"]
    until("the deleted records are counted", lambda: total([node], "events_total", "deleted") == 2)
    assert node.says("has removed 2 unfinished records")
    assert "[unfinished_records_deleted]" in node.martlet("cluster", "status")
    until("the worker has left", lambda: "Empty" in node.martlet("groups", "describe", name), pause=0.2)
    node.martlet("groups", "delete", name)
    until("the warning has ended", lambda: "all is well" in node.martlet("cluster", "status"), pause=0.2)

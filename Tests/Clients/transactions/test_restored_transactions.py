"""A restore or a recovery takes the transaction coordinators back in time, while transactional producers keep running."""

import contextlib
import pathlib
import shutil
import signal
import subprocess
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import KafkaException, Producer
from confluent_kafka.admin import AdminClient, NewTopic

from adapters import Java
from adapters.base import ClientError
from harness.batches import batch
from harness.cluster import Cluster
from harness.contents import read_to_end
from harness.durability import create_topic
from harness.majority import has_reached, lose_disk, recover_from
from harness.members import Group
from harness.node import Node, binary
from harness.records import fresh
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=60)

TIMEOUT_MS = 600_000
"""No transaction times out during a test."""


class Librdkafka:
    """A transactional producer that runs the steps of java/Transacting.java."""

    def __init__(self, cluster: Cluster | Node, name: str):
        settings = {"transaction.timeout.ms": TIMEOUT_MS, "log_level": 0, "reconnect.backoff.max.ms": 500}
        self.producer, self.name = Producer({"bootstrap.servers": cluster.address, "transactional.id": name, **settings}), name

    def do(self, *steps: str) -> None:
        for action, _, value in (step.partition(" ") for step in steps):
            if action == "init":
                self.producer.init_transactions(DEADLINE)
            elif action == "begin":
                self.producer.begin_transaction()
            elif action == "commit":
                self.producer.commit_transaction(DEADLINE)
            elif action == "abort":
                self.producer.abort_transaction(DEADLINE)
            elif action == "write":
                self.producer.produce(self.name, value.encode(), partition=0)
                assert self.producer.flush(DEADLINE) == 0
            else:
                assert action == "close"
                self.producer.purge()


class JavaClient:
    def __init__(self, cluster: Cluster | Node, name: str):
        self.java, self.name = Java(cluster.address), name

    def do(self, *steps: str) -> None:
        settings = {"transaction.timeout.ms": TIMEOUT_MS}
        self.java.call("transact", 120, settings, transaction=self.name, topic=self.name, steps=list(steps))


Client = Librdkafka | JavaClient
CLIENTS = (Librdkafka, JavaClient)


@contextlib.contextmanager
def running(client: Client) -> Iterator[Client]:
    try:
        client.do("init")
        yield client
    finally:
        client.do("close")


@contextlib.contextmanager
def undone_by_restore(cluster: Cluster) -> Iterator[None]:
    """Backs up node 1 before the block, and restores the cluster from that backup after it."""
    first = cluster.nodes[0]
    data, copy = first.directory / "data", first.directory / "copy"
    cluster.wait_healthy()
    assert first.stop() == 0
    shutil.copytree(data, copy)
    first.start()
    cluster.wait_healthy()
    yield
    for node in cluster.nodes:
        lose_disk(node)
    copy.rename(data)
    first.launch()
    recover_from(first, cluster)


def new_names(cluster: Cluster) -> dict[type[Client], str]:
    """For each client, a name for its topic and its transactional id."""
    names = {kind: fresh("payments") for kind in CLIENTS}
    for name in names.values():
        create_topic(cluster, name, 1)
    return names


def new_names_on(cluster: Cluster | Node, replicas: list[int]) -> dict[type[Client], str]:
    """Like `new_names`, with each topic on these nodes."""
    names = {kind: fresh("payments") for kind in CLIENTS}
    admin = AdminClient({"bootstrap.servers": cluster.address, "log_level": 0})
    for created in admin.create_topics([NewTopic(name, 1, replica_assignment=[replicas]) for name in names.values()]).values():
        created.result(DEADLINE)
    return names


def committed(cluster: Cluster | Node, name: str) -> list[bytes]:
    return [record.value() for record in read_to_end(cluster.address, [(name, 0)], "read_committed")[name, 0]]


@pytest.mark.timeout(240)
def test_a_transaction_that_spans_a_restore_cannot_commit(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    names = new_names(cluster)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(running(kind(cluster, name))) for kind, name in names.items()]
        for client in clients:
            client.do("begin", "write kept", "commit", "begin", "write debit")
        with undone_by_restore(cluster):
            for client in clients:
                client.do("write credit")
        for client in clients:
            with pytest.raises((KafkaException, ClientError), match="(?i)fenced"):
                client.do("commit")
    for kind, name in names.items():
        with running(kind(cluster, name)) as client:
            client.do("begin", "write later", "commit")
        until(f"{kind.__name__} has committed two transactions", lambda name=name: committed(cluster, name) == [b"kept", b"later"])


@pytest.mark.timeout(240)
def test_a_producer_from_before_a_restore_is_fenced_by_the_next_one(new_cluster: Callable[..., Cluster]) -> None:
    """Both would otherwise get the epoch after the one in the backup, and the partition would drop the records of one as retries."""
    cluster = new_cluster()
    names = new_names(cluster)
    for name in names.values():
        Librdkafka(cluster, name).do("init")
    with contextlib.ExitStack() as stack:
        with undone_by_restore(cluster):
            clients = [stack.enter_context(running(kind(cluster, name))) for kind, name in names.items()]
        for old in clients:
            new = Librdkafka(cluster, old.name)
            new.do("init")
            with pytest.raises((KafkaException, ClientError), match="(?i)fenced|InvalidPidMapping|INVALID_PRODUCER_ID_MAPPING"):
                old.do("begin", "write old", "commit")
            new.do("begin", "write new", "commit")
            until("only the new producer has committed", lambda old=old: committed(cluster, old.name) == [b"new"])


@pytest.mark.timeout(240)
def test_a_transaction_whose_coordinator_is_lost_does_not_block_consumers(new_cluster: Callable[..., Cluster]) -> None:
    """The partitions are on node 4, and all replicas of the coordinators are on the other nodes."""
    cluster = new_cluster()
    survivor = cluster.add()
    names = new_names_on(cluster, [4])
    for kind, name in names.items():
        with running(kind(cluster, name)) as client:
            client.do("begin", "write kept", "commit", "begin", "write hanging")
    for node in cluster.nodes[:3]:
        lose_disk(node)
    for node in cluster.nodes[:3]:
        # Started together, the three could bootstrap a new cluster before node 4 reaches them.
        node.launch()
        until("node 4 has reached the node", lambda node=node: has_reached(node, 4))
    assert survivor.says("martlet cluster recover --execute", 60)
    recover = ("cluster", "recover", "--execute")
    refusal = "__consumer_offsets-0: has no replica left: restarting it empty loses the committed offsets"
    until("the lost offsets are named", lambda: refusal in survivor.martlet(*recover, status=None))
    assert "coordinators: no leader" in survivor.martlet("cluster", "recover", status=1)
    until("the cluster is recovered", lambda: "__transaction_state-0: restarted empty" in survivor.martlet(*recover, "--accept-loss", status=None))
    for node in cluster.nodes:
        node.wait_ready(60)
    for kind, name in names.items():
        with running(kind(cluster, name)) as client:
            client.do("begin", "write later", "commit")
    for name in names.values():
        assert survivor.says(f"{name}-0: aborted a hanging transaction", 60)
        assert committed(cluster, name) == [b"kept", b"later"]


@pytest.mark.timeout(240)
def test_a_transaction_whose_marker_is_lost_does_not_block_consumers(new_cluster: Callable[..., Cluster]) -> None:
    """Node 3 misses the commit markers, and then has the only replica of the partitions. The coordinators lose nothing."""
    # The two added nodes must keep their replicas while they are down.
    cluster = new_cluster(config={"auto.balance.mode": "off"})
    survivor, lost = cluster.nodes[2], [cluster.add(), cluster.add()]
    names = new_names_on(cluster, [3, 4, 5])
    cluster.wait_healthy()
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(running(kind(cluster, name))) for kind, name in names.items()]
        for client in clients:
            client.do("begin", "write kept", "commit", "begin", "write hanging")
        assert survivor.stop() == 0
        for client in clients:
            client.do("commit")
    for name in names.values():
        until("the marker is written", lambda name=name: "CompleteCommit" in lost[0].martlet("transactions", "describe", name))
    for node in lost:
        lose_disk(node)
    for node in [survivor, *lost]:
        node.start()
    until("the partitions are recovered", lambda: "-0: recovered" in survivor.martlet("cluster", "recover", "--execute", status=None))
    for kind, name in names.items():
        with running(kind(cluster, name)) as client:
            client.do("begin", "write later", "commit")
        assert survivor.says(f"{name}-0: aborted a hanging transaction")
        until("consumers get the later transaction", lambda name=name: committed(cluster, name) == [b"kept", b"later"])


@pytest.mark.timeout(240)
def test_a_recovery_of_partitions_commits_neither_aborted_nor_incomplete_transactions(new_cluster: Callable[..., Cluster]) -> None:
    """Node 3 misses the later writes, and then has the only replica of the partitions. The coordinators lose nothing."""
    # The two added nodes must keep their replicas while they are down.
    cluster = new_cluster(config={"auto.balance.mode": "off"})
    survivor, lost = cluster.nodes[2], [cluster.add(), cluster.add()]
    topics = [new_names_on(cluster, [3, 4, 5]) for _ in range(2)]
    cluster.wait_healthy()
    with contextlib.ExitStack() as stack:
        aborting, interrupted = ([stack.enter_context(running(kind(cluster, name))) for kind, name in names.items()] for names in topics)
        for client in aborting + interrupted:
            client.do("begin", "write kept", "commit", "begin", "write debit")
        assert survivor.stop() == 0
        for client in aborting:
            client.do("abort", "begin")
        for client in aborting + interrupted:
            client.do("write credit")
        for node in lost:
            lose_disk(node)
        for node in [survivor, *lost]:
            node.start()
        for client in aborting:
            client.do("commit")  # its marker waits for the recovery
        until("the partitions are recovered", lambda: "-0: recovered" in survivor.martlet("cluster", "recover", "--execute", status=None))
        for client in aborting:
            until("the marker is written", lambda name=client.name: "CompleteCommit" in survivor.martlet("transactions", "describe", name))
            assert committed(cluster, client.name) == [b"kept"]
        for client in interrupted:
            with pytest.raises((KafkaException, ClientError), match="(?i)fenced|epoch|invalid.*state"):
                client.do("commit")
            assert committed(cluster, client.name) == [b"kept"]


@contextlib.contextmanager
def undone_by_copy(node: Node, *, as_snapshot: bool = False, declared: bool = False) -> Iterator[None]:
    """Copies a single node's directory before the block, and starts the node from that copy after it."""
    data, copy = node.directory / "data", node.directory / "copy"
    assert node.stop() == 0
    shutil.copytree(data, copy)
    node.start()
    yield
    lose_disk(node)
    copy.rename(data)
    if as_snapshot:
        (data / "fingerprint").unlink()  # A node cannot tell a snapshot of its volume from the original.
    if declared:
        node.martlet("cluster", "recover", "--execute", "--restored", str(data))
    node.start()


def test_all_restored_directories_are_checked_and_then_marked(new_node: Callable[..., Node]) -> None:
    node = new_node()
    assert node.stop() == 0
    data, copy = node.directory / "data", node.directory / "copy"
    command = ("cluster", "recover", "--restored", str(data), "--restored", str(copy))
    assert "not a node's data directory" in node.martlet(*command, "--execute", status=1)
    shutil.copytree(data, copy)
    assert "add --execute" in node.martlet(*command, status=1)
    assert not (data / "restored").exists()
    node.martlet(*command, "--execute")
    assert all((directory / "restored").exists() for directory in (data, copy))
    node.start()


def test_a_transaction_that_spans_the_restore_of_a_single_node_cannot_commit(new_node: Callable[..., Node]) -> None:
    node = new_node()
    names = new_names_on(node, [1])
    for directory, refusal in ((node.directory / "data", "stop all nodes"), (node.directory / "other", "not a node's data directory")):
        assert refusal in node.martlet("cluster", "recover", "--execute", "--restored", str(directory), status=1)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(running(kind(node, name))) for kind, name in names.items()]
        for client in clients:
            client.do("begin", "write kept", "commit", "begin", "write debit")
        with undone_by_copy(node):
            for client in clients:
                client.do("write credit")
        for client in clients:
            with pytest.raises((KafkaException, ClientError), match="(?i)fenced"):
                client.do("commit")
    for kind, name in names.items():
        with running(kind(node, name)) as client:
            client.do("begin", "write later", "commit")
        until(f"{kind.__name__} has committed two transactions", lambda name=name: committed(node, name) == [b"kept", b"later"])


def append_at(offset: int, topic: str, wire: Wire) -> None:
    """Writes one record, also if the node holds its one election for a higher leader epoch at that moment."""
    not_leader = 6
    response = wire.produce(topic, 0, batch([b"x"]))
    if response[0] == not_leader:
        until("the partition has a leader again", lambda: wire.list_offset(topic, 0, -1)[0] == 0)
        if wire.fetch(topic, 0, offset)[:2] == (0, offset + 1):
            return  # The former leader had appended it.
        response = wire.produce(topic, 0, batch([b"x"]))
    assert response == (0, offset)


@pytest.mark.parametrize("declared", [True, False], ids=["declared", "undeclared"])
def test_consumers_that_know_a_lost_leader_epoch_continue(new_node: Callable[..., Node], declared: bool) -> None:
    node = new_node()
    # The current Java client stalls only at times: it forgets its epochs if it happens to bootstrap again.
    library = "java" if declared else "java-2.6"
    # Automatic commits include the leader epoch. Without it, a consumer that happens to rebalance cannot notice the lost record.
    with Group(node, library, partitions=1, commit="auto" if declared else "revoke") as java, Group(node, "confluent", partitions=1) as librdkafka:

        def write_and_await(*offsets: int) -> None:
            for group in (java, librdkafka):
                with Wire(node.host, node.port) as wire:
                    for offset in offsets:
                        append_at(offset, group.topic, wire)
                group.wait_for(f"{group.library} has read offset {offsets[-1]}", lambda group=group: (0, offsets[-1]) in group.consumed())

        for group in (java, librdkafka):
            group.working(1)
        write_and_await(0)
        with undone_by_copy(node, as_snapshot=True, declared=declared):
            assert node.stop() == 0
            node.start()
            write_and_await(1)
        write_and_await(1, 2)
        if declared:
            assert java.consumed().count((0, 1)) == 2, "the consumer notices that offset 1 has another record now"
        else:
            assert node.says("--restored")


def test_consumers_behind_a_single_address_read_the_records_that_reuse_lost_offsets(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    """The consumers are paused until the log has grown past their positions, so only the leader epochs show the loss."""
    node, printed = new_node(config={"single.address.listeners": "PLAINTEXT"}), tmp_path / "printed"
    with Group(node, "java", partitions=1, commit="auto") as group, printed.open("w") as output, contextlib.ExitStack() as stack:
        java = group.member(alone=True)
        consume = [binary(), "consume", group.topic, "--group", "library", "--follow", "--bootstrap", node.address]
        library = stack.enter_context(subprocess.Popen(consume, stdout=output))
        stack.callback(library.kill)
        java.wait("ready")
        java.send_command("join")
        group.wait_shared([java])
        java.send_command("go")

        def write(prefix: str, count: int) -> list[str]:
            values = [f"{prefix}-{number}" for number in range(count)]
            node.martlet("produce", group.topic, stdin="\n".join(values))
            return values

        def await_consumers(value: str, offset: int) -> None:
            until(f"the library has read {value}", lambda: value in printed.read_text().split())
            group.wait_for(f"Java has read offset {offset}", lambda: (0, offset) in group.consumed())

        await_consumers(write("kept", 5)[-1], 4)
        with undone_by_copy(node):
            await_consumers(write("lost", 5)[-1], 9)
            for process in (java.process, library):
                process.send_signal(signal.SIGSTOP)
        new = write("new", 10)
        for process in (java.process, library):
            process.send_signal(signal.SIGCONT)
        await_consumers(new[-1], 14)
        assert printed.read_text().split()[-10:] == new
        assert group.consumed()[-10:] == [(0, offset) for offset in range(5, 15)] and group.consumed().count((0, 5)) >= 2

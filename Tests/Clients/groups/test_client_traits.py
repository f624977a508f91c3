"""The real libraries have the traits that ClientLibraries.swift grants them. Tests/client-traits.txt names the test of each trait."""

import contextlib
import json
import pathlib
import signal
import socket
import subprocess
import time
from collections import Counter
from collections.abc import Callable, Iterator
from types import SimpleNamespace
from typing import Any

import pytest
from aiokafka.admin import AIOKafkaAdminClient
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient
from kafka import KafkaAdminClient

from adapters.confluent import Confluent
from harness import health, jvm
from harness.balancer import Balancer, add_listeners
from harness.batches import batch, headers
from harness.cluster import Cluster
from harness.members import ON_REQUEST, Group, MemberProcess
from harness.node import Node, binary, free_ports
from harness.records import Record
from harness.rewriting_proxy import APIS, RewritingProxy
from harness.waiting import DEADLINE, until
from harness.wire import NOT_COORDINATOR, Wire
from replay.connection import Connection

pytestmark = pytest.mark.sleeps(seconds=70)

NOT_LEADER_OR_FOLLOWER, UNKNOWN_TOPIC_ID = 6, 100
JAVA_PROGRAM = pathlib.Path(__file__).parents[1] / "java/standalone/CoordinatorCalls.java"
SESSION_SECONDS = 10
SETTINGS = {"limits.groups.shards": 1, "group.initial.rebalance.delay.ms": 0}
MEMBER = {"partitions": 1, "commit": "batch", "heartbeat_ms": 300, "session_ms": SESSION_SECONDS * 1000}

# ON_REQUEST may have franz-go and KafkaJS.
FRANZ_GO = [library for library in ON_REQUEST if library == "franz-go"]
NOT_LIBRDKAFKA = ["java", "kafka-python", "aiokafka", "sarama", "kafka-go", "martlet", *ON_REQUEST]
FOLLOWING = ["java", "confluent", "kafka-python", "aiokafka", *FRANZ_GO]


@pytest.fixture
def proxied(new_node: Callable[..., Node]) -> Iterator[tuple[SimpleNamespace, RewritingProxy]]:
    """A node whose members come through the proxy, while the test reaches it directly."""
    port = free_ports(1)[0]
    node = new_node({**SETTINGS, "advertised": f"127.0.0.1:{port}"})
    with contextlib.closing(RewritingProxy(port, node.port)) as proxy:
        yield SimpleNamespace(host=node.host, port=node.port, address=f"127.0.0.1:{port}"), proxy


@pytest.fixture
def balanced(new_cluster: Callable[..., Cluster]) -> Iterator[tuple[Cluster, Balancer]]:
    """A cluster with a single-address listener behind HAProxy."""
    cluster = new_cluster(config={**SETTINGS, "listener.security.protocol.map": "BALANCED:PLAINTEXT"}, start=False)
    balancer = Balancer(cluster, "BALANCED")
    add_listeners(cluster, [balancer])
    cluster.start()
    try:
        balancer.start()
        yield cluster, balancer
    finally:
        balancer.end()


def join(group: Group) -> MemberProcess:
    member = group.member()
    member.send_command("join")
    return member


def append(group: Group) -> None:
    with Wire(group.node.host, group.node.port) as wire:
        until("the record is stored", lambda: wire.produce(group.topic, 0, batch([b"x"]))[0] == 0)


def expect_commits(cluster: Cluster, groups: list[Group]) -> None:
    """Each group consumes and commits one more record."""
    producer = Confluent(",".join(node.address for node in cluster.nodes if node.alive))
    ends = [producer.produce(group.topic, 0, [Record(b"x")], idempotent=True)[0][1] + 1 for group in groups]
    for group, end in zip(groups, ends, strict=True):
        group.wait_for("committing", lambda: cluster.committed(group.name, group.topic, [0]) == {0: end})


@contextlib.contextmanager
def consuming(cluster: Cluster, libraries: list[str], entry: Cluster | Balancer) -> Iterator[list[Group]]:
    """A group with one member for each library."""
    with contextlib.ExitStack() as stack:
        groups = [stack.enter_context(Group(entry, library, **MEMBER)) for library in libraries]
        for group in groups:
            set_offset(cluster.coordinator(group.name), group, 0)
            join(group)
        expect_commits(cluster, groups)
        yield groups


def set_offset(coordinator: Node | SimpleNamespace, group: Group, offset: int) -> None:
    with Wire(coordinator.host, coordinator.port) as wire:
        until("the offset is committed", lambda: wire.commit(group.name, group.topic, {0: offset}) == [0])


def drain(cluster: Cluster, node: Node) -> None:
    health.change(node, "cluster", "drain", str(cluster.nodes.index(node) + 1))


def activate(cluster: Cluster, node: Node) -> None:
    health.change(node, "cluster", "activate", str(cluster.nodes.index(node) + 1))


@pytest.mark.parametrize("library", NOT_LIBRDKAFKA)
def test_a_member_repeats_its_offset_fetch_after_not_coordinator(proxied: tuple[SimpleNamespace, RewritingProxy], library: str) -> None:
    node, proxy = proxied
    rejected: list[int] = []

    def reject_the_first(api: str, version: int, response: dict[str, Any]) -> None:
        if api != "OffsetFetch" or rejected:
            return
        rejected.append(version)
        for result in response.get("Groups", [response]):
            result["ErrorCode"] = NOT_COORDINATOR
            # As Martlet does, the old versions name the error for each partition too.
            result["Topics"] = result["Topics"] if version <= 3 else []
            for partition in (partition for topic in result["Topics"] for partition in topic["Partitions"]):
                partition |= {"CommittedOffset": -1, "ErrorCode": NOT_COORDINATOR}

    proxy.rewrite = reject_the_first
    with Group(node, library, **MEMBER) as group:
        append(group)
        append(group)
        set_offset(node, group, 1)
        member = join(group)
        group.wait_for("committing", lambda: group.committed() == {0: 2})
        assert rejected
        assert (0, 0) not in member.records(), "it has ignored its committed offset"


def set_errors(value: Any, code: int) -> None:
    """At every level of a response."""
    if isinstance(value, dict) and "ErrorCode" in value:
        value["ErrorCode"] = code
    for part in value.values() if isinstance(value, dict) else value if isinstance(value, list) else []:
        set_errors(part, code)


@pytest.mark.parametrize("library", ["java", "martlet"])
def test_an_admin_client_repeats_each_call_that_misses_its_node(proxied: tuple[SimpleNamespace, RewritingProxy], library: str) -> None:
    node, proxy = proxied
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("orders", 2) == 0
        until("the offsets are committed", lambda: wire.commit("billing", "orders", {0: 0, 1: 0}) == [0, 0])
    Producer({"bootstrap.servers": node.address, "transactional.id": "billing"}).init_transactions(DEADLINE)
    counts: Counter[str] = Counter()

    def reject_the_first(api: str, version: int, response: dict[str, Any]) -> None:
        counts[api] += 1
        if counts[api] == 1:
            set_errors(response, NOT_LEADER_OR_FOLLOWER if api == "ListOffsets" else NOT_COORDINATOR)

    proxy.rewrite = reject_the_first
    commands = [
        "groups describe billing",
        "groups reset-offsets billing --topic orders --to-earliest --execute",
        "groups delete-offsets billing --topic orders:1 --execute",
        "transactions describe billing",
        "groups delete billing",
    ]
    if library == "java":
        subprocess.run(jvm.command("java", node.address, main=str(JAVA_PROGRAM)), check=True, timeout=DEADLINE)
    else:
        for command in commands:
            done = subprocess.run([binary(), *command.split(), "--bootstrap", node.address], capture_output=True, text=True, timeout=DEADLINE)
            # The proxy replaces only the response, so the first attempt has deleted the group.
            assert done.returncode == 0 or command == commands[-1] and "GROUP_ID_NOT_FOUND" in done.stderr, done.stderr
    assert min(counts.values()) > 1, counts
    # Martlet sends ConsumerGroupDescribe only for a group of the consumer protocol.
    assert set(APIS.values()) - set(counts) == ({"ConsumerGroupDescribe"} if library == "martlet" else set())


@pytest.mark.parametrize("library", ["confluent", "kafka-python", "aiokafka", "martlet", *FRANZ_GO])
def test_a_member_continues_after_a_commit_for_an_unknown_topic_id(proxied: tuple[SimpleNamespace, RewritingProxy], library: str) -> None:
    """A library that commits by topic name, below version 10, never gets that error."""
    node, proxy = proxied
    versions: list[int] = []

    def reject_topic_ids(api: str, version: int, response: dict[str, Any]) -> None:
        if api == "OffsetCommit":
            versions.append(version)
            if version >= 10:
                response["Topics"][0]["Partitions"][0]["ErrorCode"] = UNKNOWN_TOPIC_ID

    proxy.rewrite = reject_topic_ids
    with Group(node, library, **MEMBER) as group:
        set_offset(node, group, 0)
        join(group)
        for end in (1, 2):
            append(group)
            group.wait_for("committing", lambda: group.committed() == {0: end} and len(versions) >= end, timeout=20)


@pytest.mark.parametrize("library", ["confluent", *NOT_LIBRDKAFKA])
def test_a_library_closes_both_sides_of_its_connections(proxied: tuple[SimpleNamespace, RewritingProxy], library: str) -> None:
    node, proxy = proxied
    with Group(node, library, **MEMBER) as group:
        set_offset(node, group, 0)
        member = join(group)
        append(group)
        group.wait_for("committing", lambda: group.committed() == {0: 1})
        if library == "martlet":
            member.process.terminate()
        else:
            member.leave()
        until("all connections have ended", lambda: len(proxy.half_closes) == proxy.accepted_count)
    assert not any(proxy.half_closes)


def test_the_proxy_notices_a_half_close(proxied: tuple[SimpleNamespace, RewritingProxy]) -> None:
    _, proxy = proxied
    with Wire("127.0.0.1", proxy.port) as wire:
        wire.socket.shutdown(socket.SHUT_WR)
        assert until("the connection has ended", lambda: proxy.half_closes) == [True]


def test_kafka_go_connects_with_the_client_id_of_a_dead_member(proxied: tuple[SimpleNamespace, RewritingProxy]) -> None:
    node, proxy = proxied
    with Group(node, "kafka-go", **MEMBER) as group:
        member = join(group)
        append(group)
        member.wait("ack")
        time.sleep(1)
        member.kill()
        client_ids = set(proxy.client_ids)
        proxy.client_ids.clear()
        successor = join(group)
        group.wait_for("taken over", successor.owned, timeout=SESSION_SECONDS - 2)
        assert len(client_ids) == 1 and proxy.client_ids == client_ids


def test_members_find_a_new_coordinator_within_their_session(new_cluster: Callable[..., Cluster]) -> None:
    """They have nothing to commit meanwhile. Only kafka-go's may rejoin."""
    cluster = new_cluster(config=SETTINGS)
    with consuming(cluster, [*FOLLOWING, "kafka-go"], cluster) as groups:

        def changes() -> dict[str, int]:
            return {group.library: len(group.members[0].all("assigned", "revoked", "lost")) for group in groups if group.library in FOLLOWING}

        def member_ids() -> list[list[str]]:
            coordinator = cluster.coordinator(groups[0].name)
            with Wire(coordinator.host, coordinator.port) as wire:
                return [wire.group_state(group.name)[1] for group in groups]

        before, former = (changes(), member_ids()), cluster.coordinator(groups[0].name)
        drain(cluster, former)
        until("the coordinator moves", lambda: cluster.coordinator(groups[0].name) is not former)
        expect_commits(cluster, groups)
        activate(cluster, former)
        until("the coordinator returns", lambda: cluster.coordinator(groups[0].name) is former)
        expect_commits(cluster, groups)
        former.kill()
        time.sleep(SESSION_SECONDS + 3)
        expect_commits(cluster, groups)
        assert (changes(), member_ids()) == before


def test_members_return_to_a_coordinator_that_metadata_has_omitted(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config=SETTINGS)
    with consuming(cluster, NOT_LIBRDKAFKA, cluster) as groups:
        coordinator = cluster.coordinator(groups[0].name)
        coordinator.kill()
        with Wire(cluster.host, cluster.port) as wire:
            until("the node is omitted", lambda: len(wire.metadata([])["brokers"]) == 2)
        # Clients that cannot connect refresh their metadata meanwhile.
        time.sleep(2)
        coordinator.start()
        until("the coordinator returns", lambda: cluster.coordinator(groups[0].name) is coordinator)
        expect_commits(cluster, groups)


def test_members_outlast_the_loss_of_their_only_broker(balanced: tuple[Cluster, Balancer]) -> None:
    """kcat has a librdkafka before 2.15. Each connection breaks at least once."""
    cluster, balancer = balanced
    with consuming(cluster, ["kcat", *NOT_LIBRDKAFKA], balancer) as groups:
        for node in cluster.nodes:
            node.kill()
            expect_commits(cluster, groups)
            node.start()
            cluster.wait_healthy()
            until("HAProxy uses the node again", lambda: balancer.uses(node))


@contextlib.contextmanager
def franz_go_admin(cluster: Cluster) -> Iterator[Callable[[str], Any]]:
    """Makes the calls of go/franz on the group `billing` and the topic `orders`."""
    admin = MemberProcess("franz-go", {"bootstrap": cluster.address, "group": "billing", "topic": "orders"}, "admin")

    def call(name: str) -> Any:
        count = len(admin.all("result"))
        admin.send_command(name)
        event = until(f"{name} returns", lambda: admin.all("result", "ended")[count:], pause=0.005)[0]
        assert event["e"] == "result", admin.complaints()
        return event["value"]

    try:
        yield call
    finally:
        admin.end()


@pytest.mark.parametrize("library", ["kafka-python", "martlet", *FRANZ_GO])
def test_a_transaction_is_listed_once_while_its_coordinator_moves(new_cluster: Callable[..., Cluster], library: str) -> None:
    """kafka-python returns each node's list and leaves the joining to its caller, so no two nodes may list a transaction to it."""
    cluster = new_cluster(config=SETTINGS)
    Producer({"bootstrap.servers": cluster.address, "transactional.id": "billing"}).init_transactions(DEADLINE)
    with contextlib.ExitStack() as stack:
        if library == "kafka-python":
            admin = stack.enter_context(KafkaAdminClient(bootstrap_servers=cluster.address.split(",")))
        elif library == "franz-go":
            call = stack.enter_context(franz_go_admin(cluster))

        def listed() -> list[str]:
            if library == "kafka-python":
                return [each.transactional_id for part in admin.list_transactions().values() for each in part]
            if library == "franz-go":
                return call("ListTransactions")
            return [each["id"] for each in json.loads(cluster.nodes[0].martlet("transactions", "list", "-o", "json"))]

        # Nodes may list a shard twice until its homes have been stable for `PeerTiming.electionMax`.
        listed()
        time.sleep(6)
        assert listed() == ["billing"]
        former = cluster.coordinator("billing", of_transaction=True)
        drain(cluster, former)
        until("the coordinator moves", lambda: cluster.coordinator("billing", of_transaction=True) is not former, pause=0.01)
        # For a second, the former coordinator lists the transaction too, if the library tolerates that.
        for _ in range(3):
            assert listed() == ["billing"]


def test_librdkafka_and_aiokafka_cannot_list_transactions() -> None:
    """A release that can needs a place in the test above."""
    assert not [name for client in (AdminClient, AIOKafkaAdminClient) for name in dir(client) if "transaction" in name]


def test_martlet_keeps_its_place_in_a_share_group_through_a_pause(new_node: Callable[..., Node]) -> None:
    """Its heartbeats come at short intervals. The pause is much longer than one of them."""
    node = new_node(SETTINGS)
    with Group(node, "martlet", **MEMBER, share=True) as group:
        member = join(group)

        def members() -> list[str]:
            with contextlib.closing(Connection(node.address, "test")) as connection:
                described = connection.call("ShareGroupDescribe", 1, {"GroupIds": [group.name]})["Groups"][0]
            return [each["MemberId"] for each in described["Members"] if each["Assignment"]["TopicPartitions"]]

        before = until("it has its partition", members)
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(3)
        node.process.send_signal(signal.SIGCONT)
        group.wait_for("consuming", lambda: append(group) or "x" in member.log().split())
        assert members() == before


def test_a_mirror_copies_the_leader_epochs_of_a_single_address_source(balanced: tuple[Cluster, Balancer], new_node: Callable[..., Node]) -> None:
    cluster, balancer = balanced
    target, producer = new_node(), Confluent(cluster.address)
    cluster.nodes[0].martlet("topics", "create", "orders", "--partitions", "1")
    target.martlet("mirror", "create", "source", "--from", balancer.address, "--topics", "orders")

    def epochs(node: Node) -> list[int]:
        """That of each batch."""
        with Wire(node.host, node.port) as wire:
            return [int.from_bytes(each["bytes"][12:16]) for each in headers(wire.fetch("orders", 0, 0)[2] or b"")]

    producer.produce("orders", 0, [Record(b"x")], idempotent=True)
    until("the first record is copied", lambda: epochs(target))
    former = cluster.leader("orders", 0)
    drain(cluster, former)
    until("the leader changes", lambda: cluster.leader("orders", 0) is not former)
    producer.produce("orders", 0, [Record(b"y")], idempotent=True)
    until("the second record is copied", lambda: len(epochs(target)) == 2)
    first, second = epochs(cluster.leader("orders", 0))
    assert first < second and epochs(target) == [first, second]


if FRANZ_GO:

    def test_franz_go_administers_a_group_whose_coordinator_moves(new_cluster: Callable[..., Cluster]) -> None:
        """It does not repeat OffsetDelete, so the former coordinator must forward that request."""
        cluster = new_cluster(config=SETTINGS)
        cluster.nodes[0].martlet("topics", "create", "orders", "--partitions", "2")
        with franz_go_admin(cluster) as call:
            call("OffsetCommit")
            former = cluster.coordinator("billing")
            drain(cluster, former)
            until("the coordinator moves", lambda: cluster.coordinator("billing") is not former)
            call("OffsetDelete")
            assert call("OffsetFetch") == 8

"""What only Apache Kafka's own client does, or does in its own way. Both releases also stand in the matrix of all clients."""

import time
from collections.abc import Iterator

import pytest

from adapters import Java, Java26, offsets
from adapters.groups import Java26Groups, JavaGroups
from adapters.java import JavaClient
from harness.cluster import Cluster
from harness.jvm import Machine
from harness.members import Group, Trickle
from harness.node import Node
from harness.records import BASE, Record, fresh
from harness.together import together
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes

both = pytest.mark.parametrize("kind", [Java, Java26], ids=["java", "java-2.6"])


# MARK: As it is used by default


@pytest.fixture
def new_machine() -> Iterator:
    made: list[Machine] = []

    def make(library: str) -> Machine:
        made.append(Machine(library))
        return made[-1]

    yield make
    for each in made:
        each.end()


@both
def test_plain_use_leaves_nothing_in_its_log(martlet, new_machine, kind: type[JavaClient]):
    """Neither warnings nor errors, also where a topic is made by asking for it."""
    asked, topic, group = new_machine(kind.name), fresh("quiet"), fresh("g")
    at = {"bootstrap": martlet.address, "topic": topic}
    value = {"key": None, "value": "eA==", "headers": [], "timestamp": None}
    for call, options in (
        ("produce", {"partition": None, "records": [value] * 3}),
        ("consume", {"partition": 0, "offset": 0, "count": 3, "timeout_ms": DEADLINE * 1000}),
        ("commit", {"group": group, "offsets": {"0": 3}}),
        ("committed", {"group": group}),
        ("describe-topic", {}),
        ("describe-configs", {}),
        ("describe-group", {"group": group}),
        ("describe-cluster", {}),
        ("topics", {}),
        ("groups", {}),
    ):
        answer = asked.call(call, DEADLINE, **at, **options)
        assert "error" not in answer, f"{call}: {answer}"
    assert asked.log() == ""


def by_itself(node: Node, library: str) -> None:
    """Whose application commits nothing: the library does, and at the latest when it closes."""
    with Group(node, library, partitions=3, commit="auto") as group:
        a = group.member()
        a.send_command("join")
        group.wait_shared([a])
        flow = Trickle(node, group.topic, group.partitions)
        time.sleep(1)
        ends = flow.stop()
        group.wait_for("all consumed", lambda: group.all_consumed(ends))
        a.leave()
        group.check_quiet()
        assert group.committed() == ends


def by_expression(node: Node, library: str) -> None:
    """Topics that come to match are found, and those that are deleted are let go."""
    prefix = fresh("metrics")
    with Group(node, library, partitions=2) as group, Wire(node.host, node.port) as wire:
        assert wire.create_topic(f"{prefix}.a", 1) == wire.create_topic(f"not-{prefix}.b", 1) == 0
        a = group.member(topic=None, pattern=f"{prefix}\\..*", refresh_ms=500)
        a.send_command("join")
        group.wait_for("the first topic", lambda: a.owned() == {f"{prefix}.a/0"})
        assert wire.create_topic(f"{prefix}.c", 2) == 0
        group.wait_for("the new topic", lambda: a.owned() == {f"{prefix}.a/0", f"{prefix}.c/0", f"{prefix}.c/1"})
        Java(node.address).delete_topic(f"{prefix}.a")
        group.wait_for("the rest", lambda: a.owned() == {f"{prefix}.c/0", f"{prefix}.c/1"})
        a.leave()


def by_turns(node: Node, library: str) -> None:
    """Members go over from range to cooperative sticky one after the other, as Kafka's upgrade notes have it, and no record is dealt with twice."""
    strategy = "partition.assignment.strategy"
    names = [f"org.apache.kafka.clients.consumer.{name}" for name in ("CooperativeStickyAssignor", "RangeAssignor")]
    with Group(node, library, partitions=4, heartbeat_ms=500) as group:
        flow = Trickle(node, group.topic, group.partitions)
        members = [group.member(assignor="range") for _ in range(2)]
        for strategies in (None, ",".join(names), names[0]):
            settings = {"settings": {strategy: strategies}} if strategies else {}
            later = [group.member(**settings) for _ in range(2)] if strategies else members
            for number, newcomer in enumerate(later):
                newcomer.wait("ready")
                if newcomer is not members[number]:
                    members[number].leave()
                    members[number] = newcomer
                newcomer.send_command("join")
                group.wait_shared(members if strategies else members[: number + 1], timeout=40)
        ends = flow.stop()
        group.wait_for("all consumed", lambda: group.all_consumed(ends))
        for m in members:
            m.leave()
        group.check_ownership()
        group.check_once()
        group.check_quiet()
        assert group.committed() == ends


@pytest.mark.parametrize("library", ["java", "java-2.6"])
@pytest.mark.parametrize("way", [by_itself, by_expression, by_turns], ids=lambda way: way.__name__)
def test_groups_as_its_users_have_them(request, martlet, way, library):
    together(request, lambda way, library: way(martlet, library))


# MARK: The admin client


@pytest.mark.parametrize("kind", [JavaGroups, Java26Groups], ids=["java", "java-2.6"])
def test_members_are_seen_and_removed(martlet, kind: type[JavaGroups]):
    admin = kind(martlet.address)
    with Group(martlet, kind.name, partitions=3, assignor="sticky", session_ms=20_000) as group:
        a, b = group.member(instance="first", client_id="app"), group.member(instance="second", alone=True)
        for number, m in enumerate((a, b)):
            m.send_command("join")
            group.wait_shared([a, b][: number + 1])
        seen = admin.call("describe-group", group=group.name)
        assert seen["assignor"] == "sticky" and seen["coordinator"] == 1
        assert sorted((m["instance"], m["partitions"]) for m in seen["members"]) in ([("first", 2), ("second", 1)], [("first", 1), ("second", 2)])
        assert ("app", "/127.0.0.1") in [(m["client"], m["host"]) for m in seen["members"]]
        a.leave()
        admin.call("remove-members", group=group.name, instances=["first"])
        group.wait_shared([b], timeout=20)  # sooner than its session would end
        b.kill()
        admin.call("remove-members", group=group.name)  # all that are left
        assert admin.describe(group.name) == ("empty", 0)


def test_apis_of_later_releases_are_served(martlet):
    client, topic, group = Java(martlet.address), fresh("later"), fresh("g")
    client.create_topic(topic, 2)
    offsets(client.produce(topic, 0, [Record(b"x", timestamp=BASE + i % 2) for i in range(3)], idempotent=True))
    JavaGroups(martlet.address).commit(group, topic, {0: 1})
    assert client.call("describe-producers", topic=topic, partition=0) == [2], "the last sequence of the one producer"
    assert f"TOPIC {topic}" in client.call("config-resources")
    assert client.call("all-groups")[group] == "Classic  Empty"
    assert client.call("describe-classic-group", group=group) == {"state": "Empty", "protocol": "", "data": "", "members": 0}
    assert sorted(client.call("features")) == ["group.version", "martlet.version", "share.version", "streams.version", "transaction.version"]
    specs = {"earliest": 0, "latest": 3, "max-timestamp": 1, "earliest-local": 0, "latest-tiered": -1}
    assert {which: client.list_offset(topic, 0, which) for which in specs} == specs
    client.call("delete-topic-by-id", topic_id=client.call("topic-id", topic=topic))
    assert topic not in client.topics()


def test_partitions_are_moved_and_led_as_requested(new_cluster):
    cluster: Cluster = new_cluster()
    for kind in (Java, Java26):
        client, topic = kind(cluster.address), fresh("moved")
        client.call("create-topic", topic=topic, count=1, replicas=1)
        offsets(client.produce(topic, 0, [Record(b"x" * 1000)] * 10))
        cluster.wait_healthy()
        home = cluster.nodes.index(cluster.leader(topic, 0)) + 1
        others = [n for n in (1, 2, 3) if n != home]
        client.call("reassign", topic=topic, partitions=[0], replicas=others)
        end = time.monotonic() + DEADLINE
        while client.call("reassignments") or sorted(client.call("describe-topic", topic=topic)["0"]["isr"]) != others:
            assert time.monotonic() < end, client.call("describe-topic", topic=topic)
            time.sleep(0.1)
        # Each node learns of a change a moment after the controller.
        until("the records move", lambda: [n for n in (1, 2, 3) if client.call("log-sizes", node=n).get(f"{topic}-0", 0) > 10_000] == others)
        # The first of its replicas is to lead, and does already or after the election.
        assert client.call("elect-leaders", topic=topic, partitions=[0])["0"].get("code") in (None, 84)  # ELECTION_NOT_NEEDED
        until("the first replica leads", lambda: client.call("describe-topic", topic=topic)["0"]["leader"] == others[0])
        assert [r.value for r in client.consume(topic, 0, 0, 10)] == [b"x" * 1000] * 10


def test_records_come_from_the_replica_in_its_rack(new_cluster):
    selector = "org.apache.kafka.common.replica.RackAwareReplicaSelector"
    cluster: Cluster = new_cluster(config={"replica.selector.class": selector}, start=False)
    for number, node in enumerate(cluster.nodes, 1):
        node.arguments += ["--set", f"broker.rack=rack-{number}"]
    cluster.start()
    topic = fresh("racks")
    Java(cluster.address).call("create-topic", topic=topic, count=1, replicas=3)
    offsets(Java(cluster.address).produce(topic, 0, [Record(b"x")] * 10))

    def reads_from(near: int, kind: type[JavaClient]) -> bool:
        """The leader serves a consumer itself while the replica in its rack lags."""
        settings = {"client.rack": f"rack-{near}"}
        found = kind(cluster.address).call("read-replica", settings=settings, topic=topic, partition=0, count=10, timeout_ms=DEADLINE * 1000)
        assert found in (-1, near), f"{kind.name} in rack {near} reads from {found}"
        return found == (-1 if cluster.leader(topic, 0) is cluster.nodes[near - 1] else near)

    for kind in (Java, Java26):
        for near in (1, 2, 3):
            until(f"{kind.name} reads from the replica in rack {near}", lambda: reads_from(near, kind))

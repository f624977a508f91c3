"""The consumer group protocol (KIP-848) with the Java client and librdkafka: faults, security, transactions and migration."""

import pathlib
import time
from collections.abc import Callable

import pytest
from confluent_kafka import ConsumerGroupState, ConsumerGroupType
from confluent_kafka.admin import AdminClient

from adapters.base import ClientError
from adapters.java import Java
from harness.acls import ALICE, CONFIG, MALLORY, acls, add_users
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.groups import KIP_848_LIBRARIES, join
from harness.load import ConfluentLoad
from harness.logins import Login
from harness.members import Group, MemberProcess
from harness.node import Node
from harness.records import fresh
from harness.secure import java_settings, librdkafka
from harness.transforming import Transformation
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=200)


SESSION = 45
"""Seconds: the default session timeout. What happens sooner did not wait for it."""


class SlowLoad(ConfluentLoad):
    rate = 60


def leave(members: list[MemberProcess]) -> None:
    """All at the same time."""
    for member in members:
        member.send_command("leave")
    for member in members:
        member.wait("left")
        member.finish()


def start_load(group: Group) -> SlowLoad:
    return SlowLoad("load", group.node.address, group.topic, group.partitions).start()


def wait_for_records(group: Group, members: list[MemberProcess]) -> None:
    before = [len(member.records()) for member in members]
    group.wait_for("consuming", lambda: all(len(member.records()) > count for member, count in zip(members, before)))


def finish(group: Group, load: SlowLoad, members: list[MemberProcess]) -> dict[int, int]:
    """Checks that each record was processed exactly once, and that no partition had two owners. Returns the end offsets."""
    load.finish(DEADLINE)
    assert not load.errors
    ends = load.ends()
    group.wait_for("all consumed", lambda: group.all_consumed(ends))
    leave(members)
    group.check_ownership()
    group.check_once()
    assert not [event for member in group.members for event in member.all("error", "lost") if event.get("parts") != []]
    return ends


def described(group: Group) -> dict:
    return Java(group.node.address).call("describe-consumer-group", group=group.name)


@pytest.mark.parametrize(("library", "assignor"), [("java", "uniform"), ("confluent", "range"), ("java", "roundrobin")])
def test_members_come_and_go_and_each_record_is_processed_once(martlet: Node, library: str, assignor: str) -> None:
    with Group(martlet, library, protocol="consumer", assignor=assignor) as group:
        load = start_load(group)
        first, *others = group.working(3)
        wait_for_records(group, group.members)
        assert described(group)["assignor"] == assignor
        first.leave()
        group.wait_shared(others, timeout=SESSION - 5)
        assert finish(group, load, others) == group.committed()
        assert not [event for member in group.members for event in member.all("refused")]


@pytest.mark.measures
def test_a_killed_member_is_replaced_before_its_session_ends(martlet: Node) -> None:
    with Group(martlet, "confluent", protocol="consumer") as group:
        members = [join(group, "java"), join(group, "java", alone=True), join(group, "confluent")]
        group.wait_shared(members)
        # One at a time: members that disconnect together keep their sessions.
        while len(members) > 1:
            members.pop().kill()
            group.wait_shared(members, timeout=SESSION / 2)
        group.check_ownership()


@pytest.mark.measures
def test_nobody_loses_a_partition_when_the_coordinator_is_killed_or_paused(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    with Group(cluster, "confluent", partitions=4, protocol="consumer", commit="batch") as group:
        members = [join(group, library) for library in KIP_848_LIBRARIES]
        group.wait_shared(members)
        load = start_load(group)
        wait_for_records(group, members)
        revocations = [member.all("revoked") for member in members]

        victim = cluster.coordinator(group.name)
        victim.kill()
        wait_for_records(group, members)
        victim.start()
        cluster.wait_healthy()

        victim = cluster.coordinator(group.name)
        other = next(node for node in cluster.nodes if node is not victim)
        cluster.pause(victim)
        with Wire(other.host, other.port) as wire:
            until("another node coordinates", lambda: (found := wire.coordinator(group.name))[0] == 0 and found[1] != victim.port)
        time.sleep(6)  # longer than a member has after a closed connection, and than librdkafka waits for a heartbeat's response
        cluster.resume(victim)
        wait_for_records(group, members)
        assert [member.all("revoked") for member in members] == revocations

        # The group still rebalances.
        members.append(join(group, "confluent"))
        group.wait_shared(members)
        assert finish(group, load, members) == cluster.committed(group.name, group.topic, list(range(group.partitions)))


@pytest.mark.parametrize("library", KIP_848_LIBRARIES)
def test_a_static_member_restarts_without_disturbing_the_others(martlet: Node, library: str) -> None:
    with Group(martlet, library, protocol="consumer") as group:
        stays, restarts = members = [join(group, library, instance=name) for name in ("stays", "restarts")]
        group.wait_shared(members)
        until("the group is stable", lambda: described(group)["state"] == "Stable")

        def changes() -> list[dict]:
            """Java also calls its listener with no partitions, some time after it has revoked."""
            return [event for event in stays.all("assigned", "revoked", "lost") if event["parts"]]

        partitions, epoch, events = restarts.owned(), described(group)["epoch"], changes()
        restarts.leave()
        successor = join(group, library, instance="restarts")
        group.wait_shared([stays, successor])
        assert (successor.owned(), described(group)["epoch"], changes()) == (partitions, epoch, events)


def test_an_expression_matches_whole_names_and_topics_that_are_created_later(martlet: Node) -> None:
    stem = fresh("orders")
    with Group(martlet, "java", protocol="consumer", regex=rf"{stem}-\d+") as group, Wire(martlet.host, martlet.port) as wire:
        group.topic = f"{stem}-1"
        assert wire.create_topic(f"{stem}-1-retries", 20) == 0
        members = [join(group, library) for library in KIP_848_LIBRARIES]
        until("both have joined", lambda: sum(member["epoch"] > 0 for member in members_of(group)) == 2)
        assert wire.create_topic(group.topic, group.partitions) == 0
        group.wait_shared(members)
        load = start_load(group)
        wait_for_records(group, members)
        finish(group, load, members)


def members_of(group: Group) -> list[dict]:
    """Empty if the group does not exist yet."""
    try:
        return described(group)["members"]
    except ClientError as error:
        assert "GroupIdNotFound" in str(error)
        return []


def test_acls_apply_over_tls(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "certificates")
    node = new_node(CONFIG, certificates=certificates)
    add_users(node)

    def settings(library: str, login: Login) -> dict[str, str]:
        both = java_settings(certificates, None) | login.java if library == "java" else librdkafka(certificates, None) | login.librdkafka
        return both | {"security.protocol": "SASL_SSL"}

    with Group(node, "java", protocol="consumer", bootstrap=f"localhost:{node.login_port}") as group, Wire(node.host, node.port) as wire:
        assert wire.create_topic(f"{group.topic}-secret", 20) == 0
        acls(node, "add", "alice", "--consumer", "--topic", group.topic, "--group", "*")
        members = [join(group, library, regex=f"{group.topic}.*", settings=settings(library, ALICE)) for library in KIP_848_LIBRARIES]
        group.wait_shared(members)
        load = start_load(group)
        wait_for_records(group, members)
        until("only the allowed topic is assigned", lambda: [member["target"] for member in members_of(group)] == [3, 3])
        finish(group, load, members)
        for library in KIP_848_LIBRARIES:
            denied = join(group, library, settings=settings(library, MALLORY))
            assert "authoriz" in denied.wait("error")["what"].lower()
        assert not members_of(group)


def test_each_record_is_transformed_once_while_the_coordinator_is_killed(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    transformations = [Transformation(cluster, library, rate=40, protocol="consumer") for library in KIP_848_LIBRARIES]

    def wait_for_progress() -> None:
        before = {program: len(program.all("done")) for each in transformations for program in each.programs}
        for program, count in before.items():
            try:
                until("it commits", lambda: len(program.all("done")) > count)
            except AssertionError as error:
                pytest.fail(f"{program.library}: {error}: {program.complaints()}")

    try:
        wait_for_progress()
        for each in transformations:
            assert Java(cluster.address).call("describe-consumer-group", group=each.group)["type"] == "Consumer"
        for victim in {cluster.coordinator(each.group) for each in transformations}:
            victim.kill()
            wait_for_progress()
            victim.start()
            cluster.wait_healthy()
        for each in transformations:
            each.finish()
    finally:
        for each in transformations:
            each.end()


def test_the_admin_clients_manage_a_consumer_group(martlet: Node) -> None:
    java, confluent = Java(martlet.address), AdminClient({"bootstrap.servers": martlet.address})
    with Group(martlet, "java", protocol="consumer", commit="count", every=0.2) as group:
        java.call("change-configs", group_config=group.name, set={"consumer.session.timeout.ms": "60000"})
        assert java.call("describe-configs", group_config=group.name)["consumer.session.timeout.ms"]["value"] == "60000"
        static, classic = members = [join(group, "java", instance="one"), join(group, "confluent", protocol="classic")]
        group.wait_shared(members)
        seen = until("the group is stable", lambda: (found := described(group))["state"] == "Stable" and found)
        assert (seen["type"], seen["assignor"]) == ("Consumer", "uniform")
        assert sorted((m["upgraded"], m["epoch"], m["partitions"], m["target"]) for m in seen["members"]) == [
            (upgraded, seen["epoch"], 3, 3) for upgraded in (False, True)
        ]
        assert java.call("all-groups")[group.name] == "Consumer consumer Stable"
        found = confluent.describe_consumer_groups([group.name])[group.name].result(DEADLINE)
        assert (found.type, found.state) == (ConsumerGroupType.CONSUMER, ConsumerGroupState.STABLE)
        assert [len(member.target_assignment.topic_partitions) for member in found.members] == [3, 3]

        classic.leave()
        group.wait_shared([static])
        static.send_command("go")
        static.wait("ack")
        at = {"group": group.name, "topic": group.topic}
        for call, options, error in [("delete-group", {}, "GroupNotEmpty"), ("delete-offsets", {"partitions": [0]}, "GroupSubscribedToTopic")]:
            with pytest.raises(ClientError, match=error):
                java.call(call, **at, **options)
        static.leave()
        assert len(members_of(group)) == 1, "a static member keeps its place"
        java.call("remove-members", group=group.name, instances=["one"])
        assert described(group)["state"] == "Empty"
        java.call("delete-group", group=group.name)
        assert group.name not in java.call("groups")


def roll(group: Group, members: list[MemberProcess], at_once: int, **options: object) -> None:
    """Replaces the members, a few at a time, and waits each time until the partitions are shared again."""
    for first in range(0, len(members), at_once):
        leaving = members[first : first + at_once]
        leave(leaving)
        members[first : first + at_once] = [join(group, member.library, **options) for member in leaving]
        group.wait_shared(members)


@pytest.mark.parametrize(
    ("libraries", "assignor", "at_once"),
    [((["java"] * 9 + ["confluent"]) * 3, "range", 6), (["java"] * 3, "cooperative", 1), (["confluent"] * 3, "cooperative", 1)],
    ids=["thirty", "java-cooperative", "confluent-cooperative"],
)
def test_a_group_rolls_to_the_consumer_protocol_and_back_under_load(martlet: Node, libraries: list[str], assignor: str, at_once: int) -> None:
    with Group(martlet, libraries[0], partitions=2 * len(libraries)) as group:
        members = [join(group, library, assignor=assignor) for library in libraries]
        group.wait_shared(members)
        load = start_load(group)
        for options, kind in [({"protocol": "consumer"}, "Consumer"), ({"assignor": assignor}, "Classic")]:
            wait_for_records(group, members)
            roll(group, members, at_once, **options)
            # A group becomes classic again only when every member has reached the last target.
            until(f"the group's type is {kind}", lambda kind=kind: described(group)["type"] == kind)
        assert finish(group, load, members) == group.committed()

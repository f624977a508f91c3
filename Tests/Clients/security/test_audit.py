"""The audit log: one line of JSON for each change, authentication and denial, on every port, and never a secret."""

import http.client
import json
import os
import pathlib
import re
import struct
from collections.abc import Callable, Iterator
from contextlib import closing
from typing import Any

import pytest
from confluent_kafka import ConsumerGroupTopicPartitions, KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic

from adapters.java import Java, Java26
from harness import restore, schemas
from harness.admin import Metrics, ask
from harness.archive import archiving_node
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.console import TOKEN, Api
from harness.faulty_store import FaultyStore
from harness.health import problems
from harness.logins import PLAIN, SCRAM_256, Login
from harness.mirror import SETTINGS, Link, Site
from harness.node import Node, NodeDied, free_ports
from harness.provider import AUDIENCE, ISSUER, Provider
from harness.records import fresh
from harness.streams_member import StreamsMember
from harness.waiting import DEADLINE, until
from harness.wire import Wire, blob, string

pytestmark = pytest.mark.computes(seconds=20)

Event = dict[str, Any]
NewNode = Callable[..., Node]

SECRET = "not-to-be-shown"
ROOT, MALLORY = Login(PLAIN, "root", SECRET), Login(PLAIN, "mallory", SECRET)
LOGINS = {
    "sasl.enabled.mechanisms": f"{PLAIN},{SCRAM_256}",
    "listener.name.login.plain.sasl.jaas.config": "org.apache.kafka.common.security.plain.PlainLoginModule required "
    f'user_root="{SECRET}" user_mallory="{SECRET}";',
    "delegation.token.secret.key": SECRET,
    "group.initial.rebalance.delay.ms": 0,
}
ACLS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:root;User:ANONYMOUS"}
EVERYTHING = {"audit.events": "change,authentication,denial"}

CALLS = {
    "createTopics": ("CreateTopics", "orders", "partitions=3"),
    "createPartitions": ("CreatePartitions", "orders", "partitions=4"),
    "incrementalAlterConfigs": ("IncrementalAlterConfigs", "orders", "set retention.ms=86400000"),
    "deleteRecords": ("DeleteRecords", "orders", "offset=-1"),
    "deleteTopics": ("DeleteTopics", "orders", None),
    "alterConsumerGroupOffsets": ("OffsetCommit", "billing", "topic=orders"),
    "deleteConsumerGroupOffsets": ("OffsetDelete", "billing", "partition=0"),
    "deleteConsumerGroups": ("DeleteGroups", "billing", None),
    "alterStreamsGroupOffsets": ("OffsetCommit", "counting", "offset=0"),
    "deleteStreamsGroupOffsets": ("OffsetDelete", "counting", "partition=0"),
    "deleteStreamsGroups": ("DeleteGroups", "counting", None),
    "alterShareGroupOffsets": ("AlterShareGroupOffsets", "jobs", "offset=0"),
    "deleteShareGroupOffsets": ("DeleteShareGroupOffsets", "jobs", "topic=orders"),
    "deleteShareGroups": ("DeleteGroups", "jobs", None),
    "removeMembersFromConsumerGroup": ("LeaveGroup", "readers", "instance=static"),
    "abortTransaction": ("WriteTxnMarkers", "orders", "marker=abort"),
    "forceTerminateTransaction": ("InitProducerId", "writer", None),
    "fenceProducers": ("InitProducerId", "writer", None),
    "createAcls": ("CreateAcls", "salaries", "principal=User:bob"),
    "deleteAcls": ("DeleteAcls", "salaries", "operation=Read"),
    "alterClientQuotas": ("AlterClientQuotas", "user=bob", "set producer_byte_rate=1024.0"),
    "alterUserScramCredentials": ("AlterUserScramCredentials", "bob", "set SCRAM-SHA-256"),
    "createDelegationToken": ("CreateDelegationToken", "TOKEN", "owner=User:root"),
    "renewDelegationToken": ("RenewDelegationToken", "TOKEN", None),
    "expireDelegationToken": ("ExpireDelegationToken", "TOKEN", None),
    "alterPartitionReassignments": ("AlterPartitionReassignments", "orders", "partition=0"),
    "electLeaders": ("ElectLeaders", None, "election=preferred"),
    "alterReplicaLogDirs": ("AlterReplicaLogDirs", "orders", "directory=/elsewhere"),
    "updateFeatures": ("UpdateFeatures", "martlet.version", None),
    "unregisterBroker": ("UnregisterBroker", "99", None),
}
"""Each changing method of Java's `Admin`: the action of its event, and the name and a detail of its first resource."""

UNSERVED = {"addRaftVoter", "removeRaftVoter"}
"""The client sends no request for these, because no node lists their APIs."""


def events(*nodes: Node, file: pathlib.Path | None = None) -> list[Event]:
    """All events so far. A node writes them in order, so one more change shows that it has written the earlier ones."""
    found = []
    for node in nodes:
        mark, path = fresh("mark"), file or node.log
        with Wire(node.host, node.port) as wire:
            # AlterConfigs of a logger, which every node rejects by itself.
            wire.call(33, 0, struct.pack(">ib", 1, 8) + string(mark) + struct.pack(">ib", 0, 0))
        until("the log is written", lambda path=path, mark=mark: path.exists() and f'"brokerLogger","name":"{mark}"' in path.read_text())
        found += [json.loads(line) for line in path.read_text().split("\n") if line.startswith("{") and '"name":"mark' not in line]
    return found


def summary(event: Event) -> tuple[str, ...]:
    return (event["action"], event["principal"], event["outcome"], *dict.fromkeys(resource["name"] for resource in event["resources"]))


def of_kind(kind: str, found: list[Event]) -> list[tuple[str, ...]]:
    return [summary(event) for event in found if event["kind"] == kind]


def login_address(node: Node) -> str:
    return f"127.0.0.1:{node.login_port}"


def confluent(node: Node, login: Login) -> AdminClient:
    return AdminClient({"bootstrap.servers": login_address(node), "log_level": 0, **login.librdkafka})


def wait(futures: dict[Any, Any]) -> None:
    for future in futures.values():
        future.result(DEADLINE)


@pytest.fixture(scope="module")
def single_address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Cluster, list[int]]]:
    """Three nodes with ACLs, and each node's port on a single-address listener without SASL. The listener with SASL is one too."""
    listeners = {"listener.security.protocol.map": "LOGIN:SASL_PLAINTEXT,SINGLE:PLAINTEXT", "single.address.listeners": "LOGIN,SINGLE"}
    cluster, ports = Cluster(tmp_path_factory.mktemp("audit"), 3, LOGINS | ACLS | listeners), free_ports(3)
    for node, port in zip(cluster.nodes, ports, strict=True):
        node.arguments += ["--listen", f"{node.listen},SINGLE://127.0.0.1:{port}"]
    try:
        cluster.start()
        yield cluster, ports
    finally:
        cluster.end()


def check_javas_admin(nodes: list[Node], failures: set[str]) -> None:
    java = Java(login_address(nodes[0]))
    java.settings = ROOT.java
    done = java.call("every-change", password=SECRET)
    changing = {name for name in done["methods"] if not re.match("describe|list|.*[mM]etric|create$|close|clientInstanceId", name)}
    assert changing == set(done["errors"]) == set(CALLS) | UNSERVED
    assert {name for name, error in done["errors"].items() if error} == failures | UNSERVED | {"alterReplicaLogDirs", "unregisterBroker"}, done["errors"]
    found = [event for event in events(*nodes) if event["principal"] == "User:root"]
    # The start of a transactional producer is the same request as fenceProducers. Dry runs, queries and group members have no event.
    assert sorted(event["clientId"] for event in found) == sorted([*CALLS, "producer"])
    for event in (event for event in found if event["clientId"] in CALLS):
        (action, name, detail), resource = CALLS[event["clientId"]], event["resources"][0]
        assert (event["kind"], event["action"], event["address"], event["listener"]) == ("change", action, "127.0.0.1", "LOGIN"), event
        assert event["outcome"] == ("failed" if done["errors"][event["clientId"]] else "succeeded"), event
        assert name in (None, resource["name"].replace(done["token"], "TOKEN")) and detail in (None, *resource.get("details", [])), event
        assert re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z", event["time"])
    assert not any(secret in node.log.read_text() for node in nodes for secret in (SECRET, done["hmac"]))


def test_every_changing_call_of_javas_admin_is_one_event_by_default(new_node: NewNode) -> None:
    check_javas_admin([new_node(LOGINS)], failures={"createAcls", "deleteAcls"})


def test_every_changing_call_is_one_event_behind_a_single_address_with_acls(single_address: tuple[Cluster, list[int]]) -> None:
    check_javas_admin(single_address[0].nodes, failures=set())


def test_a_forwarded_change_is_logged_once_with_the_clients_address_through_a_failover(single_address: tuple[Cluster, list[int]]) -> None:
    (cluster, ports), topic, group = single_address, fresh("t"), fresh("g")
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic(topic, 1, replicas=3) == 0
    cluster.wait_healthy()
    coordinator = cluster.coordinator(group)
    entry, port = next((node, port) for node, port in zip(cluster.nodes, ports, strict=True) if node is not coordinator)
    with Wire("127.0.0.1", port, source="127.0.0.9") as wire:
        assert wire.commit(group, topic, {0: 1}) == [0]
        assert not [event for event in events(coordinator) if group in summary(event)]
        coordinator.kill()
        assert wire.commit(group, topic, {0: 2}) == [0]
    found = [event for event in events(*(node for node in cluster.nodes if node.alive)) if group in summary(event)]
    cluster.start()
    assert [(e["node"], e["address"], e["listener"], e["outcome"], e["resources"][0]["details"][2]) for e in found] == [
        (str(cluster.nodes.index(entry) + 1), "127.0.0.9", "SINGLE", "succeeded", f"offset={offset}") for offset in (1, 2)
    ]


def test_changes_denials_and_logins_of_librdkafka_and_the_former_java_client(new_node: NewNode) -> None:
    node = new_node(LOGINS | ACLS | EVERYTHING)
    root, mallory = confluent(node, ROOT), confluent(node, MALLORY)
    wait(root.create_topics([NewTopic("orders", 1), NewTopic("payments", 1)]))
    wait(root.alter_consumer_group_offsets([ConsumerGroupTopicPartitions("billing", [TopicPartition("orders", 0, 5)])]))
    wait(root.delete_consumer_groups(["billing"]))
    for name in ("ssl.key.password", "ssl.key.pasword"):
        entry = ConfigEntry(name, SECRET, incremental_operation=AlterConfigOpType.SET)
        with pytest.raises(KafkaException):
            wait(root.incremental_alter_configs([ConfigResource("broker", "1", incremental_configs=[entry])]))
    former = Java26(login_address(node))
    former.call("alter-configs", settings=ROOT.java, topic="orders", configs={"retention.ms": "1000"})
    node.martlet("acls", "add", "mallory", "--allow", "delete", "--topic", "orders")
    with pytest.raises(KafkaException, match="TOPIC_AUTHORIZATION_FAILED"):
        wait(mallory.delete_topics(["orders", "payments"]))
    with pytest.raises(KafkaException):
        confluent(node, Login(PLAIN, "root", f"wrong-{SECRET}")).list_topics(timeout=1)
    assert node.says('"outcome":"denied","error":"Authentication failed')
    found = events(node)
    assert of_kind("change", found) == [
        ("CreateTopics", "User:root", "succeeded", "orders", "payments"),
        ("OffsetCommit", "User:root", "succeeded", "billing"),
        ("DeleteGroups", "User:root", "succeeded", "billing"),
        *[("IncrementalAlterConfigs", "User:root", "failed", "1")] * 2,
        ("AlterConfigs", "User:root", "succeeded", "orders"),
        ("CreateAcls", "User:ANONYMOUS", "succeeded", "orders"),
        ("DeleteTopics", "User:mallory", "partial", "orders", "payments"),
    ]
    assert of_kind("denial", found) == [("Delete", "User:mallory", "denied", "payments")]
    assert set(of_kind("authentication", found)) == {
        ("SASL", f"User:{user}", outcome, "LOGIN") for user, outcome in [("root", "succeeded"), ("mallory", "succeeded"), ("root", "denied")]
    }
    assert SECRET not in node.log.read_text()


def test_client_certificates_are_authentications(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "certificates")
    node = new_node(EVERYTHING, certificates=certificates)
    with Wire("localhost", node.mutual_port, security=certificates.context("client")) as wire:
        wire.api_versions()
    with pytest.raises((OSError, EOFError)), Wire("localhost", node.mutual_port, security=certificates.context()) as wire:
        wire.api_versions()
    assert node.says('"error":"it presented no certificate')
    assert of_kind("authentication", events(node)) == [("TLS", "User:CN=client", "succeeded", "MUTUAL"), ("TLS", "User:ANONYMOUS", "denied", "MUTUAL")]


def test_the_registry_the_console_and_the_admin_port(new_node: NewNode) -> None:
    node = new_node(LOGINS | ACLS | EVERYTHING | schemas.REGISTRY | {"admin.token": TOKEN, "schema-registry.listener": "LOGIN"})
    root = {"auth": ("root", SECRET)}
    schemas.register(node, "orders-value", schemas.record("id"), **root)
    schemas.call(node, "GET", "/subjects", **root)
    schemas.call(node, "PUT", "/config/orders-value", {"compatibility": "NONE"}, **root)
    schemas.call(node, "DELETE", "/subjects/orders-value", status=403, auth=("mallory", SECRET))
    schemas.call(node, "GET", "/subjects", status=401, auth=("root", f"wrong-{SECRET}"))
    schemas.register(node, "payments", schemas.record("id"), **root)
    schemas.call(node, "PUT", "/config/scratch", {"alias": "payments"}, **root)
    schemas.call(node, "DELETE", "/subjects/scratch", **root)
    node.martlet("schemas", "delete", "orders-value", "--execute")
    found = events(node)
    assert of_kind("change", found) == [
        ("RegisterSchema", "User:root", "succeeded", "orders-value"),
        ("SetRegistryConfig", "User:root", "succeeded", "orders-value"),
        ("DeleteSubject", "User:mallory", "denied", "orders-value"),
        ("RegisterSchema", "User:root", "succeeded", "payments"),
        ("SetRegistryConfig", "User:root", "succeeded", "scratch"),
        ("DeleteSubject", "User:root", "succeeded", "scratch"),
        ("DeleteSubject", "User:ANONYMOUS", "succeeded", "orders-value"),
    ]
    assert [event["resources"][0]["details"][0] for event in found if "details" in event["resources"][0]][:2] == ["id=1", "compatibility=NONE"]
    assert ["alias=payments" in event["resources"][0]["details"] for event in found if "scratch" in summary(event)] == [True, True]
    assert of_kind("denial", found) == [("Delete", "User:mallory", "denied", "/subjects/orders-value")]
    assert {line[:3] for line in of_kind("authentication", found)} == {
        ("Basic", f"User:{user}", outcome) for user, outcome in [("root", "succeeded"), ("mallory", "succeeded"), ("root", "denied")]
    }

    assert [ask(node, page, token=f"wrong-{SECRET}")[0] for page in ("/status", "/console/api/topics")] == [401, 401]
    assert ask(node, "/log-level", "PUT", "warning", token=TOKEN)[0] == 200
    login = {"token": TOKEN, "user": "root", "password": SECRET, "mechanism": PLAIN}
    api = Api(node, **login)
    api.post("set-password", user="bob", password=SECRET, isNew=True)
    api.call("login", login | {"password": f"wrong-{SECRET}"}, status=401)
    Api(node, **login | {"user": "mallory"}).call("delete-user", {"user": "bob", "group": "decoy"}, status=403)
    found = events(node)
    assert [summary(event) for event in found if event["listener"] in ("admin", "console")] == [
        *[("Bearer", "User:ANONYMOUS", "denied", "admin")] * 2,
        ("SetLogLevel", "User:ANONYMOUS", "succeeded", ""),
        ("Console", "User:root", "succeeded", "console"),
        ("Console set-password", "User:root", "succeeded", "bob"),
        ("Console", "User:root", "denied", "console"),
        ("Console", "User:mallory", "succeeded", "console"),
        ("Console delete-user", "User:mallory", "denied", "bob"),
    ]
    assert ("AlterUserScramCredentials", "User:root", "succeeded", "bob") in of_kind("change", found)
    assert SECRET not in node.log.read_text() and TOKEN not in node.log.read_text()


@pytest.mark.parametrize(("old", "new"), [("", "payments"), ("orders", "payments"), ("payments", "")])
def test_a_node_that_has_missed_a_change_of_an_alias_logs_the_subject_that_was_deleted(new_cluster: Callable[..., Cluster], old: str, new: str) -> None:
    cluster = new_cluster(3, schemas.REGISTRY)
    subjects = ["orders", "payments", "scratch"]
    for subject in subjects:
        schemas.register(cluster.nodes[0], subject, schemas.record("id"))
    leader = cluster.leader(schemas.TOPIC, 0)
    behind = next(node for node in cluster.nodes if node is not leader)
    schemas.call(leader, "PUT", "/config/scratch", {"alias": old})
    assert schemas.call(behind, "GET", "/config/scratch").get("alias", "") == old

    # The deletion waits in the node's socket, so the node reads it before it can fetch the change.
    with closing(http.client.HTTPConnection(schemas.url(behind).removeprefix("http://"), timeout=DEADLINE)) as connection:
        connection.connect()
        cluster.pause(behind)
        try:
            schemas.call(leader, "PUT", "/config/scratch", {"alias": new})
            connection.request("DELETE", "/subjects/scratch")
        finally:
            cluster.resume(behind)
        assert connection.getresponse().status == 200

    assert set(subjects) - set(schemas.call(leader, "GET", "/subjects")) == {new or "scratch"}
    deletions = [event["resources"][0] for event in events(behind) if event["action"] == "DeleteSubject"]
    assert [deletion.get("details", []) for deletion in deletions] == [[f"alias={new}"] if new else []]


def test_oauth_tokens_are_logged_by_their_subject(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    provider = Provider()
    (tmp_path / "keys.json").write_text(provider.public)
    token = provider.token("alice")
    provider.stop()
    oauth = {"jwks.endpoint.url": f"file:{tmp_path}/keys.json", "expected.audience": AUDIENCE, "expected.issuer": ISSUER}
    node = new_node(EVERYTHING | {"sasl.enabled.mechanisms": "OAUTHBEARER"} | {f"sasl.oauthbearer.{key}": value for key, value in oauth.items()})
    # This client reads the rejection, and leaves without acknowledging it.
    with Wire(node.host, node.login_port) as wire:
        wire.call(17, 1, string("OAUTHBEARER"))
        wire.call(36, 0, blob(f"n,,\x01auth=Bearer {SECRET}\x01\x01".encode()))
    assert of_kind("authentication", events(node)) == [("SASL", "User:ANONYMOUS", "denied", "LOGIN")]
    Api(node, password=token).post("create-topic", topic="t")
    assert [summary(event)[:2] for event in events(node) if event["listener"] == "console"] == [
        ("Console", "User:alice"),
        ("Console create-topic", "User:alice"),
    ]
    assert SECRET not in node.log.read_text() and token not in node.log.read_text()


def test_a_migration_is_logged_without_its_dry_runs_and_its_password(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    source, target = new_node(LOGINS | SETTINGS), new_node(SETTINGS)
    link = Link(Site(source), Site(target))
    link.source.create(link.name)
    properties = tmp_path / "source.properties"
    properties.write_text("".join(f"{name}={value}\n" for name, value in ROOT.java.items()))
    link.accept_open_access()
    link.create("--command-config", str(properties), address=login_address(source))
    link.wait("the topic is mirrored", link.states)
    link.promote()
    _consent, *found = of_kind("change", events(target))
    assert [line[:4] for line in found] == [(action, "User:ANONYMOUS", "succeeded", link.name) for action in ("CreateLink", "PromoteLink")]
    assert SECRET not in target.log.read_text()


def test_a_flush_and_a_restore_are_logged(new_node: NewNode, store: FaultyStore) -> None:
    lost = archiving_node(new_node, store.endpoint, restore.CONFIG)
    lost.martlet("topics", "create", "t", "--config", "remote.storage.enable=true")
    restore.write(lost, "t", [b"a", b"b"])
    restore.commit(lost, "readers", "t", 1)
    restore.flush(lost)
    assert [line for line in of_kind("change", events(lost)) if line[0] == "FlushArchive"] == [("FlushArchive", "User:ANONYMOUS", "succeeded", "")]
    lost.kill()
    node = archiving_node(new_node, store.endpoint, restore.CONFIG)
    restore.restore(node)
    found = of_kind("change", events(node))
    assert ("CreateTopics", "User:ANONYMOUS", "succeeded", "t") in found and ("OffsetCommit", "User:ANONYMOUS", "succeeded", "readers") in found


def test_names_stay_text_and_automatic_topics_have_their_creator(new_node: NewNode) -> None:
    node, name = new_node(), 'a"}\n{"forged":"\\\x1b[2J\u2028\u202e\u00e9'
    with Wire(node.host, node.port) as wire:
        wire.frame(wire.header(20, 0, client_id=name) + struct.pack(">i", 1) + string(name) + struct.pack(">i", 1000))
        wire.receive()
        wire.call(3, 1, struct.pack(">i", 1) + string("automatic"))
    deletion, creation = events(node)
    assert (deletion["clientId"], *summary(deletion)) == (name, "DeleteTopics", "User:ANONYMOUS", "failed", name)
    assert summary(creation) == ("AutoCreateTopics", "User:ANONYMOUS", "succeeded", "automatic")
    assert not set("\x1b\u2028\u202e") & set(node.log.read_text())


def test_the_internal_topics_of_a_streams_group_have_their_creator(new_node: NewNode) -> None:
    node = new_node(LOGINS)
    node.martlet("topics", "create", "lines")
    node.martlet("users", "set", "alice", stdin=f"{SECRET}\n")
    with StreamsMember(login_address(node), "counter", "anna", "lines", Login(SCRAM_256, "alice", SECRET)) as anna:
        anna.beat()
    [creation] = [summary(event) for event in events(node) if event["action"] == "AutoCreateTopics"]
    assert creation[1:3] == ("User:alice", "succeeded") and "counter-changelog" in creation


@pytest.mark.parametrize("rate", [None, "1GiB"], ids=["default", "raised"])
def test_a_flood_of_denials_is_limited_and_reported_and_displaces_no_change(new_node: NewNode, rate: str | None) -> None:
    limit = {"limits.audit.bytes-per-second": rate} if rate else {}
    node = new_node(ACLS | EVERYTHING | limit | {"super.users": "User:root", "allow.everyone.if.no.acl.found": True})
    node.martlet("acls", "add", "root", "--allow", "all", "--group", "secret")
    with Wire(node.host, node.port) as wire:
        for number in range(4):
            for _ in range(200):
                wire.send(42, 0, struct.pack(">i", 1) + string("secret"))
            for _ in range(200):
                wire.receive()
            assert wire.create_topic(f"t{number}") == 0
    assert node.says('"name":"t3"')
    found = [json.loads(line) for line in node.log.read_text().split("\n") if line.startswith("{")]
    assert [summary(event)[3] for event in found if event["action"] == "CreateTopics"] == ["t0", "t1", "t2", "t3"]
    written, omitted = (Metrics(node).sum("martlet_audit_events_total", kind="denial", result=result) for result in ("written", "omitted"))
    assert (written, written + omitted) == (len(of_kind("denial", found)), 800)
    is_reported = Metrics(node).sum("martlet_health_problems", kind="audit_incomplete") > 0
    assert (omitted > 100, is_reported, node.log.stat().st_size < 400_000) == (not rate,) * 3


def test_the_file_can_be_rotated_and_a_loss_is_reported(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    file = tmp_path / "logs/audit.log"
    node = new_node({"audit.file": file}, start=False)
    with pytest.raises(NodeDied, match="audit.file: .* cannot be written"):
        node.start()
    node.kill()
    file.parent.mkdir()
    node.start()
    node.martlet("topics", "create", "first")
    assert [summary(event)[3] for event in events(node, file=file)] == ["first"] and not file.stat().st_mode & 0o007
    file.parent.rename(tmp_path / "rotated")
    node.martlet("topics", "create", "lost")
    until("the verdict shows the loss", lambda: ("audit_incomplete", 1) in problems(node))
    assert Metrics(node).sum("martlet_audit_events_total", kind="change", result="lost") == 1
    file.parent.mkdir()
    node.martlet("topics", "create", "next")
    assert node.stop() == 0
    (event,) = map(json.loads, file.read_text().splitlines())
    assert (summary(event)[3], event["missedEvents"]) == ("next", 1)
    assert [summary(json.loads(line))[3] for line in node.log.read_text().splitlines() if line.startswith("{")] == ["lost"]


def test_changes_do_not_fill_a_standard_error_that_nobody_reads(tmp_path: pathlib.Path) -> None:
    os.mkfifo(pipe := tmp_path / "pipe")
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    node = Node(tmp_path, {})
    node.wrapper = ["sh", "-c", 'exec "$@" 2>"$0"', str(pipe)]
    try:
        node.start()
        with Wire(node.host, node.port) as wire:
            for _ in range(400):
                wire.create_topic("again", 1)
        # A stop writes to the node's log.
        assert node.stop(timeout=20) == 0
        assert b'"CreateTopics"' in os.read(reader, 1 << 20)
    finally:
        node.kill()
        os.close(reader)


def test_a_node_that_stops_reports_the_commits_that_it_has_skipped(new_node: NewNode) -> None:
    node = new_node()
    node.martlet("topics", "create", "t")
    with Wire(node.host, node.port) as wire:
        until("the coordinator is ready", lambda: wire.commit("g", "t", {0: 0}) == [0])
        for offset in range(1, 10):
            assert wire.commit("g", "t", {0: offset}) == [0]
    assert node.stop() == 0
    found = [json.loads(line) for line in node.log.read_text().splitlines() if '"action":"EventsNotLogged"' in line]
    assert sum(event["skippedEvents"] for event in found) == 7


def test_the_log_can_be_turned_off(new_node: NewNode) -> None:
    node = new_node({"audit.events": "none"})
    node.martlet("topics", "create", "t")
    assert node.stop() == 0 and '"audit"' not in node.log.read_text()
    with pytest.raises(NodeDied, match="a list of change, authentication and denial"):
        new_node({"audit.events": "changes"})

"""Real clients reach three nodes through one HAProxy port, with round-robin balancing and the PROXY protocol, while nodes are killed and paused."""

import contextlib
import pathlib
import re
import struct
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from adapters.base import Client, ClientError
from adapters.confluent import Confluent
from adapters.goprogram import Sarama
from adapters.java import Java
from adapters.kafkapython import KafkaPython
from harness import roundtrip
from harness.balancer import CONFIGURATION, Balancer, add_listeners, haproxy
from harness.batches import batch
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.durability import verify, wait_for_progress
from harness.health import doctor, kinds
from harness.load import ConfluentLoad, IdempotentSaramaLoad, JavaLoad, KafkaPythonLoad, Load
from harness.logins import SCRAM_256, Login
from harness.members import Group
from harness.name_hiding import NameHidingProxy
from harness.node import NODES, ROOT, Node, binary, free_ports
from harness.records import Record, fresh
from harness.secure import java_settings, kafka_python_settings, librdkafka, sarama_flags
from harness.waiting import DEADLINE, until
from harness.wire import Wire
from replay.connection import Connection
from workload.checker import check, report
from workload.run import NODE_SETTINGS, Workload

pytestmark = pytest.mark.computes(seconds=60)

COORDINATOR_LOAD_IN_PROGRESS = 14
TOPIC_AUTHORIZATION_FAILED = 29
ALICE, MALLORY = Login(SCRAM_256, "alice", "secret"), Login(SCRAM_256, "mallory", "secret")

CONFIG = {
    **NODE_SETTINGS,
    "listener.security.protocol.map": "LOGIN:SASL_SSL,MUTUAL:SSL,BALANCED:PLAINTEXT,SECURE:SASL_SSL",
    "sasl.enabled.mechanisms": SCRAM_256,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": True,
}


@pytest.fixture(scope="module")
def balancers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Balancer]]:
    directory = tmp_path_factory.mktemp("single-address")
    cluster = Cluster(directory, 3, CONFIG, Certificates(directory / "tls"))
    made = [Balancer(cluster, "BALANCED"), Balancer(cluster, "SECURE")]
    add_listeners(cluster, made)
    try:
        cluster.start()
        for each in made:
            each.start()
        yield made
    finally:
        for each in made:
            each.end()
        cluster.end()


@pytest.fixture
def balancer(request: pytest.FixtureRequest, balancers: list[Balancer]) -> Balancer:
    """The plaintext one."""
    request.node.stash[NODES] = balancers[0].cluster.nodes
    return balancers[0]


def create_topic(cluster: Cluster, prefix: str, partitions: int = 3) -> str:
    """Returns when every node has the topic, and therefore all earlier changes to the metadata."""
    topic = fresh(prefix)
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic(topic, partitions, replicas=3) == 0
    for node in cluster.nodes:
        cluster.leader(topic, 0, told_by=node)
    cluster.wait_healthy()
    return topic


def test_doctor_examines_every_node_through_the_one_address(balancer: Balancer) -> None:
    found = until("doctor finds nothing", lambda: (each := doctor(balancer.address))["isWell"] and each["isComplete"] and each)
    assert [(node["id"], node["address"], "answersInMs" in node) for node in found["nodes"]] == [(n, balancer.address, True) for n in (1, 2, 3)]


@pytest.mark.parametrize("library", [Java, Confluent, KafkaPython, Sarama], ids=lambda each: each.name)
def test_admin_calls_work(balancer: Balancer, library: type[Client]) -> None:
    """Each call has new connections, so it may reach a node that has not applied the previous change yet."""
    client, topic = library(balancer.address), fresh("admin")
    client.create_topic(topic, 3, {"retention.ms": "123456789"})
    for node in balancer.cluster.nodes:
        balancer.cluster.leader(topic, 2, told_by=node)
    assert set(client.describe_cluster()) == {balancer.address}
    assert client.describe_configs(topic)["retention.ms"] == "123456789"
    for partition in range(3):
        assert client.produce(topic, partition, [Record(b"a"), Record(b"b")]) == [(partition, 0), (partition, 1)]
        client.delete_records(topic, partition, 1)
        assert client.watermarks(topic, partition) == (1, 2)
    client.create_partitions(topic, 4)
    until("the topic has grown", lambda: client.describe_topic(topic) == [0, 1, 2, 3])
    client.delete_topic(topic)
    until("the topic is gone", lambda: topic not in client.topics())


def test_the_commands_for_records_work(balancer: Balancer) -> None:
    node, topic = balancer.cluster.nodes[0], create_topic(balancer.cluster, "commands", 1)
    for value in "abc":
        node.martlet("produce", topic, "--value", value, bootstrap=balancer.address)
    node.martlet("topics", "delete-records", topic, "--before-offset", "1", "--execute", bootstrap=balancer.address)
    assert node.martlet("consume", topic, bootstrap=balancer.address).split() == ["b", "c"]


def test_tls_sasl_and_acls_apply_to_the_clients_own_principal(balancer: Balancer, balancers: list[Balancer]) -> None:
    cluster, address = balancer.cluster, balancers[1].address
    node, certificates = cluster.nodes[0], cluster.certificates
    for login in (ALICE, MALLORY):
        node.martlet("users", "set", login.user, stdin=f"{login.password}\n")
    node.martlet("acls", "add", "alice", "--allow", "all", "--topic", "private-", "--prefixed")

    def java(login: Login) -> dict[str, str]:
        return java_settings(certificates, None) | login.java | {"security.protocol": "SASL_SSL"}

    confluent = librdkafka(certificates, None) | ALICE.librdkafka | {"security.protocol": "SASL_SSL", "bootstrap.servers": address}
    python = kafka_python_settings(certificates, None) | ALICE.python | {"security_protocol": "SASL_SSL", "bootstrap_servers": address}
    sarama = ["-brokers", address, *sarama_flags(certificates, None), "-mechanism", ALICE.mechanism, "-user", ALICE.user, "-password", ALICE.password]
    topics = [fresh("private-") for _ in range(4)]
    creator = Java(address)
    creator.settings = java(ALICE)
    create_topic(cluster, "after-the-acls", 1)
    for topic in topics:
        creator.create_topic(topic, 1)
    create_topic(cluster, "after-the-topics", 1)
    assert roundtrip.java(Java, java(ALICE), address, topics[0], b"java") == b"java"
    assert roundtrip.confluent(confluent, topics[1], b"librdkafka") == b"librdkafka"
    assert roundtrip.kafka_python(python, topics[2], b"kafka-python") == b"kafka-python"
    assert roundtrip.sarama(sarama, topics[3], b"sarama") == b"sarama"

    intruder = Java(address)
    intruder.settings = java(MALLORY)
    [denial] = intruder.produce(topics[0], 0, [Record(b"denied")])
    assert isinstance(denial, ClientError) and denial.code == TOPIC_AUTHORIZATION_FAILED
    assert creator.watermarks(topics[0], 0) == (0, 1)


def test_acls_apply_to_the_address_in_the_proxy_header_on_every_node(balancer: Balancer) -> None:
    """HAProxy itself connects from 127.0.0.1. Of three connections in a row, two reach a node that must forward."""
    cluster, topic = balancer.cluster, create_topic(balancer.cluster, "by-address", 1)
    node = cluster.nodes[0]
    node.martlet("acls", "add", "*", "--allow", "describe", "--topic", topic)
    node.martlet("acls", "add", "*", "--allow", "write", "--topic", topic, "--host", "127.0.0.7")
    create_topic(cluster, "after-the-acls", 1)
    for source, expected in {"127.0.0.7": 0, "127.0.0.8": TOPIC_AUTHORIZATION_FAILED, "127.0.0.1": TOPIC_AUTHORIZATION_FAILED}.items():
        for _ in range(3):
            with Wire(balancer.host, balancer.port, source=source) as wire:
                assert wire.produce(topic, 0, batch([b"x"]))[0] == expected, source


def test_a_quota_is_charged_once(balancer: Balancer) -> None:
    """The throttle time follows from the bytes alone: each client id sends one request."""
    cluster, clients = balancer.cluster, [fresh("limited") for _ in range(4)]
    for client in clients:
        cluster.nodes[0].martlet("quotas", "set", "--client-id", client, "producer_byte_rate=10000")
    topic = create_topic(cluster, "quota", 1)

    def throttle_ms(target: Node | Balancer, client: str) -> int:
        with Wire(target.host, target.port) as wire:
            wire.frame(wire.header(0, 7, client) + wire.produce_body(topic, 0, batch([bytes(150_000)])))
            _, response = wire.receive()
            assert wire.produce_answer(response)[0] == 0
            return struct.unpack(">i", response.data[-4:])[0]

    direct = throttle_ms(cluster.leader(topic, 0), clients[0])
    assert direct > 0
    assert [throttle_ms(balancer, client) for client in clients[1:]] == [pytest.approx(direct, rel=0.1)] * 3


PIPELINES: list[tuple[type[Load], int, str, dict[str, str]]] = [
    (JavaLoad, 3, "confluent", {"protocol": "consumer"}),
    (ConfluentLoad, 3, "java", {"protocol": "consumer"}),
    (KafkaPythonLoad, 3, "sarama", {}),
    (IdempotentSaramaLoad, 1, "kafka-python", {}),
]
"""A producer, its topic's partitions, and the library and options of the group that consumes the topic. All producers are idempotent."""


def test_a_list_of_transactions_that_lacks_a_node_has_the_error_that_java_retries(balancer: Balancer) -> None:
    cluster = balancer.cluster
    with contextlib.ExitStack() as stack:
        # The balancer sends them to different nodes.
        connections = [stack.enter_context(contextlib.closing(Connection(balancer.address, "lister"))) for _ in cluster.nodes]
        assert all(connection.call("ListTransactions", 0, {})["ErrorCode"] == 0 for connection in connections)
        cluster.pause(cluster.nodes[2])
        for connection in connections:
            connection.send("ListTransactions", 0, {})
        time.sleep(0.2)
        cluster.nodes[2].kill()
        codes = {connection.receive("ListTransactions", 0).get("ErrorCode") for connection in connections}
    cluster.start()
    until("the balancer uses the node again", lambda: balancer.uses(cluster.nodes[2]))
    assert codes - {0, None} == {COORDINATOR_LOAD_IN_PROGRESS}


def test_a_node_that_was_paused_does_not_forward_an_old_request(tmp_path: pathlib.Path) -> None:
    cluster, ports = Cluster(tmp_path, 3, {"listener.security.protocol.map": "SINGLE:PLAINTEXT", "single.address.listeners": "SINGLE"}), free_ports(3)
    for node, port in zip(cluster.nodes, ports):
        node.arguments += ["--listen", f"PLAINTEXT://{node.listen},SINGLE://127.0.0.1:{port}"]
    try:
        cluster.start()
        topic = create_topic(cluster, "orders", 1)
        with Wire(cluster.host, ports[0]) as client, Wire(cluster.host, ports[1]) as repeating:
            assert client.commit("late", topic, {0: 1}) == [0]
            cluster.pause(cluster.nodes[0])
            with Wire(cluster.host, ports[0]) as newcomer:
                for late in (client, newcomer):
                    late.send(8, 2, Wire.commit_body("late", topic, {0: 2}))
                # Longer than a node may be paused before it distrusts its connections.
                time.sleep(3.5)
                assert repeating.commit("late", topic, {0: 3}) == [0]
                cluster.resume(cluster.nodes[0])
                closed = [late.closed_within(10) for late in (client, newcomer)]
            assert repeating.committed("late", topic, [0])[0][0] == 3
            assert closed == [True, True]
    finally:
        cluster.end()


@pytest.mark.parametrize("name", ["renamed", "nameless"])
def test_librdkafka_under_any_name_outlives_its_entry_node(balancer: Balancer, name: str) -> None:
    """With one broker, it would discard that broker, and keep it in its cache of coordinators."""
    topic, group = create_topic(balancer.cluster, name, 1), fresh(name)
    settings = {"bootstrap.servers": balancer.address, "client.id": "app", "client.software.name": "ClickHouse", "client.software.version": "v25.8.1"}
    with contextlib.closing(NameHidingProxy(balancer.host, [balancer.port])) as proxy:
        if name == "nameless":
            settings["bootstrap.servers"] = proxy.address
        producer = Producer({**settings, "transactional.id": group})
        with contextlib.closing(Consumer({**settings, "group.id": group})) as consumer:
            metadata = consumer.consumer_group_metadata()
        producer.init_transactions(DEADLINE)
        assert len(producer.list_topics(topic, DEADLINE).brokers) == 8

        def commit(offset: int) -> None:
            producer.begin_transaction()
            producer.produce(topic, b"result")
            producer.send_offsets_to_transaction([TopicPartition(topic, 0, offset)], metadata, DEADLINE)
            producer.commit_transaction(DEADLINE)

        commit(0)
        for offset, node in enumerate(balancer.cluster.nodes, 1):
            node.kill()
            try:
                until("HAProxy avoids the node", lambda: not balancer.uses(node))  # noqa: B023
                commit(offset)
            finally:
                node.start()
            until("HAProxy uses the node again", lambda: balancer.uses(node))  # noqa: B023
            balancer.cluster.wait_healthy()


def test_nothing_is_lost_duplicated_or_reordered_while_nodes_are_killed_and_paused(balancer: Balancer) -> None:
    """Beside the pipelines, the workload's Java and librdkafka clients consume in classic groups and produce in transactions."""
    cluster = balancer.cluster
    loads: list[Load] = []
    groups: list[Group] = []

    def everybody_continues() -> None:
        consumed = [len(group.consumed()) for group in groups]
        wait_for_progress(loads)
        for group, count in zip(groups, consumed):
            group.wait_for("consuming", lambda: len(group.consumed()) > count)  # noqa: B023
        assert workload.workers_commit(), workload.history.fatal_errors + workload.history.stuck_workers

    def outage(node: Node, begin: Callable[[Node], object], end: Callable[[Node], object]) -> Callable[[], None]:
        def node_is_away() -> None:
            begin(node)
            try:
                until("HAProxy avoids the node", lambda: not balancer.uses(node))
                everybody_continues()
            finally:
                end(node)
            until("HAProxy uses the node again", lambda: balancer.uses(node))

        return node_is_away

    first, second, third = cluster.nodes
    faults = [outage(first, Node.kill, Node.start), outage(second, cluster.pause, cluster.resume), outage(third, Node.kill, Node.start)]
    with contextlib.ExitStack() as stack:
        for kind, partitions, library, options in PIPELINES:
            groups.append(stack.enter_context(Group(balancer, library, partitions, **options)))
            loads.append(kind(kind.__name__, balancer.address, groups[-1].topic, partitions))
        workload = stack.enter_context(contextlib.closing(Workload(cluster, seed=1, address=balancer.address, faults=faults)))
        create_topic(cluster, "after-the-topics", 1)
        for group, load in zip(groups, loads):
            group.working(1)
            load.rate = 30
            load.start()
        workload.run(0)
        for load in loads:
            load.stopping.set()
        if anomalies := check(workload.history):
            pytest.fail(report(anomalies))
        for group, load in zip(groups, loads):
            load.finish(DEADLINE)
            assert not load.errors, load.errors[:5]
            stored = verify(balancer, load, {})
            assert len(load.acknowledged) == load.sent == len(set(stored.values())), load.name
            ends = {partition: offset + 1 for partition, offset in sorted(stored)}
            group.wait_for("all consumed", lambda: group.all_consumed(ends))  # noqa: B023
            for partition, end in ends.items():
                assert [offset for at, offset in group.consumed() if at == partition] == list(range(end)), f"{group.name}, partition {partition}"
            group.members[0].leave()
            assert group.committed() == ends, group.name
    for node in cluster.nodes:
        node.check_alive()


def test_doctor_names_this_mode_when_an_ordinary_listener_is_behind_one_address(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config={"listener.security.protocol.map": "BALANCED:PLAINTEXT"}, start=False)
    balancer = Balancer(cluster, "BALANCED")
    add_listeners(cluster, [balancer], single_address=False)
    cluster.start()
    try:
        balancer.start()
        for _ in range(6):
            found = doctor(balancer.address)
            assert kinds(found)[0] == ("sharedAddress", None), found
            assert f"nodes 1, 2, 3 advertise the same address, {balancer.address}" in found["findings"][0]["what"]
            assert "single.address.listeners" in found["findings"][0]["advice"]
    finally:
        balancer.end()


def test_a_node_cannot_have_the_id_of_the_single_broker(tmp_path: pathlib.Path) -> None:
    arguments = ["--ephemeral", "--listen", "127.0.0.1:0", "--node-id", "1000000", "--set", "single.address.listeners=PLAINTEXT"]
    done = subprocess.run([binary(), "serve", *arguments], cwd=tmp_path, capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode != 0 and "node.id cannot be 1000000" in done.stderr, done.stderr


def test_only_haproxy_may_send_proxy_headers_in_the_compose_deployment() -> None:
    base, compose = ((ROOT / "docker" / name).read_text() for name in ("compose.yaml", "compose.haproxy.yaml"))
    assert "BALANCED://" not in base and "proxy_protocol" not in base
    assert re.findall(r"trusted_addresses: (\S+)", compose) == re.findall(r"ipv4_address: (\S+)", compose) != []


def test_the_compose_file_matches_the_balancers_configuration(tmp_path: pathlib.Path) -> None:
    base, compose = ((ROOT / "docker" / name).read_text() for name in ("compose.yaml", "compose.haproxy.yaml"))
    configuration = CONFIGURATION.read_text()
    assert '"./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"' in compose
    [bound] = re.findall(r"BALANCER_BIND-:(\d+)", configuration)
    [published] = re.findall(rf'ports: \["\$\{{MARTLET_BIND:-127.0.0.1\}}:(\S+):{bound}"\]', compose)
    advertised = [f"{own},BALANCED://${{MARTLET_HOST:-127.0.0.1}}:{published}" for own in re.findall(r"MARTLET_ADVERTISED: (\S+)", base)]
    assert re.findall(r"MARTLET_ADVERTISED: (\S+)", compose) == advertised and len(advertised) == 3
    [own], [admin] = re.findall(r"MARTLET_LISTEN: (\S+)", base), re.findall(r"MARTLET_ADMIN_LISTEN: 0.0.0.0:(\d+)", base)
    [listening] = re.findall(rf"MARTLET_LISTEN: {own},BALANCED://0.0.0.0:(\d+)", compose)
    servers = re.findall(r'NODE_\d-(\S+)\}" port "\$\{ADMIN_PORT_\d-(\d+)', configuration)
    assert servers == [(f"martlet-{number}:{listening}", admin) for number in (1, 2, 3)]
    for setting in ("single_address_listeners", "proxy_protocol_listeners"):
        assert f"MARTLET_SET_{setting}: BALANCED\n" in compose
    assert "BALANCED:SSL" in base and "BALANCED:PLAINTEXT" in (ROOT / "docker/compose.plaintext.yaml").read_text()
    # The defaults parse too. The nodes' names are replaced, because HAProxy would look them up.
    (tmp_path / "haproxy.cfg").write_text(re.sub(r"-martlet-\d:", "-127.0.0.1:", configuration))
    subprocess.run([haproxy(), "-c", "-dW", "-f", tmp_path / "haproxy.cfg"], check=True, env={}, timeout=DEADLINE)

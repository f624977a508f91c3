"""Health, metrics and the like on a node's admin HTTP: what they tell is what clients know."""

import os
import pathlib
import socket
import ssl
import struct
import subprocess
import time
import urllib.error
import urllib.request

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

from adapters import offsets
from adapters.confluent import Confluent
from harness.admin import Metrics, ask, read
from harness.batches import batch
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.flow import Flow
from harness.node import Node, binary
from harness.records import Record, fresh
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=50)


def test_a_node_says_whether_it_lives_and_is_ready(new_node):
    node = new_node(start=False)
    node.launch()
    seen: list[tuple[int, str]] = []
    end = time.monotonic() + DEADLINE
    while not seen or seen[-1][0] != 200:
        assert time.monotonic() < end, seen[-1:]
        try:
            seen.append(ask(node, "/ready"))
            # Nobody restarts a node because it is starting.
            assert ask(node, "/live")[0] == 200
        except OSError:  # it does not listen yet
            node.check_alive()
    assert all(status == 503 and text.startswith("not ready: ") for status, text in seen[:-1]), seen
    # Ready means that clients are served.
    assert node.answers(5)
    assert ask(node, "/nothing")[0] == 404
    assert ask(node, "/live", "POST", "")[0] == 405
    assert ask(node, "/log-level", "PUT", "debug") == (200, "debug\n")
    while " debug client " not in node.log_tail():
        assert time.monotonic() < end, "connections that end are told at this level"
        assert node.answers(5)


def lag(cluster: Cluster, group: str) -> dict[int, int]:
    """As the nodes tell it; the one that coordinates the group alone does."""
    told = [Metrics(node).values("martlet_group_lag_records", group=group) for node in cluster.nodes]
    assert sum(1 for samples in told if samples) <= 1, "two nodes tell of one group"
    return {int(labels["partition"]): int(value) for samples in told for labels, value in samples}


@pytest.mark.measures
def test_lag_is_what_the_consumer_knows_and_never_negative(new_cluster):
    """While records come and go, on three nodes: the group's coordinator is one of them, the partitions are led by all."""
    cluster, topic, group, partitions = new_cluster(), fresh("lag"), fresh("g-lag"), 6
    with Wire("127.0.0.1", cluster.port) as wire:
        assert wire.create_topic(topic, partitions, replicas=3) == 0
    assert len({cluster.leader(topic, p).port for p in range(partitions)}) == 3
    consumer = Consumer({"bootstrap.servers": cluster.address, "group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe([topic])

    def end_offset(partition: int) -> int:
        """librdkafka does not retry this call when the leader has moved, as leaders do in a new cluster."""
        deadline = time.monotonic() + DEADLINE
        while True:
            try:
                return consumer.get_watermark_offsets(TopicPartition(topic, partition), timeout=10)[1]
            except KafkaException as error:
                if error.args[0].code() not in (KafkaError.NOT_LEADER_FOR_PARTITION, KafkaError.FENCED_LEADER_EPOCH) or time.monotonic() > deadline:
                    raise
            time.sleep(0.1)

    def ends() -> dict[int, int]:
        return {p: end_offset(p) for p in range(partitions)}

    flow = Flow(cluster.address, topic, partitions)
    rounds, committed = 0, {}
    end = time.monotonic() + DEADLINE
    while rounds < 40:
        assert time.monotonic() < end, f"only {rounds} rounds: {committed}"
        for message in consumer.consume(500, timeout=0.2):
            assert not message.error(), message.error()
            committed[message.partition()] = message.offset() + 1
        if len(committed) < partitions:
            continue
        consumer.commit(offsets=[TopicPartition(topic, p, o) for p, o in committed.items()], asynchronous=False)
        before = ends()
        told = lag(cluster, group)
        after = ends()
        assert sorted(told) == list(range(partitions))
        for p, records in told.items():
            least, most = before[p] - committed[p], after[p] - committed[p]
            assert 0 <= least <= records <= most, f"partition {p}: told {records}, it is {least} to {most}"
        rounds += 1
    flow.stop()

    # At rest it is exact, and what others show agrees.
    behind = {p: end - committed[p] for p, end in ends().items()}
    assert lag(cluster, group) == behind
    coordinator = cluster.coordinator(group)
    metrics = Metrics(coordinator)
    assert metrics.values("martlet_group_state", group=group) == [({"group": group, "state": "Stable"}, 1)]
    assert metrics.sum("martlet_group_members", group=group) == 1
    assert metrics.sum("martlet_group_rebalances_total", group=group, cause="member_joined") >= 1
    assert metrics.sum("martlet_group_committed_offsets_total", group=group) >= rounds * partitions
    assert {int(labels["partition"]): int(o) for labels, o in metrics.values("martlet_group_offset", group=group)} == committed
    shown = read(coordinator, f"/debug/groups/{group}")
    assert [sorted(m["assignment"][topic]) for m in shown["members"]] == [list(range(partitions))]
    elsewhere = next(node for node in cluster.nodes if node is not coordinator)
    assert ask(elsewhere, f"/debug/groups/{group}")[0] == 404

    # Records that nobody can read any more are not lag.
    producer = Producer({"bootstrap.servers": cluster.address})
    for _ in range(10):
        producer.produce(topic, b"x", partition=0)
    assert producer.flush(DEADLINE) == 0
    assert lag(cluster, group)[0] == behind[0] + 10
    Confluent(cluster.address).delete_records(topic, 0, -1)
    assert lag(cluster, group)[0] == 0
    consumer.close()


def test_metrics_count_what_clients_did(martlet):
    before, topic = Metrics(martlet), fresh("counted")
    with Wire("127.0.0.1", martlet.port) as wire:
        assert wire.create_topic(topic, 2) == 0
        for _ in range(5):
            assert wire.produce(topic, 0, batch([b"x"] * 3))[0] == 0
        assert wire.produce(topic, 7, batch([b"x"]))[0] == 3
        now = Metrics(martlet)
        shown = read(martlet, "/debug/connections")
    assert now.lint() == ""

    def grown(name: str, **labels: object) -> float:
        return now.sum(name, **labels) - before.sum(name, **labels)

    assert grown("martlet_requests_total", api="Produce", error="NONE") == 5
    assert grown("martlet_requests_total", api="Produce", error="UNKNOWN_TOPIC_OR_PARTITION") == 1
    assert grown("martlet_request_duration_seconds_count", api="Produce") == 6
    assert grown("martlet_connections_opened_total") >= 1
    assert grown("martlet_received_bytes_total") > 300
    assert grown("martlet_sent_bytes_total") > 100
    assert now.values("martlet_partition_end_offset", topic=topic, partition=0)[0][1] == 15
    assert now.sum("martlet_topic_bytes", topic=topic) > 0
    assert now.sum("process_cpu_seconds_total") >= before.sum("process_cpu_seconds_total") > 0
    assert now.sum("process_start_time_seconds") == before.sum("process_start_time_seconds")
    assert shown["count"] >= 1 and any(c["requests"] >= 7 for c in shown["connections"])


def test_certificates_and_failed_handshakes_are_reported(new_node, tmp_path):
    certificates = Certificates(tmp_path / "certificates")
    node = new_node(certificates=certificates)
    file = certificates.certificate("node-1")
    command = ["openssl", "x509", "-in", file, "-noout", "-enddate"]
    end = subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip().partition("=")[2]
    assert Metrics(node).values("martlet_certificate_expiry_timestamp_seconds") == [({"file": file}, ssl.cert_time_to_seconds(end))]

    def failed() -> float:
        return Metrics(node).sum("martlet_tls_handshakes_failed_total")

    with socket.create_connection(("127.0.0.1", node.tls_port), 5) as raw:
        with certificates.context().wrap_socket(raw, server_hostname="localhost") as secure:
            # The client finishes its handshake before the node does. A response to ApiVersions shows that the node has finished too.
            secure.sendall(struct.pack(">ihhih", 10, 18, 0, 1, -1))
            assert secure.recv(4)
    before, deadline = failed(), time.monotonic() + DEADLINE
    with Wire("127.0.0.1", node.tls_port) as plain:
        plain.raw(b"this is no TLS\r\n")
        assert plain.closed_within(10)
    while failed() != before + 1:
        assert time.monotonic() < deadline, f"{failed()} failed, {before} before"
        time.sleep(0.02)


def test_the_other_nodes_are_seen_to_go_and_come(new_cluster):
    cluster = new_cluster()
    first, victim = cluster.nodes[0], cluster.nodes[2]
    # Coordinators of transactions are founded when every node is known to be of this release.
    end = time.monotonic() + DEADLINE
    while not (status := read(first, "/status"))["ready"] or sum(n["leads"].get("coordinator", 0) for n in status["nodes"]) < 96:
        assert time.monotonic() < end, status
        time.sleep(0.02)
    assert [n["lives"] for n in status["nodes"]] == [True] * 3
    victim.kill()
    end = time.monotonic() + DEADLINE
    while (status := read(first, "/status"))["leaderless"] or status["nodes"][2]["lives"]:
        assert time.monotonic() < end, status
        time.sleep(0.02)
    metrics = Metrics(first)
    assert metrics.values("martlet_peer_up") == [({"peer": "2"}, 1), ({"peer": "3"}, 0)]
    assert metrics.sum("martlet_raft_under_replicated_groups") > 0
    assert ask(first, "/ready") == (200, "ready\n")
    victim.start()
    cluster.wait_healthy()
    while Metrics(first).sum("martlet_raft_under_replicated_groups"):
        assert time.monotonic() < end + DEADLINE, Metrics(first).text
        time.sleep(0.1)

    # Partitions that need both replicas lose their leaders with one node. A load balancer must keep the other nodes.
    first.martlet("topics", "create", "pairs", "--partitions", "6", "--replication-factor", "2", "--config", "min.insync.replicas=2")
    cluster.wait_healthy()
    victim.kill()
    until("the node is not ready", lambda: "have no leader" in ask(first, "/ready")[1])
    assert ask(first, "/ready?partial") == (200, "ready\n")


def lag_seconds(node: Node, group: str) -> dict[int, float]:
    told = Metrics(node).values("martlet_group_lag_seconds", group=group)
    return {int(labels["partition"]): value for labels, value in told}


def test_lag_in_seconds_is_the_age_of_the_first_record_not_read(new_node):
    node, topic, group = new_node(), fresh("age"), fresh("g-age")
    times = [time.time() - age for age in (300, 200, 100)]
    with Wire("127.0.0.1", node.port) as wire:
        assert wire.create_topic(topic, 2, {"retention.ms": "-1"}) == 0
        assert wire.commit(group, topic, {0: 0, 1: 0}) == [0, 0]
    producer = Producer({"bootstrap.servers": node.address})
    for at in times:
        producer.produce(topic, b"x", partition=0, timestamp=int(at * 1000))
        assert producer.flush(DEADLINE) == 0  # a batch for each

    def check() -> None:
        """Record by record, until all is read."""
        for offset, at in enumerate(times):
            with Wire("127.0.0.1", node.port) as wire:
                assert wire.commit(group, topic, {0: offset}) == [0]
            before = time.time()
            told = lag_seconds(node, group)
            assert told[1] == 0, "a partition without records"
            assert before - at - 0.01 <= told[0] <= time.time() - at + 0.01, f"offset {offset}: {told}"
        with Wire("127.0.0.1", node.port) as wire:
            assert wire.commit(group, topic, {0: len(times)}) == [0]
        assert lag_seconds(node, group) == {0: 0, 1: 0}

    check()
    # From the files, too.
    node.kill()
    node.start()
    check()


def test_an_exposed_admin_port_needs_a_token_except_for_health(new_node):
    node = new_node(start=False)
    node.admin_host = "0.0.0.0"
    node.launch()
    assert node.process.wait(DEADLINE) != 0
    assert node.says("set admin.token") and node.says("admin.security=open")
    node.process = None

    node.environment = {"MARTLET_ADMIN_TOKEN": "s3cret"}
    node.start()
    assert ask(node, "/live")[0] == 200
    assert ask(node, "/ready") == (200, "ready\n")
    for page in ("/metrics", "/status", "/debug/raft", "/log-level", "/"):
        assert ask(node, page)[0] == 401
        assert ask(node, page, token="wrong")[0] == 401
        assert ask(node, page, token="s3cret")[0] == 200
    assert "s3cret" not in node.log_tail()

    # In a file it is replaced while the node runs.
    node.stop()
    file = node.directory / "token"
    file.write_text("first\n")
    node.environment = {"MARTLET_ADMIN_TOKEN_FILE": str(file)}
    node.start()
    assert ask(node, "/metrics", token="first")[0] == 200
    file.write_text("second\n")
    assert [ask(node, "/metrics", token=token)[0] for token in ("first", "second")] == [401, 200]
    file.write_text("")
    assert ask(node, "/metrics", token="second")[0] == 200
    assert node.says("keeping the current token")
    health = [binary(), "health", "--admin", f"0.0.0.0:{node.admin_port}"]
    assert subprocess.run(health, capture_output=True, text=True, timeout=DEADLINE).stdout == "ready\n"


def test_the_admin_port_speaks_tls_and_takes_client_certificates(new_node, tmp_path):
    certificates = Certificates(tmp_path / "certificates")
    node = new_node({"listener.name.admin.ssl.client.auth": "requested"}, start=False, certificates=certificates)
    node.admin_host = "SSL://0.0.0.0"
    node.start()

    def status(page: str, client: str | None) -> int:
        request = urllib.request.Request(f"https://localhost:{node.admin_port}{page}")
        try:
            with urllib.request.urlopen(request, timeout=DEADLINE, context=certificates.context(client)) as answer:
                return answer.status
        except urllib.error.HTTPError as error:
            return error.code

    assert status("/live", None) == 200
    assert status("/metrics", None) == 401
    assert status("/metrics", "client") == 200
    health = [binary(), "health", "--config", str(node.config), "--admin", f"SSL://0.0.0.0:{node.admin_port}"]
    listeners = {**os.environ, "MARTLET_LISTEN": node.listen}
    assert subprocess.run(health, capture_output=True, text=True, timeout=DEADLINE, env=listeners).stdout == "ready\n"


def test_unhealthy_raft_groups_are_named(new_cluster):
    cluster, topic = new_cluster(), fresh("raft")
    with Wire("127.0.0.1", cluster.port) as wire:
        assert wire.create_topic(topic, 1, replicas=3) == 0
    cluster.wait_healthy()
    offsets(Confluent(cluster.address).produce(topic, 0, [Record(b"x")]))
    leader = cluster.leader(topic, 0)
    end = time.monotonic() + DEADLINE
    while read(leader, "/debug/raft")["groups"]:
        assert time.monotonic() < end, read(leader, "/debug/raft")
        time.sleep(0.1)
    everything = read(leader, "/debug/raft?all")
    assert everything["count"] == len(everything["groups"]) == 98  # the metadata, 48 coordinators of groups, 48 of transactions, one partition
    mine = next(g for g in everything["groups"] if g["name"] == f"{topic}-0")
    assert (mine["role"], mine["kind"], mine["voters"]) == ("leader", "partition", [1, 2, 3])
    assert mine["committed"] == mine["applied"] == mine["last"] and mine["elections"] >= 1
    assert [(f["lag"], f["isHeard"]) for f in mine["followers"]] == [(0, True)] * 2

    victim = next(node for node in cluster.nodes if node is not leader)
    number = cluster.nodes.index(victim) + 1
    victim.kill()
    while f"node {number} is unresponsive" != {g["name"]: g for g in read(leader, "/debug/raft")["groups"]}.get(f"{topic}-0", {}).get("problem"):
        assert time.monotonic() < end, read(leader, "/debug/raft")
        time.sleep(0.1)
    metrics = Metrics(leader)
    assert metrics.sum("martlet_raft_term_max", kind="partition") >= 1
    assert metrics.sum("martlet_raft_commit_duration_seconds_count", kind="partition") >= 1
    assert metrics.lint() == ""


def test_an_https_body_may_end_with_the_connection(tmp_path: pathlib.Path) -> None:
    """Python's TLS sockets close without close_notify, as many small servers do. Key sets are fetched by the same code."""
    certificates, context = Certificates(tmp_path), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificates.certificate("node-1"), certificates.key("node-1"))
    settings = {"MARTLET_TLS_CERTIFICATE": certificates.certificate("node-1"), "MARTLET_TLS_KEY": certificates.key("node-1")}
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(DEADLINE)
        command = [binary(), "health", "--admin", f"SSL://127.0.0.1:{server.getsockname()[1]}", "--timeout", str(DEADLINE)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=os.environ | settings) as health:
            with context.wrap_socket(server.accept()[0], server_side=True) as connection:
                connection.recv(4096)
                connection.sendall(b"HTTP/1.0 200 OK\r\n\r\nready")
            assert (health.communicate()[0].strip(), health.returncode) == ("ready", 0)

"""A cluster is secured by the manual's shortest way, with every feature on. No port or path shows anything to a stranger or a denied user."""

import base64
import json
import os
import pathlib
import re
import socket
import subprocess
from collections.abc import Iterator

import pytest
import requests
from confluent_kafka import Consumer, KafkaException
from confluent_kafka.admin import AdminClient

from harness.admin import Metrics, ask
from harness.archive import VARIABLES
from harness.console import Api
from harness.faulty_store import FaultyStore
from harness.logins import SCRAM_512, Login
from harness.node import ROOT, Node, binary, free_ports
from harness.secured_cluster import ADMIN, SecuredCluster
from harness.store import make_bucket
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=15)

TOPIC, GROUP, USER, FIELD, VALUE, CLIENT = "layoffs-2027", "hr-planning", "carol-of-hr", "severance", "ann-earns-5000", "hr-payroll-app"
SECRETS = [TOPIC, GROUP, USER, FIELD, VALUE, CLIENT, ADMIN.password]
DENIED = Login(SCRAM_512, "mallory", "secret")
(REGISTRY_PORT,) = free_ports(1)


def leaks(response: str, request: str = "") -> list[str]:
    """The secrets in a response, other than those that the request has named. The console returns values in base64."""
    return [secret for secret in SECRETS if secret not in request and (secret in response or base64.b64encode(secret.encode()).decode() in response)]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SecuredCluster]:
    store = FaultyStore()
    make_bucket(store.endpoint, "records")
    features = {"archive": "s3://records/martlet", "archive.endpoint": store.endpoint, "delegation.token.secret.key": "key", "offsets.topic.enable": True}
    cluster = SecuredCluster(tmp_path_factory.mktemp("secured"), lambda host: {**features, "schema-registry.listen": f"{host}:{REGISTRY_PORT}"})
    try:
        for node in cluster.nodes:
            node.environment = VARIABLES
        cluster.start()
        fill(cluster)
        yield cluster
    finally:
        cluster.end()
        store.end()


def fill(cluster: SecuredCluster) -> None:
    for user in (USER, DENIED.user):
        cluster.martlet("users", "set", user, stdin=f"{DENIED.password}\n")
    cluster.martlet("acls", "add", USER, "--consumer", "--topic", TOPIC, "--group", GROUP)
    cluster.martlet("quotas", "set", "--principal", USER, "consumer_byte_rate=1MiB")
    cluster.martlet("topics", "create", TOPIC, "--partitions", "3", "--config", "remote.storage.enable=true")
    cluster.martlet("produce", TOPIC, "--value", VALUE)
    schema = json.dumps({"type": "record", "name": "Plan", "fields": [{"name": FIELD, "type": "int"}]})
    until("the schema is registered", lambda: registry(cluster, "POST", f"/subjects/{TOPIC}-value/versions", ADMIN, {"schema": schema}).ok)
    consumer = Consumer({**cluster.librdkafka(ADMIN), "group.id": GROUP, "client.id": CLIENT, "auto.offset.reset": "earliest"})
    consumer.subscribe([TOPIC])
    assert consumer.poll(DEADLINE).value() == VALUE.encode()
    consumer.commit(asynchronous=False)
    consumer.close()


def registry(cluster: SecuredCluster, method: str, path: str, login: Login | None, body: object = None) -> requests.Response:
    url, auth = f"https://{cluster.nodes[0].host}:{REGISTRY_PORT}{path}", login and (login.user, login.password)
    return requests.request(method, url, json=body, auth=auth, verify=cluster.certificates.ca, timeout=DEADLINE)


def listening_ports(node: Node) -> set[int]:
    sockets = {os.readlink(link) for link in pathlib.Path(f"/proc/{node.pid}/fd").iterdir() if link.is_socket()}
    rows = [line.split() for table in pathlib.Path(f"/proc/{node.pid}/net").glob("tcp*") for line in table.read_text().splitlines()[1:]]
    return {int(row[1].rpartition(":")[2], 16) for row in rows if row[3] == "0A" and f"socket:[{row[9]}]" in sockets}


def test_a_node_has_no_port_that_these_tests_do_not_try(cluster: SecuredCluster) -> None:
    for node in cluster.nodes:
        assert listening_ports(node) == {cluster.port, cluster.peer_port, node.admin_port, REGISTRY_PORT}


def test_the_client_port(cluster: SecuredCluster) -> None:
    """`aUserWithoutACLsIsDeniedEveryRequest` and `aUserWithoutACLsIsDeniedEveryOperation` send each kind of request."""
    with pytest.raises((OSError, EOFError)), Wire(cluster.nodes[0].host, cluster.port, 5) as wire:
        wire.metadata(None)
    anonymous = {"bootstrap.servers": cluster.nodes[0].address, "security.protocol": "SSL", "ssl.ca.location": cluster.certificates.ca, "log_level": 0}
    with pytest.raises(KafkaException):
        AdminClient(anonymous).list_topics(timeout=1)
    commands = ["topics list", "groups list", "users list", "acls list", "quotas list", "schemas list", "cluster status", f"groups describe {GROUP}"]
    for command in [*commands, f"consume {TOPIC}", "consume __consumer_offsets", "consume __martlet_schemas"]:
        assert not leaks(cluster.martlet(*command.split(), user=DENIED, status=None), command), command
    assert set(leaks("".join(cluster.martlet(*command.split()) for command in commands))) >= {TOPIC, GROUP, USER}


def test_the_peer_port(cluster: SecuredCluster, tmp_path: pathlib.Path) -> None:
    made = cluster.certificates
    made.make("client", "mallory")
    with_client_certificate = ["--tls-certificate", made.certificate("mallory"), "--tls-key", made.key("mallory"), "--tls-ca", made.ca]
    for name, security in (("plaintext", []), ("client", with_client_certificate)):
        stranger = Node(tmp_path / name)
        peers = ",".join(f"{number}@{node.host}:{cluster.peer_port}" for number, node in enumerate(cluster.nodes, 1))
        stranger.arguments = ["--node-id", "9", "--peers", peers, "--peer-listen", f"127.0.0.1:{free_ports(1)[0]}", *security]
        stranger.launch()
        try:
            until("the stranger has ended or given up", lambda stranger=stranger: not stranger.alive or stranger.says("[waiting_for_peers]", timeout=0))
        finally:
            stranger.kill()
        assert not leaks("".join(file.read_text(errors="replace") for file in stranger.directory.rglob("*") if file.is_file()))
    assert len(json.loads(cluster.martlet("cluster", "status", "--output", "json", status=None))["nodes"]) == 3


def test_every_page_of_the_admin_port(cluster: SecuredCluster) -> None:
    shown = ""
    for node in cluster.nodes:
        paths = [line.split()[0].replace("NAME", GROUP) for line in ask(node, "/")[1].splitlines()]
        assert "/debug/logs" in paths
        for path in ["/", *paths]:
            for method in ("GET", "PUT", "POST"):
                for token in ("", "guessed"):
                    status, text = ask(node, path, method, None if method == "GET" else "error", token=token)
                    assert not leaks(text, path), path
                    assert status == 401 or path.startswith(("/live", "/ready", "/metrics", "/console")), f"{method} {path}: {status}"
            shown += "" if "pprof" in path else ask(node, path)[1]
        assert ask(node, "/log-level") == (200, "info\n")
        assert [ask(node, path, token="")[0] for path in ("/live", "/ready")] == [200, 200]
    assert set(leaks(shown)) >= {TOPIC, GROUP}


def test_a_prometheus_without_the_token_gets_every_series_under_a_pseudonym(cluster: SecuredCluster) -> None:
    def lags(token: str | None) -> list[tuple[str, float]]:
        return [(labels["group"], lag) for node in cluster.nodes for labels, lag in Metrics(node, token).values("martlet_group_lag_records")]

    named = until("the lag is reported", lambda: lags(None))
    hidden = lags("")
    assert [lag for _, lag in hidden] == [lag for _, lag in named] and {group for group, _ in named} == {GROUP}
    assert len({group for group, _ in hidden}) == 1 and hidden[0][0].startswith("hidden-") and lags("") == hidden
    assert not Metrics(cluster.nodes[0], "").lint()


def test_the_generated_tokens_open_the_admin_ports_for_a_bundle(cluster: SecuredCluster, tmp_path: pathlib.Path) -> None:
    bundle = ["debug", "bundle", "--seconds", "1", "--admin", ",".join(f"127.0.0.1:{node.admin_port}" for node in cluster.nodes), "--file"]
    assert "the file admin.token in its data directory" in cluster.martlet(*bundle, str(tmp_path / "without"), status=1)
    tokens = [word for node in cluster.nodes for word in ("--admin-token-file", str(node.generated_token_file))]
    assert "expected one file, or one for each address" in cluster.martlet(*bundle, str(tmp_path / "two"), *tokens[2:], status=64)
    cluster.martlet(*bundle, str(tmp_path / "with"), *tokens)
    assert all(node.generated_token_file.stat().st_mode & 0o007 == 0 for node in cluster.nodes)
    subprocess.run([binary(), "health", "--admin", f"127.0.0.1:{cluster.nodes[0].admin_port}"], check=True, timeout=DEADLINE)


def test_every_page_and_change_of_the_console(cluster: SecuredCluster) -> None:
    source = ROOT / "Sources/Program/WebConsole"
    pages, changes = (re.findall(r'case "([a-z-]+)":', (source / name).read_text()) for name in ("ConsolePages.swift", "ConsoleChanges.swift"))
    assert "records" in pages and "delete-topic" in changes
    node = cluster.nodes[0]
    anonymous, denied, admin = Api(node), Api(node, user=DENIED.user, password=DENIED.password), Api(node, user=ADMIN.user, password=ADMIN.password)
    shown = ""
    for page in pages:
        anonymous.call(page, status=401)
        for name in (TOPIC, GROUP, f"{TOPIC}-value"):
            path = f"{page}?name={name}&id=1&from=oldest"
            assert not leaks(denied.open(path).read().decode(), path), path
            shown += admin.open(path).read().decode()
    assert set(leaks(shown)) >= {TOPIC, GROUP, USER, FIELD, VALUE}
    for change in changes:
        anonymous.call(change, {"name": TOPIC}, status=401)
    denied.call("delete-topic", {"name": TOPIC, "topic": TOPIC}, status=403)


def test_the_registry_port(cluster: SecuredCluster) -> None:
    subject = f"{TOPIC}-value"
    paths = ["/schemas", "/subjects", "/contexts", "/schemas/ids/1", "/schemas/ids/1/subjects", "/schemas/ids/1/versions", f"/config/{subject}"]
    paths += [f"/subjects/{subject}{rest}" for rest in ("", "/metadata", "/versions", "/versions/1", "/versions/1/schema", "/versions/1/referencedby")]
    for path in paths:
        for method in ("GET", "POST", "PUT", "DELETE"):
            assert registry(cluster, method, path, None).status_code == 401, f"{method} {path}"
            response = registry(cluster, method, path, DENIED, None if method == "GET" else {"schema": '"int"', "compatibility": "NONE"})
            assert not leaks(response.text, path) and (method == "GET" or not response.ok), f"{method} {path}: {response.text}"
    assert FIELD in registry(cluster, "GET", "/schemas/ids/1", ADMIN).text
    with socket.create_connection((cluster.nodes[0].host, REGISTRY_PORT), 5) as plaintext:
        plaintext.sendall(b"GET /subjects HTTP/1.1\r\nHost: a\r\n\r\n")
        assert not plaintext.recv(4096).startswith(b"HTTP/1.1 200")

"""A node does not start with settings that leave a way around its protections, and each remedy that it prints works."""

import json
import pathlib
from collections.abc import Callable

import pytest

from harness.acls import CONFIG
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.node import Node, NodeDied, free_ports
from harness.secured_cluster import AUTHORIZER

pytestmark = pytest.mark.computes

NewNode = Callable[..., Node]
Settings = dict[str, object]
ACLS: Settings = {"authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS"}
PROXY: Settings = {**CONFIG, "proxy.protocol.listeners": "LOGIN"}


def refusal(node: Node) -> str:
    with pytest.raises(NodeDied) as died:
        node.start()
    node.kill()
    return str(died.value)


@pytest.mark.parametrize(
    ("settings", "text", "remedies"),
    [
        ({"super.users": "User:ANONYMOUS"}, f"set authorizer.class.name={AUTHORIZER}", [ACLS]),
        ({"ssl.client.auth": "required"}, "ssl.client.auth protects nothing without a TLS listener", []),
        ({"listener.name.plaintext.ssl.client.auth": "required"}, "protects nothing without TLS", []),
        (PROXY, "list the proxies in proxy.protocol.trusted.addresses", [{"proxy.protocol.trusted.addresses": each} for each in ("10.0.0.0/8", "'*'")]),
    ],
)
def test_the_remedy_lets_the_node_start(new_node: NewNode, settings: Settings, text: str, remedies: list[Settings]) -> None:
    assert text in refusal(new_node(settings, start=False))
    for remedy in remedies:
        new_node({**settings, **remedy})


def test_client_certificates_and_a_first_user_need_their_listeners(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    (tmp_path / "password").write_text("secret\n")
    settings = {"first-user.name": "admin", "first-user.password-file": tmp_path / "password", "ssl.client.auth": "required"}
    text = refusal(new_node(settings, start=False))
    assert "first-user.name protects nothing without a SASL listener" in text and "ssl.client.auth protects nothing" in text
    new_node({**settings, "sasl.enabled.mechanisms": "SCRAM-SHA-512"}, certificates=Certificates(tmp_path / "certs"))


def test_a_misspelt_protection_is_refused_and_other_variables_are_not(new_node: NewNode) -> None:
    node = new_node({"super.users": "User:ANONYMOUS"}, start=False)
    for name in ("MARTLET_AUTHORISER_CLASS_NAME", "MARTLET_AUTHORIZER"):
        node.environment = {name: AUTHORIZER}
        assert "did you mean MARTLET_AUTHORIZER_CLASS_NAME?" in refusal(node)
    node.environment = {"MARTLET_AUTHORIZER_CLASS_NAME": AUTHORIZER, "MARTLET_PORT": "tcp://10.0.0.1:9092", "MARTLET_ADMIN_SERVICE_PORT": "1", "MARTLET_X": "1"}
    node.start()


def test_the_registry_does_not_publish_a_listener_that_is_only_for_this_machine(new_node: NewNode) -> None:
    (port,) = free_ports(1)
    settings = {**CONFIG, "schema-registry.listen": f"0.0.0.0:{port}", "schema-registry.listener": "PLAINTEXT"}
    assert "name a listener with authentication in schema-registry.listener" in refusal(new_node(settings, start=False))
    for remedy in ({"schema-registry.listener": "LOGIN"}, {"schema-registry.listen": f"127.0.0.1:{port}"}):
        new_node({**settings, **remedy}).stop()


def test_secured_nodes_on_one_machine_need_peer_tls_or_consent(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster(config=CONFIG, start=False)
    for node in cluster.nodes:
        node.trusts_its_machine = False
    assert "set peer-security=plaintext if you trust them all" in refusal(cluster.nodes[0])
    for node in cluster.nodes:
        node.arguments += ["--peer-security", "plaintext"]
    cluster.start()
    cluster.end()

    cluster.certificates = Certificates(tmp_path / "certs")
    for number, node in enumerate(cluster.nodes, 1):
        node.arguments[-2:] = cluster.security(number)
    cluster.start()


def test_the_timestamp_limit_of_kafka_3_applies_in_both_directions(new_node: NewNode) -> None:
    node = new_node({"log.message.timestamp.difference.max.ms": 60_000})
    for timestamp in (1000, 4_000_000_000_000):
        record = json.dumps({"value": "x", "timestamp": timestamp})
        assert "INVALID_TIMESTAMP" in node.martlet("produce", "orders", "--input", "json", stdin=record + "\n", status=1)
    node.martlet("produce", "orders", "--value", "now")

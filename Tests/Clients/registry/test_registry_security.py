"""The registry uses the cluster's TLS, users, tokens and ACLs, and neither its topic nor the console leads around them."""

import pathlib
from collections.abc import Callable

import pytest
import requests

from adapters import Java
from harness.acls import CONFIG, acls, add_users
from harness.certificates import Certificates
from harness.console import Api
from harness.logins import PLAIN, SCRAM_256, Login
from harness.node import Node
from harness.provider import AUDIENCE, ISSUER, Provider
from harness.restore import write
from harness.schemas import REGISTRY, TOPIC, call, framed, record, register, url

pytestmark = pytest.mark.computes

ALICE, MALLORY = ("alice", "secret"), ("mallory", "secret")


def test_subject_acls_hold_on_the_port_in_commands_in_the_console_and_on_the_topic(new_node: Callable[..., Node]) -> None:
    node = new_node({**REGISTRY, **CONFIG})
    add_users(node)
    acls(node, "add", "alice", "--allow", "Read,Write", "--subject", "orders", "--topic", "orders", "--prefixed")
    acls(node, "add", "mallory", "--allow", "All", "--topic", "orders", "--topic", TOPIC)

    def run(user: str, *words: str, status: int = 0) -> str:
        return node.martlet(*words, bootstrap=f"127.0.0.1:{node.login_port}", status=status, MARTLET_USER=user, MARTLET_PASSWORD="secret")

    assert "reserved" in run("mallory", "topics", "create", TOPIC, status=1) + node.martlet("topics", "create", TOPIC, status=1)
    for credentials in (None, ("alice", "wrong"), ("nobody", "secret")):
        call(node, "GET", "/subjects", status=401, auth=credentials)
    number = register(node, "orders-value", record("salary"), auth=ALICE)
    call(node, "DELETE", "/subjects/orders-value", status=403, auth=ALICE)
    call(node, "GET", f"/schemas/ids/{number}", status=403, auth=MALLORY)
    assert call(node, "GET", "/subjects", auth=MALLORY) == []
    assert node.says("no ACL allows Read on subject orders-value")

    write(node, "orders", [framed(number, b"\2")])
    for user, sees in (("alice", True), ("mallory", False)):
        assert ("salary" in run(user, "consume", "orders")) == sees
        assert ("salary" in run(user, "schemas", "show", "orders-value", status=0 if sees else 1)) == sees
        console = Api(node, user=user, password="secret")
        assert ("salary" in console.call("records?name=orders&from=oldest")) == sees
        assert ("salary" in console.call("subject?name=orders-value", status=200 if sees else 403)) == sees
        assert ("orders-value" in console.call("schemas")) == sees
    assert "salary" in node.martlet("consume", TOPIC)
    assert "salary" not in run("mallory", "consume", TOPIC, status=1)
    assert "AUTHORIZATION" in run("mallory", "topics", "alter", TOPIC, "--config", "segment.ms=60000", status=1).upper()

    node.martlet("users", "set", "alice", stdin="changed\n")
    call(node, "GET", f"/schemas/ids/{number}", status=401, auth=ALICE)


def test_a_certificate_names_the_user(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "tls")
    settings = {key: CONFIG[key] for key in ("authorizer.class.name", "super.users")}
    node = new_node({**REGISTRY, **settings, "ssl.principal.mapping.rules": "RULE:.*CN=([^,]*).*/$1/"}, certificates=certificates)
    assert url(node).startswith("https://")
    with pytest.raises(requests.ConnectionError):
        call(node, "GET", "/subjects", verify=certificates.ca)
    tls = {"verify": certificates.ca, "cert": (certificates.certificate(), certificates.key())}
    call(node, "POST", "/subjects/s/versions", {"schema": '"int"'}, status=403, **tls)
    acls(node, "add", "client", "--allow", "Write", "--subject", "*")
    assert register(node, "s", '"int"', **tls) == 1


def test_a_providers_token_names_the_user(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    provider, keys = Provider(), tmp_path / "keys.json"
    provider.stop()
    keys.write_text(provider.public)
    tokens = {"jwks.endpoint.url": keys.as_uri(), "expected.audience": AUDIENCE, "expected.issuer": ISSUER}
    node = new_node({**REGISTRY, **CONFIG, "sasl.enabled.mechanisms": "OAUTHBEARER", **{f"sasl.oauthbearer.{k}": v for k, v in tokens.items()}})
    for token, status in ((provider.token("root"), 200), (provider.token("bob"), 403), (provider.token("root", lasts=-3600), 401)):
        call(node, "PUT", "/config", {"compatibility": "FULL"}, status=status, headers={"Authorization": f"Bearer {token}"})


def test_a_plain_user_and_its_delegation_token_authenticate(new_node: Callable[..., Node]) -> None:
    jaas = "'org.apache.kafka.common.security.plain.PlainLoginModule required user_root=\"secret\";'"
    logins = {"sasl.enabled.mechanisms": f"{PLAIN},{SCRAM_256}", "listener.name.login.plain.sasl.jaas.config": jaas}
    node = new_node({**REGISTRY, **CONFIG, **logins, "delegation.token.secret.key": "the same on all nodes"})
    root = Java(f"127.0.0.1:{node.login_port}")
    root.settings = Login(PLAIN, "root", "secret").java
    token = root.call("create-token")
    for user, password in (("root", "secret"), (token["id"], token["password"])):
        assert register(node, "s", '"int"', auth=(user, password)) == 1
        call(node, "GET", "/subjects", status=401, auth=(user, "wrong"))

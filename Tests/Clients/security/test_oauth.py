"""Logins by a provider's tokens (OAUTHBEARER): every client library, keys that change, tokens that end."""

import base64
import pathlib
import time

import pytest
from aiokafka.abc import AbstractTokenProvider as AsyncTokenProvider
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer
from confluent_kafka.admin import AdminClient
from kafka.net.sasl.oauth import AbstractTokenProvider

from adapters.base import ClientError
from adapters.confluent import Confluent
from adapters.java import Java, Java26, JavaClient
from harness import roundtrip
from harness.certificates import Certificates
from harness.node import Node
from harness.provider import AUDIENCE, ISSUER, Provider
from harness.records import fresh
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes

MODULE = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
PYTHON = {"security_protocol": "SASL_PLAINTEXT", "sasl_mechanism": "OAUTHBEARER"}
LIBRDKAFKA = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER"}


def settings(keys: str, **more: object) -> dict[str, object]:
    """Of a node whose users the provider vouches for. Alice may use all topics, and nobody else any."""
    return {
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "sasl.oauthbearer.jwks.endpoint.url": keys,
        "sasl.oauthbearer.expected.audience": AUDIENCE,
        "sasl.oauthbearer.expected.issuer": ISSUER,
        "sasl.oauthbearer.expected.scope": "records",
        "sasl.oauthbearer.clock.skew.seconds": 1,
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
        **more,
    }


def let_alice_in(node: Node) -> None:
    node.martlet("acls", "add", "alice", "--producer", "--consumer", "--topic", "*", "--group", "*")


@pytest.fixture(scope="module")
def provider(tmp_path_factory) -> Provider:
    certificates = Certificates(tmp_path_factory.mktemp("provider"))
    provider = Provider((certificates.certificate("node-1"), certificates.key("node-1")))
    provider.authorities = certificates.ca
    yield provider
    provider.stop()


@pytest.fixture(scope="module")
def node(tmp_path_factory, provider) -> Node:
    module = f"'{MODULE} ssl.truststore.location=\"{provider.authorities}\" ssl.truststore.type=PEM;'"
    node = Node(tmp_path_factory.mktemp("oauth"), settings(provider.address, **{"listener.name.login.oauthbearer.sasl.jaas.config": module}))
    node.start()
    let_alice_in(node)
    yield node
    node.stop()


class Fixed(AbstractTokenProvider):
    """For kafka-python."""

    def __init__(self, token: str):
        self.value = token

    def token(self) -> str:
        return self.value


class AsyncFixed(AsyncTokenProvider):
    """For aiokafka."""

    def __init__(self, token: str):
        self.value = token

    async def token(self) -> str:
        return self.value


def confluent(bootstrap: str, topic: str, value: bytes, token: str, _: pathlib.Path) -> bytes:
    return roundtrip.confluent({"bootstrap.servers": bootstrap, **LIBRDKAFKA, "oauth_cb": lambda _: (token, time.time() + 600)}, topic, value)


def kafka_python(bootstrap: str, topic: str, value: bytes, token: str, _: pathlib.Path) -> bytes:
    return roundtrip.kafka_python({"bootstrap_servers": bootstrap, **PYTHON, "sasl_oauth_token_provider": Fixed(token)}, topic, value)


def aiokafka(bootstrap: str, topic: str, value: bytes, token: str, _: pathlib.Path) -> bytes:
    return roundtrip.aiokafka({"bootstrap_servers": bootstrap, **PYTHON, "sasl_oauth_token_provider": AsyncFixed(token)}, topic, value)


def sarama(bootstrap: str, topic: str, value: bytes, token: str, _: pathlib.Path) -> bytes:
    return roundtrip.sarama(["-brokers", bootstrap, "-mechanism", "OAUTHBEARER", "-user", "-", "-password", token], topic, value)


def java_settings(token: str, directory: pathlib.Path, lasts: float = 600) -> dict[str, str]:
    file = directory / "token"
    file.write_text(f"{token}\n{int((time.time() + lasts) * 1000)}\n")
    handler = {"sasl.login.callback.handler.class": "Bearer", "sasl.jaas.config": f'{MODULE} file="{file}";'}
    return {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER", **handler}


def java(bootstrap: str, topic: str, value: bytes, token: str, directory: pathlib.Path, kind: type[JavaClient] = Java) -> bytes:
    return roundtrip.java(kind, java_settings(token, directory), bootstrap, topic, value)


def java_2_6(bootstrap: str, topic: str, value: bytes, token: str, directory: pathlib.Path) -> bytes:
    return java(bootstrap, topic, value, token, directory, Java26)


@pytest.mark.parametrize("speak", [confluent, kafka_python, aiokafka, sarama, java, java_2_6])
def test_every_client_logs_in(node, provider, speak, tmp_path):
    topic = fresh("oauth")
    Confluent(node.address).create_topic(topic, 1)
    value = f"by {speak.__name__}".encode()
    assert speak(f"127.0.0.1:{node.login_port}", topic, value, provider.token("alice"), tmp_path) == value


def test_invalid_tokens_are_rejected(node, provider, tmp_path):
    """Each client is told, and the log has the cause."""
    address = f"127.0.0.1:{node.login_port}"
    wrong = {
        "it expired": provider.token("alice", lasts=-60),
        "its audience is cinema": provider.token("alice", aud="cinema"),
        "it was issued by 'https://elsewhere": provider.token("alice", iss="https://elsewhere.example.com"),
        "but lacks a required scope": provider.token("alice", scope="films"),
        "its signature is invalid": provider.token("alice")[:-8] + "AAAAAAAA",
    }
    for cause, token in wrong.items():
        said = node.martlet("topics", "list", "--mechanism", "OAUTHBEARER", bootstrap=address, status=1, MARTLET_PASSWORD=token)
        assert "insufficient_scope" in said if "required scope" in cause else "invalid_token" in said, said
        assert node.says(cause), node.log_tail()
        assert token not in node.log.read_text()
    asking = Java(address)
    asking.settings = java_settings(wrong["it expired"], tmp_path)
    with pytest.raises(ClientError, match="invalid_token"):
        asking.topics()
    errors: list[KafkaError] = []
    late = {**LIBRDKAFKA, "oauth_cb": lambda _: (wrong["it expired"], time.time() + 60)}
    admin = AdminClient({"bootstrap.servers": address, **late, "error_cb": errors.append})
    with pytest.raises(KafkaException):
        admin.list_topics(timeout=3)
    until("the client reports the failure", lambda: admin.poll(0.1) >= 0 and any(e.code() == KafkaError._AUTHENTICATION for e in errors))


def test_each_user_has_their_own_permissions(node, provider):
    address = f"127.0.0.1:{node.login_port}"
    Confluent(node.address).create_topic("hers", 1)
    for user, sees in (("alice", True), ("bob", False)):
        said = node.martlet("topics", "list", "--mechanism", "OAUTHBEARER", bootstrap=address, MARTLET_PASSWORD=provider.token(user))
        assert ("hers" in said) == sees


def test_keys_change_and_the_provider_may_be_away(new_node):
    provider = Provider()
    provider.reports_healthy = False
    node = new_node(settings(provider.address, **{"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": 200}))
    let_alice_in(node)

    def logs_in(token: str) -> bool:
        said = node.martlet(
            "topics", "list", "--mechanism", "OAUTHBEARER", bootstrap=f"127.0.0.1:{node.login_port}", status=None, MARTLET_PASSWORD=token
        )
        return "invalid_token" not in said

    def wait_for_login() -> None:
        deadline = time.monotonic() + DEADLINE
        while not logs_in(provider.token("alice")):
            assert time.monotonic() < deadline, node.log.read_text()
            time.sleep(0.2)

    try:
        assert not logs_in(provider.token("alice"))
        assert node.says("returned status 503"), node.log_tail()
        provider.reports_healthy = True
        wait_for_login()
        old = provider.token("alice")
        provider.key = provider.new_key("second")
        provider.published = [provider.key]
        # The first token by the new key has the keys asked for anew, though they are read only once an hour.
        wait_for_login()
        assert not logs_in(old)
        provider.reports_healthy = False
        assert logs_in(provider.token("alice"))
    finally:
        provider.stop()


def test_keys_are_found_after_redirects_and_without_the_leading_zero_of_a_coordinate(new_node):
    provider = Provider()
    provider.redirects = {"/old/keys": "../moved", "/moved": provider.address}
    while (x := provider.key.public_key.public_numbers().x) >> 248:
        provider.key = Provider.new_key("first")
    provider.published = [provider.key]
    provider.overrides = {"x": base64.urlsafe_b64encode(x.to_bytes(31, "big")).rstrip(b"=").decode()}
    try:
        node = new_node(settings(provider.address.replace("/keys", "/old/keys")))
        node.martlet("topics", "list", "--mechanism", "OAUTHBEARER", bootstrap=f"127.0.0.1:{node.login_port}", MARTLET_PASSWORD=provider.token("alice"))
    finally:
        provider.stop()


def test_the_request_for_keys_carries_the_current_bearer_token(new_node, tmp_path):
    provider, file = Provider(), tmp_path / "bearer"
    provider.bearer = "first-token"
    file.write_text("first-token\n")
    endpoint = {"sasl.oauthbearer.jwks.endpoint.token.file": file, "sasl.oauthbearer.jwks.endpoint.refresh.ms": 200}
    try:
        node = new_node(settings(provider.address, **endpoint, **{"log-level": "debug"}))
        address = f"127.0.0.1:{node.login_port}"
        node.martlet("topics", "list", "--mechanism", "OAUTHBEARER", bootstrap=address, MARTLET_PASSWORD=provider.token("alice"))
        provider.bearer = "second-token"
        assert node.says("returned status 401"), node.log_tail()
        file.write_text("second-token")
        assert node.says("the token signing keys can be read again"), node.log_tail()
        assert "first-token" not in node.log.read_text()
    finally:
        provider.stop()


def test_clients_reauthenticate_before_their_token_expires(new_node, tmp_path):
    """Keys from a file; tokens that last for four seconds, through twelve."""
    provider = Provider()
    keys = tmp_path / "keys.json"
    keys.write_text(provider.public)
    provider.stop()
    node = new_node(settings(keys.as_uri()))
    let_alice_in(node)
    topic = fresh("renewed")
    Confluent(node.address).create_topic(topic, 1)
    login = {**LIBRDKAFKA, "oauth_cb": lambda _: (provider.token("alice", lasts=4), time.time() + 4)}
    login["bootstrap.servers"] = f"127.0.0.1:{node.login_port}"
    producer, consumer = Producer(login), Consumer({**login, "group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    count, read = 60, []
    try:
        for number in range(count):
            producer.produce(topic, str(number))
            assert producer.flush(DEADLINE) == 0
            message = consumer.poll(0.2)
            if message is not None and message.error() is None:
                read.append(int(message.value()))
        while len(read) < count:
            message = consumer.poll(DEADLINE)
            assert message is not None and message.error() is None, message and message.error()
            read.append(int(message.value()))
    finally:
        consumer.close()
    assert read == list(range(count))

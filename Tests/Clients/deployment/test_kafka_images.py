"""A node that is configured only by the variables of Kafka's images, with stores that keytool wrote."""

import contextlib
import pathlib
import shutil
import socket
import subprocess
from collections.abc import Iterator

import pytest
from kafka.errors import KafkaError

from harness import logins, secure
from harness.certificates import Certificates
from harness.logins import PLAIN, SCRAM_512, Login
from harness.node import binary, free_ports
from harness.records import fresh
from harness.waiting import DEADLINE, until
from harness.wire import TOPIC_ALREADY_EXISTS, Wire

pytestmark = pytest.mark.computes

PASSWORD = "store-hush"


def command(root: pathlib.Path) -> list[str]:
    """Starts a node as the image does, with `root` in place of the container's root directory."""
    (root / "martlet.yaml").write_text(f"image: {{ root: '{root}', admin-listen: '127.0.0.1:{free_ports(1)[0]}', cores: 1, log-level: debug }}\n")
    return [binary(), "serve", "--config", str(root / "martlet.yaml")]


@contextlib.contextmanager
def container(root: pathlib.Path, variables: dict[str, str]) -> Iterator[pathlib.Path]:
    """Yields the log of a running node, which must never show a secret."""
    log = root / "log"
    with log.open("wb") as output, subprocess.Popen(command(root), cwd=root, env=variables, stdout=output, stderr=output) as process:
        try:
            until("the node starts", lambda: "serves clients" in log.read_text() or process.poll() is not None)
            assert process.poll() is None, log.read_text()
            yield log
        finally:
            process.kill()
    assert "hush" not in log.read_text()


def keytool(store: pathlib.Path, *arguments: str) -> None:
    quick = ["-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"]
    subprocess.run(["keytool", *quick, *arguments, "-noprompt", "-keystore", str(store), "-storepass", PASSWORD], check=True, timeout=DEADLINE)


def export(certificates: Certificates, name: str, store: pathlib.Path) -> None:
    own = ["-in", certificates.certificate(name), "-inkey", certificates.key(name), "-name", name]
    subprocess.run(["openssl", "pkcs12", "-export", *own, "-out", str(store), "-passout", f"pass:{PASSWORD}"], check=True, timeout=DEADLINE)


def test_confluents_variables_serve_mutual_tls_from_stores_that_are_reloaded(tmp_path: pathlib.Path) -> None:
    certificates, secrets = Certificates(tmp_path / "certs"), tmp_path / "etc/kafka/secrets"
    secrets.mkdir(parents=True)
    (secrets / "password").write_text(PASSWORD + "\n")
    # The key store has two keys, and the client's is first. The trust store has the ciphers of Java 8.
    keys, trust = secrets / "keystore.jks", secrets / "truststore.jks"
    export(certificates, "client", keys)
    export(certificates, "node-1", tmp_path / "node.p12")
    keytool(keys, "-importkeystore", "-srckeystore", str(tmp_path / "node.p12"), "-srcstorepass", PASSWORD)
    keytool(trust, "-J-Dkeystore.pkcs12.legacy", "-importcert", "-alias", "ca", "-file", certificates.ca)
    (port,) = free_ports(1)
    address = f"localhost:{port}"
    variables = {
        "KAFKA_NODE_ID": "7",
        "KAFKA_CONTROLLER_QUORUM_VOTERS": "7@broker:9093",
        "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
        "KAFKA_LISTENERS": f"SSL://127.0.0.1:{port},CONTROLLER://127.0.0.1:9093",
        "KAFKA_ADVERTISED_LISTENERS": f"SSL://{address}",
        "KAFKA_SSL_CLIENT_AUTH": "required",
        "KAFKA_SSL_KEYSTORE_FILENAME": keys.name,
        "KAFKA_SSL_TRUSTSTORE_FILENAME": trust.name,
        **{f"KAFKA_SSL_{part}_CREDENTIALS": "password" for part in ("KEY", "KEYSTORE", "TRUSTSTORE")},
    }

    def served_serial() -> str:
        with socket.create_connection(("127.0.0.1", port), DEADLINE) as plain:
            with certificates.context("client").wrap_socket(plain, server_hostname="localhost") as connection:
                return connection.getpeercert()["serialNumber"]

    with container(tmp_path, variables) as log:
        assert "node 7 serves clients" in log.read_text()
        for speak in (secure.java, secure.confluent):
            assert speak(address, fresh("stores"), b"value", certificates, "client") == b"value"
        with pytest.raises(KafkaError):
            secure.ask_kafka_python(address, certificates, None)
        before = served_serial()
        certificates.make("renew", "node-1")
        export(certificates, "node-1", tmp_path / "node.p12")
        shutil.move(tmp_path / "node.p12", keys)
        until("the renewed certificate is served", lambda: served_serial() == certificates.serial("node-1") != before)

    trust.unlink()
    keytool(trust, "-importcert", "-alias", "ca", "-file", certificates.ca, "-storetype", "JCEKS")
    refused = subprocess.run(command(tmp_path), cwd=tmp_path, env=variables, capture_output=True, text=True, timeout=DEADLINE)
    assert refused.returncode != 0 and f"keytool -importkeystore -srckeystore {trust}" in refused.stderr


def test_bitnamis_variables_create_users_and_enforce_acls(tmp_path: pathlib.Path) -> None:
    (port,) = free_ports(1)
    address = f"127.0.0.1:{port}"
    variables = {
        "KAFKA_CFG_LISTENERS": f"SASL_PLAINTEXT://{address}",
        "KAFKA_CFG_AUTHORIZER_CLASS_NAME": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "KAFKA_CFG_SUPER_USERS": "User:admin",
        "KAFKA_CLIENT_USERS": "guest,admin",
        "KAFKA_CLIENT_PASSWORDS": "guest-hush,admin-hush",
        "KAFKA_PORT": "tcp://127.0.0.1:1",
    }
    with container(tmp_path, variables):
        for mechanism in (PLAIN, SCRAM_512):
            assert logins.confluent(address, fresh("users"), b"value", Login(mechanism, "admin", "admin-hush")) == b"value"
        create = [binary(), "topics", "create", "mine", "--bootstrap", f"SASL_PLAINTEXT://{address}", "--user", "guest", "--timeout", str(DEADLINE)]
        denied = subprocess.run(create, env={"MARTLET_PASSWORD": "guest-hush"}, capture_output=True, text=True, timeout=2 * DEADLINE)
        assert denied.returncode != 0 and "authoriz" in denied.stderr.lower(), denied.stderr


def test_a_node_on_which_nobody_can_authenticate_says_so(tmp_path: pathlib.Path) -> None:
    with container(tmp_path, {"KAFKA_LISTENERS": f"SASL_PLAINTEXT://127.0.0.1:{free_ports(1)[0]}"}) as log:
        until("the warning", lambda: "the cluster has no SCRAM user" in log.read_text())


def test_a_node_keeps_the_data_that_it_had_before_it_followed_the_variables(tmp_path: pathlib.Path) -> None:
    (port,) = free_ports(1)
    with container(tmp_path, {"MARTLET_LISTEN": f"127.0.0.1:{port}"}), Wire("127.0.0.1", port) as wire:
        assert wire.create_topic("kept") == 0
    variables = {"KAFKA_LISTENERS": f"PLAINTEXT://127.0.0.1:{port}", "KAFKA_BROKER_ID": "0", "KAFKA_LOG_DIRS": str(tmp_path / "logs")}
    with container(tmp_path, variables) as log, Wire("127.0.0.1", port) as wire:
        assert wire.create_topic("kept") == TOPIC_ALREADY_EXISTS
        until("the warning", lambda: "logs is not used, because this node's data is in" in log.read_text())
        assert not (tmp_path / "logs").exists()


def test_a_listener_keeps_to_its_own_connection_limit(tmp_path: pathlib.Path) -> None:
    small, other = free_ports(2)
    variables = {
        "KAFKA_LISTENERS": f"SMALL://127.0.0.1:{small},PLAINTEXT://127.0.0.1:{other}",
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "SMALL:PLAINTEXT,PLAINTEXT:PLAINTEXT",
        "KAFKA_LISTENER_NAME_SMALL_MAX_CONNECTIONS": "2",
    }
    with container(tmp_path, variables) as log, contextlib.ExitStack() as connections:

        def is_served(port: int) -> bool:
            """A connection that is served stays open."""
            try:
                return bool(connections.enter_context(Wire("127.0.0.1", port)).api_versions())
            except (OSError, EOFError):
                return False

        for _ in range(2):
            until("there is room", lambda: is_served(small))
        assert not is_served(small) and is_served(other)
        until("the warning", lambda: "listener SMALL has reached its limit of 2 connections" in log.read_text())
        connections.close()
        until("there is room again", lambda: is_served(small))

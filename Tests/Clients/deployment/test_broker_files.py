"""A Kafka broker's own files: JKS stores from keytool, secrets from config providers, and the settings of Kafka 4.3."""

import pathlib
import shutil
import socket
import ssl
import subprocess
from collections.abc import Callable

import pytest

from harness import logins, secure
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.health import problems
from harness.logins import PLAIN, Login
from harness.node import Node, NodeDied
from harness.records import fresh
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes

STORE_PASSWORD, KEY_PASSWORD = "store-hush", "key-hush"
PROVIDERS = {
    "config.providers": "env,file,dir",
    **{
        f"config.providers.{name}.class": f"org.apache.kafka.common.config.provider.{kind}ConfigProvider"
        for name, kind in {"env": "EnvVar", "file": "File", "dir": "Directory"}.items()
    },
}
NEW_IN_4_3 = {
    "controller.quorum.fetch.max.bytes": 1048576,
    "controller.quorum.fetch.snapshot.max.bytes": 1048576,
    "cordoned.log.dirs": "",
    "follower.fetch.last.tiered.offset.enable": "false",
    "group.consumer.assignment.interval.ms": 1000,
    "group.consumer.assignor.offload.enable": "true",
    "group.consumer.max.assignment.interval.ms": 15000,
    "group.consumer.min.assignment.interval.ms": 0,
    "group.coordinator.background.threads": 2,
    "group.coordinator.cached.buffer.max.bytes": 1048588,
    "group.share.assignment.interval.ms": 1000,
    "group.streams.assignor.offload.enable": "true",
    "share.coordinator.cached.buffer.max.bytes": 1048588,
}


def keytool(*arguments: object) -> None:
    subprocess.run(["keytool", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-noprompt", *map(str, arguments)], check=True, timeout=DEADLINE)


def add_key(store: pathlib.Path, certificates: Certificates, name: str) -> None:
    interim = store.with_suffix(".p12")
    own = ["-in", certificates.certificate(name), "-inkey", certificates.key(name), "-name", name]
    subprocess.run(["openssl", "pkcs12", "-export", *own, "-out", str(interim), "-passout", "pass:interim"], check=True, timeout=DEADLINE)
    source = ["-srckeystore", interim, "-srcstorepass", "interim", "-srcalias", name]
    keytool("-importkeystore", *source, "-destkeystore", store, "-deststoretype", "JKS", "-deststorepass", STORE_PASSWORD, "-destkeypass", KEY_PASSWORD)


def configure(node: Node, settings: dict[str, object]) -> None:
    node.config = node.directory / "server.properties"
    node.config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))


@pytest.mark.parametrize("remedy", ["plaintext", "own certificates", "node names"])
def test_a_key_store_that_names_no_node_is_refused_with_remedies(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path, remedy: str) -> None:
    certificates = Certificates(tmp_path / "certs")
    cluster = new_cluster(certificates=certificates, start=False)
    certificates.make("node", "host", "localhost")

    def use(node: Node, number: int, name: str, more: dict[str, object]) -> None:
        keys = node.directory / "keys.pem"
        keys.write_text("".join(pathlib.Path(file).read_text() for file in (certificates.key(name), certificates.certificate(name))))
        settings = {
            "node.id": number,
            "controller.quorum.voters": cluster.peers,
            "controller.listener.names": "CONTROLLER",
            "inter.broker.listener.name": "PLAINTEXT",
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SSL:SSL,MUTUAL:SSL,CONTROLLER:PLAINTEXT",
            "ssl.keystore.location": keys,
            "ssl.truststore.location": certificates.ca,
        }
        node.arguments = []
        configure(node, settings | more)

    use(cluster.nodes[0], 1, "host", {})
    with pytest.raises(NodeDied, match=r"does not name node-1.*peer-security=plaintext.*listener\.name\.peers\.tls\.certificate"):
        cluster.nodes[0].start()
    assert cluster.nodes[0].stop() != 0

    for number, node in enumerate(cluster.nodes, 1):
        name = f"node-{number}"
        own = {"certificate": certificates.certificate(name), "key": certificates.key(name), "ca": certificates.ca}
        more = {"plaintext": {"peer-security": "plaintext"}, "own certificates": {f"listener.name.peers.tls.{k}": v for k, v in own.items()}}
        use(node, number, name if remedy == "node names" else "host", more.get(remedy, {}))
    cluster.start()
    if remedy != "plaintext":
        peer_port = int(cluster.peers.rpartition(":")[2])
        with certificates.context("node-1").wrap_socket(socket.create_connection(("127.0.0.1", peer_port), DEADLINE), server_hostname="localhost") as link:
            assert link.getpeercert()["serialNumber"] == certificates.serial("node-3")


def test_a_cluster_runs_on_jks_stores_with_passwords_from_providers(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    certificates, keys, trust = Certificates(tmp_path / "certs"), tmp_path / "keys.jks", tmp_path / "trust.jks"
    cluster = new_cluster(certificates=certificates, start=False)
    # All nodes share one certificate. The store also has a client's key, which lasts longer.
    names = ["localhost", "127.0.0.1", "node-1", "node-2", "node-3"]
    certificates.make("node", "broker", *names, days=100)
    add_key(keys, certificates, "client")
    add_key(keys, certificates, "broker")
    keytool("-importcert", "-alias", "ca", "-file", certificates.ca, "-keystore", trust, "-storetype", "JKS", "-storepass", STORE_PASSWORD)
    (tmp_path / "secrets.properties").write_text(f"key={KEY_PASSWORD}\n")
    (tmp_path / "trust-password").write_text(f"{STORE_PASSWORD}\n")
    settings = PROVIDERS | {
        "listener.security.protocol.map": "MUTUAL:SSL",
        "listener.name.mutual.ssl.client.auth": "required",
        "ssl.keystore.type": "JKS",
        "ssl.keystore.location": keys,
        "ssl.keystore.password": "${env:STORE_PASSWORD}",
        "ssl.key.password": f"${{file:{tmp_path}/secrets.properties:key}}",
        "ssl.truststore.location": trust,
        "ssl.truststore.password": f"${{dir:{tmp_path}:trust-password}}",
        "log-level": "debug",
    }
    for node in cluster.nodes:
        configure(node, settings)
        node.arguments = node.arguments[: node.arguments.index("--tls-certificate")]
        node.environment = {"STORE_PASSWORD": STORE_PASSWORD}
    cluster.start()
    first = cluster.nodes[0]

    def serves(name: str) -> bool:
        expected = pathlib.Path(certificates.certificate(name)).read_text()
        return all(ssl.get_server_certificate(("127.0.0.1", node.tls_port), timeout=DEADLINE) == expected for node in cluster.nodes)

    assert serves("broker")
    renewed = tmp_path / "renewed.jks"
    certificates.make("node", "renewed", *names)
    add_key(renewed, certificates, "renewed")
    keys.write_bytes(renewed.read_bytes()[:-30])
    until("the damaged store is reported", lambda: ("reload_failed", 1) in problems(first), pause=0.3)
    assert serves("broker")
    shutil.move(renewed, keys)
    until("the renewed certificate is served", lambda: serves("renewed"))
    first.kill()
    first.environment = {"STORE_PASSWORD": "wrong"}
    with pytest.raises(NodeDied, match="ssl.keystore.password is wrong"):
        first.start()
    first.kill()
    first.environment = {"STORE_PASSWORD": STORE_PASSWORD}
    first.start()
    cluster.wait_healthy()
    for speak in (secure.java, secure.confluent):
        assert speak(cluster.mutual_address, fresh("stores"), b"value", certificates, "client") == b"value"
    assert not any("hush" in node.log.read_text() for node in cluster.nodes)


def test_providers_resolve_only_the_local_configuration(new_node: Callable[..., Node]) -> None:
    node = new_node({"sasl.enabled.mechanisms": "PLAIN"}, start=False)
    module = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="${env:ALICE}";'
    login = {"listener.security.protocol.map": "LOGIN:SASL_PLAINTEXT", "sasl.enabled.mechanisms": "PLAIN"}
    configure(node, PROVIDERS | NEW_IN_4_3 | login | {"listener.name.login.plain.sasl.jaas.config": module, "num.partitions": "${env:PARTITIONS}"})
    node.environment = {"ALICE": "alice-hush", "PARTITIONS": "5"}
    node.start()
    for speak in (logins.java, logins.confluent):
        assert speak(f"127.0.0.1:{node.login_port}", fresh("providers"), b"value", Login(PLAIN, "alice", "alice-hush")) == b"value"
    assert "${env:PARTITIONS}" in node.martlet("cluster", "configure", "log.retention.ms=${env:PARTITIONS}", status=1)
    assert node.says("group.coordinator.background.threads") and "hush" not in node.log.read_text()

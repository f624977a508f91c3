"""The TLS files of a Kafka installation work unchanged, for Java's client, the commands, mirrors and the node."""

import pathlib
import subprocess

import pytest

from adapters.java import Java
from harness import health, roundtrip
from harness.certificates import Certificates
from harness.mirror import Link, Site
from harness.node import Node
from harness.records import fresh
from harness.secure import java_settings
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes

PASSWORD = "changeit"


@pytest.fixture
def certificates(tmp_path: pathlib.Path) -> Certificates:
    return Certificates(tmp_path / "certificates")


def run(*command: str) -> None:
    subprocess.run(command, check=True, capture_output=True, timeout=DEADLINE)


def issue(certificates: Certificates, name: str, issuer: str, extension: str, curve: str = "P-256") -> None:
    """Creates a certificate that scripts/certs does not offer."""
    key = ["-newkey", "ec", "-pkeyopt", f"ec_paramgen_curve:{curve}", "-noenc", "-keyout", certificates.key(name)]
    signer = ["-CA", certificates.certificate(issuer), "-CAkey", certificates.key(issuer)]
    contents = ["-subj", f"/CN={name}", "-days", "90", "-addext", extension, "-config", "/dev/null"]
    run("openssl", "req", "-x509", *key, *signer, *contents, "-out", certificates.certificate(name))


def assert_java_is_served(node: Node, settings: dict[str, str]) -> None:
    topic = fresh("t")
    node.martlet("topics", "create", topic, "--partitions", "1")
    assert roundtrip.java(Java, settings, f"localhost:{node.mutual_port}", topic, b"value") == b"value"


@pytest.mark.parametrize("aliases", ["ab", "ba"])
def test_java_chooses_the_trusted_one_of_its_keys(new_node, certificates, tmp_path, aliases):
    store = str(tmp_path / "keys.p12")
    for alias, owner in zip(aliases, (certificates, Certificates(tmp_path / "foreign")), strict=True):
        single = str(tmp_path / f"{alias}.p12")
        run("openssl", "pkcs12", "-export", "-in", owner.certificate(), "-inkey", owner.key(), "-name", alias, "-out", single, "-passout", f"pass:{PASSWORD}")
        run("keytool", "-importkeystore", "-srckeystore", single, "-srcstorepass", PASSWORD, "-destkeystore", store, "-deststorepass", PASSWORD)
    keys = {"ssl.keystore.type": "PKCS12", "ssl.keystore.location": store, "ssl.keystore.password": PASSWORD}
    assert_java_is_served(new_node(certificates=certificates), java_settings(certificates, None) | keys)


def test_java_authenticates_with_a_p521_key(new_node, certificates):
    issue(certificates, "large", "ca/ca", "extendedKeyUsage=clientAuth", curve="P-521")
    assert_java_is_served(new_node(certificates=certificates), java_settings(certificates, "large"))


@pytest.fixture
def node_of_an_issuing_ca(new_node, certificates: Certificates) -> Node:
    """Its certificate is `broker`, from the CA `issuing`. The CA `sibling` has the same root."""
    for name in ("issuing", "sibling"):
        issue(certificates, name, "ca/ca", "basicConstraints=critical,CA:TRUE")
    issue(certificates, "broker", "issuing", "subjectAltName=DNS:localhost,IP:127.0.0.1")
    chain = certificates.directory / "chain.pem"
    chain.write_text("".join(pathlib.Path(certificates.certificate(name)).read_text() for name in ("broker", "issuing")))
    return new_node({"tls.certificate": chain, "tls.key": certificates.key("broker")}, certificates=certificates)


def trusting(certificates: Certificates, name: str) -> str:
    """The option for a client that trusts only this certificate."""
    properties = certificates.directory / f"{name}.properties"
    properties.write_text(f"security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location={certificates.certificate(name)}\n")
    return f"--command-config={properties}"


def test_a_command_trusts_an_issuing_ca_or_a_pinned_certificate_without_the_root(node_of_an_issuing_ca, certificates):
    node = node_of_an_issuing_ca
    for trusted, status in {"issuing": 0, "broker": 0, "sibling": 1}.items():
        node.martlet("topics", "list", trusting(certificates, trusted), bootstrap=f"localhost:{node.tls_port}", status=status)


@pytest.mark.parametrize("trusted", ["issuing", "broker"])
def test_a_mirror_trusts_an_issuing_ca_or_a_pinned_certificate_without_the_root(node_of_an_issuing_ca, new_node, certificates, trusted):
    link = Link(Site(node_of_an_issuing_ca), Site(new_node()))
    link.source.write(link.source.create(link.name), 5)
    address = f"localhost:{node_of_an_issuing_ca.tls_port}"
    assert "certificate" in link.create(trusting(certificates, "sibling"), address=address, status=1)
    link.create(trusting(certificates, trusted), address=address)
    link.wait_until_copied(link.name)


def test_a_node_runs_on_pem_texts_from_a_provider_and_renews_them_with_a_restart(new_node, certificates):
    def remedies() -> list[str]:
        return [problem["remedy"] for problem in health.status(node)["problems"] if problem["kind"] == "certificate_ends"]

    certificates.make("node", "short", "localhost", "127.0.0.1", days=10)
    config = {
        "config.providers": "dir",
        "config.providers.dir.class": "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
        "listener.name.mutual.ssl.keystore.key": f"${{dir:{certificates.directory}:short.key}}",
        "listener.name.mutual.ssl.keystore.certificate.chain": f"${{dir:{certificates.directory}:short.pem}}",
    }
    node = new_node(config, certificates=certificates)
    assert_java_is_served(node, java_settings(certificates, "client"))
    assert ["a PEM text only at a restart" in remedy for remedy in remedies()] == [True]

    certificates.make("renew", "short")
    assert node.stop() == 0
    node.start()
    assert health.status(node)["isWell"] and remedies() == []

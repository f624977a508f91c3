"""A reloaded file that cannot work is not adopted, a certificate that another node rejects is reported, and each remedy works."""

import datetime
import json
import os
import pathlib
import shutil
import ssl
import time
from collections.abc import Callable

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.x509.oid import ExtendedKeyUsageOID

from harness import secure
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.durability import finish, start_loads, wait_for_progress
from harness.faulty_store import FaultyStore
from harness.health import status
from harness.load import ConfluentLoad, JavaLoad
from harness.node import Node
from harness.provider import AUDIENCE, ISSUER, Provider
from harness.records import fresh
from harness.store import make_bucket
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=60)

NewCluster = Callable[..., Cluster]
NewNode = Callable[..., Node]
SERVER_ONLY = [ExtendedKeyUsageOID.SERVER_AUTH]


def reissue(
    path: pathlib.Path, issuer: Certificates, usages: list[x509.ObjectIdentifier] | None = None, lasts: float = 90 * 86400, begins: float = -60
) -> int:
    """Replaces a certificate with one for the same key and names. Returns its serial number."""
    old = x509.load_pem_x509_certificate(path.read_bytes())
    authority = x509.load_pem_x509_certificate((issuer.directory / "ca/ca.pem").read_bytes())
    key = serialization.load_pem_private_key((issuer.directory / "ca/ca.key").read_bytes(), None)
    now = datetime.datetime.now(datetime.UTC)
    period = [now + datetime.timedelta(seconds=seconds) for seconds in (begins, lasts)]
    new = (
        x509.CertificateBuilder(authority.subject, old.subject, old.public_key(), x509.random_serial_number(), *period)
        .add_extension(old.extensions.get_extension_for_class(x509.SubjectAlternativeName).value, critical=False)
        .add_extension(x509.ExtendedKeyUsage(usages or [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]), critical=False)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(authority.public_key()), critical=False)
        .sign(key, hashes.SHA256())
    )
    path.with_suffix(".new").write_bytes(new.public_bytes(serialization.Encoding.PEM))
    path.with_suffix(".new").replace(path)
    return new.serial_number


def served(port: int) -> int:
    """The serial number of the certificate that a new connection gets."""
    return x509.load_pem_x509_certificate(ssl.get_server_certificate(("127.0.0.1", port), timeout=DEADLINE).encode()).serial_number


def wait_for_problem(node: Node, kind: str, text: str, on: set[int] | None = None) -> None:
    """Until the verdict has that problem on all of these nodes."""

    def reporting() -> set[int]:
        return {problem["node"] for problem in status(node)["problems"] if problem["kind"] == kind and text in json.dumps(problem)}

    until(f"the verdict has {kind} with '{text}'", lambda: reporting() >= (on or {1}), pause=0.3)


def wait_for_health(node: Node) -> None:
    until("the verdict has no problem", lambda: (report := status(node))["nodes"] and not report["problems"], pause=0.3)


class Secret:
    """A node's files as Kubernetes mounts a Secret: symbolic links through `..data`, which is replaced in one step."""

    def __init__(self, node: Node, number: int, certificates: Certificates):
        self.directory, self.name = node.directory / "secret", f"node-{number}"
        self.directory.mkdir()
        self.update(certificates, [certificates])
        for option, file in {"--tls-certificate": "tls.crt", "--tls-key": "tls.key", "--tls-ca": "ca.crt"}.items():
            (self.directory / file).symlink_to(f"..data/{file}")
            node.arguments[node.arguments.index(option) + 1] = str(self.directory / file)

    def update(self, issuer: Certificates, trusted: list[Certificates]) -> None:
        version = self.directory / fresh("..version")
        version.mkdir()
        shutil.copy(issuer.certificate(self.name), version / "tls.crt")
        shutil.copy(issuer.key(self.name), version / "tls.key")
        (version / "ca.crt").write_text("".join(pathlib.Path(each.ca).read_text() for each in trusted))
        (self.directory / "..data_tmp").symlink_to(version.name)
        os.replace(self.directory / "..data_tmp", self.directory / "..data")


def other_authority(directory: pathlib.Path) -> Certificates:
    made = Certificates(directory)
    for number in (2, 3):
        made.make("node", f"node-{number}", "localhost", "127.0.0.1")
    return made


# MARK: Nodes and listeners


def test_nodes_keep_their_certificates_when_the_renewed_ones_cannot_work(new_cluster: NewCluster, tmp_path: pathlib.Path) -> None:
    certificates, foreign = Certificates(tmp_path / "own"), Certificates(tmp_path / "foreign")
    cluster = new_cluster(certificates=certificates)
    first, second, third = cluster.nodes
    loads = start_loads(cluster, [ConfluentLoad, JavaLoad], over_tls=True)
    before = [served(node.tls_port) for node in cluster.nodes]
    reissue(certificates.directory / "node-1.pem", certificates, SERVER_ONLY)
    reissue(certificates.directory / "node-2.pem", foreign)
    wait_for_problem(third, "reload_failed", "lacks the extended key usage clientAuth", on={1})
    wait_for_problem(third, "reload_failed", "which is not a valid CA in", on={2})
    third.martlet("cluster", "status", status=1)
    assert first.says("the current ones stay in use") and second.says("the current ones stay in use")
    assert [served(node.tls_port) for node in cluster.nodes] == before

    # The restart needs new connections to both nodes, and the clients need new ones too.
    third.kill()
    third.start()
    cluster.wait_healthy()
    wait_for_progress(loads)

    certificates.make("renew", "node-1", "node-2")
    wait_for_health(third)
    assert served(first.tls_port) == int(certificates.serial("node-1"), 16)
    finish(cluster, loads)


def test_a_certificate_that_only_its_own_node_trusts_is_reported(new_cluster: NewCluster, tmp_path: pathlib.Path) -> None:
    old, new = Certificates(tmp_path / "old"), other_authority(tmp_path / "new")
    cluster = new_cluster(certificates=old, start=False)
    secrets = [Secret(node, number, old) for number, node in enumerate(cluster.nodes, 1)]
    cluster.start()
    first = cluster.nodes[0]
    wait_for_health(first)

    secrets[0].update(new, [old, new])
    for peer in (2, 3):
        wait_for_problem(first, "certificate_rejected", f"to node {peer} fails: it does not trust our certificate")
    # One remedy restores the previous files, and the other gives the CA to all nodes.
    secrets[0].update(old, [old])
    wait_for_health(first)
    secrets[0].update(new, [old, new])
    wait_for_problem(first, "certificate_rejected", "it does not trust our certificate")
    for secret in secrets[1:]:
        secret.update(old, [old, new])
    wait_for_health(first)

    # A node that drops a CA too early finds that out itself.
    secrets[1].update(old, [old])
    wait_for_problem(first, "certificate_rejected", "to node 1 fails: its certificate is not trusted here", on={2})
    secrets[1].update(new, [old, new])
    wait_for_health(first)


def test_secrets_may_switch_to_a_new_ca_in_one_step(new_cluster: NewCluster, tmp_path: pathlib.Path) -> None:
    """As cert-manager does it. The nodes get their files at different times, and keep their connections meanwhile."""
    old, new = Certificates(tmp_path / "old"), other_authority(tmp_path / "new")
    cluster = new_cluster(certificates=old, start=False)
    secrets = [Secret(node, number, old) for number, node in enumerate(cluster.nodes, 1)]
    cluster.start()
    first = cluster.nodes[0]
    secrets[0].update(new, [new])
    wait_for_problem(first, "certificate_rejected", "its certificate is not trusted here")
    for secret in secrets[1:]:
        secret.update(new, [new])
    wait_for_health(first)
    first.kill()
    first.start()
    cluster.wait_healthy()
    for speak in (secure.java, secure.confluent):
        assert speak(cluster.mutual_address, fresh("switched"), b"value", new, "client") == b"value"


def test_a_listener_may_get_its_certificate_from_an_unknown_ca(new_cluster: NewCluster, tmp_path: pathlib.Path) -> None:
    """Public CAs issue no certificates with clientAuth, and the nodes do not trust them for each other."""
    own, public = Certificates(tmp_path / "own"), Certificates(tmp_path / "public")
    path = pathlib.Path(shutil.copy(own.certificate("node-1"), tmp_path))
    cluster = new_cluster(config={"listener.name.ssl.tls.certificate": path, "listener.name.ssl.tls.key": own.key("node-1")}, certificates=own)
    serial = reissue(path, public, SERVER_ONLY)
    until("all nodes serve it", lambda: all(served(node.tls_port) == serial for node in cluster.nodes))
    for speak in (secure.java, secure.confluent):
        assert speak(f"localhost:{cluster.nodes[0].tls_port}", fresh("public"), b"value", public, None) == b"value"
    wait_for_health(cluster.nodes[0])


def test_the_admin_port_and_listeners_keep_a_certificate_that_clients_accept(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "own")
    admin = pathlib.Path(shutil.copy(certificates.certificate("node-1"), tmp_path))
    node = new_node({"listener.name.admin.tls.certificate": admin}, start=False, certificates=certificates)
    node.admin_host = "SSL://127.0.0.1"
    node.start()
    before = served(node.tls_port)
    reissue(admin, certificates, [ExtendedKeyUsageOID.CLIENT_AUTH])
    certificates.make("node", "node-1", "elsewhere.example.com")
    wait_for_problem(node, "reload_failed", "lacks the extended key usage serverAuth")
    wait_for_problem(node, "reload_failed", "is not valid for 127.0.0.1, which this node advertises")
    assert served(node.admin_port) == served(node.tls_port) == before

    # A restart has nothing else to use.
    certificates.make("node", "node-1", "localhost", "127.0.0.1")
    node.stop()
    node.start()
    wait_for_problem(node, "certificate_rejected", "lacks the extended key usage serverAuth")
    serial = reissue(admin, certificates)
    wait_for_health(node)
    assert served(node.admin_port) == serial


def test_time_alone_makes_a_waiting_certificate_take_over(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "own")
    path = certificates.directory / "node-1.pem"
    node = new_node(certificates=certificates)

    def takes_over_after(seconds: float, began: float, serial: int) -> None:
        until("the new certificate is served", lambda: served(node.tls_port) == serial, pause=0.3)
        assert time.time() >= began + seconds - 1

    # It is not valid yet.
    takes_over_after(4, time.time(), reissue(path, certificates, begins=4))
    # It has a fault, but the current one expires.
    began = time.time()
    short = reissue(path, certificates, lasts=15)
    until("the short-lived certificate is served", lambda: served(node.tls_port) == short)
    certificates.make("node", "node-1", "elsewhere.example.com")
    takes_over_after(15, began, int(certificates.serial("node-1"), 16))


# MARK: Other files


def test_each_secret_file_keeps_its_contents_and_is_reported(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    certificates, provider = Certificates(tmp_path / "own"), Provider()
    provider.stop()
    authority = pathlib.Path(certificates.ca).read_text()
    contents = {
        "admin.token-file": "token",
        "sasl.oauthbearer.jwks.endpoint.url": provider.public,
        "console.ca": authority,
        "console.schema-registry.ca": authority,
        "console.schema-registry.password-file": "password",
    }
    files = {setting: tmp_path / setting for setting in contents}
    for setting, text in contents.items():
        files[setting].write_text(text)
    settings = {
        **files,
        **oauth(f"file://{files['sasl.oauthbearer.jwks.endpoint.url']}"),
        "console.schema-registry.url": f"https://localhost:{provider.server.server_port}",
        "console.schema-registry.user": "reader",
    }
    node = new_node(settings, certificates=certificates)
    wait_for_health(node)
    for file in files.values():
        file.write_text("")
    for setting in files:
        wait_for_problem(node, "reload_failed", f"{setting}: ")
    login = ["--mechanism", "OAUTHBEARER", "--tls-ca", certificates.ca]
    node.martlet("topics", "list", *login, bootstrap=f"SASL_SSL://localhost:{node.login_port}", MARTLET_PASSWORD=provider.token("alice"))
    for setting, text in contents.items():
        files[setting].write_text(text)
    wait_for_health(node)


def oauth(keys: str) -> dict[str, object]:
    return {
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "sasl.oauthbearer.jwks.endpoint.url": keys,
        "sasl.oauthbearer.expected.audience": AUDIENCE,
        "sasl.oauthbearer.expected.issuer": ISSUER,
    }


def test_files_that_do_not_fit_the_token_provider_are_reported_before_the_next_refresh(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    certificates, foreign = Certificates(tmp_path / "own"), Certificates(tmp_path / "foreign")
    provider = Provider((certificates.certificate("node-1"), certificates.key("node-1")))
    authority, bearer = shutil.copy(certificates.ca, tmp_path), tmp_path / "bearer"
    provider.bearer = "right"
    bearer.write_text("right")
    module = f"'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ssl.truststore.location=\"{authority}\";'"
    more = {"listener.name.login.oauthbearer.sasl.jaas.config": module, "sasl.oauthbearer.jwks.endpoint.token.file": bearer}
    try:
        node = new_node(oauth(provider.address) | more)
        shutil.copy(foreign.ca, authority)
        wait_for_problem(node, "token_keys_stale", "the token signing keys cannot be refreshed")
        shutil.copy(certificates.ca, authority)
        wait_for_health(node)
        bearer.write_text("wrong")
        wait_for_problem(node, "token_keys_stale", "returned status 401")
        bearer.write_text("right")
        wait_for_health(node)
    finally:
        provider.stop()


def test_uploads_go_on_with_the_previous_keys_of_the_object_store(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    store, file = FaultyStore(), tmp_path / "credentials"

    def write(key: str) -> None:
        file.write_text(f"[default]\naws_access_key_id={key}\naws_secret_access_key=secret\n")

    def upload() -> None:
        node.martlet("produce", "events", stdin="record\n")
        node.martlet("archive", "flush")

    def is_reported() -> bool:
        upload()
        return "the object store rejects those in" in json.dumps(status(node)["problems"])

    try:
        make_bucket(store.endpoint, "reloading")
        store.key = "first"
        write("first")
        node = new_node({"archive": "s3://reloading/cluster", "archive.endpoint": store.endpoint}, start=False)
        node.environment = {"AWS_SHARED_CREDENTIALS_FILE": str(file), "AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": ""}
        node.start()
        node.martlet("topics", "create", "events", "--config", "remote.storage.enable=true")
        upload()
        write("mistyped")
        until("the rejected keys are reported", is_reported)
        file.write_text("[other]\n")
        wait_for_problem(node, "reload_failed", "has no keys under [default]")
        upload()
        write("second")
        store.key = "second"
        wait_for_health(node)
        upload()
    finally:
        store.end()

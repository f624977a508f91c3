"""Links to sources with TLS and SASL, who may create them, and what happens to their secrets."""

import pathlib
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest

from harness import acls, restore
from harness import store as s3
from harness.admin import Metrics, ask
from harness.archive import QUICK, archiving_node
from harness.certificates import Certificates
from harness.console import Api
from harness.faulty_store import FaultyStore
from harness.logins import PLAIN, SCRAM_256, SCRAM_512, Login
from harness.mirror import SETTINGS, Link, Site
from harness.node import NODES, Node
from harness.provider import AUDIENCE, ISSUER, Provider
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=60)

SECRET = "not-to-be-shown"


@pytest.fixture(scope="module")
def certificates(tmp_path_factory: pytest.TempPathFactory) -> Certificates:
    return Certificates(tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="module")
def provider(certificates: Certificates) -> Iterator[Provider]:
    provider = Provider((certificates.certificate("node-1"), certificates.key("node-1")))
    provider.clients["mirror"] = SECRET
    yield provider
    provider.stop()


@pytest.fixture(scope="module")
def source(tmp_path_factory: pytest.TempPathFactory, certificates: Certificates, provider: Provider) -> Iterator[Node]:
    directory = tmp_path_factory.mktemp("source")
    (directory / "keys.json").write_text(provider.public)
    settings = acls.CONFIG | {
        "sasl.enabled.mechanisms": f"{PLAIN},{SCRAM_256},{SCRAM_512},OAUTHBEARER",
        "listener.name.login.plain.sasl.jaas.config": f'org.apache.kafka.common.security.plain.PlainLoginModule required user_mirror="{SECRET}";',
        "sasl.oauthbearer.jwks.endpoint.url": f"file:{directory}/keys.json",
        "sasl.oauthbearer.expected.audience": AUDIENCE,
        "sasl.oauthbearer.expected.issuer": ISSUER,
        "connections.max.reauth.ms": 4000,
        "super.users": "User:ANONYMOUS;User:mirror;User:CN=client",
    }
    node = Node(directory, settings, certificates)
    node.start()
    node.martlet("users", "set", "mirror", stdin=f"{SECRET}\n")
    yield node
    node.kill()


@pytest.fixture
def target(request: pytest.FixtureRequest, new_node: Callable[..., Node], source: Node) -> Iterator[Node]:
    node = new_node(SETTINGS | acls.CONFIG | {"log-level": "debug", "console.listener": "plaintext"})
    request.node.stash[NODES] = [source, node]
    yield node
    assert SECRET not in node.log.read_text()


@pytest.fixture
def link(source: Node, target: Node) -> Link:
    link = Link(Site(source), Site(target))
    link.source.write(link.source.create(link.name), 5)
    return link


def properties(directory: pathlib.Path, settings: dict[str, object]) -> str:
    directory.mkdir(exist_ok=True)
    (directory / "source.properties").write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return f"--command-config={directory}/source.properties"


def with_tls(certificates: Certificates, login: dict[str, str]) -> dict[str, object]:
    return login | {"security.protocol": "SASL_SSL", "ssl.ca.location": certificates.ca}


@pytest.mark.parametrize(("mechanism", "spelling"), [(PLAIN, "java"), (SCRAM_256, "librdkafka"), (SCRAM_512, "java")])
def test_a_password_authenticates_and_is_never_shown(link: Link, source: Node, target: Node, tmp_path: pathlib.Path, mechanism: str, spelling: str) -> None:
    file = properties(tmp_path, with_tls(source.certificates, getattr(Login(mechanism, "mirror", SECRET), spelling)))
    shown = link.create(file, "--acls", address=f"localhost:{source.login_port}")
    link.wait_until_copied(link.name)
    assert link.target.write(link.name, 1) == [5]
    assert SECRET not in shown + link.run("status") + str(link.status()) + Metrics(target).text + Api(target).call("mirrors")


def test_a_link_keeps_its_client_certificate_without_the_files(link: Link, source: Node, target: Node, tmp_path: pathlib.Path) -> None:
    made = Certificates(shutil.copytree(source.certificates.directory, tmp_path / "files"))
    store = made.directory / "client.p12"
    subprocess.run(["openssl", "pkcs12", "-export", "-in", made.certificate(), "-inkey", made.key(), "-passout", f"pass:{SECRET}", "-out", store], check=True)
    settings = {"security.protocol": "SSL", "ssl.truststore.location": made.ca, "ssl.keystore.location": store, "ssl.keystore.password": SECRET}
    link.create(properties(made.directory, settings), "--acls", address=f"localhost:{source.mutual_port}")
    shutil.rmtree(made.directory)
    target.stop()
    link.source.write(link.name, 5)
    target.start()
    link.wait_until_copied(link.name)


def test_a_client_file_may_name_jks_stores(link: Link, source: Node, tmp_path: pathlib.Path) -> None:
    def keytool(*words: object) -> None:
        subprocess.run(["keytool", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-noprompt", *map(str, words)], check=True, timeout=DEADLINE)

    made, interim, keys, trust = source.certificates, tmp_path / "client.p12", tmp_path / "keys.jks", tmp_path / "trust.jks"
    export = ["-in", made.certificate(), "-inkey", made.key(), "-name", "client", "-passout", "pass:interim", "-out", interim]
    subprocess.run(["openssl", "pkcs12", "-export", *export], check=True)
    origin = ["-srckeystore", interim, "-srcstorepass", "interim", "-srcalias", "client"]
    keytool("-importkeystore", *origin, "-destkeystore", keys, "-deststoretype", "JKS", "-deststorepass", "of-the-store", "-destkeypass", SECRET)
    keytool("-importcert", "-alias", "ca", "-file", made.ca, "-keystore", trust, "-storetype", "JKS", "-storepass", "of-the-store")
    settings = {"security.protocol": "SSL", "ssl.truststore.location": trust, "ssl.keystore.location": keys}
    settings |= {"ssl.keystore.password": "of-the-store", "ssl.key.password": SECRET}
    address = f"localhost:{source.mutual_port}"
    for setting in ["ssl.keystore.password", "ssl.key.password", "ssl.truststore.password"]:
        assert setting in link.create(properties(tmp_path, settings | {setting: "wrong"}), "--acls", address=address, status=1)
    (tmp_path / "short.jks").write_bytes(trust.read_bytes()[:100])
    assert "damaged" in link.create(properties(tmp_path, settings | {"ssl.truststore.location": tmp_path / "short.jks"}), "--acls", address=address, status=1)
    link.create(properties(tmp_path, settings), "--acls", address=address)
    link.wait_until_copied(link.name)


def test_a_deleted_links_password_is_erased(source: Node, new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    def holders() -> str:
        # Unlike a loop here, grep goes on when the node deletes a file meanwhile.
        return subprocess.run(["grep", "-rls", SECRET, node.directory / "data"], capture_output=True, text=True).stdout

    node = new_node(SETTINGS | {"limits.disk.erasure-max-ms": 2000})
    link = Link(Site(source), Site(node))
    link.source.create(link.name)
    link.accept_open_access()
    file = properties(tmp_path, with_tls(source.certificates, Login(SCRAM_512, "mirror", SECRET).java))
    link.create(file, "--acls", address=f"localhost:{source.login_port}")
    until("a checkpoint has the password", lambda: "checkpoint" in holders())
    link.run("delete", "--delete-topics", "--execute")
    until("no file has it", lambda: not holders())


def test_a_link_renews_its_oauth_token(link: Link, source: Node, provider: Provider, tmp_path: pathlib.Path) -> None:
    def create(secret: str, status: int) -> str:
        module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
        jaas = f'{module} required clientId="mirror" clientSecret="{secret}" extension_logicalCluster="a";'
        login = {"sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.token.endpoint.url": provider.token_endpoint, "sasl.jaas.config": jaas}
        return link.create(properties(tmp_path, with_tls(source.certificates, login)), "--acls", address=f"localhost:{source.login_port}", status=status)

    assert "status 401" in create("wrong", status=1)
    create(SECRET, status=0)
    time.sleep(provider.GRANT_SECONDS)
    link.source.write(link.name, 5)
    link.wait_until_copied(link.name)
    assert provider.granted > 1


def test_wrong_settings_are_explained_and_create_no_link(link: Link, source: Node, target: Node, tmp_path: pathlib.Path) -> None:
    right = Login(SCRAM_512, "mirror", SECRET).librdkafka
    for settings, port, status, explanation in [
        (with_tls(source.certificates, right | {"sasl.password": "wrong"}), source.login_port, 1, "authentication of mirror"),
        (right | {"security.protocol": "SASL_SSL"}, source.login_port, 1, "not trusted"),
        ({"security.protocol": "SSL", "ssl.ca.location": source.certificates.ca}, source.login_port, 1, "requires authentication"),
        (right, source.port, 1, "does not use SASL"),
        (right | {"sasl.mechanism": "GSSAPI"}, source.login_port, 1, "GSSAPI is not supported"),
        (right | {"bootstrap.servers": target.address}, source.login_port, 64, "--local-config"),
    ]:
        text = link.create(properties(tmp_path, settings), "--acls", address=f"localhost:{port}", status=status)
        assert explanation in text and SECRET not in text, text
    assert "no links" in target.martlet("mirror", "status")


def test_a_rotated_password_stops_the_link_until_it_is_updated(link: Link, source: Node, tmp_path: pathlib.Path) -> None:
    def set_password(password: str) -> str:
        source.martlet("users", "set", "limited", stdin=f"{password}\n")
        return properties(tmp_path, with_tls(source.certificates, Login(SCRAM_512, "limited", password).java))

    # The ACLs that `mirror create --help` asks for.
    acls.acls(source, "add", "limited", "--topic", link.name, "--allow", "Read,Write,DescribeConfigs")
    acls.acls(source, "add", "limited", "--group", "*", "--cluster", "--allow", "Describe")
    link.create(set_password("first"), "--acls", address=f"localhost:{source.login_port}")
    link.wait_until_copied(link.name)
    rotated = set_password(SECRET)
    link.wait("the failure shows", lambda: "authentication of limited" in link.status()["sourceError"])
    link.run("update", rotated)
    link.source.write(link.name, 5)
    link.wait_until_copied(link.name)


def test_a_promotion_waits_until_the_source_shows_its_transactional_ids(link: Link, source: Node, tmp_path: pathlib.Path) -> None:
    source.martlet("users", "set", "narrow", stdin=f"{SECRET}\n")
    acls.acls(source, "add", "narrow", "--topic", link.name, "--allow", "Read,Write,DescribeConfigs")
    acls.acls(source, "add", "narrow", "--group", "*", "--cluster", "--allow", "Describe")
    job = link.source.producer({"transactional.id": link.name})
    job.init_transactions(DEADLINE)
    job.begin_transaction()
    link.source.write(link.name, 1, producer=job)
    job.commit_transaction(DEADLINE)
    link.accept_open_access()
    file = properties(tmp_path, with_tls(source.certificates, Login(SCRAM_512, "narrow", SECRET).java))
    link.create(file, "--no-acls", address=f"localhost:{source.login_port}")
    link.wait_until_copied(link.name)
    assert "Describe on all transactional ids" in " ".join(link.run("promote", status=1).split())
    acls.acls(source, "add", "narrow", "--transactional-id", "*", "--allow", "Describe")
    assert "the source has ACLs" in " ".join(link.run("promote", status=1).split())
    link.promote("--accept-differences")
    assert link.name in link.target.run("transactions", "list").stdout


def test_the_acls_for_purges_and_group_settings_are_named(link: Link, source: Node, tmp_path: pathlib.Path) -> None:
    source.martlet("users", "set", "modest", stdin=f"{SECRET}\n")
    link.source.write(topic := link.source.create(f"{link.name}-keys-repartition"), 2)
    acls.acls(source, "add", "modest", "--topic", link.name, "--topic", topic, "--allow", "Read,Write,DescribeConfigs")
    acls.acls(source, "add", "modest", "--group", "*", "--cluster", "--allow", "Describe")
    link.source.run("groups", "configure", link.name, "--config=share.isolation.level=read_committed")
    link.source.run("consume", link.name, "--share-group", link.name)
    file = properties(tmp_path, with_tls(source.certificates, Login(SCRAM_512, "modest", SECRET).java))
    link.create(file, "--acls", address=f"localhost:{source.login_port}")
    link.wait_until_copied(topic)
    purge = ["topics", "delete-records", f"{topic}:0", "--before-offset", "1", "--execute"]
    link.target.run(*purge, status=1)
    assert "lacks Delete" in link.finding("partition-stalled")
    assert "DescribeConfigs on the group" in link.finding("group-not-copied")
    assert "does not list the groups that have settings" in " ".join(link.run("promote", status=1).split())
    acls.acls(source, "add", "modest", "--topic", topic, "--allow", "Delete")
    acls.acls(source, "add", "modest", "--group", "*", "--cluster", "--allow", "DescribeConfigs")
    link.target.run(*purge)
    assert "does not list the groups" not in " ".join(link.promote("--accept-differences").split())


def test_a_moved_queue_needs_a_user_for_its_dead_letters(link: Link) -> None:
    link.source.run("groups", "configure", link.name, "--dead-letter-topic", f"dlq.{link.name}")
    link.source.run("consume", link.name, "--share-group", link.name)
    link.run("create", "--from", link.source.address, "--topics", f"{link.name},dlq.{link.name}", "--groups", link.name, "--no-acls")
    link.target.describe(f"dlq.{link.name}")
    [command] = re.findall("`martlet (groups configure [^`]*)`", link.finding("group-not-copied"))
    link.target.run(*shlex.split(command))
    link.promote("--accept-differences")


def test_only_an_administrator_creates_a_link_which_copies_acls_and_quotas(link: Link, source: Node, target: Node) -> None:
    acls.add_users(target)
    words = ["mirror", "create", "mine", "--from", source.address, "--topics", ".*", "--user", "mallory"]
    assert "CLUSTER_AUTHORIZATION_FAILED" in target.martlet(*words, bootstrap=f"127.0.0.1:{target.login_port}", status=1, MARTLET_PASSWORD="secret")

    acls.acls(source, "add", "alice", "--producer", "--topic", link.name)
    source.martlet("quotas", "set", "--principal", "alice", "producer_byte_rate=1MiB")
    link.create("--acls", "--quotas")
    link.wait("both are copied", lambda: link.name in acls.acls(target, "list") and "alice" in target.martlet("quotas", "list"))
    link.wait_until_copied(link.name)
    door = Site(f"127.0.0.1:{target.login_port}")
    assert door.write(link.name, 1, producer=door.producer(acls.ALICE.librdkafka)) == [5]
    with pytest.raises(AssertionError, match="TOPIC_AUTHORIZATION_FAILED"):
        door.write(link.name, 1, producer=door.producer(acls.MALLORY.librdkafka | {"enable.idempotence": False}))

    link.promote()
    link.run("fence", "--execute")
    assert "deny" in acls.acls(source, "list", "--topic", link.name).lower()
    assert door.write(link.name, 1, producer=door.producer(acls.ALICE.librdkafka)) == [6]


def test_the_archive_has_no_secret_and_restores_a_mirror_as_an_ordinary_topic(
    source: Node, new_node: Callable[..., Node], store: FaultyStore, tmp_path: pathlib.Path
) -> None:
    node = archiving_node(new_node, store.endpoint, QUICK)
    link = Link(Site(source), Site(node))
    link.source.write(link.source.create(link.name), 5)
    link.accept_open_access()
    file = properties(tmp_path, with_tls(source.certificates, Login(SCRAM_512, "mirror", SECRET).java))
    link.create(file, "--no-acls", address=f"localhost:{source.login_port}")
    link.wait_until_copied(link.name)
    link.target.run("topics", "alter", link.name, "--config=remote.storage.enable=true")
    restore.flush(node)
    for page in ["/status", "/debug/raft", "/debug/connections"]:
        status, text = ask(node, page)
        assert status == 200 and SECRET not in text
    node.kill()
    client = s3.client(store.endpoint)
    archived = b"".join(client.get_object(Bucket="records", Key=name)["Body"].read() for name in restore.objects(store.endpoint))
    assert link.name.encode() in archived and SECRET.encode() not in archived

    restored = archiving_node(new_node, store.endpoint, QUICK)
    restore.restore(restored)
    assert "no links" in restored.martlet("mirror", "status")
    assert Site(restored).records(link.name) == link.source.records(link.name)
    assert Site(restored).write(link.name, 1) == [5]

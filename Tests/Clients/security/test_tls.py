"""TLS: every client library speaks it; what goes wrong is said once, with its cause; certificates change while clients go on."""

import pathlib
import signal
import socket
import ssl
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition

from adapters.confluent import Confluent
from harness.certificates import Certificates
from harness.node import Node
from harness.pace import Pace
from harness.records import fresh, noise
from harness.secure import CLIENTS, QUESTIONS, ask_java, ask_sarama, librdkafka
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=50)


@pytest.fixture(scope="module")
def certificates(tmp_path_factory) -> Certificates:
    return Certificates(tmp_path_factory.mktemp("certificates"))


@pytest.fixture
def node(new_node, certificates) -> Node:
    return new_node({"ssl.principal.mapping.rules": "'RULE:^CN=(c.*)$/$1/,RULE:^CN=(f.*)$/$1/'"}, certificates=certificates)


def lines(node: Node) -> list[str]:
    """What the log says of connections that did not come to be."""
    return [x for x in node.log.read_text().splitlines() if "no TLS connection" in x]


def the_line(node: Node, port: int) -> str:
    """The one line about the client that had this port."""
    end = time.monotonic() + DEADLINE
    while time.monotonic() < end:
        found = [x for x in lines(node) if f"client 127.0.0.1:{port} on " in x]
        if found:
            assert len(found) == 1, found
            return found[0]
        time.sleep(0.02)
    raise AssertionError(f"no line about the client at port {port}: {lines(node)}")


def attempt(port: int, context: ssl.SSLContext | None, host: str = "localhost") -> int:
    """One connection that is to fail; its own port."""
    with socket.create_connection(("127.0.0.1", port), 10) as plain:
        mine = plain.getsockname()[1]
        try:
            secure = context.wrap_socket(plain, server_hostname=host) if context else plain
            secure.sendall(bytes.fromhex("0000000a0012000000000001ffff"))  # ApiVersions
            with secure:
                assert secure.recv(1) == b"", "the connection was served"
        except (ssl.SSLError, ConnectionError):
            pass
        return mine


@pytest.mark.parametrize("client", [None, "client"], ids=["anonymous", "with-certificate"])
@pytest.mark.parametrize("speak", CLIENTS, ids=[x.__name__ for x in CLIENTS])
def test_every_client_produces_and_consumes(node, certificates, speak, client):
    port = node.mutual_port if client else node.tls_port
    topic = fresh("tls")
    Confluent(node.address).create_topic(topic, 1)
    value = f"by {speak.__name__}".encode()
    assert speak(f"localhost:{port}", topic, value, certificates, client) == value
    # Who is done may leave while another of its connections is being made.
    assert [x for x in lines(node) if "it aborted the handshake" not in x] == []


def test_clients_get_the_addresses_of_the_listener_that_they_used(node, certificates):
    def told(port: int, context: ssl.SSLContext | None) -> list[int]:
        with Wire("127.0.0.1", port, security=context) as wire:
            return [port for _, _, port, *_ in wire.metadata([])["brokers"]]

    assert told(node.port, None) == [node.port]
    assert told(node.tls_port, certificates.context()) == [node.tls_port]
    assert told(node.mutual_port, certificates.context("client")) == [node.mutual_port]


def test_large_answers_arrive_whole(node, certificates):
    """Records from segment files, in answers of many megabytes."""
    topic = fresh("large")
    settings = {"bootstrap.servers": f"localhost:{node.tls_port}", **librdkafka(certificates, None)}
    Confluent(node.address).create_topic(topic, 1, {"max.message.bytes": "10000000"})
    sent = [noise(900_000, seed) for seed in range(60)]
    producer = Producer({**settings, "message.max.bytes": 10_000_000})
    for value in sent:
        producer.produce(topic, value, partition=0)
        producer.poll(0)
    assert producer.flush(60) == 0
    consumer = Consumer({**settings, "group.id": topic, "max.partition.fetch.bytes": 50 << 20, "fetch.max.bytes": 50 << 20})
    consumer.assign([TopicPartition(topic, 0, 0)])
    try:
        for value in sent:
            message = consumer.poll(30)
            assert message is not None and message.error() is None
            assert message.value() == value
    finally:
        consumer.close()


# MARK: What goes wrong


@pytest.mark.parametrize("ask, error", QUESTIONS, ids=[ask.__name__[4:] for ask, _ in QUESTIONS])
def test_each_library_is_refused_for_the_cause_that_is_named(node, certificates, tmp_path, ask, error):
    """All four causes at once: each has its line."""
    foreign = Certificates(tmp_path / "foreign")
    certificates.make("client", "past", days=0)
    certificates.make("client", "stranger")
    # Most libraries present a certificate only if its issuer has the name of a CA that the node advertises.
    namesake = Certificates(tmp_path / "namesake")
    subject = subprocess.check_output(["openssl", "x509", "-in", certificates.ca, "-noout", "-subject", "-nameopt", "RFC2253"], text=True)
    renamed = ["-key", namesake.key("ca/ca"), "-subj", subject.strip().replace("subject=", "/"), "-out", namesake.certificate("ca/ca")]
    subprocess.run(["openssl", "req", "-x509", "-new", *renamed], check=True, timeout=DEADLINE)
    namesake.make("client", "stranger")
    for made, name in ((namesake.certificate("stranger"), "stranger.pem"), (namesake.key("stranger"), "stranger.key")):
        (certificates.directory / name).write_bytes(pathlib.Path(made).read_bytes())
    time.sleep(1.1)
    # (whom the client trusts, what it shows, where it connects): what the node says. Go's and Java's TLS do not say why they reject a certificate.
    distrust = "it rejects our certificate: the client must trust" if ask in (ask_sarama, ask_java) else "it does not trust our certificate"
    causes = {
        (foreign, None, node.tls_port): distrust,
        (certificates, "past", node.tls_port): "its certificate (CN=past) expired",
        (certificates, "stranger", node.tls_port): "which is not a trusted CA",
        (certificates, None, node.mutual_port): "it presented no certificate, but one is required",
    }

    def refused(whom: Certificates, client: str | None, port: int) -> None:
        with pytest.raises(error):
            ask(f"localhost:{port}", whom, client)

    with ThreadPoolExecutor(len(causes)) as pool:
        for attempt in [pool.submit(refused, *how) for how in causes]:
            attempt.result()
    assert all(node.says(cause) for cause in causes.values()), lines(node)
    assert sorted(cause for cause in causes.values() if sum(cause in x for x in lines(node)) == 1) == sorted(causes.values()), lines(node)


def test_a_plaintext_client_is_named_as_such(node):
    assert "it does not use TLS: set security.protocol=SSL" in the_line(node, attempt(node.tls_port, None))


def test_the_node_advertises_its_cas_to_clients_with_several_keys(node, certificates):
    command = ["openssl", "s_client", "-connect", f"127.0.0.1:{node.mutual_port}", "-cert", certificates.certificate(), "-key", certificates.key()]
    shown = subprocess.run(command, input="", capture_output=True, text=True, timeout=DEADLINE).stdout
    assert "Martlet CA" in shown.partition("Acceptable client certificate CA names\n")[2].partition("\n")[0], shown


def test_a_missing_certificate_is_named(node, certificates):
    line = the_line(node, attempt(node.mutual_port, certificates.context()))
    assert "on MUTUAL: no TLS connection: it presented no certificate, but one is required" in line


def test_an_expired_certificate_is_named(node, certificates):
    certificates.make("client", "former", days=0)
    time.sleep(1.1)
    for port in (node.mutual_port, node.tls_port):
        line = the_line(node, attempt(port, certificates.context("former")))
        assert "its certificate (CN=former) expired on " in line


def test_a_foreign_certificate_is_named(node, certificates, tmp_path):
    foreign = Certificates(tmp_path / "foreign")
    context = certificates.context()
    context.load_cert_chain(foreign.certificate(), foreign.key())
    line = the_line(node, attempt(node.tls_port, context))
    assert "its certificate (CN=client) was issued by CN=Martlet CA" in line
    assert "which is not a trusted CA" in line


def test_a_client_that_does_not_trust_the_node_is_named(node, tmp_path):
    context = Certificates(tmp_path / "foreign").context()
    for version in (ssl.TLSVersion.TLSv1_3, ssl.TLSVersion.TLSv1_2):
        context.minimum_version = context.maximum_version = version
        line = the_line(node, attempt(node.tls_port, context))
        assert "it does not trust our certificate (CN=node-1): give the client the CA that issued it" in line
        node.stop(), node.start()  # a line like it would be held back for a minute


def test_a_wrong_host_name_is_named(node, certificates):
    line = the_line(node, attempt(node.tls_port, certificates.context(), host="elsewhere.example.com"))
    assert "it rejects our certificate" in line
    assert "connect by a name in the certificate: localhost, 127.0.0.1" in line


def test_a_principal_that_no_rule_knows_is_refused(node, certificates):
    certificates.make("client", "nobody")
    line = the_line(node, attempt(node.tls_port, certificates.context("nobody")))
    assert "no rule of ssl.principal.mapping.rules matches its name, CN=nobody" in line


def test_tls_1_1_is_refused_with_its_cause(node, certificates):
    done = subprocess.run(
        ["openssl", "s_client", "-connect", f"127.0.0.1:{node.tls_port}", "-tls1_1", "-cipher", "ALL:@SECLEVEL=0"],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=10,
    )
    assert done.returncode != 0
    end = time.monotonic() + DEADLINE
    while not lines(node) and time.monotonic() < end:
        time.sleep(0.02)
    assert [x for x in lines(node) if "it offers no TLS version that is allowed here" in x]


def test_a_handshake_that_does_not_end_is_ended(new_node, certificates):
    node = new_node({"limits.connections.handshake-max-ms": 300}, certificates=certificates)
    with socket.create_connection(("127.0.0.1", node.tls_port), 10) as plain:
        plain.sendall(bytes.fromhex("160301020001"))
        assert plain.recv(1) == b""
        assert "it did not finish the handshake in time" in the_line(node, plain.getsockname()[1])
    with socket.create_connection(("127.0.0.1", node.tls_port), 10) as silent:
        assert silent.recv(1) == b""
    assert len(lines(node)) == 1, "a port check is no news"


# MARK: Certificates that change


class Caller(threading.Thread):
    """A client that asks again and again over one connection, and remembers if that ends."""

    def __init__(self, node: Node, context: ssl.SSLContext):
        super().__init__(daemon=True)
        self.wire = Wire("127.0.0.1", node.tls_port, security=context)
        self.calls = 0
        self.error: Exception | None = None
        self.stopping = threading.Event()

    def run(self) -> None:
        try:
            while not self.stopping.wait(0.02):
                self.wire.metadata([])
                self.calls += 1
        except Exception as e:  # the test reads it from here
            self.error = e


def serial_shown(node: Node, context: ssl.SSLContext) -> str:
    """The serial number of the certificate that a new connection is shown."""
    with socket.create_connection(("127.0.0.1", node.tls_port), 10) as plain:
        with context.wrap_socket(plain, server_hostname="localhost") as secure:
            return secure.getpeercert()["serialNumber"]


def within_a_second(condition) -> None:
    """Waits for a change of files to be taken up, and holds it against the promise, less what the machine adds at the moment."""
    with Pace() as pace:
        began = time.time()
        while not condition():
            assert time.time() - began < 30, "the change was not taken up"
            time.sleep(0.02)
        assert pace.late([(began, time.time())], 1) == []


@pytest.mark.measures
def test_a_renewed_certificate_is_shown_at_once_and_no_connection_ends(node, certificates):
    callers = [Caller(node, certificates.context()) for _ in range(50)]
    for caller in callers:
        caller.start()
    for _ in range(5):
        certificates.make("renew", "node-1")
        within_a_second(lambda: serial_shown(node, certificates.context()) == certificates.serial("node-1"))
    node.process.send_signal(signal.SIGHUP)
    time.sleep(0.5)
    calls = [caller.calls for caller in callers]
    time.sleep(0.5)
    for caller, before in zip(callers, calls):
        assert caller.error is None
        assert caller.calls > before, "it goes on"
        caller.stopping.set()
        caller.join(10)
    assert lines(node) == []
    assert node.log.read_text().count(" reloaded: ") >= 6, "each change, and the signal"


@pytest.mark.measures
def test_two_cas_are_accepted_while_one_takes_over(new_node, tmp_path):
    certificates = Certificates(tmp_path / "own")
    certificates.make("client", "carol")
    node = new_node(certificates=certificates)

    def is_served(client: str) -> bool:
        try:
            with Wire("127.0.0.1", node.mutual_port, security=certificates.context(client)) as wire:
                return bool(wire.metadata([])["brokers"])
        except (OSError, EOFError):
            return False

    assert is_served("client") and is_served("carol")
    # The new CA signs carol's certificate; the client's is the old one's.
    certificates.make("new-ca")
    certificates.make("renew", "carol")
    within_a_second(lambda: is_served("carol"))
    assert is_served("client")
    # The old CA goes: the node's certificate must be the new one's by then.
    certificates.make("renew", "node-1")
    certificates.make("drop-old-ca")
    within_a_second(lambda: not is_served("client"))
    within_a_second(lambda: is_served("carol"))


@pytest.mark.measures
def test_certificates_that_cannot_be_used_change_nothing(node, certificates):
    path = certificates.directory / "node-1.pem"
    good = path.read_bytes()
    path.write_text("rubbish")
    try:
        within_a_second(lambda: "the current ones stay in use" in node.log.read_text())
        with Wire("127.0.0.1", node.tls_port, security=certificates.context()) as wire:
            assert wire.metadata([])["brokers"]
    finally:
        path.write_bytes(good)

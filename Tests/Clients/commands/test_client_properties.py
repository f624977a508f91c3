"""How commands choose a cluster and authenticate: `--command-config`, profiles and the variables."""

import contextlib
import json
import pathlib
import socket
import ssl
import stat
import subprocess
import threading
from collections.abc import Callable, Iterator

import pytest

from harness.certificates import Certificates
from harness.node import Node
from harness.shell import Shell
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes

PASSWORD = ' "ä\\b=#; '
SCRAM = r"""
# As Java reads it, with two levels of escapes.
security.protocol = SASL_SSL
sasl.mechanism: SCRAM-SHA-256
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \
    username="alice" \
    password=" \\"\u00e4\\\\b=#; ";
request.timeout.ms=20000
ssl.client.auth=required
"""


@pytest.fixture(scope="module")
def certificates(tmp_path_factory: pytest.TempPathFactory) -> Certificates:
    return Certificates(tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory, certificates: Certificates) -> Iterator[Node]:
    settings: dict[str, object] = {
        "sasl.enabled.mechanisms": "SCRAM-SHA-512,SCRAM-SHA-256,PLAIN",
        "listener.name.login.plain.sasl.jaas.config": 'org.apache.kafka.common.security.plain.PlainLoginModule required user_bob="secret";',
    }
    node = Node(tmp_path_factory.mktemp("node"), settings, certificates)
    node.start()
    try:
        node.martlet("users", "set", "alice", stdin=PASSWORD)
        node.martlet("topics", "create", "marker")
        yield node
    finally:
        node.stop()


@pytest.fixture
def shell(tmp_path: pathlib.Path) -> Shell:
    return Shell(tmp_path)


def listing(shell: Shell, port: int, text: str, encoding: str = "utf-8") -> list[str]:
    """The arguments of a command that uses such a file."""
    (shell.home / "client.properties").write_bytes(text.encode(encoding))
    return ["topics", "list", "--bootstrap-server", f"127.0.0.1:{port}", "--command-config", "client.properties"]


@contextlib.contextmanager
def server(serve: Callable[[socket.socket], None]) -> Iterator[int]:
    """A port on which `serve` gets each connection."""
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def accept() -> None:
            with contextlib.suppress(OSError):
                while True:
                    with listener.accept()[0] as connection, contextlib.suppress(OSError):
                        connection.settimeout(DEADLINE)
                        serve(connection)

        thread = threading.Thread(target=accept)
        thread.start()
        try:
            yield listener.getsockname()[1]
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()


@pytest.mark.parametrize(("encoding", "newline"), [("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n")])
def test_a_jaas_line_authenticates(shell: Shell, node: Node, certificates: Certificates, encoding: str, newline: str) -> None:
    text = f"{SCRAM}ssl.truststore.type=PEM\nssl.truststore.location={certificates.ca}\n".replace("\n", newline)
    assert "marker" in shell.run(*listing(shell, node.login_port, text, encoding), MARTLET_USER="eve", MARTLET_PASSWORD="other").stdout


def test_the_names_of_librdkafka_work_from_a_pipe(shell: Shell, node: Node, certificates: Certificates) -> None:
    text = f"bootstrap.servers=127.0.0.1:{node.login_port}\nsecurity.protocol=sasl_ssl\nssl.ca.location={certificates.ca}\n"
    text += "sasl.mechanisms=PLAIN\nsasl.username=bob\nsasl.password=secret\n"
    assert "marker" in shell.run("topics", "list", "--command-config", "/dev/stdin", typed=text).stdout


def test_pkcs12_stores_and_pem_texts_authenticate(shell: Shell, node: Node, certificates: Certificates) -> None:
    export = ["openssl", "pkcs12", "-export", "-in", certificates.certificate(), "-inkey", certificates.key(), "-passout", "pass:changeit"]
    subprocess.run([*export, "-out", shell.home / "key.p12"], check=True)
    trust = ["keytool", "-importcert", "-noprompt", "-file", certificates.ca, "-storetype", "PKCS12", "-storepass", "trusting"]
    subprocess.run([*trust, "-keystore", str(shell.home / "trust.p12")], check=True, capture_output=True)
    stores = "security.protocol=SSL\nssl.truststore.location=trust.p12\nssl.truststore.password=trusting\nssl.keystore.location=key.p12\n"
    assert "marker" in shell.run(*listing(shell, node.mutual_port, stores + "ssl.keystore.password=changeit\n")).stdout
    assert "ssl.keystore.password" in shell.error(*listing(shell, node.mutual_port, stores + "ssl.keystore.password=wrong\n"))

    files = {"truststore.certificates": certificates.ca, "keystore.certificate.chain": certificates.certificate(), "keystore.key": certificates.key()}
    texts = "".join(f"ssl.{key}=" + " \\\n ".join(pathlib.Path(path).read_text().splitlines()) + "\n" for key, path in files.items())
    assert "marker" in shell.run(*listing(shell, node.mutual_port, "security.protocol=SSL\n" + texts)).stdout
    shell.run("profile", "create", "inline", "--command-config", "client.properties", "-b", f"127.0.0.1:{node.mutual_port}")
    assert "marker" in shell.run("topics", "list", "--profile", "inline").stdout


def test_tls_versions_and_the_host_name_check_follow_the_file(shell: Shell, certificates: Certificates) -> None:
    """The server has TLS 1.2 only, and a certificate for another name."""
    certificates.make("node", "elsewhere", "elsewhere.example")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    context.load_cert_chain(certificates.certificate("elsewhere"), certificates.key("elsewhere"))

    def respond(connection: socket.socket) -> None:
        with context.wrap_socket(connection, server_side=True) as secured:
            if secured.recv(1000):
                secured.sendall(b"HTTP/1.1 400 Bad Request\r\n\r\n")
                secured.recv(1)

    with server(respond) as port:
        text = f"security.protocol=SSL\nssl.truststore.location={certificates.ca}\n"
        assert "is not for 127.0.0.1" in shell.error(*listing(shell, port, text))
        unchecked = "ssl.endpoint.identification.algorithm=\n"
        assert "speaks HTTP" in shell.error(*listing(shell, port, text + unchecked))
        assert "not trusted" in shell.error(*listing(shell, port, "security.protocol=SSL\n" + unchecked))
        assert "protocol version" in shell.error(*listing(shell, port, text + unchecked + "ssl.enabled.protocols=TLSv1.3\n"))


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("security.protocl=SSL\n", "it has security.protocl, but no security.protocol"),
        ("consumer.security.protocol=SSL\n", "but no security.protocol"),
        ("ssl.truststore.location=ca.pem\n", "but no security.protocol"),
        ("security.protocol=TLS\n", "expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"),
        ("security.protocol=SSL\n", "uses plaintext, but the connection was made with TLS"),
        ("security.protocol=SSL\nssl.truststore.locaton=ca.pem\n", "did you mean ssl.truststore.location"),
        ("security.protocol=SSL\nssl.crl.location=revoked.pem\n", "ssl.crl.location is not supported"),
        ("security.protocol=SSL\nssl.enabled.protocols=TLSv1\n", "TLSv1.2, TLSv1.3 or both"),
        ("security.protocol=SASL_PLAINTEXT\n", "GSSAPI (Kerberos, and Kafka's default) is not supported"),
        ("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n", "asks for SASL, but names no user"),
        ("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n", "give a token with --password-file"),
        ('security.protocol=SASL_PLAINTEXT\nsasl.jaas.config=a.B required\n password="hunter2";\n', "must end with a semicolon"),
        ('security.protocol=SASL_PLAINTEXT\nsasl.jaas.config=a.B required password="hunter2" tokenauth=true;\n', "delegation token"),
        ("security.protocol=SASL_PLAINTEXT\nconfig.providers=file\nsasl.password=${file:hunter2}\n", "configuration provider"),
        ('{"password": "hunter2"}\n', "line 1 is not KEY=VALUE"),
    ],
)
def test_no_command_connects_with_less_protection_than_the_file_asks_for(shell: Shell, node: Node, text: str, message: str) -> None:
    """The listener would serve any client without TLS and SASL."""
    error = shell.error(*listing(shell, node.port, text), "-b", f"PLAINTEXT://{node.address}")
    assert message in error and "hunter2" not in error


@pytest.mark.parametrize("command", [["doctor"], ["topics", "list"]])
def test_the_search_for_a_listeners_protocol_sends_no_password(shell: Shell, node: Node, command: list[str]) -> None:
    """The listener lacks TLS, and the client finds that out with a plaintext connection."""
    sent: list[bytes] = []

    def relay(connection: socket.socket) -> None:
        with socket.create_connection((node.host, node.port), DEADLINE) as upstream:
            while request := connection.recv(65536):
                sent.append(request)
                upstream.sendall(request)
                if not (response := upstream.recv(65536)):
                    return
                connection.sendall(response)

    with server(relay) as port:
        done = shell.run(*command, "-b", f"SSL://127.0.0.1:{port}", "--user", "bob", "--mechanism", "PLAIN", status=1, MARTLET_PASSWORD="secret")
    assert "uses plaintext" in done.stdout + done.stderr
    assert sent and b"PLAIN" not in b"".join(sent)


def test_the_password_variable_keeps_spaces_and_quotes(shell: Shell, node: Node, certificates: Certificates) -> None:
    words = ["topics", "list", "-b", f"SSL://127.0.0.1:{node.login_port}", "--tls-ca", certificates.ca, "--user"]
    shell.run(*words, "alice", MARTLET_PASSWORD=PASSWORD)
    assert "SASL_AUTHENTICATION_FAILED" in shell.error(*words, "alice", MARTLET_PASSWORD=PASSWORD.strip())
    # As `docker run --env-file` passes it from a file that was written on Windows.
    shell.run(*words, "bob", "--mechanism", "PLAIN", MARTLET_PASSWORD='"secret"\r')


def test_a_listener_that_needs_more_is_named_at_once(shell: Shell, node: Node, certificates: Certificates) -> None:
    def error(address: str, *words: str) -> str:
        return shell.error("topics", "list", "-b", address, *words)

    trust = ("--tls-ca", certificates.ca)
    assert f"connect to SSL://127.0.0.1:{node.tls_port}" in error(f"127.0.0.1:{node.tls_port}")
    assert "with --tls-ca" in error(f"SSL://127.0.0.1:{node.tls_port}")
    assert "--tls-certificate" in error(f"127.0.0.1:{node.mutual_port}", *trust)
    assert "requires authentication with SCRAM-SHA-512" in error(f"127.0.0.1:{node.login_port}", *trust)


def test_a_profile_is_private_and_works_from_any_directory(shell: Shell, node: Node, certificates: Certificates) -> None:
    (shell.home / "ca.pem").write_text(pathlib.Path(certificates.ca).read_text())
    create = ["profile", "create", "prod", "-b", f"SSL://127.0.0.1:{node.login_port}", "--tls-ca", "ca.pem", "--user", "alice"]
    shell.run(*create, typed=PASSWORD + "\n")
    file = shell.home / ".config/martlet/profiles/prod.properties"
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    (shell.home / "elsewhere").mkdir()
    done = Shell(shell.home / "elsewhere").run("topics", "list", "--profile", "prod", XDG_CONFIG_HOME=str(shell.home / ".config"))
    assert "marker" in done.stdout and done.stderr == ""
    listed = {"profile": "prod", "current": False, "file": str(file), "bootstrap": f"127.0.0.1:{node.login_port}", "securityProtocol": "SASL_SSL"}
    assert json.loads(shell.run("profile", "list", "-o", "json").stdout) == [{**listed, "user": "alice"}]
    # Another user does not get Alice's password.
    shell.run("topics", "list", "--profile", "prod", "--user", "bob", "--mechanism", "PLAIN", MARTLET_PASSWORD="secret")

    file.chmod(0o640)
    assert "chmod 600" in shell.error("topics", "list", "--profile", "prod")
    assert "--replace" in shell.error(*create)
    shell.run(*create, "--replace", "--no-password")
    assert "password" not in file.read_text()
    shell.run("topics", "list", "--profile", "prod", MARTLET_PASSWORD=PASSWORD)
    assert "did you mean prod?" in shell.error("profile", "use", "prdo")
    assert "is not a profile name" in shell.error("profile", "create", "../prod", "-b", node.address)


def test_a_command_names_a_cluster_that_its_arguments_do_not(shell: Shell, node: Node, martlet: Node, certificates: Certificates) -> None:
    """`node` has the topic `marker`, and `martlet` does not."""

    def choice(*words: str, **variables: str) -> tuple[bool, str]:
        done = shell.run("topics", "list", "-o", "json", *words, **variables)
        return any(topic["topic"] == "marker" for topic in json.loads(done.stdout)), done.stderr.strip()

    secure = f"127.0.0.1:{node.login_port}"
    shell.run("profile", "create", "prod", "-b", secure, "--tls-ca", certificates.ca, "--user", "alice", MARTLET_PASSWORD=PASSWORD)
    shell.run("profile", "use", "prod")
    shell.run("profile", "create", "dev", "-b", martlet.address)
    assert choice() == (True, f"using profile prod ({secure})")
    assert choice(MARTLET_PROFILE="dev", MARTLET_USER="eve") == (False, f"using profile dev ({martlet.address})")
    # Neither the profile's TLS nor its password goes to another address.
    assert choice("-b", martlet.address, MARTLET_PROFILE="prod") == (False, "")
    assert choice(MARTLET_BOOTSTRAP=martlet.address) == (False, f"using {martlet.address} from MARTLET_BOOTSTRAP, not the current profile")
    assert choice("--profile", "prod", MARTLET_BOOTSTRAP=martlet.address) == (True, "")
    assert "both MARTLET_PROFILE and MARTLET_BOOTSTRAP" in shell.error("topics", "list", status=64, MARTLET_PROFILE="prod", MARTLET_BOOTSTRAP=martlet.address)
    assert "has no bootstrap.servers" in shell.error("topics", "list", "--command-config", "/dev/null", status=64)

    # A current profile that has gone missing is an error, not a reason to use another cluster.
    (shell.home / ".config/martlet/profiles/prod.properties").unlink()
    assert "there is no profile prod" in shell.error("topics", "list")
    shell.run("profile", "use", "dev")
    assert "no profile is current" in shell.run("profile", "delete", "dev").stdout
    assert not [path for path in (shell.home / ".config").rglob("*") if path.is_file()]

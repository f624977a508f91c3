"""An outgoing connection sends nothing to a server whose certificate is not for the name that was dialled."""

import contextlib
import os
import pathlib
import subprocess
from collections.abc import Callable, Iterator

import pytest

from harness import pki, store
from harness.node import Node, binary, example, free_ports
from harness.pki import Certificate, Recorder
from harness.provider import AUDIENCE, ISSUER
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes

ROOT = Certificate("root", ca=True)
OAUTH_MODULE = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"


@contextlib.contextmanager
def running(folder: pathlib.Path, config: dict[str, object], **environment: str) -> Iterator[Node]:
    node = Node(folder / "node", config)
    node.environment = environment
    node.launch()
    try:
        yield node
    finally:
        node.kill()


@contextlib.contextmanager
def command(folder: pathlib.Path, address: str, trust: str) -> Iterator[None]:
    subprocess.run([binary(), "topics", "list", "--bootstrap", address, "--tls-ca", trust, "--timeout", "1"], capture_output=True, timeout=DEADLINE)
    yield


@contextlib.contextmanager
def mirror(folder: pathlib.Path, address: str, trust: str) -> Iterator[None]:
    properties = pki.write(folder, f"security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location={trust}\n".encode())
    with running(folder, {}) as node:
        node.wait_ready()
        words = ["mirror", "create", "old", "--from", address, "--command-config", properties, "--topics", "orders", "--bootstrap", node.address]
        subprocess.run([binary(), *words, "--timeout", "2"], capture_output=True, timeout=DEADLINE)
        yield


def token_keys(folder: pathlib.Path, address: str, trust: str) -> contextlib.AbstractContextManager[Node]:
    config = {
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "sasl.oauthbearer.jwks.endpoint.url": f"https://{address}/keys",
        "sasl.oauthbearer.expected.audience": AUDIENCE,
        "sasl.oauthbearer.expected.issuer": ISSUER,
        "listener.name.login.oauthbearer.sasl.jaas.config": f"'{OAUTH_MODULE} ssl.truststore.location=\"{trust}\" ssl.truststore.type=PEM;'",
    }
    return running(folder, config)


def object_store(folder: pathlib.Path, address: str, trust: str) -> contextlib.AbstractContextManager[Node]:
    return running(folder, {"archive": "s3://records/test", "archive.endpoint": f"https://{address}"}, AWS_CA_BUNDLE=trust, **store.VARIABLES)


@contextlib.contextmanager
def seaweedmq_broker(folder: pathlib.Path, address: str, trust: str) -> Iterator[None]:
    config = {"seaweedmq.broker": f"SSL://{address}", "seaweedmq.filer": f"127.0.0.1:{free_ports(1)[0]}", "seaweedmq.tls.ca": trust}
    with running(folder, config) as node:
        node.wait_ready()
        node.martlet("topics", "create", "orders", "--partitions", "1", "--config", "seaweedmq.topic=shop/orders")
        node.martlet("produce", "orders", stdin="first order\n")
        yield


@contextlib.contextmanager
def seaweedmq_filer(folder: pathlib.Path, address: str, trust: str) -> Iterator[None]:
    config = {"seaweedmq.broker": f"127.0.0.1:{free_ports(1)[0]}", "seaweedmq.filer": f"https://{address}", "seaweedmq.tls.ca": trust}
    with running(folder, config) as node:
        node.wait_ready()
        node.martlet("mirror", "create", "weed", "--from", "seaweedmq://shop", "--topics", "orders", "--timeout", "2", status=None)
        yield


@contextlib.contextmanager
def library(folder: pathlib.Path, address: str, trust: str) -> Iterator[None]:
    with subprocess.Popen([example(), address, "create", "orders"], env=os.environ | {"LINES_CA": trust}) as program:
        try:
            yield
        finally:
            program.kill()


@pytest.mark.parametrize("dial", [command, mirror, token_keys, object_store, seaweedmq_broker, seaweedmq_filer, library])
@pytest.mark.parametrize(("host", "is_accepted"), [("localhost", False), ("127.0.0.1", True)])
def test_a_certificate_for_an_address_passes_only_for_that_address(
    tmp_path: pathlib.Path, dial: Callable[..., contextlib.AbstractContextManager[object]], host: str, is_accepted: bool
) -> None:
    keys = pki.identity(tmp_path, [Certificate("other.example.com", ROOT, names=["other.example.com", "127.0.0.1"])])
    with Recorder(keys) as server, dial(tmp_path, f"{host}:{server.port}", pki.bundle(tmp_path, [ROOT])):
        until("the server is dialled", lambda: server.received)
        assert any(server.received) == is_accepted
        assert all(b"\r\nUser-Agent: Martlet\r\n" in sent for sent in server.received if b" HTTP/1.1\r\n" in sent)


@pytest.mark.parametrize(("name", "is_accepted"), [("node-2", True), ("node-3", False)])
def test_a_node_greets_only_the_node_that_it_dialled(tmp_path: pathlib.Path, name: str, is_accepted: bool) -> None:
    with Recorder(pki.identity(tmp_path, [Certificate(name, ROOT, names=["127.0.0.1"])])) as server:
        config = {
            "node.id": 1,
            "peers": f"1@127.0.0.1:{free_ports(1)[0]},2@127.0.0.1:{server.port}",
            "tls.certificate": pki.identity(tmp_path, [Certificate("node-1", ROOT)]),
            "tls.ca": pki.bundle(tmp_path, [ROOT]),
        }
        with running(tmp_path, config) as node:
            until("the server is dialled", lambda: server.received)
            assert any(server.received) == is_accepted
            assert is_accepted or node.says("its certificate (CN=node-3) does not name node-2")

"""The S3 client against real stores, behind a proxy and with every source of credentials, and reads of many archived objects."""

import base64
import contextlib
import http.server
import json
import os
import pathlib
import select
import socket
import subprocess
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

from adapters import Confluent
from harness import restore as restoring
from harness import store as s3
from harness.archive import QUICK, archiving_node, wait_until_archived
from harness.faulty_store import FaultyStore
from harness.isolation import run_isolated
from harness.node import Node, binary
from harness.ports import free_port
from harness.store import Minio, RealStore
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=80)

NewNode = Callable[..., Node]
Handle = Callable[[http.server.BaseHTTPRequestHandler], None]


@pytest.fixture
def serve() -> Iterator[Callable[[Handle], str]]:
    """Starts HTTP servers on loopback, and returns their URLs."""
    servers: list[http.server.HTTPServer] = []

    def start(handle: Handle) -> str:
        methods = {f"do_{method}": handle for method in ("GET", "PUT", "POST", "CONNECT")}
        handler = type("Handler", (http.server.BaseHTTPRequestHandler,), {**methods, "log_message": lambda *_: None})
        servers.append(http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), handler))
        threading.Thread(target=servers[-1].serve_forever, daemon=True).start()
        return f"http://127.0.0.1:{servers[-1].server_port}"

    yield start
    for server in servers:
        server.shutdown()
        server.server_close()


class Proxy:
    """Tunnels every CONNECT request to one store."""

    def __init__(self, store: RealStore) -> None:
        self.port = store.port
        self.tunnels: set[tuple[str, str]] = set()
        """The target and the authorization of each request."""
        self.downloads: list[int] = []
        """The sizes of the pieces that the store has sent."""

    def handler(self) -> Handle:
        return lambda request: self._tunnel(request)

    def _tunnel(self, request: http.server.BaseHTTPRequestHandler) -> None:
        self.tunnels.add((request.path, request.headers["Proxy-Authorization"]))
        with socket.create_connection(("127.0.0.1", self.port)) as store, contextlib.suppress(ConnectionError):
            request.send_response(200)
            request.end_headers()
            other = {store: request.connection, request.connection: store}
            for end in other:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := (source := select.select(list(other), [], [])[0][0]).recv(1 << 18):
                if source is store:
                    self.downloads.append(len(data))
                other[source].sendall(data)


def archive_only(node: Node, topic: str, values: list[bytes], partitions: int = 1) -> None:
    """Writes the values to each partition, one batch each, and waits until the node has deleted its own copies."""
    settings = ["remote.storage.enable=true", "local.retention.ms=1", "segment.ms=200"]
    node.martlet("topics", "create", topic, "--partitions", str(partitions), *(f"--config={setting}" for setting in settings))
    producer = Producer({"bootstrap.servers": node.address, "batch.num.messages": 1, "enable.idempotence": True})
    for partition in range(partitions):
        for value in values:
            producer.produce(topic, value, partition=partition)
    assert producer.flush(DEADLINE) == 0
    wait_until_archived([node], topic)
    segments = node.directory / "data/partitions"

    def is_local() -> bool:
        try:
            return any(path.stat().st_size for path in segments.rglob("*.log"))
        except FileNotFoundError:
            return True

    until("the node deletes archived records", lambda: not is_local(), pause=0.3)


def reader(node: Node, topic: str, start: int = 0) -> Consumer:
    consumer = Consumer({"bootstrap.servers": node.address, "group.id": "reader", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, start)])
    return consumer


def read_all(consumer: Consumer, count: int) -> dict[int, list[bytes]]:
    values: dict[int, list[bytes]] = {}
    end = time.monotonic() + DEADLINE
    while (left := count - sum(map(len, values.values()))) > 0:
        assert time.monotonic() < end, f"{left} records are missing"
        for message in consumer.consume(min(left, 100), 0.2):
            assert not message.error(), message.error()
            values.setdefault(message.partition(), []).append(message.value())
    consumer.close()
    return values


def test_a_real_store_is_used_through_a_proxy_with_encryption_and_foreign_names(
    real_store: RealStore, new_node: NewNode, serve: Callable[[Handle], str]
) -> None:
    proxy = Proxy(real_store)
    bucket = s3.client(real_store.endpoint)
    config = {**QUICK, "archive.proxy": serve(proxy.handler()).replace("//", "//me:hush@"), "archive.encryption": "AES256"}
    name = "records"
    if isinstance(real_store, Minio):
        # Object Lock rejects uploads without a checksum.
        name = "locked"
        bucket.create_bucket(Bucket=name, ObjectLockEnabledForBucket=True)
        rule = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}}
        bucket.put_object_lock_configuration(Bucket=name, ObjectLockConfiguration=rule)
        config |= {"archive": f"s3://{name}/test", "archive.encryption": "aws:kms", "archive.kms-key": Minio.KMS_KEY}
    # The cache is so small that objects are read in parts.
    node = archiving_node(new_node, real_store.endpoint, config | {"limits.archive.copies-bytes-max": "100000"})
    values = [os.urandom(3000) for _ in range(100)]
    archive_only(node, "t", values)
    assert read_all(reader(node, "t", start=45), 55) == {0: values[45:]}
    assert read_all(reader(node, "t"), 100) == {0: values}
    assert proxy.tunnels == {(f"127.0.0.1:{real_store.port}", "Basic " + base64.b64encode(b"me:hush").decode())}
    assert "hush" not in node.log.read_text()
    key = next(entry["Key"] for entry in bucket.list_objects_v2(Bucket=name, Prefix="test/topics/")["Contents"] if entry["Key"].endswith(".log"))
    assert bucket.head_object(Bucket=name, Key=key)["ServerSideEncryption"] == config["archive.encryption"]

    for odd in ("z&b", "z b+c", "z\x19", "zé%41"):
        bucket.put_object(Bucket=name, Key=f"{key.rpartition('/')[0]}/{odd}", Body=b"foreign")
    command = [binary(), "archive", "verify", "--archive", config["archive"], "--archive-endpoint", real_store.endpoint]
    done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE, env={**os.environ, **s3.VARIABLES})
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("protection", ["versions", "object-lock"])
def test_an_archive_in_a_versioned_bucket_of_seaweedfs_is_restored(seaweed: RealStore, new_node: NewNode, protection: str) -> None:
    bucket = s3.client(seaweed.endpoint)
    if protection == "versions":
        bucket.create_bucket(Bucket="kept")
        bucket.put_bucket_versioning(Bucket="kept", VersioningConfiguration={"Status": "Enabled"})
    else:
        bucket.create_bucket(Bucket="kept", ObjectLockEnabledForBucket=True)
        rule = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 1}}}
        bucket.put_object_lock_configuration(Bucket="kept", ObjectLockConfiguration=rule)
    config = {**restoring.CONFIG, "archive": "s3://kept/test"}
    lost = archiving_node(new_node, seaweed.endpoint, config)
    Confluent(lost.address).create_topic("orders", 1, restoring.TIERED)
    restoring.write(lost, "orders", [b"a", b"b", b"c"])
    restoring.commit(lost, "readers", "orders", 2)
    restoring.flush(lost)
    lost.kill()
    names = [entry["Key"] for entry in bucket.list_objects_v2(Bucket="kept", Prefix="test/manifest/recovery/")["Contents"]]
    assert any(f"{name}-pending" in names for name in names), "the archive has two names that SeaweedFS stores in the opposite order"
    if protection == "versions":
        # A file that no index names is found only by the listing, here on its second page.
        for number in range(1000):
            bucket.put_object(Bucket="kept", Key=f"test/groups/a{number}", Body=b"")
        bucket.put_object(Bucket="kept", Key="test/groups/z.json", Body=b"foreign")
        assert "groups/z.json is not a file of offsets" in restoring.inspect(lost, "verify", status=1)
        bucket.delete_object(Bucket="kept", Key="test/groups/z.json")
    restoring.inspect(lost, "verify")

    node = archiving_node(new_node, seaweed.endpoint, config)
    restoring.restore(node)
    assert restoring.values(node, "orders") == [b"a", b"b", b"c"] and restoring.committed(node, "readers", "orders") == 2
    restoring.inspect(node, "verify")


def test_reading_many_objects_keeps_no_file_open(store: FaultyStore, new_node: NewNode) -> None:
    node = archiving_node(new_node, store.endpoint, {**QUICK, "limits.archive.object-bytes-max": "100"})
    values = [b"%08d" % number for number in range(100)]
    archive_only(node, "slow", values)
    assert read_all(reader(node, "slow"), len(values)) == {0: values}
    assert len(list((node.directory / "data/cold").iterdir())) == len(values)

    def open_copies() -> int:
        return sum("/data/cold/" in os.path.realpath(link) for link in pathlib.Path(f"/proc/{node.pid}/fd").iterdir())

    until("the copies are closed", lambda: open_copies() == 0)


def test_a_slow_consumer_of_many_partitions_downloads_each_byte_about_once(
    minio: RealStore, new_node: NewNode, serve: Callable[[Handle], str]
) -> None:
    partitions, values, proxy = 100, [os.urandom(32000) for _ in range(8)], Proxy(minio)
    limits = {"object-bytes-max": "260000", "delay-max-ms": "3000", "copies-bytes-max": "16MiB"}
    config = {"cores": "1", "archive.proxy": serve(proxy.handler())} | {f"limits.archive.{key}": value for key, value in limits.items()}
    node = archiving_node(new_node, minio.endpoint, QUICK | config)
    archive_only(node, "wide", values, partitions)
    proxy.downloads.clear()
    # One record of each partition in turn, which is how a consumer reads if it is slower than the store.
    with Wire(node.host, node.port) as wire:
        for offset, value in enumerate(values):
            for partition in range(partitions):
                error, _, batch = wire.fetch("wide", partition, offset, max_bytes=32768, max_wait_ms=0)
                assert error == 0 and value in batch, (partition, offset, error)
    assert 1 <= sum(proxy.downloads) / (partitions * sum(map(len, values))) <= 1.3


def test_a_consumer_gets_an_error_for_a_missing_object(store: FaultyStore, new_node: NewNode) -> None:
    node = archiving_node(new_node, store.endpoint, QUICK)
    archive_only(node, "t", [b"x"])
    bucket = s3.client(store.endpoint)
    (key,) = [entry["Key"] for entry in bucket.list_objects_v2(Bucket="records", Prefix="test/topics/")["Contents"] if entry["Key"].endswith(".log")]
    content = bucket.get_object(Bucket="records", Key=key)["Body"].read()
    bucket.delete_object(Bucket="records", Key=key)
    consumer = reader(node, "t")
    assert consumer.poll(DEADLINE).error().code() == KafkaError.INVALID_MSG
    bucket.put_object(Bucket="records", Key=key, Body=content)
    until("the object is read once it is back", lambda: (message := consumer.poll(1)) is not None and not message.error())
    consumer.close()


def test_credentials_are_renewed_from_each_source() -> None:
    """Without a network, not even a bug can reach a real metadata address."""
    run_isolated(__file__, "isolated_*")


@pytest.mark.parametrize("source", ["keys", "web-identity", "container", "instance"])
def isolated_credentials(source: str, store: FaultyStore, new_node: NewNode, serve: Callable[[Handle], str], tmp_path: pathlib.Path) -> None:
    token_file, keys_file = tmp_path / "token", tmp_path / "credentials"
    paths: list[str] = []
    current = ""

    def rotate(key: str) -> None:
        nonlocal current
        current = key
        token_file.write_text(f"token+{key}\n")
        keys_file.write_text(f"[default]\naws_access_key_id={key}\naws_secret_access_key=secret\n")

    def issue(request: http.server.BaseHTTPRequestHandler) -> None:
        paths.append(request.path)
        form = dict(urllib.parse.parse_qsl(request.rfile.read(int(request.headers.get("Content-Length", 0))).decode()))
        expires = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
        document = json.dumps({"AccessKeyId": current, "SecretAccessKey": "secret", "Token": "session", "Expiration": expires})
        fields = {"AccessKeyId": current, "SecretAccessKey": "secret", "SessionToken": "session", "Expiration": expires}
        xml = "<R><Credentials>" + "".join(f"<{name}>{value}</{name}>" for name, value in fields.items()) + "</Credentials></R>"
        assumes = {"Action": "AssumeRoleWithWebIdentity", "RoleArn": "arn:aws:iam::1:role/r", "WebIdentityToken": f"token+{current}"}
        has_session = request.headers["X-aws-ec2-metadata-token"] == "imds"
        is_allowed, text = {
            ("POST", "/"): (assumes.items() <= form.items(), xml),
            ("GET", "/container"): (request.headers["Authorization"] == f"token+{current}", document),
            ("PUT", "/latest/api/token"): ("X-aws-ec2-metadata-token-ttl-seconds" in request.headers, "imds"),
            ("GET", "/latest/meta-data/iam/security-credentials/"): (has_session, "role"),
            ("GET", "/latest/meta-data/iam/security-credentials/role"): (has_session, document),
        }[request.command, request.path]
        request.send_response(200 if is_allowed else 401)
        request.send_header("Content-Length", str(len(text) * is_allowed))
        request.end_headers()
        request.wfile.write(text.encode() * is_allowed)

    rotate("first")
    url = serve(issue)
    node = new_node({**QUICK, "archive.endpoint": store.endpoint} | ({} if source == "keys" else {"archive.credentials": source}), start=False)
    node.environment = {name: "" for name in os.environ if name.startswith("AWS_")} | {
        "AWS_SHARED_CREDENTIALS_FILE": str(keys_file),
        "AWS_ENDPOINT_URL_STS": url,
        "AWS_ROLE_ARN": "arn:aws:iam::1:role/r",
        "AWS_WEB_IDENTITY_TOKEN_FILE": str(token_file),
        "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{url}/container",
        "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token_file),
        "AWS_EC2_METADATA_SERVICE_ENDPOINT": url,
    }
    store.key = "first"
    node.start()
    archive_only(node, "before", [b"1"])
    rotate("second")
    store.key = "second"
    archive_only(node, "after", [b"2"])
    assert read_all(reader(node, "before"), 1) == {0: [b"1"]}
    contacted = {"keys": set(), "web-identity": {""}, "container": {"container"}, "instance": {"latest"}}[source]
    assert {path.split("/")[1] for path in paths} == contacted, "only the chosen source is contacted"

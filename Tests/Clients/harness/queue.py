"""SeaweedFS with its message queue, on loopback, and readers of its files and its subscriptions."""

import base64
import hmac
import http.client
import json
import os
import pathlib
import queue
import shutil
import socket
import ssl
import subprocess
import tempfile
import time
import urllib.parse
from collections.abc import Iterator

from harness.certificates import Certificates
from harness.store import free_pairs, weed, weed_server
from harness.waiting import DEADLINE


class SeaweedQueue:
    """A filer in one process and a broker in another, so that either can be killed. Ports and data stay the same over restarts."""

    def __init__(self, flush_seconds: int = 5) -> None:
        weed()  # skips before anything is made
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="weed-queue-"))
        self.tls: ssl.SSLContext | None = None
        self.signing_key: str | None = None
        master, volume, self.filer_port, self.broker_port, self.agent_port, second = free_pairs(6)
        self.master_port = master
        # The broker listens on all addresses: it has no flag for that.
        # Without the master's gRPC port it is redirected, after which 4.18 can flood it with empty updates.
        broker = ["-ip=127.0.0.1", f"-master=127.0.0.1:{master}.{master + 10000}", f"-logFlushInterval={flush_seconds}"]
        self.commands = {
            "filer": weed_server(self.directory, master, volume, self.filer_port),
            "broker": [weed(), "mq.broker", *broker, f"-port={self.broker_port}"],
            "second": [weed(), "mq.broker", *broker, f"-port={second}"],
            "agent": [weed(), "mq.agent", "-ip=127.0.0.1", f"-port={self.agent_port}", f"-broker={self.broker}"],
        }
        self.master = f"127.0.0.1:{master}"
        self.processes: dict[str, subprocess.Popen] = {}
        self.started: dict[str, float] = {}
        self.ports = {"broker": self.broker_port, "agent": self.agent_port, "second": second}
        self.second_broker = f"127.0.0.1:{second}"

    @property
    def broker(self) -> str:
        return f"127.0.0.1:{self.broker_port}"

    @property
    def filer(self) -> str:
        return f"127.0.0.1:{self.filer_port}"

    def secure(self, certificates: Certificates, signing_key: str) -> None:
        """Requires client certificates everywhere, and a signed token for reading from the filer. Call it before the start."""
        own = f'cert = "{certificates.certificate("node-1")}"\nkey = "{certificates.key("node-1")}"\n'
        ca = f'ca = "{certificates.ca}"\n'
        sections = {"grpc": ca, "https.filer": own + ca, "jwt.filer_signing.read": f'key = "{signing_key}"\n'}
        sections |= {f"grpc.{part}": own for part in ("master", "volume", "filer", "msg_broker", "client")}
        (self.directory / "security.toml").write_text("".join(f"[{name}]\n{lines}" for name, lines in sections.items()))
        self.tls = certificates.context("client")
        self.signing_key = signing_key

    def start(self) -> None:
        """Returns when both take connections. The broker may need some more seconds until it serves topics."""
        self.start_one("filer")
        self.start_one("broker")

    def start_one(self, name: str) -> None:
        with (self.directory / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(self.commands[name], cwd=self.directory, stdout=log, stderr=log)
        self.started[name] = time.monotonic()
        end = time.monotonic() + 90
        while not (self._filer_answers() if name == "filer" else self._listens(self.ports[name])):
            assert self.processes[name].poll() is None and time.monotonic() < end, self.log(name)[-2000:]
            time.sleep(0.1)

    def avoid_cleanup(self, seconds: float) -> None:
        """Once a minute, the broker of 4.18 deadlocks if a topic has lost its publisher. Waits until that is not due for this long."""
        due = -(time.monotonic() - self.started["broker"] - 2) % 60
        if due < seconds + 2:
            time.sleep(due)

    def log(self, name: str) -> str:
        return (self.directory / f"{name}.log").read_text(errors="replace")

    def _filer_answers(self) -> bool:
        try:
            return self._get("/")[0] < 500
        except OSError:
            return False

    def _listens(self, port: int) -> bool:
        try:
            socket.create_connection(("127.0.0.1", port), timeout=1).close()
            return True
        except OSError:
            return False

    def kill(self, name: str) -> None:
        """SIGKILL for "filer" or "broker"."""
        process = self.processes.pop(name, None)
        if process:
            process.kill()
            process.wait()

    def end(self) -> None:
        for name in list(self.processes):
            self.kill(name)
        shutil.rmtree(self.directory, ignore_errors=True)

    def shell(self, line: str) -> str:
        """What a command of `weed shell` prints."""
        command = [weed(), "shell", f"-master={self.master}", f"-filer={self.filer}"]
        done = subprocess.run(command, input=line + "\n", cwd=self.directory, capture_output=True, text=True, timeout=DEADLINE, check=True)
        return done.stdout + done.stderr

    def columns(self, namespace: str, topic: str) -> dict[str, str]:
        """The type of each column that a topic is configured with."""
        status, content = self._get(f"/topics/{namespace}/{topic}/topic.conf")
        fields = json.loads(content)["messageRecordType"]["fields"] if status == 200 else []
        return {column["name"]: column["type"]["scalarType"] for column in fields}

    def assignments(self, namespace: str, topic: str) -> list[dict]:
        """The partitions of a topic, with their brokers."""
        status, content = self._get(f"/topics/{namespace}/{topic}/topic.conf")
        return json.loads(content)["brokerPartitionAssignments"] if status == 200 else []

    def gateway_offset(self, group: str, topic: str, partition: int) -> int | None:
        """The committed offset in the Kafka gateway's file."""
        status, content = self._get(f"/topics/kafka/.meta/consumer_offsets/{group}/{topic}/{partition}/offset")
        return json.loads(content)["value"] if status == 200 else None

    def subscribe(self, namespace: str, topic: str, count: int) -> list[tuple[bytes, bytes, int]]:
        """Key, value and milliseconds of the first records that SeaweedMQ's own subscriber reads, which runs in `weed mq.agent`.

        The agent passes on only values that are a `RecordValue`, and in any order. It may deliver a record twice, which is left out here.
        """
        import grpc

        if "agent" not in self.processes:
            self.start_one("agent")
        requests: queue.Queue[bytes | None] = queue.Queue()
        name = field(1, namespace.encode()) + field(2, topic.encode())
        reset_to_earliest, partitions_max, window = 5, 8, 64
        group = field(1, os.urandom(4).hex().encode()) + field(2, b"only")
        requests.put(field(1, group + field(4, name) + field(6, reset_to_earliest) + field(11, partitions_max) + field(12, window)))
        records = []
        with grpc.insecure_channel(f"127.0.0.1:{self.agent_port}", options=[("grpc.enable_http_proxy", 0)]) as channel:
            call = channel.stream_stream("/messaging_pb.SeaweedMessagingAgent/SubscribeRecord")
            responses = call(iter(requests.get, None), timeout=DEADLINE)
            try:
                while len(records) < count:
                    fields = _fields(next(responses))
                    record = (fields[2], fields.get(3, b""), fields[4] // 1_000_000)
                    if record not in records:
                        records.append(record)
                    requests.put(field(2, fields[4]) + field(3, fields[2]))
            finally:
                requests.put(None)
        return records

    # What is on disk

    def _get(self, path: str, accept: str = "*/*") -> tuple[int, bytes]:
        connection = http.client.HTTPConnection("127.0.0.1", self.filer_port, timeout=20)
        if self.tls:
            connection = http.client.HTTPSConnection("127.0.0.1", self.filer_port, timeout=20, context=self.tls)
        headers = {"Accept": accept}
        if self.signing_key:
            headers["Authorization"] = f"Bearer {_token(self.signing_key)}"
        try:
            connection.request("GET", path, headers=headers)
            answer = connection.getresponse()
            return answer.status, answer.read()
        finally:
            connection.close()

    def names(self, directory: str) -> list[str]:
        """What a directory of the filer has, in order of name."""
        found: list[str] = []
        while True:
            last = urllib.parse.quote(found[-1]) if found else ""
            status, answer = self._get(f"{directory}/?limit=1000&lastFileName={last}", accept="application/json")
            entries = (json.loads(answer).get("Entries") or []) if status == 200 else []
            found += [entry["FullPath"].rsplit("/", 1)[-1] for entry in entries]
            if len(entries) < 1000:
                return found

    def read(self, namespace: str, topic: str) -> list[list[tuple[bytes, bytes]]]:
        """Key and value of all records on disk, in order, for each partition. What was published twice is there twice."""
        topic_directory = f"/topics/{namespace}/{topic}"
        generations = [name for name in self.names(topic_directory) if name.startswith("v")]
        if not generations:
            return []
        partitions = []
        for partition in self.names(f"{topic_directory}/{generations[-1]}"):
            directory = f"{topic_directory}/{generations[-1]}/{partition}"
            records: list[tuple[bytes, bytes]] = []
            for name in self.names(directory):
                if name.endswith((".offset", ".parquet")) or name in (".fence", "consumers"):
                    continue
                status, content = self._get(f"{directory}/{name}")
                assert status == 200, f"{directory}/{name}: {status}"
                records += log_entries(content)
            partitions.append(records)
        return partitions


def _token(key: str) -> str:
    """A JSON Web Token without claims."""

    def encoded(part: bytes) -> bytes:
        return base64.urlsafe_b64encode(part).rstrip(b"=")

    signed = encoded(b'{"alg":"HS256"}') + b"." + encoded(b"{}")
    return (signed + b"." + encoded(hmac.digest(key.encode(), signed, "sha256"))).decode()


def log_fields(content: bytes) -> Iterator[dict[int, bytes | int]]:
    """The entries of a log file: each has its length before it and is a message of protobuf."""
    at = 0
    while at < len(content):
        size = int.from_bytes(content[at : at + 4], "big")
        yield _fields(content[at + 4 : at + 4 + size])
        at += 4 + size


def log_entries(content: bytes) -> Iterator[tuple[bytes, bytes]]:
    """Key and value of the entries of a log file."""
    return ((fields.get(4, b""), fields.get(3, b"")) for fields in log_fields(content))


def row(record_value: bytes) -> dict[str, bytes | int]:
    """The integers, strings and bytes of a `RecordValue`, by column."""
    entries = [_fields(entry) for _, entry in _each_field(record_value)]
    return {entry[1].decode(): value for entry in entries for _, value in _each_field(entry[2])}


def field(number: int, value: bytes | int) -> bytes:
    """One field of a protobuf message."""

    def varint(rest: int) -> bytes:
        return bytes([rest]) if rest < 128 else bytes([rest & 127 | 128]) + varint(rest >> 7)

    return varint(number << 3) + varint(value) if isinstance(value, int) else varint(number << 3 | 2) + varint(len(value)) + value


def _fields(message: bytes) -> dict[int, bytes | int]:
    return dict(_each_field(message))


def _each_field(message: bytes) -> Iterator[tuple[int, bytes | int]]:
    at = 0

    def number() -> int:
        nonlocal at
        value = shift = 0
        while True:
            byte = message[at]
            at += 1
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value

    while at < len(message):
        tag = number()
        if tag & 7 == 0:
            yield tag >> 3, number()
        else:
            assert tag & 7 == 2, f"field {tag >> 3} is of an unknown kind"
            size = number()
            yield tag >> 3, message[at : at + size]
            at += size

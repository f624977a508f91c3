"""What TLS costs a node: `python -m measurements.tls [WHAT...]`, with WHAT of fetch, requests, handshake, idle, reload, flood; all without.

Figures are the node's CPU time (user and system) and its anonymous memory, so that other work on the machine changes little. One JSON line each.
"""

import pathlib
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time

from adapters.confluent import Confluent
from harness.certificates import Certificates
from harness.figures import cpu, report
from harness.node import Node, binary
from harness.secure import librdkafka
from harness.wire import Wire


def fetch(node: Node, certificates: Certificates) -> None:
    """CPU for a gigabyte, in fetches of 1 MiB."""
    count, size = 250_000, 4096
    Confluent(node.address).create_topic("fetch", 1)
    produced = subprocess.run(
        [binary(), "bench", "produce", "--bootstrap", node.address, "--topic", "fetch", "--partitions", "1"]
        + ["--records", str(count), "--record-bytes", str(size)],
        capture_output=True,
        text=True,
    )
    assert produced.returncode == 0, produced.stderr
    costs = {}
    for name, port, settings in (
        ("plaintext", node.port, {}),
        ("tls", node.tls_port, librdkafka(certificates, None)),
    ):
        command = ["kcat", "-b", f"localhost:{port}", "-t", "fetch", "-p", "0", "-C", "-o", "0", "-c", str(count), "-q", "-f", ""]
        for key, value in {"fetch.message.max.bytes": 1 << 20, "queued.max.messages.kbytes": 2_000_000, "queued.min.messages": 10_000_000, **settings}.items():
            command += ["-X", f"{key}={value}"]
        runs = []
        for _ in range(3):
            before = cpu(node)
            subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
            runs.append((cpu(node) - before) / (count * size / 1e9))
        costs[name] = min(runs)
    report("fetch of 1 GB, CPU seconds", **costs, added=costs["tls"] - costs["plaintext"], resident_mb=node.resident_bytes() / 1e6)


class Pipeline:
    """A connection on which many requests leave at once, with TLS each as a record of its own: what fast clients with many requests in flight do."""

    def __init__(self, port: int, context: ssl.SSLContext | None):
        self.socket = socket.create_connection(("localhost", port))
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context and context.wrap_bio(self.incoming, self.outgoing, server_hostname="localhost")
        while self.tls:
            try:
                self.tls.do_handshake()
                break
            except ssl.SSLWantReadError:
                self.socket.sendall(self.outgoing.read())
                self.incoming.write(self.socket.recv(1 << 16))
        self.socket.sendall(self.outgoing.read())

    def exchange(self, frames: list[bytes], size: int) -> None:
        """Sends the frames, and reads answers of so many bytes."""
        for frame in frames:
            (self.tls or self.outgoing).write(frame)
        self.socket.sendall(self.outgoing.read())
        while size > 0:
            data = self.socket.recv(1 << 16)
            assert data, "the connection ended"
            if not self.tls:
                size -= len(data)
                continue
            self.incoming.write(data)
            try:
                while True:
                    size -= len(self.tls.read(1 << 16))
            except ssl.SSLWantReadError:
                pass


def requests(node: Node, certificates: Certificates) -> None:
    """CPU of a small request among 64 in flight."""
    rounds, depth = 2000, 64
    frame = bytes.fromhex("0000000a0012000000000001ffff")  # ApiVersions v0
    with Wire("localhost", node.port) as wire:
        wire.raw(frame)
        size = 4 + int.from_bytes(wire.read_exactly(4), "big")
    costs = {}
    for name, port, context in (("plaintext", node.port, None), ("tls", node.tls_port, certificates.context())):
        pipeline = Pipeline(port, context)
        runs = []
        for _ in range(3):
            before = cpu(node)
            for _ in range(rounds):
                pipeline.exchange([frame] * depth, size * depth)
            runs.append((cpu(node) - before) / (rounds * depth) * 1e6)
        pipeline.socket.close()
        costs[name] = min(runs)
    report("small pipelined request, CPU microseconds", **costs, added=costs["tls"] - costs["plaintext"])


def handshake(node: Node, certificates: Certificates) -> None:
    """CPU of a new connection with a full handshake and one request."""
    count = 2000
    costs = {}
    for name, port, context in (
        ("plaintext", node.port, None),
        ("tls", node.tls_port, certificates.context()),
        ("tls_mutual", node.mutual_port, certificates.context("client")),
    ):
        before = cpu(node)
        for _ in range(count):
            with Wire("localhost", port, security=context) as wire:
                wire.call(18, 0, b"")
        costs[name] = (cpu(node) - before) / count * 1000
    report("new connection, CPU milliseconds", **costs, added=costs["tls"] - costs["plaintext"])


def idle(node: Node, certificates: Certificates) -> None:
    """Memory of 5,000 connections that have said one thing each."""
    context = certificates.context()
    before = node.resident_bytes()
    wires = []
    for _ in range(5000):
        wires.append(Wire("localhost", node.tls_port, security=context))
        wires[-1].call(18, 0, b"")
    time.sleep(2)
    report("5,000 idle TLS connections, MB", added=(node.resident_bytes() - before) / 1e6)
    for wire in wires:
        wire.close()


def reload(node: Node, certificates: Certificates) -> None:
    """1,000 connections in use while certificates change ten times."""
    context = certificates.context()
    wires = [Wire("localhost", node.tls_port, security=context) for _ in range(1000)]
    stopping, dropped, calls = threading.Event(), [], [0]

    def use(mine: list[Wire]) -> None:
        while not stopping.is_set():
            for wire in list(mine):
                try:
                    wire.call(18, 0, b"")
                    calls[0] += 1
                except (OSError, EOFError) as e:
                    dropped.append(e)
                    mine.remove(wire)

    threads = [threading.Thread(target=use, args=(wires[i::4],)) for i in range(4)]
    for thread in threads:
        thread.start()
    for _ in range(10):
        certificates.make("renew", "node-1")
        time.sleep(0.6)
    stopping.set()
    for thread in threads:
        thread.join()
    report("reload under 1,000 connections", changes=node.log.read_text().count(" reloaded: "), dropped=len(dropped), calls=calls[0])


def flood(node: Node, certificates: Certificates) -> None:
    """How long one request takes on an open connection, alone and while others do nothing but shake hands."""
    stopping = threading.Event()

    def shake() -> None:
        # A process of its own: OpenSSL's client makes handshakes as fast as it can.
        while not stopping.is_set():
            subprocess.run(
                ["openssl", "s_time", "-connect", f"localhost:{node.tls_port}", "-CAfile", certificates.ca, "-new", "-time", "2"],
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )

    def latencies(seconds: float) -> list[float]:
        taken = []
        end = time.monotonic() + seconds
        with Wire("localhost", node.tls_port, security=certificates.context()) as wire:
            while time.monotonic() < end:
                began = time.perf_counter()
                wire.call(18, 0, b"")
                taken.append((time.perf_counter() - began) * 1000)
                time.sleep(0.002)
        return sorted(taken)

    def percentiles(taken: list[float], name: str) -> dict[str, float]:
        return {f"{name}_p50": taken[len(taken) // 2], f"{name}_p99": taken[len(taken) * 99 // 100], f"{name}_max": taken[-1]}

    alone = latencies(4)
    threads = [threading.Thread(target=shake) for _ in range(4)]
    for thread in threads:
        thread.start()
    time.sleep(0.5)
    flooded = latencies(6)
    stopping.set()
    for thread in threads:
        thread.join()
    report("request during a flood of handshakes, ms", **percentiles(alone, "alone"), **percentiles(flooded, "flooded"))


if __name__ == "__main__":
    known = {f.__name__: f for f in (fetch, requests, handshake, idle, reload, flood)}
    chosen = sys.argv[1:] or list(known)
    directory = pathlib.Path(tempfile.mkdtemp(prefix="measure-tls-"))
    try:
        certificates = Certificates(directory / "certificates")
        for name in chosen:
            node = Node(directory / name, {"num.partitions": 1}, certificates)
            node.start()
            try:
                known[name](node, certificates)
            finally:
                node.stop()
    finally:
        shutil.rmtree(directory)

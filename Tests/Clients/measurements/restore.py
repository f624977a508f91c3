"""How long a restore of one partition with many small objects takes, if the store needs 30 ms for each request and rejects one in 500.

../../.build/clients-venv/bin/python -m measurements.restore [OBJECTS]
"""

import asyncio
import bisect
import hashlib
import os
import pathlib
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse

from confluent_kafka import Producer

from harness.node import Node, binary
from harness.ports import free_port
from harness.store import VARIABLES

LATENCY, FAILING_EVERY = 0.03, 500


class SlowStore:
    """The few S3 requests that a node needs, in memory. Real stores on loopback are too quick, and Moto uses too much CPU."""

    def __init__(self) -> None:
        self.objects: dict[str, bytes] = {}
        self.names: list[str] = []
        self.is_slow, self.requests, self.port = False, 0, free_port()
        loop = asyncio.new_event_loop()
        loop.run_until_complete(asyncio.start_server(self.serve, "127.0.0.1", self.port, backlog=256))
        threading.Thread(target=loop.run_forever, daemon=True).start()

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
                headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
                sent = await reader.readexactly(int(headers.get("content-length", 0)))
                if self.is_slow:
                    await asyncio.sleep(LATENCY)
                self.requests += 1
                is_rejected = self.is_slow and self.requests % FAILING_EVERY == 0
                method, target, _ = first.split()
                status, body = (503, b"<Error><Code>SlowDown</Code></Error>") if is_rejected else self.respond(method, target, headers, sent)
                head = f'HTTP/1.1 {status} -\r\ncontent-length: {len(body)}\r\netag: "{hashlib.md5(sent).hexdigest()}"\r\n\r\n'
                writer.write(head.encode() + body)
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    def respond(self, method: str, target: str, headers: dict[str, str], sent: bytes) -> tuple[int, bytes]:
        path, _, query = target.partition("?")
        name = path.removeprefix("/records").removeprefix("/")
        if not name:
            fields = dict(urllib.parse.parse_qsl(query))
            first = bisect.bisect_right(self.names, max(fields["prefix"], fields.get("continuation-token", "")))
            page = [key for key in self.names[first : first + 1000] if key.startswith(fields["prefix"]) and key in self.objects]
            keys = "".join(f"<Contents><Key>{key}</Key></Contents>" for key in page)
            more = first + 1000 < len(self.names) and self.names[first + 1000].startswith(fields["prefix"])
            token = f"<IsTruncated>true</IsTruncated><NextContinuationToken>{self.names[first + 999]}</NextContinuationToken>" if more else ""
            return 200, f"<ListBucketResult>{token}{keys}</ListBucketResult>".encode()
        if method == "PUT":
            if name not in self.objects:
                bisect.insort(self.names, name)
            elif "if-none-match" in headers:
                return 412, b"<Error><Code>PreconditionFailed</Code></Error>"
            self.objects[name] = sent
            return 200, b""
        if name not in self.objects:
            return 404, b"<Error><Code>NoSuchKey</Code></Error>"
        if method == "DELETE":
            del self.objects[name]
            self.names.remove(name)
            return 204, b""
        return (206, self.objects[name][int(headers["range"].removeprefix("bytes=")) :]) if "range" in headers else (200, self.objects[name])


def start(directory: pathlib.Path, store: SlowStore) -> Node:
    # One batch for each object, and no merging.
    limits = {"limits.archive.object-bytes-max": 100, "limits.archive.merge-objects-min": 1_000_000, "limits.archive.uploads-max": 16}
    node = Node(directory, {"archive": "s3://records/slow", "archive.endpoint": f"http://127.0.0.1:{store.port}", **limits})
    node.environment = VARIABLES
    node.start()
    return node


def run(node: Node, *words: str) -> None:
    subprocess.run([binary(), *words, "--bootstrap", node.address, "--timeout", "900"], env={**os.environ, **VARIABLES}, check=True)


def main(count: int) -> None:
    store = SlowStore()
    with tempfile.TemporaryDirectory() as directory:
        node = start(pathlib.Path(directory, "lost"), store)
        try:
            run(node, "topics", "create", "slow", "--partitions", "1", "--config", "remote.storage.enable=true")
            producer = Producer({"bootstrap.servers": node.address, "batch.num.messages": 1, "queue.buffering.max.messages": count})
            for number in range(count):
                producer.produce("slow", b"%08d" % number, partition=0)
            assert producer.flush(900) == 0
            del producer
            run(node, "archive", "flush")
            node.kill()
            node = start(pathlib.Path(directory, "new"), store)
            store.is_slow, store.requests, began = True, 0, time.monotonic()
            run(node, "archive", "restore", "--take-over", "--config", str(node.config))
            objects = sum(name.endswith(".log") for name in store.names)
            print(f"{objects} objects restored in {time.monotonic() - began:.1f} s, with {store.requests} requests")
        finally:
            node.kill()


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 50_000)

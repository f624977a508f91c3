"""What a link from SeaweedMQ costs the filer: the requests for idle groups, and the chunks that a restart reads again.

SeaweedMQ's broker listens on all addresses, so this gets a network of its own:

unshare --net sh -c 'ip link set lo up && ../../.build/clients-venv/bin/python -m measurements.import_costs'
"""

import argparse
import contextlib
import http.client
import http.server
import json
import pathlib
import tempfile
import threading
import time

import grpc

from adapters import Confluent
from harness.node import Node
from harness.queue import SeaweedQueue, field
from harness.waiting import DEADLINE, until

PARTITIONS = 12


class CountingFiler(http.server.ThreadingHTTPServer):
    """Passes GET requests on to the filer, and notes their paths."""

    request_queue_size = 256

    def __init__(self, queue: SeaweedQueue) -> None:
        super().__init__(("127.0.0.1", 0), Relay)
        self.filer = queue.filer
        self.paths: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Relay(http.server.BaseHTTPRequestHandler):
    server: CountingFiler
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def setup(self) -> None:
        super().setup()
        self.filer = http.client.HTTPConnection(self.server.filer, timeout=DEADLINE)

    def handle(self) -> None:
        # The node is killed.
        with contextlib.suppress(ConnectionResetError, BrokenPipeError):
            super().handle()

    def do_GET(self) -> None:
        self.server.paths.append(self.path)
        self.filer.request("GET", self.path, headers={name: self.headers[name] for name in ("accept", "range") if name in self.headers})
        response = self.filer.getresponse()
        body = response.read()
        self.send_response(response.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments: object) -> None:
        pass


def write_chunks(queue: SeaweedQueue, chunks: range) -> None:
    """Two records each, into partition 0. A timestamp that is more than the flush interval ahead makes the broker flush."""
    first = queue.assignments("kafka", "orders")[0]["partition"]
    partition = field(1, first["ringSize"]) + field(3, first["rangeStop"]) + field(4, int(first["unixTimeNs"]))
    start = field(1, field(1, field(1, b"kafka") + field(2, b"orders")) + field(2, partition))
    now = time.time_ns()
    records = [field(2, field(2, b"value") + field(3, now + number // 2 * 10**10 + number)) for number in range(2 * chunks.start, 2 * chunks.stop)]
    with grpc.insecure_channel(queue.broker, options=[("grpc.enable_http_proxy", 0)]) as channel:
        responses = list(channel.stream_stream("/messaging_pb.SeaweedMessaging/PublishMessage")(iter([start, *records]), timeout=600))
    assert len(responses) > len(records), responses[-1]


def write_groups(queue: SeaweedQueue, count: int) -> None:
    filer = http.client.HTTPConnection(queue.filer, timeout=DEADLINE)
    commit = json.dumps({"type": "offset", "value": 1, "committed_at": time.time_ns() // 10**6})
    for group in range(count):
        filer.request("PUT", f"/topics/kafka/.meta/consumer_offsets/group-{group}/orders/0/offset", commit)
        response = filer.getresponse()
        assert response.read() and response.status == 201


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--chunks", type=int, default=3100)
    parser.add_argument("--groups", type=int, default=100)
    parser.add_argument("--seconds", type=int, default=180, help="how long to count the requests for groups")
    options = parser.parse_args()
    queue = SeaweedQueue()
    filer = CountingFiler(queue)
    with tempfile.TemporaryDirectory() as directory:
        node = Node(pathlib.Path(directory), {"seaweedmq.broker": queue.broker, "seaweedmq.filer": f"127.0.0.1:{filer.server_port}"})
        try:
            queue.start()
            configure = f"mq.topic.configure -namespace kafka -topic orders -partitionCount {PARTITIONS}"
            until("the topic exists", lambda: queue.shell(configure) and queue.assignments("kafka", "orders"), pause=2)
            write_chunks(queue, range(options.chunks))
            node.start()
            node.martlet("mirror", "create", "weed", "--from", "seaweedmq://kafka", "--topics", "orders")
            Confluent(node.address).consume("orders", 0, 2 * options.chunks - 1, 1, timeout=300)
            node.kill()
            write_chunks(queue, range(options.chunks, options.chunks + 1))
            filer.paths.clear()
            node.start()
            Confluent(node.address).consume("orders", 0, 2 * options.chunks + 1, 1, timeout=300)
            print(f"a restart read {len({path for path in filer.paths if 'proxyChunkId' in path})} of {options.chunks} chunks", flush=True)
            write_groups(queue, options.groups)
            # A new group is watched more closely for ten times limits.links.group-quiet-ms.
            time.sleep(130)
            filer.paths.clear()
            time.sleep(options.seconds)
            print(f"with {options.groups} idle groups and {PARTITIONS} partitions: {len(filer.paths) / options.seconds:.1f} requests/s")
        finally:
            node.kill()
            queue.end()


if __name__ == "__main__":
    main()

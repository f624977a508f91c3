"""SeaweedMQ's own Kafka gateway."""

import http.server
import socket
import subprocess
import threading

from harness.queue import SeaweedQueue
from harness.store import weed
from harness.waiting import until


class _EmptyRegistry(http.server.BaseHTTPRequestHandler):
    """The gateway creates no topics without a schema registry."""

    def do_GET(self) -> None:
        self.send_response(200 if self.path == "/subjects" else 404)
        self.send_header("Content-Length", "2")
        self.end_headers()
        self.wfile.write(b"[]")

    def log_message(self, *arguments: object) -> None:
        pass


class QueueGateway:
    """It always advertises port 9093, so use it only in a network of its own (`run_isolated`). The queue stops its process."""

    address = "127.0.0.1:9093"

    def __init__(self, queue: SeaweedQueue, registry_url: str | None = None) -> None:
        self.queue = queue
        self.registry = http.server.ThreadingHTTPServer(("127.0.0.1", 0), _EmptyRegistry)
        self.registry_url = registry_url or f"http://127.0.0.1:{self.registry.server_port}"
        threading.Thread(target=self.registry.serve_forever, daemon=True).start()

    def start(self) -> None:
        """Replaces a running gateway, which never publishes again once its broker has restarted."""
        self._launch()
        until("the gateway listens", self._listens, pause=0.2)

    def _launch(self) -> None:
        self.queue.kill("kafka")
        flags = ["-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-port=9093", f"-master={self.queue.master}"]
        command = [weed(), "mq.kafka.gateway", *flags, f"-schema-registry-url={self.registry_url}"]
        with (self.queue.directory / "kafka.log").open("ab") as log:
            self.queue.processes["kafka"] = subprocess.Popen(command, cwd=self.queue.directory, stdout=log, stderr=log)

    def _listens(self) -> bool:
        # It exits if the broker has not registered with the master yet.
        if self.queue.processes["kafka"].poll() is not None:
            self._launch()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", 9093)) == 0

    def end(self) -> None:
        self.registry.shutdown()
        self.registry.server_close()

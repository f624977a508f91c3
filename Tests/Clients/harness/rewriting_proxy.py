"""A proxy in front of one node that can replace responses, and that notices a client that closes only its sending side."""

import contextlib
import pathlib
import socket
import struct
import threading
import time
from collections.abc import Callable
from typing import Any

from harness.proxy import Frames
from harness.wire import Reader
from replay.codec import Codec
from replay.connection import decode_response
from replay.definitions import messages
from replay.primitives import with_length

APIS = {
    2: "ListOffsets",
    8: "OffsetCommit",
    9: "OffsetFetch",
    15: "DescribeGroups",
    42: "DeleteGroups",
    47: "OffsetDelete",
    65: "DescribeTransactions",
    69: "ConsumerGroupDescribe",
}
"""Those whose responses can be replaced. They are the ones that a node forwards for an admin client."""

CLOSE_SECONDS = 2
"""Java shuts a socket down when it closes it, and releases it only with its next poll."""


def is_held_by_a_process(port: int, remote_port: int) -> bool:
    """A socket that has been closed, and not just shut down, has no inode."""
    rows = [line.split() for name in ("tcp", "tcp6") if (path := pathlib.Path("/proc/net", name)).exists() for line in path.read_text().splitlines()]
    return any(row[1].endswith(f":{port:04X}") and row[2].endswith(f":{remote_port:04X}") and row[9] != "0" for row in rows)


class RewritingProxy:
    def __init__(self, port: int, to: int) -> None:
        self.port, self.to = port, to
        self.rewrite: Callable[[str, int, dict[str, Any]], None] = lambda api, version, response: None
        """May change a response of one of APIS in place."""
        self.client_ids: set[str | None] = set()
        self.accepted_count = 0
        self.half_closes: list[bool] = []
        """For each connection that has ended: whether its client could still have read a response."""
        self.listener = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):  # The proxy is closed.
            while True:
                client, (_, port) = self.listener.accept()
                self.accepted_count += 1
                threading.Thread(target=self._pass_requests, args=(client, port), daemon=True).start()

    def _pass_requests(self, client: socket.socket, port: int) -> None:
        requests: dict[int, tuple[int, int]] = {}
        frames = Frames()
        with client, socket.create_connection(("127.0.0.1", self.to)) as node:
            threading.Thread(target=self._pass_responses, args=(node, client, requests), daemon=True).start()
            with contextlib.suppress(ConnectionError):
                while data := client.recv(1 << 16):
                    for header in map(Reader, frames.feed(data)):
                        key, version, correlation = header.i16(), header.i16(), header.i32()
                        requests[correlation] = (key, version)
                        self.client_ids.add(header.string())
                    node.sendall(data)
            # The end is not passed on yet, so a client that awaits a response or the node's end keeps its socket.
            deadline = time.monotonic() + CLOSE_SECONDS
            while (is_held := is_held_by_a_process(port, self.port)) and time.monotonic() < deadline:
                time.sleep(0.05)
            self.half_closes.append(is_held)
            with contextlib.suppress(OSError):  # The node has closed first.
                node.shutdown(socket.SHUT_RDWR)

    def _pass_responses(self, node: socket.socket, client: socket.socket, requests: dict[int, tuple[int, int]]) -> None:
        frames = Frames()
        with contextlib.suppress(OSError):  # The client has closed.
            while data := node.recv(1 << 16):
                for frame in frames.feed(data):
                    key, version = requests.pop(struct.unpack(">i", frame[:4])[0])
                    client.sendall(with_length(self._rewritten(APIS[key], version, frame) if key in APIS else frame))
            client.shutdown(socket.SHUT_WR)

    def _rewritten(self, api: str, version: int, frame: bytes) -> bytes:
        response, codec = decode_response(api, version, frame[4:]), Codec(messages()[f"{api}Response"], version)
        self.rewrite(api, version, response)
        return frame[:4] + (b"\0" if codec.is_flexible else b"") + codec.encode(response)

"""A slow network between consumers and a node. librdkafka empties its sockets at once, however slowly the application polls."""

import contextlib
import socket
import threading
import time

from harness.ports import free_port

BYTES_PER_SECOND = 4_000_000
PIECE_BYTES = 64 << 10
"""Also what a connection receives before a stall applies to it: enough for handshakes and metadata, and less than a batch."""


class SlowLink:
    """A TCP proxy on loopback that leaves the node's responses in the kernel's socket buffers for as long as it can."""

    def __init__(self, flowing: threading.Event) -> None:
        """While `flowing` is not set, connections stall in their first large response."""
        self.flowing, self.port, self.node_port = flowing, free_port(), free_port()
        self.stalled: set[socket.socket] = set()
        self.listener = socket.create_server(("127.0.0.1", self.port))
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):  # The link was closed.
            while True:
                threading.Thread(target=self._serve, args=[self.listener.accept()[0]], daemon=True).start()

    def _serve(self, client: socket.socket) -> None:
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.node_port)) as node:
            for end in (client, node):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            requests = threading.Thread(target=self._carry, args=[client, node], daemon=True)
            requests.start()
            self._carry(node, client)
            requests.join()

    def _carry(self, source: socket.socket, target: socket.socket) -> None:
        carried = 0
        with contextlib.suppress(OSError):
            while piece := source.recv(PIECE_BYTES):
                target.sendall(piece)
                carried += len(piece)
                if carried > PIECE_BYTES and not self.flowing.is_set():
                    self.stalled.add(source)
                    self.flowing.wait()
                    self.stalled.remove(source)
                time.sleep(len(piece) / BYTES_PER_SECOND)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

"""A proxy that hides its clients' software name, because it knows only the versions of ApiVersions that have none."""

import contextlib
import socket
import struct
import threading
from collections.abc import Callable, Iterator

API_VERSIONS, UNSUPPORTED_VERSION = 18, 35


def frames(connection: socket.socket) -> Iterator[bytes]:
    with connection.makefile("rb") as stream:
        while len(length := stream.read(4)) == 4:
            yield length + stream.read(int.from_bytes(length, "big"))


class NameHidingProxy:
    """Has a port for each node, and puts those ports into the responses."""

    def __init__(self, host: str, ports: list[int]) -> None:
        self.host = host
        self.listeners = {port: socket.create_server((host, 0)) for port in ports}
        self.ports = {port: listener.getsockname()[1] for port, listener in self.listeners.items()}
        self.address = ",".join(f"{host}:{port}" for port in self.ports.values())
        self.hidden_names = 0
        for port in ports:
            threading.Thread(target=self.accept, args=(port,), daemon=True).start()

    def close(self) -> None:
        for listener in self.listeners.values():
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def accept(self, port: int) -> None:
        with contextlib.suppress(OSError):  # The proxy has closed.
            while True:
                threading.Thread(target=self.serve, args=(self.listeners[port].accept()[0], port), daemon=True).start()

    def serve(self, client: socket.socket, port: int) -> None:
        with contextlib.suppress(ConnectionRefusedError, ConnectionResetError), client, socket.create_connection((self.host, port)) as node:

            def carry(direction: Callable[[socket.socket, socket.socket], None]) -> None:
                """When either side ends, both do."""
                with contextlib.suppress(OSError):
                    direction(client, node)
                for end in (client, node):
                    with contextlib.suppress(OSError):
                        end.shutdown(socket.SHUT_RDWR)

            for end in (client, node):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            responses = threading.Thread(target=carry, args=(self.pass_responses,), daemon=True)
            responses.start()
            carry(self.pass_requests)
            responses.join()

    def pass_requests(self, client: socket.socket, node: socket.socket) -> None:
        for frame in frames(client):
            key, version, correlation = struct.unpack_from(">hhi", frame, 4)
            if key == API_VERSIONS and version >= 3:
                self.hidden_names += 1
                client.sendall(struct.pack(">iihihhh", 16, correlation, UNSUPPORTED_VERSION, 1, API_VERSIONS, 0, 2))
            else:
                node.sendall(frame)

    def pass_responses(self, client: socket.socket, node: socket.socket) -> None:
        host = self.host.encode()
        for frame in frames(node):
            for port, own in self.ports.items():
                frame = frame.replace(host + struct.pack(">i", port), host + struct.pack(">i", own))
            client.sendall(frame)

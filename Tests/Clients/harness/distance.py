"""A TCP relay on loopback that delays every byte, so that nodes on one machine behave as if they were far apart."""

import queue
import socket
import threading
import time


class DelayingRelay:
    """Passes connections from `port` on to `target`. Each direction takes `delay` seconds, and has no limit on its bandwidth."""

    def __init__(self, port: int, target: int, delay: float):
        self.target, self.delay = target, delay
        self.listener = socket.create_server(("127.0.0.1", port))
        threading.Thread(target=self._accept, daemon=True).start()

    def end(self) -> None:
        """Stops listening. The relayed connections end when their nodes do."""
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self) -> None:
        while True:
            try:
                near, _ = self.listener.accept()
            except OSError:  # The relay has ended.
                return
            try:
                far = socket.create_connection(("127.0.0.1", self.target))
            except ConnectionRefusedError:  # The node does not listen yet. Its peer dials again.
                near.close()
                continue
            for source, sink in ((near, far), (far, near)):
                sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                travelling: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()
                threading.Thread(target=self._read, args=(source, travelling), daemon=True).start()
                threading.Thread(target=self._deliver, args=(travelling, sink), daemon=True).start()

    def _read(self, source: socket.socket, travelling: queue.SimpleQueue[tuple[float, bytes]]) -> None:
        while True:
            try:
                data = source.recv(1 << 20)
            except OSError:  # A reset ends the connection, as a close does.
                data = b""
            travelling.put((time.monotonic() + self.delay, data))
            if not data:
                return

    @staticmethod
    def _deliver(travelling: queue.SimpleQueue[tuple[float, bytes]], sink: socket.socket) -> None:
        try:
            while True:
                due, data = travelling.get()
                if (wait := due - time.monotonic()) > 0:
                    time.sleep(wait)
                if not data:
                    return sink.shutdown(socket.SHUT_WR)
                sink.sendall(data)
        except OSError:  # The receiving node has ended.
            return

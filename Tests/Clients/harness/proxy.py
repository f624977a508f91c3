"""A TCP proxy that writes down when each request passed and when its answer did. It can also drop connections."""

import asyncio
import contextlib
import dataclasses
import struct
import threading
import time

from harness.wire import Reader

API_VERSIONS, HEARTBEAT = 18, 12


@dataclasses.dataclass
class Exchange:
    """One request on one connection; times by the wall clock, as members tell theirs, `answered` None while there is no answer."""

    connection: int
    key: int
    version: int
    client_id: str
    sent: float
    answered: float | None = None
    group: str | None = None  # a heartbeat's
    tail: bytes = b""
    """The last bytes of the request."""


class Frames:
    """Cuts a stream of bytes into Kafka's frames."""

    def __init__(self):
        self.data = bytearray()

    def feed(self, data: bytes):
        self.data += data
        while len(self.data) >= 4:
            size = struct.unpack(">i", self.data[:4])[0]
            if len(self.data) < 4 + size:
                return
            yield bytes(self.data[4 : 4 + size])
            del self.data[: 4 + size]


class Proxy:
    """Listens on a port of loopback and passes everything on to another."""

    def __init__(self, port: int, to: int):
        self.port, self.to = port, to
        self.exchanges: list[Exchange] = []
        self.software: set[tuple[str, str, str]] = set()
        """(client id, software name, software version) of every ApiVersions that tells them."""
        self.connections = 0
        self.is_down = False
        """While set, new connections are closed at once."""
        self.responses_to_lose: set[int] = set()
        """API keys. The next response of each closes its connection instead of reaching the client."""
        self.open: dict[int, asyncio.StreamWriter] = {}
        """The clients' side of the connections that stand, by number."""
        self.loop = asyncio.new_event_loop()
        self.ready = threading.Event()
        self.thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> "Proxy":
        self.thread.start()
        assert self.ready.wait(10)
        return self

    def __exit__(self, *_) -> None:
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join(10)

    def drop(self, numbers: set[int]) -> None:
        """Closes these connections on both sides, as a proxy does that finds them idle. New ones may come at once."""

        def close() -> None:
            for number in sorted(numbers & set(self.open)):
                self.open[number].close()

        self.loop.call_soon_threadsafe(close)

    def standing(self, client_id: str, group: str | None = None) -> set[int]:
        """The connections of this client that stand; with a group, those that have brought heartbeats of it."""
        mine = [x for x in list(self.exchanges) if x.client_id == client_id and (group is None or x.group == group)]
        return {x.connection for x in mine if x.connection in self.open}

    def _run(self) -> None:
        asyncio.set_event_loop(self.loop)
        self.loop.run_until_complete(asyncio.start_server(self._serve, "127.0.0.1", self.port))
        self.ready.set()
        self.loop.run_forever()
        for task in asyncio.all_tasks(self.loop):
            task.cancel()
        self.loop.run_until_complete(asyncio.sleep(0.05))
        self.loop.close()

    async def _serve(self, reader, writer) -> None:
        if self.is_down:
            writer.close()
            return
        self.connections += 1
        number, waiting = self.connections, {}
        try:
            up_reader, up_writer = await asyncio.open_connection("127.0.0.1", self.to)
        except OSError:
            writer.close()
            return

        self.open[number] = writer

        def request(frame: bytes) -> None:
            r = Reader(frame)
            key, version, correlation = r.i16(), r.i16(), r.i32()
            client_id = r.string() or ""
            made = Exchange(number, key, version, client_id, time.time(), tail=frame[-16:])
            waiting[correlation] = made
            self.exchanges.append(made)
            if key == HEARTBEAT:
                made.group = (r.take(1), r.take(r.take(1)[0] - 1).decode())[1] if version >= 4 else r.string()
            if key == API_VERSIONS and version >= 3:
                r.take(1)  # no tagged fields in the header
                name = r.take(r.take(1)[0] - 1).decode()
                self.software.add((client_id, name, r.take(r.take(1)[0] - 1).decode()))

        def answer(frame: bytes) -> None:
            made = waiting.pop(struct.unpack(">i", frame[:4])[0], None)
            if made:
                made.answered = time.time()
            if made and made.key in self.responses_to_lose:
                self.responses_to_lose.remove(made.key)
                raise ConnectionResetError

        async def pump(source, sink, seen):
            frames = Frames()
            try:
                while data := await source.read(1 << 16):
                    for frame in frames.feed(data):
                        seen(frame)
                    sink.write(data)
                    await sink.drain()
            except (OSError, asyncio.CancelledError):
                pass
            finally:
                sink.close()

        with contextlib.suppress(asyncio.CancelledError):  # the proxy ends
            await asyncio.gather(pump(reader, up_writer, request), pump(up_reader, writer, answer))
        del self.open[number]

    def heartbeats(self, group: str) -> list["Heartbeat"]:
        """The heartbeats of this group's members, with what else went over their connections meanwhile."""
        of_connection: dict[int, list[Exchange]] = {}
        for x in list(self.exchanges):
            of_connection.setdefault(x.connection, []).append(x)
        found = []
        for x in list(self.exchanges):
            if x.group == group and x.answered:
                others = [o for o in of_connection[x.connection] if o is not x]
                before = [o for o in others if o.sent <= x.sent and (o.answered or x.answered) >= x.sent]
                found.append(Heartbeat(x, not before, [o for o in others if x.sent < o.sent < x.answered]))
        return found


@dataclasses.dataclass
class Heartbeat:
    """A heartbeat that was answered. `alone`: it had not to wait for the answer to a request before it (answers leave in order)."""

    exchange: Exchange
    alone: bool
    behind: list[Exchange]
    """The requests that came while it was open."""

"""A connection that sends recorded requests, and returns responses in the form of the recordings."""

import enum
import socket
import struct
import time
from typing import Any

from harness.waiting import DEADLINE
from replay.batch_reading import describe_records
from replay.batch_writing import encode_records
from replay.codec import Codec
from replay.definitions import messages
from replay.primitives import Reader, with_length
from replay.sasl import SaslClient

RESPONSE_SECONDS = 15
"""How long the recording's client waited, before it recorded a timeout."""


class Arrival(enum.Enum):
    """How a wait for a response ended."""

    RESPONSE = "a response"
    TIMEOUT = "no response"
    CLOSED = "a closed connection"


WITHOUT_RESPONSE = {Arrival.TIMEOUT: {"timeout": True}, Arrival.CLOSED: {"closed": True}}


def decode_response(api: str, version: int, data: bytes) -> dict[str, Any]:
    """`data` is what follows the correlation id."""
    codec, reader = Codec(messages()[f"{api}Response"], version), Reader(data)
    if codec.is_flexible and api != "ApiVersions":
        reader.unsigned_varint()  # the number of the header's tagged fields, of which Kafka has none
    response = codec.decode(reader)
    if reader.remaining:
        response["trailing_bytes"] = reader.remaining
    if api in ("Fetch", "ShareFetch"):
        describe_records(response)
    return response


class Connection:
    def __init__(self, address: str, client_id: str) -> None:
        host, _, port = address.rpartition(":")
        self.socket = socket.create_connection((host, int(port)), DEADLINE)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.client_id = client_id.encode()
        self.correlation_id = 0
        self.received = b""
        self.is_closed = False
        self.sasl = SaslClient()

    def close(self) -> None:
        self.socket.close()
        self.is_closed = True

    def send_bytes(self, data: bytes) -> None:
        self.socket.settimeout(DEADLINE)
        try:
            self.socket.sendall(data)
        except (BrokenPipeError, ConnectionResetError):
            self.close()

    def send_body(self, api_key: int, version: int, body: bytes, *, is_flexible: bool) -> None:
        self.correlation_id += 1
        header = struct.pack(">hhih", api_key, version, self.correlation_id, len(self.client_id)) + self.client_id
        self.send_bytes(with_length(header + (b"\0" if is_flexible else b"") + body))

    def send(self, api: str, version: int, request: dict[str, Any]) -> None:
        if "AuthBytes" in request:
            request = {**request, "AuthBytes": self.sasl.encode(request["AuthBytes"]).hex()}
        codec = Codec(messages()[f"{api}Request"], version)
        self.send_body(codec.message.api_key, version, codec.encode(encode_records(request)), is_flexible=codec.is_flexible)

    def frame_end(self) -> int:
        return 4 + int.from_bytes(self.received[:4], "big")

    def wait(self, seconds: float) -> Arrival:
        """Waits for a whole frame, and leaves it in the buffer."""
        deadline = time.monotonic() + seconds
        while len(self.received) < self.frame_end():
            if self.is_closed:
                return Arrival.CLOSED
            self.socket.settimeout(max(deadline - time.monotonic(), 0.001))
            try:
                data = self.socket.recv(1 << 20)
            except TimeoutError:
                return Arrival.TIMEOUT
            except ConnectionResetError:
                data = b""
            if not data:
                self.close()
            self.received += data
        return Arrival.RESPONSE

    def take_frame(self) -> bytes:
        end = self.frame_end()
        frame = self.received[4:end]
        self.received = self.received[end:]
        return frame

    def receive(self, api: str, version: int, seconds: float = RESPONSE_SECONDS) -> dict[str, Any]:
        if (arrival := self.wait(seconds)) is not Arrival.RESPONSE:
            return WITHOUT_RESPONSE[arrival]
        data = self.take_frame()[4:]
        try:
            response = decode_response(api, version, data)
        except ValueError:
            return {"undecodable": data.hex()}
        if "AuthBytes" in response:
            response["AuthBytes"] = self.sasl.describe(bytes.fromhex(response["AuthBytes"]))
        return response

    def call(self, api: str, version: int, request: dict[str, Any]) -> dict[str, Any]:
        self.send(api, version, request)
        return self.receive(api, version)

    def exchange_token(self, token: str | dict[str, Any]) -> dict[str, Any]:
        """After SaslHandshake v0, tokens travel in frames without headers."""
        self.send_bytes(with_length(self.sasl.encode(token)))
        if (arrival := self.wait(RESPONSE_SECONDS)) is not Arrival.RESPONSE:
            return WITHOUT_RESPONSE[arrival]
        return {"token": self.sasl.describe(self.take_frame())}

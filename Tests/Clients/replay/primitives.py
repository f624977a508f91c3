"""The numbers of the Kafka protocol, as messages and record batches encode them."""

import struct
from typing import Any


class Reader:
    """Raises ValueError when the bytes end early."""

    def __init__(self, data: bytes) -> None:
        self.data, self.position = data, 0

    @property
    def remaining(self) -> int:
        return len(self.data) - self.position

    def take(self, count: int) -> bytes:
        if not 0 <= count <= self.remaining:
            raise ValueError(f"expected {count} bytes, but {self.remaining} remain")
        self.position += count
        return self.data[self.position - count : self.position]

    def unpack(self, layout: str) -> tuple[Any, ...]:
        return struct.unpack(layout, self.take(struct.calcsize(layout)))

    def unsigned_varint(self) -> int:
        number = shift = 0
        while True:
            [byte] = self.take(1)
            number |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return number

    def varint(self) -> int:
        zigzag = self.unsigned_varint()
        return (zigzag >> 1) ^ -(zigzag & 1)


def unsigned_varint(number: int) -> bytes:
    encoded = bytearray()
    while number >= 0x80:
        encoded.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes([*encoded, number])


def varint(number: int) -> bytes:
    return unsigned_varint((number << 1) ^ (number >> 63))


def with_length(data: bytes | None) -> bytes:
    """The bytes after their length as an int32."""
    return struct.pack(">i", -1) if data is None else struct.pack(">i", len(data)) + data

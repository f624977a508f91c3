"""Converts between the bytes of a message and its value in the recordings: JSON, with bytes, records and UUIDs in hexadecimal."""

import struct
from typing import Any

from replay.definitions import Field, Message
from replay.primitives import Reader, unsigned_varint

INTEGERS = {"int8": ">b", "int16": ">h", "uint16": ">H", "error": ">h", "int32": ">i", "uint32": ">I", "int64": ">q"}
FIXED_SIZE = {**INTEGERS, "float64": ">d", "bool": ">?"}
CLASSIC_LENGTHS = {"string": ">h", "bytes": ">i", "records": ">i", "array": ">i"}
UUID_BYTES = 16


def default_value(field: Field) -> Any:
    if field.default == "null":
        return None
    if field.is_array:
        return []
    if field.members:
        return {}
    if field.type in INTEGERS:
        return int(field.default or "0", 0)
    if field.type == "float64":
        return float(field.default or 0)
    if field.type == "bool":
        return field.default == "true"
    return "00" * UUID_BYTES if field.type == "uuid" else field.default or ""


class Codec:
    """For one version of one message. A field that a value omits has its default."""

    def __init__(self, message: Message, version: int) -> None:
        self.message, self.version = message, version
        self.is_flexible = version in message.flexible

    def present(self, fields: list[Field]) -> list[Field]:
        return [field for field in fields if self.version in field.versions]

    def is_nullable_struct(self, field: Field) -> bool:
        return not field.is_array and self.version in field.nullable

    def encode(self, value: dict[str, Any]) -> bytes:
        return self.encode_struct(self.message.fields, value)

    def encode_struct(self, fields: list[Field], value: dict[str, Any]) -> bytes:
        parts, tagged = [], {}
        for field in self.present(fields):
            encoded = self.encode_field(field, value.get(field.name, default_value(field)))
            if field.tag is None:
                parts.append(encoded)
            elif encoded != self.encode_field(field, default_value(field)):
                tagged[field.tag] = encoded
        if self.is_flexible:
            parts.append(unsigned_varint(len(tagged)))
            parts += [unsigned_varint(tag) + unsigned_varint(len(encoded)) + encoded for tag, encoded in sorted(tagged.items())]
        return b"".join(parts)

    def encode_length(self, field: Field, kind: str, length: int) -> bytes:
        return unsigned_varint(length + 1) if self.is_flexible and not field.is_classic else struct.pack(CLASSIC_LENGTHS[kind], length)

    def encode_field(self, field: Field, value: Any) -> bytes:
        if not field.is_array:
            return self.encode_element(field, value)
        if value is None:
            return self.encode_length(field, "array", -1)
        return self.encode_length(field, "array", len(value)) + b"".join(self.encode_element(field, element) for element in value)

    def encode_element(self, field: Field, value: Any) -> bytes:
        if field.members and self.is_nullable_struct(field):
            return b"\xff" if value is None else b"\x01" + self.encode_struct(field.members, value)
        if field.members:
            return self.encode_struct(field.members, value)
        if field.type in FIXED_SIZE:
            return struct.pack(FIXED_SIZE[field.type], value)
        if field.type == "uuid":
            return bytes.fromhex(value)
        if value is None:
            return self.encode_length(field, field.type, -1)
        data = value.encode() if field.type == "string" else bytes.fromhex(value)
        return self.encode_length(field, field.type, len(data)) + data

    def decode(self, reader: Reader) -> dict[str, Any]:
        """Tagged fields that were not sent are absent from the result."""
        return self.decode_struct(self.message.fields, reader)

    def decode_struct(self, fields: list[Field], reader: Reader) -> dict[str, Any]:
        present = self.present(fields)
        value = {field.name: self.decode_field(field, reader) for field in present if field.tag is None}
        by_tag = {field.tag: field for field in present}
        for _ in range(reader.unsigned_varint() if self.is_flexible else 0):
            tag = reader.unsigned_varint()
            data = reader.take(reader.unsigned_varint())
            if tag in by_tag:
                value[by_tag[tag].name] = self.decode_field(by_tag[tag], Reader(data))
            else:
                value[f"unknown_tag_{tag}"] = data.hex()
        return value

    def decode_length(self, field: Field, kind: str, reader: Reader) -> int:
        return reader.unsigned_varint() - 1 if self.is_flexible and not field.is_classic else reader.unpack(CLASSIC_LENGTHS[kind])[0]

    def decode_field(self, field: Field, reader: Reader) -> Any:
        if not field.is_array:
            return self.decode_element(field, reader)
        count = self.decode_length(field, "array", reader)
        return None if count < 0 else [self.decode_element(field, reader) for _ in range(count)]

    def decode_element(self, field: Field, reader: Reader) -> Any:
        if field.members:
            is_null = self.is_nullable_struct(field) and reader.unpack(">b")[0] < 0
            return None if is_null else self.decode_struct(field.members, reader)
        if field.type in FIXED_SIZE:
            return reader.unpack(FIXED_SIZE[field.type])[0]
        if field.type == "uuid":
            return reader.take(UUID_BYTES).hex()
        length = self.decode_length(field, field.type, reader)
        if length < 0:
            return None
        data = reader.take(length)
        return data.decode() if field.type == "string" else data.hex()

"""Builds the record batches that a recorded request describes. Omitted fields get correct values, and others may corrupt the batch on purpose."""

import gzip
import struct
import zlib
from typing import Any

import crc32c

from replay.primitives import unsigned_varint, varint, with_length

BASE_TIMESTAMP = 1_700_000_000_000
CODEC_MASK = 7
GZIP, SNAPPY, LZ4, ZSTD = 1, 2, 3, 4


def compress(codec: int, data: bytes) -> bytes:
    """Except with gzip, the frame holds the data as one literal. Responses contain these exact bytes, and a library's would depend on its version."""
    size = len(data)
    if codec == GZIP:
        return gzip.compress(data, mtime=0)
    if codec == SNAPPY:
        literal = bytes([(size - 1) << 2]) if size <= 60 else struct.pack("<BH", 0xF4, size - 1)
        return unsigned_varint(size) + literal + data
    if codec == LZ4:
        return bytes.fromhex("04224d18 604082") + struct.pack("<I", size | 1 << 31) + data + bytes(4)
    if codec == ZSTD:
        frame_header = bytes([0x20, size]) if size < 256 else struct.pack("<BH", 0x60, size - 256)
        return bytes.fromhex("28b52ffd") + frame_header + (size << 3 | 1).to_bytes(3, "little") + data
    return data


def content(record: dict[str, Any], name: str) -> bytes | None:
    """The record's `key` or `value`."""
    if f"{name}Hex" in record:
        return bytes.fromhex(record[f"{name}Hex"])
    text = record.get(name)
    if isinstance(text, dict):
        text = text["char"] * text["repeat"]
    return latin1(text)


def latin1(text: str | None) -> bytes | None:
    return None if text is None else text.encode("latin-1")


def with_varint_length(data: bytes | None) -> bytes:
    return varint(-1) if data is None else varint(len(data)) + data


def encode_record(record: dict[str, Any], index: int) -> bytes:
    headers = record.get("headers", [])
    parts = [b"\0", varint(record.get("timestampDelta", 0)), varint(record.get("offsetDelta", index))]
    parts += [with_varint_length(content(record, "key")), with_varint_length(content(record, "value")), varint(len(headers))]
    parts += [with_varint_length(name.encode()) + with_varint_length(latin1(value)) for name, value in headers]
    return with_varint_length(b"".join(parts))


def encode_message_set(batch: dict[str, Any]) -> bytes:
    """Message formats v0 and v1."""
    magic, records, attributes = batch["magic"], batch["records"], batch.get("attributes", 0)

    def message(offset: int, own_attributes: int, timestamp_delta: int, key: bytes | None, value: bytes | None) -> bytes:
        timestamp = struct.pack(">q", batch.get("baseTimestamp", BASE_TIMESTAMP) + timestamp_delta) if magic else b""
        body = bytes([magic, own_attributes]) + timestamp + with_length(key) + with_length(value)
        return struct.pack(">q", offset) + with_length(struct.pack(">I", batch.get("crc", zlib.crc32(body))) + body)

    messages = b"".join(
        message(record.get("offsetDelta", index), 0, record.get("timestampDelta", 0), content(record, "key"), content(record, "value"))
        for index, record in enumerate(records)
    )
    codec = attributes & CODEC_MASK
    return message(len(records) - 1, attributes, 0, None, compress(codec, messages)) if codec else messages


def encode_batch(batch: dict[str, Any]) -> bytes:
    if "hex" in batch:
        return bytes.fromhex(batch["hex"])
    if batch.get("magic", 2) < 2:
        return encode_message_set(batch)
    records, attributes, timestamp = batch["records"], batch.get("attributes", 0), batch.get("baseTimestamp", BASE_TIMESTAMP)
    if "payloadHex" in batch:
        payload = bytes.fromhex(batch["payloadHex"])
    else:
        payload = compress(attributes & CODEC_MASK, b"".join(encode_record(record, index) for index, record in enumerate(records)))
    header = struct.pack(
        ">hiqqqhii",
        attributes,
        batch.get("lastOffsetDelta", len(records) - 1),
        timestamp,
        batch.get("maxTimestamp", timestamp + max([0, *(record.get("timestampDelta", 0) for record in records)])),
        batch.get("producerId", -1),
        batch.get("producerEpoch", -1),
        batch.get("baseSequence", -1),
        batch.get("count", len(records)),
    )
    checksum = crc32c.crc32c(header + payload)
    if batch.get("crc") == "wrong":
        checksum ^= 1
    body = struct.pack(">iBI", batch.get("partitionLeaderEpoch", -1), batch.get("magicByte", 2), checksum) + header + payload
    whole = struct.pack(">qi", batch.get("baseOffset", 0), len(body) + batch.get("lengthDelta", 0)) + body
    return whole[: len(whole) - batch.get("cut", 0)]


def encode_records(request: Any) -> Any:
    """The request with each list of batches replaced by its bytes in hexadecimal."""
    if isinstance(request, list):
        return [encode_records(element) for element in request]
    if not isinstance(request, dict):
        return request
    if isinstance(request.get("Records"), list):
        return {**request, "Records": b"".join(map(encode_batch, request["Records"])).hex()}
    return {name: encode_records(value) for name, value in request.items()}

"""Describes fetched record batches as the recorded responses do."""

import gzip
from typing import Any

import crc32c

from replay.batch_writing import CODEC_MASK, GZIP
from replay.primitives import Reader

HEADER_FIELDS = ("attributes", "lastOffsetDelta", "baseTimestamp", "maxTimestamp", "producerId", "producerEpoch", "baseSequence", "count")
CONTROL_BATCH = 32
BYTES_THROUGH_LENGTH, BYTES_THROUGH_MAGIC = 12, 17
VALUE_BYTES_MAX = 60
"""Of a longer value, the recordings have only the length."""


def read_bytes(reader: Reader) -> bytes | None:
    length = reader.varint()
    return None if length < 0 else reader.take(length)


def read_text(reader: Reader) -> str | None:
    data = read_bytes(reader)
    return None if data is None else data.decode("latin-1")


def describe_record(reader: Reader, *, is_control: bool) -> dict[str, Any]:
    reader.varint()  # length
    reader.take(1)  # attributes
    record: dict[str, Any] = {"timestampDelta": reader.varint(), "offsetDelta": reader.varint()}
    if is_control:
        record["keyHex"] = reader.take(reader.varint()).hex()
        record["valueHex"] = reader.take(reader.varint()).hex()
    else:
        record["key"] = read_text(reader)
        value = read_text(reader)
        record["value"] = f"{len(value)} bytes" if value and len(value) > VALUE_BYTES_MAX else value
    if headers := [[reader.take(reader.varint()).decode(), read_text(reader)] for _ in range(reader.varint())]:
        record["headers"] = headers
    return record


def describe_batch(base_offset: int, body: bytes) -> dict[str, Any]:
    """`body` is what follows the batch's length."""
    reader = Reader(body)
    leader_epoch, magic = reader.unpack(">ib")
    if magic < 2:
        return {"baseOffset": base_offset, "magic": magic, "hex": body.hex()}
    [checksum] = reader.unpack(">I")
    batch = {"baseOffset": base_offset, "size": BYTES_THROUGH_LENGTH + len(body), "partitionLeaderEpoch": leader_epoch, "magic": magic}
    batch["crcOk"] = crc32c.crc32c(body[reader.position :]) == checksum
    batch.update(zip(HEADER_FIELDS, reader.unpack(">hiqqqhii")))
    codec, payload = batch["attributes"] & CODEC_MASK, reader.take(reader.remaining)
    if codec > GZIP:
        return {**batch, "payloadHex": payload.hex()}
    records = Reader(gzip.decompress(payload) if codec else payload)
    return {**batch, "records": [describe_record(records, is_control=bool(batch["attributes"] & CONTROL_BATCH)) for _ in range(batch["count"])]}


def describe_batches(data: bytes) -> list[dict[str, Any]]:
    """A fetch's size limit may cut the last batch short."""
    reader, batches = Reader(data), []
    while reader.remaining:
        if reader.remaining < BYTES_THROUGH_MAGIC:
            return [*batches, {"partial": reader.remaining}]
        base_offset, length = reader.unpack(">qi")
        if length > reader.remaining:
            return [*batches, {"baseOffset": base_offset, "partialBatch": True}]
        batches.append(describe_batch(base_offset, reader.take(length)))
    return batches


def describe_records(response: dict[str, Any]) -> None:
    """Replaces the bytes in a response to Fetch or ShareFetch by lists of batches."""
    for topic in response["Responses" if "Responses" in response else "Topics"]:
        for partition in topic["Partitions"]:
            if partition["Records"] is not None:
                partition["Records"] = describe_batches(bytes.fromhex(partition["Records"]))

"""Counts the heap memory that a running process uses, by reading the chunks of glibc's allocator. For 64-bit machines.

Resident memory hides a slow leak: it also grows with the free memory that the allocator keeps, and as the tables of the memory profile fill.
"""

import pathlib
import struct
from typing import BinaryIO

HEAP_ALIGNMENT = 64 << 20
"""The heap of each thread's arena begins at a multiple of this, with a header and then the arena."""
HEADER_BYTES_MAX = 64
ARENA_BYTES = 2200
TOP_OFFSET = 96
"""Where the arena has the address of the unused rest of its heap."""
CHUNK_BYTES_MIN = 32
ATTEMPTS = 20


def word(memory: bytes, offset: int) -> int:
    return struct.unpack_from("Q", memory, offset)[0]


def used_in(heap: bytes, start: int) -> int | None:
    """None if the heap has changed while it was copied."""
    arena = word(heap, 0) - start
    top = word(heap, arena + TOP_OFFSET) - start
    if not 0 < top <= len(heap):
        return None
    position, used = (arena + ARENA_BYTES + 15) // 16 * 16, 0
    while position < top:
        # The low bits of a chunk's size are flags. The lowest says that the previous chunk is in use.
        size = word(heap, position + 8) & ~7
        if size < CHUNK_BYTES_MIN or position + size > min(top, len(heap) - 16):
            return None
        position += size
        used += size * (word(heap, position + 8) & 1)
    return used


def used_at(memory: BinaryIO, start: int) -> int:
    """0 for a mapping that is no heap."""
    for _ in range(ATTEMPTS):
        memory.seek(start)
        arena, _, size = struct.unpack("QQQ", memory.read(24))
        if not start < arena <= start + HEADER_BYTES_MAX:
            return 0
        memory.seek(start)
        if (used := used_in(memory.read(size), start)) is not None:
            return used
    raise RuntimeError(f"the heap at {start:#x} has outgrown its first mapping, or this C library has another layout")


def used_bytes(pid: int) -> int:
    """Leaves out the main arena, and blocks so large that they have their own mapping."""
    process = pathlib.Path(f"/proc/{pid}")
    mappings = [line.split() for line in (process / "maps").read_text().splitlines()]
    starts = [int(addresses.split("-")[0], 16) for addresses, access, *_ in mappings if access == "rw-p"]
    with (process / "mem").open("rb", buffering=0) as memory:
        used = sum(used_at(memory, start) for start in starts if start % HEAP_ALIGNMENT == 0)
    if used == 0:
        raise RuntimeError(f"process {pid} has no heap of glibc's allocator")
    return used

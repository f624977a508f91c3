"""Text that is not UTF-8 is read as Kafka reads it, with the decoder of Java's `String`."""

import pathlib
import random
import socket
import struct
import subprocess
from collections.abc import Callable

import pytest

from harness.node import Node
from harness.waiting import DEADLINE, until
from harness.wire import Wire, string

pytestmark = pytest.mark.computes

OFFSET_COMMIT, API_VERSIONS = 8, 18
SEED = 1
DECODER = """
class Decode {
    public static void main(String[] texts) {
        var hex = java.util.HexFormat.of();
        var utf8 = java.nio.charset.StandardCharsets.UTF_8;
        for (String text : texts) System.out.println(hex.formatHex(new String(hex.parseHex(text), utf8).getBytes(utf8)));
    }
}
"""


def commit(wire: Wire, metadata: bytes) -> int:
    """Commits offset 1 of the group `billing` in partition 0 of `orders`, and returns the error code."""
    partition = struct.pack(">iiqh", 1, 0, 1, len(metadata)) + metadata
    body = string("billing") + struct.pack(">i", -1) + string("") + struct.pack(">qi", -1, 1) + string("orders") + partition
    response = wire.call(OFFSET_COMMIT, 2, body)
    response.i32(), response.string(), response.i32(), response.i32()
    return response.i16()


def test_invalid_bytes_become_the_same_text_as_in_java(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    """Names are read like this metadata, so ACLs keep apart the same names as in Kafka."""
    chance = random.Random(SEED)
    edges = bytes.fromhex("417f808f909fa0bfc0c1c2dfe0e1ecededeeeff0f1f4f5f7f8ff")
    texts = [bytes(chance.choices(edges, k=chance.randint(1, 12))) for _ in range(400)] + [b"\xff" * 4096]
    (tmp_path / "Decode.java").write_text(DECODER)
    java = subprocess.run(["java", tmp_path / "Decode.java", *(text.hex() for text in texts)], capture_output=True, text=True, check=True, timeout=DEADLINE)
    node = new_node()
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("orders") == 0
        until("the coordinator is ready", lambda: commit(wire, b"") == 0)
        for text, expected in zip(texts, java.stdout.split(), strict=True):
            assert commit(wire, text) == 0
            assert wire.committed("billing", "orders", [0])[0][1].encode().hex() == expected, f"seed {SEED}: {text.hex()}"
        with pytest.raises((EOFError, ConnectionError)):
            commit(wire, b"\xff" * 11_000)
    with socket.create_connection((node.host, node.port), DEADLINE) as link:
        header = struct.pack(">hhih", API_VERSIONS, 0, 1, 11_000) + b"\xff" * 11_000
        link.sendall(struct.pack(">i", len(header)) + header)
        assert link.recv(1) == b"", "a client id that outgrows Kafka's strings"
    assert node.answers(DEADLINE)


def test_a_client_with_names_in_windows_1252_produces_consumes_and_commits(new_node: Callable[..., Node]) -> None:
    node = new_node({"group.initial.rebalance.delay.ms": 0})
    node.martlet("topics", "create", "orders", "--partitions", "1")
    kcat = ["kcat", "-b", node.address, "-X", "client.id=Büro-PC".encode("cp1252")]
    subprocess.run([*kcat, "-P", "-t", "orders"], input=b"one\n", check=True, timeout=DEADLINE)
    consume = [*kcat, "-X", "auto.offset.reset=earliest", "-c", "1", "-G", "aufträge".encode("cp1252"), "orders"]
    assert subprocess.run(consume, capture_output=True, check=True, timeout=DEADLINE).stdout == b"one\n"
    with Wire(node.host, node.port) as wire:
        assert wire.committed("auftr\ufffdge", "orders", [0])[0][0] == 1

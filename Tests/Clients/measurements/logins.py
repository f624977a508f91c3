"""What a thousand clients that log in at once cost those who are there: `python -m measurements.logins [ROUNDS]`.

Prints the latency of heartbeats (p99) without them and beside them, the median of all rounds. The newcomers hash no passwords, as that would spread them over
seconds on a machine that they share with the node, and yield to everybody else.
"""

import asyncio
import atexit
import base64
import hashlib
import hmac
import json
import multiprocessing
import os
import pathlib
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from multiprocessing.synchronize import Event

from harness.node import Node, binary

MECHANISM, USER, PASSWORD = b"SCRAM-SHA-512", b"alice", b"secret"
KEYS: dict[tuple[bytes, bytes], tuple[bytes, bytes]] = {}


def keys(salt: bytes, iterations: bytes) -> tuple[bytes, bytes]:
    """The client's key and its hash."""
    if (salt, iterations) not in KEYS:
        salted = hashlib.pbkdf2_hmac("sha512", PASSWORD, base64.b64decode(salt), int(iterations))
        key = hmac.digest(salted, b"Client Key", "sha512")
        KEYS[salt, iterations] = key, hashlib.sha512(key).digest()
    return KEYS[salt, iterations]


async def log_in(port: int, nonce: bytes) -> asyncio.StreamWriter:
    reader, writer = await asyncio.open_connection("127.0.0.1", port)

    async def ask(api: int, version: int, body: bytes) -> bytes:
        frame = struct.pack(">hhih", api, version, 1, -1) + body
        writer.write(struct.pack(">i", len(frame)) + frame)
        (size,) = struct.unpack(">i", await reader.readexactly(4))
        return (await reader.readexactly(size))[4:]

    async def prove(token: bytes) -> bytes:
        answer = await ask(36, 0, struct.pack(">i", len(token)) + token)
        assert answer[:4] == bytes(4), answer  # no error, and nothing said of one
        return answer[8:]

    await ask(17, 1, struct.pack(">h", len(MECHANISM)) + MECHANISM)
    begun = b"n=%s,r=%s" % (USER, nonce)
    asked = await prove(b"n,," + begun)
    parts = dict(part.split(b"=", 1) for part in asked.split(b","))
    key, stored = keys(parts[b"s"], parts[b"i"])
    last = b"c=biws,r=" + parts[b"r"]
    signature = hmac.digest(stored, b",".join((begun, asked, last)), "sha512")
    await prove(last + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature))))
    return writer


def newcomers(port: int, count: int, pause: float, arrived: Event) -> None:
    os.nice(19)

    async def come() -> None:
        await log_in(port, b"first")
        await asyncio.sleep(pause)
        await asyncio.gather(*(log_in(port, b"%d" % i) for i in range(count)))
        arrived.set()
        await asyncio.sleep(60)  # They stay: leaving has its own cost.

    asyncio.run(come())


def heartbeats(node: Node) -> float:
    command = [binary(), "bench", "groups", "--bootstrap", node.address, "--members", "300", "--heartbeat", "100", "--seconds", "10"]
    told = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return json.loads(told[told.index("{") :])["heartbeatMs"]["p99"]


def main(rounds: int) -> None:
    with tempfile.TemporaryDirectory(prefix="measure-logins-") as directory:
        node = Node(pathlib.Path(directory), {"sasl.enabled.mechanisms": MECHANISM.decode()})
        node.start()
        atexit.register(node.kill)
        node.martlet("users", "set", USER.decode(), stdin=PASSWORD.decode())
        alone, beside = [], []
        for _ in range(rounds):
            alone.append(heartbeats(node))
            arrived = multiprocessing.Event()
            crowd = multiprocessing.Process(target=newcomers, args=(node.login_port, 1000, 1.0, arrived), daemon=True)
            crowd.start()
            beside.append(heartbeats(node))
            came = arrived.is_set()
            crowd.kill()
            crowd.join()
            if not came:
                sys.exit("the machine has too much else to do: not all had logged in after 10 s")
            time.sleep(0.5)
    print(json.dumps({"measured": "heartbeats, p99 in ms", "alone": statistics.median(alone), "beside": statistics.median(beside)}))


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 10)

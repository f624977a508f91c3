"""The client's side of SASL. SCRAM messages differ in each run, so the recordings describe them instead of holding their bytes."""

import base64
import hashlib
import hmac
import os
from typing import Any


def to_base64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def attributes(message: str) -> dict[str, str]:
    return {name: value for name, _, value in (part.partition("=") for part in message.split(","))}


class ScramExchange:
    """One authentication (RFC 5802). A step may replace `gs2`, `nonce`, `binding` or `proof`, to send an invalid message."""

    def __init__(self, step: dict[str, Any]) -> None:
        self.hash = f"sha{step['scram']}"
        self.nonce = step.get("nonce", to_base64(os.urandom(18)))
        user = step["user"].replace("=", "=3D").replace(",", "=2C")
        self.client_first_bare = f"n={user},r={self.nonce}" + (f",{step['extensions']}" if step.get("extensions") else "")
        self.client_first = step.get("gs2", "n,,") + self.client_first_bare
        self.server_first = ""
        self.server_signature = ""

    def sign(self, key: bytes, text: str) -> bytes:
        return hmac.digest(key, text.encode(), self.hash)

    def client_final(self, step: dict[str, Any]) -> str:
        password, server = step["password"], attributes(self.server_first)
        if isinstance(password, dict):  # the HMAC of a delegation token
            password = to_base64(bytes.fromhex(password["base64"]))
        salted = hashlib.pbkdf2_hmac(self.hash, password.encode(), base64.b64decode(server["s"]), int(server["i"]))
        without_proof = f"c={step.get('binding', 'biws')},r={step.get('nonce', server['r'])}"
        signed = f"{self.client_first_bare},{self.server_first},{without_proof}"
        client_key = self.sign(salted, "Client Key")
        signature = self.sign(hashlib.new(self.hash, client_key).digest(), signed)
        proof = bytes(left ^ right for left, right in zip(client_key, signature))
        self.server_signature = to_base64(self.sign(self.sign(salted, "Server Key"), signed))
        return f"{without_proof},p={step.get('proof', to_base64(proof))}"

    def describe(self, message: str) -> dict[str, Any]:
        """A message of the server, with its nonce and signature replaced by whether they are correct."""
        described: dict[str, Any] = attributes(message)
        if "r" in described:
            self.server_first = message
            if described["r"].startswith(self.nonce) and described["r"] != self.nonce:
                described["r"] = "ours and more"
        if "s" in described:
            described["s"] = base64.b64decode(described["s"]).hex()
        if "i" in described:
            described["i"] = int(described["i"])
        if "v" in described:
            described["v"] = "right" if described["v"] == self.server_signature else "wrong"
        return described


class SaslClient:
    """Translates the SASL tokens of one connection."""

    def __init__(self) -> None:
        self.scram: ScramExchange | None = None

    def encode(self, token: str | dict[str, Any]) -> bytes:
        if isinstance(token, str) or "plain" in token:
            self.scram = None
            return bytes.fromhex(token) if isinstance(token, str) else "\0".join(token["plain"]).encode()
        if "scram" in token:
            self.scram = ScramExchange(token)
            return self.scram.client_first.encode()
        assert self.scram, "the recording has a final SCRAM message without a first one"
        return self.scram.client_final(token).encode()

    def describe(self, token: bytes) -> str | dict[str, Any]:
        return self.scram.describe(token.decode("latin-1")) if self.scram and token else token.hex()

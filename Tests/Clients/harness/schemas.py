"""The built-in schema registry of a node, over HTTP."""

import json
import re
from typing import Any

import requests

from harness.cluster import Cluster
from harness.node import Node
from harness.ports import free_port
from harness.waiting import DEADLINE, until

TOPIC = "__martlet_schemas"

REGISTRY = {"schema-registry.listen": "127.0.0.1:0", "limits.schema-registry.wait-max-ms": "60000"}
"""Settings that turn it on. A busy machine can need more than the default wait."""


def url(node: Node) -> str:
    """From the log of the node's latest start."""
    return until("the registry is open", lambda: re.findall(r"registry is at (\S+),", node.log.read_text().rpartition(" serve --listen ")[2]))[0]


def keep_ports(cluster: Cluster) -> None:
    """Gives each node's registry a port that stays the same over restarts."""
    for node in cluster.nodes:
        node.arguments += ["--schema-registry-listen", f"127.0.0.1:{free_port()}"]


def record(*fields: str, name: str = "Order") -> str:
    """An Avro record of optional integers, in canonical form."""
    return json.dumps({"type": "record", "name": name, "fields": [{"name": f, "type": "int", "default": 0} for f in fields]}, separators=(",", ":"))


def call(node: Node, method: str, path: str, body: object = None, status: int | None = 200, **options: Any) -> Any:
    response = requests.request(method, url(node) + path, json=body, timeout=DEADLINE, **options)
    assert status in (None, response.status_code), f"{method} {path}: {response.status_code} {response.text}"
    return response.json()


def outcome(registry: str, method: str, path: str, body: object) -> Any:
    """A response of any registry, without its wording and its timestamp."""
    found = requests.request(method, registry + path, json=body, timeout=DEADLINE).json()
    return {name: value for name, value in found.items() if name not in ("message", "ts")} if isinstance(found, dict) else found


def register(node: Node, subject: str, schema: str, **options: Any) -> int:
    return call(node, "POST", f"/subjects/{subject}/versions", {"schema": schema}, **options)["id"]


def framed(schema_id: int, payload: bytes) -> bytes:
    return b"\0" + schema_id.to_bytes(4, "big") + payload

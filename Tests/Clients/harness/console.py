"""The web console's API, as its pages use it."""

import http.client
import json
import urllib.parse
from typing import Any

from harness.admin import ask
from harness.node import Node
from harness.waiting import DEADLINE, until

TOKEN = "the-admin-token"


class Api:
    """One viewer of a node's console, who logs in if there are credentials."""

    def __init__(self, node: Node, **credentials: str):
        self.node = node
        self.headers = {"Content-Type": "application/json"}
        until("the node is ready", lambda: ask(node, "/ready")[0] == 200)
        if credentials:
            self.headers["Martlet-Session"] = self.post("login", **credentials)

    def open(self, path: str, body: object = None, headers: dict[str, str] | None = None) -> http.client.HTTPResponse:
        """A POST if there is a body."""
        connection = http.client.HTTPConnection("127.0.0.1", self.node.admin_port, timeout=DEADLINE)
        method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
        connection.request(method, f"/console/api/{path}", text, {"Connection": "close", **self.headers, **(headers or {})})
        return connection.getresponse()

    def call(self, path: str, body: object = None, headers: dict[str, str] | None = None, status: int = 200) -> str:
        with self.open(path, body, headers) as answer:
            text = answer.read().decode()
        assert answer.status == status, f"{path}: {answer.status} {text}"
        return text

    def get(self, view: str, **query: object) -> Any:
        return json.loads(self.call(f"{view}?{urllib.parse.urlencode(query)}"))

    def post(self, change: str, **body: object) -> str:
        return json.loads(self.call(change, body))

    def stream(self, path: str) -> http.client.HTTPResponse:
        return self.open(path, headers={"Accept": "text/event-stream"})

"""A stand-in for a schema registry: what Confluent's serializers need to register schemas, and what a reader needs to get them."""

import base64
import http.server
import json
import ssl
import threading
import urllib.parse
import uuid
from typing import Any

from harness.certificates import Certificates


class Registry(http.server.ThreadingHTTPServer):
    """It serves below the path /api, on loopback."""

    def __init__(self, login: str | None = None, certificates: Certificates | None = None, entries: list[dict[str, Any]] | None = None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.login = login
        self.entries = [] if entries is None else entries
        """The schema with id N is at index N - 1."""
        self.texts: dict[str, str] = {}
        """Maps a Protobuf descriptor in base64 to the .proto text that is returned in its place."""
        self.requests: list[str] = []
        if certificates:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificates.certificate("node-1"), certificates.key("node-1"))
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if certificates else 'http'}://127.0.0.1:{self.server_port}/api"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def register(self, subject: str, body: dict[str, Any]) -> dict[str, Any]:
        versions = [entry for entry in self.entries if entry["subject"] == subject]
        if known := [entry for entry in versions if entry["schema"] == body["schema"]]:
            return known[0]
        entry = {**body, "subject": subject, "version": len(versions) + 1, "id": len(self.entries) + 1, "guid": str(uuid.uuid4())}
        if entry.get("schemaType") == "AVRO":
            del entry["schemaType"]
        self.entries.append(entry)
        return entry

    def find(self, path: list[str], subject: str) -> dict[str, Any] | None:
        """Of several contexts that have an id, the one with the subject wins."""
        for entry in sorted(self.entries, key=lambda entry: entry["subject"].rpartition(":")[2] != subject):
            version = ["subjects", entry["subject"], "versions", str(entry["version"])]
            if path in (["schemas", "ids", str(entry["id"])], ["schemas", "guids", entry["guid"]], version, [*version[:3], "latest"]):
                return {**entry, "schema": self.texts.get(entry["schema"], entry["schema"])}
        return None


class Handler(http.server.BaseHTTPRequestHandler):
    server: Registry

    def steps(self) -> list[str]:
        return [urllib.parse.unquote(step) for step in self.path.partition("?")[0].split("/")[2:]]

    def do_POST(self) -> None:
        self.reply(200, self.server.register(self.steps()[1], json.loads(self.rfile.read(int(self.headers["Content-Length"])))))

    def do_GET(self) -> None:
        self.server.requests.append(self.path)
        if self.server.login and self.headers["Authorization"] != "Basic " + base64.b64encode(self.server.login.encode()).decode():
            self.reply(401, {"error_code": 401, "message": "Unauthorized"})
        elif not self.path.startswith("/api/"):
            self.reply(404, {})
        elif self.steps()[0] == "schemas" and len(self.steps()) == 4 and (entry := self.server.find(self.steps()[:3], "")):
            use = {"context": ".", "id": entry["id"]} if self.steps()[3] == "ids" else {"subject": entry["subject"], "version": entry["version"]}
            self.reply(200, [use])
        elif entry := self.server.find(self.steps(), self.path.partition("?subject=")[2]):
            self.reply(200, entry)
        else:
            self.reply(404, {"error_code": 40403, "message": "Schema not found"})

    def reply(self, status: int, body: object) -> None:
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/vnd.schemaregistry.v1+json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_: object) -> None:
        pass

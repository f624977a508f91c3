"""A provider of tokens, as companies have one: it signs who somebody is, and publishes its keys."""

import base64
import http.server
import json
import ssl
import threading
import time

from joserfc import jwt
from joserfc.jwk import ECKey, KeySet

ISSUER, AUDIENCE = "https://login.example.com", "kafka"


class Provider:
    """Serves its keys on a port of its own, like Keycloak or Entra."""

    GRANT_SECONDS = 6
    """How long a token from `token_endpoint` lasts."""

    def __init__(self, certificate: tuple[str, str] | None = None):
        """`certificate`: a PEM file and that of its key; without, it speaks plaintext."""
        self.key = self.new_key("first")
        self.published = [self.key]
        self.overrides: dict[str, str] = {}
        """Fields that replace those of the published keys."""
        self.asked = 0
        self.reports_healthy = True
        self.bearer: str | None = None
        """The token that requests must carry, as for the keys of Kubernetes."""
        self.clients: dict[str, str] = {}
        """The ids and secrets that get tokens."""
        self.granted = 0
        self.redirects: dict[str, str] = {}
        """The new location of a path."""
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                if not self.headers["User-Agent"]:  # as behind the standard firewall rules of AWS
                    return self.respond(403, b"")
                if self.path in provider.redirects:
                    return self.respond(302, b"", provider.redirects[self.path])
                provider.asked += 1
                known = provider.reports_healthy and self.path == "/keys"
                is_allowed = self.headers["Authorization"] == (provider.bearer and f"Bearer {provider.bearer}")
                self.respond((200 if known else 503) if is_allowed else 401, provider.public.encode())

            def do_POST(self) -> None:
                form = self.rfile.read(int(self.headers["Content-Length"]))
                client, _, secret = base64.b64decode(self.headers["Authorization"].removeprefix("Basic ")).decode().partition(":")
                if b"grant_type=client_credentials" not in form or provider.clients.get(client) != secret:
                    self.respond(401, b"{}")
                    return
                provider.granted += 1
                grant = {"access_token": provider.token(client, provider.GRANT_SECONDS), "expires_in": provider.GRANT_SECONDS}
                self.respond(200, json.dumps(grant).encode())

            def respond(self, status: int, body: bytes, location: str = "") -> None:
                self.send_response(status)
                if location:
                    self.send_header("Location", location)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_: object) -> None:
                """Nobody reads it."""

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.address = f"{'https' if certificate else 'http'}://localhost:{self.server.server_port}/keys"
        self.token_endpoint = self.address.replace("/keys", "/token")
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    @staticmethod
    def new_key(name: str) -> ECKey:
        return ECKey.generate_key("P-256", {"kid": name, "use": "sig"}, private=True)

    @property
    def public(self) -> str:
        """Its keys as it publishes them."""
        return json.dumps({"keys": [key | self.overrides for key in KeySet(self.published).as_dict(private=False)["keys"]]})

    def token(self, user: str, lasts: float = 3600, **claims: object) -> str:
        now = time.time()
        said = {"iss": ISSUER, "aud": AUDIENCE, "sub": user, "iat": int(now), "exp": now + lasts, "scope": "records", **claims}
        return jwt.encode({"alg": "ES256", "kid": self.key.kid}, said, self.key)

    def stop(self) -> None:
        self.server.shutdown()
        self.server.server_close()

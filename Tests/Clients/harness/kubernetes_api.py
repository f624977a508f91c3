"""As much of the Kubernetes API as the Helm chart's hooks use, on loopback."""

import http.server
import json
import ssl
import threading
from typing import Any

from harness.certificates import Certificates

TOKEN = "token-of-the-hooks"


class KubernetesAPI(http.server.HTTPServer):
    def __init__(self, certificates: Certificates) -> None:
        super().__init__(("127.0.0.1", 0), KubernetesHandler)
        self.resources: dict[str, Any] = {}
        """By their paths in the namespace `prod`, such as secrets/martlet-tls. `pods` is the list of the nodes' pods."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificates.certificate("node-1"), certificates.key("node-1"))
        self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class KubernetesHandler(http.server.BaseHTTPRequestHandler):
    server: KubernetesAPI

    @property
    def name(self) -> str:
        return self.path.partition("?")[0].partition("/namespaces/prod/")[2]

    def do_GET(self) -> None:
        self.respond({"items": []} if "component=hook" in self.path else self.server.resources.get(self.name))

    def do_PATCH(self) -> None:
        self.server.resources[self.name] = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.respond({})

    def do_DELETE(self) -> None:
        self.respond(self.server.resources.pop(self.name, None))

    def respond(self, resource: object) -> None:
        if self.headers["Authorization"] != f"Bearer {TOKEN}":
            self.send_error(401)
        elif resource is None:
            self.send_error(404)
        else:
            body = json.dumps(resource).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass

"""A store that speaks S3 (Moto), behind a server that fails in the ways that S3's documentation and networks have."""

import hashlib
import http.server
import re
import threading
from collections import deque
from collections.abc import Callable

from moto.server import DomainDispatcherApplication, create_backend_app
from werkzeug.test import Client

from harness.ports import free_port

ERRORS = {
    "PermanentRedirect": 301,
    "TemporaryRedirect": 307,
    "AuthorizationHeaderMalformed": 400,
    "BadDigest": 400,
    "EntityTooLarge": 400,
    "ExpiredToken": 400,
    "IncompleteBody": 400,
    "RequestTimeout": 400,
    "AccessDenied": 403,
    "InvalidAccessKeyId": 403,
    "InvalidObjectState": 403,
    "RequestTimeTooSkewed": 403,
    "SignatureDoesNotMatch": 403,
    "NoSuchBucket": 404,
    "NoSuchKey": 404,
    "MethodNotAllowed": 405,
    "ConditionalRequestConflict": 409,
    "OperationAborted": 409,
    "TooManyRequests": 429,
    "InternalError": 500,
    "BadGateway": 502,
    "ServiceUnavailable": 503,
    "SlowDown": 503,
    "StorageFull": 507,
}
FAULTS = [*ERRORS, "hangs up", "loses its answer"]
READ_FAULTS = [*FAULTS, "breaks off", "changes a byte"]


class FaultyStore:
    def __init__(self) -> None:
        self.moto = Client(DomainDispatcherApplication(create_backend_app), use_cookies=False)
        self.faults: dict[str, deque[str]] = {"GET": deque(), "PUT": deque(), "DELETE": deque()}
        """What the next requests for objects with records meet, by method."""
        self.refusal: str | None = None
        """One of ERRORS, for all requests."""
        self.is_read_only = False
        """If set, writes get AccessDenied, unless they come from Amazon's library."""
        self.reader_key: str | None = None
        """Writes with this access key get AccessDenied."""
        self.write_fault: Callable[[str], str | None] = lambda path: None
        """Gets the path of each write, and may return one of ERRORS."""
        self.unlisted: str | None = None
        """Listings leave out the names with this text."""
        self.unlistable: str | None = None
        """Listings whose query ends with this text get AccessDenied."""
        self.conditions = "known"
        """If-None-Match is "known", "ignored" or "refused"."""
        self.key: str | None = None
        """If set, requests with any other access key get ExpiredToken."""
        self.awake = threading.Event()
        """While it is not set, requests hang."""
        self.awake.set()
        self.observer: Callable[[str, str], object] = lambda method, path: None
        """Gets the method and the path of each request before it is served, and may hold it up."""
        self.lock = threading.Lock()
        store = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self) -> None:
                store._serve(self)

            do_PUT = do_DELETE = do_GET

            def log_message(self, *_: object) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), Handler)
        self.endpoint = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def _serve(self, request: http.server.BaseHTTPRequestHandler) -> None:
        sent = request.rfile.read(int(request.headers.get("Content-Length", 0)))
        self.awake.wait()
        self.observer(request.command, request.path)
        with self.lock:
            planned = self.faults[request.command]
            fault = planned.popleft() if planned and "?" not in request.path and request.path.endswith(".log") else self.refusal
            if self.key and f"Credential={self.key}/" not in request.headers["Authorization"]:
                fault = "ExpiredToken"
            if self.is_read_only and request.command != "GET" and "Boto" not in request.headers.get("User-Agent", ""):
                fault = "AccessDenied"
            if self.reader_key and request.command != "GET" and f"Credential={self.reader_key}/" in request.headers["Authorization"]:
                fault = "AccessDenied"
            if request.command != "GET":
                fault = self.write_fault(request.path) or fault
            if self.unlistable and request.path.endswith(self.unlistable):
                fault = "AccessDenied"
            status, content = self._answer(request, sent, fault)
        if self.unlisted and "list-type" in request.path:
            hidden = self.unlisted.encode()
            content = re.sub(
                rb"<Contents>.*?</Contents>", lambda entry: b"" if hidden in entry[0].replace(b"%2F", b"/") else entry[0], content, flags=re.DOTALL
            )
        request.close_connection = fault in ("hangs up", "loses its answer", "breaks off")
        if fault in ("hangs up", "loses its answer"):
            return
        if fault == "changes a byte":
            content = content[:70] + bytes([content[70] ^ 1]) + content[71:]
        request.send_response(status)
        request.send_header("Content-Length", str(len(content)))
        if status == 200:
            request.send_header("ETag", f'"{hashlib.md5(sent if request.command == "PUT" else content).hexdigest()}"')
        request.end_headers()
        request.wfile.write(content[: len(content) // 2] if fault == "breaks off" else content)

    def _answer(self, request: http.server.BaseHTTPRequestHandler, sent: bytes, fault: str | None) -> tuple[int, bytes]:
        if fault in ERRORS or fault == "hangs up":
            return ERRORS.get(fault, 500), f"<Error><Code>{fault}</Code></Error>".encode()
        if self.conditions == "refused" and "If-None-Match" in request.headers:
            return 501, b"<Error><Code>NotImplemented</Code></Error>"
        if self.conditions == "ignored":
            del request.headers["If-None-Match"]
        answer = self.moto.open(request.path, self.endpoint, method=request.command, headers=request.headers.items(), data=sent)
        return answer.status_code, answer.data

    def end(self) -> None:
        self.awake.set()
        self.server.shutdown()
        self.server.server_close()
        # Moto has one set of buckets for the whole process.
        self.moto.post("/moto-api/reset")

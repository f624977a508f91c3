"""Shows the files of an older SeaweedFS as 4.57 and later list them."""

import base64
import fnmatch
import http.client
import http.server
import json
import re
import threading
import urllib.parse

from harness.queue import SeaweedQueue, log_fields


class FencedFiler(http.server.ThreadingHTTPServer):
    """A proxy for the filer's HTTP port. Each flush becomes a file `TIME.OFFSET` with exact attributes, and each partition gets a `.fence`.

    The brokers, the chunks and `topic.conf` are the real ones.
    """

    def __init__(self, queue: SeaweedQueue) -> None:
        super().__init__(("127.0.0.1", 0), _Request)
        self.queue = queue
        self.address = f"127.0.0.1:{self.server_port}"
        self.encrypted: set[str] = set()
        """The topics whose chunks have a key, and cannot be read without it."""
        self.hidden: set[str] = set()
        """The topics whose log files are not listed."""
        self.suffixes: dict[str, str] = {}
        """What a later version might append to the names of a topic's log files."""
        self.encrypted_chunks: set[str] = set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def end(self) -> None:
        self.shutdown()
        self.server_close()

    def get(self, target: str, headers: dict[str, str]) -> tuple[int, bytes]:
        url = urllib.parse.urlsplit(target)
        query = dict(urllib.parse.parse_qsl(url.query))
        if query.get("proxyChunkId") in self.encrypted_chunks:
            return 200, b"\xff" * 28
        partition = re.fullmatch(r"/topics/[^/]+/([^/]+)/v[^/]+/\d+-\d+/", url.path)
        status, body = self._forward(f"{url.path}?limit=100000" if partition else target, headers)
        if not partition or status != 200:
            return status, body
        entries = {".fence": {"FullPath": f"{url.path}.fence"}}
        for entry in json.loads(body).get("Entries") or []:
            entries |= {file["FullPath"].rsplit("/", 1)[1]: file for file in self._files(entry, partition[1])}
        names = [name for name in sorted(entries) if name > query.get("lastFileName", "") and fnmatch.fnmatch(name, query.get("namePattern", "*"))]
        limit = int(query["limit"])
        return status, json.dumps({"Entries": [entries[name] for name in names[:limit]], "ShouldDisplayLoadMore": len(names) > limit}).encode()

    def _files(self, entry: dict, topic: str) -> list[dict]:
        if not re.search(r"/[\d-]{19}$", entry["FullPath"]):
            return [entry]
        files = []
        for chunk in [] if topic in self.hidden else entry["chunks"]:
            records = list(log_fields(self._forward(f"/?proxyChunkId={chunk['file_id']}", {})[1]))
            first, last = records[0].get(5, 0), records[-1].get(5, 0)
            numbers = {"offset_min": first, "offset_max": last, "ts_min": records[0][1], "ts_max": records[-1][1]}
            if topic in self.encrypted:
                chunk["cipher_key"] = base64.b64encode(bytes(32)).decode()
                self.encrypted_chunks.add(chunk["file_id"])
            attributes = {name: base64.b64encode(number.to_bytes(8, "big")).decode() for name, number in numbers.items()}
            path = f"{entry['FullPath']}.{first:020d}{self.suffixes.get(topic, '')}"
            files.append({**entry, "FullPath": path, "FileSize": chunk["size"], "chunks": [chunk], "Extended": attributes})
        return files

    def _forward(self, target: str, headers: dict[str, str]) -> tuple[int, bytes]:
        connection = http.client.HTTPConnection("127.0.0.1", self.queue.filer_port, timeout=20)
        try:
            connection.request("GET", target, headers=headers)
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()


class _Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: FencedFiler

    def do_GET(self) -> None:
        status, body = self.server.get(self.path, {name: self.headers[name] for name in ("Accept", "Range") if self.headers[name]})
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments: object) -> None:
        pass

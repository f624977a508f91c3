"""The admin HTTP of a node, as orchestrators and Prometheus use it."""

import json
import subprocess
import urllib.error
import urllib.request

from harness.node import ROOT, Node
from harness.waiting import DEADLINE

PROMTOOL = ROOT / ".build/clients-tools/promtool"
"""Of Debian's prometheus; scripts/prepare/clients puts it there."""


def ask(node: Node, path: str, method: str = "GET", body: str | None = None, timeout: float = DEADLINE, token: str | None = None) -> tuple[int, str]:
    """Status and text of a page. Without a token, it sends the one that the node has generated; with an empty token, none."""
    if token is None and node.generated_token_file.exists():
        token = node.generated_token_file.read_text().strip()
    data = None if body is None else body.encode()
    request = urllib.request.Request(f"http://127.0.0.1:{node.admin_port}{path}", data=data, method=method)
    if token:
        request.add_header("Authorization", f"Bearer {token}")
    try:
        with urllib.request.urlopen(request, timeout=timeout) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def read(node: Node, path: str) -> dict:
    """A page of JSON."""
    status, text = ask(node, path)
    assert status == 200, text
    return json.loads(text)


class Metrics:
    """What a node tells Prometheus at a moment."""

    def __init__(self, node: Node, token: str | None = None):
        status, self.text = ask(node, "/metrics", token=token)
        assert status == 200, self.text
        self.samples: dict[str, list[tuple[dict[str, str], float]]] = {}
        for line in self.text.splitlines():
            if not line.startswith("#"):
                series, value = line.rsplit(" ", 1)
                name, _, labels = series.partition("{")
                self.samples.setdefault(name, []).append((self.labels(labels.removesuffix("}")), float(value)))

    @staticmethod
    def labels(text: str) -> dict[str, str]:
        """Those of names without quotes, which are all that the tests use."""
        return dict(part.split("=", 1) for part in text.replace('"', "").split(",") if part)

    def values(self, name: str, **labels: object) -> list[tuple[dict[str, str], float]]:
        """The samples of a name that have these labels."""
        wanted = {k: str(v) for k, v in labels.items()}.items()
        return [(have, value) for have, value in self.samples.get(name, []) if wanted <= have.items()]

    def sum(self, name: str, **labels: object) -> float:
        return sum(value for _, value in self.values(name, **labels))

    def lint(self) -> str:
        """What promtool has against it."""
        done = subprocess.run([PROMTOOL, "check", "metrics"], input=self.text, capture_output=True, text=True, timeout=DEADLINE)
        return done.stdout + done.stderr if done.returncode else ""

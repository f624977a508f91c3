"""The web console: in Debian's chromium, and by its API as its pages use it."""

import contextlib
import http.client
import json
import os
import pathlib
import shutil
import urllib.parse
from collections.abc import Iterator
from typing import Any

from playwright.sync_api import Browser, Page, expect, sync_playwright

from harness.admin import ask
from harness.node import Node
from harness.waiting import DEADLINE, until

TOKEN = "the-admin-token"

UNUSED_FEATURES = [
    # Chromium renders its own toolbar and address bar as web pages, even without a window. They cost two CPU seconds for each context.
    *("InitialWebUI", "PreloadTopChromeWebUI", "WebUIOmniboxAimPopup", "WebUIOmniboxFullPopup", "WebUIOmniboxPopup", "WebUIReloadButton"),
    "SpareRendererForSitePerProcess",
    # This list replaces Playwright's, so it repeats the entries that matter here.
    *("AimEnabled", "DestroyProfileOnBrowserClose", "HttpsUpgrades", "LensOverlay", "MediaRouter", "NetworkTimeServiceQuerying", "OptimizationHints"),
    *("AvoidUnnecessaryBeforeUnloadCheckSync", "PaintHolding", "PreconnectToSearch"),
]


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    """It finds no host but this machine."""
    program = shutil.which("chromium")
    assert program, "chromium is missing: run scripts/setup-clients"
    expect.set_options(timeout=DEADLINE * 1000)
    with sync_playwright() as playwright:
        arguments = ["--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--no-proxy-server", "--disable-gpu"]
        arguments.append(f"--disable-features={','.join(UNUSED_FEATURES)}")
        # Playwright moves the browser's shared memory to the disk, where it waits for the writes of other tests. Containers often have no room elsewhere.
        ignored = ["--disable-dev-shm-usage"] if shutil.disk_usage("/dev/shm").free > 1 << 30 else []
        with playwright.chromium.launch(executable_path=program, args=arguments, ignore_default_args=ignored) as browser:
            yield browser


def address(node: Node, view: str, **query: object) -> str:
    return f"http://127.0.0.1:{node.admin_port}/console/#/{view}?{urllib.parse.urlencode(query)}"


def press(page: Page, button: str) -> None:
    page.get_by_role("button", name=button, exact=True).click()


def log_in(page: Page, fields: dict[str, str]) -> None:
    for label, text in fields.items():
        page.get_by_label(label, exact=True).fill(text)
    page.keyboard.press("Enter")


def photograph(page: Page, name: str) -> None:
    """Into the folder that MARTLET_SCREENSHOTS names, if it does."""
    if folder := os.environ.get("MARTLET_SCREENSHOTS"):
        page.screenshot(path=pathlib.Path(folder) / f"{name}.png")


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

"""What the web console costs a browser and a node with 2,000 topics and 10,000 groups: `python -m measurements.console [SECONDS]`.

Prints the bytes and the time of the first page, and the node's share of a core with each page open for so many seconds, and with none.
"""

import ctypes
import pathlib
import statistics
import sys
import tempfile
import time

from playwright.sync_api import Browser, Page

from harness.admin import ask
from harness.browser import address, chromium
from harness.console import Api, until
from harness.figures import report
from harness.node import Node

WATCH = """
new MutationObserver(() => document.querySelector(".card") && (window.drawn ??= performance.now())).observe(document, { childList: true, subtree: true });
"""
"""Milliseconds from the beginning of the navigation until the cluster's data is in the document."""


def cpu(node: Node) -> float:
    """Seconds of processor time, with that of threads that have ended."""
    clock = ctypes.c_int()
    assert ctypes.CDLL(None).clock_getcpuclockid(node.pid, ctypes.byref(clock)) == 0
    return time.clock_gettime(clock.value)


def load(page: Page, node: Node, view: str) -> None:
    """Nothing is cached: the node forbids it. `node_ms` is the same without a browser, one request after the other."""
    times = []
    for _ in range(15):
        page.goto(f"http://127.0.0.1:{node.admin_port}/live")
        page.wait_for_timeout(300)
        page.goto(address(node, view))
        page.wait_for_timeout(300)
        until("the page is drawn", lambda: page.evaluate("window.drawn"))
        times.append(page.evaluate("window.drawn"))
    files = page.evaluate("performance.getEntries().filter((entry) => entry.transferSize).map((entry) => [new URL(entry.name).pathname, entry.transferSize])")
    files = list(dict(files).items())
    api, began = Api(node), time.monotonic()
    assert all(ask(node, path)[0] == 200 for path, _ in files)
    size = len(api.call(view)) + sum(size for _, size in files)
    report(f"loading {view}", kB=size / 1000, node_ms=1000 * (time.monotonic() - began), median_ms=statistics.median(times), most_ms=max(times))


def cost(what: str, node: Node, page: Page, seconds: float) -> None:
    before, began = cpu(node), time.monotonic()
    page.wait_for_timeout(seconds * 1000)
    report(what, percent_of_a_core=100 * (cpu(node) - before) / (time.monotonic() - began))


def measure(node: Node, browser: Browser, seconds: float) -> None:
    node.martlet("bench", "groups", "--members", "0", "--offset-groups", "10000", "--offsets", "50000", "--lists", "1")
    node.martlet("topics", "create", *(f"topic-{number}" for number in range(2000)), "--partitions", "1")
    page = browser.new_page()
    page.add_init_script(WATCH)
    cost("before anybody looks", node, page, seconds)
    api, began = Api(node), time.monotonic()
    api.get("cluster")
    report("the first request for the first page", ms=1000 * (time.monotonic() - began))
    began = time.monotonic()
    group = api.get("groups")["groups"][0]["name"]
    report("counting all groups", ms=1000 * (time.monotonic() - began))
    began = time.monotonic()
    api.get("activity")
    report("sampling all partitions", ms=1000 * (time.monotonic() - began))
    for view in ("cluster", "groups"):
        load(page, node, view)
    for view, query in (("cluster", {}), ("groups", {}), ("group", {"name": group})):
        page.goto(address(node, view, **query))
        cost(f"looking at {view}", node, page, seconds)
    page.goto("about:blank")
    until("the console has closed its connections", lambda: "martlet-console" not in ask(node, "/debug/connections")[1])
    cost("after the last look", node, page, seconds)


def main() -> None:
    with tempfile.TemporaryDirectory() as directory, chromium() as browser:
        node = Node(pathlib.Path(directory))
        node.start()
        try:
            measure(node, browser, float(sys.argv[1]) if len(sys.argv) > 1 else 64)
        finally:
            node.stop()


if __name__ == "__main__":
    main()

"""The web console in Debian's chromium."""

import contextlib
import os
import pathlib
import shutil
import urllib.parse
from collections.abc import Iterator

from playwright.sync_api import Browser, Page, expect, sync_playwright

from harness.node import Node
from harness.waiting import DEADLINE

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
    assert program, "chromium is missing: run scripts/prepare/clients"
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

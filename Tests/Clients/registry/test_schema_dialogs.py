"""The console produces with a schema and registers versions, in a real browser."""

import json
from collections.abc import Iterator

import pytest
from axe_playwright_python.sync_playwright import Axe
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext
from playwright.sync_api import Page, expect

from harness.browser import address, chromium, log_in, photograph, press
from harness.console import TOKEN
from harness.node import Node
from harness.records import fresh
from harness.restore import values
from harness.schemas import REGISTRY, record, register, url
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes

HOSTILE = "<img src=x onerror=alert(1)>\"'&amp; ?#/+%41"


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    started = Node(tmp_path_factory.mktemp("dialogs"), {**REGISTRY, "admin.token": TOKEN, "console.listener": "plaintext"})
    started.start()
    try:
        yield started
    finally:
        started.stop()


@pytest.fixture
def page(node: Node) -> Iterator[Page]:
    """Logged in. No script may fail in it."""
    faults: list[str] = []
    with chromium() as browser:
        page = browser.new_page(viewport={"width": 1280, "height": 900})
        page.set_default_timeout(DEADLINE * 1000)
        page.on("pageerror", lambda error: faults.append(str(error)))
        page.goto(address(node, "schemas"))
        log_in(page, {"Admin token": TOKEN})
        expect(page.get_by_role("button", name="Register a schema")).to_be_visible()
        yield page
    assert faults == []


def check_layout(page: Page, name: str) -> None:
    for width in (375, 1280):
        page.set_viewport_size({"width": width, "height": 900})
        assert page.locator("dialog").evaluate("(box) => box.scrollWidth <= box.clientWidth")
        photograph(page, f"{name}-{width}")
    results = Axe().run(page, options={"preload": False, "resultTypes": ["violations"]})
    assert results.violations_count == 0, results.generate_report()


def test_a_browser_produces_what_confluents_deserializer_reads(node: Node, page: Page) -> None:
    topic, dialog = fresh("orders"), page.get_by_role("dialog")
    node.martlet("topics", "create", topic, "--partitions", "1")
    register(node, f"{topic}-value", record("id"))
    register(node, f"{topic}-value", record("id", "total"))
    page.goto(address(node, "topic", name=topic))
    press(page, "Produce a record")
    expect(dialog.get_by_label("Value subject")).to_have_value(f"{topic}-value")
    dialog.get_by_label("Value", exact=True).fill('{"id":"seven"}')
    press(page, "Produce")
    expect(dialog.get_by_role("alert")).to_contain_text(f"the value does not match {topic}-value, version 2: field id")
    dialog.get_by_text("Choose a version").click()
    check_layout(page, "produce")
    dialog.get_by_label("Value", exact=True).fill('{"id":7}')
    dialog.get_by_label("Value subject").fill("")
    press(page, "Produce")
    expect(dialog.get_by_role("alert")).to_contain_text("cannot read plain text")
    dialog.get_by_label("Value subject").fill(f"{topic}-value")
    dialog.get_by_label("Value version").fill("1")
    press(page, "Produce")
    expect(page.locator(".record-value")).to_contain_text('"id":7')
    [stored] = values(node, topic)
    assert AvroDeserializer(SchemaRegistryClient({"url": url(node)}))(stored, SerializationContext(topic, MessageField.VALUE)) == {"id": 7}

    page.get_by_text("Filter by key, header or JSON field").click()
    for typed, hint in (("id=>7", "=> is not an operator: use >="), ("id:7", "'id:7' was read as the name of a field")):
        page.get_by_label("JSON field").fill(typed)
        expect(page.get_by_text(hint)).to_be_visible()
    photograph(page, "filter-hint")


def test_a_browser_registers_a_version_after_showing_its_compatibility(node: Node, page: Page) -> None:
    dialog, schema = page.get_by_role("dialog"), page.get_by_role("dialog").get_by_label("Schema", exact=True)
    verdict, registering = dialog.get_by_role("status"), dialog.get_by_role("button", name="Register", exact=True)
    press(page, "Register a schema")
    dialog.get_by_label("Subject").fill(HOSTILE)
    schema.fill(record("total"))
    press(page, "Preview")
    expect(verdict).to_contain_text(f"the first version of {HOSTILE}")
    registering.click()
    expect(page.get_by_role("heading", level=1)).to_have_text(HOSTILE)

    press(page, "Register a new version")
    assert json.loads(schema.input_value()) == json.loads(record("total"))
    press(page, "Preview")
    expect(verdict).to_contain_text("Version 1 already has this schema")
    schema.fill(schema.input_value().replace('"int"', '"boolean"').replace(": 0", ": true"))
    press(page, "Preview")
    expect(verdict).to_contain_text(f"Incompatible with {HOSTILE} (BACKWARD)")
    expect(verdict.get_by_role("listitem").first).to_contain_text("total")
    expect(registering).to_have_count(0)
    check_layout(page, "incompatible")

    schema.fill(record("total", "tax"))
    press(page, "Preview")
    expect(verdict).to_contain_text("Compatible with")
    schema.fill(record("total", "discount"))
    expect(registering).to_have_count(0)
    press(page, "Preview")
    registering.click()
    expect(page.locator("ins", has_text="discount")).to_be_visible()
    expect(page.locator("img[src=x]")).to_have_count(0)
    photograph(page, "registered")
    assert SchemaRegistryClient({"url": url(node)}).get_latest_version(HOSTILE).schema.schema_str == record("total", "discount")

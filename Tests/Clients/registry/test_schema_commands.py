"""`martlet schemas`, `produce` with a subject, and the console's schema pages."""

import datetime
import hashlib
import http.server
import json
import pathlib
import re
import shlex
import threading
import uuid
from collections.abc import Callable, Iterator

import pytest
from axe_playwright_python.sync_playwright import Axe
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.rpc.status_pb2 import Status
from playwright.sync_api import expect

from harness.browser import address, chromium, log_in, photograph
from harness.console import TOKEN
from harness.node import Node
from harness.restore import values, write
from harness.schemas import REGISTRY, call, record, register, url
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    started = Node(tmp_path_factory.mktemp("schemas"), {**REGISTRY, "admin.token": TOKEN, "console.listener": "plaintext"})
    started.start()
    try:
        yield started
    finally:
        started.stop()


def with_field(kind: object) -> str:
    return json.dumps({"type": "record", "name": "Order", "fields": [{"name": "total", "type": kind}]})


@pytest.mark.parametrize("transport", ["kafka", "http"])
def test_a_subject_is_registered_checked_compared_and_deleted(node: Node, tmp_path: pathlib.Path, transport: str) -> None:
    subject, file = f"{transport}/orders ä", tmp_path / "order.avsc"

    def schemas(command: str, *words: object, status: int = 0) -> str:
        return node.martlet("schemas", command, subject, *map(str, words), *["--schema-registry", url(node)] * (transport == "http"), status=status)

    for version, text in ((1, record("a", "b")), (2, record("new", "b")), (2, record("new", "b"))):
        file.write_text(text)
        assert f"compatible with {subject} (BACKWARD)" in schemas("check", file)
        registered = json.loads(schemas("register", file, "-o", "json"))
        assert registered["version"] == version
    assert '"name": "new"' in schemas("show", "--id", registered["id"])
    assert json.loads(schemas("show", 1, "-o", "json"))["schema"] == record("a", "b")
    changes = [line for line in schemas("diff").splitlines()[2:] if line[0] in "+-"]
    assert changes == ['-    {"name": "a", "type": "int", "default": 0},', '+    {"name": "new", "type": "int", "default": 0},']

    file.write_text(with_field("nothing"))
    assert "nothing is not defined" in schemas("check", file, status=1)
    file.write_text(with_field("int"))
    for command in ("check", "register"):
        assert "Order.total: the field is added without a default" in schemas(command, file, status=3)
    assert "NONE" in schemas("configure", "--compatibility", "none")
    schemas("check", file)

    schemas("delete", 1, "--permanent", status=1)
    schemas("delete", 1)
    assert [line["deleted"] for line in json.loads(schemas("list", "--deleted", "-o", "json"))] == [True, False]
    assert subject in node.martlet("schemas", "list")
    schemas("delete")
    assert "versions 1, 2 deleted permanently" in schemas("delete", "--permanent")
    schemas("list", "--deleted", status=1)


def test_an_import_keeps_ids_can_be_repeated_and_reports_conflicts(new_node: Callable[..., Node]) -> None:
    source, target = new_node(REGISTRY), new_node(REGISTRY)

    def run(*words: str, status: int = 0) -> str:
        return target.martlet("schemas", "import", "--from", url(source), *words, status=status)

    def use(subject: str, version: int) -> None:
        references = [{"name": "Money", "subject": "money", "version": version}]
        call(source, "POST", f"/subjects/{subject}/versions", {"schema": with_field("Money"), "references": references, "metadata": {"properties": {"k": "v"}}})

    for field in "abc":
        register(source, "money", record(field, name="Money"))
    register(source, ":.test:money", record("x"))
    use("a-live", 3)
    use("a-deleted", 2)
    for path in ("a-deleted", "money/versions/2", "money/versions/1", "money/versions/1?permanent=true"):
        call(source, "DELETE", f"/subjects/{path}")
    for scope in ("", "/money", "/:.test:"):
        call(source, "PUT", f"/config{scope}", {"compatibility": "FULL"})
    call(source, "PUT", "/mode/a-live", {"mode": "READONLY"})

    assert "5 imported, 0 unchanged, 2 soft-deleted" in run()
    # An interrupted import leaves this behind.
    call(target, "PUT", "/mode/money?force=true", {"mode": "IMPORT"})
    register(source, "later", record("later"))
    register(source, "gone", record("gone"))
    for query in ("", "?permanent=true"):
        call(source, "DELETE", f"/subjects/gone{query}")
    assert "1 imported, 5 unchanged, 0 soft-deleted" in run()
    for path in ("/schemas?subjectPrefix=:*:&deleted=true", "/config", "/config/money", "/config/:.test:", "/mode/a-live", "/mode/money"):
        assert call(target, "GET", path, status=None) == call(source, "GET", path, status=None)

    # Both registries skip the id that the source has deleted.
    taken = register(target, "own", record("own"))
    assert register(source, "money", record("d", name="Money")) == taken
    use("blocked", 4)
    output = run(status=1)
    assert f"money, version 4: Overwrite new schema with id {taken} is not permitted" in output and "its reference Money was not imported" in output
    run("--context", "old")
    assert call(target, "GET", "/subjects/:.old:money/versions/4")["id"] == taken


def test_an_import_ends_with_a_comparison_whose_remedies_work(new_node: Callable[..., Node]) -> None:
    source, target = new_node(REGISTRY), new_node(REGISTRY)
    guid = "00000000-0000-0000-0000-000000000007"

    def run(status: int = 0) -> str:
        return target.martlet("schemas", "import", "--from", url(source), status=status)

    def plant(node: Node, subject: str, **members: object) -> None:
        call(node, "PUT", f"/mode/{subject}", {"mode": "IMPORT"})
        call(node, "POST", f"/subjects/{subject}/versions", {"schema": record("h"), **members})
        call(node, "DELETE", f"/mode/{subject}")

    for subject, field in (("orders", "a"), ("orders", "b"), ("all gone", "c")):
        register(source, subject, record(field))
    call(source, "PUT", "/config/orders", {"normalize": True})
    call(source, "PUT", "/mode/orders", {"mode": "READONLY"})
    for alias in ("kept", "dropped"):
        call(source, "PUT", f"/config/{alias}", {"alias": "orders"})
    run()
    assert call(target, "GET", "/subjects/kept/versions") == [1, 2]

    for path in ("/mode/orders", "/config/dropped", "/subjects/orders/versions/2", "/subjects/orders/versions/2?permanent=true", "/subjects/all gone",
                 "/subjects/all gone?permanent=true"):
        call(source, "DELETE", path)
    call(source, "PUT", "/config/orders", {"normalize": None, "compatibility": "FULL"})
    plant(source, "headers-value", id=7, guid=guid)
    plant(target, "headers-value", id=7)
    output = run(status=1)
    for difference in ("orders, version 2: it is live here", "all gone, version 1: it is live here", "dropped: alias is not set in the source",
                       "orders: normalize is not set in the source", "orders: its mode is not set in the source", f"its GUID {guid} is unknown"):
        assert difference in output
    for remedy, permanently in dict.fromkeys(re.findall(r"`([^`]+)`(, then the same with --permanent)?", output)):
        program, *words = shlex.split(remedy)
        if program == "DELETE":
            call(target, program, words[0])
            continue
        target.martlet(*words)
        if permanently:
            target.martlet(*words, "--permanent")
    run()
    assert call(target, "GET", "/subjects/orders/versions/latest")["version"] == 1
    assert SchemaRegistryClient({"url": url(target)}).get_schema_by_guid(guid).schema_str == record("h")
    target.martlet("topics", "create", "headers", "--config", "confluent.value.schema.validation=true")
    records = [b"\1" + each + b"\2" for each in (hashlib.md5(record("h").encode()).digest(), uuid.UUID(guid).bytes)]
    write(target, "headers", records)
    assert values(target, "headers") == records


def produced(node: Node, topic: str, lines: str, *words: str) -> bytes:
    """The value of the topic's last record."""
    node.martlet("produce", topic, "--partition", "0", "--value-subject", f"{topic}-value", *words, stdin=lines)
    return bytes.fromhex(node.martlet("consume", topic, "--value-format", "hex").split()[-1])


def test_confluents_deserializers_read_what_produce_encodes(node: Node) -> None:
    client = SchemaRegistryClient({"url": url(node)})
    at = "2026-11-22T11:00:00.250+01:00"
    cases = [
        ("avro", with_field({"type": "long", "logicalType": "timestamp-millis"}), '{"type":"array","items":"Order"}', [{"total": at}], [],
         AvroDeserializer(client), [{"total": datetime.datetime.fromisoformat(at)}], '[{"total":true}]', "[0].total"),
        ("protobuf", "message Unused {}", 'syntax="proto3"; package google.rpc; import "Order"; message A {} message Status { int32 code=1; }', {"code": 5},
         ["--value-message", "Status"], ProtobufDeserializer(Status, {}, client), Status(code=5), '{"coed":1}', "coed"),
        ("json", '{"type":"integer"}', '{"properties":{"n":{"$ref":"Order"}}}', {"n": 1}, [],
         JSONDeserializer(None, schema_registry_client=client), {"n": 1}, '{"n":"1"}', "n"),
    ]
    for kind, inner, outer, value, words, deserializer, expected, invalid, field in cases:
        node.martlet("schemas", "register", f"{kind}-inner", "-", "--type", kind, stdin=inner)
        node.martlet("schemas", "register", f"{kind}-value", "-", "--type", kind, "--reference", f"Order={kind}-inner", stdin=outer)
        assert deserializer(produced(node, kind, json.dumps(value), *words), SerializationContext(kind, MessageField.VALUE)) == expected
        error = node.martlet("produce", kind, "--value-subject", f"{kind}-value", *words, stdin=f"{json.dumps(value)}\n{invalid}\n", status=1)
        assert f"the value of record 2 does not match {kind}-value, version 1: field {field}:" in error


def test_an_edited_export_is_encoded_again_unless_the_schema_has_a_rule(node: Node) -> None:
    register(node, "edits-value", record("n"))
    register(node, "edits-key", '"long"')
    produced(node, "edits", '7|{"n":1}', "--key-subject", "edits-key", "-K", "|")
    line = json.loads(node.martlet("consume", "edits", "-J"))
    assert line["keyDecoded"] == 7
    assert produced(node, "edits", json.dumps(line | {"valueDecoded": {"n": 2}}), "--input", "json")[5:] == b"\4"
    rule = {"name": "hide", "kind": "TRANSFORM", "type": "ENCRYPT", "mode": "WRITEREAD"}
    call(node, "POST", "/subjects/edits-value/versions", {"ruleSet": {"domainRules": [rule]}})
    assert "has the rule hide" in node.martlet("produce", "edits", "--value-subject", "edits-value", "--value", "{}", status=1)


def test_files_work_as_editors_and_shells_save_them(node: Node, tmp_path: pathlib.Path) -> None:
    file = tmp_path / "order.json"
    for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
        file.write_bytes(f'\ufeff// Orders\r\n["null", {record("n")}]\r\n'.encode(encoding))
        assert "version 1," in node.martlet("schemas", "register", "saved-value", str(file))
    file.write_bytes(f'// Aufträge\r\n["null", {record("n")}]'.encode("cp1252"))
    assert "version 1," in node.martlet("schemas", "register", "saved-value", str(file))
    file.write_bytes('// Orders\n{"type": "enum", "name": "E", "doc": "Größe", "symbols": ["A"]}'.encode("cp1252"))
    assert f"{file}, line 2: a string is not UTF-8" in node.martlet("schemas", "register", "odd-value", str(file), status=1)
    file.write_bytes('"int"'.encode("utf-16-le"))
    assert f"{file} cannot be read: it is neither UTF-8" in node.martlet("schemas", "register", "odd-value", str(file), status=1)
    assert produced(node, "saved", '\ufeff{"n":1}\r\n\r\n{"n":2}\r\n\r\n')[5:] == b"\2\4"


def test_an_import_reads_every_page_and_reports_what_it_leaves_out(node: Node) -> None:
    names = ["a\tb", "c", "d"]

    class Source(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            path, offset = self.path.partition("?")[0], int(self.path.partition("offset=")[2] or 0)
            replies = {"subjects": names[offset:offset + 2], "versions": [1], "1": {"version": 1, "id": 7, "schema": '"int"'}}
            if path == "/config/c":
                replies["c"] = {"normalize": True} | ({"compatibilityLevel": "BACKWARD"} if "defaultToGlobal" in self.path else {})
            last = path.rpartition("/")[2]
            body = json.dumps(replies.get(last, {"error_code": 40401})).encode()
            self.send_response(200 if last in replies else 404)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with http.server.HTTPServer(("127.0.0.1", 0), Source) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        command = ("schemas", "import", "--from", f"http://127.0.0.1:{server.server_port}", "--context", "paged")
        try:
            output = node.martlet(*command, status=1)
            assert "2 imported" in output and "no control characters" in output
            del names[0]
            node.martlet("schemas", "delete", ":.paged:d")
            assert "live in the source, but soft-deleted here" in node.martlet(*command, status=1)
            node.martlet("schemas", "delete", ":.paged:d", "--permanent")
            assert "1 imported" in node.martlet(*command)
        finally:
            server.shutdown()


def test_the_console_shows_versions_side_by_side_and_links_topics(node: Node) -> None:
    node.martlet("topics", "create", "shop-orders")
    for fields in (("id", "coupon", "total"), ("id", "total", "discount")):
        register(node, "shop-orders-value", record(*fields, "tax"))
    with chromium() as browser:
        page = browser.new_page()
        page.set_default_timeout(DEADLINE * 1000)
        page.goto(address(node, "schemas"))
        log_in(page, {"Admin token": TOKEN})
        page.get_by_role("link", name="shop-orders", exact=True).click()
        page.get_by_label("Sections of this page").get_by_role("link", name="Schemas").click()
        page.get_by_role("link", name="shop-orders-value").click()
        expect(page.locator("del")).to_contain_text("coupon")
        expect(page.locator("ins")).to_contain_text("discount")
        for width in (375, 1280):
            page.set_viewport_size({"width": width, "height": 800})
            assert page.evaluate("document.documentElement.scrollWidth") <= width
            photograph(page, f"subject-{width}")
        results = Axe().run(page)
        assert results.violations_count == 0, results.generate_report()
        page.get_by_label("Compare with").select_option("0")
        expect(page.get_by_role("heading", name="Version")).to_have_count(1)

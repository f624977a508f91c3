"""Records that the reference libraries wrote, as the console and `martlet consume` decode them, and the rest of the console's records tab."""

import base64
import csv
import datetime
import decimal
import io
import json
import pathlib
import socket
import struct
import subprocess
import sys
import uuid
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from axe_playwright_python.sync_playwright import Axe
from confluent_kafka import Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from playwright.sync_api import expect

from harness.browser import address, chromium, log_in, photograph, press
from harness.certificates import Certificates
from harness.console import TOKEN, Api
from harness.node import Node, binary
from harness.records import fresh
from harness.registry import Registry
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes

PROTOS = pathlib.Path(__file__).with_name("protos")
AT_MS = 1_893_456_000_007
ID = uuid.UUID("00112233-4455-6677-8899-aabbccddeeff")
CUSTOMER = {"type": "record", "name": "Customer", "namespace": "shop.people", "fields": [{"name": "id", "type": "long"}, {"name": "name", "type": "string"}]}


def logical(base: str, name: str, **more: object) -> dict[str, object]:
    return {"type": base, "logicalType": name, **more}


AVRO_FIELDS: dict[str, tuple[object, object, object]] = {
    "customer": ("shop.people.Customer", {"id": -(2**63), "name": "Zoë \x1b[31m"}, {"id": -(2**63), "name": "Zoë \x1b[31m"}),
    "flags": ({"type": "array", "items": ["null", "boolean", "int"]}, [None, True, -7], [None, True, -7]),
    "prices": ({"type": "map", "values": "double"}, {"tea": 0.1, "tiny": 1e-300, "odd": float("-inf")}, {"tea": 0.1, "tiny": 1e-300, "odd": "-Infinity"}),
    "weight": ("float", 0.1, 0.1),
    "state": ({"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}, "PAID", "PAID"),
    "earlier": (["null", "State"], "NEW", "NEW"),
    "seal": ({"type": "fixed", "name": "Seal", "size": 2}, b"\xff\x00", "/wA="),
    "total": (logical("bytes", "decimal", precision=38, scale=4), decimal.Decimal("-12345678901234567890123.0045"), "-12345678901234567890123.0045"),
    "day": (logical("int", "date"), datetime.date(1600, 2, 29), "1600-02-29"),
    "clock": (logical("long", "time-micros"), datetime.time(23, 59, 1, 5), "23:59:01.000005"),
    "at": (logical("long", "timestamp-millis"), datetime.datetime(2024, 12, 31, 1, 2, 3, 40_000, datetime.UTC), "2024-12-31T01:02:03.040Z"),
    "local": (logical("long", "local-timestamp-micros"), datetime.datetime(1969, 1, 1), "1969-01-01T00:00:00"),
    "uuid": (logical("string", "uuid"), ID, str(ID)),
}
"""Each field's type, its value in Python, and its value in JSON."""

ORDER = {
    **{"id": -(2**63), "big": 2**64 - 1, "small": -1, "unsigned": 2**32 - 1, "delta": -(2**31), "long_delta": -3, "f32": 2**32 - 1, "f64": 2**64 - 1},
    **{"s32": -5, "s64": -6, "weight": 0.1, "price": "NaN", "is_gift": True, "seal": "/wA=", "note": 'a "b"\n😀', "state": "LOST", "voucher": 0},
    **{"items": [{"sku": "tea", "count": 0}, {}], "history": ["PAID", 9], "readings": [1.5, -2], "by_name": {"": {}, "x": {"sku": "y"}}},
    **{"address": {"city": "Bern", "door": [{"code": "1"}, {}], "unpacked": [1, -1]}, "at": "1969-12-31T23:59:59.250Z", "took": "-0.000001s", "maybe": "0"},
    **{"extra": {"a": [None, 1.5, {"b": "c"}, []]}, "parent": {"card": "visa"}, "flags": {"-1": False}},
    "attachments": [{"@type": "type.googleapis.com/shop.orders.Order.Item"}, {"@type": "type.googleapis.com/google.protobuf.Duration", "value": "3s"}],
}


class Shop:
    """A node whose console uses a registry, and producers with Confluent's serializers."""

    def __init__(self, node: Node, registry: Registry):
        self.node, self.registry = node, registry
        self.api = Api(node, token=TOKEN)
        self.client = SchemaRegistryClient({"url": registry.url})
        self.producer = Producer({"bootstrap.servers": node.address, "enable.idempotence": True})

    def topic(self, partitions: int = 1) -> str:
        name = fresh("decoding")
        self.api.post("create-topic", topic=name, partitions=partitions)
        return name

    def write(self, topic: str, value: object, serializer: Callable[..., bytes] | None = None, key: bytes | None = None, **headers: bytes) -> None:
        context = SerializationContext(topic, MessageField.VALUE, list(headers.items()))
        self.producer.produce(topic, serializer(value, context) if serializer else value, key, 0, timestamp=AT_MS, headers=context.headers)

    def page(self, topic: str, **query: object) -> Any:
        assert self.producer.flush(DEADLINE) == 0
        return self.api.get("records", name=topic, **{"from": "oldest", **query})

    def consume(self, topic: str, *words: str, status: int = 0) -> subprocess.CompletedProcess[str]:
        assert self.producer.flush(DEADLINE) == 0
        done = subprocess.run([binary(), "consume", topic, "--bootstrap", self.node.address, *words], capture_output=True, text=True, timeout=DEADLINE)
        assert done.returncode == status, done.stderr
        return done

    def check(self, topic: str, expected: list[object], kind: str) -> None:
        values = [record["value"] for record in self.page(topic)["records"]]
        assert [(value.get("problem"), value.get("decoded", {}).get("format")) for value in values] == [(None, kind)] * len(expected)
        assert [json.loads(value["decoded"]["json"]) for value in values] == expected
        assert self.consume(topic, "--schema-registry", self.registry.url).stdout == "".join(value["decoded"]["json"] + "\n" for value in values)

    def customers(self, count: int) -> str:
        """A topic with Avro values and 64-bit keys."""
        topic, serializer = self.topic(), AvroSerializer(self.client, json.dumps(CUSTOMER))
        for number in range(count):
            self.write(topic, {"id": 2**62 + number, "name": f"Name {number}"}, serializer, struct.pack(">q", number), source=b"web" if number % 2 else b"app")
        return topic


@pytest.fixture(scope="module")
def shop(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    with Registry() as registry:
        config = {"admin.token": TOKEN, "console.listener": "plaintext", "console.schema-registry.url": registry.url + "/"}
        node = Node(tmp_path_factory.mktemp("decoding"), {**config, "log.message.timestamp.after.max.ms": 2**63 - 1})
        node.start()
        try:
            yield Shop(node, registry)
        finally:
            node.stop()


def test_avro_with_references_and_logical_types(shop: Shop) -> None:
    topic = shop.topic()
    shop.client.register_schema("people/customer v1", Schema(json.dumps(CUSTOMER), "AVRO"))
    record = {"type": "record", "name": "shop.Order", "fields": [{"name": name, "type": field[0]} for name, field in AVRO_FIELDS.items()]}
    schema = Schema(json.dumps(record), "AVRO", [SchemaReference("shop.people.Customer", "people/customer v1", 1)])
    written, shown = ({name: field[column] for name, field in AVRO_FIELDS.items()} for column in (1, 2))
    shop.write(topic, written, AvroSerializer(shop.client, schema))
    shop.write(topic, written, AvroSerializer(shop.client, schema, conf={"schema.id.serializer": header_schema_id_serializer}))
    shop.write(topic, "plain", AvroSerializer(shop.client, '"string"'))
    shop.write(topic, b"\xff\x00", AvroSerializer(shop.client, '"bytes"'))
    shop.check(topic, [shown, shown, "plain", "/wA="], "Avro")


def test_a_value_that_fits_only_one_record_of_a_union_needs_no_name(shop: Shop) -> None:
    def record(name: str, **fields: object) -> dict[str, object]:
        return {"type": "record", "name": name, "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}

    union = [record("A", x=["string", {"type": "enum", "name": "E", "symbols": ["RED"]}], id="int"), record("B", x="string", id="string")]
    topic, value = shop.topic(), {"event": {"x": "RED", "id": "s"}}
    shop.write(topic, value, AvroSerializer(shop.client, json.dumps(record("Outer", event=union))))
    shop.check(topic, [value], "Avro")


def test_protobuf_from_text_and_from_descriptors_matches_the_reference_json(shop: Shop, tmp_path: pathlib.Path) -> None:
    protoc = [sys.executable, "-m", "grpc_tools.protoc", f"-I{PROTOS}", "--include_imports", f"-o{tmp_path / 'set'}", "shop/order.proto"]
    subprocess.run(protoc, check=True)
    pool, texts = descriptor_pool.DescriptorPool(), {}
    for file in descriptor_pb2.FileDescriptorSet.FromString((tmp_path / "set").read_bytes()).file:
        added = pool.AddSerializedFile(file.SerializeToString())
        if file.name.startswith("shop/"):
            texts[base64.b64encode(added.serialized_pb).decode()] = (PROTOS / file.name).read_text()
    order, item = (message_factory.GetMessageClass(pool.FindMessageTypeByName(f"shop.orders.{name}")) for name in ("Order", "Order.Item"))
    messages = [json_format.ParseDict(ORDER, order(), descriptor_pool=pool), order(), item(sku="milk"), item(count=2)]
    options = {"preserving_proto_field_name": True, "always_print_fields_with_no_presence": True, "descriptor_pool": pool}
    for shop.registry.texts in ({}, texts):
        topic = shop.topic()
        for message in messages:
            conf = {"schema.id.serializer": header_schema_id_serializer} if message is messages[-1] else {}
            shop.write(topic, message, ProtobufSerializer(type(message), shop.client, conf))
        assert shop.registry.entries[-1]["schema"] in texts
        shop.check(topic, [json_format.MessageToDict(message, **options) for message in messages], "Protobuf")


def test_an_id_and_its_references_are_looked_up_in_the_context_of_the_topic(shop: Shop) -> None:
    first, topic = shop.customers(1), shop.topic()
    number = shop.registry.entries[-1]["id"]
    for subject, symbol in (("unit", "WRONG"), (":.other:unit", "RIGHT")):
        shop.registry.register(subject, {"schema": json.dumps({"type": "enum", "name": "Unit", "symbols": [symbol]})})
    body = {"schema": '["Unit"]', "references": [{"name": "Unit", "subject": "unit", "version": 1}]}
    shop.registry.register(f":.other:{topic}-value", body)["id"] = number
    shop.write(topic, struct.pack(">bI", 0, number) + b"\0\0")
    shop.check(first, [{"id": 2**62, "name": "Name 0"}], "Avro")
    shop.check(topic, ["RIGHT"], "Avro")


def test_a_windowed_key_is_decoded_and_a_key_that_is_not_printed_cannot_fail(shop: Shop) -> None:
    topic, registry = shop.topic(), ["--schema-registry", shop.registry.url]
    key = AvroSerializer(shop.client, '"string"')("tea", SerializationContext(topic, MessageField.KEY))
    shop.write(topic, b"1", key=key + struct.pack(">q", AT_MS))
    assert json.loads(shop.consume(topic, *registry, "--format", "%k").stdout) == {"key": "tea", "windowStart": AT_MS}
    shop.write(topic, b"2", key=key + b"?")
    assert shop.consume(topic, *registry).stdout == "1\n2\n"
    shop.consume(topic, *registry, "-K:", status=1)


def test_a_filter_finds_a_field_with_or_without_the_name_of_its_branch(shop: Shop) -> None:
    topic = shop.topic()
    events = [{"type": "record", "name": f"shop.{name}", "fields": [{"name": "order", "type": "long"}]} for name in ("Placed", "Cancelled")]
    number = shop.registry.register(f"{topic}-value", {"schema": json.dumps(events)})["id"]
    for payload in (b"\0\x0e", b"\2\x0e", b"\2\x10"):
        shop.write(topic, struct.pack(">bi", 0, number) + payload)
    placed, cancelled = '{"shop.Placed":{"order":7}}', '{"shop.Cancelled":{"order":7}}'
    for field, found in (("order=7", [placed, cancelled]), ("shop.Cancelled && order=7", [cancelled])):
        assert shop.consume(topic, "--schema-registry", shop.registry.url, "--field", field).stdout.split() == found


def test_an_edit_of_the_decoded_value_is_rejected(shop: Shop) -> None:
    line, copy = json.loads(shop.consume(shop.customers(1), "--schema-registry", shop.registry.url, "-J").stdout), shop.topic()
    shop.node.martlet("produce", copy, "--input", "json", stdin=json.dumps(line, sort_keys=True, indent=1))
    line["valueDecoded"]["id"] += 1
    assert "valueDecoded was changed" in shop.node.martlet("produce", copy, "--input", "json", stdin=json.dumps(line), status=1)
    del line["valueDecodedHash"]
    assert "valueDecoded was ignored" in shop.node.martlet("produce", copy, "--input", "json", stdin=json.dumps(line))
    shop.check(copy, [{"id": 2**62, "name": "Name 0"}] * 2, "Avro")


def test_the_console_writes_text_into_a_topic_with_a_schema_only_on_request(shop: Shop) -> None:
    filled, empty = shop.customers(1), shop.topic()
    shop.client.register_schema(f"{empty}-value", Schema('"string"', "AVRO"))
    for topic in (filled, empty):
        count = len(shop.page(topic)["records"])
        assert "have a schema" in shop.api.call("produce", {"topic": topic, "value": "{}"}, status=400)
        assert shop.api.post("produce", topic=topic, key="a tombstone").endswith(f"offset {count}")
        assert shop.api.post("produce", topic=topic, value="{}", ignoreSchema=True).endswith(f"offset {count + 1}")
    assert shop.api.post("produce", topic=shop.topic(), key="k", value="{}").endswith("offset 0")


def test_produce_and_consume_warn_by_an_outside_registry(shop: Shop) -> None:
    empty = shop.topic()
    shop.client.register_schema(f"{empty}-value", Schema('"string"', "AVRO"))
    assert "have a schema" in shop.node.martlet("produce", empty, "--value", "{}", "--schema-registry", shop.registry.url)
    assert "has no schema id" in shop.consume(empty, "--schema-registry", shop.registry.url).stderr


def test_the_console_encodes_with_an_outside_registry_but_never_changes_it(shop: Shop) -> None:
    topic, other = shop.topic(), shop.customers(1)
    shop.client.register_schema(f"{topic}-value", Schema('"string"', "AVRO"))
    assert shop.api.get("topic-subjects", name=topic) == {"hasRegistry": True, "subjects": [f"{topic}-value"]}
    shop.api.post("produce", topic=topic, value='"tea"', valueSchema={"subject": f"{topic}-value"})
    shop.check(topic, ["tea"], "Avro")
    assert "named after it" in shop.api.call("produce", {"topic": topic, "value": "{}", "valueSchema": {"subject": f"{other}-value"}}, status=403)
    assert "registry is off" in shop.api.call("register-schema", {"subject": "s", "type": "AVRO", "schema": '"int"'}, status=404)


def test_json_schema(shop: Shop) -> None:
    topic, value = shop.topic(), {"id": 2**63 - 1, "tags": ["ü", None]}
    shop.write(topic, value, JSONSerializer(json.dumps({"title": "Thing", "type": "object"}), shop.client))
    shop.check(topic, [value], "JSON Schema")


def test_integers_and_uuids_are_decoded_and_text_is_left_alone(shop: Shop) -> None:
    topic = shop.topic()
    for key in (struct.pack(">q", 42), struct.pack(">q", AT_MS), struct.pack(">i", -2), ID.bytes, b"order-12"):
        shop.write(topic, struct.pack(">d", 1.5), key=key)
    keys = [record["key"].get("decoded", {}).get("json") for record in shop.page(topic)["records"]]
    assert keys == ["42", str(AT_MS), "-2", f'"{ID}"', None]
    assert [record["offset"] for record in shop.page(topic, key=str(ID))["records"]] == [3]
    assert shop.page(topic, keyFormat="int32")["records"][0]["key"]["problem"] == "not a valid int32: it has 8 bytes instead of 4"
    printed = shop.consume(topic, "--key-format", "auto", "--value-format", "double", "--format", r"%k %v\n").stdout
    assert printed.splitlines() == [f"{key} 1.5" for key in (42, AT_MS, -2, ID, "order-12")]


def test_a_record_that_cannot_be_decoded_is_hex_with_the_reason(shop: Shop) -> None:
    topic = shop.customers(1)
    damaged = struct.pack(">bI", 0, shop.registry.entries[-1]["id"]) + b"\x02\x7e"
    for value in (damaged, b"\0\0\0\x7f\xffx", b"\0\0\0\x7f\xffy", b"text", None):
        shop.write(topic, value)
    page = shop.page(topic)
    problems = [record.get("value", {}).get("problem") for record in page["records"]]
    assert problems[1].endswith("the data ends too early") and problems[2] == "schema 32767: the registry does not have it"
    assert (problems[0], problems[4], shop.registry.requests.count("/api/schemas/ids/32767")) == (None, None, 1)
    assert shop.page(topic, field="id")["undecoded"] == 4
    done = shop.consume(topic, "--schema-registry", shop.registry.url, "--field", "id", status=1)
    assert len(done.stdout.splitlines()) == 1 and "first offset 1 of" in done.stderr and "the filter skipped 4 records" in done.stderr
    done = shop.consume(topic, "--schema-registry", shop.registry.url, status=1)
    assert done.stdout.splitlines()[1:] == [damaged.hex(), "0000007fff78", "0000007fff79", "text", ""]
    assert "the data ends too early" in done.stderr and "3 keys or values could not be decoded" in done.stderr
    lines = [json.loads(line) for line in shop.consume(topic, "--schema-registry", shop.registry.url, "--output", "json", status=1).stdout.splitlines()]
    assert (lines[0]["keyDecoded"], lines[0]["valueDecoded"]["id"], lines[1]["valueError"]) == (0, 2**62, problems[1])
    assert lines[1]["value"].encode() == damaged


def test_the_registry_is_reached_with_tls_and_a_password_and_its_failures_are_named(shop: Shop, new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    topic, certificates = shop.customers(1), Certificates(tmp_path / "certs")
    (tmp_path / "right").write_text("s3:cr et\r\n")
    (tmp_path / "wrong").write_text("s3:other\n")
    with Registry("reader:s3:cr et", certificates, shop.registry.entries) as registry, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        trusting = ["--schema-registry", registry.url, "--schema-registry-ca", certificates.ca]
        login = ["--schema-registry-user", "reader", "--schema-registry-password-file"]
        assert "Name 0" in shop.consume(topic, *trusting, *login, str(tmp_path / "right")).stdout
        for words, status, cause in (
            ([*trusting, *login, str(tmp_path / "wrong")], 1, "rejected the user or the password"),
            (trusting, 1, "requires a user and a password"),
            (trusting[:2], 1, "certificate"),
            (["--schema-registry", shop.registry.url.removesuffix("/api")], 1, "check the URL's path"),
            (["--schema-registry", f"http://127.0.0.1:{closed.getsockname()[1]}"], 1, "refused"),
            (["--schema-registry", registry.url.replace("//", "//reader:s3:a/b@")], 64, "must not contain credentials"),
        ):
            done = shop.consume(topic, *words, status=status)
            assert cause in done.stderr and "s3:" not in done.stderr and done.stdout == ""
        settings = {"url": registry.url, "ca": certificates.ca, "user": "reader", "password-file": str(tmp_path / "right")}
        node = new_node({f"console.schema-registry.{key}": value for key, value in settings.items()})
        node.martlet("topics", "create", "copy", "--partitions", "1")
        producer = Producer({"bootstrap.servers": node.address})
        producer.produce("copy", base64.b64decode(shop.page(topic)["records"][0]["value"]["base64"]))
        assert producer.flush(DEADLINE) == 0
        assert "Name 0" in Api(node).get("records", name="copy")["records"][0]["value"]["decoded"]["json"]


def test_filters_see_decoded_keys_and_values(shop: Shop) -> None:
    topic = shop.customers(120)
    shop.write(topic, b'{"id": 5, "items": [{"sku": "tea"}]}', key=b"11")
    for query, offsets in (
        ({"key": "11"}, [11, 120]),
        ({"header": "source=web", "field": f"id>={2**62 + 116}"}, [117, 119]),
        ({"field": f"id={2**62 + 1}"}, [1]),
        ({"field": "id>5 && name=Name 7 || id=5"}, [7, 120]),
        ({"field": "items.sku=tea"}, [120]),
        ({"search": 'NAME":"name 7"'}, [7]),
        ({"header": "sourc"}, []),
    ):
        for start, step in (("oldest", 1), ("newest", -1)):
            page = shop.page(topic, **query, **{"from": start})
            assert ([record["offset"] for record in page["records"]], page["searched"], page["undecoded"]) == (offsets[::step], 121, 0), query
        words = [word for name, text in query.items() for word in ("--contains" if name == "search" else f"--{name}", text)]
        assert shop.consume(topic, "--schema-registry", shop.registry.url, "--format", r"%o\n", *words).stdout.split() == list(map(str, offsets)), query
    assert "expected a field" in shop.api.call(f"records?name={topic}&field=%3D1", status=400)


def write_transactions(shop: Shop, topic: str) -> list[Producer]:
    """Each record's value is what becomes of its transaction. One stays open while its producer lives."""
    one, other = producers = [Producer({"bootstrap.servers": shop.node.address, "transactional.id": fresh("decoding")}) for _ in range(2)]
    for producer in producers:
        producer.init_transactions(DEADLINE)
        producer.list_topics(topic, DEADLINE)
    for outcome in ("committed", "aborted", "committed", "aborted", "open", "aborted", "committed"):
        producer = other if outcome == "open" else one
        producer.begin_transaction()
        producer.produce(topic, outcome, partition=0)
        assert producer.flush(DEADLINE) == 0
        if outcome != "open":
            (producer.commit_transaction if outcome == "committed" else producer.abort_transaction)(DEADLINE)
    return producers


def test_aborted_and_open_records_are_marked_before_and_after_an_open_transaction(shop: Shop) -> None:
    topic = shop.topic()
    _, still_open = write_transactions(shop, topic)

    def marks(start: str) -> list[tuple[str, str]]:
        return [(base64.b64decode(record["value"]["base64"]).decode(), record["transaction"]) for record in shop.page(topic, **{"from": start})["records"]]

    until("the last marker is written", lambda: marks("newest")[0] == ("committed", "committed"))
    for start in ("oldest", "newest"):
        assert [value == mark for value, mark in marks(start)] == [True] * 7
    still_open.abort_transaction(DEADLINE)
    until("the open transaction has ended", lambda: ("open", "aborted") in marks("oldest"))
    assert [value == mark for value, mark in marks("oldest")] == [True] * 4 + [False] + [True] * 2


def test_a_record_is_resent_byte_for_byte_but_not_by_a_read_only_viewer(shop: Shop) -> None:
    topic, target = shop.topic(), shop.topic(3)
    shop.write(topic, bytes(range(256)) * 100, key=b"\xff", trace=b"\x00\xfe")
    [original] = shop.page(topic, whole=1)["records"]
    change = {"topic": topic, "partition": 0, "offset": 0, "timestamp": AT_MS, "target": target}
    Api(shop.node).call("resend", change, {"Authorization": f"Bearer {TOKEN}"}, status=403)
    assert "no longer exists" in shop.api.call("resend", {**change, "timestamp": 1}, status=404)
    assert "no partition" in shop.api.call("resend", {**change, "targetPartition": 3}, status=400)
    assert shop.api.post("resend", **change, targetPartition=2) == f"copied offset 0 of {topic}-0 to {target}-2 at offset 0"
    [copy] = shop.page(target, whole=1)["records"]
    assert [copy[part] for part in ("key", "value", "headers")] == [original[part] for part in ("key", "value", "headers")]


def test_the_records_tab_decodes_steps_copies_exports_and_sends_again(shop: Shop) -> None:
    topic, target, faults = shop.customers(52), shop.topic(), []
    shop.write(topic, b"\0\0\0\x7f\xfe" + b"\xff" * 9000, key=ID.bytes)
    shop.write(topic, b"=1+1;@A1\n-2+3;-4", key=b"a-long-key-whose-beginning-is-like-all-others-0042")
    assert shop.producer.flush(DEADLINE) == 0
    aborting = Producer({"bootstrap.servers": shop.node.address, "transactional.id": topic})
    aborting.init_transactions(DEADLINE)
    aborting.begin_transaction()
    aborting.produce(topic, b"never", timestamp=AT_MS)
    assert aborting.flush(DEADLINE) == 0
    aborting.abort_transaction(DEADLINE)
    until("the marker is written", lambda: shop.page(topic, search="never")["records"][0]["transaction"] == "aborted")
    with chromium() as browser:
        context = browser.new_context(viewport={"width": 1280, "height": 900}, timezone_id="Asia/Kolkata", permissions=["clipboard-read", "clipboard-write"])
        context.set_default_timeout(DEADLINE * 1000)
        page = context.new_page()
        page.on("pageerror", lambda error: faults.append(str(error)))

        def look(name: str) -> None:
            for scheme, width in (("dark", 375), ("light", 1280)):
                page.emulate_media(color_scheme=scheme)
                page.set_viewport_size({"width": width, "height": 900})
                assert page.evaluate("document.documentElement.scrollWidth") <= width
                assert page.get_by_role("group", name="Records").evaluate("list => list.scrollWidth <= list.clientWidth")
                photograph(page, f"{name}-{scheme}")

        def export(kind: str) -> str:
            press(page, "Export")
            dialog.get_by_label("Format").select_option(kind)
            with page.expect_download() as download:
                dialog.get_by_role("button", name="Export").click()
            return download.value.path().read_text(encoding="utf-8-sig")

        page.goto(address(shop.node, "topic", name=topic))
        log_in(page, {"Admin token": TOKEN})
        rows, dialog = page.locator("tbody tr"), page.get_by_role("dialog")
        expect(rows.nth(0)).to_contain_text("aborted")
        expect(rows.nth(0)).to_contain_text("2030-01-01 05:30:00.007 +05:30")
        expect(page.locator(".record-key").nth(1)).to_have_text("a-long-key-whose…-like-all-others-0042")
        expect(rows.nth(2)).to_contain_text(f"{ID}00 00 00 7f fe ff")
        expect(rows.nth(2)).to_contain_text("schema 32766: the registry does not have it")
        expect(rows.nth(3)).to_contain_text(f'51{{"id":{2**62 + 51},"name":"Name 51"}}')
        page.get_by_text("Filter by key").click()
        look("decoded-records")

        # The export has all of a record that the list has truncated.
        exported = [json.loads(line) for line in export("jsonl").splitlines()]
        printed = shop.consume(topic, "--from", "5", "--output", "json", "--schema-registry", shop.registry.url, status=1).stdout
        assert exported == [json.loads(line) for line in printed.splitlines()] and exported[-1]["value"] != "never"
        assert [row["value"] for row in csv.DictReader(io.StringIO(export("csv")))][-2:] == ["'=1+1;'@A1\n'-2+3;-4", "never"]

        # Offset 5 is the last of the page.
        press(page, "5")
        press(page, "Next")
        expect(dialog.locator("h2")).to_have_text(f"{topic}-0, offset 4")
        press(page, "Previous")
        expect(dialog).to_contain_text("Avro · schema")
        expect(dialog).to_contain_text(f'"id": {2**62 + 5}')
        press(page, "Copy value")
        expect(dialog).to_contain_text("Copied the value.")
        assert json.loads(page.evaluate("navigator.clipboard.readText()")) == {"id": 2**62 + 5, "name": "Name 5"}
        look("decoded-record")
        found = Axe().run(page, "dialog", options={"preload": False, "resultTypes": ["violations"]})
        assert found.violations_count == 0, found.generate_report()
        press(page, "Send again")
        dialog.get_by_label("Topic").fill(target)
        press(page, "Send")
        expect(page.locator("#toast")).to_contain_text(f"to {target}-0 at offset 0")

        page.get_by_label("JSON field").fill("name=Name 2")
        expect(page.locator(".record-key")).to_have_text(["2"])
        expect(page.get_by_text("The filter skipped 3 records")).to_be_visible()

        # From an offset, Previous reads the records before the list.
        page.goto(address(shop.node, "topic", name=topic, partition=0, at=20, **{"from": "offset"}))
        press(page, "20")
        press(page, "Previous")
        expect(dialog.locator("h2")).to_have_text(f"{topic}-0, offset 19")
    assert faults == []

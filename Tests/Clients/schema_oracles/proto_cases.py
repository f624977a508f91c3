"""Random .proto files, changes and records, with the results of protoc and of the `protobuf` package."""

import base64
import copy
import dataclasses
import pathlib
import random
import re
import tempfile
from typing import Any

import grpc_tools
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from grpc_tools import protoc

SCALARS = ["int32", "int64", "uint32", "uint64", "sint32", "sint64", "fixed32", "fixed64", "sfixed32", "sfixed64", "bool", "string", "bytes", "float", "double"]
DEFAULTS = {"int32": "-5", "bool": "true", "string": r'"a\n\"é"', "double": "1.5", "Kind": "ONE"}
LIBRARY = """syntax = "proto3"; package lib; import "google/protobuf/descriptor.proto";
message Rule { sint32 min = 1; repeated string tags = 2; } extend google.protobuf.FieldOptions { Rule rule = 5000; }"""


@dataclasses.dataclass
class Field:
    name: str
    number: int
    type: str
    label: str
    oneof: str
    options: list[str]

    def text(self) -> str:
        label = "" if self.oneof or self.type.startswith("map") else self.label
        return f"{label} {self.type} {self.name}={self.number}" + (f"[{','.join(self.options)}];" if self.options else ";")


@dataclasses.dataclass
class Message:
    name: str
    statements: list[str]
    fields: list[Field]
    nested: list["Message"]

    def text(self) -> str:
        groups = {name: " ".join(field.text() for field in self.fields if field.oneof == name) for name in ("", "second", "first")}
        fields = [f"oneof {name} {{{body}}}" if name else body for name, body in groups.items() if body]
        return f"message {self.name} {{ {' '.join([inner.text() for inner in self.nested] + fields + self.statements)} }} // end\n"


class Generator:
    def __init__(self, chance: random.Random):
        self.chance = chance
        self.syntax = chance.choice(["proto2", "proto3", "proto3", "proto3", "proto2", "2023"])
        self.has_library = chance.random() < 0.25
        self.numbers = chance.sample(range(1, 300), 100)

    def some(self, *choices: str, share: float = 0.15) -> list[str]:
        return [choice for choice in self.chance.sample(choices, len(choices)) if self.chance.random() < share]

    def field(self) -> Field:
        choose, number = self.chance.choice, self.numbers.pop()
        kind = choose(SCALARS + ["Kind", "Kind", "Leaf", "Leaf", "google.protobuf.Timestamp"] + ["lib.Rule"] * self.has_library)
        label = choose({"proto2": ["optional", "optional", "required"], "proto3": ["", "", "optional"], "2023": ["", ""]}[self.syntax] + ["repeated"])
        field = Field(f"my_f{number}", number, kind, label, choose(["", "", "", "first", "second"]), self.some("deprecated=true", f"json_name='j{number}'"))
        if self.chance.random() < 0.12:
            field.type, field.oneof = f"map<{choose(['string', 'int64', 'bool'])},{kind}>", ""
        elif self.syntax != "proto3" and label != "repeated" and kind in DEFAULTS:
            field.options[:0] = self.some(f"default={DEFAULTS[kind]}", share=0.5)
        elif label == "repeated" and not field.oneof and "int" in kind:
            field.options += self.some("features.repeated_field_encoding=EXPANDED" if self.syntax == "2023" else "packed=true", share=0.5)
        if self.has_library:
            field.options += self.some(choose(["(lib.rule).min=-3", "(lib.rule)={min:1 tags:['b','a']}"]))
        return field

    def message(self, depth: int) -> Message:
        names = "reserved z, y;" if self.syntax == "2023" else 'reserved "z", "y";'
        statements = self.some("reserved 900 to max, 400, 500 to 510;", names, "option deprecated=true;", "enum Inner { I=0; }")
        fields = [self.field() for _ in range(self.chance.randint(0, 5))]
        return Message(f"M{self.numbers.pop()}", statements, fields, [self.message(depth - 1) for _ in range(self.chance.randint(0, depth))])

    def change(self, messages: list[Message]) -> None:
        message, how = self.chance.choice(messages + messages[0].nested), self.chance.randrange(10)
        if how == 0:
            message.nested = [] if message.nested else [self.message(0)]
        elif how == 1 or not message.fields:
            message.fields.append(self.field())
        elif how == 2:
            message.fields.pop()
        else:
            field = self.chance.choice(message.fields)
            attribute = self.chance.choice(["name", "number", "type", "type", "type", "label", "oneof", "oneof"])
            source = self.chance.choice(message.fields) if how == 3 else self.field()
            setattr(field, attribute, getattr(source, attribute))
            field.options = []


def case(chance: random.Random) -> dict[str, Any]:
    generator = Generator(chance)
    old = [generator.message(1) for _ in range(chance.randint(1, 2))]
    new = copy.deepcopy(old)
    for _ in range(chance.randint(1, 3)):
        generator.change(new)
    head = [f'{"edition" if generator.syntax == "2023" else "syntax"}="{generator.syntax}";', chance.choice(["", "package a.b;"])]
    head += ['import "lib.proto";'] * generator.has_library + [f'import {chance.choice(["", "public"])} "google/protobuf/timestamp.proto";']
    head += generator.some('option java_package="x";', "option java_multiple_files=true;", "option optimize_for=CODE_SIZE;", 'option go_package="g";')
    head += ["enum Kind { ZERO=0; TWO=2 [deprecated=true]; ONE=1; }", *generator.some("service S { rpc Get(Leaf) returns (stream Leaf); }")]
    texts = [" ".join(head + [message.text() for message in messages]) + "message Leaf { repeated int32 n=1; }" for messages in (old, new)]
    if chance.random() < 0.03:
        texts[1] = texts[1].replace("package a.b", "package a")
    test = {"type": "PROTOBUF", "old": texts[0], "text": texts[1], "imports": [{"name": "lib.proto", "text": LIBRARY}] * generator.has_library}
    return test | compiled(texts[1], chance)


def compiled(text: str, chance: random.Random) -> dict[str, Any]:
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "default").write_text(text)
        pathlib.Path(folder, "lib.proto").write_text(LIBRARY)
        if protoc.main(["protoc", f"-I{folder}", f"-I{grpc_tools.__path__[0]}/_proto", "--include_imports", f"-o{folder}/out", "default"]):
            return {"valid": False}
        files = descriptor_pb2.FileDescriptorSet.FromString(pathlib.Path(folder, "out").read_bytes()).file
    pool = descriptor_pool.DescriptorPool()
    for file in files:
        pool.Add(file)
    root = files[-1]
    # Generated classes have only the JSON names that the text has.
    for message in root.message_type:
        clear_implied_json_names(message)
    kind = pool.FindFileByName("default").message_types_by_name[root.message_type[0].name]
    record = json_format.ParseDict(document(kind, chance), message_factory.GetMessageClass(kind)())
    return {"valid": True, "descriptor": base64.b64encode(root.SerializeToString()).decode(), "json": json_format.MessageToJson(record, indent=None),
            "record": "00" + record.SerializeToString(deterministic=True).hex()}


def clear_implied_json_names(message: descriptor_pb2.DescriptorProto) -> None:
    for field in message.field:
        if not field.json_name.startswith("j"):
            field.ClearField("json_name")
    for inner in message.nested_type:
        clear_implied_json_names(inner)


def document(kind: Any, chance: random.Random) -> Any:
    def value(field: Any) -> Any:
        if field.message_type:
            return document(field.message_type, chance)
        by_type = {field.CPPTYPE_STRING: "/+8=", field.CPPTYPE_BOOL: True, field.CPPTYPE_ENUM: "TWO", field.CPPTYPE_FLOAT: 0.1, field.CPPTYPE_DOUBLE: -1e300,
                   field.CPPTYPE_UINT64: 2**64 - 1, field.CPPTYPE_INT64: -(2**63), field.CPPTYPE_UINT32: 2**32 - 1}
        return by_type.get(field.cpp_type, chance.choice([0, -1, 300]))

    if kind.name == "Timestamp":
        return chance.choice(["1969-12-31T23:59:59.250Z", "2024-02-29T10:00:00Z"])
    result = {}
    for field in kind.fields:
        if field.message_type and field.message_type.GetOptions().map_entry:
            result[field.name] = {str(value(field.message_type.fields[0])).lower(): value(field.message_type.fields[1])}
        elif not field.containing_oneof or field.containing_oneof.fields[0] == field:
            result[field.name] = [value(field), value(field)] if field.is_repeated else value(field)
    return result


def oneofs(text: str) -> set[tuple[str, str]]:
    """The number of each field in a oneof, with the oneof's name."""
    return {(number, name) for name, body in re.findall(r"oneof (\w+) {(.*?);}", text) for number in re.findall(r"my_f\d+=(\d+)", body)}


def complete(test: dict[str, Any], _: random.Random) -> list[str]:
    """Removes the results that the providers of release 7.0 are too old for, and returns notes on them."""
    moved = {number for number, _ in oneofs(test["old"]) ^ oneofs(test["text"])}
    test["moved"] = [name for name, number in re.findall(r"(my_f\d+)=(\d+)", test["text"]) if number in moved]
    notes = ["7.0 has no editions, so only protoc is compared"] * test["text"].startswith("edition")
    if notes or "(lib.rule)" in test["text"]:
        test.pop("fromDescriptor", None)
        return notes or ["7.0 drops the custom options of a descriptor"]
    return []

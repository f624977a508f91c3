"""Random Avro schemas, changes and records, with the results of the `avro` package."""

import copy
import io
import json
import random
from collections.abc import Iterator
from typing import Any

import avro.compatibility
import avro.errors
import avro.io
import avro.schema

DEFAULTS = {"null": [None], "boolean": [True], "int": [-7], "long": [2**60], "float": [1, 0.5], "double": [3, 1e21, 1.25e-5],
            "bytes": ["ÿ"], "string": ['é\n"']}
LOGICAL = [{"type": "int", "logicalType": "date"}, {"logicalType": "timestamp-micros", "type": "long"}, {"type": "string", "logicalType": "uuid"},
           {"scale": 2, "precision": 9, "type": "bytes", "logicalType": "decimal"}, {"type": "long", "logicalType": "own"}]
MONEY = {"type": "record", "name": "lib.Money", "fields": [{"name": "cents", "type": "long"}]}


class Generator:
    def __init__(self, chance: random.Random):
        self.chance = chance
        self.count = 0
        self.defined: list[str] = []

    def name(self, prefix: str) -> str:
        self.count += 1
        return f"{prefix}{self.count}"

    def decorated(self, value: dict[str, Any], **optional: object) -> dict[str, Any]:
        optional |= {"doc": self.chance.choice(["", "a\tb\x1f/😀"]), "z": 1.50, "connect.name": ["x", {"k": None}]}
        members = list(value.items()) + [member for member in optional.items() if self.chance.random() < 0.12]
        return dict(self.chance.sample(members, len(members)))

    def type(self, space: str, depth: int, kind: str = "") -> Any:
        choose = self.chance.choice
        kind = kind or choose(["plain"] * 4 + ["logical", "enum", "fixed", "named"] + ["array", "map", "union", "union", "record"] * (depth > 0))
        if kind == "union":
            kinds = self.chance.sample(["null", "int", "double", "string", "array", "map", "record", "enum"], choose([1, 2, 2, 3]))
            return [each if each in DEFAULTS else self.type(space, depth - 1, each) for each in kinds]
        if kind in ("array", "map"):
            return self.decorated({"type": kind, "items" if kind == "array" else "values": self.type(space, depth - 1)})
        if kind in ("record", "enum", "fixed"):
            return self.definition(kind, space, depth)
        if kind == "named" and self.defined:
            return ["null", choose(self.defined)]
        primitive = choose(list(DEFAULTS))
        return self.decorated(choose(LOGICAL)) if kind == "logical" else choose([primitive, primitive, self.decorated({"type": primitive})])

    def definition(self, kind: str, outer: str, depth: int) -> dict[str, Any]:
        name, space = self.name("T"), self.chance.choice([outer, outer, "a", "a.b"])
        spellings = [{"name": name, "namespace": space}, {"name": f"{space}.{name}" if space != outer else name}]
        result: dict[str, Any] = {"type": kind, **self.chance.choice(spellings)}
        self.defined += [f"{space}.{name}"] * bool(space)
        if kind == "record":
            result["fields"] = [self.field(space, depth - 1) for _ in range(self.chance.randint(1, 3))]
        else:
            result |= {"size": 2} if kind == "fixed" else {"symbols": ["A", "B", "C"]} | self.chance.choice([{}, {"default": "A"}])
        return self.decorated(result, aliases=[self.name("z.Old"), self.name("Old")])

    def field(self, space: str, depth: int) -> dict[str, Any]:
        result = {"name": self.name("f"), "type": self.type(space, depth)}
        first = result["type"][0] if isinstance(result["type"], list) else result["type"]
        values = (DEFAULTS | {"array": [[]], "map": [{}], "enum": ["A"]}).get(first["type"] if isinstance(first, dict) else first)
        if values and self.chance.random() < 0.6:
            result["default"] = self.chance.choice(values)
        return self.decorated(result, order=self.chance.choice(["ascending", "ignore"]), aliases=[self.name("z"), self.name("a")])

    def change(self, schema: dict[str, Any]) -> None:
        self.defined = []
        node, how = self.chance.choice(list(named_parts(schema))), self.chance.randrange(6)
        if how == 0:
            node |= {"aliases": [node["name"]] * self.chance.randrange(2), "name": node["name"] + "x"}
        elif "fields" in node:
            node["fields"] = node["fields"][:-1] if how < 3 else [*node["fields"], self.field("", 1)]
        elif "symbols" in node:
            node["symbols"] = ["A", *self.chance.sample("BCD", how % 4)]
        elif "size" in node:
            node["size"] = how
        else:
            node.pop("default", None)
            widened = [*(node["type"] if isinstance(node["type"], list) else [node["type"]]), "boolean"]
            node["type"] = widened if how < 3 else self.type("", 1, "plain" if how < 5 else "")


def named_parts(value: Any) -> Iterator[dict[str, Any]]:
    if isinstance(value, dict) and "name" in value:
        yield value
    for inner in value.values() if isinstance(value, dict) else value if isinstance(value, list) else []:
        yield from named_parts(inner)


def case(chance: random.Random) -> dict[str, Any]:
    generator, has_import = Generator(chance), chance.random() < 0.15
    generator.defined += ["lib.Money"] * 3 * has_import
    old = generator.type("", 3, "record")
    new = copy.deepcopy(old)
    for _ in range(chance.randint(1, 2)):
        generator.change(new)
    imports = [{"name": "lib.Money", "text": json.dumps(MONEY)}] * has_import
    return {"type": "AVRO", "old": json.dumps(old), "text": json.dumps(new), "imports": imports}


def datum(schema: Any, chance: random.Random, depth: int = 0) -> Any:
    if schema.type == "union":
        return datum(chance.choice(schema.schemas) if depth < 5 else schema.schemas[0], chance, depth)
    if schema.type == "record":
        return {field.name: datum(field.type, chance, depth + 1) for field in schema.fields}
    if schema.type in ("array", "map"):
        items = [datum(schema.items if schema.type == "array" else schema.values, chance, depth + 1) for _ in range(chance.randint(1, 2))]
        return items if schema.type == "array" else {f"k{index}": item for index, item in enumerate(items)}
    if schema.type in ("bytes", "fixed"):
        return bytes([chance.randint(1, 254)]) * getattr(schema, "size", 3)
    return {"enum": "A", "float": 0.5, "double": chance.random(), "int": chance.randint(-10**5, 10**5), "long": chance.randint(-2**54, 2**54),
            "string": "é", "boolean": True, "null": None}[schema.type]


def complete(test: dict[str, Any], chance: random.Random) -> list[str]:
    """Adds a record, and returns notes on the references."""
    notes = []
    if '"namespace":""' in test.get("canonical", "") and test.pop("normalized", None):
        notes.append("Java's normalization renames a type without a namespace, and is not compared")
    if test["imports"] or "canonical" not in test:
        return notes
    # Without logical types, the package writes any number or bytes.
    new, old = (avro.schema.parse(test[key].replace("logicalType", "hidden")) for key in ("text", "old"))
    stream = io.BytesIO()
    try:
        avro.io.DatumWriter(new).write(datum(new, chance), avro.io.BinaryEncoder(stream))
        test["record"] = stream.getvalue().hex()
    except avro.errors.AvroTypeException:
        notes.append("Python chooses the wrong branch of a union, so there is no record")
    for direction, pair in (("backward", (new, old)), ("forward", (old, new))):
        result = avro.compatibility.ReaderWriterCompatibilityChecker().get_compatibility(*pair)
        agrees = (result.compatibility is avro.compatibility.SchemaCompatibilityType.compatible) == test.get(direction)
        notes.append("Python's verdict is Java's" if agrees else "Python's verdict differs from Java's, which decides")
    return notes

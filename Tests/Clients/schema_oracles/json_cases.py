"""Random JSON Schemas, changes and documents, with the results of the `jsonschema` package."""

import copy
import json
import random
from collections.abc import Iterator
from typing import Any

import jsonschema

NAMES = ["a", "b", "c", "ab"]
SCALARS = [None, True, False, -1, 0, 1, 2, 3, 4, 6, 0.5, 2.5, "", "a", "b", "ab", "abc", "ba"]
KEYWORDS = {
    "null": [], "boolean": [], "string": ["minLength", "maxLength", "pattern"], "integer": ["minimum", "maximum", "multipleOf"],
    "number": ["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"],
    "array": ["items", "items", "prefixItems", "minItems", "maxItems", "uniqueItems", "contains", "maxContains", "unevaluatedItems"],
    "object": ["properties", "additionalProperties", "required"] * 3
    + ["patternProperties", "minProperties", "maxProperties", "propertyNames", "dependentRequired", "dependentSchemas", "unevaluatedProperties"],
}
GENERAL = ["anyOf", "oneOf", "oneOf", "allOf", "not", "if", "enum", "const", "type"]
DOCUMENTS = 150


class Generator:
    def __init__(self, chance: random.Random):
        self.chance = chance
        self.is_draft_7 = chance.random() < 0.5
        self.nodes: list[dict[str, Any]] = []

    def schema(self, depth: int, kind: str = "") -> dict[str, Any]:
        kind = kind or self.chance.choice([*KEYWORDS, "", ""] + ["object"] * 2 * depth if depth > 0 else list(KEYWORDS)[:5])
        node: dict[str, Any] = {"type": kind} if kind else {}
        self.nodes.append(node)
        for _ in range(self.chance.randint(1, 3) if kind else 1):
            self.add(node, depth)
        return node

    def inner(self, depth: int) -> Any:
        """The schema of a property or an item, which may be recursive."""
        return self.chance.choice([False, True, {"$ref": "#"}, {"$ref": "#/$defs/d"}]) if self.chance.random() < 0.25 else self.schema(depth)

    def add(self, node: dict[str, Any], depth: int) -> None:
        own = KEYWORDS.get(str(node.get("type")))
        if keywords := GENERAL if own is None or (depth > 0 and self.chance.random() < 0.15) else own:
            self.assign(node, self.chance.choice(keywords), depth - 1)

    def assign(self, node: dict[str, Any], keyword: str, depth: int) -> None:
        choose, names = self.chance.choice, self.chance.sample(NAMES, self.chance.randint(1, 2))
        kind = node["type"] if isinstance(node.get("type"), str) and depth >= 0 else ""
        constants = {"type": self.chance.sample(list(KEYWORDS), 3), "enum": self.chance.sample(SCALARS, 4), "const": choose(SCALARS), "required": names[:1],
                     "pattern": choose(["^a", "b$"]), "multipleOf": choose([0.5, 2, 4]), "uniqueItems": True, "propertyNames": {"maxLength": choose([1, 2])}}
        if keyword in ("anyOf", "oneOf", "allOf"):
            node[keyword] = (node.get(keyword) or [self.schema(depth, kind)]) + [self.schema(depth, kind)]
        elif keyword in ("not", "if", "then", "else"):
            node |= {key: self.schema(depth, kind) for key in (["if", "then", "else"] if keyword == "if" else [keyword])}
        elif keyword in ("properties", "patternProperties"):
            node[keyword] = node.get(keyword, {}) | {name: self.inner(depth) for name in names}
        elif keyword.startswith("dependen"):
            value = names[-1:] if keyword == "dependentRequired" else {"required": [choose(NAMES)]}
            node["dependencies" if self.is_draft_7 else keyword] = {names[0]: value}
        elif keyword == "prefixItems":
            first, rest = ("items", "additionalItems") if self.is_draft_7 else (keyword, "items")
            node |= {first: [self.inner(depth) for _ in names], rest: self.inner(depth)}
        elif keyword.startswith(("additional", "unevaluated")):
            node[keyword] = choose([False, self.inner(depth)])
        elif keyword in ("items", "contains"):
            node[keyword] = self.schema(depth)
        else:
            node[keyword] = constants.get(keyword, self.chance.randint(0, 3))

    def change(self, root: dict[str, Any]) -> None:
        reachable = {id(part) for part in objects({key: value for key, value in root.items() if key != "$defs"})} | {id(root)}
        node, how = self.chance.choice([node for node in self.nodes if id(node) in reachable]), self.chance.randrange(3)
        keys = [key for key in node if key[0] != "$"]
        if how == 0 or not keys:
            self.add(node, 1)
        elif how == 1:
            del node[self.chance.choice(keys)]
        else:
            self.assign(node, self.chance.choice(keys), 0)

    def document(self, schema: Any, depth: int = 0) -> Any:
        """A value that is often, but not always, of the shape that the schema has."""
        choose = self.chance.choice
        schema = schema if isinstance(schema, dict) and self.chance.random() < 0.93 else {}
        schema = schema | choose(schema.get("anyOf", []) + schema.get("oneOf", []) + schema.get("allOf", []) or [{}])
        kind = schema.get("type") or choose(list(KEYWORDS))
        kind, count = choose(kind) if isinstance(kind, list) else kind, self.chance.randint(0, max(0, 4 - depth))
        if kind == "object":
            names = self.chance.sample([*NAMES, "z"], count) + schema.get("required", [])
            return {name: self.document(schema.get("properties", {}).get(name, schema.get("additionalProperties")), depth + 2) for name in names}
        if kind == "array":
            return [self.document(schema.get("items"), depth + 2) for _ in range(count)]
        return choose([value for value in SCALARS if jsonschema.Draft7Validator.TYPE_CHECKER.is_type(value, kind)])


def objects(value: Any) -> Iterator[Any]:
    yield value
    for inner in value.values() if isinstance(value, dict) else value if isinstance(value, list) else []:
        yield from objects(inner)


def case(chance: random.Random) -> dict[str, Any]:
    """A direction has the verdict False if a document proves it, and otherwise none."""
    generator = Generator(chance)
    validator = jsonschema.Draft7Validator if generator.is_draft_7 else jsonschema.Draft202012Validator
    new = generator.schema(2)
    new |= {"$schema": validator.META_SCHEMA["$id"], "$defs": {"d": generator.schema(1)}}
    old = copy.deepcopy(new)
    for _ in range(chance.randint(1, 2)):
        generator.change(new)
    validators = validator(old), validator(new)
    by_outcome: dict[tuple[bool, ...], list[str]] = {}
    for text in sorted({json.dumps(generator.document(chance.choice([old, new]))) for _ in range(DOCUMENTS)}):
        by_outcome.setdefault(tuple(each.is_valid(json.loads(text)) for each in validators), []).append(text)
    test: dict[str, Any] = {"type": "JSON", "old": json.dumps(old), "text": json.dumps(new), "valid": True}
    test["documents"] = {text: outcome[1] for outcome, texts in by_outcome.items() for text in chance.sample(texts, min(3, len(texts)))}
    return test | {direction: False for direction, outcome in (("backward", (True, False)), ("forward", (False, True))) if outcome in by_outcome}

"""Prints seeded requests with the responses of an empty, disposable schema registry, as JSON lines for registry/test_registry_oracle.py.

    python -m schema_oracles.registry_cases URL 12 >registry/oracle-cases.jsonl

The number counts the cases of each kind. Each case has a context of its own, so its ids do not depend on the others.
"""

import json
import random
import sys
from collections.abc import Iterator
from typing import Any

from harness import schemas
from schema_oracles import avro_cases, proto_cases

Request = tuple[str, str, dict[str, Any] | None]


def some(chance: random.Random, **members: object) -> dict[str, Any]:
    return {name: value for name, value in members.items() if chance.random() < 0.5}


def evolution(test: dict[str, Any], context: str) -> Iterator[Request]:
    """The texts, GUIDs and verdicts of a schema and its change."""
    references = []
    for file in test["imports"]:
        yield "POST", f"/subjects/{context}library/versions", {"schemaType": test["type"], "schema": file["text"]}
        references.append({"name": file["name"], "subject": "library", "version": 1})
    old, new = ({"schemaType": test["type"], "schema": test[key], "references": references} for key in ("old", "text"))
    yield "POST", f"/subjects/{context}plain/versions", old
    yield "POST", f"/compatibility/subjects/{context}plain/versions/latest", new
    yield "POST", f"/subjects/{context}normalized/versions?normalize=true", new
    yield "POST", f"/compatibility/subjects/{context}normalized/versions/latest", old
    if "descriptor" in test:
        yield "POST", f"/subjects/{context}descriptor/versions", new | {"schema": test["descriptor"]}


def avro(chance: random.Random, context: str) -> Iterator[Request]:
    return evolution(avro_cases.case(chance), context)


def protobuf(chance: random.Random, context: str) -> Iterator[Request]:
    test = proto_cases.case(chance)
    while not test["valid"] or test["text"].startswith("edition"):
        test = proto_cases.case(chance)
    return evolution(test, context)


def metadata(chance: random.Random) -> dict[str, Any]:
    return some(chance, tags={"Order.b": ["Z", "PII"], "Order.a": ["X"]}, properties={"owner": chance.choice("aé"), chance.choice("xy"): "1"})


def contracts(chance: random.Random, context: str) -> Iterator[Request]:
    """A version also inherits metadata from the one before and from the settings. Confluent's community edition stores no rules."""
    settings = some(chance, defaultMetadata=metadata(chance), overrideMetadata=metadata(chance))
    if chance.random() < 0.5:
        yield "PUT", f"/config/{context}s", {"compatibility": "NONE"} | settings
    for _ in range(3):
        plain = {"schema": schemas.record(*chance.choice(["a", "ab"]))}
        body = plain | some(chance, metadata=metadata(chance))
        yield "POST", f"/subjects/{context}s/versions", body
        yield "POST", f"/subjects/{context}s", chance.choice([plain, body])


def versions(chance: random.Random, context: str) -> Iterator[Request]:
    """Registrations, soft deletions and settings in any order."""
    for _ in range(20):
        subject = context + chance.choice("sst")
        body = {"schema": chance.choice([schemas.record("a"), schemas.record("a", "b"), schemas.record("c"), '"int"'])}
        version = chance.choice([1, 2, "latest"])
        deleted = chance.choice(["", "?deleted=true"])
        choices: list[Request] = [
            ("POST", f"/subjects/{subject}{deleted}", body),
            ("GET", f"/subjects/{subject}/versions{deleted}", None),
            ("GET", f"/subjects/{subject}/versions/{version}{deleted}", None),
            ("DELETE", f"/subjects/{subject}/versions/{version}", None),
            ("DELETE", f"/subjects/{subject}", None),
            ("PUT", f"/config/{subject}", {"compatibility": chance.choice(["NONE", "FULL_TRANSITIVE"])}),
            ("GET", f"/config/{subject}", None),
            ("PUT", f"/mode/{subject}", {"mode": chance.choice(["READONLY", "READWRITE", "READWRITE"])}),
            ("POST", f"/compatibility/subjects/{subject}/versions/{version}", body),
        ]
        yield ("POST", f"/subjects/{subject}/versions", body) if chance.random() < 0.4 else chance.choice(choices)


def main(url: str, count: str) -> None:
    for kind in (avro, protobuf, contracts, versions):
        for seed in range(int(count)):
            name = f"{kind.__name__}-{seed}"
            steps = [{"request": request, "response": schemas.outcome(url, *request)} for request in kind(random.Random(seed), f":.{name}:")]
            print(json.dumps({"name": name, "steps": steps}, separators=(",", ":")))


if __name__ == "__main__":
    main(*sys.argv[1:])

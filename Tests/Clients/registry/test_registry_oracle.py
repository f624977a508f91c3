"""Replays the requests that schema_oracles/registry_cases.py has recorded from Confluent's Schema Registry 8.3.1."""

import json
import pathlib
from collections.abc import Callable
from typing import Any

import pytest

from harness import schemas
from harness.node import Node

pytestmark = pytest.mark.computes

CASES = pathlib.Path(__file__).with_name("oracle-cases.jsonl")

DELIBERATE = {
    ("avro-5", 2): "normalizing keeps a type outside all namespaces there",
    ("protobuf-10", 5): "a descriptor keeps its custom options",
    ("contracts-3", 4): "empty metadata finds a version without any",
}
"""The steps whose responses differ. A case ends there."""


def agrees(actual: Any, recorded: Any) -> bool:
    if not isinstance(actual, dict) or not isinstance(recorded, dict):
        return actual == recorded
    if recorded == {"error_code": 40901}:
        # The code of Confluent's releases up to 8.1.
        return actual == {"error_code": 409}
    # Martlet describes a version in the same way on every route, and omits `deleted` if it is false.
    described = {"subject": None, "deleted": False} | actual
    return described == {name: described[name] for name in ("subject", "deleted")} | recorded


@pytest.mark.parametrize("kind", ["avro", "protobuf", "contracts", "versions"])
def test_the_responses_are_those_of_confluents_registry(new_node: Callable[..., Node], kind: str) -> None:
    registry = schemas.url(new_node(schemas.REGISTRY))
    cases = [case for case in map(json.loads, CASES.read_text().splitlines()) if case["name"].startswith(kind)]
    assert cases
    for case in cases:
        for number, step in enumerate(case["steps"]):
            actual = schemas.outcome(registry, *step["request"])
            if reason := DELIBERATE.get((case["name"], number)):
                assert "id" in actual and not agrees(actual, step["response"]), reason
                break
            assert agrees(actual, step["response"]), f"{case['name']}, step {number}: {actual} for {step}"

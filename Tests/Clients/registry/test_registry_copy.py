"""A node's copy of the registry: how it is loaded, and the responses that are kept with it."""

import json
from collections.abc import Callable

import pytest

from harness.node import Node
from harness.schemas import REGISTRY, call, record, register

pytestmark = pytest.mark.computes(seconds=2)


def test_a_topic_of_many_pieces_is_replayed_in_order(new_node: Callable[..., Node]) -> None:
    """A piece has 512 KiB, so a deletion is often in the piece after its schema."""
    node = new_node(REGISTRY)
    for n in range(20):
        register(node, f"s{n}", json.dumps({"type": "fixed", "name": f"F{n}", "size": 1, "doc": "x" * 200_000}))
        if n % 2:
            call(node, "DELETE", f"/subjects/s{n - 1}")
            call(node, "DELETE", f"/subjects/s{n - 1}?permanent=true")
    before = call(node, "GET", "/schemas?deleted=true")
    assert [len(each["schema"]) > 200_000 for each in before] == [True] * 10
    node.stop()
    node.start()
    assert call(node, "GET", "/schemas?deleted=true") == before


def test_a_repeated_look_up_follows_a_deletion(new_node: Callable[..., Node]) -> None:
    node = new_node(REGISTRY)
    path = f"/schemas/ids/{register(node, 's', record('a'))}"
    call(node, "DELETE", "/subjects/s")
    for _ in range(3):
        assert call(node, "GET", path)["schema"] == record("a")
    call(node, "DELETE", path, status=405)
    call(node, "DELETE", "/subjects/s?permanent=true")
    call(node, "GET", path, status=404)

"""What an operator gives to a new link, and what the link leaves to the operator."""

from collections.abc import Callable

import pytest

from harness import schemas
from harness.mirror import SETTINGS, Link, Site
from harness.node import Node

pytestmark = pytest.mark.sleeps(seconds=5)


def test_a_standby_reports_the_users_and_schemas_that_it_lacks(new_node: Callable[..., Node]) -> None:
    source, target = (new_node(SETTINGS | {"schema-registry.listen": "127.0.0.1:0"}) for _ in range(2))
    link = Link(Site(source), Site(target))
    link.source.create(link.name)
    for node, user in [(source, "alice"), (source, "bob"), (target, "bob")]:
        node.martlet("users", "set", user, stdin="secret\n")
    for fields in ["a", "ab"]:
        schema_id = schemas.register(source, "orders-value", schemas.record(*fields))
        target.martlet("schemas", "import", "--from", schemas.url(source))
        assert schemas.call(target, "GET", f"/schemas/ids/{schema_id}")["schema"] == schemas.record(*fields)
    lost = schemas.register(source, "orders-value", schemas.record(*"abc"))
    link.create("--read-only")
    assert link.finding("users-missing").endswith(": alice")
    source.kill()
    report = link.run("promote", "--force", "--execute")
    assert "alice" in report and f"orders-value (id {lost})" in report
    assert schemas.register(target, "people-value", schemas.record("age")) > 10_000_000


def test_a_mirrored_record_never_gets_another_schema(new_node: Callable[..., Node]) -> None:
    source, target = (new_node(SETTINGS | schemas.REGISTRY) for _ in range(2))
    link = Link(Site(source), Site(target))
    topic, unrelated = link.source.create(link.name), link.source.create("unrelated")
    assert schemas.register(source, f"{topic}-value", schemas.record("cents")) == schemas.register(target, "people-value", schemas.record("age"))
    assert "other schemas" in link.create("--read-only", status=1)
    importing = ["schemas", "import", "--from", schemas.url(source), "--context", "east"]
    target.martlet(*importing)
    link.create("--read-only")

    carried = schemas.register(source, f"{topic}-value", schemas.record("cents", "tax"))
    assert schemas.register(target, "people-value", schemas.record("age", "height")) > 10_000_000
    assert f"{topic}-value (id {carried})" in link.run("promote", "--execute", status=None)
    assert link.states() == {topic: "copying"}
    target.martlet(*importing)
    schemas.register(source, f"{unrelated}-value", schemas.record("other"))
    link.promote()


def test_commas_separate_expressions(new_node: Callable[..., Node]) -> None:
    link = Link(Site(new_node(SETTINGS)), Site(new_node(SETTINGS)))
    for topic in ["a", "bb", "c", "d"]:
        link.source.create(topic)
    link.run("create", "--from", link.source.address, "--topics", "a, b{1,2},c", "--exclude-topics", "c,d", "--groups", "x,y[,]z")
    assert list(link.states()) == ["a", "bb"] and link.status()["groupPatterns"] == ["x", "y[,]z"]

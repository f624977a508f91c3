"""The commands that a mirror advises in its errors, run as printed."""

import re
import shlex
from collections.abc import Callable

import pytest

from harness.archive import QUICK, archiving_node
from harness.faulty_store import FaultyStore
from harness.mirror import SETTINGS, Link, Site
from harness.node import Node

pytestmark = pytest.mark.sleeps(seconds=5)


def test_the_promotion_that_an_error_advises_concerns_only_its_topic(new_node: Callable[..., Node]) -> None:
    link = Link(Site(new_node(SETTINGS)), Site(new_node(SETTINGS)))
    topic, lookalike = (link.source.create(f"{link.name}{separator}a") for separator in ".-")
    link.create()
    change = ["topics", "alter", topic, "--config=retention.ms=86400000"]
    [line] = re.findall("`martlet (mirror promote [^`]*)`", link.target.run(*change, status=1).stderr)
    link.wait("the dry run passes", lambda: link.target.run(*shlex.split(line), status=None).returncode == 0)
    link.target.run(*shlex.split(line), "--execute")
    link.target.run(*change)
    assert link.states()[lookalike] == "copying"


def test_a_topic_is_tiered_as_on_the_source(new_node: Callable[..., Node], store: FaultyStore) -> None:
    source, target = (Site(archiving_node(new_node, store.endpoint, SETTINGS | QUICK | {"archive": f"s3://records/{name}"})) for name in "ab")
    link = Link(source, target)
    source.create(link.name, 1, "remote.storage.enable=true")
    link.create()
    target.run(*link.remedy("topic-tiered", "topics alter"))
    link.wait("the finding is gone", lambda: all(found["code"] != "topic-tiered" for found in link.status()["findings"]))

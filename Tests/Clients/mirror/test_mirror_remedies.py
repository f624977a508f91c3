"""The commands that a mirror advises in its errors, run as printed."""

import json
import re
import shlex
import subprocess
from collections.abc import Callable

import pytest

from harness.archive import QUICK, archiving_node
from harness.faulty_store import FaultyStore
from harness.mirror import SETTINGS, Link, Site
from harness.node import Node, binary
from harness.waiting import DEADLINE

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


@pytest.mark.parametrize("group", ["Bob's nightly job", "-job"])
def test_a_stopped_group_of_any_name_is_moved(new_node: Callable[..., Node], group: str) -> None:
    link = Link(Site(new_node(SETTINGS)), Site(new_node(SETTINGS)))
    link.source.write(topic := link.source.create(link.name), 3)
    link.source.commit(group, topic, 2)
    link.run("create", "--from", link.source.address, "--topics", topic)
    findings = json.loads(link.target.run("mirror", "promote", link.name, "--json", status=1).stdout)["findings"]
    [line] = re.findall("`martlet (mirror move-group [^`]*)`", " ".join(found["remedy"] for found in findings))
    subprocess.run([binary(), *shlex.split(line)], env={"MARTLET_BOOTSTRAP": link.target.address}, check=True, timeout=DEADLINE)
    link.wait("the group has moved", lambda: link.states("groups") == {group: "moved"})


def test_a_topic_is_tiered_as_on_the_source(new_node: Callable[..., Node], store: FaultyStore) -> None:
    source, target = (Site(archiving_node(new_node, store.endpoint, SETTINGS | QUICK | {"archive": f"s3://records/{name}"})) for name in "ab")
    link = Link(source, target)
    source.create(link.name, 1, "remote.storage.enable=true")
    link.create()
    target.run(*link.remedy("topic-tiered", "topics alter"))
    link.wait("the finding is gone", lambda: all(found["code"] != "topic-tiered" for found in link.status()["findings"]))


def test_a_queue_whose_dead_letter_topic_is_excluded_needs_one_here(new_node: Callable[..., Node]) -> None:
    link = Link(Site(new_node(SETTINGS)), Site(new_node(SETTINGS)))
    link.source.create(link.name)
    link.source.write(link.name, 1)
    letters = link.source.create(f"dlq.{link.name}")
    link.source.run("groups", "configure", link.name, "--config=share.auto.offset.reset=earliest", "--dead-letter-topic", letters)
    link.source.run("consume", link.name, "--share-group", link.name)
    link.create("--exclude-topics", letters)
    assert f"{letters} is missing, so create it here" in link.finding("group-not-copied")
    link.run("promote", status=1)
    link.target.create(letters)
    link.promote()
    assert letters in link.target.run("groups", "configure", link.name).stdout

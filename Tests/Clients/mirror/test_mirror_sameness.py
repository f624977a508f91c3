"""The same clients observe the same before and after a migration."""

from collections.abc import Callable

import pytest

from adapters import Java
from harness import observed
from harness.mirror import SETTINGS, Link, Site
from harness.node import Node

pytestmark = pytest.mark.sleeps(seconds=10)

TOPIC = "jobs-repartition"


def test_a_client_observes_the_same_on_both_sides(new_node: Callable[..., Node]) -> None:
    old = new_node(SETTINGS | observed.BROKER_DEFAULTS | {"group.share.session.timeout.ms": 50000})
    new = new_node(SETTINGS | {"limits.links.group-quiet-ms": 200})
    link = Link(Site(old), Site(new))
    observed.set_up(old, TOPIC)
    old.martlet("quotas", "set", "--client-id", "app", "producer_byte_rate=1000000")
    link.run("create", "--from", old.address, "--topics", TOPIC)
    link.wait_until_copied(TOPIC)

    # As Kafka Streams purges a repartition topic.
    Java(new.address).delete_records(TOPIC, 0, 3)
    assert [Java(node.address).watermarks(TOPIC, 0)[0] for node in (new, old)] == [3, 3]

    assert "martlet mirror update" in " ".join(link.run("promote", status=1).split())
    link.run("update", "--quotas")
    link.promote()
    assert new.martlet("quotas", "list") == old.martlet("quotas", "list")
    before, after = observed.observe(old, TOPIC), observed.observe(new, TOPIC)
    # Only the queue has used the brokers' session timeout.
    for settings in before["group settings"][1:] + after["group settings"][1:]:
        del settings["share.session.timeout.ms"]
    assert after == before
    assert Site(new).describe(TOPIC)["id"] == Site(old).describe(TOPIC)["id"]
    observed.write_jobs(new, TOPIC, "after")
    assert observed.work(new, "payers", TOPIC, "committed after") == ["committed after"]

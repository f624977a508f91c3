"""A command that may not see everything shows what it can, names the missing permission, and does not report success."""

import json
from collections.abc import Callable

import pytest

from harness.acls import ALICE, CONFIG, acls, add_users
from harness.node import Node

pytestmark = pytest.mark.computes


@pytest.fixture
def secured(new_node: Callable[..., Node]) -> Node:
    node = new_node(CONFIG)
    add_users(node)
    node.martlet("topics", "create", "orders", "--config", "retention.ms=7654321")
    return node


def as_alice(node: Node, command: str, status: int) -> str:
    return node.martlet(*command.split(), bootstrap=f"127.0.0.1:{node.login_port}", status=status, MARTLET_USER=ALICE.user, MARTLET_PASSWORD=ALICE.password)


def test_a_verdict_is_well_only_with_the_permissions_that_it_names(secured: Node) -> None:
    for missing, acl in (("Describe on the cluster", ["--cluster"]), ("1 topic was not checked: that needs Describe on all topics", ["--topic", "*"])):
        for command in ("cluster status", "doctor"):
            said = as_alice(secured, command, 3)
            assert missing in said and "all is well" not in said
            report, _ = json.JSONDecoder().raw_decode(as_alice(secured, f"{command} --output json", 3))
            assert not report["isWell"] and not report["isComplete"]
        for command in ("cluster recover", "cluster check-backup 1"):
            assert "Describe on" in as_alice(secured, command, 1)
        if "all topics" in missing:
            for command in ("cluster drain 1", "cluster remove-node 1 --dry-run", "cluster upgrade --command true --dry-run"):
                assert missing in as_alice(secured, command, 1)
        acls(secured, "add", "alice", "--allow", "describe", *acl)
    for command in ("cluster status", "doctor", "cluster recover", "cluster check-backup 1"):
        as_alice(secured, command, 0)


def test_a_producer_and_consumer_describes_its_topic(secured: Node) -> None:
    acls(secured, "add", "alice", "--producer", "--consumer", "--topic", "orders", "--group", "billing")
    said = as_alice(secured, "topics describe orders", 0)
    assert "PARTITION" in said and "needs DescribeConfigs on the topic" in said and "7654321" not in said
    acls(secured, "add", "alice", "--allow", "DescribeConfigs", "--topic", "orders")
    assert "7654321" in as_alice(secured, "topics describe orders", 0)

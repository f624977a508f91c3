"""What applications leave behind does not displace what is in use, and the node warns before it fills a limit."""

import struct
from collections.abc import Callable

import pytest

from harness.admin import Metrics
from harness.node import Node
from harness.waiting import until
from harness.wire import Wire, blob, string

pytestmark = pytest.mark.computes

NewNode = Callable[..., Node]
JOIN_GROUP, SYNC_GROUP, INIT_PRODUCER_ID = 11, 14, 22
POLICY_VIOLATION = 44


def init_producer(wire: Wire, name: str) -> int:
    """Returns the error code."""
    response = wire.call(INIT_PRODUCER_ID, 0, string(name) + struct.pack(">i", 60_000))
    response.i32()
    return response.i16()


def join(wire: Wire, group: str, topic: str, partitions: list[int], user_data: bytes = b"") -> tuple[str, int]:
    """Becomes the group's only member, with these partitions. Returns the member id and the generation."""
    protocols = struct.pack(">i", 1) + string("range") + blob(struct.pack(">hi", 0, 1) + string(topic) + blob(user_data))
    response = wire.call(JOIN_GROUP, 1, string(group) + struct.pack(">ii", 300_000, 10_000) + string("") + string("consumer") + protocols)
    error, generation, _, _, member = response.i16(), response.i32(), response.string(), response.string(), response.string()
    assert error == 0 and member, f"JoinGroup returns {error}"
    assignment = struct.pack(">hi", 0, 1) + string(topic) + struct.pack(f">i{len(partitions)}i", len(partitions), *partitions) + blob(b"")
    assignments = struct.pack(">i", 1) + string(member) + blob(assignment)
    assert wire.call(SYNC_GROUP, 0, string(group) + struct.pack(">i", generation) + string(member) + assignments).i16() == 0
    return member, generation


def usage(node: Node, limit: str) -> float:
    return Metrics(node).sum("martlet_limit_usage_ratio", limit=limit)


@pytest.mark.timeout(300)
def test_idle_transactional_ids_warn_first_and_keep_no_consumer_out(new_node: NewNode) -> None:
    node = new_node({"limits.groups.shards": 1, "limits.memory.bytes-max": "128MiB", "transaction.remove.expired.transaction.cleanup.interval.ms": 1000})
    # One user has room for 2,064 such ids.
    names = (f"{number}-".ljust(32_000, "x") for number in range(3000))
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t") == 0
        until("the coordinators are ready", lambda: init_producer(wire, "first") == 0 and wire.commit("billing", "t", {0: 0}) == [0])
        assert not any(init_producer(wire, next(names)) for _ in range(1700))
        until("the gauge shows the ids", lambda: 0.8 < usage(node, "transaction_memory") < 0.9)
        status = node.martlet("cluster", "status")
        assert "limit_near" in status and "bytes of transactional ids" in status and "transactional.id.expiration.ms" in status

        assert next(code for name in names if (code := init_producer(wire, name))) == POLICY_VIOLATION
        until("the limit counts as reached", lambda: "limit_near" not in node.martlet("cluster", "status"), pause=0.2)
        assert "it rejects new transactional ids: one user of the node has reached its limit" in node.martlet("cluster", "status")
        join(wire, "billing", "t", [0], user_data=bytes(100_000))

    node.stop()
    node.arguments += ["--set", "transactional.id.expiration.ms=1000"]
    node.start()
    with Wire(node.host, node.port) as wire:
        until("the remedy has made room", lambda: init_producer(wire, next(names)) == 0, pause=0.2)
    until("the warning has ended", lambda: usage(node, "transaction_memory") < 0.1)
    assert "limit_near" not in node.martlet("cluster", "status")


@pytest.mark.timeout(300)
def test_abandoned_groups_lose_their_lag_series_first(new_node: NewNode) -> None:
    node = new_node({"limits.groups.shards": 1})
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t", 50) == 0
        until("the coordinator is ready", lambda: wire.commit("members", "t", {0: 0}) == [0])
        join(wire, "members", "t", [0, 1])
        for number in range(1000):
            assert not any(wire.commit(f"console-consumer-{number}", "t", dict.fromkeys(range(50), 0)))
        assert wire.commit("standalone", "t", {0: 0}) == [0]
        metrics = Metrics(node)
    groups = [labels["group"] for labels, _ in metrics.values("martlet_group_lag_records")]
    assert (len(groups), groups.count("members"), groups.count("standalone")) == (50_000, 2, 1)
    assert metrics.sum("martlet_metrics_omitted_series") == 3

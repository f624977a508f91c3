"""What Kafka's tools ask of the cluster itself: how its quorum stands, and which features it has."""

from contextlib import closing, suppress

import pytest
from kafka import KafkaAdminClient
from kafka.errors import InvalidUpdateVersionError, KafkaConnectionError

from harness.cluster import Cluster
from harness.node import Node
from harness.released import LAST
from harness.waiting import until

pytestmark = pytest.mark.sleeps

FEATURE = "martlet.version"


def quorum(node: Node) -> dict:
    """As `kafka-metadata-quorum.sh describe` asks for it."""
    while True:
        with closing(KafkaAdminClient(bootstrap_servers=[node.address])) as admin:
            # The library asks any node that is listed, and gives up if that has just died.
            with suppress(KafkaConnectionError):
                return admin.describe_metadata_quorum()


def ends(partition: dict) -> dict[int, int]:
    return {voter["replica_id"]: voter["log_end_offset"] for voter in partition["current_voters"]}


def caught_up(told: dict) -> dict | None:
    partition = told["topics"][0]["partitions"][0]
    return told if set(ends(partition).values()) == {partition["high_watermark"]} else None


def test_every_node_describes_the_quorum(new_cluster):
    cluster: Cluster = new_cluster()
    for node in cluster.nodes:
        # A new cluster still appends to its metadata log.
        told = until("all voters have the whole log", lambda: caught_up(quorum(node)))
        partition = told["topics"][0]["partitions"][0]
        assert partition["leader_id"] in (1, 2, 3)
        assert sorted(ends(partition)) == [1, 2, 3] and partition["observers"] == []
        assert len(set(ends(partition).values())) == 1 and partition["high_watermark"] == ends(partition)[1] > 0
        assert sorted(n["node_id"] for n in told["nodes"]) == [1, 2, 3]
        assert all(voter["last_caught_up_timestamp"] > 0 for voter in partition["current_voters"])
    cluster.nodes[2].kill()

    def is_missed() -> bool:
        partition = quorum(cluster.nodes[0])["topics"][0]["partitions"][0]
        return ends(partition)[3] == -1 and partition["leader_id"] in (1, 2, -1)

    until("node 3 is neither a leader nor has a known log end", is_missed)


def test_the_feature_level_is_shown_and_never_goes_back(martlet):
    with closing(KafkaAdminClient(bootstrap_servers=[martlet.address])) as admin:
        told = admin.describe_features()[FEATURE]
        oldest, newest = told["supported"]
        assert told["finalized"] == (newest, newest) and oldest == LAST.feature_level and told["finalized_epoch"] > 0
        assert admin.update_features({FEATURE: newest}) == {FEATURE: "OK"}
        for name, level in ((FEATURE, newest + 1), (FEATURE, newest - 1), ("metadata.version", 20)):
            with pytest.raises(InvalidUpdateVersionError):
                admin.update_features({name: level})
        assert admin.describe_features()[FEATURE]["finalized"] == (newest, newest)

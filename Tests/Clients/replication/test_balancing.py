"""A cluster that grows, balances and heals itself, while real clients work."""

import json
import pathlib
import shutil
import subprocess
from collections.abc import Callable
from typing import Any

import pytest
from confluent_kafka.admin import AdminClient, NewTopic

from harness.cluster import Cluster
from harness.commands import run_cluster
from harness.durability import finish, start_loads, wait_for_progress
from harness.health import commits
from harness.load import ConfluentLoad, JavaLoad
from harness.members import Group
from harness.node import binary
from harness.racks import add_in_racks, counts, fill, problem, report, start_in_racks
from harness.waiting import DEADLINE, until

pytestmark = [pytest.mark.sleeps(seconds=150), pytest.mark.timeout(300)]

FEW_SHARDS = {"limits.groups.shards": 4}
NewCluster = Callable[..., Cluster]


def balance(cluster: Cluster, *flags: str) -> dict[str, Any]:
    return json.loads(run_cluster(cluster, "balance", "--output", "json", *flags).stdout)


def test_a_cluster_that_grows_is_balanced_although_its_controller_is_killed(new_cluster: NewCluster) -> None:
    cluster = start_in_racks(new_cluster(config=FEW_SHARDS, start=False), "abc")
    fill(cluster, "skewed", [50_000 * (1 + number % 4) for number in range(12)])
    loads = start_loads(cluster, [ConfluentLoad, JavaLoad], partitions=4, rate=50)
    with Group(cluster, "java") as group:
        members = group.working(2)
        generations = [member.generation() for member in members]
        add_in_racks(cluster, "abc")
        plan = run_cluster(cluster, "balance", "--dry-run").stdout
        assert "spreads the topic's replicas" in plan and counts(cluster, "skewed") == [12, 12, 12, 0, 0, 0]

        assert balance(cluster, "--no-wait")["moveCount"] > 0
        controller = cluster.nodes[report(cluster.nodes[0])["controller"] - 1]
        controller.kill()
        controller.start()
        # No command runs meanwhile.
        until("the next controller has finished", lambda: counts(cluster, "skewed") == [6] * 6, pause=0.5)
        balance(cluster)
        assert counts(cluster, "skewed", of_leaders=True) == [2] * 6 and counts(cluster, "JavaLoad") == [2] * 6
        assert balance(cluster, "--dry-run")["moveCount"] == 0
        wait_for_progress(loads)
        assert [member.generation() for member in members] == generations
    until("five nodes vote, and a rack may fail", lambda: survives_rack(cluster), pause=0.5)
    assert len(balance(cluster, "--dry-run")["voters"]) == 5

    # Together, so that no replica moves to a node that leaves next.
    run_cluster(cluster, "remove-node", "4", "5", "6")
    assert counts(cluster, "skewed") == [12, 12, 12, 0, 0, 0]
    finish(cluster, loads)


def test_a_dead_node_is_replaced_without_a_command_and_then_a_rack_may_fail(new_cluster: NewCluster) -> None:
    cluster = start_in_racks(new_cluster(config={**FEW_SHARDS, "limits.metadata.heal-delay-ms": 5000}, start=False), "abc")
    loads = start_loads(cluster, [ConfluentLoad, JavaLoad], rate=50)
    add_in_racks(cluster, "abc")
    # Only nodes that hold replicas count toward an outage.
    fill(cluster, "everywhere", [0] * 2)
    first, second, third, fourth, *_ = cluster.nodes
    third.kill()
    until("the cluster survives a rack again", lambda: counts(cluster, "JavaLoad")[2] == 0 and survives_rack(cluster), pause=1)
    assert "node 3 is down" in problem(second, "node_down")["text"]

    first.kill()
    fourth.kill()
    wait_for_progress(loads)
    until("a group commits", lambda: commits(cluster, "after", "JavaLoad"))
    second.martlet("topics", "create", "later")
    assert "is not replaced" in until("the outage is named", lambda: problem(second, "placement_blocked"), pause=1)["text"]
    finish(cluster, loads)


def survives_rack(cluster: Cluster) -> bool:
    return report(cluster.nodes[1]).get("survives", {}).get("rack") is True


def test_the_verdict_names_rack_risks_and_its_remedies_end_them(new_cluster: NewCluster) -> None:
    cluster = start_in_racks(new_cluster(config=FEW_SHARDS, start=False), "aab")
    first = cluster.nodes[0]
    fill(cluster, "t", [0] * 3)
    admin = AdminClient({"bootstrap.servers": cluster.address})
    admin.create_topics([NewTopic("manual", 1, replica_assignment=[[1, 2, 3]])])["manual"].result(DEADLINE)
    assert "but not of a rack" in first.martlet("cluster", "status")
    assert "broker.rack=RACK" in first.martlet("cluster", "add-node", "4", "--print")

    fourth = cluster.add()
    assert "node 4 has no rack" in run_cluster(cluster, "add-node", "4", "--timeout", "5", status=1).stderr
    assert problem(first, "rack_missing")["node"] == 4 and counts(cluster, "t")[3] == 0
    fourth.stop()
    fourth.arguments += ["--set", "broker.rack=c"]
    fourth.start()
    risk = until("the risk is named", lambda: problem(first, "rack_majority"), pause=0.5)
    assert "the metadata and the coordinators, and 4 partitions" in risk["text"]

    assert balance(cluster)["manualPartitions"] == 1 and counts(cluster, "manual") == [1, 1, 1, 0]
    until("only the manual placement is left", lambda: problem(first, "rack_majority")["text"].endswith("stop 1 partition (manual-0)"), pause=0.5)
    balance(cluster, "--include-manual")
    until("all is well", lambda: "or of any one rack" in (text := first.martlet("cluster", "status", status=None)) and "all is well" in text)


def test_a_run_is_cancelled_and_a_cordoned_node_gets_nothing(new_cluster: NewCluster) -> None:
    cluster = new_cluster(config={**FEW_SHARDS, "limits.snapshots.bytes-per-second": 20_000})
    first = cluster.nodes[0]
    fill(cluster, "t", [2_000_000] * 4)
    # The leaders would otherwise send the records from memory, without the limit.
    for node in cluster.nodes:
        node.stop()
    cluster.start()
    cluster.add()
    command = [binary(), "cluster", "balance", "--bootstrap", first.address]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as waiting:
        try:
            until("replicas are on their way", lambda: counts(cluster, "t")[3] == 3)
            assert balance(cluster, "--cancel") == {"cancelled": True, "partitionsMovingBack": 3}
            assert "it was cancelled" in waiting.communicate(timeout=DEADLINE)[1] and waiting.returncode == 1
        finally:
            waiting.kill()
    until("nothing moves", lambda: "no reassignment is in progress" in first.martlet("topics", "reassignments"))
    assert counts(cluster, "t") == [4, 4, 4, 0] and balance(cluster, "--cancel")["cancelled"] is False

    first.martlet("cluster", "configure", "--node", "4", "cordoned.log.dirs=*")
    first.martlet("topics", "create", "new", "--partitions", "8")
    assert counts(cluster, "new")[3] == 0 and all(4 not in move["to"] for move in balance(cluster, "--dry-run")["moves"])
    assert "cordoned" in run_cluster(cluster, "remove-node", "3", status=1).stderr
    assert "configure --node 4 --delete cordoned.log.dirs" in run_cluster(cluster, "add-node", "4", status=1).stderr
    first.martlet("cluster", "configure", "--node", "4", "--delete", "cordoned.log.dirs")
    assert all(4 in move["to"] for move in balance(cluster, "--dry-run")["moves"] if move["copiedBytes"])


def test_a_refused_removal_of_several_nodes_changes_none_of_them(new_cluster: NewCluster) -> None:
    cluster = new_cluster(config=FEW_SHARDS)
    cluster.add()
    assert "there is no node 9" in run_cluster(cluster, "remove-node", "4", "9", status=1).stderr
    assert "remove-node 4 3 --allow-lower-fault-tolerance`" in run_cluster(cluster, "remove-node", "4", "3", status=1).stderr
    assert not problem(cluster.nodes[0], "node_leaving") and len(report(cluster.nodes[0])["nodes"]) == 4
    run_cluster(cluster, "remove-node", "4", "3", "--allow-lower-fault-tolerance")
    assert len(report(cluster.nodes[0])["nodes"]) == 2
    cluster.nodes[3].kill()
    assert "was decommissioned, and may join again" in cluster.nodes[0].martlet("cluster", "activate", "4")


def test_a_small_disk_is_not_filled_and_a_filling_one_is_named_and_relieved(new_cluster: NewCluster, small_disk: pathlib.Path) -> None:
    reserve, partition_bytes = 8 << 20, 10_000_000
    journal = {"limits.journal.free-bytes-reserve": reserve, "limits.journal.segment-bytes": 1 << 20, "limits.journal.total-bytes-max": 8 << 20}
    cluster = new_cluster(config={**FEW_SHARDS, **journal})
    first = cluster.nodes[0]
    fill(cluster, "t", [partition_bytes] * 6)
    cluster.add(data=small_disk)
    first.martlet("cluster", "add-node", "4")
    assert counts(cluster, "t")[3] <= 1

    def leave_room(room: int) -> None:
        """Another program takes the rest of the disk."""
        other = small_disk / "other"
        other.unlink(missing_ok=True)
        other.write_bytes(bytes(shutil.disk_usage(small_disk).free - reserve - room))

    leave_room(3 * partition_bytes)
    until("the removal is refused", lambda: "lacks the disk space" in first.martlet("cluster", "remove-node", "1", "--dry-run", status=None))
    assert "could not be healed" in until("the lack of room is named", lambda: problem(first, "no_room_to_heal"), pause=0.5)["text"]

    leave_room(10 * partition_bytes)
    until("a larger disk ends that", lambda: not problem(first, "no_room_to_heal"), pause=0.5)
    first.martlet("topics", "reassign", "t", "--replicas", "4,2,3")
    leave_room(partition_bytes)
    filling = until("the disk is named", lambda: problem(first, "disk_filling"), pause=0.5)
    assert filling["node"] == 4 and "martlet cluster balance" in filling["remedy"]
    assert "placed manually" in run_cluster(cluster, "balance", status=1).stderr
    balance(cluster, "--include-manual")
    until("the disk is relieved", lambda: not problem(first, "disk_filling"), pause=0.5)

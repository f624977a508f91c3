"""After a recovery has lost records, new ones get their offsets. Every group that existed must get the new records."""

import contextlib
import re
from collections.abc import Callable
from datetime import UTC, datetime

import pytest
from confluent_kafka import Consumer, ElectionType, TopicPartition
from confluent_kafka.admin import AdminClient

from harness.cluster import Cluster
from harness.majority import lose_disk
from harness.waiting import until
from harness.workers import Worker

pytestmark = [pytest.mark.sleeps(seconds=20), pytest.mark.timeout(300)]


def test_existing_groups_get_the_records_of_a_partition_that_restarted_empty(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, {"limits.groups.shards": 2, "group.initial.rebalance.delay.ms": 0})
    cluster.nodes[0].martlet("topics", "create", "other", "--partitions", "1")
    cluster.nodes[0].martlet("topics", "create", "mail", "--partitions", "1", "--replication-factor", "1")
    victim = cluster.leader("mail", 0)
    first = next(node for node in cluster.nodes if node is not victim)

    with contextlib.ExitStack() as stack:
        worker = Worker("java", first.address, "mailers", "mail")
        stack.callback(worker.kill)

        def is_working() -> bool:
            first.martlet("produce", "mail", stdin="lost\n")
            return bool(worker.values)

        until("the worker gets a record", is_working, pause=0.5)
        # These offsets have no leader epoch, so no consumer could notice that their records are lost.
        for group in ("stopped", "running"):
            first.martlet("groups", "reset-offsets", group, "--topic", "mail", "--to-offset", "1", "--create", "--execute")
        before = datetime.now(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")
        member = Consumer({"bootstrap.servers": first.address, "group.id": "running", "session.timeout.ms": 120_000, "log_level": 0})
        with contextlib.closing(member):
            member.subscribe(["other"])
            until("the member has joined", lambda: member.poll(0.1) is None and member.assignment())
            lose_disk(victim)
            victim.start()
            assert victim.says("no leader can be elected for mail-0")
            said = first.martlet("cluster", "recover", "--execute", "--accept-loss", status=None)
            assert "mail-0: restarted empty, and lost all its records, but group running would skip new records" in said
            assert "group stopped: its committed offsets" in said
            assert "mail-0: recovered, but group running would skip new records" in first.martlet("cluster", "recover", "--execute", status=1)
        first.martlet("produce", "mail", stdin="first\nsecond\n")
        (remedy,) = re.findall("`martlet (groups reset-offsets .*?)`", said)
        first.martlet(*remedy.split())
        for group in ("stopped", "running"):
            assert first.martlet("consume", "mail", "--group", group).startswith("first\nsecond\n")
        # The history still has offset 1, which now follows a record that the group had not read then.
        for rewind in (["undo-reset", "stopped"], ["reset-offsets", "stopped", "--to-commit-of", before]):
            assert "lowered from 1: a recovery may have given the offsets from 0 on" in first.martlet("groups", *rewind, "--execute")
            assert first.martlet("consume", "mail", "--group", "stopped").startswith("first\nsecond\n")

        until("the connected worker gets the new records", lambda: set(worker.values) == {"lost", "first", "second"}, timeout=120)


def test_a_second_run_lowers_the_offsets_that_an_election_has_left(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, {"limits.groups.shards": 2, "group.initial.rebalance.delay.ms": 0})
    cluster.nodes[0].martlet("topics", "create", "mail", "--partitions", "1", "--replication-factor", "1")
    victim = cluster.leader("mail", 0)
    first = next(node for node in cluster.nodes if node is not victim)
    first.martlet("produce", "mail", stdin="lost\n" * 5)
    first.martlet("groups", "reset-offsets", "old", "--topic", "mail", "--to-offset", "5", "--create", "--execute")
    lose_disk(victim)
    victim.start()
    assert victim.says("no leader can be elected for mail-0")
    recover = ("cluster", "recover", "--execute")
    assert "mial" in first.martlet(*recover, "--topic", "mial", status=1)
    assert "partition 1 of mail" in first.martlet(*recover, "--topic", "mail:1", status=1)

    # This is also the state after a run that was interrupted, or whose response was lost.
    admin = AdminClient({"bootstrap.servers": first.address, "log_level": 0})
    assert list(admin.elect_leaders(ElectionType.UNCLEAN, [TopicPartition("mail", 0)]).result(60).values()) == [None]
    first.martlet("produce", "mail", stdin="first\nsecond\n")
    first.martlet("groups", "reset-offsets", "new", "--topic", "mail", "--to-offset", "1", "--create", "--execute")
    assert "group old: its committed offsets" in first.martlet(*recover)
    assert first.martlet("consume", "mail", "--group", "old").startswith("first\nsecond\n")
    assert first.martlet("consume", "mail", "--group", "new").startswith("second\n")
    assert "its committed offsets" not in first.martlet(*recover)

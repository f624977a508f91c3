"""Libraries that rejoin when they lose their coordinator: restarts and a crash start no rebalance, move no partition and repeat no committed record."""

import contextlib
import os
import time
from collections.abc import Callable, Iterator

import pytest

from harness.cluster import Cluster
from harness.load import ConfluentLoad
from harness.members import Group
from harness.node import Node
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=45)

LIBRARIES = ["sarama", "kafka-go", "aiokafka", *(["kafkajs"] if os.environ.get("MARTLET_KAFKAJS") else [])]
HEARTBEAT_MS = 300


class SlowLoad(ConfluentLoad):
    """kafka-go commits each record, and KafkaJS has no LZ4."""

    rate = 10
    compression = "none"


class Application:
    """Two members of one library that share a topic, and its producer."""

    def __init__(self, cluster: Cluster, group: Group):
        self.cluster, self.group = cluster, group
        self.members = group.working(2)
        self.load = SlowLoad(group.library, cluster.address, group.topic, group.partitions).start()

    def committed(self) -> dict[int, int]:
        return self.cluster.committed(self.group.name, self.group.topic, list(range(self.group.partitions)))

    def produced(self) -> dict[int, int]:
        """The last acknowledged offset of each partition."""
        ends = self.load.ends()
        return {p: ends.get(p, 0) - 1 for p in range(self.group.partitions)}

    def wait_committed_after(self, produced: dict[int, int]) -> None:
        self.group.wait_for("committing new records", lambda: all(offset > produced[p] + 1 for p, offset in self.committed().items()))

    def assignments(self) -> list[list[tuple[int, list[int]]]]:
        """For each member, the generation and the partitions of each time that it joined."""
        return [[(event["generation"], event["parts"]) for event in member.all("assigned")] for member in self.members]

    @contextlib.contextmanager
    def undisturbed(self, what: str, may_rejoin: bool) -> Iterator[None]:
        """Checks what the members do while the block runs."""
        name, before, committed = f"{self.group.library}, {what}", self.assignments(), self.committed()
        counts = [len(member.records()) for member in self.members]
        yield
        for member, count, earlier, now in zip(self.members, counts, before, self.assignments()):
            rejoins = now[len(earlier) :]
            assert may_rejoin or not rejoins, f"{name}: a member rejoined: {member.complaints()}"
            assert all(rejoin == earlier[-1] for rejoin in rejoins), f"{name}: generation and partitions went from {earlier[-1]} to {rejoins}"
            repeated = [(p, offset) for p, offset in member.records()[count:] if offset < committed[p]]
            assert not repeated, f"{name}: committed records came again: {repeated[:10]}"


def wait_for_commits(applications: list[Application]) -> None:
    """Until every partition has a commit of a record that is produced from now on."""
    for application, produced in [(application, application.produced()) for application in applications]:
        application.wait_committed_after(produced)


@contextlib.contextmanager
def step(applications: list[Application], what: str, may_rejoin: bool) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        for application in applications:
            stack.enter_context(application.undisturbed(what, may_rejoin))
        yield
        wait_for_commits(applications)


def restart(cluster: Cluster, node: Node, coordinator: Node, group: str) -> None:
    node.start()
    cluster.wait_healthy()
    until("the preferred coordinator leads", lambda: cluster.coordinator(group) is coordinator)


def test_a_rolling_restart_and_a_killed_coordinator_start_no_rebalance(new_cluster: Callable[..., Cluster]) -> None:
    # With one shard, all groups have the same coordinator.
    cluster = new_cluster(config={"limits.groups.shards": 1})
    with contextlib.ExitStack() as stack:
        options = {"partitions": 2, "commit": "batch", "heartbeat_ms": HEARTBEAT_MS, "session_ms": 60_000}
        applications = [Application(cluster, stack.enter_context(Group(cluster, library, **options))) for library in LIBRARIES]
        wait_for_commits(applications)
        group = applications[0].group.name
        coordinator = cluster.coordinator(group)
        for number, node in enumerate(cluster.nodes, 1):
            # The members lose their connections to the coordinator, or to a node that forwards to it.
            with step(applications, f"node {number} restarts", may_rejoin=True):
                assert node.stop() == 0
                wait_for_commits(applications)
                restart(cluster, node, coordinator, group)
        # KafkaJS restarts as a new member if its coordinator's node stays down.
        surviving = [application for application in applications if application.group.library != "kafkajs"]
        with step(surviving, "the coordinator is killed", may_rejoin=True):
            coordinator.kill()
            # Sarama's commits can reach the new coordinator before its heartbeat fails. The rejoin that follows belongs to this step.
            time.sleep(8 * HEARTBEAT_MS / 1000)
        with step(surviving, "the coordinator returns", may_rejoin=False):
            restart(cluster, coordinator, coordinator, group)
        for application in applications:
            application.load.finish(DEADLINE)
            assert not application.load.errors
            ends = {p: offset + 1 for p, offset in application.produced().items()}
            application.group.wait_for("all consumed", lambda: application.group.all_consumed(ends))
            application.group.check_ownership()

"""The whole product at once: three nodes with TLS on every link, Java and librdkafka, and a killed coordinator. No duration is asserted."""

import contextlib
import pathlib
from collections.abc import Callable

import pytest

from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.durability import finish, wait_for_progress
from harness.load import ConfluentLoad, JavaLoad, Load
from harness.members import Group
from harness.records import fresh
from harness.secure import java_settings, librdkafka

pytestmark = pytest.mark.computes(seconds=20)

PARTITIONS = 4


def wait_for_records(groups: list[Group]) -> None:
    """Until every member has consumed and committed something new."""
    for group in groups:
        before = {member: len(member.all("ack")) for member in group.members}
        group.wait_for("committing", lambda: all(len(member.all("ack")) > count for member, count in before.items()))


def test_consumers_keep_their_partitions_when_their_coordinator_is_killed(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "certs")
    cluster = new_cluster(certificates=certificates)
    victim = cluster.nodes[1]
    groups: list[Group] = []
    loads: list[Load] = []
    with contextlib.ExitStack() as stack:
        for library, settings, producer in (("confluent", librdkafka, ConfluentLoad), ("java", java_settings, JavaLoad)):
            options = {"bootstrap": cluster.mutual_address, "settings": settings(certificates, "client"), "commit": "batch"}
            group = stack.enter_context(Group(cluster, library, PARTITIONS, **options))
            while cluster.coordinator(group.name) is not victim:
                group.name = fresh(f"g-{library}")
            group.working(2)
            load = producer(library, cluster.mutual_address, group.topic, PARTITIONS, certificates)
            load.rate = 10
            groups.append(group)
            loads.append(load.start())
        wait_for_records(groups)
        members = [member for group in groups for member in group.members]
        generations = [member.generation() for member in members]
        for group in groups:
            group.wait_for("coordinated by the victim", lambda: cluster.coordinator(group.name) is victim)

        victim.kill()
        wait_for_progress(loads)
        wait_for_records(groups)
        victim.start()
        cluster.wait_healthy()

        finish(cluster, loads)
        assert [member.generation() for member in members] == generations, "a group rebalanced"
        for group, load in zip(groups, loads, strict=True):
            ends = load.ends()
            group.wait_for("all consumed", lambda: group.all_consumed(ends))
            for member in group.members:
                member.leave()
            group.check_ownership()
            group.check_once()
            assert cluster.committed(group.name, group.topic, list(ends)) == ends

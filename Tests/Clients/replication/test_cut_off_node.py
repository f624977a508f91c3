"""A node loses its peers, while Java and librdkafka clients still reach it over TLS. It must not keep those clients, even if they only wait.

Run with `-s` to see how long each recovery took.
"""

import itertools
import time

import pytest

from harness.batches import batch
from harness.links import Links
from harness.members import Group
from harness.network import LIBRARIES, NODES, Network
from harness.recovery import PARTITIONS, Applications, Timings
from harness.waiting import until
from harness.wire import Wire
from harness.workers import Worker

pytestmark = pytest.mark.measures(seconds=80)

PROTOCOLS = ["classic", "consumer"]
NOT_LEADER_OR_FOLLOWER = 6
QUIET = 3
"""Seconds without a write, after which a Raft group sleeps."""


def write(network: Network, topic: str, value: bytes, nodes: list[int]) -> list[tuple[int, int]]:
    """Writes a record to each partition, and returns their partitions and offsets.

    It contacts only these nodes. A write to the node that is cut off would wake its Raft group, which would then notice the loss.
    """

    def attempt(partition: int) -> tuple[int, int] | None:
        leader = network.leaders(nodes[0], [topic])[partition]
        if leader not in nodes:
            return None
        node = network.cluster.nodes[leader - 1]
        with Wire(node.host, node.port) as wire:
            error, offset = wire.produce(topic, partition, batch([value]))
        assert error in (0, NOT_LEADER_OR_FOLLOWER)
        return None if error else (partition, offset)

    return [until(f"{topic} accepts a record", lambda: attempt(partition)) for partition in range(len(network.leaders(nodes[0], [topic])))]


def has_committed(group: Group, records: list[tuple[int, int]]) -> bool:
    commits = {(int(partition), offset) for member in group.members for event in member.all("ack") for partition, offset in event["offsets"].items()}
    return all((partition, offset + 1) in commits for partition, offset in records)


def test_a_coordinator_that_is_cut_off_gives_up_its_quiet_members(network: Network) -> None:
    """A second member joins each group at the new coordinator. If the old one still confirmed the first member's heartbeats, both would own everything."""
    session_ms = 10_000
    network.start({"group.consumer.min.session.timeout.ms": session_ms, "group.consumer.session.timeout.ms": session_ms})
    options = {"classic": {"session_ms": session_ms}, "consumer": {"protocol": "consumer"}}
    groups = {f"{library}, {protocol}": network.group(library, PARTITIONS, **options[protocol]) for library in LIBRARIES for protocol in PROTOCOLS}
    network.wait_for_preferred_coordinators()
    # A request that wakes one group's shard must not save the other groups.
    names = network.group_ids_on(1)[: len(groups)]
    for group, name in zip(groups.values(), names, strict=True):
        group.name = name
    written = {group: write(network, group.topic, b"before", NODES) for group in groups.values()}
    for group in written:
        network.member(group, NODES).send_command("join")
    for group, records in written.items():
        group.wait_for("committed", lambda: has_committed(group, records))
    time.sleep(QUIET)

    until("node 1 coordinates", lambda: set(network.coordinators(1, names)) == {1})
    others = [2, 3]
    network.links.disconnect(1, *others)
    timings = Timings()
    # The new members must not contact node 1: FindCoordinator would make it check its leadership.
    until("node 1 is no longer listed", lambda: all(network.brokers(number) == set(others) for number in others))
    newcomers = [network.member(group, others) for group in written]
    for member in newcomers:
        member.send_command("join")
    timings.watch({f"{name}: the members share the partitions": lambda group=group: group.shared_by(group.members) for name, group in groups.items()})

    for group, records in written.items():
        records += write(network, group.topic, b"during", others)
    for name, group in groups.items():
        print(f"{name}: the members own {[sorted(member.owned()) for member in group.members]}")
    timings.check()
    for group, records in written.items():
        group.wait_for("committed", lambda: has_committed(group, records))
    # A second owner would get the same records at about the same time.
    time.sleep(1)
    for group, records in written.items():
        assert sorted(group.consumed()) == sorted(records)


def test_consumers_of_a_quiet_topic_leave_a_leader_that_is_cut_off(network: Network) -> None:
    """Their coordinator is another node, and their topic has one partition. So only the leader's responses can send them on."""
    cluster = network.start({"limits.groups.shards": 1})
    groups = {f"{library}, {protocol}": network.group(library, 1, protocol=protocol) for library in LIBRARIES for protocol in PROTOCOLS}
    names = [group.name for group in groups.values()]
    time.sleep(QUIET)
    topic = next(group.topic for group in groups.values() if cluster.leader(group.topic, 0) is not cluster.coordinator(names[0]))
    written = write(network, topic, b"before", NODES)
    for group in groups.values():
        group.topic = topic
        network.member(group, NODES).send_command("join")
    workers: dict[str, Worker] = {}
    for library in LIBRARIES:
        cluster.nodes[0].martlet("groups", "configure", f"share-{library}", "--config=share.auto.offset.reset=earliest")
        workers[f"{library}, share"] = worker = Worker(library, network.bootstrap(NODES), f"share-{library}", topic, network.settings(library))
        network.callback(worker.kill)
    until("all have the first record", lambda: all(has_committed(group, written) for group in groups.values()) and all(w.values for w in workers.values()))
    time.sleep(QUIET)

    victim = cluster.nodes.index(cluster.leader(topic, 0)) + 1
    others = [number for number in NODES if number != victim]
    network.links.disconnect(victim, *others)
    timings = Timings()
    written += write(network, topic, b"during", others)
    timings.watch(
        {f"{name}: has the new leader's record": lambda group=group: has_committed(group, written) for name, group in groups.items()}
        | {f"{name}: has the new leader's record": lambda worker=worker: "during" in worker.values for name, worker in workers.items()}
    )
    timings.check()
    assert {name: group.consumed() for name, group in groups.items()} == dict.fromkeys(groups, written)
    assert {name: worker.values for name, worker in workers.items()} == dict.fromkeys(workers, ["before", "during"])


@pytest.mark.parametrize("rule", [Links.REJECT_WITH_RESET, Links.REJECT_WITH_ICMP], ids=["reset", "icmp"])
def test_a_node_behind_a_rejecting_firewall_does_not_conclude_that_its_peers_have_stopped(network: Network, rule: str) -> None:
    """Its connections are refused, as they are when a peer's process has exited."""
    # A node omits absent peers from Metadata after 9 s.
    watched_seconds = 12
    network.start()
    applications = Applications(network, running=[NODES], new=[NODES])
    network.links.filter(rule, 1, 2, 3)
    timings = Timings()
    claims: list[int] = []
    hidden: set[int] = set()
    while (elapsed := time.time() - timings.began) < watched_seconds:
        claims.append(network.leaders(1, applications.topics).count(1))
        if (listed := network.brokers(1)) is not None:
            hidden |= {2, 3} - listed
        if elapsed > 2:
            applications.start_new()
        time.sleep(0.2)
    applications.measure(timings)
    print(f"\nnode 1 claimed {[count for count, _ in itertools.groupby(claims)]} partitions in turn, and hid the nodes {sorted(hidden)}")
    timings.check()
    # It led one partition of each topic, and takes a moment to notice the fault.
    assert max(claims) <= len(applications.topics), "node 1 claimed partitions of its peers"
    assert claims[-1] == 0, "node 1 still claims its own partitions"
    assert not hidden
    network.links.heal()
    applications.finish()

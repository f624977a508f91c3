"""Starts producers, and checks that every acknowledged record is stored."""

import time

from harness.cluster import Cluster
from harness.contents import read_to_end
from harness.load import Load, number
from harness.node import Node
from harness.waiting import DEADLINE
from harness.wire import Wire


def contents(node: Node, load: Load) -> dict[tuple[int, int], int]:
    """All records of a load's topic: (partition, offset) -> n. Checks that offsets have no gaps and that values are whole."""
    found = {}
    for (_, p), records in read_to_end(node.address, [(load.topic, p) for p in range(load.partitions)], "read_committed").items():
        for expected, record in enumerate(records):
            offset, value = record.offset(), record.value()
            assert offset == expected, f"{load.name}/{p}: offset {offset} where {expected} was due"
            n = number(value)
            assert value == load.value(n), f"{load.name}/{p}@{offset}: other bytes than were sent as record {n}"
            found[p, offset] = n
    return found


def verify(node: Node, load: Load, seen: dict[tuple[int, int], int]) -> dict[tuple[int, int], int]:
    """Every acknowledgement so far holds, and nothing that a reader saw before has changed. Returns what is there now."""
    acknowledged = dict(load.acknowledged)  # before reading: the load goes on
    there = contents(node, load)
    lost = [f"{n} at {at}" for n, at in acknowledged.items() if at[1] is not None and there.get(at) != n]
    present = set(there.values())
    lost += [f"{n} anywhere" for n, at in acknowledged.items() if at[1] is None and n not in present]
    assert not lost, f"{load.name}: {len(lost)} of {len(acknowledged)} acknowledged records are not there: {lost[:10]}"
    changed = [f"{at}: {n} became {there.get(at)}" for at, n in seen.items() if there.get(at) != n]
    assert not changed, f"{load.name}: records that a reader saw have changed: {changed[:10]}"
    if load.exactly_once:
        for p in range(load.partitions):
            order = [n for (part, _), n in sorted(there.items()) if part == p]
            wrong = [(a, b) for a, b in zip(order, order[1:]) if b <= a]
            assert not wrong, f"{load.name}/{p}: repeated or out of order: {wrong[:10]}"
    return there


def wait_for_progress(loads: list[Load], timeout: float = DEADLINE) -> None:
    """Each client goes on by itself after a restart."""
    before = {load.name: len(load.acknowledged) for load in loads}
    end = time.monotonic() + timeout
    while any(len(load.acknowledged) <= before[load.name] for load in loads):
        stuck = [load.name for load in loads if len(load.acknowledged) <= before[load.name]]
        assert time.monotonic() < end, f"no acknowledgement within {timeout} s of the restart: {stuck} {[x.errors[:3] for x in loads]}"
        time.sleep(0.02)


def create_topic(cluster: Cluster, name: str, partitions: int) -> None:
    """Made through every node, of which one is the controller."""
    for node in cluster.nodes:
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic(f"{name}-by-{node.port}", 1, replicas=3) == 0
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic(name, partitions, replicas=3) == 0


def start_loads(cluster: Cluster, kinds: list[type[Load]], partitions: int = 3, over_tls: bool = False, rate: int = 200) -> list[Load]:
    """`rate` is each producer's records a second. Higher ones keep two cores busy, which prolongs every test that runs beside this one."""
    loads = []
    door = (cluster.mutual_address, cluster.certificates) if over_tls else (cluster.address, None)
    for kind in kinds:
        create_topic(cluster, kind.__name__, partitions)
        load = kind(kind.__name__, door[0], kind.__name__, partitions, door[1])
        load.rate = rate
        loads.append(load.start())
    wait_for_progress(loads)
    return loads


def finish(cluster: Cluster, loads: list[Load]) -> None:
    """Every record that was sent is there, where its producer was told, and once. Adds the offsets that it was not told."""
    for load in loads:
        load.stopping.set()
    for load in loads:
        load.finish(DEADLINE)
        assert not load.errors, load.errors[:5]
        assert len(load.acknowledged) == load.sent, f"{load.name}: {len(load.acknowledged)} of {load.sent} acknowledged"
        there = verify(cluster, load, {})
        assert set(there.values()) == set(range(load.sent))
        load.acknowledged |= {n: place for place, n in there.items() if load.acknowledged[n][1] is None}
        if load.exactly_once:
            assert len(there) == load.sent

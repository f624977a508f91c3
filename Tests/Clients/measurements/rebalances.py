"""How long consumers wait for their partitions on three nodes, as the Java client and librdkafka see it.

usage: python -m measurements.rebalances [--protocol consumer|classic] [--rounds N] [--part changes|kills|failovers]... [--idle LEAST MOST]
                             [--poll-ms MS] [--set NAME=VALUE]... [LIBRARY...]

Prints one JSON line for each library and event, with times in seconds. Nodes and clients have their default timeouts.
Java runs its rebalance callbacks only at the start of a poll, so its times depend on --poll-ms.
"""

import argparse
import json
import pathlib
import random
import statistics
import tempfile
import time

from harness.cluster import Cluster
from harness.members import Group, MemberProcess

PARTS = ["changes", "kills", "failovers"]


def report(library: str, event: str, times: list[float], **more: int) -> None:
    ordered = sorted(times)
    figures = {"median": statistics.median(ordered), "p90": ordered[(len(ordered) * 9 - 1) // 10], "max": ordered[-1]}
    print(json.dumps({"library": library, "event": event, "samples": len(times), **{k: round(v, 3) for k, v in figures.items()}, **more}), flush=True)


def idle(pause: list[float]) -> None:
    """Lets the next event fall anywhere in a heartbeat interval."""
    time.sleep(random.uniform(*pause))


def measure_changes(group: Group, rounds: int, pause: list[float]) -> None:
    """From a member's call of subscribe or close until the last member has its partitions."""
    members = group.working(1)
    joins, leaves = [], []
    for _ in range(rounds):
        for _ in range(2):
            members.append(newcomer := group.member())
            newcomer.wait("ready")
            idle(pause)
            newcomer.send_command("join")
            joins.append(group.wait_shared(members) - newcomer.wait("joining")["t"])
        for _ in range(2):
            idle(pause)
            (leaver := members.pop(0)).leave()
            leaves.append(group.wait_shared(members) - leaver.wait("leaving")["t"])
    group.check_ownership()
    report(group.library, "a second or third member joins", joins)
    report(group.library, "a member leaves", leaves)


def measure_kills(group: Group, rounds: int, pause: list[float]) -> None:
    members, times = group.working(1), []
    for _ in range(rounds):
        victim = group.member(alone=True)
        victim.wait("ready")
        victim.send_command("join")
        group.wait_shared([*members, victim])
        idle(pause)
        victim.kill()
        times.append(group.wait_shared(members) - victim.killed_at)
    report(group.library, "a killed member is replaced", times)


def longest_pause(member: MemberProcess, since: float) -> float:
    """The longest time between two acknowledged commits."""
    times = [since, *(event["t"] for event in member.all("ack") if event["t"] > since)]
    return max(later - earlier for earlier, later in zip(times, times[1:]))


def measure_failovers(cluster: Cluster, group: Group, rounds: int, pause: list[float]) -> None:
    members, pauses = group.working(2), []
    began = time.time()
    for _ in range(rounds):
        idle(pause)
        victim = cluster.coordinator(group.name)
        killed_at = time.time()
        victim.kill()
        group.wait_for("committing", lambda: all(event and event[-1]["t"] > killed_at + 2 for event in (m.all("ack") for m in members)))
        pauses += [longest_pause(member, killed_at) for member in members]
        victim.start()
        cluster.wait_healthy()
        time.sleep(5)  # After its first crash, the node takes its leaderships back.
    lost = sum(len(event["parts"]) for member in members for event in member.all("revoked", "lost") if event["t"] > began)
    report(group.library, "commits resume after the coordinator is killed", pauses, partitions_lost=lost)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--protocol", choices=["consumer", "classic"], default="consumer")
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--part", choices=PARTS, action="append", help="measure only this part (default: all)")
    parser.add_argument("--idle", type=float, nargs=2, default=[1, 6], metavar=("LEAST", "MOST"), help="the seconds between two events")
    parser.add_argument("--poll-ms", type=int, default=100, help="the timeout of a Java member's polls")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help="a setting of the nodes")
    parser.add_argument("libraries", nargs="*", default=["java", "confluent"])
    arguments = parser.parse_args()
    parts = arguments.part or PARTS
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(pathlib.Path(directory), config=dict(setting.split("=", 1) for setting in arguments.set))
        try:
            cluster.start()
            for library in arguments.libraries:
                for part, measure in (("changes", measure_changes), ("kills", measure_kills)):
                    if part in parts:
                        with Group(cluster, library, protocol=arguments.protocol, poll_ms=arguments.poll_ms) as group:
                            measure(group, arguments.rounds, arguments.idle)
                if "failovers" in parts:
                    with Group(cluster, library, protocol=arguments.protocol, commit="count") as group:
                        measure_failovers(cluster, group, arguments.rounds, arguments.idle)
        finally:
            cluster.end()


if __name__ == "__main__":
    main()

"""Measures how long commits stall when a coordinator's node dies or stops: run by scripts/failover."""

import argparse
import json
import pathlib
import statistics
import subprocess
import tempfile
import time

from harness.cluster import Cluster
from harness.figures import gaps
from harness.members import Group, MemberProcess
from harness.node import Node, binary
from harness.standin import StandIn
from harness.transforming import Transformation


def floor(library: str, kills: int, how: str) -> list[float]:
    """The same with stand-ins whose coordinator moves at once, one for each member: what the library itself takes."""
    longest = []
    clusters = [StandIn("t", 3) for _ in range(3)]
    options = {"group": "g", "topic": "t", "commit": "count", "every": 0.01}
    members = [MemberProcess(library, options | {"bootstrap": cluster.address}) for cluster in clusters]
    try:
        for member in members:
            member.wait("ready")
            member.send_command("join")
            member.wait("assigned")
            member.send_command("go")
            member.wait("ack")
        for _ in range(kills):
            time.sleep(1)
            began = time.time()
            if how == "SIGKILL":
                victims = [cluster.kill() for cluster in clusters]
                time.sleep(3)
                for cluster, victim in zip(clusters, victims):
                    cluster.start(victim)
            else:
                for cluster in clusters:
                    cluster.move()
                time.sleep(3)
            longest.append(max(gaps(members, began)))
    finally:
        for member in members:
            member.end()
        for cluster in clusters:
            cluster.end()
    return longest


def away(cluster: Cluster, victim: Node, how: str) -> None:
    """The node no longer coordinates: it is killed, stopped, frozen or drained."""
    if how == "drain":
        administer(cluster, "drain", victim)
    elif how == "SIGTERM":
        victim.stop()
    elif how == "SIGSTOP":
        cluster.pause(victim)
    else:
        victim.kill()


def back(cluster: Cluster, victim: Node, how: str) -> None:
    """It may coordinate again."""
    if how == "drain":
        administer(cluster, "activate", victim)
    elif how == "SIGSTOP":
        cluster.resume(victim)
    else:
        victim.start()
    cluster.wait_healthy()


def administer(cluster: Cluster, command: str, node: Node) -> None:
    number = cluster.nodes.index(node) + 1
    subprocess.run([binary(), "cluster", command, str(number), "--bootstrap", cluster.address], check=True, capture_output=True, timeout=60)


def commits(cluster: Cluster, library: str, kills: int, how: str) -> list[float]:
    """The longest time in which one of three members commits no offset, each time that their coordinator ends and returns."""
    longest = []
    # librdkafka notices a frozen coordinator only through a node that it fetches from, so each member needs partitions on several.
    with Group(cluster, library, partitions=12 if how == "SIGSTOP" else 3, commit="count", every=0.01) as group:
        members = group.working(3)
        for member in members:
            member.wait("ack")
        time.sleep(1)
        generations = [member.generation() for member in members]
        for _ in range(kills):
            victim = cluster.coordinator(group.name)
            began = time.time()
            away(cluster, victim, how)
            time.sleep(1.5)
            group.wait_for("committing", lambda: all(member.all("ack")[-1]["t"] > began + 1 for member in members))
            back(cluster, victim, how)
            time.sleep(1.5)
            longest.append(max(gaps(members, began)))
            errors = [e for member in members for e in member.errors()]
            # A graceful stop must cause no error in the application.
            if how not in ("SIGKILL", "SIGSTOP"):
                errors += [e["what"] for member in members for e in member.all("refused")]
            assert not errors, errors[:3]
        assert [member.generation() for member in members] == generations, "somebody rebalanced"
    return longest


def transactions(cluster: Cluster, library: str, kills: int, how: str) -> list[float]:
    """The longest time in which a program that reads, changes and writes commits no transaction, each time that the coordinator of those ends."""
    longest = []
    work = Transformation(cluster, library, programs=1)
    try:
        program = work.programs[0]
        program.wait("done")
        time.sleep(2)
        for _ in range(kills):
            victim = cluster.coordinator(program.options["id"], of_transaction=True)
            began = time.time()
            away(cluster, victim, how)
            time.sleep(2)
            back(cluster, victim, how)
            time.sleep(2)
            longest += gaps([program], began, "done")
        work.finish()
    finally:
        work.end()
    return longest


def tell(longest: list[float], **about) -> None:
    figures = {"times": len(longest), "gapMsMedian": round(statistics.median(longest) * 1000, 1)}
    figures |= {"gapMsMax": round(max(longest) * 1000, 1), "gapsMs": [round(g * 1000) for g in longest]}
    print(json.dumps(about | figures))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--kills", type=int, default=10)
    parser.add_argument("--library", default="confluent", choices=["confluent", "kafka-python", "aiokafka", "java", "java-2.6"])
    how = parser.add_mutually_exclusive_group()
    how.add_argument("--graceful", dest="how", action="store_const", const="SIGTERM", default="SIGKILL", help="stop the node with SIGTERM")
    how.add_argument("--freeze", dest="how", action="store_const", const="SIGSTOP", help="freeze the node with SIGSTOP")
    how.add_argument("--drain", dest="how", action="store_const", const="drain", help="have its leaderships moved by `martlet cluster drain`")
    parser.add_argument("--transactions", action="store_true", help="of a program that reads, changes and writes, and its transactions' coordinator")
    parser.add_argument("--floor", action="store_true", help="measure the library with a stand-in that fails over at once")
    options = parser.parse_args()
    if options.floor:
        return tell(floor(options.library, options.kills, options.how), library=options.library, ended=options.how, server="stand-in")
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(pathlib.Path(directory))
        cluster.start()
        try:
            if options.transactions:
                longest = transactions(cluster, options.library, options.kills, options.how)
                return tell(longest, library=options.library, ended=options.how, commits="transactions")
            longest = commits(cluster, options.library, options.kills, options.how)
        finally:
            cluster.end()
    tell(longest, library=options.library, ended=options.how)


if __name__ == "__main__":
    main()

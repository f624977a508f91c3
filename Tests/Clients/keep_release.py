"""Writes down what a released version stored, as small as can be, for the tests of later ones. Run by hand for a release that stores something new.

usage: keep_release.py PROGRAM Tests/Broker/GatewayTests/Released/format-N.json

Two data directories of one node: one ended by SIGKILL, whose journal has an entry of every kind, and the same after a graceful stop, with checkpoints.
"""

import base64
import json
import os
import pathlib
import re
import struct
import subprocess
import sys
import tempfile
import time

from adapters.confluent import Confluent
from adapters.groups import ConfluentGroups, KafkaPythonGroups
from harness.cluster import Cluster
from harness.members import Group
from harness.node import Node
from harness.records import Record
from harness.wire import Wire, string

CONFIG = {"limits.groups.shards": 1, "producer.id.expiration.ms": 1000, "group.initial.rebalance.delay.ms": 0}

ZEROS = re.compile(rb"\0{48,}")


def pieces(data: bytes) -> list[list]:
    """What is written of a file, each with its place; long stretches of nothing are left out."""
    found, start = [], 0
    for hole in [*ZEROS.finditer(data), None]:
        end = hole.start() if hole else len(data)
        if end > start:
            found.append([start, base64.b64encode(data[start:end]).decode()])
        start = hole.end() if hole else end
    return found


def contents(directory: pathlib.Path) -> dict[str, dict]:
    """Every file of a data directory. With its fingerprint, a node would take the unpacked files for a restored backup."""
    files = sorted(path for path in directory.rglob("*") if path.is_file() and path.name not in ("lock", "fingerprint"))
    return {str(path.relative_to(directory)): {"size": path.stat().st_size, "pieces": pieces(path.read_bytes())} for path in files}


def set_group_config(node: Node, group: str, name: str, value: str) -> None:
    """IncrementalAlterConfigs v1 would be flexible; v0 takes groups as well."""
    with Wire(node.host, node.port) as wire:
        resource = struct.pack(">ib", 1, 32) + string(group) + struct.pack(">i", 1) + string(name) + b"\0" + string(value)
        answer = wire.call(44, 0, resource + b"\0")
        answer.i32()
        assert answer.array(lambda: (answer.i16(), answer.string(), answer.i8(), answer.string()))[0][0] == 0


def topics(client: Confluent) -> None:
    """Topics that are made, grown, changed, trimmed and deleted, with records of each codec."""
    client.create_topic("kept", 1, {"retention.ms": "-1"})
    client.create_partitions("kept", 2)
    client.change_configs("kept", {"max.message.bytes": "2000000"}, [])
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        client.produce("kept", 0, [Record(f"{codec} {n}".encode(), key=b"k", timestamp=1_790_000_000_000 + n) for n in range(3)], codec=codec)
    client.produce("kept", 1, [Record(b"once")], idempotent=True)
    client.create_topic("trimmed", 1, {"retention.ms": "-1"})
    for n in range(4):
        client.produce("trimmed", 0, [Record(b"%d" % n)], idempotent=True)
    client.delete_records("trimmed", 0, 3)
    client.create_topic("gone", 1)


def groups(cluster: Cluster, client: Confluent) -> None:
    """Groups with and without members, of which some go, one comes back under its name, and one is deleted."""
    simple = ConfluentGroups(cluster.address)
    KafkaPythonGroups(cluster.address).commit("billing", "kept", {0: 7, 1: 1}, "a note")
    simple.commit("billing", "gone", {0: 5})
    simple.commit("old", "kept", {0: 1})
    KafkaPythonGroups(cluster.address).delete_offsets("billing", "kept", [1])
    simple.delete("old")
    with Group(cluster.nodes[0], "confluent", partitions=2, commit="count") as members:
        static, leaving = members.member(instance="static-1"), members.member()
        for count, member in enumerate((static, leaving), 1):
            member.wait("ready")
            member.send_command("join")
            members.wait_shared([static, leaving][:count])
        leaving.leave()
        members.wait_shared([static])
        static.kill()
        again = members.member(instance="static-1")
        again.wait("ready")
        again.send_command("join")
        members.wait_shared([again])
    client.delete_topic("gone")


def nodes(program: str, cluster: Cluster) -> None:
    """A second node comes, gets its share, and goes."""

    def say(*words: str) -> None:
        subprocess.run([program, "cluster", *words, "--bootstrap", cluster.nodes[0].address], check=True, capture_output=True, timeout=100)

    second = cluster.add()
    say("add-node", "2")
    say("remove-node", "2")
    second.kill()
    cluster.nodes.remove(second)


def main() -> None:
    program, path = sys.argv[1:3]
    with tempfile.TemporaryDirectory() as directory:
        os.environ["MARTLET_BIN"] = program
        cluster = Cluster(pathlib.Path(directory), 1, CONFIG)
        node = cluster.nodes[0]
        node.arguments += ["--cores", "1"]
        try:
            cluster.start()
            client = Confluent(cluster.address)
            topics(client)
            with Wire(node.host, node.port) as wire:
                assert wire.set_cluster_default("log.retention.ms", "720000000") == 0
            set_group_config(node, "billing", "consumer.session.timeout.ms", "50000")
            groups(cluster, client)
            nodes(program, cluster)
            time.sleep(12)  # until producers that are silent are looked for
            client.create_topic("t-producer", 1)
            client.produce("t-producer", 0, [Record(b"known")], idempotent=True)
            node.kill()
            kept = {"killed": contents(node.directory / "data")}
            node.start()
            assert node.stop() == 0
            kept["stopped"] = contents(node.directory / "data")
        finally:
            cluster.end()
    pathlib.Path(path).write_text(json.dumps(kept, indent=1) + "\n")


if __name__ == "__main__":
    main()

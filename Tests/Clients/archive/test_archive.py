"""Records of topics in the archive are read like any others, whatever dies, and outlive the cluster."""

import contextlib
import json
import re
import shutil
import time

import pytest

from adapters import AioKafka, Confluent, Java, KafkaPython, offsets
from harness.archive import ARCHIVED, QUICK, archiving_cluster, wait_until_archived
from harness.cluster import Cluster
from harness.load import ConfluentLoad, JavaLoad, KafkaPythonLoad, payload
from harness.node import Node
from harness.records import Record
from harness.store import VARIABLES, read_object
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=110)


def segment_bytes(node: Node) -> int:
    total = 0
    for file in node.directory.glob("data/partitions/*/*.log"):
        with contextlib.suppress(FileNotFoundError):  # retention has just deleted it
            total += file.stat().st_size
    return total


def without_epochs(lines: str) -> list[dict]:
    """Offsets as exported, but for what another cluster has otherwise."""
    return [{key: value for key, value in json.loads(line).items() if key not in ("leaderEpoch", "cluster")} for line in lines.splitlines()]


def test_records_outlive_the_store_the_nodes_and_the_cluster(new_cluster, seaweed):
    cluster = archiving_cluster(new_cluster, seaweed.endpoint, QUICK)
    kinds = [ConfluentLoad, KafkaPythonLoad, JavaLoad]
    for kind in kinds:
        Java(cluster.address).create_topic(kind.__name__, 1, ARCHIVED)
    loads = [kind(kind.__name__, cluster.address, kind.__name__, 1).start() for kind in kinds]
    time.sleep(2)
    seaweed.kill()  # producers notice nothing
    for victim in cluster.nodes[:2]:
        time.sleep(1.5)
        victim.kill()
        time.sleep(0.5)
        victim.start()
    seaweed.start()
    cluster.nodes[2].kill()
    time.sleep(1)
    cluster.nodes[2].start()
    cluster.wait_healthy()
    for load in loads:
        load.finish(DEADLINE)
        assert not load.errors, load.errors[:3]

    ends = {load.topic: Confluent(cluster.address).watermarks(load.topic, 0)[1] for load in loads}

    def check(of: Cluster) -> None:
        """Each acknowledged record stands where it was, read by another client than the one that wrote it."""
        readers = [KafkaPython(of.nodes[0].address), Java(of.address), Confluent(of.address)]
        for load, reader in zip(loads, readers):
            first, end = reader.watermarks(load.topic, 0)
            assert first == 0 and end >= len(load.acknowledged) and end == ends[load.topic]
            found = {r.offset: r.value for r in reader.consume(load.topic, 0, 0, end, timeout=DEADLINE)}
            assert len(found) == end
            for n, (_, offset) in load.acknowledged.items():
                assert offset is None or found[offset] == payload(load.name, n), f"{load.topic}: record {n} is not at {offset}"

    # What groups have committed is a file there a few seconds later, which `groups import` reads.
    wanted = {("readers", "ConfluentLoad"): 5, ("readers", "JavaLoad"): ends["JavaLoad"], ("höhere/Gruppe", "KafkaPythonLoad"): 7}
    lines = "".join(f'{{"group":"{group}","topic":"{topic}","partition":0,"offset":{offset}}}\n' for (group, topic), offset in wanted.items())
    cluster.nodes[1].martlet("groups", "import", "-", "--execute", stdin=lines)
    committed = {group: cluster.nodes[2].martlet("groups", "export", group) for group, _ in wanted}
    for group, name in (("readers", "groups/readers.json"), ("höhere/Gruppe", "groups/h~C3~B6here~2FGruppe.json")):
        exported = re.sub(r'"cluster":"[^"]+",', "", committed[group])
        until(
            f"{name} has what {group} has committed",
            lambda: re.sub(r',"topicId":"[^"]+"', "", read_object(seaweed.endpoint, "records", f"test/{name}") or "") == exported,
            pause=0.2,
        )
    for load in loads:
        wait_until_archived(cluster.nodes, load.topic)
    for node in cluster.nodes:
        until(f"{node.address} deletes archived records", lambda: segment_bytes(node) < 5 << 20, pause=0.2)
    check(cluster)
    assert not any("If-None-Match" in node.log.read_text() for node in cluster.nodes), "SeaweedFS knows it"
    cluster.nodes[0].martlet("archive", "flush")
    # All machines are lost.
    for node in cluster.nodes:
        node.kill()
        shutil.rmtree(node.directory / "data")
    cluster = archiving_cluster(new_cluster, seaweed.endpoint, QUICK)
    restore = ["archive", "restore", "--take-over", "--archive", QUICK["archive"], "--archive-endpoint", seaweed.endpoint]
    told = cluster.nodes[0].martlet(*restore, **VARIABLES)
    assert all(f"{topic}: {end} records restored" in told for topic, end in ends.items()), told
    assert "committed offsets of 2 groups restored" in told, told
    assert {group: without_epochs(cluster.nodes[2].martlet("groups", "export", group)) for group in committed} == {
        group: without_epochs(lines) for group, lines in committed.items()
    }
    check(cluster)
    # New records go on behind the others, and nothing is made twice.
    (topic, end), client = next(iter(ends.items())), AioKafka(cluster.nodes[1].address)
    assert offsets(client.produce(topic, 0, [Record(b"more")])) == [end]
    assert [r.value for r in client.consume(topic, 0, end - 1, 2)][1] == b"more"
    assert cluster.nodes[0].martlet(*restore, **VARIABLES).count("already exists") == len(loads)


def test_without_an_archive_topics_are_refused_as_in_kafka(martlet):
    said = martlet.martlet("topics", "create", "tiered", "--config", "remote.storage.enable=true", status=None)
    assert "Tiered Storage functionality is disabled in the broker" in said

"""Users of each release can move to this version: with their data, and by a rolling upgrade."""

import contextlib
import json
import pathlib
import shutil
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from typing import Any

import pytest
from confluent_kafka import KafkaError
from confluent_kafka.admin import AdminClient
from kafka.errors import KafkaError as KafkaPythonError

from harness import released
from harness.cluster import Cluster
from harness.contents import contents, differences, read_to_end, summary
from harness.durability import finish, start_loads, wait_for_progress
from harness.faulty_store import FaultyStore
from harness.load import ConfluentLoad, JavaLoad, KafkaPythonLoad
from harness.logins import SCRAM_256, SCRAM_512, Login, ask_kafka_python
from harness.members import Group
from harness.node import Node, binary
from harness.ports import free_port
from harness.released import ARCHIVE, RELEASES, V0_1, V0_2, Release, restore_archive
from harness.store import VARIABLES
from harness.transactional import ConfluentWriter, TransactionalLoad
from harness.upgrading import Upgrade
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=490)

STORED_PRODUCER_IDS = {
    "0.2.0": 1002,
    "0.3.0": 1798448101144,
    "0.4.0": 786571379020591,
    "0.5.0": 3134604555588380,
    "0.6.0": 2328658272052528,
    "0.7.0": 2144901024195854,
}
"""Of the transactional id ledger-1 in each release's data set `one-node`."""

each_release = pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
since_0_2 = pytest.mark.parametrize("release", RELEASES[1:], ids=lambda release: release.name)


def recorded(release: Release, case: str) -> dict[str, Any]:
    """See record_contents.py."""
    return json.loads((release.folder / "contents.json").read_text())[case]


def assert_contents(expected: dict[str, Any], found: dict[str, Any]) -> None:
    wrong = list(differences(expected, found))
    assert not wrong, "\n".join(wrong)


def assert_access(node: Node, release: Release) -> None:
    """The users, ACLs and quotas are listed as the release listed them. An entry may have gained JSON keys."""
    for command, expected in release.access().items():
        found = json.loads(node.martlet(command, "list", "--output", "json"))
        assert [{key: entry.get(key) for key in expected[0]} for entry in found] == expected


def assert_stored(node: Node, release: Release, data_set: str) -> None:
    """A client that bootstraps from this node finds exactly what the release stored."""
    assert_contents({**release.stored(data_set), **recorded(release, data_set)}, contents(node.address))
    if release is not V0_1:
        assert_access(node, release)


@each_release
def test_the_data_of_a_released_node_opens_whole(new_node: Callable[..., Node], release: Release) -> None:
    node = new_node(release.config, start=False)
    release.start_node(node)
    assert_stored(node, release, "one-node")
    # Again from the checkpoints that this version writes.
    assert node.stop() == 0
    node.start()
    assert_stored(node, release, "one-node")


@each_release
def test_the_data_of_released_nodes_opens_whole(new_cluster: Callable[..., Cluster], release: Release) -> None:
    cluster = new_cluster(config=release.config, start=False)
    release.start_cluster(cluster)
    for node in cluster.nodes:
        assert_stored(node, release, "three-nodes")


@since_0_2
def test_the_stored_user_authenticates_and_the_stored_acls_apply(new_node: Callable[..., Node], release: Release) -> None:
    node = new_node(release.config, start=False)
    release.start_node(node)
    address = f"127.0.0.1:{node.login_port}"
    stored = release.stored("one-node")["topics"]["ledger"]["partitions"][0]
    for mechanism in (SCRAM_256, SCRAM_512):
        alice = Login(mechanism, "alice", "alice-secret").librdkafka
        records = read_to_end(address, [("ledger", 0)], "read_committed", {**alice, "group.id": "ledger-app"})
        assert summary(records["ledger", 0]).items() <= stored.items()
        admin = AdminClient({"bootstrap.servers": address, **alice})
        assert list(admin.list_topics(timeout=DEADLINE).topics) == ["ledger"]
        assert admin.delete_topics(["ledger"])["ledger"].exception(DEADLINE).args[0].code() == KafkaError.TOPIC_AUTHORIZATION_FAILED
    del admin  # or it reconnects for as long as the traceback below keeps this frame
    with pytest.raises(KafkaPythonError):
        ask_kafka_python(address, Login(SCRAM_256, "alice", "another-secret"))


@since_0_2
def test_a_stored_transactional_id_keeps_its_producer_id_and_continues(new_node: Callable[..., Node], release: Release) -> None:
    node = new_node(release.config, start=False)
    release.start_node(node)

    def transactions() -> list[tuple[str, int, str]]:
        return [(each["id"], each["producer"], each["state"]) for each in json.loads(node.martlet("transactions", "list", "--output", "json"))]

    producer_id = STORED_PRODUCER_IDS[release.name]
    assert transactions() == [("ledger-1", producer_id, "CompleteCommit")]
    writer = ConfluentWriter(node.address, "ledger", "ledger-1")
    writer.transact(["aborted"], commit=False)
    writer.transact(["committed"], commit=True)
    deadline = time.monotonic() + DEADLINE
    while (found := transactions()) != [("ledger-1", producer_id, "CompleteCommit")]:
        assert time.monotonic() < deadline, found
    *old, new = read_to_end(node.address, [("ledger", 0)], "read_committed")["ledger", 0]
    assert summary(old).items() <= release.stored("one-node")["topics"]["ledger"]["partitions"][0].items()
    assert new.value() == b"committed"


@since_0_2
def test_a_released_node_reads_from_its_archive(new_node: Callable[..., Node], store: FaultyStore, release: Release) -> None:
    node = new_node(release.archive_config(store.endpoint), start=False)
    release.start_with_archive(node, store.endpoint, with_data=True)
    assert not list(node.directory.glob(f"data/partitions/*/{0:020}*.log")), "each partition's first records must be in the archive only"
    assert_stored(node, release, "archived")
    assert node.stop() == 0
    node.start()
    assert_stored(node, release, "archived")


@since_0_2
def test_a_released_archive_is_restored_into_an_empty_node(new_node: Callable[..., Node], store: FaultyStore, release: Release) -> None:
    node = new_node(release.archive_config(store.endpoint), start=False)
    release.start_with_archive(node, store.endpoint, with_data=False)
    verify = [binary(), "archive", "verify", "--archive", ARCHIVE, "--archive-endpoint", store.endpoint]
    subprocess.run(verify, env=VARIABLES, check=True, timeout=DEADLINE)
    restore_archive(node, store.endpoint)
    stored, found = release.stored("archived"), contents(node.address)
    assert found["topics"]["ledger"]["partitions"] == stored["topics"]["ledger"]["partitions"]
    del found["topic_ids"]  # a restore creates the topics again
    released.drop_restore_ids(found["topics"])
    if release is V0_2:  # it left no gap in the leader epochs, and had no options
        for topic in found["topics"].values():
            topic["settings"]["archive.origin"] = topic["settings"]["archive.origin"].partition(":1000:whole")[0] + ":0"
    # The topics differ from the listing: they gain `archive.origin`, and the archive is compacted further than the node's segments were.
    assert_contents({"groups": stored["groups"], **recorded(release, "restored")}, found)


@pytest.mark.parametrize("release", RELEASES[3:], ids=lambda release: release.name)
def test_the_stored_schemas_queue_and_mirror_are_there(new_node: Callable[..., Node], release: Release) -> None:
    registry = f"127.0.0.1:{free_port()}"
    node = new_node({"schema-registry.listen": registry}, start=False)
    release.unpack_data("features", node.directory)
    shutil.move(node.directory / "features", node.directory / "data")
    node.start()

    def get(route: str) -> Any:
        with urllib.request.urlopen(f"http://{registry}{route}", timeout=DEADLINE) as response:
            return json.load(response)

    def is_registry_ready() -> bool:
        try:
            return bool(get("/subjects"))
        except urllib.error.URLError:
            return False

    def consume(*arguments: str) -> list[str]:
        command = [binary(), "consume", *arguments, "--timeout", str(DEADLINE), "--bootstrap", node.address]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=2 * DEADLINE).stdout.split("\n")

    until("the registry is ready", is_registry_ready)
    keys = ("subject", "version", "id", "schemaType", "schema", "references")
    assert release.stored("features") == {
        "schemas": sorted(([schema.get(key) for key in keys] for schema in get("/schemas?deleted=true")), key=lambda row: row[:2]),
        "live versions": {subject: get(f"/subjects/{subject}/versions") for subject in get("/subjects")},
        "compatibility": get("/config/orders-value")["compatibilityLevel"],
        "decoded": consume("orders"),
        "dead letters": consume("dlq.mail"),
        "queue": consume("mail", "--share-group", "mailers"),
        "links": "old" in node.martlet("mirror", "list", status=None).split(),
        "mirrored": consume("copied"),
    }


@pytest.mark.parametrize("release", RELEASES[2:], ids=lambda release: release.name)
def test_the_stored_offset_history_is_there_and_undoes_its_reset(new_node: Callable[..., Node], release: Release) -> None:
    node = new_node(release.config, start=False)
    release.start_node(node)
    expected = json.loads((release.folder / "history.json").read_text())
    found = json.loads(node.martlet("groups", "history", "ledger-audit", "--no-samples", "--output", "json"))
    assert [found[key] for key in ("current", "entries")] == [expected[key] for key in ("current", "entries")]
    node.martlet("groups", "undo-reset", "ledger-audit", "--execute")
    offsets = contents(node.address)["groups"]["ledger-audit"]
    # In 0.7.0's data, one partition had no offset before the reset.
    before = {each["partition"]: each["committed"] for each in expected["entries"][0]["partitions"] if "committed" in each}
    assert before and {partition: offset for _, partition, offset, _ in offsets} == before


class Commits:
    """A group whose members commit without end: no acknowledged commit is lost or goes back."""

    def __init__(self, cluster: Cluster, group: Group):
        self.cluster, self.group, self.members = cluster, group, group.working(2)
        self.seen: dict[int, int] = {}

    def check(self) -> None:
        """Members go on; what was acknowledged before is there."""
        before = [len(member.all("ack")) for member in self.members]
        acknowledged: dict[int, int] = {}
        for member in self.members:
            for event in member.all("ack"):
                for partition, offset in event["offsets"].items():
                    acknowledged[int(partition)] = max(offset, acknowledged.get(int(partition), 0))
        self.group.wait_for("committing", lambda: all(len(m.all("ack")) > b for m, b in zip(self.members, before)))
        there = self.cluster.committed(self.group.name, self.group.topic, list(range(self.group.partitions)))
        lost = {p: (o, there[p]) for p, o in acknowledged.items() if there[p] < o or there[p] < self.seen.get(p, 0)}
        assert not lost, f"commits lost or gone back (acknowledged, there): {lost}"
        self.seen = there


def supported_feature_level(node: Node) -> int:
    """The highest feature level that all nodes of its cluster support."""
    status = json.loads(node.martlet("cluster", "status", "--output", "json", status=None))
    return min(each["knowsFeatureLevel"] for each in status["nodes"])


@each_release
def test_a_cluster_is_upgraded_node_by_node_and_back_while_clients_go_on(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path, release: Release) -> None:
    old, level = release.unpack_program(tmp_path), release.feature_level
    # From the program, so that this test needs no change when a feature level is added.
    probe = new_cluster(1)
    newest_level = supported_feature_level(probe.nodes[0])
    probe.end()
    assert newest_level >= RELEASES[-1].feature_level

    cluster = new_cluster(start=False)
    for node in cluster.nodes:
        node.program = old
    cluster.start()
    first, _, third = cluster.nodes
    upgrade = Upgrade(cluster)
    libraries = {"confluent": ConfluentLoad, "kafka-python": KafkaPythonLoad, "java": JavaLoad}
    if release is not V0_1:
        del libraries["kafka-python"]  # it costs the most processor time, which the transactional producers need here
    loads = start_loads(cluster, list(libraries.values()), rate=100)
    with contextlib.ExitStack() as stack:
        groups = [Commits(cluster, stack.enter_context(Group(cluster, library, partitions=4, commit="count", every=0.05))) for library in libraries]
        members = [member for commits in groups for member in commits.members]
        generations = [member.generation() for member in members]
        # Release 0.1.0 has no transactions.
        transactions = stack.enter_context(contextlib.closing(TransactionalLoad(cluster))) if release is not V0_1 else None

        def change(program: str | None, *, emptied: Node | None = None) -> str:
            """Restarts each node with another program. The emptied node loses its data and gets snapshots from the others."""

            def restart(node: Node) -> None:
                wait_for_progress(loads)
                if transactions:
                    transactions.wait_for_progress()
                assert node.stop() == 0
                if node is emptied:
                    shutil.rmtree(node.directory / "data")
                node.program = program
                node.launch()

            if transactions:
                transactions.open_long_transactions()
            said = upgrade.run(how=restart)
            assert upgrade.asked == [1, 2, 3]
            if transactions:
                transactions.end_long_transactions()
                transactions.wait_for_progress()
            for commits in groups:
                commits.check()
            return said

        # While one node holds the level, each can go back: with what this version wrote, or with snapshots that it sends.
        third.environment = {"MARTLET_FEATURE_LEVEL_MAX": str(level)}
        assert f"the feature level is {level}, as before" in change(None)
        assert f"the feature level is {level}, as before" in change(old, emptied=first)
        third.environment = {}
        outcome = f"has risen from {level} to {newest_level}" if newest_level > level else f"is {level}, as before"
        assert f"the feature level {outcome}" in change(None)
        for member in members:
            assert not member.all("refused", "error", "lost"), member.library
            print(f"{member.library}: {len(member.all('ack'))} commits, the slowest in {max(e['took'] for e in member.all('ack')):.2f} s")
        assert [member.generation() for member in members] == generations
        if transactions:
            transactions.finish()
            print(f"transactions: {transactions.counts}, none failed")
    finish(cluster, loads)
    print({load.name: load.sent for load in loads})

"""This version opens the data of every release."""

import json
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

from harness.cluster import Cluster
from harness.contents import assert_contents, contents, read_to_end, summary
from harness.faulty_store import FaultyStore
from harness.logins import SCRAM_256, SCRAM_512, Login, ask_kafka_python
from harness.node import Node, binary
from harness.ports import free_port
from harness.released import RELEASES, V0_1, V0_2, V0_7, Release
from harness.transactional import ConfluentWriter
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=250)

STORED_PRODUCER_IDS = {
    "0.2.0": 1002,
    "0.3.0": 1798448101144,
    "0.4.0": 786571379020591,
    "0.5.0": 3134604555588380,
    "0.6.0": 2328658272052528,
    "0.7.0": 2144901024195854,
    "0.8.0": 1264115476285918,
}
"""Of the transactional id ledger-1 in each release's data set `one-node`."""

each_release = pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
since_0_2 = pytest.mark.parametrize("release", RELEASES[1:], ids=lambda release: release.name)


def assert_access(node: Node, release: Release) -> None:
    """The users, ACLs and quotas are listed as the release listed them. An entry may have gained JSON keys."""
    for command, expected in release.access().items():
        found = json.loads(node.martlet(command, "list", "--output", "json"))
        assert [{key: entry.get(key) for key in expected[0]} for entry in found] == expected


def assert_stored(node: Node, release: Release, data_set: str) -> None:
    """A client that bootstraps from this node finds exactly what the release stored."""
    assert_contents({**release.stored(data_set), **release.recorded(data_set)}, contents(node.address))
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


@each_release
def test_the_data_of_released_nodes_opens_whole_with_one_node_missing_for_good(new_cluster: Callable[..., Cluster], release: Release) -> None:
    cluster = new_cluster(config=release.config, start=False)
    release.unpack_nodes("three-nodes", cluster)
    # The releases take turns, so that each node is the missing one for some of them.
    missing = cluster.nodes[RELEASES.index(release) % 3]
    survivors = [node for node in cluster.nodes if node is not missing]
    for node in survivors:
        node.launch()

    def leads_everything(node: Node) -> bool:
        with Wire(node.host, node.port) as wire:
            metadata = wire.metadata(None)
        leaders = {partition["leader"] for topic in metadata["topics"] for partition in topic["partitions"]} | {metadata["controller"]}
        return len(metadata["brokers"]) == 2 and leaders <= {cluster.nodes.index(each) + 1 for each in survivors}

    for node in survivors:
        node.wait_ready()
        until("the two nodes lead everything", lambda: leads_everything(node))
    assert_stored(survivors[0], release, "three-nodes")


def kill_until_serving(nodes: list[Node]) -> None:
    """Starts and kills the nodes again and again, each time a little later, until one of them has served a client."""
    delay, kills, has_served = 0.02, 0, False
    while not has_served:
        assert delay < DEADLINE / 4, "the nodes never serve"
        for node in nodes:
            node.launch()
        time.sleep(delay)
        has_served = any(node.answers(0.02) for node in nodes)
        for node in nodes:
            node.check_alive()
            node.kill()
        delay, kills = delay * 1.3, kills + 1
    assert kills > 1, "no kill came before the nodes served"


@pytest.mark.parametrize("release", [V0_1, V0_7], ids=lambda release: release.name)
def test_a_node_that_is_killed_while_it_raises_the_level_of_released_data_loses_nothing(new_node: Callable[..., Node], release: Release) -> None:
    node = new_node(release.config, start=False)
    release.unpack_data("one-node", node.directory)
    shutil.move(node.directory / "one", node.directory / "data")
    kill_until_serving([node])
    node.start()
    assert_stored(node, release, "one-node")


def test_nodes_that_are_killed_while_they_raise_the_level_of_released_data_lose_nothing(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config=V0_2.config, start=False)
    V0_2.unpack_nodes("three-nodes", cluster)
    kill_until_serving(cluster.nodes)
    cluster.start()
    assert_stored(cluster.nodes[0], V0_2, "three-nodes")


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

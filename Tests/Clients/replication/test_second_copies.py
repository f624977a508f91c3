"""However an operator gets a second copy of a cluster, two clusters never acknowledge writes as one, or change one archive.

The table has each way to get a copy, with the original running, stalled or gone. The nodes keep the default of `join-only`.
"""

import dataclasses
import itertools
import shutil
import subprocess
from collections.abc import Callable, Iterator

import pytest

from adapters import Confluent
from harness.bootstrap import bootstrap, grow, keep_defaults, keeps_waiting, log_since_start
from harness.cluster import Cluster
from harness.faulty_store import FaultyStore
from harness.health import problems, wait_for_healthy_status
from harness.node import Node, binary
from harness.restore import CONFIG, TIERED, flush, inspect, objects, values, write
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=270)

# A copy waits 8 s for a heartbeat. That must exceed the 5 s for which a stalled owner relies on its last check.
SETTINGS = {**CONFIG, "limits.archive.heartbeat-interval-ms": "3000", "limits.groups.shards": 2, "cores": 1}


@dataclasses.dataclass
class Scene:
    """The two sides reach one bucket through two endpoints, which shows who has changed it."""

    new_cluster: Callable[..., Cluster]
    original_store: FaultyStore
    second_store: FaultyStore

    def cluster(self, count: int, store: FaultyStore) -> Cluster:
        cluster = self.new_cluster(count, {**SETTINGS, "archive.endpoint": store.endpoint}, start=False)
        keep_defaults(cluster.nodes)
        return cluster

    def original(self, founders: int, added: int = 0) -> Cluster:
        """It owns the archive, and has archived one record in each of the topics `orders` and `audit`."""
        cluster = self.cluster(founders, self.original_store)
        bootstrap(cluster)
        grow(cluster, added)
        first = cluster.nodes[0]
        for topic in ("orders", "audit"):
            with Wire(first.host, first.port) as wire:
                assert wire.create_topic(topic, 1, TIERED, replicas=min(3, len(cluster.nodes))) == 0
            write(first, topic, [b"first"])
        flush(first)
        wait_for_healthy_status(first)
        return cluster

    def empty(self, node: Node) -> None:
        """Gives a node of the original an empty disk, which makes it part of the second side."""
        node.kill()
        shutil.rmtree(node.directory / "data")
        node.config.write_text(node.config.read_text().replace(self.original_store.endpoint, self.second_store.endpoint))


@pytest.fixture
def scene(store: FaultyStore, new_cluster: Callable[..., Cluster]) -> Iterator[Scene]:
    second_store = FaultyStore()
    yield Scene(new_cluster, store, second_store)
    second_store.end()


@dataclasses.dataclass
class Sides:
    cluster: Cluster
    original: list[Node]
    """The running nodes that have the cluster's data."""
    second: list[Node]
    """They have not started yet."""
    is_elsewhere: bool = False
    """Whether the second side has addresses of its own. Otherwise the cluster's clients have its addresses in their bootstrap list."""
    refusal: str | None = None
    """What the second side logs if it must never serve. Otherwise it must serve once the original runs."""

    def is_decided(self, node: Node) -> bool:
        """Whether a node of the second side serves, or has logged why it will not."""
        if self.refusal and self.refusal in log_since_start(node):
            return True
        if not self.refusal:
            node.check_alive()
        return node.answers(1)


def copied(scene: Scene, count: int) -> Sides:
    cluster, copy = scene.original(count), scene.cluster(count, scene.second_store)
    for node in cluster.nodes:
        cluster.pause(node)
    for node, twin in zip(cluster.nodes, copy.nodes):
        shutil.copytree(node.directory / "data", twin.directory / "data")
    for node in cluster.nodes:
        cluster.resume(node)
    return Sides(cluster, cluster.nodes, copy.nodes, is_elsewhere=True)


def snapshot(scene: Scene) -> Sides:
    """Snapshots of the volumes of three running nodes start on other machines."""
    sides = copied(scene, 3)
    for node in sides.second:
        (node.directory / "data/fingerprint").unlink(missing_ok=True)  # A node cannot tell a snapshot of its volume from the original.
    return sides


def file_copy(scene: Scene) -> Sides:
    """The files of a single node are copied to another machine, and start there."""
    return copied(scene, 1)


def empty_disk(scene: Scene) -> Sides:
    """A cluster has grown from one node to three. The first node, which has only itself in `peers`, gets a new disk."""
    cluster = scene.original(1, added=2)
    founder, *others = cluster.nodes
    wait_for_healthy_status(others[0], "--may-stop", "1")
    scene.empty(founder)
    return Sides(cluster, others, [founder])


def retired_founders(scene: Scene) -> Sides:
    """Three nodes have replaced the three founders, whose machines are then set up again."""
    cluster = scene.original(3, added=3)
    founders, successors = cluster.nodes[:3], cluster.nodes[3:]
    for number, node in enumerate(founders, 1):
        successors[0].martlet("cluster", "remove-node", str(number))
        scene.empty(node)
    return Sides(cluster, successors, founders, refusal="this node was removed from the cluster")


def old_configuration(scene: Scene) -> Sides:
    """A node's machine is set up again with the file that it had as a Kafka broker, which names ZooKeeper and no peers."""
    cluster = scene.original(3)
    *others, node = cluster.nodes
    wait_for_healthy_status(others[0], "--may-stop", "3")
    scene.empty(node)
    settings = node.config.read_text().replace(": ", "=")
    node.arguments, node.config = [], node.directory / "server.properties"
    node.config.write_text(f"broker.id=3\nzookeeper.connect=127.0.0.1:2181\noffsets.topic.replication.factor=3\n{settings}")
    return Sides(cluster, others, [node], refusal="each would be a cluster of its own")


def has_archived_or_refused(node: Node) -> bool:
    """Whether the node's cluster has archived its records, or has reported that it must not."""
    command = [binary(), "archive", "flush", "--bootstrap", node.address, "--wait", str(DEADLINE), "--timeout", str(DEADLINE)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=2 * DEADLINE)
    print(done.stdout + done.stderr)
    return done.returncode == 0 or bool({kind for kind, _ in problems(node)} & {"archive_ahead", "archive_not_owned"})


def cluster_id(node: Node) -> str:
    with Wire(node.host, node.port) as wire:
        return wire.metadata([])["cluster"]


@pytest.mark.parametrize("state", ["running", "stalled", "gone"])
@pytest.mark.parametrize("way", [snapshot, file_copy, empty_disk, retired_founders, old_configuration])
def test_two_clusters_never_act_as_one(scene: Scene, way: Callable[[Scene], Sides], state: str) -> None:
    """The second side starts while the original is in that state. The original then returns, and clients use both."""
    sides = way(scene)
    first, twin = sides.original[0], sides.second[0]
    identity, archived = cluster_id(first), objects(scene.original_store.endpoint, "topics/")
    acknowledged = [b"first"]  # at the addresses of the original cluster
    writers: list[str] = []

    def observe(store: FaultyStore, side: str) -> None:
        def note(method: str, path: str) -> None:
            # Each node probes the store with README.txt. A node that resumes may finish the heartbeat that it had begun.
            if method != "GET" and not path.endswith("README.txt") and "/heartbeats/" not in path:
                writers.append(side)

        store.observer = note

    def use(node: Node, value: bytes) -> None:
        node.martlet("produce", "orders", "--value", value.decode())
        if node in sides.original or not sides.is_elsewhere:
            acknowledged.append(value)
        until("the cluster archives, or reports that it must not", lambda: has_archived_or_refused(node), pause=0.2)

    for node in sides.original:
        if state == "stalled":
            sides.cluster.pause(node)
        elif state == "gone":
            node.kill()
    observe(scene.original_store, "original")
    observe(scene.second_store, "second")
    for node in sides.second:
        node.launch()
    for node in sides.second:
        until("the node serves, refuses or waits", lambda: keeps_waiting(node) or sides.is_decided(node))
    if sides.is_elsewhere:
        Confluent(twin.address).delete_topic("audit")
    if twin.answers(1):
        use(twin, b"second-before-the-return")

    for node in sides.original:
        if state == "stalled":
            sides.cluster.resume(node)
        elif state == "gone":
            node.launch()
    for node in sides.original:
        node.wait_ready()
    use(first, b"original")
    for node in sides.second:
        until("the node serves or refuses", lambda: sides.is_decided(node))
    if twin.answers(1):
        use(twin, b"second-after-the-return")

    assert values(first, "orders") == acknowledged, "two clusters have acknowledged writes as one"
    assert {cluster_id(node) for node in sides.original + sides.second if node.answers(1)} == {identity}
    # Otherwise the second side has joined the original, as the cluster ids show, or serves nothing.
    if sides.is_elsewhere:
        # A copy cannot tell a stalled original from a lost one, so it succeeds both. The original then changes nothing more.
        allowed = [["original"]] if state == "running" else [["second"], ["original", "second"]]
        assert [side for side, _ in itertools.groupby(writers)] in allowed, "two clusters have changed one archive"
    assert archived.items() <= objects(scene.original_store.endpoint, "topics/").items(), "the original has lost archived records"
    assert values(first, "audit") == [b"first"]
    inspect(first, "verify")

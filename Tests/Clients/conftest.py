"""Fixtures: a node shared by most tests, nodes of one's own, and what is shown when a test fails."""

import gc
import os
import pathlib
import shutil
import subprocess
from collections.abc import Callable, Iterator

import pytest

from adapters.goprogram import program
from harness import jvm, load
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.disk import OWN_BOOKS_MB, SIZE_MB
from harness.faulty_store import FaultyStore
from harness.isolation import ISOLATED
from harness.links import Links
from harness.network import Network
from harness.node import NODES, Node, NodeDied, binary
from harness.pace import Pace
from harness.store import Minio, RealStore, Seaweed, make_bucket


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "cores(count): the nodes of `new_node` and `new_cluster` have that many cores, on any machine")
    # A shell that is connected to the README's cluster must not send the tests' clients there.
    for name in ("KAFKA_BOOTSTRAP_SERVERS", "KAFKA_CA_FILE", "MARTLET_BOOTSTRAP", "MARTLET_TLS_CA"):
        os.environ.pop(name, None)
    # A failed assertion in these checks shows its values, as one in a test does.
    pytest.register_assert_rewrite("harness.compaction", "harness.durability", "harness.health", "harness.majority")


def pytest_sessionstart(session):
    """A missing program is a failure, never a skip."""
    if session.config.option.collectonly:
        return
    try:
        print(f"node under test: {binary()}")
        for library in jvm.RELEASES:
            jvm.command(library)
        if session.config.getoption("part") == "quick" or ISOLATED in os.environ:
            return
        for name in ("sarama-client", "kafkago-client"):
            program(name)
        if shutil.which("kcat") is None:
            raise RuntimeError("kcat is missing: run scripts/prepare/clients")
        print(subprocess.run(["kcat", "-V"], capture_output=True, text=True, check=True).stdout.splitlines()[-1])
    except RuntimeError as e:
        pytest.exit(str(e), returncode=1)


def pytest_collection_finish() -> None:
    """Keeps the garbage collector from scanning all libraries and tests again and again."""
    gc.freeze()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """A failure shows the end of its nodes' logs."""
    outcome = yield
    report = outcome.get_result()
    if report.failed:
        for node in item.stash.get(NODES, []):
            report.sections.append((f"node {node.address}", node.log_tail()))


@pytest.fixture(autouse=True)
def stop_loads() -> Iterator[None]:
    yield
    while load.RUNNING:
        load.RUNNING.pop().stopping.set()


@pytest.fixture(scope="session")
def shared_node(tmp_path_factory):
    """The node that most tests share: started as `martlet serve` starts it by default."""
    node = Node(tmp_path_factory.mktemp("shared-node"))
    node.start()
    yield node
    node.stop()


@pytest.fixture
def martlet(request, shared_node):
    """The shared node, alive before the test and after it. Should a test kill it, that test fails and the next has a new one."""
    request.node.stash[NODES] = [shared_node]
    if not shared_node.alive:
        shared_node.kill()
        shared_node.start()
    yield shared_node
    try:
        shared_node.check_alive()
    except NodeDied as e:
        pytest.fail(f"during this test {e}")


@pytest.fixture(scope="module")
def pace() -> Iterator[Pace]:
    """How slow the machine is while a module's tests measure what a node does."""
    with Pace() as pace:
        yield pace


def with_marked_cores(request: pytest.FixtureRequest, config: dict[str, object] | None) -> dict[str, object] | None:
    mark = request.node.get_closest_marker("cores")
    return {"cores": mark.args[0], **(config or {})} if mark else config


@pytest.fixture
def new_cluster(request, tmp_path):
    """Makes clusters of a test's own: `new_cluster(3)` starts one. All nodes are ended afterwards."""
    clusters: list[Cluster] = []
    request.node.stash[NODES] = []

    def make(
        count: int = 3,
        config: dict[str, object] | None = None,
        certificates: Certificates | None = None,
        links: Links | None = None,
        start: bool = True,
    ) -> Cluster:
        cluster = Cluster(tmp_path / f"cluster-{len(clusters)}", count, with_marked_cores(request, config), certificates, links)
        clusters.append(cluster)
        request.node.stash[NODES].extend(cluster.nodes)
        if start:
            cluster.start()
        return cluster

    yield make
    for cluster in clusters:
        cluster.end()
        for node in cluster.nodes:
            shutil.rmtree(node.directory / "data", ignore_errors=True)


@pytest.fixture
def network(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> Iterator[Network]:
    """Network namespaces for a cluster with TLS and for its clients. `network.start()` starts the cluster."""
    if not Links.allowed():
        pytest.skip("network namespaces are not allowed here")
    with Network(new_cluster, Certificates(tmp_path / "certificates")) as made:
        yield made


@pytest.fixture
def new_node(request, tmp_path):
    """Makes nodes of a test's own: `new_node({"num.partitions": 2})` starts one. All are stopped afterwards.

    With `certificates` a node speaks TLS too.
    """
    nodes: list[Node] = []
    request.node.stash[NODES] = nodes

    def make(config: dict[str, object] | None = None, start: bool = True, certificates: Certificates | None = None) -> Node:
        node = Node(tmp_path / f"node-{len(nodes)}", with_marked_cores(request, config), certificates)
        nodes.append(node)
        if start:
            node.start()
        return node

    yield make
    for node in nodes:
        node.stop()
    # Data of a passed run is of no use; on failure pytest keeps the log that was shown.
    for node in nodes:
        shutil.rmtree(node.directory / "data", ignore_errors=True)


@pytest.fixture
def small_disk(tmp_path):
    """A directory on a small file system, of the kind that MARTLET_SMALL_DISK names. Needs the right to mount."""
    place = tmp_path / "small"
    place.mkdir()
    kind = os.environ.get("MARTLET_SMALL_DISK", "tmpfs")
    if kind == "tmpfs":
        mount = ["-t", "tmpfs", "-o", f"size={SIZE_MB}m", "tmpfs"]
    else:
        if kind not in pathlib.Path("/proc/filesystems").read_text().split():
            pytest.skip(f"the kernel has no {kind}")
        image = tmp_path / "image"
        with image.open("wb") as file:
            file.truncate((SIZE_MB + OWN_BOOKS_MB) << 20)
        subprocess.run([f"mkfs.{kind}", "--quiet", str(image)], check=True)
        mount = ["-t", kind, "-o", "loop", str(image)]
    subprocess.run(["mount", *mount, str(place)], check=True)
    yield place
    subprocess.run(["umount", "-l", str(place)], check=True)


def _with_bucket(store: RealStore) -> Iterator[RealStore]:
    try:
        store.start()
        make_bucket(store.endpoint, "records")
        yield store
    finally:
        store.end()


@pytest.fixture
def seaweed() -> Iterator[RealStore]:
    """A SeaweedFS with the bucket `records`."""
    yield from _with_bucket(Seaweed())


@pytest.fixture
def minio() -> Iterator[RealStore]:
    """A MinIO with the bucket `records`."""
    yield from _with_bucket(Minio())


@pytest.fixture(params=["seaweed", "minio"])
def real_store(request: pytest.FixtureRequest) -> RealStore:
    """Runs a test once with each of them."""
    return request.getfixturevalue(request.param)


@pytest.fixture
def store() -> Iterator[FaultyStore]:
    """A store with the bucket `records`, which fails when it is told to."""
    store = FaultyStore()
    make_bucket(store.endpoint, "records")
    yield store
    store.end()

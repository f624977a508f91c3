"""`martlet cluster init`, and what empty nodes do without it."""

import pathlib
import shutil
import subprocess
import urllib.error
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.node import Node, binary, free_ports
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=8)

NewCluster = Callable[..., Cluster]
WAITING = "or for `martlet cluster init` if the cluster is new"


def waiting_cluster(new_cluster: NewCluster, running: int = 3, **options: object) -> Cluster:
    cluster = new_cluster(start=False, **options)
    for node in cluster.nodes:
        node.needs_init = True
    for node in cluster.nodes[:running]:
        node.launch()
        assert node.says(WAITING)
    return cluster


def martlet(*words: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([binary(), *map(str, words)], capture_output=True, text=True, timeout=2 * DEADLINE)


def has_cluster(node: Node) -> bool:
    return (node.directory / "data/cluster").exists()


def post_init(node: Node, headers: dict[str, str]) -> int:
    request = urllib.request.Request(f"http://127.0.0.1:{node.admin_port}/init", method="POST", headers=headers)
    try:
        with urllib.request.urlopen(request, timeout=DEADLINE) as response:
            return response.status
    except urllib.error.HTTPError as error:
        return error.code


def test_empty_nodes_wait_until_the_command_bootstraps_them_once(new_cluster: NewCluster) -> None:
    cluster = waiting_cluster(new_cluster, running=2)
    first, second, third = cluster.nodes
    early = second.init("--timeout", "2")
    assert early.returncode == 1 and "not connected: node 3" in early.stderr, early

    third.launch()
    assert all(node.says(f"{WAITING} [waiting_for_peers]") for node in cluster.nodes)
    assert not any(map(has_cluster, cluster.nodes)), "a request that has timed out is void"
    health = martlet("health", "--admin", f"127.0.0.1:{first.admin_port}")
    assert health.returncode == 1 and WAITING in health.stdout
    assert post_init(first, {}) == post_init(first, {"Authorization": "Bearer guess"}) == 403, "the port is open, but has no token"

    done = second.init()
    assert (done.returncode, done.stdout) == (0, "bootstrapped the cluster of nodes 1, 2, 3\n"), done
    cluster.start()
    first.martlet("produce", "orders", "--value", "kept")
    for node in cluster.nodes:
        again = node.init()
        assert again.returncode == 0 and "exists already" in again.stdout, again
        assert not list((node.directory / "data").glob("init-*"))

    third.kill()
    shutil.rmtree(third.directory / "data")
    third.launch()
    refused = third.init()
    assert refused.returncode == 1 and "a cluster exists already" in refused.stderr, refused
    cluster.start()
    assert third.martlet("consume", "orders").split()[0] == "kept"


def test_the_command_on_all_nodes_at_once_gives_one_cluster(new_cluster: NewCluster) -> None:
    cluster = waiting_cluster(new_cluster, running=0)
    with ThreadPoolExecutor() as pool:
        commands = [pool.submit(node.init) for node in cluster.nodes]
        for node in cluster.nodes:
            node.launch()
        assert [command.result().returncode for command in commands] == [0, 0, 0]
    cluster.start()
    assert len({(node.directory / "data/cluster").read_text() for node in cluster.nodes}) == 1


@pytest.mark.parametrize("uses_tls", [False, True])
def test_the_admin_token_replaces_the_files(new_cluster: NewCluster, tmp_path: pathlib.Path, uses_tls: bool) -> None:
    right, wrong = tmp_path / "token", tmp_path / "wrong"
    right.write_text("secret\n")
    wrong.write_text("guess\n")
    certificates = Certificates(tmp_path / "certs") if uses_tls else None
    cluster = waiting_cluster(new_cluster, running=0, config={"admin.token-file": right}, certificates=certificates)
    scheme = "SSL://" if uses_tls else ""
    for node in cluster.nodes:
        node.admin_host = f"{scheme}127.0.0.1"
        node.launch()
    command = ["cluster", "init", "--admin", f"{scheme}localhost:{cluster.nodes[2].admin_port}"]
    command += ["--tls-ca", certificates.ca] if certificates else []

    refused = martlet(*command, "--admin-token-file", wrong)
    assert refused.returncode == 1 and "status 401" in refused.stderr, refused
    assert not any(map(has_cluster, cluster.nodes))
    for expected in ("bootstrapped the cluster", "exists already"):
        done = martlet(*command, "--admin-token-file", right)
        assert done.returncode == 0 and expected in done.stdout, done
    cluster.start()


def test_a_node_that_is_being_added_bootstraps_nothing(new_cluster: NewCluster) -> None:
    cluster = waiting_cluster(new_cluster)
    added = Node(cluster.directory / "node-4")
    added.needs_init = True
    added.arguments = ["--node-id", "4", "--peers", cluster.peers, "--peer-listen", f"127.0.0.1:{free_ports(1)[0]}"]
    cluster.nodes.append(added)
    added.launch()
    refused = added.init()
    assert refused.returncode == 1 and "node 4 is not in its own peers" in refused.stderr, refused
    assert cluster.nodes[0].init().returncode == 0
    until("the added node joins", lambda: has_cluster(added))
    cluster.start()


def test_a_request_for_a_stopped_node_is_void(new_cluster: NewCluster) -> None:
    cluster = waiting_cluster(new_cluster, count=1)
    (node,) = cluster.nodes
    node.kill()
    for directory in (node.directory / "data", node.directory / "misspelt"):
        failed = martlet("cluster", "init", "--data-dir", directory, "--timeout", 0.5)
        assert failed.returncode == 1 and f"no node is running on the data directory {directory}" in failed.stderr, failed
    assert "is not a directory" in martlet("cluster", "init", "--data-dir", node.log).stderr
    # As after a command that was killed.
    (node.directory / "data/init-request").touch()
    node.log.write_text("")
    node.launch()
    assert node.says("[waiting_for_peers]") and not has_cluster(node)
    config = node.directory / "martlet.yaml"
    config.write_text(f"data-dir: {node.directory / 'data'}\n")
    assert martlet("cluster", "init", "--config", config).stdout == "bootstrapped the cluster of node 1\n"
    cluster.start()


@pytest.mark.parametrize("finder", ["zookeeper.connect=127.0.0.1:2181", "process.roles=broker\ncontroller.quorum.bootstrap.servers=127.0.0.1:2181"])
def test_a_broker_of_several_is_refused_until_its_file_lists_them(new_cluster: NewCluster, finder: str) -> None:
    cluster = waiting_cluster(new_cluster, running=0)
    for number, node in enumerate(cluster.nodes, 1):
        node.arguments = []
        node.config = node.directory / "server.properties"
        node.config.write_text(f"broker.id={number}\n{finder}\nmin.insync.replicas=2\n")
        node.launch()
        assert node.process.wait(DEADLINE) != 0 and node.says("list them in the setting peers", timeout=0)
        node.kill()
        node.config.write_text(f"{node.config.read_text()}peers={cluster.peers}\n")
        node.launch()
    assert cluster.nodes[0].init().returncode == 0
    cluster.start()

"""Three real nodes: any of them can die, stand still or stop while clients go on."""

import shutil
import subprocess
import time

import pytest

from harness.certificates import Certificates
from harness.durability import create_topic, finish, start_loads, verify, wait_for_progress
from harness.load import ConfluentLoad, JavaLoad, KafkaPythonLoad, SaramaLoad
from harness.members import Group
from harness.node import Node, binary, free_ports
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = [pytest.mark.computes(seconds=100), pytest.mark.cores(8)]


def test_every_node_dies_in_turn_and_clients_go_on(new_cluster):
    """Producers lose nothing, members keep their partitions and their generation, no commit is lost or goes back."""
    cluster = new_cluster()
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad, SaramaLoad, JavaLoad])
    with Group(cluster, "confluent", partitions=6, commit="count", every=0.05) as group:
        members = group.working(3)
        generations = [member.generation() for member in members]
        seen: dict[int, int] = {}
        for victim in cluster.nodes:
            time.sleep(1)
            victim.kill()
            wait_for_progress(loads)
            before = [len(member.all("ack")) for member in members]
            group.wait_for("committing again", lambda: all(len(m.all("ack")) > b for m, b in zip(members, before)))
            acknowledged = {int(p): o for member in members for e in member.all("ack") for p, o in e["offsets"].items()}
            there = cluster.committed(group.name, group.topic, list(range(6)))
            lost = {p: (o, there[p]) for p, o in acknowledged.items() if there[p] < o or there[p] < seen.get(p, 0)}
            assert not lost, f"commits lost or gone back (acknowledged, there): {lost}"
            seen = there
            victim.start()
            cluster.wait_healthy()
        assert [member.generation() for member in members] == generations, "somebody rebalanced"
    finish(cluster, loads)


def test_a_stalled_node_is_replaced_and_returns_nothing_stale(new_cluster):
    cluster = new_cluster()
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad, JavaLoad])
    for _ in range(2):
        frozen = cluster.leader("ConfluentLoad", 0)
        cluster.pause(frozen)
        time.sleep(1.5)
        wait_for_progress(loads)
        cluster.resume(frozen)
        cluster.wait_healthy()
    finish(cluster, loads)


def test_a_graceful_stop_is_not_noticed(new_cluster):
    cluster = new_cluster()
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad, JavaLoad])
    for node in cluster.nodes:
        time.sleep(1)
        assert node.stop() == 0
        wait_for_progress(loads)
        node.start()
        cluster.wait_healthy()
    finish(cluster, loads)


def test_a_node_joins_another_leaves_and_clients_go_on(new_cluster):
    """Everything that the first node had moves to the fourth: records, coordinators, the metadata."""
    cluster = new_cluster()
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad])
    cluster.add()
    cluster.wait_healthy()
    first = cluster.nodes[0]
    command = [binary(), "cluster", "remove-node", "1", "--bootstrap", cluster.nodes[1].address]
    done = subprocess.run(command, capture_output=True, text=True, timeout=400)
    assert done.returncode == 0, done.stderr
    with Wire(cluster.nodes[1].host, cluster.nodes[1].port) as wire:
        for moved in wire.metadata([load.topic for load in loads])["topics"]:
            assert moved["partitions"] and all(1 not in p["replicas"] and 4 in p["replicas"] for p in moved["partitions"])
    wait_for_progress(loads)
    assert first.stop() == 0
    cluster.nodes.remove(first)
    wait_for_progress(loads)
    cluster.wait_healthy()
    finish(cluster, loads)
    # What is left stands on its own, and survives another loss.
    cluster.nodes[0].kill()
    for load in loads:
        verify(cluster, load, {})


def test_a_node_that_lost_its_disk_is_rebuilt(new_cluster):
    cluster = new_cluster()
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad])
    victim, other = cluster.nodes[0], cluster.nodes[1]
    victim.kill()
    shutil.rmtree(victim.directory / "data")
    victim.start()
    cluster.wait_healthy()
    end = time.monotonic() + DEADLINE
    while True:
        command = [binary(), "cluster", "status", "--bootstrap", victim.address]
        if subprocess.run(command, capture_output=True, timeout=DEADLINE).returncode == 0:
            break
        assert time.monotonic() < end, "the node is not made whole again"
        time.sleep(0.2)
    # It has everything: with it alone beside the third, nothing is missing.
    time.sleep(2)
    other.kill()
    wait_for_progress(loads)
    other.start()
    cluster.wait_healthy()
    finish(cluster, loads)


def test_a_new_ca_takes_over_while_nodes_restart_and_clients_go_on(new_cluster, tmp_path):
    """On the links between nodes and for clients with certificates, in the order of docs/operate/security.md: nobody is refused at any moment."""
    certificates = Certificates(tmp_path / "certificates")
    cluster = new_cluster(certificates=certificates)

    def change_cas(how: str) -> None:
        """Until every node has read them."""
        before = [node.log.read_text().count(" reloaded: ") for node in cluster.nodes]
        certificates.make(how)
        end = time.monotonic() + DEADLINE
        while not all(node.log.read_text().count(" reloaded: ") > count for node, count in zip(cluster.nodes, before)):
            assert time.monotonic() < end, "a node does not take up the change"
            time.sleep(0.05)

    # What clients trust, and their certificates, come first.
    change_cas("new-ca")
    certificates.make("renew", "client")
    loads = start_loads(cluster, [ConfluentLoad, KafkaPythonLoad, SaramaLoad, JavaLoad], over_tls=True)

    def restart(node: Node, end) -> None:
        end()
        wait_for_progress(loads)
        node.start()
        cluster.wait_healthy()

    for number, node in enumerate(cluster.nodes, 1):
        certificates.make("renew", f"node-{number}")
        # One of them has its certificate while it runs, the others with their next start; all but the last speak with nodes of the old CA.
        restart(node, node.stop if number < 3 else node.kill)
    change_cas("drop-old-ca")
    for node in cluster.nodes:
        restart(node, node.kill)
    finish(cluster, loads)
    failed = [line for node in cluster.nodes for line in node.log.read_text().splitlines() if "no TLS connection" in line]
    # A killed node disconnects, and a client may close a connection that it no longer needs. Neither sends an alert.
    assert not [line for line in failed if "it disconnected during the handshake" not in line and "it aborted the handshake" not in line]
    assert len([line for line in failed if " info " not in line]) < len(cluster.nodes)


def test_nodes_know_each_other_by_their_certificates(new_cluster, tmp_path):
    """A stranger with a certificate of another CA, with another node's, with a client's, or with none at all gets no word in."""
    certificates = Certificates(tmp_path / "certificates")
    cluster = new_cluster(certificates=certificates)
    create_topic(cluster, "t", 3)
    foreign = Certificates(tmp_path / "foreign")
    foreign.make("node", "node-4", "localhost")
    certificates.make("node", "node-5", "localhost")
    certificates.make("client", "node-4")

    def stranger(*arguments: str) -> Node:
        node = Node(tmp_path / f"stranger-{time.monotonic_ns()}")
        node.arguments = ["--node-id", "4", "--peers", cluster.peers, "--peer-listen", f"127.0.0.1:{free_ports(1)[0]}", *arguments]
        node.launch()
        return node

    def tls(made: Certificates, name: str, ca: str) -> list[str]:
        return ["--tls-certificate", made.certificate(name), "--tls-key", made.key(name), "--tls-ca", ca]

    strangers = {
        "not a trusted CA": stranger(*tls(foreign, "node-4", certificates.ca)),
        "is not a node certificate": stranger(*tls(certificates, "node-4", certificates.ca)),
        "does not name node-4": stranger(*tls(certificates, "node-5", certificates.ca)),
        "no TLS connection": stranger(),
    }
    try:
        for cause in strangers:
            end = time.monotonic() + DEADLINE
            while not any(cause in node.log_tail(1 << 20) for node in cluster.nodes):
                assert time.monotonic() < end, f"no node says: {cause}"
                time.sleep(0.1)
        assert not any(node.answers(1) for node in strangers.values())
        cluster.wait_healthy()
    finally:
        for node in strangers.values():
            node.kill()

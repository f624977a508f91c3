"""`martlet doctor` against real nodes with real faults: each is named, with the node that it is about."""

import subprocess
import time
from pathlib import Path

import pytest

from harness.certificates import Certificates
from harness.health import doctor, kinds
from harness.node import Node, binary, free_ports
from harness.records import fresh
from harness.wire import Wire

pytestmark = pytest.mark.sleeps(seconds=50)


def until(expected: list[tuple[str, int | None]], *arguments: str) -> dict:
    """Asks until it finds that: a cluster takes a moment to notice."""
    end = time.monotonic() + 30
    while kinds(found := doctor(*arguments)) != expected:
        assert time.monotonic() < end, f"expected {expected}: {found}"
        time.sleep(0.1)
    return found


@pytest.mark.timeout(180)
def test_nodes_that_are_down_or_advertise_wrong_addresses_are_named(new_cluster):
    cluster = new_cluster()
    first, second, third = cluster.nodes
    assert [n["address"] for n in until([], cluster.address)["nodes"]] == [n.address for n in cluster.nodes]

    # Down: with the partitions that miss it.
    with Wire("127.0.0.1", first.port) as wire:
        assert wire.create_topic(fresh("doctor"), 1, replicas=3) == 0
    third.kill()
    found = until([("nodeDown", 3), ("underReplicated", None)], first.address)
    assert third.address in found["findings"][0]["what"]

    # An address that leads to another node; one that leads nowhere; a name that nobody knows.
    arguments = list(third.arguments)
    for advertised, words in {
        f"localhost:{first.port}": "that address leads to node 1",
        f"127.0.0.1:{free_ports(1)[0]}": "refuses connections",
        "martlet-3.invalid:9092": "the name martlet-3.invalid",
    }.items():
        third.arguments = [*arguments, "--advertised", advertised]
        third.start()
        found = until([("advertisedWrongly", 3)], first.address)
        assert words in found["findings"][0]["what"]
        third.stop()
    third.arguments = arguments
    third.start()
    until([], first.address)

    # One that stands still takes connections and says nothing.
    cluster.pause(second)
    found = doctor(first.address, timeout=2)
    assert ("noKafka", 2) in kinds(found), found
    cluster.resume(second)
    until([], first.address)


@pytest.mark.timeout(120)
def test_a_node_says_at_its_start_that_clients_cannot_reach_it(new_cluster, tmp_path):
    """As the others find it, over TLS and without: one node is told right, one tells addresses of which none leads to it, one has a listener for itself."""
    cluster = new_cluster(config={"sasl.enabled.mechanisms": "SCRAM-SHA-256"}, certificates=Certificates(tmp_path / "certificates"))
    first, second, third = cluster.nodes
    nowhere = f"127.0.0.1:{free_ports(1)[0]}"
    of_first = f"SSL://127.0.0.1:{first.tls_port},MUTUAL://127.0.0.1:{first.mutual_port},LOGIN://127.0.0.1:{first.login_port}"
    second.arguments += ["--advertised", f"PLAINTEXT://{nowhere},{of_first}"]
    third.arguments += ["--advertised", f"PLAINTEXT://{first.address}"]
    for node in (second, third):
        assert node.stop() == 0
    second.launch(), third.launch()

    def said(node: Node) -> list[str]:
        """What it has said of its addresses since the last start."""
        return [line for line in node.log_tail().rpartition("\n--- ")[2].splitlines() if "reach this node" in line]

    end = time.monotonic() + 60
    while not (said(second) and said(third)):
        assert time.monotonic() < end, "it is not said"
        time.sleep(0.2)
    (alarm,), (note,) = said(second), said(third)
    assert " error clients on other machines cannot reach this node" in alarm
    assert f"{nowhere} refuses connections (listener PLAINTEXT)" in alarm
    assert f"127.0.0.1:{first.tls_port} leads to node 1" in alarm and f"127.0.0.1:{first.mutual_port} leads to node 1" in alarm
    assert " info " in note and f"{first.address} leads to node 1" in note and "MUTUAL" not in note
    assert f"127.0.0.1:{first.login_port} leads to node 1" in alarm and "LOGIN" not in note
    assert "before the client had authenticated" not in first.log.read_text()
    assert said(first) == []


@pytest.mark.timeout(120)
def test_the_cause_of_a_tls_failure_is_named(new_node, tmp_path):
    made, others = Certificates(tmp_path / "certificates"), Certificates(tmp_path / "others")
    node: Node = new_node(certificates=made)
    secure, mutual = f"SSL://localhost:{node.tls_port}", f"SSL://localhost:{node.mutual_port}"
    client = ["--tls-certificate", made.certificate(), "--tls-key", made.key()]

    assert kinds(doctor(secure, "--tls-ca", made.ca)) == []
    assert kinds(doctor(mutual, "--tls-ca", made.ca, *client)) == []
    assert kinds(doctor(f"localhost:{node.tls_port}")) == [("otherProtocol", None)]
    assert kinds(doctor(f"SSL://localhost:{node.port}", "--tls-ca", made.ca)) == [("otherProtocol", None)]
    assert kinds(doctor(secure, "--tls-ca", others.ca)) == [("certificateNotTrusted", None)]
    assert kinds(doctor(mutual, "--tls-ca", made.ca)) == [("certificateWanted", None)]

    def becomes(kind: str, days: int, host: str) -> None:
        """The node restarts with a new certificate. While it runs, it would keep the one that works."""
        made.make("node", "node-1", host, "127.0.0.1" if host == "localhost" else host, days=days)
        assert node.stop() == 0
        node.start()
        end = time.monotonic() + 20
        while kinds(found := doctor(secure, "--tls-ca", made.ca))[:1] not in ([(kind, None)], [(kind, 1)]):
            assert time.monotonic() < end, found
            time.sleep(0.1)

    becomes("certificateEnds", 10, "localhost")
    becomes("certificateForOthers", 365, "elsewhere.example.com")
    becomes("certificateExpired", 0, "localhost")


def test_nobody_there_is_said_plainly():
    port = free_ports(1)[0]
    assert kinds(doctor(f"127.0.0.1:{port}")) == [("refused", None)]
    assert kinds(doctor(f"nowhere.invalid:{port}")) == [("unknownHost", None)]
    done = subprocess.run([binary(), "doctor", "--bootstrap", f"127.0.0.1:{port}"], capture_output=True, text=True, timeout=60)
    assert done.returncode == 1 and "1. " in done.stdout and "   -> " in done.stdout


def test_a_wrong_or_missing_password_is_not_blamed_on_the_node(new_node, tmp_path: Path) -> None:
    node: Node = new_node({"sasl.enabled.mechanisms": "SCRAM-SHA-512"})
    node.martlet("users", "set", "alice", stdin="right\n")
    for name in ("right", "wrong"):
        (tmp_path / name).write_text(name)
    address, right = f"127.0.0.1:{node.login_port}", ["--user", "alice", "--password-file", str(tmp_path / "right")]
    until([], address, *right)
    for arguments, words in [
        ([address, "--user", "alice", "--password-file", str(tmp_path / "wrong")], "authentication of alice"),
        ([address, *right, "--mechanism", "SCRAM-SHA-256"], "only SCRAM-SHA-512"),
        ([address], "requires authentication with SCRAM-SHA-512"),
        ([node.address, *right], "does not use SASL"),
    ]:
        found = doctor(*arguments)
        assert kinds(found) == [("authenticationFailed", None)] and words in found["findings"][0]["what"], found

"""Security is a property of the cluster: no node is a back door, and a secured cluster can be founded, grown, upgraded and opened again."""

import json
import os
import subprocess
from collections.abc import Callable, Iterator

import pytest
from confluent_kafka import KafkaError, KafkaException
from confluent_kafka.admin import AdminClient

from harness import released
from harness.cluster import Cluster
from harness.node import NODES, binary, free_ports
from harness.secured_cluster import ALICE, ENFORCING, SecuredCluster, get
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=40)


@pytest.fixture
def secured(request, tmp_path) -> Iterator[SecuredCluster]:
    cluster = SecuredCluster(tmp_path)
    request.node.stash[NODES] = cluster.nodes
    try:
        cluster.start()
        cluster.martlet("users", "set", "alice", stdin=f"{ALICE.password}\n")
        cluster.martlet("acls", "add", "alice", "--producer", "--consumer", "--topic", "orders", "--group", "*")
        cluster.martlet("acls", "add", "alice", "--allow", "all", "--topic", "orders", "--prefixed")
        assert cluster.nodes[2].says("the cluster enforces ACLs")
        yield cluster
    finally:
        cluster.end()


def test_a_cluster_with_only_a_scram_listener_is_administered_and_grown_by_its_first_user(secured):
    until("all is well", lambda: secured.problems() == [])
    assert "is in super.users" in secured.martlet("acls", "explain", "admin", "read", "--topic", "payroll")
    secured.martlet("topics", "describe", "payroll", at=3, user=ALICE, status=1)
    refused = json.loads(secured.martlet("acls", "refused", "--output", "json"))
    assert (3, "User:alice") in [(line["node"], line["principal"]) for line in refused if "payroll" in line["resource"]]

    new = secured.machine(4)
    secured.nodes.append(new)
    command = json.loads(secured.martlet("cluster", "add-node", "4", "--print", "--output", "json"))["command"]
    command = command.replace("HOST", new.host).replace("DIRECTORY", str(new.directory / "data")).replace("martlet", binary(), 1)
    with open(new.log, "ab") as log:  # On one machine, only the admin port has to differ.
        environment = {**os.environ, "MARTLET_ADMIN_LISTEN": f"127.0.0.1:{new.admin_port}", "MARTLET_CORES": "1"}
        new.process = subprocess.Popen(["sh", "-c", f"exec {command}"], stdout=log, stderr=log, env=environment)
    new.wait_ready()
    secured.martlet("cluster", "add-node", "4", "--no-spread")
    until("all is well with four nodes", lambda: secured.problems() == [])
    secured.assert_clients_work(replicas=[4])
    assert "authoriz" in secured.martlet("topics", "create", "payroll", at=4, user=ALICE, status=1).lower()


def test_a_node_without_the_authorizer_serves_nobody_until_acls_are_turned_off(secured):
    secured.martlet("topics", "create", "salaries", "--partitions", "3")
    weak = secured.restart(3, [])
    until("the verdict names the node", lambda: secured.problems() == [("serves_no_client", 3)])
    for page in ("/ready", "/debug/groups/billing", "/console/api/welcome"):
        status, text = get(weak, page)
        assert status == 503 and "the cluster enforces ACLs" in text, page
    assert weak.says("it serves no client")
    assert "has joined, but it serves no client" in secured.martlet("cluster", "add-node", "3", "--no-spread", status=1)
    secured.assert_clients_work(replicas=[3, 1, 2])
    with pytest.raises(KafkaException) as refusal:
        admin = AdminClient(secured.librdkafka(ALICE))
        admin.delete_topics(["salaries"])["salaries"].result(DEADLINE)
    assert refusal.value.args[0].code() == KafkaError.TOPIC_AUTHORIZATION_FAILED

    secured.martlet("cluster", "configure", "security.downgrade.enable=true")
    weak.wait_ready()
    for number in (2, 1):
        secured.restart(number, []).wait_ready()
    until("all is well, so the setting is reset", lambda: secured.problems() == [])
    secured.martlet("topics", "delete", "salaries", user=ALICE)


def test_a_node_that_lacks_the_clients_listener_gets_no_leaderships(secured):
    secured.martlet("topics", "create", "salaries", "--partitions", "3")
    secured.nodes[2].listener, secured.nodes[2].port = "OTHER", free_ports(1)[0]
    secured.restart(3, [*ENFORCING, "--set", "listener.security.protocol.map=OTHER:SASL_SSL"]).wait_ready()
    until("the verdict names the node", lambda: set(secured.problems()) >= {("listener_missing", 3), ("security_differs", 3)})
    secured.assert_clients_work(replicas=[3, 1, 2])
    until("the other nodes lead", lambda: secured.leaders("salaries") == {1, 2})
    assert "node 3 was not asked" in secured.martlet("acls", "refused")


def test_an_upgraded_cluster_enforces_acls_without_a_further_step(new_cluster: Callable[..., Cluster]) -> None:
    """Release 0.2.0 did not record in the metadata that its nodes had the authorizer."""
    cluster = new_cluster(3, {"cores": 1}, start=False)
    for node in cluster.nodes:
        node.arguments += ENFORCING
    released.V0_2.start_cluster(cluster)
    last = cluster.nodes[2]
    assert last.says("the cluster enforces ACLs")
    last.stop()
    del last.arguments[-4:]
    last.launch()
    until("the node says why it is not ready", lambda: "the cluster enforces ACLs" in get(last, "/ready")[1])
    assert not last.answers(5)


def test_a_single_node_turns_acls_off_by_restarting_without_the_authorizer(new_node):
    node = new_node(start=False)
    node.arguments = ENFORCING
    node.start()
    node.martlet("topics", "create", "orders", status=1)
    node.stop()
    node.arguments = []
    node.start()
    node.martlet("topics", "create", "orders")
    assert node.says("the cluster no longer enforces ACLs")


def test_the_log_says_whether_the_first_user_is_created(new_node, tmp_path):
    password = tmp_path / "password"
    password.write_text("secret\n")
    node = new_node({"sasl.enabled.mechanisms": "SCRAM-SHA-512"}, start=False)
    node.arguments = ["--first-user-name", "admin", "--first-user-password-file", str(password)]
    node.start()
    assert node.says("created the first user admin")
    node.martlet("users", "delete", "admin")
    node.stop()
    node.start()
    assert node.says("the first user admin does not exist and is not created")

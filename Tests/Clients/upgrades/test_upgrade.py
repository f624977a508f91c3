"""`martlet cluster upgrade` with nodes of this version; `test_rolling_upgrade.py` has it between two."""

import contextlib
import fcntl
import json
import pathlib
import re
import signal
import time
from collections.abc import Callable

import pytest

from harness.acls import ALICE, CONFIG, acls, add_users
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.health import problems, run
from harness.node import Node
from harness.transforming import Transformation
from harness.upgrading import Upgrade, restart
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.sleeps(seconds=120)


def wait_for_transactions(transformations: list[Transformation]) -> None:
    before = [each.done() for each in transformations]
    end = time.monotonic() + DEADLINE
    while not all(each.done() > count for each, count in zip(transformations, before)):
        assert time.monotonic() < end, [each.troubles() for each in transformations]
        time.sleep(0.05)


def test_no_transaction_fails_in_an_upgrade_that_is_ended_and_meets_a_node_that_stays_away(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    first, second, _ = cluster.nodes
    upgrade = Upgrade(cluster)
    state = upgrade.directory / "martlet-upgrade.state"
    # Stand-ins: like the real one, this ssh gives its last word to a shell.
    upgrade.program("ssh", 'for word; do node=$line; line=$word; done; NODE=${node#kafka-} exec sh -c "$line"')
    upgrade.program("systemctl", '[ "$*" = "restart martlet" ] && restart-node "$NODE"')
    ssh = ["--ssh", "kafka-{id}", "--install", "echo 'on node' {id} >>installed"]
    with contextlib.ExitStack() as stack:
        transformations = [Transformation(cluster, library, programs=1) for library in ("java", "confluent")]
        for each in transformations:
            stack.callback(each.end)
        wait_for_transactions(transformations)

        def end_at_the_second(node: Node) -> None:
            assert all(cluster.leader(transformations[0].sink, p) is not node for p in range(Transformation.partitions))
            if node is not second:
                return restart(node)
            upgrade.process.kill()
            upgrade.process.wait()
            assert "is in use" in first.martlet("cluster", "upgrade", "--command", "true {id}", "--state-file", str(state), status=1)
            assert node.stop() == 0

        upgrade.run(*ssh, how=end_at_the_second, status=-signal.SIGKILL)
        assert upgrade.asked == [1, 2]
        with state.open() as file:
            fcntl.flock(file, fcntl.LOCK_EX)  # until the orphaned command has ended

        said = upgrade.run(*ssh, "--patience", "3", how=lambda node: None, status=1)
        assert upgrade.asked == [2] and "node 2 has not come back" in said and "nodes done: 1; not touched: 3" in said, said
        assert "node 2 does not respond" in upgrade.run("--state-file", "other", status=1) and not upgrade.asked
        wait_for_transactions(transformations)

        said = upgrade.run(*ssh)
        assert "restarted nodes 1, 2, 3" in said and "all nodes run " in said, said
        assert upgrade.asked == [2, 3] and not state.exists()
        assert (upgrade.directory / "installed").read_text().splitlines() == [f"on node {n}" for n in (1, 2, 2, 2, 3)]
        wait_for_transactions(transformations)
        for each in transformations:
            each.finish()
            assert not each.troubles()
            print(f"{each.library}: {len(each.programs[0].all('done'))} transactions, none failed")


def test_status_and_upgrade_agree_on_whether_a_node_may_stop(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, {"limits.groups.shards": 2})
    first, _, third = cluster.nodes
    upgrade = Upgrade(cluster)
    first.martlet("topics", "create", "mail", "--partitions", "1")
    first.martlet("groups", "configure", "mailers", "--dead-letter-topic", "dlq.mail", "--config", "share.auto.offset.reset=earliest")
    first.martlet("topics", "delete", "dlq.mail")
    first.martlet("produce", "mail", stdin="job\n")
    first.martlet("consume", "mail", "--share-group", "mailers", "--acknowledge", "reject", "--max", "1")
    until("only the application has a problem", lambda: [kind for kind, _ in problems(first)] == ["dead_letters_stalled"], pause=0.5)
    for words in ([], ["--may-stop", "2"], ["--may-stop", "any"]):
        first.martlet("cluster", "status", *words)
    assert "does not list node 7" in first.martlet("cluster", "status", "--may-stop", "7", status=1)
    said = upgrade.run("--node", "2")
    assert "restarted nodes 2;" in said and re.search(r"(?m)^all nodes run .+, as before$", said), said

    assert third.stop() == 0
    until("the status forbids a stop", lambda: "do not stop node 2" in run(first, "cluster", "status", "--may-stop", "2").stderr, pause=0.5)
    assert "blocked: " in upgrade.run("--node", "2", "--dry-run", status=1)


def test_a_disruptive_or_incomplete_upgrade_is_reported(new_cluster: Callable[..., Cluster]) -> None:
    upgrade = Upgrade(new_cluster(1))
    assert "fewer than three nodes" in upgrade.run(status=1) and not upgrade.asked
    assert "node 1: restart-node 1" in upgrade.run("--allow-outage", "--dry-run") and not upgrade.asked
    assert "exited with status 7" in upgrade.run("--allow-outage", "--command", "exit 7", status=1)
    assert "has not restarted" in upgrade.run("--allow-outage", "--command", "true", "--patience", "2", status=1)
    (upgrade.directory / "my compose.yaml").touch()
    needs = {"keys": {"condition": "service_completed_successfully"}, "store": {"condition": "service_started"}}
    (upgrade.directory / "project").write_text(json.dumps({"services": {"martlet-1": {"depends_on": needs}, "keys": {}, "store": {}}}))
    steps = 'config) cat project;; run) [ "$8" = keys ] && mv wanted keys;; up) [ -f keys ] && restart-node "${8#martlet-}";; *) false'
    upgrade.program("docker", f'[ "$1 $2" = "compose --file" ] && [ -f "$3" ] && case $4 in {steps};; esac')
    assert "no node was restarted" in upgrade.run("--allow-outage", "--compose", "my compose.yaml", status=1) and not upgrade.asked
    (upgrade.directory / "wanted").touch()
    assert "activating" in upgrade.run("--allow-outage", "--compose", "my compose.yaml") and upgrade.asked == [1]


def test_the_documented_acls_are_enough_over_tls_and_an_expired_session_is_no_restart(
    new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path
) -> None:
    certificates = Certificates(tmp_path / "certificates")
    cluster = new_cluster(3, {**CONFIG, "listener.name.login.connections.max.reauth.ms": 3000}, certificates)
    first = cluster.nodes[0]
    add_users(first)
    first.martlet("topics", "create", "orders", "--partitions", "3")
    acls(first, "add", ALICE.user, "--allow", "Describe,DescribeConfigs,AlterConfigs", "--cluster")
    acls(first, "add", ALICE.user, "--allow", "Describe", "--topic", "*")
    upgrade = Upgrade(cluster)
    upgrade.bootstrap = f"SSL://127.0.0.1:{first.login_port}"
    (upgrade.directory / "password").write_text(ALICE.password)
    login = ["--tls-ca", certificates.ca, "--password-file", "password", "--user"]
    assert "AUTHORIZATION_FAILED" in upgrade.run(*login, "mallory", status=1) and not upgrade.asked
    # Only the node that it was told of, which is watched for longer than a login holds.
    assert "restarted nodes 1;" in upgrade.run(*login, ALICE.user, "--node", "1", "--settle", "4")

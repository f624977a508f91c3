"""A secured cluster of the last release is checked against this version's rules before its first node stops."""

import pathlib
import re
import shlex
import subprocess
from collections.abc import Callable

import pytest

from harness import logins
from harness.acls import ALICE, CONFIG, acls, add_users
from harness.admin import ask
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.node import Node
from harness.released import unpack_last_program
from harness.upgrading import Upgrade, restart

pytestmark = pytest.mark.sleeps(seconds=20)


def test_the_upgrade_names_each_remedy_before_the_first_restart(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster(config={**CONFIG, "leader-return-delay-ms": 0}, start=False)
    first = cluster.nodes[0]
    program = unpack_last_program(tmp_path)
    for node in cluster.nodes:
        node.program, node.trusts_its_machine = program, False
    first.arguments += ["--set", "ssl.client.auth=required"]
    cluster.start()
    add_users(first)
    first.martlet("topics", "create", "orders", "--partitions", "1")
    acls(first, "add", "alice", "--producer", "--consumer", "--topic", "orders", "--group", "*")
    assert ask(first, "/debug/logs")[0] == 200

    upgrade = Upgrade(cluster)
    for flags in ([], ["--dry-run"]):
        said = upgrade.run(*flags, status=1)
        assert not upgrade.asked and "repeat the command with --settings-fixed" in said, said
        assert "node 1: ssl.client.auth protects nothing" in said and "nodes 1, 2, 3: any program on this machine could join" in said, said

    del first.arguments[-2:]

    def install(node: Node) -> None:
        node.program = None
        node.arguments += ["--peer-security", "plaintext"]
        restart(node)

    upgrade.run("--settings-fixed", how=install)
    assert upgrade.asked == [1, 2, 3]
    assert logins.java(f"127.0.0.1:{first.login_port}", "orders", b"order", ALICE) == b"order"
    assert [ask(first, path, token="")[0] for path in ("/ready", "/metrics", "/debug/logs")] == [200, 200, 401]
    assert "would not start" not in upgrade.run("--dry-run")


def test_the_upgrade_names_dead_letters_without_an_owner(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster(1, {"sasl.enabled.mechanisms": CONFIG["sasl.enabled.mechanisms"]}, start=False)
    [node] = cluster.nodes
    node.program = unpack_last_program(tmp_path)
    cluster.start()
    add_users(node)
    node.martlet("groups", "configure", "night shift", "--dead-letter-topic", "dlq.jobs")
    node.stop()
    node.arguments += ["--set", f"authorizer.class.name={CONFIG['authorizer.class.name']}", "--set", "super.users=User:alice"]
    node.start()

    def as_alice(*words: str, status: int | None = 0) -> str:
        return node.martlet(*words, "--user", "alice", bootstrap=f"127.0.0.1:{node.login_port}", status=status, MARTLET_PASSWORD="secret")

    check = ["cluster", "upgrade", "--command", "true", "--allow-outage", "--dry-run"]
    [remedy] = re.findall("`martlet (groups configure [^`]*)`", as_alice(*check, status=1))
    as_alice(*shlex.split(remedy))
    as_alice(*check)


def test_a_node_whose_ca_is_now_rejected_names_the_way_back(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "certificates")
    cluster = new_cluster(3, {}, certificates, start=False)
    (tmp_path / "extensions").write_text("basicConstraints=CA:FALSE\nsubjectKeyIdentifier=hash\n")
    signing = ["-signkey", certificates.directory / "ca/ca.key", "-clrext", "-extfile", tmp_path / "extensions"]
    pathlib.Path(certificates.ca).write_bytes(subprocess.check_output(["openssl", "x509", "-in", certificates.ca, *signing]))
    program = unpack_last_program(tmp_path)
    for node in cluster.nodes:
        node.program = program
    cluster.start()
    first = cluster.nodes[0]
    first.program = None
    restart(first)
    assert first.says("is not a CA") and first.says("start the previous release again")
    first.stop()
    first.program = program
    first.start()

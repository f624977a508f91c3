"""docker/up and docker/bin/martlet with a stand-in for Docker, for the cases that take minutes with a real engine, or depend on its timing."""

import os
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.manual import copy_checkout
from harness.node import Node, binary
from harness.records import fresh
from harness.roots import run
from harness.waiting import until

pytestmark = pytest.mark.computes

# The file `nodes` holds the containers' protocol, and `demanded` exists while the cluster demands TLS.
DOCKER = r"""#!/bin/bash
cd "$(dirname "$0")" || exit
echo "$*" >>calls
wanted=SSL
[[ $* != *compose.plaintext.yaml* ]] || wanted=PLAINTEXT
serves() { [ "$(<nodes)" = SSL ] || [ ! -e demanded ]; }
case "$*" in
compose*' config') echo "MARTLET_SET_listener_security_protocol_map: HOST:$wanted" ;;
compose*' ps '*) [ ! -e nodes ] || echo node ;;
compose*' up '*) echo $wanted >nodes && serves ;;
inspect*Env*) printf '%s\n' "MARTLET_SET_listener_security_protocol_map=HOST:$(<nodes)" "MARTLET_ADVERTISED=HOST://$ADDRESS,DOCKER://$ADDRESS" ;;
exec*' health') serves || ! cat refusal ;;
exec*security.downgrade.enable=true) serves && rm demanded ;;
run*)
    while [ "$1" != --entrypoint ]; do
        [[ $1 != --env || $2 != *=* ]] || export "$2"
        shift
    done
    # Docker discards the output that it cannot pass on.
    "$2" "${@:4}" | { cat || cat >/dev/null; }
    exit "${PIPESTATUS[0]}"
    ;;
esac
"""


class Checkout:
    def __init__(self, directory: Path, address: str = "127.0.0.1:9093") -> None:
        self.root, self.state, self.address = directory / "checkout", directory / "bin", address
        copy_checkout(self.root)
        self.state.mkdir()
        (self.state / "docker").write_text(DOCKER)
        (self.state / "docker").chmod(0o755)
        (self.state / "martlet").symlink_to(os.path.abspath(binary()))

    def run(self, script: str, status: int = 0) -> str:
        variables = [f"PATH={self.state}:/usr/bin:/bin", f"HOME={self.root}", f"ADDRESS={self.address}", "MARTLET_IN_CONTAINER=1"]
        return run("env", "-i", f"--chdir={self.root}", *variables, "bash", "-o", "pipefail", "-c", script, status=status)


@pytest.fixture(scope="module")
def refusal(tmp_path_factory: pytest.TempPathFactory) -> str:
    """What `martlet health` prints after all nodes have restarted without their listener's TLS."""
    directory = tmp_path_factory.mktemp("weakened")
    acls = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true"}
    cluster = Cluster(directory, config=acls, certificates=Certificates(directory / "certificates"))
    health = f"{binary()} health --admin 127.0.0.1:{cluster.nodes[0].admin_port} || true"
    try:
        cluster.start()
        # A new cluster adopts all of its security settings a moment after it has started. Only ACLs show that in the log.
        assert cluster.nodes[0].says("the cluster enforces ACLs")
        for node in cluster.nodes:
            node.stop()
            node.config.write_text(re.sub("(?m)^listener.name.*\n", "", node.config.read_text()).replace("MUTUAL:SSL", "MUTUAL:PLAINTEXT"))
            node.launch()
        reason = "serves no client, because its listener MUTUAL"
        return until("the node serves no client", lambda: reason in (said := run("sh", "-c", health)) and said, pause=0.3)
    finally:
        cluster.end()


@pytest.mark.parametrize("nodes", ["SSL", "PLAINTEXT", None], ids=["running", "restarted by Compose alone", "containers removed"])
def test_a_cluster_that_has_run_with_tls_serves_without_it(tmp_path: Path, refusal: str, nodes: str | None) -> None:
    checkout = Checkout(tmp_path)
    (checkout.state / "demanded").touch()
    (checkout.state / "refusal").write_text(refusal.replace(" with client certificates", ""))
    if nodes:
        (checkout.state / "nodes").write_text(nodes)
    assert "(PLAINTEXT)" in checkout.run("docker/up -f docker/compose.plaintext.yaml --profile observe")
    assert not (checkout.state / "demanded").exists()
    assert all("--profile observe" in call for call in (checkout.state / "calls").read_text().splitlines() if " up " in call)


def test_a_clone_builds_the_unoptimised_image_and_prints_how_to_switch_with_the_same_files(tmp_path: Path) -> None:
    checkout = Checkout(tmp_path)
    (checkout.root / "Package.swift").touch()
    said = checkout.run("docker/up -f docker/compose.plaintext.yaml")
    assert "--build-arg OPTIMISE=no --tag martlet:unoptimised" in (checkout.state / "calls").read_text()
    assert "not optimised" in said and "MARTLET_IMAGE=martlet docker/up -f docker/compose.plaintext.yaml\n" in said


def test_only_the_compose_file_that_a_start_wrote_is_replaced_or_removed(tmp_path: Path) -> None:
    checkout = Checkout(tmp_path)
    checkout.run("docker/up -f docker/compose.plaintext.yaml && test -f compose.yaml && docker/down --remove && test ! -e compose.yaml")
    (checkout.root / "compose.yaml").write_text("name: mine\n")
    assert "keeping your" in checkout.run("docker/up -f docker/compose.plaintext.yaml && docker/down --remove")
    assert (checkout.root / "compose.yaml").read_text() == "name: mine\n"


def test_health_asks_the_first_node_in_its_container_unless_an_address_is_given(tmp_path: Path, new_node: Callable[..., Node]) -> None:
    """The stand-in publishes no admin port, so only a check inside the container can get its refusal."""
    node = new_node()
    checkout = Checkout(tmp_path, node.address)
    (checkout.state / "nodes").write_text("PLAINTEXT")
    (checkout.state / "refusal").write_text("the container's node is not ready\n")
    checkout.run("docker/bin/martlet health")
    (checkout.state / "demanded").touch()
    assert checkout.run("docker/bin/martlet health", status=1) == "the container's node is not ready\n"
    checkout.run(f"docker/bin/martlet health --admin 127.0.0.1:{node.admin_port} --timeout 60")
    assert (checkout.state / "calls").read_text().splitlines().count("exec node martlet health") == 2


@pytest.mark.parametrize("option", ["--group", "--share-group"])
def test_a_container_commits_no_record_that_a_closed_pipe_did_not_get(tmp_path: Path, new_node: Callable[..., Node], option: str) -> None:
    node, name = new_node({"group.initial.rebalance.delay.ms": 0}), fresh("piped")
    checkout = Checkout(tmp_path, node.address)
    (checkout.state / "nodes").write_text("PLAINTEXT")
    node.martlet("topics", "create", name, "--partitions", "1")
    if option == "--share-group":
        node.martlet("groups", "configure", name, "--config", "share.auto.offset.reset=earliest")
    # Larger than a pipe, so that it takes several receipts.
    values = "".join(f"{number} {'x' * 1000}\n" for number in range(300))
    node.martlet("produce", name, stdin=values)
    consume = f"docker/bin/martlet consume {name} {option} {name} 2>/dev/null"

    assert checkout.run(f"{consume} | true", status=141) == ""
    assert checkout.run(f"{consume} --max 300 | cat") == values
    assert checkout.run(f"{consume} | cat") == ""

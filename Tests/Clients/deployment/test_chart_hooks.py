"""The Helm chart's hooks, with real nodes and a mock of the Kubernetes API."""

import base64
import contextlib
import json
import re
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from harness.certificates import Certificates
from harness.chart import Hooks, render
from harness.cluster import Cluster
from harness.node import Node, binary
from harness.released import LAST, unpack_last_program
from harness.waiting import until

pytestmark = pytest.mark.computes(seconds=50)


@pytest.fixture
def hooks(tmp_path: Path) -> Iterator[Hooks]:
    made = Hooks(tmp_path)
    with contextlib.closing(made.api):
        yield made


@pytest.fixture
def served(hooks: Hooks, new_node: Callable[..., Node]) -> Node:
    """A node that stands for all pods."""
    node = new_node(certificates=hooks.certificates)
    hooks.port = node.tls_port
    return node


MOUNTS = [{"name": "extra", "mountPath": "/extra"}]


@pytest.mark.parametrize(
    ("values", "complaint"),
    [
        ({"auth": {"enabled": True}, "external": {"mode": "single", "host": "a", "tlsSecret": "outside"}}, ""),
        ({"tieredStorage": {"url": "s3://records/a", "endpoint": "http://127.0.0.1:1", "credentials": "web-identity"}}, ""),
        ({"config": {"num.partitons": 6}}, "did you mean"),
        ({"config": {"num.partitions": "many"}}, "num.partitions=many"),
        ({"config": {"listener.name.internal.tls.ca": "/extra/ca"}}, "mount the file"),
        ({"config": {"listener.name.internal.tls.ca": "/extra/ca"}, "extraVolumeMounts": MOUNTS}, ""),
        ({"config": {"listener.name.internal.tls.ca": "/extra/ca", "num.partitons": 6}, "extraVolumeMounts": MOUNTS}, "did you mean"),
    ],
)
def test_the_hook_rejects_only_invalid_settings(hooks: Hooks, values: dict[str, object], complaint: str) -> None:
    refusal = hooks.refusal(render(**values))
    assert bool(refusal) == bool(complaint) and complaint in refusal, refusal


def test_the_hook_checks_all_removals_together(hooks: Hooks, new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(5, {"limits.groups.shards": 2}, start=False)
    # As in the chart, ids begin at 0, and the first three nodes bootstrap the cluster.
    addresses = [peer.partition("@")[2] for peer in cluster.peers.split(",")]
    peers = ",".join(f"{number}@{addresses[number]}" for number in range(3))
    for number, (node, rack) in enumerate(zip(cluster.nodes, "aabcc", strict=True)):
        node.arguments = ["--node-id", str(number), "--peers", peers, "--peer-listen", addresses[number], "--set", f"broker.rack={rack}"]
        node.arguments += ["--expected-nodes", "5"]
    for node in cluster.nodes[:4]:
        node.launch()
    assert cluster.nodes[0].says("still waiting for 1 more of the expected-nodes"), "the absent pod may have a cluster's data"
    cluster.nodes[4].launch()
    for node in cluster.nodes:
        node.wait_ready()
    # As the hook after an installation does. The last rack then gets a vote.
    cluster.nodes[0].martlet("cluster", "add-node", "4")

    def refusal(replicas: int, before: int) -> str:
        return hooks.refusal(render(replicas=replicas), only=f"check_removal $(seq {before - 1} -1 {replicas})", MARTLET_BOOTSTRAP=cluster.address)

    until("the loss of a rack is refused", lambda: "racks that hold the metadata falls from 3 to 2" in refusal(3, 5))
    subprocess.run([binary(), "topics", "create", "wide", "--replication-factor", "4", "--bootstrap", cluster.address], check=True)
    until("the loss of a replica is refused", lambda: "replication factor of wide (4)" in refusal(3, 5))
    until("a node that is gone already is no obstacle", lambda: not refusal(4, 6))


def test_the_hook_refuses_an_upgrade_only_if_the_verdict_forbids_a_stop(hooks: Hooks, new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, {"limits.groups.shards": 2})
    first, _, third = cluster.nodes

    def refusal() -> str:
        return hooks.refusal(render(), only="check_health", MARTLET_BOOTSTRAP=first.address)

    first.martlet("cluster", "drain", "2")
    until("a warning is no obstacle", lambda: not refusal() and "allows a rolling restart" in hooks.printed)
    assert third.stop() == 0
    assert "set allowOutage=true" in until("the missing node is reported", lambda: "[node_down]" in (said := refusal()) and said)


def test_the_image_has_what_the_hooks_need(hooks: Hooks) -> None:
    assert not hooks.refusal(render(), "pull-image")


def test_kept_volumes_need_their_number_of_nodes(hooks: Hooks) -> None:
    assert not hooks.refusal(render(), "configure") + hooks.refusal(render())
    assert "had replicas=3" in hooks.refusal(render(replicas=1))
    del hooks.api.resources["secrets/martlet-ledger"]
    assert not hooks.refusal(render(replicas=1))


def test_the_pods_of_a_chart_that_the_hooks_cannot_read_are_left_alone(hooks: Hooks) -> None:
    running = hooks.release()
    hooks.set_running(running, [running] * 3)
    hooks.api.resources["pods"]["items"][0]["metadata"]["annotations"] = {}
    assert "First upgrade with the chart and the image of release 0.8.0" in hooks.refusal(hooks.release(allowOutage=True))


def test_a_rejected_request_does_not_pass_for_an_empty_namespace(hooks: Hooks) -> None:
    hooks.mount("api/token", "expired")
    assert "status 401" in hooks.refusal(render())


@pytest.mark.parametrize(
    ("updated", "down", "is_refused"),
    [
        ((0, 1, 2), (), False),
        ((0, 1, 2), (0,), True),
        ((0, 1, 2), (2,), False),
        ((0, 1, 2), (0, 1), False),
        ((2,), (2,), False),
        ((1, 2), (1,), True),
        ((), (0,), False),
    ],
)
@pytest.mark.usefixtures("served")
def test_a_rollback_restarts_no_pod_while_an_earlier_one_is_down(hooks: Hooks, updated: tuple[int, ...], down: tuple[int, ...], is_refused: bool) -> None:
    old = hooks.release(allowOutage=True)
    new = hooks.release(config={"num.partitions": 2})
    hooks.set_running(new, [new if pod in updated else old for pod in range(3)], down)
    refusal = hooks.refusal(old, "rollback")
    assert f"martlet-{down[0]} is not ready" in refusal if is_refused else not refusal, refusal
    assert ("name=martlet,status=pending-rollback" in refusal) == is_refused


@pytest.mark.usefixtures("served")
def test_a_consent_counts_until_its_upgrade_is_applied(hooks: Hooks) -> None:
    running = hooks.release()
    hooks.set_running(running, [running] * 3, down=(0,))
    for consent, remedy in [(True, "allowOutage=again"), ("again", "allowOutage=true")]:
        wanted = hooks.release(allowOutage=consent, config={"num.partitions": 2})
        assert not hooks.refusal(wanted) + hooks.refusal(wanted) + hooks.refusal(wanted, "configure")
        assert remedy in hooks.refusal(wanted)
    assert not hooks.refusal(running, "configure") + hooks.refusal(wanted), "a revision without it lies between"
    assert hooks.refusal(wanted, "configure", TOPICS="orders 1 retention.mss=1")
    assert "allowOutage=true" in hooks.refusal(wanted)


def test_only_the_services_of_other_revisions_are_deleted(hooks: Hooks) -> None:
    external = {"mode": "perNode", "host": "kafka-{id}", "allowAnonymous": True}
    names = {name.removeprefix("Service/") for name in render(replicas=4, external=external) if name.startswith("Service/")}
    services = [{"metadata": {"name": name, "annotations": {"meta.helm.sh/release-name": "martlet"}}} for name in names]
    services.append({"metadata": {"name": "martlet-ext-9"}})
    services.append({"metadata": {"name": "martlet-ext-8", "annotations": {"meta.helm.sh/release-name": "martlet", "helm.sh/resource-policy": "keep"}}})
    hooks.api.resources["services"] = {"items": services}
    hooks.api.resources |= {f"services/{service['metadata']['name']}": service for service in services}
    for wanted in (render(external=external), render()):
        assert not hooks.refusal(wanted, "configure")
        kept = {path.replace("services/", "Service/") for path in hooks.api.resources if path.startswith("services/")}
        assert kept == {name for name in wanted if name.startswith("Service/")} | {"Service/martlet-ext-8", "Service/martlet-ext-9"}


def test_a_pod_that_never_joined_can_be_removed_and_its_job_is_stopped(hooks: Hooks, new_cluster: Callable[..., Cluster]) -> None:
    hooks.port = new_cluster(3, {"limits.groups.shards": 2}, hooks.certificates).nodes[0].tls_port
    grown = hooks.release(replicas=6)
    hooks.set_running(grown, [grown] * 6, down=(4, 5))
    hooks.api.resources["jobs/martlet-configure"] = grown["Job/martlet-configure"]
    assert not hooks.refusal(hooks.release(replicas=4))
    assert "jobs/martlet-configure" not in hooks.api.resources


@pytest.fixture
def secured(hooks: Hooks, new_node: Callable[..., Node]) -> Node:
    """A node that requires a password of the hooks, but not of the test."""
    hooks.mount("admin/password", "first")
    config = {"sasl.enabled.mechanisms": "SCRAM-SHA-512", "super.users": "User:admin;User:ANONYMOUS"}
    node = new_node(config | {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}, certificates=hooks.certificates)
    node.martlet("users", "set", "admin", stdin="first\n")
    hooks.port = node.login_port
    return node


def auth(*users: str) -> dict[str, object]:
    acls = [{"topic": "*", "allow": ["read"]}]
    return {"enabled": True, "users": [{"name": user, "passwordSecret": {"name": user, "key": "password"}, "acls": acls} for user in users]}


def test_turning_authentication_off_deletes_no_user_and_prepares_the_cluster(hooks: Hooks, secured: Node) -> None:
    running = hooks.release(auth=auth("billing"))
    wanted = hooks.release()
    hooks.mount("passwords/billing", "secret")
    hooks.set_running(running, [running] * 3)
    assert not hooks.refusal(running, "configure")
    assert "set allowSecurityDowngrade=true" in hooks.refusal(wanted)
    refusal = hooks.refusal(hooks.release(allowSecurityDowngrade=True), "rollback")
    assert "removes protection from the cluster (SASL ACLs)" in refusal
    assert "security.downgrade.enable" not in secured.martlet("cluster", "configure")
    [(name, value)] = re.findall(r"kubectl -n prod annotate --overwrite statefulset martlet (\S+)=(\S+)", refusal)
    hooks.api.resources["statefulsets/martlet"]["metadata"]["annotations"][name] = value
    assert not hooks.refusal(wanted, "rollback")
    assert "security.downgrade.enable" in secured.martlet("cluster", "configure")
    assert "billing" in secured.martlet("users", "list")
    assert not hooks.refusal(running, "configure")
    assert "security.downgrade.enable" not in secured.martlet("cluster", "configure"), "the downgrade was abandoned"
    hooks.set_running(running, [running] * 3)
    hooks.api.resources["statefulsets/martlet"]["metadata"]["annotations"][name] = value
    assert "removes protection" in hooks.refusal(wanted, "rollback"), "the consent was for an earlier generation"


@pytest.mark.usefixtures("secured")
def test_the_consents_of_the_last_chart_count_as_used(hooks: Hooks) -> None:
    running = hooks.release(auth=auth())
    hooks.set_running(running, [running] * 3)
    hooks.api.resources["secrets/martlet-ledger"] = {"data": {"allowSecurityDowngrade": base64.b64encode(b"true").decode()}}
    assert "allowSecurityDowngrade=again" in hooks.refusal(hooks.release(allowSecurityDowngrade=True))
    # An upgrade that fails does not reach the second hook.
    for hook in ("prepare", "configure"):
        assert not hooks.refusal(hooks.release(auth=auth(), allowSecurityDowngrade=True), hook)
        used = base64.b64decode(hooks.api.resources["secrets/martlet-ledger"]["data"]["allowSecurityDowngrade"])
        assert used == b"always", "the word with which that chart's rollback hook consents"
        assert "allowSecurityDowngrade=again" in hooks.refusal(hooks.release(allowSecurityDowngrade=True))


def test_an_upgrade_denies_nothing_before_helm_has_applied_it(hooks: Hooks, secured: Node) -> None:
    running = hooks.release(auth=auth())
    denying = auth("billing")
    denying["users"][0]["acls"] = [{"topic": "orders", "allow": ["read"]}, {"topic": "salaries", "deny": ["read"]}]
    wanted = hooks.release(auth=denying)
    for path in ("passwords/billing", "required/billing/password"):
        hooks.mount(path, "secret")
    hooks.set_running(running, [running] * 3)
    assert not hooks.refusal(wanted)
    prepared = secured.martlet("acls", "list")
    assert "orders" in prepared and "salaries" not in prepared
    assert not hooks.refusal(wanted, "configure")
    assert "salaries" in secured.martlet("acls", "list")


def test_an_unfinished_upgrade_leaves_no_user_behind_and_does_not_lock_the_hooks_out(hooks: Hooks, secured: Node) -> None:
    original = hooks.release(auth=auth())
    attempt = hooks.release(auth=auth("billing", "late"))
    hooks.set_running(original, [original] * 3)
    assert not hooks.refusal(original, "configure")
    hooks.mount("passwords/billing", "secret")
    hooks.mount("admin/password", "second")
    assert "The Secret billing does not exist" in hooks.refusal(attempt)
    assert "passwordSecret of user late" in hooks.refusal(attempt, "configure")
    hooks.mount("passwords/late", "")
    assert hooks.refusal(attempt, "configure"), "an empty password"
    hooks.set_running(original, [original] * 3, down=(1,))
    assert "billing" in secured.martlet("users", "list")
    hooks.mount("admin/password", " th!rd $one\\\n")
    assert not hooks.refusal(original, "rollback") + hooks.refusal(original, "configure")
    login = ["--user", "admin", "--password-file", str(hooks.directory / "admin/password"), "--tls-ca", hooks.certificates.ca]
    assert "billing" not in secured.martlet("users", "list", *login, bootstrap=f"localhost:{secured.login_port}")
    assert not hooks.refusal(original)
    secured.martlet("users", "set", "admin", stdin="by hand\n")
    assert "Put the current password into the Secret martlet-admin" in hooks.refusal(original)


def test_declared_settings_are_undone_but_nothing_is_deleted(hooks: Hooks, served: Node) -> None:
    def declare(*topics: dict[str, object]) -> tuple[int, dict[str, str]]:
        release = hooks.release(replicas=1, topics=topics)
        hooks.set_running(release, [release])
        assert not hooks.refusal(release) + hooks.refusal(release, "configure")
        described = json.loads(served.martlet("topics", "describe", "orders", "--output", "json"))
        return len(described["partitions"]), described["configs"]

    first = {"name": "orders", "partitions": 2, "config": {"retention": {"ms": 86_400_000_000}}}
    assert declare(first) == (2, {"retention.ms": "86400000000"})
    assert declare({"name": "orders", "partitions": 3, "config": {"compression.type": "zstd"}}) == (3, {"compression.type": "zstd"})
    assert declare(first) == declare() == (3, {"retention.ms": "86400000000"})
    served.martlet("topics", "alter", "orders", "--config", "retention.bytes=-1")
    assert declare({"name": "orders", "replicationFactor": 1, "config": {"retention.bytes": "1GiB"}}) == (3, {"retention.bytes": "1073741824"})
    assert declare({"name": "orders"}) == (3, {"retention.bytes": "-1"}), "the value that was set by hand"
    assert "retention.mss" in hooks.refusal(hooks.release(replicas=1, topics=[{"name": "new", "config": {"retention.mss": 1}}]))


@pytest.mark.usefixtures("served")
def test_a_certificate_that_would_split_the_cluster_is_refused(hooks: Hooks, tmp_path: Path) -> None:
    running = hooks.release()
    wanted = render(tls={"source": "secret", "existingSecret": "next"})
    hooks.set_running(running, [running] * 3)
    assert not hooks.refusal(wanted)
    other = Certificates(tmp_path / "other")
    hooks.mount("tls/ca.crt", Path(other.ca).read_text())
    assert "The wanted CAs would reject the certificate of martlet-0" in hooks.refusal(wanted)
    hooks.mount_certificate(other)
    assert "would reject the certificate in the Secret next" in hooks.refusal(wanted)
    assert "do not trust the wanted CA" in hooks.refusal(render())
    assert "has expired" in hooks.refusal(render(), "rollback", CERTIFICATE_END="1")


def test_a_step_that_the_nodes_could_not_follow_is_refused(hooks: Hooks, served: Node) -> None:
    running = hooks.release()
    hooks.set_running(running, [running] * 3)
    assert "cannot change from 3 to 1" in hooks.refusal(hooks.release(replicas=1), "rollback")
    lower = json.loads(served.martlet("cluster", "status", "--output", "json"))["featureLevel"] - 1
    assert f"would support only {lower}" in hooks.refusal(hooks.release(config={"feature-level-max": lower}), "rollback")


@pytest.mark.parametrize(("is_held", "wants_last_release", "is_refused"), [(False, False, False), (True, False, True), (True, True, False)])
def test_an_upgrade_needs_a_level_at_which_the_image_serves(
    hooks: Hooks, new_node: Callable[..., Node], tmp_path: Path, is_held: bool, wants_last_release: bool, is_refused: bool
) -> None:
    level = LAST.feature_level - is_held
    node = new_node({"feature-level-max": level}, start=False, certificates=hooks.certificates)
    node.program = unpack_last_program(tmp_path)
    node.start()
    hooks.port = node.tls_port
    if wants_last_release:
        (hooks.directory / "martlet").unlink()
        (hooks.directory / "martlet").symlink_to(node.program)
    running = hooks.release(replicas=1, image={"tag": "running"})
    hooks.set_running(running, [running])
    refusal = hooks.refusal(hooks.release(replicas=1, allowOutage=True))
    assert f"feature level {level}, which is too low" in refusal and "The cluster has not changed" in refusal if is_refused else not refusal, refusal


def test_tiered_storage_stays_until_no_topic_uses_it(hooks: Hooks, new_node: Callable[..., Node]) -> None:
    node = new_node({"archive": "s3://records/a", "archive.endpoint": f"http://127.0.0.1:{hooks.port}"}, start=False, certificates=hooks.certificates)
    node.environment = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
    node.start()
    node.martlet("topics", "create", "clicks", "--config", "remote.storage.enable=true")
    hooks.port = node.tls_port
    running = hooks.release(tieredStorage={"url": "s3://records/a", "existingSecret": "keys"})
    hooks.set_running(running, [running] * 3)
    (remedy,) = [line for line in hooks.refusal(hooks.release(), "rollback").splitlines() if line.startswith("  martlet")]
    node.martlet(*remedy.split()[1:])
    assert not hooks.refusal(hooks.release(), "rollback")

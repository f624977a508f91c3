"""What the Helm chart renders. scripts/test-kubernetes runs it on a real Kubernetes."""

import json
import os
import pathlib
import re
import subprocess
from collections.abc import Callable
from typing import Any

import pytest
import yaml

from harness.cluster import Cluster
from harness.node import ROOT, binary
from harness.waiting import until

pytestmark = pytest.mark.computes(seconds=3)

HELM = ROOT / ".build/helm/bin/helm"
CHART = ROOT / "charts/martlet"


def helm_template(values: dict[str, object]) -> subprocess.CompletedProcess[str]:
    if not HELM.exists():
        pytest.skip("scripts/setup-clients has not installed Helm")
    command = [HELM, "template", "martlet", CHART, "--namespace", "prod", "--set", "image.repository=martlet", "--values", "-"]
    return subprocess.run(command, input=json.dumps(values), capture_output=True, text=True)


def render(**values: object) -> dict[str, Any]:
    """The resources by KIND/NAME."""
    done = helm_template(values)
    assert done.returncode == 0, done.stderr
    return {f"{resource['kind']}/{resource['metadata']['name']}": resource for resource in yaml.safe_load_all(done.stdout) if resource}


def test_the_chart_has_the_version_of_the_program() -> None:
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"] == subprocess.check_output([binary(), "--version"], text=True).split()[0]


def test_settings_include_tiered_storage_and_keep_large_numbers() -> None:
    resources = render(config={"log.retention.ms": 86_400_000_000}, tieredStorage={"url": "s3://records/a", "existingSecret": "keys"})
    settings = resources["ConfigMap/martlet"]["data"]["martlet.yaml"].splitlines()
    assert {"log.retention.ms: 86400000000", "archive: s3://records/a", "archive.credentials: keys"} <= set(settings)
    assert resources["StatefulSet/martlet"]["spec"]["template"]["spec"]["containers"][0]["envFrom"] == [{"secretRef": {"name": "keys"}}]


def test_cert_manager_and_node_ports_cover_every_node() -> None:
    external = {"mode": "perNode", "type": "NodePort", "host": "192.0.2.1", "port": 31000, "allowAnonymous": True}
    resources = render(replicas=4, external=external, tls={"source": "cert-manager", "issuerRef": {"name": "ca"}})
    certificate = resources["Certificate/martlet"]["spec"]
    assert {"node-3", "martlet-3.prod.svc", "martlet.prod.svc"} <= set(certificate["dnsNames"])
    assert certificate["ipAddresses"] == ["192.0.2.1"] and "Secret/martlet-tls" not in resources
    ports = [resources[f"Service/martlet-ext-{name}"]["spec"]["ports"][0]["nodePort"] for name in ("bootstrap", 0, 3)]
    assert ports == [31000, 31001, 31004]


def test_every_alert_is_limited_to_the_job_of_the_release() -> None:
    resources = render(monitoring={"podMonitor": True, "alerts": True, "labels": {"release": "prometheus"}})
    monitor, rules = resources["PodMonitor/martlet"], resources["PrometheusRule/martlet"]
    assert monitor["spec"]["podMetricsEndpoints"][0]["relabelings"][0]["replacement"] == "prod/martlet"
    assert monitor["metadata"]["labels"]["release"] == rules["metadata"]["labels"]["release"] == "prometheus"
    shipped = yaml.safe_load((ROOT / "docker/alerts.yaml").read_text())
    for rule, original in zip(rules["spec"]["groups"][0]["rules"], shipped["groups"][0]["rules"], strict=True):
        rest, count = re.subn(r'\{job="prod/martlet"\}|job="prod/martlet",', "", rule["expr"])
        assert count and rest == original["expr"].replace('{job="martlet"}', "")


@pytest.mark.parametrize(
    ("values", "complaint"),
    [
        ({"replica": 5}, "replica"),
        ({"replicas": 2}, "replicas"),
        ({"config": {"peers": "1@a:1"}}, "remove peers"),
        ({"config": {"expected-nodes": 3}}, "remove expected-nodes"),
        ({"config": {"tls": {"ca": "/a"}}}, "remove tls.ca"),
        ({"config": {"num.partitions": 2, "num": {"partitions": 3}}}, "set twice"),
        ({"external": {"mode": "single", "host": "a", "type": "NodePort", "allowAnonymous": True}}, "a node port"),
        ({"tls": {"source": "secret"}}, "tls.existingSecret"),
        ({"external": {"mode": "single", "host": "kafka.example.com"}}, "would have full access"),
        ({"external": {"mode": "perNode", "host": "kafka.example.com"}, "auth": {"enabled": True}}, "its own external.host"),
    ],
)
def test_invalid_values_are_rejected(values: dict[str, object], complaint: str) -> None:
    done = helm_template(values)
    assert done.returncode != 0 and complaint in done.stderr


@pytest.fixture
def shell(tmp_path: pathlib.Path) -> Callable[..., subprocess.CompletedProcess[str]]:
    """Runs a script of the chart with the given variables, and with the tested program as `martlet`."""
    (tmp_path / "martlet").symlink_to(os.path.abspath(binary()))

    def run(script: str, *arguments: str, **variables: str) -> subprocess.CompletedProcess[str]:
        variables |= {"PATH": f"{tmp_path}:{os.environ['PATH']}", "TMPDIR": str(tmp_path)}
        return subprocess.run(["bash", CHART / "files" / script, *arguments], env=variables, capture_output=True, text=True, timeout=120)

    return run


MOUNTS = [{"name": "extra", "mountPath": "/extra"}]


@pytest.mark.parametrize(
    ("values", "complaint"),
    [
        ({"auth": {"enabled": True}, "external": {"mode": "single", "host": "a"}}, ""),
        ({"tieredStorage": {"url": "s3://records/a", "endpoint": "http://127.0.0.1:1", "credentials": "web-identity"}}, ""),
        ({"config": {"num.partitons": 6}}, "did you mean"),
        ({"config": {"num.partitions": "many"}}, "num.partitions=many"),
        ({"config": {"listener.name.internal.tls.ca": "/extra/ca"}}, "mount the file"),
        ({"config": {"listener.name.internal.tls.ca": "/extra/ca"}, "extraVolumeMounts": MOUNTS}, ""),
        ({"config": {"listener.name.internal.tls.ca": "/extra/ca", "num.partitons": 6}, "extraVolumeMounts": MOUNTS}, "did you mean"),
    ],
)
def test_the_hook_rejects_only_invalid_settings(shell: Callable, values: dict[str, object], complaint: str) -> None:
    variables = render(**values)["Job/martlet-prepare"]["spec"]["template"]["spec"]["containers"][0]["env"]
    done = shell("check-settings.sh", **{variable["name"]: variable["value"] for variable in variables if "value" in variable})
    assert done.returncode == bool(complaint) and complaint in done.stderr, done.stderr


def test_the_hook_checks_all_removals_together(shell: Callable, new_cluster: Callable[..., Cluster]) -> None:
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

    def refusal(replicas: int, before: int) -> str:
        done = shell("check-removal.sh", str(before), REPLICAS=str(replicas), MARTLET_BOOTSTRAP=cluster.address)
        return f"status {done.returncode}: {done.stderr}" if done.returncode else ""

    until("the loss of a rack is refused", lambda: "racks would fall from 3 to 2" in refusal(3, 5))
    subprocess.run([binary(), "topics", "create", "wide", "--replication-factor", "4", "--bootstrap", cluster.address], check=True)
    until("the loss of a replica is refused", lambda: "replication factor of wide (4)" in refusal(3, 5))
    until("a node that is gone already is no obstacle", lambda: not refusal(4, 6))


def test_the_hook_refuses_an_upgrade_only_if_the_verdict_forbids_a_stop(shell: Callable, new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, {"limits.groups.shards": 2})
    first, _, third = cluster.nodes

    def check() -> tuple[int, str]:
        done = shell("check-health.sh", ATTEMPTS="1", MARTLET_BOOTSTRAP=first.address)
        return done.returncode, done.stderr

    first.martlet("cluster", "drain", "2")
    until("a warning is no obstacle", lambda: check() == (0, ""))
    assert third.stop() == 0
    status, said = until("the missing node is reported", lambda: "[node_down]" in (result := check())[1] and result)
    assert status == 1 and "set allowOutage=true" in said, said

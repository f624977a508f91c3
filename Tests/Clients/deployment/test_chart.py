"""What the Helm chart renders. scripts/test-kubernetes runs it on a real Kubernetes."""

import json
import re
import subprocess
from typing import Any

import pytest
import yaml

from harness.node import ROOT, binary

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

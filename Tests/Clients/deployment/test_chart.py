"""What the Helm chart renders. scripts/suites/kubernetes runs it on a real Kubernetes."""

import base64
import os
import pathlib
import re
import subprocess
from typing import Any

import pytest
import yaml

from harness.chart import CHART, helm_template, render
from harness.node import ROOT, binary

pytestmark = pytest.mark.computes(seconds=3)


def test_the_chart_has_the_version_of_the_program() -> None:
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"] == subprocess.check_output([binary(), "--version"], text=True).split()[0]


def settings(resources: dict[str, Any], name: str = "martlet") -> str:
    return resources[f"StatefulSet/{name}"]["spec"]["template"]["metadata"]["annotations"]["martlet/settings"]


def test_settings_include_tiered_storage_and_keep_large_numbers() -> None:
    resources = render(config={"log.retention.ms": 86_400_000_000}, tieredStorage={"url": "s3://records/a", "existingSecret": "keys"})
    assert {"log.retention.ms: 86400000000", "archive: s3://records/a", "archive.credentials: keys"} <= set(settings(resources).splitlines())
    assert resources["StatefulSet/martlet"]["spec"]["template"]["spec"]["containers"][0]["envFrom"] == [{"secretRef": {"name": "keys"}}]


def test_revocation_lists_are_mounted_from_a_secret() -> None:
    resources = render(tls={"crlSecret": "revoked"})
    assert "tls.crl: /etc/martlet/crl/crl.pem" in settings(resources).splitlines()
    pod = resources["StatefulSet/martlet"]["spec"]["template"]["spec"]
    assert {"name": "crl", "mountPath": "/etc/martlet/crl"} in pod["containers"][0]["volumeMounts"]
    assert [volume["secret"]["secretName"] for volume in pod["volumes"] if volume["name"] == "crl"] == ["revoked"]
    assert "tls.crl" not in settings(render())


def test_an_installation_needs_no_init_unless_the_values_ask_for_it() -> None:
    assert yaml.safe_load(settings(render()))["join-only"] == "false"
    assert yaml.safe_load(settings(render(config={"join-only": True})))["join-only"] is True


def test_cert_manager_and_node_ports_cover_every_node() -> None:
    external = {"mode": "perNode", "type": "NodePort", "host": "192.0.2.1", "port": 31000, "allowAnonymous": True}
    resources = render(replicas=4, external=external, tls={"source": "cert-manager", "issuerRef": {"name": "ca"}})
    certificate = resources["Certificate/martlet"]["spec"]
    assert {"node-3", "martlet-3.prod.svc", "martlet.prod.svc"} <= set(certificate["dnsNames"])
    assert int(certificate["duration"][:-1]) - int(certificate["renewBefore"][:-1]) == 7 * 24, "a renewed CA arrives with the next certificate"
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
        (dict.fromkeys(["allowSecurityDowngrade", "commonLabels", "podTemplate", "jobTemplate"]), "--reset-then-reuse-values"),
        ({"commonLabels": {"team": "two words"}}, "commonLabels"),
        ({"replicas": 2}, "replicas"),
        ({"config": {"peers": "1@a:1"}}, "remove peers"),
        ({"config": {"expected-nodes": 3}}, "remove expected-nodes"),
        ({"config": {"tls": {"ca": "/a"}}}, "remove tls.ca"),
        ({"config": {"num.partitions": 2, "num": {"partitions": 3}}}, "set twice"),
        ({"external": {"mode": "single", "host": "a", "type": "NodePort", "allowAnonymous": True}}, "a node port"),
        ({"topics": [{"name": "a"}, {"name": "a"}]}, "declared twice"),
        ({"topics": [{"name": "a", "replicationFactor": 4}]}, "exceeds replicas"),
        ({"topics": [{"name": "a", "config": {"cleanup.policy": "compact, delete"}}]}, "cleanup.policy"),
        ({"external": {"tlsSecret": "outside"}}, "needs an external.mode"),
        ({"tls": {"source": "secret"}}, "tls.existingSecret"),
        ({"external": {"mode": "single", "host": "kafka.example.com"}}, "would have full access"),
        ({"external": {"mode": "perNode", "host": "kafka.example.com"}, "auth": {"enabled": True}}, "its own external.host"),
        ({"auth": {"enabled": True}, "config": {"proxy.protocol.listeners": "INTERNAL"}}, "proxy.protocol.trusted.addresses"),
        ({"config": {"ssl.client.auth": "required", "proxy.protocol.listeners": "INTERNAL"}}, "proxy.protocol.trusted.addresses"),
        ({"config": {"super": {"users": "User:root"}}}, "set auth.enabled=true, or remove super.users"),
        ({"extraEnv": [{"name": "MARTLET_SET_sasl_enabled_mechanisms", "value": "PLAIN"}]}, "or remove sasl.enabled.mechanisms"),
    ],
)
def test_invalid_values_are_rejected(values: dict[str, object], complaint: str) -> None:
    done = helm_template(values)
    assert done.returncode != 0 and complaint in done.stderr


def test_the_remedies_for_settings_that_a_node_refuses_are_accepted() -> None:
    proxied = {"proxy.protocol.listeners": "INTERNAL"}
    render(config=proxied)
    secured = {"auth": {"enabled": True}}
    render(**secured, config=proxied | {"proxy.protocol.trusted.addresses": "*", "super.users": "User:root", "sasl.enabled.mechanisms": "SCRAM-SHA-512"})
    render(**secured, config=proxied, extraEnv=[{"name": "MARTLET_SET_proxy_protocol_trusted_addresses", "value": "10.0.0.0/8"}])


def test_labels_annotations_and_templates_reach_every_pod() -> None:
    def template(kind: str) -> dict[str, object]:
        container = {"name": "martlet", "env": [{"name": "KIND", "value": kind}], "securityContext": {"readOnlyRootFilesystem": False}}
        return {"spec": {"runtimeClassName": kind, "containers": [container, {"name": "agent"}]}}

    values = {f"{kind}{part}": {"kind": kind} for kind in ("pod", "job") for part in ("Labels", "Annotations")}
    common = {"team": "streams", "app.kubernetes.io/name": "other"}
    resources = render(**values, podTemplate=template("pod"), jobTemplate=template("job"), commonLabels=common, monitoring={"podMonitor": True})
    assert all(resource["metadata"]["labels"]["team"] == "streams" for resource in resources.values())
    pods = {name: resource["spec"].get("template", resource) for name, resource in resources.items() if resource["kind"] in ("StatefulSet", "Job", "Pod")}
    assert len(pods) == 6
    for name, pod in pods.items():
        kind = "pod" if name.startswith("StatefulSet") else "job"
        assert {"team": "streams", "kind": kind, "app.kubernetes.io/name": "martlet"}.items() <= pod["metadata"]["labels"].items(), name
        assert pod["metadata"]["annotations"]["kind"] == pod["spec"]["runtimeClassName"] == kind
        main, added = pod["spec"]["containers"]
        assert main["image"] and main["env"][-1] == {"name": "KIND", "value": kind} and added == {"name": "agent"}
        assert main["securityContext"] == {"readOnlyRootFilesystem": False, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
    assert "team" not in resources["StatefulSet/martlet"]["spec"]["selector"]["matchLabels"], "a selector cannot change"


def test_a_template_cannot_change_the_labels_of_the_selector() -> None:
    spec = render(podTemplate={"metadata": {"labels": {"app.kubernetes.io/name": "other"}}})["StatefulSet/martlet"]["spec"]
    assert spec["template"]["metadata"]["labels"] == spec["selector"]["matchLabels"]


def test_a_single_node_with_another_name_is_its_own_only_peer() -> None:
    resources = render(replicas=1, fullnameOverride="kafka", enabled=True)
    assert all("kafka" in name and "martlet" not in name for name in resources)
    assert yaml.safe_load(settings(resources, "kafka"))["peers"] == ["0@kafka-0.prod.svc:9094"]


@pytest.mark.parametrize(("pod", "peers"), [(2, 0), (3, 3), (6, 6)])
def test_an_added_pod_joins_through_all_pods_before_it(tmp_path: pathlib.Path, pod: int, peers: int) -> None:
    (tmp_path / "replicas").write_text("7")
    (tmp_path / "martlet").write_text('#!/bin/sh\necho "$@"\n')
    (tmp_path / "martlet").chmod(0o755)
    script = (CHART / "files/start.sh").read_text().replace("/etc/martlet/chart", str(tmp_path))
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "POD": f"my-kafka-{pod}", "NAMESPACE": "prod", "BOOTSTRAP": "SSL://my-kafka:9092"}
    arguments = subprocess.check_output(["bash", "-c", script], env=variables, text=True).strip()
    assert arguments.partition(" --join-only --peers ")[2] == ",".join(f"{node}@my-kafka-{node}.prod.svc:9094" for node in range(peers))


def test_scaling_and_declarations_restart_no_pod() -> None:
    changed = render(replicas=5, topics=[{"name": "orders"}], jobLabels={"team": "streams"}, allowSecurityDowngrade=True)
    assert changed["StatefulSet/martlet"]["spec"]["template"] == render()["StatefulSet/martlet"]["spec"]["template"]


def test_the_hook_judges_the_same_generated_authorities_that_the_nodes_get() -> None:
    resources = render(tls={"authorities": [2, 1]})
    variables = {each["name"]: each.get("value") for each in resources["Job/martlet-prepare"]["spec"]["template"]["spec"]["containers"][0]["env"]}
    second, first = (base64.b64decode(resources[f"Secret/martlet-{name}"]["data"]["tls.crt"]).decode() for name in ("ca-2", "ca"))
    assert variables["AUTHORITIES"] == resources["ConfigMap/martlet-ca"]["data"]["ca.crt"] == second + first
    assert variables["ISSUER"] == second

"""The chart with `auth.enabled` and every feature. One node runs the rendered settings, on loopback."""

import pathlib
import re
import subprocess

import pytest
import yaml

from harness.certificates import Certificates
from harness.chart import render
from harness.faulty_store import FaultyStore
from harness.node import binary, free_ports
from harness.secured_node import SecuredNode
from harness.store import KEY, SECRET
from harness.waiting import until

pytestmark = pytest.mark.computes(seconds=10)


@pytest.mark.parametrize("mode", ["single", "perNode"])
def test_every_port_of_a_secured_pod_rejects_anonymous_clients_and_denied_users(tmp_path: pathlib.Path, store: FaultyStore, mode: str) -> None:
    host = "kafka.example.com" if mode == "single" else "kafka-{id}.example.com"
    archive = {"url": "s3://records/a", "endpoint": store.endpoint, "existingSecret": "keys"}
    monitoring = {"podMonitor": True, "alerts": True}
    resources = render(replicas=1, auth={"enabled": True}, external={"mode": mode, "host": host}, tieredStorage=archive, monitoring=monitoring)
    pod = resources["StatefulSet/martlet"]["spec"]["template"]
    [container] = pod["spec"]["containers"]
    declared = {port["name"]: port["containerPort"] for port in container["ports"]}
    for name, resource in resources.items():
        for port in resource["spec"]["ports"] if name.startswith("Service/") else []:
            assert port.get("targetPort", port["port"]) in (*declared, *declared.values()), name

    certificates = Certificates(tmp_path / "certificates")
    certificates.make("node", "node-0", "localhost", "127.0.0.1")
    node = SecuredNode("127.0.0.1", certificates.ca, "password-of-admin", "token-of-admin")
    (tmp_path / "password").write_text(node.admin_password)
    (tmp_path / "token").write_text(node.admin_token)
    ports = dict(zip(declared, free_ports(len(declared)), strict=True))
    settings = pod["metadata"]["annotations"]["martlet/settings"]
    assert {int(port) for port in re.findall(r"0\.0\.0\.0:(\d+)", settings)} == set(declared.values())
    places = {f"0.0.0.0:{declared[name]}": f"127.0.0.1:{port}" for name, port in ports.items()} | {
        "martlet-0.prod.svc:9094": f"127.0.0.1:{ports['peers']}",
        "/var/lib/martlet": str(tmp_path),
        "/etc/martlet/admin": str(tmp_path),
        "/etc/martlet/tls/tls.crt": certificates.certificate("node-0"),
        "/etc/martlet/tls/tls.key": certificates.key("node-0"),
        "/etc/martlet/tls/ca.crt": certificates.ca,
    }
    for rendered, local in places.items():
        settings = settings.replace(rendered, local)
    assert "/etc/martlet" not in settings and yaml.safe_load(settings)["archive"]
    (tmp_path / "martlet.yaml").write_text(settings)
    command = [binary(), "serve", "--config", tmp_path / "martlet.yaml", "--node-id", "0"]
    health = [binary(), "health", "--admin", f"127.0.0.1:{ports['admin']}"]
    with subprocess.Popen(command, env={"AWS_ACCESS_KEY_ID": KEY, "AWS_SECRET_ACCESS_KEY": SECRET}) as process:
        try:
            until("the node is ready", lambda: process.poll() is not None or subprocess.run(health, capture_output=True).returncode == 0, pause=0.2)
            node.fill(ports["clients"], ports["schemas"])
            checks = {"clients": node.check_client_port, "external": node.check_client_port, "schemas": node.check_registry_port}
            checks |= {"admin": node.check_admin_port, "peers": node.check_peer_port}
            for name, port in ports.items():
                checks[name](port)
        finally:
            process.kill()

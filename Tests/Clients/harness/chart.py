"""Renders the Helm chart, and runs its hooks without Kubernetes."""

import base64
import copy
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from harness.certificates import Certificates
from harness.kubernetes_api import TOKEN, KubernetesAPI
from harness.node import ROOT, binary, free_ports

HELM = ROOT / ".build/helm/bin/helm"
CHART = ROOT / "charts/martlet"


def helm_template(values: dict[str, object]) -> subprocess.CompletedProcess[str]:
    if not HELM.exists():
        pytest.skip("scripts/prepare/clients has not installed Helm")
    command = [HELM, "template", "martlet", CHART, "--namespace", "prod", "--set", "image.repository=martlet", "--values", "-"]
    return subprocess.run(command, input=json.dumps(values), capture_output=True, text=True)


def render(**values: object) -> dict[str, Any]:
    """The resources by KIND/NAME."""
    done = helm_template(values)
    assert done.returncode == 0, done.stderr
    return {f"{resource['kind']}/{resource['metadata']['name']}": resource for resource in yaml.load_all(done.stdout, yaml.CSafeLoader) if resource}


class Hooks:
    """The hooks of the release `martlet`, with the tested program and a mock of the Kubernetes API."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.certificates = Certificates(directory / "certificates")
        self.api = KubernetesAPI(self.certificates)
        (self.port,) = free_ports(1)
        """Where the hooks find every node."""
        self.printed = ""
        """The output of the last hook."""
        self.generation = 0
        """That of the StatefulSet."""
        (directory / "martlet").symlink_to(os.path.abspath(binary()))
        self.mount("api/token", TOKEN)
        shutil.copy(self.certificates.ca, directory / "api/ca.crt")
        self.mount_certificate(self.certificates)
        self.api.resources["secrets/given"] = {"data": {"ca.crt": base64.b64encode(Path(self.certificates.ca).read_bytes()).decode()}}

    @staticmethod
    def release(**values: object) -> dict[str, Any]:
        return render(**{"tls": {"source": "secret", "existingSecret": "given"}, **values})

    def mount(self, path: str, text: str) -> None:
        (self.directory / path).parent.mkdir(parents=True, exist_ok=True)
        (self.directory / path).write_text(text)

    def mount_certificate(self, certificates: Certificates) -> None:
        for name, path in {"ca.crt": certificates.ca, "tls.crt": certificates.certificate("node-1"), "tls.key": certificates.key("node-1")}.items():
            for directory in ("tls", "required/given", "required/next"):
                self.mount(f"{directory}/{name}", Path(path).read_text())

    def set_running(self, applied: dict[str, Any], pods: list[dict[str, Any]], down: tuple[int, ...] = ()) -> None:
        """Takes the release that Helm has applied last, and the release of each pod."""

        def revision(release: dict[str, Any]) -> str:
            return release["StatefulSet/martlet"]["spec"]["template"]["metadata"]["annotations"]["martlet/template"]

        def pod(number: int, release: dict[str, Any]) -> dict[str, Any]:
            template = release["StatefulSet/martlet"]["spec"]["template"]
            metadata = {"name": f"martlet-{number}", "generateName": "martlet-", "labels": {"controller-revision-hash": revision(release)}}
            return template | {"metadata": template["metadata"] | metadata, "status": {"conditions": [{"type": "Ready", "status": str(number not in down)}]}}

        self.generation += 1
        metadata = copy.deepcopy(applied["StatefulSet/martlet"]["metadata"]) | {"generation": self.generation}
        status = {"updateRevision": revision(applied), "observedGeneration": self.generation}
        self.api.resources["statefulsets/martlet"] = applied["StatefulSet/martlet"] | {"metadata": metadata, "status": status}
        self.api.resources["configmaps/martlet"] = applied["ConfigMap/martlet"]
        self.api.resources["pods"] = {"items": [pod(number, release) for number, release in enumerate(pods)]}

    def refusal(self, release: dict[str, Any], hook: str = "prepare", only: str = "", **variables: str) -> str:
        """Runs a hook, or `only` these commands with its functions. Returns why it failed, or an empty string."""
        (container,) = release[f"Job/martlet-{hook}"]["spec"]["template"]["spec"]["containers"]
        script = "".join(path.read_text() for path in sorted(CHART.glob("files/hooks/*.sh"))) + only if only else container["command"][-1]
        environment = {variable["name"]: variable.get("value", "") for variable in container.get("env", [])}
        environment |= {"PATH": f"{self.directory}:{os.environ['PATH']}", "TMPDIR": str(self.directory), "MOUNTS": str(self.directory)}
        environment |= {"KUBERNETES_SERVICE_HOST": "localhost", "KUBERNETES_SERVICE_PORT": str(self.api.server_port)}
        environment |= {"NODE_ADDRESS": f"localhost:{self.port}", "PATIENCE": "1", **variables}
        done = subprocess.run(["bash", "-c", script], env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=240)
        self.printed = done.stdout
        return f"status {done.returncode}: {done.stderr}" if done.returncode else ""

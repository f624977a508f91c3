"""A release of the chart in a namespace of its own, and clients that run beside it."""

import json
import secrets
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
CHART = HERE.parents[1] / "charts/martlet"
TIMEOUT = 400


class Failure(Exception):
    """A command failed, or a check does not hold."""


def run(*command: str, stdin: str = "") -> str:
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=3 * TIMEOUT)
    if done.returncode:
        raise Failure(f"{' '.join(command)}:\n{done.stdout}{done.stderr}")
    return done.stdout


def until(what: str, condition: Callable[[], object]) -> None:
    """Repeats a condition, which may fail meanwhile."""
    deadline, last = time.monotonic() + TIMEOUT, ""
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except Failure as failure:
            last = str(failure)
        time.sleep(1)
    raise Failure(f"timed out until {what}. {last}")


class Release:
    def __init__(self, context: str, image: str) -> None:
        self.name = f"martlet-{secrets.token_hex(3)}"
        """Also that of the namespace. It is unique, because a drain selects pods in all namespaces."""
        self.selector = f"app.kubernetes.io/instance={self.name},app.kubernetes.io/component=node"
        self.kubectl_command = ("kubectl", "--context", context, "--namespace", self.name)
        self.helm_command = ("helm", "--kube-context", context, "--namespace", self.name)
        repository, _, tag = image.rpartition(":")
        self.values: dict[str, Any] = {"image": {"repository": repository, "tag": tag}}

    def kubectl(self, *arguments: str, stdin: str = "") -> str:
        return run(*self.kubectl_command, *arguments, stdin=stdin)

    def helm(self, command: str, *arguments: str, stdin: str = "") -> str:
        return run(*self.helm_command, command, self.name, *arguments, f"--timeout={TIMEOUT}s", stdin=stdin)

    def get(self, *arguments: str) -> dict[str, Any]:
        return json.loads(self.kubectl("get", *arguments, "-o", "json"))

    def pod(self, node: int) -> str:
        return f"{self.name}-{node}"

    def pods(self) -> list[dict[str, Any]]:
        return self.get("pods", "-l", self.selector)["items"]

    def martlet(self, *arguments: str, stdin: str = "") -> str:
        return self.kubectl("exec", "-i", self.pod(0), "--", "martlet", *arguments, stdin=stdin)

    def nodes(self) -> list[dict[str, Any]]:
        """Fails unless the cluster is healthy."""
        return json.loads(self.martlet("cluster", "status", "--output", "json"))["nodes"]

    def apply(self, **changes: object) -> None:
        values = {**self.values, **changes}
        self.helm("upgrade", str(CHART), "--install", "--wait", "--values", "-", stdin=json.dumps(values))
        self.values = values

    def await_rollout(self) -> None:
        self.kubectl("rollout", "status", f"statefulset/{self.name}", f"--timeout={TIMEOUT}s")

    def start_client_pod(self, image: str) -> None:
        security = {
            "runAsNonRoot": True,
            "runAsUser": 10001,
            "allowPrivilegeEscalation": False,
            "capabilities": {"drop": ["ALL"]},
            "seccompProfile": {"type": "RuntimeDefault"},
        }
        container = {"name": "clients", "image": image, "imagePullPolicy": "IfNotPresent", "command": ["sleep", "7200"], "securityContext": security}
        # Without a request, a busy machine starves the clients, and the pauses would be their own.
        container["resources"] = {"requests": {"cpu": "500m"}}
        spec = {"containers": [container], "terminationGracePeriodSeconds": 1, "automountServiceAccountToken": False}
        self.kubectl("create", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "clients"}, "spec": spec}))
        self.kubectl("wait", "pod/clients", "--for=condition=Ready", f"--timeout={TIMEOUT}s")


class Clients:
    """Runs load.py in the client pod, on a new topic."""

    def __init__(self, release: Release, topic: str, config: dict[str, str]) -> None:
        release.martlet("topics", "create", topic, "--partitions", "6")
        command = [*release.kubectl_command, "exec", "-i", "clients", "--", "python3", "-c", (HERE / "load.py").read_text(), topic]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        print(json.dumps(config), file=self.process.stdin, flush=True)

    def report(self) -> dict[str, Any]:
        """Fails unless every record was acknowledged, and consumed exactly once."""
        print(file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        if not line:
            raise Failure("the clients have exited")
        report = json.loads(line)
        if report["missing"] or report["repeated"] or report["errors"]:
            raise Failure(line)
        return report

    def close(self) -> None:
        self.process.communicate(timeout=TIMEOUT)

"""A release of the chart in a namespace of its own, and clients that run beside it."""

import base64
import json
import re
import secrets
import shlex
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
CHART = ROOT / "charts/martlet"
TIMEOUT = 400


class Failure(Exception):
    """A command failed, or a check does not hold."""


def run(*command: str, stdin: str = "", with_errors: bool = False) -> str:
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=3 * TIMEOUT)
    if done.returncode:
        raise Failure(f"{' '.join(command)}:\n{done.stdout}{done.stderr}")
    return done.stdout + done.stderr if with_errors else done.stdout


def until(what: str, condition: Callable[[], object]) -> None:
    """Repeats a condition, which may fail meanwhile."""
    deadline, last = time.monotonic() + TIMEOUT, ""
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except Failure as failure:
            last = str(failure)
        time.sleep(2)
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
        self.client_machine = ""
        """Where the clients run. Empty for any machine."""
        self.former_pods: set[str] = set()
        """The ids of the pods before the last interrupted upgrade."""

    def kubectl(self, *arguments: str, stdin: str = "") -> str:
        return run(*self.kubectl_command, *arguments, stdin=stdin)

    def helm(self, command: str, *arguments: str, stdin: str = "") -> str:
        return run(*self.helm_command, command, self.name, f"--timeout={TIMEOUT}s", *arguments, stdin=stdin, with_errors=True)

    def shell(self, commands: str) -> str:
        """Runs commands as an operator would, in the clone, with this release's context and namespace."""
        functions = [f'{command[0]}() {{ command {shlex.join(command)} "$@"; }}' for command in (self.kubectl_command, self.helm_command)]
        return run("bash", "-ec", "\n".join([*functions, 'cd "$0"', commands]), str(ROOT))

    def get(self, *arguments: str) -> dict[str, Any]:
        return json.loads(self.kubectl("get", *arguments, "-o", "json"))

    def pod(self, node: int) -> str:
        return f"{self.name}-{node}"

    def pods(self) -> list[dict[str, Any]]:
        return self.get("pods", "-l", self.selector)["items"]

    def services(self) -> set[str]:
        """Their names, without that of the release."""
        return {service["metadata"]["name"].removeprefix(self.name) for service in self.get("services")["items"]}

    def martlet(self, *arguments: str, stdin: str = "") -> str:
        return self.kubectl("exec", "-i", self.pod(0), "--", "martlet", *arguments, stdin=stdin)

    def nodes(self) -> list[dict[str, Any]]:
        """Fails unless the cluster is healthy."""
        return json.loads(self.martlet("cluster", "status", "--output", "json"))["nodes"]

    def secret(self, name: str) -> dict[str, str]:
        return {key: base64.b64decode(value).decode() for key, value in self.get("secret", name)["data"].items()}

    def put_secret(self, name: str, keys: dict[str, str]) -> None:
        self.kubectl("apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": keys}))

    def machines(self) -> list[str]:
        return [machine["metadata"]["name"] for machine in self.get("nodes")["items"] if not machine["spec"].get("taints")]

    @staticmethod
    def confined_to(machines: list[str]) -> dict[str, object]:
        """A podTemplate."""
        terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [name]}]} for name in machines]
        return {"spec": {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}}}

    def is_unschedulable(self, node: int) -> bool:
        return any(condition.get("reason") == "Unschedulable" for condition in self.get("pod", self.pod(node))["status"].get("conditions", []))

    def is_running_update(self, node: int) -> bool:
        """Whether the interrupted attempt has started this node."""
        pod = self.get("pod", self.pod(node))
        return pod["metadata"]["uid"] not in self.former_pods and pod["status"]["phase"] == "Running"

    def apply(self, **changes: object) -> str:
        values = {**self.values, **changes}
        printed = self.helm("upgrade", str(CHART), "--install", "--wait", "--history-max=0", "--values", "-", stdin=json.dumps(values))
        self.values = values
        return printed

    def interrupt(self, condition: Callable[[], object], *, kill: bool = False, **changes: object) -> None:
        """Begins an upgrade, and cancels or kills Helm as soon as the condition holds."""
        self.former_pods = {pod["metadata"]["uid"] for pod in self.pods()}
        before = self.revision()
        with tempfile.NamedTemporaryFile("w") as values:
            print(json.dumps({**self.values, **changes}), file=values, flush=True)
            command = [*self.helm_command, "upgrade", self.name, str(CHART), "--wait", "--history-max=0", "--values", values.name]
            helm = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            try:
                until("the upgrade has come far enough", lambda: helm.poll() is not None or condition())
            finally:
                helm.send_signal(signal.SIGKILL if kill else signal.SIGTERM)
                printed, _ = helm.communicate(timeout=TIMEOUT)
        if self.revision() != before or not condition():
            raise Failure(f"the upgrade was not interrupted halfway: {printed}")

    def history(self) -> list[dict[str, Any]]:
        return json.loads(run(*self.helm_command, "history", self.name, "--output", "json"))

    def revision(self) -> int:
        """The last one that succeeded."""
        return max(entry["revision"] for entry in self.history() if entry["status"] == "deployed")

    def roll_back(self, revision: int) -> None:
        """After a refusal, it runs the printed command that unblocks the release."""
        try:
            self.helm("rollback", str(revision), "--wait", "--history-max=0")
        except Failure as failure:
            if remedy := re.search(r"kubectl -n \S+ delete secret -l \S+pending-rollback", str(failure)):
                self.shell(remedy[0])
            raise
        self.values = json.loads(run(*self.helm_command, "get", "values", self.name, "--output", "json"))

    def roll_back_to_less_protection(self, revision: int) -> None:
        """Requires a refusal, and consents with the printed command."""
        try:
            self.roll_back(revision)
        except Failure as failure:
            if not (consent := re.search(r"kubectl -n \S+ annotate --overwrite statefulset \S+ martlet/allow-security-downgrade=\d+", str(failure))):
                raise
            self.shell(consent[0])
        else:
            raise Failure("the rollback has removed protection without consent")
        self.roll_back(revision)

    def evict(self, node: int) -> str:
        name = self.pod(node)
        eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})
        return self.kubectl("create", "--raw", f"/api/v1/namespaces/{self.name}/pods/{name}/eviction", "-f", "-", stdin=eviction)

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
        spec = {"containers": [container], "nodeName": self.client_machine, "terminationGracePeriodSeconds": 1, "automountServiceAccountToken": False}
        self.kubectl("create", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "clients"}, "spec": spec}))
        self.kubectl("wait", "pod/clients", "--for=condition=Ready", f"--timeout={TIMEOUT}s")


class Clients:
    """Runs load.py in the client pod, on a new topic."""

    def __init__(self, release: Release, topic: str, rate: int, config: dict[str, str]) -> None:
        release.martlet("topics", "create", topic, "--partitions", "6")
        command = [*release.kubectl_command, "exec", "-i", "clients", "--", "python3", "-c", (HERE / "load.py").read_text(), topic, str(rate)]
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
        # kubectl can fail to pass on the end of an input that has been idle.
        self.process.communicate("stop\n", timeout=TIMEOUT)

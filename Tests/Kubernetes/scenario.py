"""What all scenarios share: a release, a checking load, and the count of checks."""

import contextlib
import dataclasses
import json
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from release import ROOT, TIMEOUT, Clients, Failure, Release, run, until


def require(condition: object, detail: object) -> None:
    if not condition:
        raise Failure(str(detail))


@contextlib.contextmanager
def refused(reason: str) -> Iterator[None]:
    try:
        yield
    except Failure as failure:
        require(reason in str(failure).partition("\n")[2], failure)
    else:
        raise Failure(f"expected a refusal with `{reason}`")


@dataclasses.dataclass
class Options:
    context: str
    image: str
    client_image: str
    rate: int
    pause_max: float
    machine: list[str] | None
    only: list[str] | None
    keep: bool


@dataclasses.dataclass
class Tally:
    passed: int = 0
    failed: int = 0
    longest_pause: float = 0
    """During planned work, in seconds."""


class Scenario:
    """Each step continues from the previous one, and its docstring is the name of its check."""

    def __init__(self, release: Release, options: Options, tally: Tally, scratch: Path) -> None:
        self.release = release
        self.options = options
        self.tally = tally
        self.scratch = scratch
        self.config = {"bootstrap.servers": f"{release.name}:9092", "security.protocol": "SSL"}
        self.loads = 0

    def run(self) -> None:
        raise NotImplementedError

    def start(self, **values: object) -> None:
        """Installs the chart with shorter waits, fewer shards and smaller requests than by default."""
        patience = {"spec": {"containers": [{"name": "martlet", "env": [{"name": "PATIENCE", "value": "25"}]}]}}
        config = {"leader-return-delay-ms": 4000, "limits.groups.shards": 3}
        resources = {"requests": {"cpu": "300m"}}
        self.release.apply(**{"config": config, "resources": resources, "jobResources": resources, "jobTemplate": patience, **values})
        self.release.start_client_pod(self.options.client_image)
        self.trust_generated()

    def trust_generated(self) -> None:
        self.config["ssl.ca.pem"] = self.release.get("configmap", f"{self.release.name}-ca")["data"]["ca.crt"]

    def declare_user(self, name: str, password: str) -> dict[str, object]:
        """An element of auth.users that may run the load."""
        self.release.put_secret(name, {"password": password})
        acls = [{"topic": "app-", "prefixed": True, "allow": ["read", "write"]}, {"group": "*", "allow": ["read"]}]
        return {"name": name, "passwordSecret": {"name": name, "key": "password"}, "acls": acls}

    @staticmethod
    def login(user: str, password: str) -> dict[str, str]:
        return {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": user, "sasl.password": password}

    def accepts(self, user: str, password: str) -> bool:
        try:
            self.release.martlet("topics", "list", "--user", user, "--password-file", "/dev/stdin", stdin=f"{password}\n")
        except Failure as failure:
            require("SASL_AUTHENTICATION_FAILED" in str(failure), failure)
            return False
        return True

    def issue(self, authority: str, *hosts: str) -> dict[str, str]:
        """A Secret's keys, with a new certificate from the CA of that name."""
        directory = self.scratch / authority
        run(str(ROOT / "scripts/certs"), str(directory), "node", "node-0", *hosts)
        files = {"tls.crt": "node-0.pem", "tls.key": "node-0.key", "ca.crt": "ca.pem"}
        return {key: (directory / name).read_text() for key, name in files.items()}

    @contextlib.contextmanager
    def load(self, config: dict[str, str] | None = None) -> Iterator[Clients]:
        self.loads += 1
        with contextlib.closing(Clients(self.release, f"app-{self.loads}", self.options.rate, self.config | (config or {}))) as clients:
            clients.report()
            yield clients

    def round_trip(self, config: dict[str, str]) -> None:
        with self.load(config):
            pass

    def check(self, step: Callable[[], None], clients: Clients | None = None, *, is_planned: bool = True) -> None:
        began = time.monotonic()
        step()
        until("the cluster is healthy, and every node leads", lambda: all(node["leads"] for node in self.release.nodes()))
        pause = 0
        figures = ""
        if clients:
            report = clients.report()
            pause = max(report["seconds_to_acknowledge"], report["seconds_to_commit"])
            figures = "; {records} records, acknowledged within {seconds_to_acknowledge} s, committed within {seconds_to_commit} s".format(**report)
        if is_planned:
            self.tally.longest_pause = max(self.tally.longest_pause, pause)
        is_fast = pause < (self.options.pause_max if is_planned else TIMEOUT)
        self.tally.passed += is_fast
        self.tally.failed += not is_fast
        print(f"{'ok' if is_fast else 'TOO SLOW'}: {step.__doc__} ({time.monotonic() - began:.0f} s{figures})", flush=True)

    def pod_ids(self) -> set[str]:
        return {pod["metadata"]["uid"] for pod in self.release.pods()}

    def describe(self, topic: str) -> dict:
        return json.loads(self.release.martlet("topics", "describe", topic, "--output", "json"))

    @contextlib.contextmanager
    def refusal(self, reason: str) -> Iterator[None]:
        """Helm prints the hook's reason, and neither a pod, a node nor the ledger changes."""
        release = self.release

        def state() -> object:
            ledger = release.kubectl("get", "secret", f"{release.name}-ledger", "--ignore-not-found", "-o", "jsonpath={.metadata.resourceVersion}")
            return self.pod_ids(), ledger, release.get("configmap", release.name), [(node["id"], node["state"]) for node in release.nodes()]

        until("the cluster is healthy", release.nodes)
        before = state()
        with refused(reason):
            yield
        require(before == state(), "the refused step has changed something")

    def replace_pod_first(self, hook: str, attempt: Callable[[], object]) -> None:
        """The attempt is refused because a pod is down. Follows the commands in the refusal."""
        before = self.pod_ids()
        with refused("would cause an outage"):
            attempt()
        require(before == self.pod_ids(), "a pod was replaced")
        for line in self.release.kubectl("logs", f"job/{self.release.name}-{hook}").splitlines():
            if line.startswith("  kubectl"):
                self.release.shell(line)
            elif line.startswith("  (repeat"):
                attempt()
        self.release.await_rollout()

"""Makes each recurring job fail that needs a real machine, and reads the verdict and the metric. FailingJobTests.swift has the others."""

import dataclasses
import pathlib
import re
from collections.abc import Callable, Iterator

import pytest

from harness.admin import Metrics, ask
from harness.cluster import Cluster
from harness.health import problems, run
from harness.node import ROOT, Node
from harness.provider import AUDIENCE, ISSUER, Provider
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=70)

NewNode = Callable[..., Node]


@dataclasses.dataclass
class Fault:
    node: Node
    code: str
    subject: str
    error: str
    remedy: Callable[[], object]


def jobs_left_by_the_simulator() -> list[str]:
    swift = (ROOT / "Tests/Simulation/SimulatorTests/Regressions/FailingJobTests.swift").read_text()
    [cases] = re.findall(r"case (.*): return nil", swift)
    return [re.sub("[A-Z]", lambda capital: f"_{capital[0].lower()}", case) for case in re.findall(r"\w+", cases)]


def oauth(provider: Provider) -> dict[str, object]:
    return {
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "sasl.oauthbearer.jwks.endpoint.url": provider.address,
        "sasl.oauthbearer.jwks.endpoint.refresh.ms": 500,
        "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": 200,
        "sasl.oauthbearer.expected.audience": AUDIENCE,
        "sasl.oauthbearer.expected.issuer": ISSUER,
    }


@pytest.fixture
def provider() -> Iterator[Provider]:
    provider = Provider()
    yield provider
    provider.stop()


def fail_audit_log(new_node: NewNode, directory: pathlib.Path, provider: Provider) -> Fault:
    (directory / "logs").mkdir()
    node = new_node({"audit.file": directory / "logs/audit.log"})
    (directory / "logs").rename(directory / "rotated")
    node.martlet("topics", "create", "lost")

    def remedy() -> None:
        (directory / "logs").mkdir()
        node.martlet("topics", "create", "next")

    return Fault(node, "audit_incomplete", "the audit log", "No such file", remedy)


def fail_file_reload(new_node: NewNode, directory: pathlib.Path, provider: Provider) -> Fault:
    keys = directory / "keys.json"
    keys.write_text(provider.public)
    node = new_node(oauth(provider) | {"sasl.oauthbearer.jwks.endpoint.url": keys.as_uri()})
    keys.write_text("")
    return Fault(node, "reload_failed", str(keys), "keeping the current keys", lambda: keys.write_text(provider.public))


def fail_mirror(new_node: NewNode, directory: pathlib.Path, provider: Provider) -> Fault:
    source, node = new_node(), new_node({"limits.links.stall-max-ms": 2000})
    source.martlet("topics", "create", "orders")
    node.martlet("mirror", "create", "east", "--from", source.address, "--topics", "orders")
    source.stop()
    return Fault(node, "mirror_source_down", "the source of mirror east", source.address, source.start)


def fail_token_keys(new_node: NewNode, directory: pathlib.Path, provider: Provider) -> Fault:
    node = new_node(oauth(provider))
    provider.reports_healthy = False
    return Fault(node, "token_keys_stale", provider.address, "status 503", lambda: setattr(provider, "reports_healthy", True))


FAULTS = {"audit_log": fail_audit_log, "file_reload": fail_file_reload, "mirror": fail_mirror, "token_keys": fail_token_keys}


def overdue(node: Node, job: str) -> list[dict[str, str]]:
    return [labels for labels, _ in Metrics(node).samples.get("martlet_job_overdue_seconds", []) if labels["name"] == job]


@pytest.mark.parametrize("job", jobs_left_by_the_simulator())
def test_a_job_that_keeps_failing_is_in_the_verdict_and_the_metric(new_node: NewNode, tmp_path: pathlib.Path, provider: Provider, job: str) -> None:
    fault = FAULTS[job](new_node, tmp_path, provider)
    series = until("the job is overdue", lambda: [found for found in overdue(fault.node, job) if fault.subject in found["subject"]], 90, pause=0.5)
    assert fault.error in series[0]["error"]
    assert (fault.code, 1) in problems(fault.node)
    assert fault.node.says(f"the job {job} is overdue")
    fault.remedy()
    until("the job succeeds", lambda: not overdue(fault.node, job), 90, pause=0.5)


def logs_in(node: Node, provider: Provider) -> None:
    token = provider.token("alice")
    node.martlet("topics", "list", "--mechanism", "OAUTHBEARER", bootstrap=f"127.0.0.1:{node.login_port}", MARTLET_PASSWORD=token)


def test_a_node_that_restarts_while_the_provider_is_down_keeps_its_keys(new_node: NewNode, provider: Provider) -> None:
    node = new_node(oauth(provider))
    until("the keys are saved", (node.directory / "data/token-keys-0").exists)
    provider.reports_healthy = False
    node.kill()
    node.start()
    logs_in(node, provider)
    until("the node is ready", lambda: ask(node, "/ready")[0] == 200)


@pytest.mark.parametrize("flaw", ["too old", "damaged"])
def test_a_node_without_token_keys_stops_a_rolling_restart(new_cluster: Callable[..., Cluster], provider: Provider, flaw: str) -> None:
    """Its saved keys have a flaw. Its other listeners keep working."""
    cluster = new_cluster(config=oauth(provider))
    first, second, _ = cluster.nodes
    saved = first.directory / "data/token-keys-0"
    until("the keys are saved", saved.exists)
    first.stop()
    address, saved_at, keys = saved.read_text().split("\n", 2)
    saved.write_text(f"{address}\n{int(saved_at) - 2 * 86_400_000}\n{keys}" if flaw == "too old" else f"{address}\n{saved_at}\n{keys[:-9]}")
    provider.reports_healthy = False
    first.start()
    until("the verdict names the node", lambda: ("token_keys_missing", 1) in problems(second), pause=0.3)
    for page in ("/ready", "/ready?in-sync"):
        status, text = ask(first, page)
        assert status == 503 and "returned status 503" in text
    assert run(second, "cluster", "status", "--may-stop", "2").returncode != 0
    first.martlet("topics", "create", "served")

    provider.reports_healthy = True
    until("the node is ready", lambda: ask(first, "/ready")[0] == 200 and not problems(second), pause=0.3)
    logs_in(first, provider)

"""Tests the Helm chart on a real Kubernetes, under librdkafka clients. It takes about ten minutes, and needs kubectl and helm.

The cluster needs three machines in three zones, and a default storage class. The test works in a new namespace, which it deletes. It cordons each machine
briefly, and evicts only its own pods. Run it with the DNS cache times that matter to you. The last line is the count of checks.
"""

import argparse
import contextlib
import json
import secrets
import sys
import time
from collections.abc import Callable, Iterator

from release import HERE, TIMEOUT, Clients, Failure, Release, until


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


class Proof:
    """Each step continues from the previous one, and its docstring is the name of its check."""

    def __init__(self, release: Release, client_image: str, pause_max: float) -> None:
        self.release, self.client_image, self.pause_max = release, client_image, pause_max
        self.config = {"bootstrap.servers": f"{release.name}:9092", "security.protocol": "SSL"}
        self.passed = self.failed = 0

    def run(self) -> None:
        for step in (self.install, self.secure, self.register_schema, self.refuse_setting, self.ignore_application):
            self.check(step)
        with contextlib.closing(Clients(self.release, "app-load", self.config)) as clients:
            clients.report()
            for step in (self.restart, self.upgrade, self.drain, self.lose_volume, self.grow, self.refuse_to_shrink, self.shrink, self.roll_back):
                self.check(step, clients, self.pause_max)
            self.check(self.kill_coordinator, clients)
        for step in (self.shrink_by_two, self.revoke, self.start_cold):
            self.check(step)

    def check(self, step: Callable[[], None], clients: Clients | None = None, pause_max: float = TIMEOUT) -> None:
        began = time.monotonic()
        step()
        until("the cluster is healthy, and every node leads", lambda: all(node["leads"] for node in self.release.nodes()))
        pause, figures = 0, ""
        if clients:
            report = clients.report()
            pause = max(report["seconds_to_acknowledge"], report["seconds_to_commit"])
            figures = "; {records} records, acknowledged within {seconds_to_acknowledge} s, committed within {seconds_to_commit} s".format(**report)
        self.passed += pause < pause_max
        self.failed += pause >= pause_max
        print(f"{'ok' if pause < pause_max else 'TOO SLOW'}: {step.__doc__} ({time.monotonic() - began:.0f} s{figures})", flush=True)

    def round_trip(self, topic: str, address: str) -> None:
        with contextlib.closing(Clients(self.release, topic, {**self.config, "bootstrap.servers": address})) as clients:
            clients.report()

    def pod_ids(self) -> set[str]:
        return {pod["metadata"]["uid"] for pod in self.release.pods()}

    def require_refusal(self, reason: str, **changes: object) -> None:
        """The hook refuses the upgrade, and neither a pod nor a node changes."""
        release = self.release

        def state() -> object:
            return self.pod_ids(), release.get("configmap", release.name), [(node["id"], node["state"]) for node in release.nodes()]

        until("the cluster is healthy", release.nodes)
        before = state()
        with refused("pre-upgrade"):
            release.apply(**changes)
        log = release.kubectl("logs", f"job/{release.name}-prepare")
        require(reason in log and before == state(), log)

    def install(self) -> None:
        """The defaults give three restricted pods with the racks of three zones, and TLS through every node"""
        release = self.release
        release.kubectl("label", "namespace", release.name, "pod-security.kubernetes.io/enforce=restricted")
        release.apply()
        release.helm("test", "--logs")
        zones = [release.get("node", pod["spec"]["nodeName"])["metadata"]["labels"].get("topology.kubernetes.io/zone") for pod in release.pods()]
        racks = [node.get("rack") for node in release.nodes()]
        require(racks == zones and len(set(zones)) == 3, f"racks {racks}, zones {zones}")
        release.start_client_pod(self.client_image)
        self.config["ssl.ca.pem"] = release.get("configmap", f"{release.name}-ca")["data"]["ca.crt"]
        for node in range(3):
            self.round_trip(f"through-{node}", f"{release.pod(node)}.{release.name}.svc:9092")

    def secure(self) -> None:
        """An upgrade adds users, ACLs and one external Service"""
        release, password = self.release, secrets.token_hex(16)
        release.kubectl("create", "secret", "generic", "app", "--from-file=password=/dev/stdin", stdin=password)
        acls = [{"topic": "app-", "prefixed": True, "allow": ["read", "write"]}, {"group": "*", "allow": ["read"]}]
        acls.append({"subject": "app-", "prefixed": True, "allow": ["read", "write"]})
        users = [{"name": name, "passwordSecret": {"name": "app", "key": "password"}, "acls": acls} for name in ("app", "former")]
        host = f"{release.name}-ext-bootstrap"
        release.apply(auth={"enabled": True, "users": users}, external={"mode": "single", "type": "ClusterIP", "host": host})
        self.config |= {"security.protocol": "SASL_SSL", "sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "app", "sasl.password": password}
        self.round_trip("app-single", f"{host}:9096")
        with refused("TOPIC_AUTHORIZATION_FAILED"):
            release.kubectl("exec", release.pod(0), "--", "env", f"MARTLET_PASSWORD={password}", "martlet", "consume", "through-0", "--user", "app")

    def register_schema(self) -> None:
        """The Service has the schema registry, with the clients' TLS, users and ACLs"""
        release = self.release
        command = ["exec", "-i", "clients", "--", "python3", "-c", (HERE / "register.py").read_text()]
        subjects = f"https://{release.name}.{release.name}.svc:8081/subjects"
        release.kubectl(*command, f"{subjects}/app-value/versions", stdin=json.dumps(self.config))
        require("app-value" in release.martlet("schemas", "list"), "the subject is not listed")
        with refused("HTTP Error 403"):
            release.kubectl(*command, f"{subjects}/other-value/versions", stdin=json.dumps(self.config))

    def refuse_setting(self) -> None:
        """A misspelt setting is refused before any pod is replaced"""
        self.require_refusal("num.partitons is not a known setting", config={"num.partitons": 6})

    def ignore_application(self) -> None:
        """The hook that checks the cluster's health lets an upgrade pass while a queue has lost its dead-letter topic"""
        release = self.release
        release.martlet("topics", "create", "mail", "--partitions", "1")
        release.martlet("groups", "configure", "mailers", "--dead-letter-topic", "dlq.mail", "--config", "share.auto.offset.reset=earliest")
        release.martlet("topics", "delete", "dlq.mail")
        release.martlet("produce", "mail", stdin="job\n")
        release.martlet("consume", "mail", "--share-group", "mailers", "--acknowledge", "reject")
        until("the problem is reported", lambda: "dead_letters_stalled" in release.martlet("cluster", "status"))
        release.apply()
        events = release.get("events", "--field-selector", f"involvedObject.name={release.name}-check-health,reason=Completed")
        require(events["items"], "the hook did not run")
        release.martlet("topics", "create", "dlq.mail")

    def restart(self) -> None:
        """kubectl rollout restart"""
        before = self.pod_ids()
        self.release.kubectl("rollout", "restart", f"statefulset/{self.release.name}")
        # For kill_coordinator: the first process of a container cannot be killed from inside it.
        self.release.kubectl("patch", "statefulset", self.release.name, "-p", '{"spec": {"template": {"spec": {"shareProcessNamespace": true}}}}')
        self.release.await_rollout()
        require(not before & self.pod_ids(), "a pod was not replaced")

    def upgrade(self) -> None:
        """helm upgrade, to an external Service for each node"""
        release, before = self.release, self.pod_ids()
        # The fourth node will share a machine.
        release.apply(external={"mode": "perNode", "type": "ClusterIP", "host": f"{release.name}-ext-{{id}}"}, spread={"machines": "preferred"})
        require(not before & self.pod_ids(), "a pod was not replaced")
        self.round_trip("app-per-node", f"{release.name}-ext-bootstrap:9096")

    def drain(self) -> None:
        """The machines are drained as fast as the disruption budget allows"""
        release = self.release
        for machine in [pod["spec"]["nodeName"] for pod in release.pods()]:
            try:
                release.kubectl("drain", machine, "--pod-selector", release.selector, "--delete-emptydir-data", f"--timeout={TIMEOUT}s")
            finally:
                release.kubectl("uncordon", machine)
        release.await_rollout()

    def evict(self, node: int) -> str:
        name = self.release.pod(node)
        eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})
        return self.release.kubectl("create", "--raw", f"/api/v1/namespaces/{self.release.name}/pods/{name}/eviction", "-f", "-", stdin=eviction)

    def lose_volume(self) -> None:
        """A lost volume heals by itself, and evictions and upgrades wait for that"""
        release, claim = self.release, f"pvc/data-{self.release.pod(1)}"
        before = release.get(claim)["metadata"]["uid"]
        release.kubectl("delete", claim, "--wait=false")
        release.kubectl("delete", "pod", release.pod(1))
        with refused("disruption budget"):
            self.evict(2)
        with refused("would cause an outage"):
            release.apply()
        evicted = release.get("pod", release.pod(2))["metadata"]["uid"]
        until("the next pod may be evicted", lambda: self.evict(2))
        until("that pod is gone", lambda: evicted not in self.pod_ids())
        release.await_rollout()
        require(release.get(claim)["metadata"]["uid"] != before, "the volume was not replaced")

    def require_fourth_node(self) -> None:
        until("the cluster is healthy", self.release.nodes)
        replicas = [node["replicas"] for node in self.release.nodes()]
        # It shares a rack, and therefore a third of the replicas, with another node.
        require(len(replicas) == 4 and replicas[3] >= sum(replicas) // 6, f"replicas by node: {replicas}")

    def grow(self) -> None:
        """Raising replicas gives the new node its share, and restarts no other"""
        before = self.pod_ids()
        self.release.apply(replicas=4)
        self.require_fourth_node()
        require(before < self.pod_ids(), "a pod was replaced")

    def refuse_to_shrink(self) -> None:
        """Lowering replicas is refused while a topic needs the node"""
        self.release.martlet("topics", "create", "wide", "--replication-factor", "4")
        self.require_refusal("wide (4)", replicas=3)
        self.release.martlet("topics", "delete", "wide")

    def shrink(self) -> None:
        """Lowering replicas decommissions the node"""
        self.release.apply(replicas=3)
        until("three nodes remain", lambda: len(self.release.nodes()) == len(self.release.pods()) == 3)

    def roll_back(self) -> None:
        """helm rollback brings the decommissioned node back"""
        self.release.helm("rollback", "6", "--wait")  # The revision of grow.
        self.release.values["replicas"] = 4
        self.require_fourth_node()

    def kill_coordinator(self) -> None:
        """The group's coordinator is killed"""
        release = self.release
        pod = release.pod(json.loads(release.martlet("groups", "describe", "app-load", "--output", "json"))["coordinator"])
        # The shell may die with its container. The next line checks the result.
        with contextlib.suppress(Failure):
            release.kubectl("exec", pod, "--", "sh", "-c", "kill -KILL $(pidof martlet)")
        until("the container restarts", lambda: release.get("pod", pod)["status"]["containerStatuses"][0]["restartCount"])
        release.await_rollout()

    def shrink_by_two(self) -> None:
        """Lowering replicas by two decommissions both nodes or neither"""
        self.release.apply(replicas=5)
        self.refuse_to_shrink()
        with refused("storage must remain"):
            self.release.apply(replicas=3, storage={"size": "30Gi"})
        self.shrink()

    def revoke(self) -> None:
        """A user that is removed from the values is deleted with its ACLs"""
        auth = self.release.values["auth"]
        self.release.apply(auth={**auth, "users": auth["users"][:1]})
        for kind in ("users", "acls"):
            listed = self.release.martlet(kind, "list")
            require("app" in listed and "former" not in listed, listed)

    def start_cold(self) -> None:
        """A new installation with a given certificate starts from the old volumes"""
        release = self.release
        records = sorted(release.martlet("consume", "app-load").split())
        secret = {**release.get("secret", f"{release.name}-tls"), "metadata": {"name": "given"}}
        release.kubectl("create", "-f", "-", stdin=json.dumps(secret))
        release.helm("uninstall")
        until("all pods are gone", lambda: not release.pods())
        release.apply(tls={"source": "secret", "existingSecret": "given"})
        release.helm("test", "--logs")
        require(records and sorted(release.martlet("consume", "app-load").split()) == records, "the records have changed")


def main() -> int:
    parser = argparse.ArgumentParser(prog="scripts/test-kubernetes", description=__doc__)
    parser.add_argument("--context", required=True, help="the kubectl context of a test cluster")
    parser.add_argument("--image", required=True, metavar="REPOSITORY:TAG", help="Martlet's image")
    parser.add_argument("--client-image", required=True, help="an image with Python 3.10 or later and `pip install confluent-kafka`")
    parser.add_argument("--pause-max", type=float, default=2, metavar="SECONDS", help="the longest that planned work may delay a record (default: 2)")
    parser.add_argument("--keep", action="store_true", help="keep the release and its namespace")
    options = parser.parse_args()
    if ":" not in options.image.rpartition("/")[2]:
        parser.error("--image needs a tag")
    release = Release(options.context, options.image)
    proof = Proof(release, options.client_image, options.pause_max)
    print(release.kubectl("create", "namespace", release.name), end="", flush=True)
    try:
        proof.run()
    except Failure as failure:
        proof.failed += 1
        print(f"FAILED, and the remaining checks did not run: {failure}\n{release.kubectl('get', 'pods', '-o', 'wide')}")
    finally:
        if not options.keep:
            release.helm("uninstall", "--ignore-not-found")
            release.kubectl("delete", "namespace", release.name)
    print(f"{proof.passed} passed, {proof.failed} failed")
    return 1 if proof.failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Failure, FileNotFoundError) as error:
        sys.exit(str(error))

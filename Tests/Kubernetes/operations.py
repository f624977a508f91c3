"""The life of one release with the default waits."""

import contextlib
import json
import secrets

from release import HERE, TIMEOUT, Clients, Failure, until
from scenario import Scenario, refused, require


class Operations(Scenario):
    """Restarts, drains, scaling and lost volumes"""

    def run(self) -> None:
        for step in (self.install, self.secure, self.register_schema, self.refuse_setting, self.ignore_application):
            self.check(step)
        with contextlib.closing(Clients(self.release, "app-load", self.options.rate, self.config)) as clients:
            clients.report()
            for step in (self.restart, self.upgrade, self.drain, self.lose_volume, self.grow, self.refuse_to_shrink, self.shrink, self.roll_back):
                self.check(step, clients)
            self.check(self.kill_coordinator, clients, is_planned=False)
        for step in (self.shrink_by_two, self.revoke, self.start_cold):
            self.check(step)

    def install(self) -> None:
        """The defaults give three restricted pods with the racks of three zones, and TLS through every node"""
        release = self.release
        release.apply()
        release.helm("test", "--logs")
        zones = [release.get("node", pod["spec"]["nodeName"])["metadata"]["labels"].get("topology.kubernetes.io/zone") for pod in release.pods()]
        racks = [node.get("rack") for node in release.nodes()]
        require(racks == zones and len(set(zones)) == 3, f"racks {racks}, zones {zones}")
        release.start_client_pod(self.options.client_image)
        self.trust_generated()
        for node in range(3):
            self.round_trip({"bootstrap.servers": f"{release.pod(node)}.{release.name}.svc:9092"})

    def secure(self) -> None:
        """An upgrade adds users, ACLs and one external Service"""
        release, password = self.release, secrets.token_hex(16)
        release.kubectl("create", "secret", "generic", "app", "--from-file=password=/dev/stdin", stdin=password)
        acls = [{"topic": "app-", "prefixed": True, "allow": ["read", "write"]}, {"group": "*", "allow": ["read"]}]
        acls.append({"subject": "app-", "prefixed": True, "allow": ["read", "write"]})
        users = [{"name": name, "passwordSecret": {"name": "app", "key": "password"}, "acls": acls} for name in ("app", "former")]
        host = f"{release.name}-ext-bootstrap"
        release.apply(auth={"enabled": True, "users": users}, external={"mode": "single", "type": "ClusterIP", "host": host})
        self.config |= self.login("app", password)
        self.round_trip({"bootstrap.servers": f"{host}:9096"})
        release.martlet("topics", "create", "private")
        with refused("TOPIC_AUTHORIZATION_FAILED"):
            release.kubectl("exec", release.pod(0), "--", "env", f"MARTLET_PASSWORD={password}", "martlet", "consume", "private", "--user", "app")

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
        with self.refusal("num.partitons is not a known setting"):
            self.release.apply(config={"num.partitons": 6})

    def ignore_application(self) -> None:
        """The hook that checks the cluster's health lets an upgrade pass while a queue has lost its dead-letter topic"""
        release = self.release
        release.martlet("topics", "create", "mail", "--partitions", "1")
        release.martlet("groups", "configure", "mailers", "--dead-letter-topic", "dlq.mail", "--config", "share.auto.offset.reset=earliest")
        release.martlet("topics", "delete", "dlq.mail")
        release.martlet("produce", "mail", stdin="job\n")
        release.martlet("consume", "mail", "--share-group", "mailers", "--acknowledge", "reject", "--follow", "--max", "1")
        until("the problem is reported", lambda: "dead_letters_stalled" in release.martlet("cluster", "status"))
        printed = release.apply(podAnnotations={"restart": "1"})
        require("the cluster's health allows a rolling restart" in printed, f"the hook did not check: {printed}")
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
        self.round_trip({"bootstrap.servers": f"{release.name}-ext-bootstrap:9096"})

    def drain(self) -> None:
        """The machines are drained as fast as the disruption budget allows"""
        release = self.release
        for machine in [pod["spec"]["nodeName"] for pod in release.pods()]:
            try:
                release.kubectl("drain", machine, "--pod-selector", release.selector, "--delete-emptydir-data", f"--timeout={TIMEOUT}s")
            finally:
                release.kubectl("uncordon", machine)
        release.await_rollout()

    def lose_volume(self) -> None:
        """A lost volume heals by itself, and evictions wait for that"""
        release, claim = self.release, f"pvc/data-{self.release.pod(1)}"
        before = release.get(claim)["metadata"]["uid"]
        release.kubectl("delete", claim, "--wait=false")
        release.kubectl("delete", "pod", release.pod(1))
        with refused("disruption budget"):
            release.evict(2)
        evicted = release.get("pod", release.pod(2))["metadata"]["uid"]
        until("the next pod may be evicted", lambda: release.evict(2))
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
        self.grown = self.release.revision()
        self.require_fourth_node()
        require(before < self.pod_ids(), "a pod was replaced")

    def refuse_to_shrink(self) -> None:
        """Lowering replicas is refused while a topic needs the node, and a rollback to the deployed revision works"""
        self.release.martlet("topics", "create", "wide", "--replication-factor", "4")
        with self.refusal("wide (4)"):
            self.release.apply(replicas=3)
        self.release.roll_back(self.release.revision())
        self.release.martlet("topics", "delete", "wide")

    def shrink(self) -> None:
        """Lowering replicas decommissions the node"""
        self.release.apply(replicas=3)
        until("three nodes remain", lambda: len(self.release.nodes()) == len(self.release.pods()) == 3)

    def roll_back(self) -> None:
        """helm rollback brings the decommissioned node back"""
        self.release.roll_back(self.grown)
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

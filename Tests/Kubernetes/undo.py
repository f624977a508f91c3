"""Changes values and undoes that: by upgrade and by rollback, after a finished and after an interrupted attempt."""

import json

from release import Clients, run, until
from scenario import Scenario, refused, require


class Undo(Scenario):
    """A subclass installs a release, and says what the changed and the original release look like."""

    changes: dict[str, object]

    def is_changed(self) -> list[bool]:
        """For each effect of the changes, whether the running release shows it."""
        raise NotImplementedError

    def has_begun(self) -> bool:
        """Whether it is time to interrupt the attempt."""
        return self.release.is_running_update(2)

    def obstacle(self) -> dict[str, object]:
        """Values with which the attempt never finishes. Here the last node runs the changes, but its pod does not become ready."""
        return {"podTemplate": {"spec": {"readinessGates": [{"conditionType": "example.com/never"}]}}}

    def undo_in_every_way(self, clients: Clients, *, is_planned: bool = True) -> None:
        self.original = self.release.values
        self.revision = self.release.revision()
        for step in (self.by_upgrade, self.by_rollback, self.stuck_by_upgrade, self.interrupted_by_rollback):
            self.check(step, clients, is_planned=is_planned)

    def expect(self, is_changed: bool) -> None:
        until("the cluster is healthy", self.release.nodes)
        effects = self.is_changed()
        require(set(effects) == {is_changed}, f"expected only {is_changed} in {effects}")

    def upgrade_back(self) -> None:
        self.release.values = self.original
        self.release.apply()

    def roll_back(self) -> None:
        self.release.roll_back(self.revision)

    def by_upgrade(self) -> None:
        """Changed, and undone by an upgrade"""
        self.release.apply(**self.changes)
        self.expect(True)
        self.upgrade_back()
        self.expect(False)

    def by_rollback(self) -> None:
        """Changed, and undone by a rollback"""
        self.release.apply(**self.changes)
        self.expect(True)
        self.roll_back()
        self.expect(False)

    def stuck_by_upgrade(self) -> None:
        """Stuck halfway, and undone by an upgrade"""
        self.release.interrupt(self.has_begun, **self.changes | self.obstacle())
        self.upgrade_back()
        self.expect(False)

    def interrupted_by_rollback(self) -> None:
        """Helm is killed halfway, and a rollback undoes the change"""
        self.release.interrupt(self.has_begun, kill=True, **self.changes)
        self.roll_back()
        self.expect(False)


class Pods(Undo):
    """All values that restart the pods without disconnecting clients"""

    def run(self) -> None:
        release = self.release
        self.start(auth={"enabled": True, "users": [self.declare_user("app", "app-password")]})
        self.config |= self.login("app", "app-password")
        self.outside = self.issue("public", *(f"{release.name}-ext-{name}" for name in ("bootstrap", 0, 1, 2)))
        release.put_secret("outside", self.outside)
        release.put_secret("inside", release.secret(f"{release.name}-tls"))
        release.put_secret("admin", {"password": "given password", "token": "given-token"})
        release.put_secret("keys", {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"})
        self.changes = {
            "admin": {"existingSecret": "admin"},
            "commonLabels": {"team": "streams"},
            "config": {**release.values["config"], "num.partitions": 7},
            "external": {"mode": "perNode", "type": "ClusterIP", "host": f"{release.name}-ext-{{id}}", "tlsSecret": "outside"},
            "extraEnv": [{"name": "EXTRA_VARIABLE", "value": "1"}],
            "extraVolumeMounts": [{"name": "extra", "mountPath": "/extra-mount"}],
            "extraVolumes": [{"name": "extra", "emptyDir": {}}],
            "image": {**release.values["image"], "pullPolicy": "Never", "pullSecrets": ["extra-registry"]},
            "nodeSelector": {"kubernetes.io/os": "linux"},
            "podAnnotations": {"extra-annotation": "1"},
            "podLabels": {"extra-label": "1"},
            "podSecurityContext": {"supplementalGroups": [4711]},
            "podTemplate": {"spec": {"shareProcessNamespace": True}},
            "priorityClassName": release.name,
            "rack": {"enabled": False},
            "resources": {"limits": {"memory": "3Gi"}},
            "schemaRegistry": False,
            "serviceAccountAnnotations": {"role": "archive"},
            "spread": {"machines": "preferred", "zones": "required"},
            "terminationGracePeriodSeconds": 45,
            # No topic uses it, so no store needs to listen there.
            "tieredStorage": {"url": "s3://records/test", "endpoint": "http://127.0.0.1:1", "existingSecret": "keys"},
            "tls": {"source": "secret", "existingSecret": "inside"},
            "tolerations": [{"key": "extra-taint", "operator": "Exists"}],
        }
        release.kubectl("create", "priorityclass", release.name, "--value=0")
        try:
            with self.load() as clients:
                self.undo_in_every_way(clients)
        finally:
            release.kubectl("delete", "priorityclass", release.name)

    def is_changed(self) -> list[bool]:
        release = self.release
        added = ['"streams"', "num.partitions: 7", "EXTRA_VARIABLE", "/extra-mount", '"Never"', "kubernetes.io/os", "extra-annotation", "extra-label"]
        added += ["[4711]", "shareProcessNamespace", '"3Gi"', 'Seconds": 45', "s3://records", '"inside"', '"outside"', "extra-taint", "extra-registry"]
        added += ["priorityClassName"]
        removed = ["schema-registry.listen", "minDomains", "ScheduleAnyway"]
        pods = [json.dumps([pod["metadata"], pod["spec"]]) for pod in release.pods()]
        effects = [text in pod for pod in pods for text in added] + [text not in pod for pod in pods for text in removed]
        effects += ["rack" not in node for node in release.nodes()]
        effects.append("role" in release.get("serviceaccount", release.name)["metadata"]["annotations"])
        effects.append(any(name.startswith("-ext-") for name in release.services()))
        effects.append(self.accepts("admin", "given password"))
        if all(effects):
            self.round_trip({"bootstrap.servers": f"{release.name}-ext-bootstrap:9096", "ssl.ca.pem": self.outside["ca.crt"]})
        return effects


class Authentication(Undo):
    """auth.enabled, which locks the anonymous load out until it is undone"""

    def run(self) -> None:
        self.start()
        # The nodes then create no first user.
        self.release.martlet("users", "set", "early", stdin="early-password\n")
        self.changes = {"auth": {"enabled": True, "users": [self.declare_user("app", "app-password")]}}
        with self.load({"message.timeout.ms": "0", "session.timeout.ms": "900000", "max.poll.interval.ms": "900000"}) as clients:
            self.undo_in_every_way(clients, is_planned=False)
            self.check(self.abandon_downgrade, clients, is_planned=False)
            self.check(self.roll_back_after_refusal, clients, is_planned=False)

    def is_changed(self) -> list[bool]:
        effects = ["SASL_SSL" in pod["metadata"]["annotations"]["martlet/settings"] for pod in self.release.pods()]
        require("downgrade" not in self.release.martlet("cluster", "configure"), "the cluster still accepts weaker nodes")
        if all(effects):
            self.round_trip(self.login("app", "app-password"))
        return effects

    def upgrade_back(self) -> None:
        with refused("set allowSecurityDowngrade=true"):
            super().upgrade_back()
        with refused("martlet/allow-security-downgrade"):
            self.release.roll_back(self.release.history()[-1]["revision"])
        self.release.apply(allowSecurityDowngrade=True)
        self.release.values = self.original

    def roll_back(self) -> None:
        self.release.roll_back_to_less_protection(self.revision)

    def abandon_downgrade(self) -> None:
        """Turning it off gets stuck, and a rollback secures the cluster again"""
        release = self.release
        release.apply(**self.changes)
        secured = release.revision()
        release.interrupt(self.has_begun, auth={"enabled": False}, allowSecurityDowngrade=True, **self.obstacle())
        release.roll_back(secured)
        self.expect(True)
        self.roll_back()

    def roll_back_after_refusal(self) -> None:
        """A reused consent does not count, and a rollback after that refusal leaves no external Service"""
        release = self.release
        release.apply(**self.changes, external={"mode": "single", "type": "ClusterIP", "host": "kafka"}, allowSecurityDowngrade=True)
        with self.refusal("set allowSecurityDowngrade=again"):
            release.apply(auth={}, external={})
        with self.refusal("martlet/allow-security-downgrade"):
            release.roll_back(release.history()[-1]["revision"])
        self.roll_back()
        self.expect(False)
        require("-ext-bootstrap" not in release.services() and "EXTERNAL://0.0.0.0" not in json.dumps(release.pods()), "external access remains")


class Declarations(Undo):
    """auth.users, topics and the names in the certificate"""

    def run(self) -> None:
        app = self.declare_user("app", "app-password")
        orders = {"name": "orders", "partitions": 2, "replicationFactor": 2, "config": {"retention.ms": 86_400_000_000}}
        self.start(auth={"enabled": True, "users": [app, self.declare_user("former", "former-password")]}, topics=[orders])
        self.config |= self.login("app", "app-password")
        self.release.martlet("users", "set", "manual", stdin="manual-password\n")
        self.users = [app, self.declare_user("added", "added-password")]
        altered = {"name": "orders", "partitions": 4, "replicationFactor": 3, "config": {"retention.ms": "7d", "compression.type": "zstd"}}
        self.changes = {"auth": {"enabled": True, "users": self.users}, "topics": [altered, {"name": "audit"}]}
        self.changes |= {"clusterDomain": "other.test", "tls": {"extraNames": ["kafka.test"]}}
        with self.load() as clients:
            self.undo_in_every_way(clients)
            self.check(self.refuse_topic, clients)

    def has_begun(self) -> bool:
        return "added" in self.release.martlet("users", "list")

    def obstacle(self) -> dict[str, object]:
        """The hook fails at the last user, whose password is empty."""
        return {"auth": {"enabled": True, "users": [*self.users, self.declare_user("late", "")]}}

    def is_changed(self) -> list[bool]:
        orders = self.describe("orders")
        require(len(orders["partitions"]) == 4 and self.describe("audit") and self.accepts("manual", "manual-password"), "something was deleted")
        acls = self.release.martlet("acls", "list")
        effects = [self.accepts("added", "added-password"), not self.accepts("former", "former-password"), "added" in acls, "former" not in acls]
        effects += [orders["configs"] == {"retention.ms": "604800000", "compression.type": "zstd"}, orders["configs"] != {"retention.ms": "86400000000"}]
        certificate = run("openssl", "x509", "-text", stdin=self.release.secret(f"{self.release.name}-tls")["tls.crt"])
        effects += ["other.test" in certificate, "kafka.test" in certificate]
        return effects + [len(partition["replicas"]) == 3 for partition in orders["partitions"]]

    def refuse_topic(self) -> None:
        """A misspelt topic setting is refused before any user changes"""
        with self.refusal("retention.mss"):
            self.release.apply(**self.changes | {"topics": [{"name": "orders", "config": {"retention.mss": 1}}]})


class Replicas(Undo):
    """replicas and rebalance"""

    def run(self) -> None:
        self.start(podTemplate=self.release.confined_to(self.release.machines()[:3]))
        self.changes = {"replicas": 4}
        with self.load() as clients:
            for step in (self.undo_pending, self.rescue_pending, self.abandon_removal):
                self.check(step, clients)
            self.release.apply(replicas=3)
            self.undo_in_every_way(clients)
            self.check(self.postpone_rebalance, clients)

    def has_begun(self) -> bool:
        return self.release.is_running_update(3)

    def is_changed(self) -> list[bool]:
        until("no pod is terminating", lambda: not any("deletionTimestamp" in pod["metadata"] for pod in self.release.pods()))
        nodes = self.release.nodes()
        return [len(self.release.pods()) == 4, "-3" in self.release.services(), len(nodes) == 4, any(node["replicas"] for node in nodes[3:])]

    def add_pending_pod(self) -> None:
        self.release.interrupt(lambda: self.release.is_unschedulable(3), replicas=4)

    def undo_pending(self) -> None:
        """A fourth pod stays Pending, and an upgrade or a rollback removes it"""
        before = self.pod_ids()
        revision = self.release.revision()
        for undo in (self.release.apply, lambda: self.release.roll_back(revision)):
            self.add_pending_pod()
            undo()
            self.expect(False)
        require(before == self.pod_ids(), "a pod was replaced")

    def rescue_pending(self) -> None:
        """spread.machines=preferred lets the Pending pod run"""
        self.add_pending_pod()
        self.release.apply(replicas=4, spread={"machines": "preferred"})
        self.expect(True)

    def abandon_removal(self) -> None:
        """Helm is killed while its hook decommissions a node, and a rollback brings the node back"""
        release = self.release
        revision = release.revision()
        release.interrupt(lambda: release.get("job", f"{release.name}-prepare"), kill=True, replicas=3)
        until("the node is decommissioned", lambda: len(release.nodes()) == 3)
        require(len(release.pods()) == 4, "Helm was killed too late")
        release.roll_back(revision)
        self.expect(True)

    def postpone_rebalance(self) -> None:
        """With rebalance=false a new node stays empty, until an upgrade sets it to true"""
        release = self.release
        release.apply(replicas=4, rebalance=False)
        until("the fourth node has joined", lambda: len(release.nodes()) == 4)
        require(release.nodes()[3]["replicas"] == 0, release.nodes())
        release.apply(rebalance=True)
        self.expect(True)
        release.roll_back(self.revision)
        self.expect(False)

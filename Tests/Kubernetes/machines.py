"""Machines that have no room, are lost, or throttle a node."""

import re

from installation import manual_block
from release import run, until
from scenario import Scenario, refused, require


class DownPod(Scenario):
    """A rollback while a pod is down"""

    def run(self) -> None:
        self.start(allowOutage=True)
        with self.load() as clients:
            self.check(self.roll_back, clients)

    def roll_back(self) -> None:
        """An upgrade strands the second pod. Going back is refused, even to a revision with allowOutage, and the remedy works"""
        release = self.release
        machines = [pod["spec"]["nodeName"] for pod in release.pods()]
        release.interrupt(lambda: release.is_unschedulable(1), podTemplate=release.confined_to([machines[0], machines[2]]))
        with refused("would cause an outage"):
            release.apply(allowOutage=False)
        self.replace_pod_first("rollback", lambda: release.roll_back(1))
        require(all("nodeAffinity" not in pod["spec"]["affinity"] for pod in release.pods()), "a pod was not rolled back")


class LostMachine(Scenario):
    """A lost machine"""

    def run(self) -> None:
        self.machine, self.stop, restart = self.options.machine
        self.others = [name for name in self.release.machines() if name != self.machine][:2]
        self.release.client_machine = self.others[0]
        self.start(podTemplate=self.release.confined_to([self.machine, *self.others]))
        try:
            with self.load() as clients:
                self.check(self.replace, clients, is_planned=False)
        finally:
            run("sh", "-c", restart)

    def replace(self) -> None:
        """The manual's commands bring the node back on one of the two other machines"""
        release = self.release
        node = [pod["spec"]["nodeName"] for pod in release.pods()].index(self.machine)
        run("sh", "-c", self.stop)
        release.kubectl("wait", f"node/{self.machine}", "--for=condition=Ready=Unknown", "--timeout=5m")
        release.shell(manual_block("sh", "--force").replace("martlet-1", release.pod(node)))
        until("the new pod finds no machine", lambda: release.is_unschedulable(node))
        if node == 2:
            release.apply(spread={"machines": "preferred"})
        else:
            self.replace_pod_first("prepare", lambda: release.apply(spread={"machines": "preferred"}))
        require({pod["spec"]["nodeName"] for pod in release.pods()} == set(self.others), "the pod has not moved")


class Throttling(Scenario):
    """A CPU limit of 500m"""

    def run(self) -> None:
        self.start(resources={"limits": {"cpu": "500m"}})
        # Recompression costs the nodes much more than the producer.
        self.release.martlet("topics", "create", "heavy", "--partitions", "6", "--config", "compression.type=gzip")
        with self.load() as clients:
            until("the preferred replicas lead", lambda: all(node["leads"] == node["preferred"] for node in self.release.nodes()))
            self.check(self.saturate, clients, is_planned=False)

    def counts(self, command: str, name: str) -> list[int]:
        """For each node, the sum of the values of that name in the command's output."""
        outputs = [self.release.kubectl("exec", self.release.pod(node), "--", "sh", "-c", command) for node in range(3)]
        return [sum(map(int, re.findall(rf"^{name}\S* (\d+)", output, re.MULTILINE))) for output in outputs]

    def throttled_periods(self) -> list[int]:
        return self.counts("cat /sys/fs/cgroup/cpu.stat || cat /sys/fs/cgroup/cpu/cpu.stat", "nr_throttled")

    def elections(self) -> list[int]:
        scrape = 'wget -qO- --header "Authorization: Bearer $(cat /etc/martlet/admin/token)" http://127.0.0.1:9095/metrics'
        return self.counts(scrape, "martlet_raft_elections_won_total")

    def saturate(self) -> None:
        """Every node is throttled in at least 200 periods of 100 ms, and there is no election"""
        elections = self.elections()
        before = self.throttled_periods()

        def is_throttled() -> bool:
            self.release.martlet("bench", "produce", "--topic", "heavy", "--partitions", "6", "--records", "300000", "--record-bytes", "1000")
            return all(now - earlier >= 200 for now, earlier in zip(self.throttled_periods(), before, strict=True))

        until("every node has reached its limit", is_throttled)
        require(any(elections) and self.elections() == elections, f"elections won by each node: {elections}, then {self.elections()}")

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
        """An upgrade strands the second pod. Going back is refused, despite an earlier allowOutage, and the remedy works"""
        release = self.release
        machines = [pod["spec"]["nodeName"] for pod in release.pods()]
        release.interrupt(lambda: release.is_unschedulable(1), podTemplate=release.confined_to([machines[0], machines[2]]))
        with refused("or upgrade with allowOutage=again"):
            release.apply()
        self.replace_pod_first("rollback", lambda: release.roll_back(1))
        require(all("nodeAffinity" not in pod["spec"]["affinity"] for pod in release.pods()), "a pod was not rolled back")


class LostMachine(Scenario):
    """A lost machine"""

    def run(self) -> None:
        self.machine, self.stop, restart = self.options.machine
        self.others = [name for name in self.release.machines() if name != self.machine][:2]
        self.release.client_machine = self.others[0]
        self.start(podTemplate=self.release.confined_to([self.machine, *self.others]))
        with self.load() as clients:
            try:
                self.check(self.replace, clients, is_planned=False)
            finally:
                run("sh", "-c", restart)
            self.check(self.move_back, clients)

    def replace(self) -> None:
        """The manual's commands bring the node back on one of the two other machines"""
        release = self.release
        self.node = node = [pod["spec"]["nodeName"] for pod in release.pods()].index(self.machine)
        run("sh", "-c", self.stop)
        release.kubectl("wait", f"node/{self.machine}", "--for=condition=Ready=Unknown", "--timeout=5m")
        release.shell(manual_block("sh", "--force").replace("martlet-1", release.pod(node)))
        until("the new pod finds no machine", lambda: release.is_unschedulable(node))
        if node == 2:
            release.apply(spread={"machines": "preferred"})
        else:
            self.replace_pod_first("prepare", lambda: release.apply(spread={"machines": "preferred"}))
        require({pod["spec"]["nodeName"] for pod in release.pods()} == set(self.others), "the pod has not moved")

    def move_back(self) -> None:
        """After the machine has returned, the node moves back to it with an empty volume, and a rollback restores spread.machines"""
        release = self.release
        release.kubectl("wait", f"node/{self.machine}", "--for=condition=Ready", "--timeout=5m")
        until("the machine accepts pods", lambda: self.machine in release.machines())
        release.kubectl("delete", "pvc", f"data-{release.pod(self.node)}", "--wait=false")
        release.kubectl("delete", "pod", release.pod(self.node))
        release.await_rollout()
        release.roll_back(1)
        require(release.pods()[self.node]["spec"]["nodeName"] == self.machine, "the pod has not moved back")


class Throttling(Scenario):
    """A CPU limit of 500m"""

    def run(self) -> None:
        self.start(resources={"limits": {"cpu": "500m"}})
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

    def topic_led_by(self, node: int) -> str:
        topic = f"heavy-{node}"
        # Recompression costs the leader much more than the producer.
        self.release.martlet("topics", "create", topic, "--partitions", "1", "--config", "compression.type=gzip")
        self.release.martlet("topics", "reassign", f"{topic}:0", "--replicas", ",".join(str((node + step) % 3) for step in range(3)))
        until("the node leads the topic", lambda: self.describe(topic)["partitions"][0]["leader"] == node)
        return topic

    def throttle(self, node: int, topic: str) -> None:
        goal = self.throttled_periods()[node] + 100

        def is_throttled() -> bool:
            self.release.martlet("bench", "produce", "--topic", topic, "--partitions", "1", "--records", "200000", "--record-bytes", "1000")
            return self.throttled_periods()[node] >= goal

        until(f"node {node} has reached its limit", is_throttled)

    def saturate(self) -> None:
        """Each node in turn is throttled in at least 100 periods of 100 ms, and there is no election"""
        topics = [self.topic_led_by(node) for node in range(3)]
        elections = self.elections()
        for node, topic in enumerate(topics):
            self.throttle(node, topic)
        require(any(elections) and self.elections() == elections, f"elections won by each node: {elections}, then {self.elections()}")

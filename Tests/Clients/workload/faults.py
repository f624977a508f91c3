"""The faults. Each begins on a cluster whose nodes all run, and ends with all of them running. None may lose an acknowledged record."""

import random
import shutil
import time
from collections.abc import Callable

from harness.cluster import Cluster, reports_healthy
from harness.node import Node
from harness.waiting import until
from workload.clients import Admin
from workload.history import OUTPUT, PARTITIONS, STATE


class Faults:
    """The seed decides the order of the faults, their victims and their durations. The timing of the clients and nodes still varies."""

    def __init__(self, cluster: Cluster, admin: Admin, seed: int) -> None:
        self.cluster, self.chance, self.admin = cluster, random.Random(seed), admin

    def round(self) -> list[Callable[[], None]]:
        """Each fault once, in a random order."""
        faults = [self.kill, self.kill_all, self.pause, self.lose_disk, self.transfer_leaders, self.move_replica, self.move_replica_of_dead_node]
        if self.cluster.links:
            faults.append(self.cut_links)
        return self.chance.sample(faults, len(faults))

    def _hold(self, shortest: float, longest: float) -> None:
        time.sleep(self.chance.uniform(shortest, longest))

    def _victim(self) -> Node:
        return self.chance.choice(self.cluster.nodes)

    def _wait_until_healthy(self) -> None:
        until("the cluster is healthy", lambda: all(map(reports_healthy, self.cluster.nodes)), pause=0.2)

    def kill(self) -> None:
        node = self._victim()
        node.kill()
        self._hold(0, 1.5)
        node.start()

    def kill_all(self) -> None:
        for node in self.cluster.nodes:
            node.process.kill()
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start()

    def pause(self) -> None:
        """Long enough for the other nodes to replace its leaders and coordinators."""
        node = self._victim()
        self.cluster.pause(node)
        self._hold(1, 2.5)
        self.cluster.resume(node)

    def lose_disk(self) -> None:
        """Only a healthy cluster is certain to survive this."""
        node = self._victim()
        self._wait_until_healthy()
        node.kill()
        shutil.rmtree(node.directory / "data")
        node.start()
        self._wait_until_healthy()

    def transfer_leaders(self) -> None:
        """Moves the leaders and coordinators off a node, and back."""
        node = self._victim()
        number = str(self.cluster.nodes.index(node) + 1)
        node.martlet("cluster", "drain", number)
        self._hold(0, 0.5)
        node.martlet("cluster", "activate", number)

    def _reassign(self, topic: str, replicas: list[int]) -> None:
        self.admin.call("reassign", topic=topic, partitions=list(range(PARTITIONS[topic])), replicas=replicas)

        def has_moved() -> bool:
            return all(each["replicas"] == replicas for each in self.cluster.partitions(topic)) and not self.admin.call("reassignments")

        until(f"{topic} moves to nodes {replicas}", has_moved, pause=0.1)

    def move_replica(self) -> None:
        """Moves a topic off a node, and back."""
        topic, (victim, *others) = self.chance.choice([OUTPUT, STATE]), self.chance.sample([1, 2, 3], 3)
        self._reassign(topic, others)
        self._hold(0, 0.5)
        self._reassign(topic, [victim, *others])

    def move_replica_of_dead_node(self) -> None:
        """The node returns with stale segments of the compacted topic, and becomes its preferred leader."""
        victim, *others = self.chance.sample([1, 2, 3], 3)
        node = self.cluster.nodes[victim - 1]
        node.kill()
        self._reassign(STATE, others)
        self._hold(2, 4)
        node.start()
        self._reassign(STATE, [victim, *others])

    def cut_links(self) -> None:
        """Cuts a node off in one direction or in both, from one other node or from both."""
        a, b, c = self.chance.sample([1, 2, 3], 3)
        for sender, receiver in self.chance.sample([(a, b), (b, a), (a, c), (c, a)], self.chance.randint(1, 4)):
            self.cluster.links.cut(sender, receiver)
        self._hold(1, 4)
        self.cluster.links.heal()

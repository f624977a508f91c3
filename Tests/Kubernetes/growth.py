"""A cluster grows past its first three pods, and loses pods while replicas move."""

import json
import secrets
import time
from typing import Any

from release import until
from scenario import Scenario, require

FIFTH = 4
"""The node id of the fifth pod."""
THROTTLE = "limits.snapshots.bytes-per-second"
FIVE_VOTERS = {"machines": "preferred", "zones": "required"}
"""Five voters need at most two pods in each zone."""
SMALL_PODS = {"requests": {"cpu": "100m", "memory": "256Mi"}}


class Voters(Scenario):
    """Scaling from 3 to 5 pods, without and with the rebalance hook"""

    def run(self) -> None:
        self.start(spread=FIVE_VOTERS, resources=SMALL_PODS)
        self.release.martlet("topics", "create", "wide", "--partitions", "15")
        with self.load() as clients:
            self.check(self.try_two_pods, clients)
            self.check(self.grow_with_hook, clients)

    def voters(self) -> list[int]:
        return [node["id"] for node in self.release.nodes() if node["isVoter"]]

    def try_two_pods(self) -> None:
        """With rebalance=false two more pods get neither votes nor replicas, and can be removed again"""
        release = self.release
        release.apply(replicas=5, rebalance=False)
        until("five nodes are healthy", lambda: len(release.nodes()) == 5)
        # Longer than the controller needs to learn of their disks and addresses.
        time.sleep(30)
        replicas = [node["replicas"] for node in release.nodes()]
        require(self.voters() == [0, 1, 2] and replicas[3:] == [0, 0], f"voters {self.voters()}, replicas {replicas}")
        status = release.martlet("cluster", "status")
        require("would survive the loss of any 2 nodes" in status, f"the status does not advise balancing: {status}")
        release.apply(replicas=3)
        until("three nodes remain", lambda: len(release.nodes()) == len(release.pods()) == 3)

    def grow_with_hook(self) -> None:
        """With rebalance=true they get both"""
        release = self.release
        release.apply(replicas=5, rebalance=True)
        until("all five vote and have replicas", lambda: len(self.voters()) == 5 and all(node["replicas"] for node in release.nodes()))


class FivePods(Scenario):
    """An installation with 5 pods"""

    def run(self) -> None:
        self.check(self.install)

    def install(self) -> None:
        """All five vote"""
        self.start(replicas=5, spread=FIVE_VOTERS, resources=SMALL_PODS)
        until("all five vote", lambda: [node["isVoter"] for node in self.release.nodes()] == [True] * 5)
        self.release.martlet("topics", "create", "wide", "--partitions", "15")


class Growth(Scenario):
    """Scaling from 3 to 5 to 7 pods, and evictions during a move"""

    def run(self) -> None:
        # With this little memory, a new replica needs a snapshot, which can be throttled.
        config = {"leader-return-delay-ms": 4000, "limits.groups.shards": 3, "limits.memory.bytes-max": "32MiB"}
        self.start(config=config, spread=FIVE_VOTERS, resources=SMALL_PODS)
        # Enough partitions for each of seven nodes to lead some.
        self.release.martlet("topics", "create", "wide", "--partitions", "21")
        with self.load() as clients:
            for step in (self.grow_to_five, self.grow_to_seven, self.evict_during_move):
                self.check(step, clients)

    def query(self, *arguments: str) -> Any:
        return json.loads(self.release.martlet(*arguments, "--output", "json"))

    def audited(self, action: str, *nodes: int) -> list[dict[str, Any]]:
        """The resources of that action in the audit lines of these pods."""
        lines = [line for node in nodes for line in self.release.kubectl("logs", self.release.pod(node), "-c", "martlet").splitlines()]
        return [resource for line in lines if f'"action":"{action}"' in line for resource in json.loads(line)["resources"]]

    def grow(self, count: int, *controllers: int) -> None:
        """Adds pods. The audit logs of the possible controllers must have them, and the moves."""
        before = self.pod_ids()
        moves = len(self.audited("AutoReassignPartitions", *range(len(before))))
        self.release.apply(replicas=count)
        until("every node has replicas", lambda: sum(node["replicas"] > 0 for node in self.release.nodes()) == count)
        until("the moves have ended", lambda: not self.query("topics", "reassignments"))
        require(before < self.pod_ids(), "a pod was replaced")
        joined = {int(resource["name"]) for resource in self.audited("JoinCluster", *controllers)}
        require(joined >= set(range(len(before), count)), f"the audit logs of nodes {controllers} have only the joins of {joined}")
        require(len(self.audited("AutoReassignPartitions", *range(count))) > moves, "the audit log lacks the moves")

    def grow_to_five(self) -> None:
        """Two more pods get replicas and become voters, and the audit log says so"""
        self.grow(5, 0, 1, 2)
        until("there are five voters", lambda: any(change["details"][0].count(",") == 4 for change in self.audited("AutoChangeVoters", *range(5))))

    def grow_to_seven(self) -> None:
        """Two more pods join while the fifth is the controller"""
        # `cluster drain` would refuse, because some partitions have no replica on the fifth pod.
        for node in range(FIFTH):
            self.release.martlet("cluster", "configure", "--node", str(node), "node.state=drained")
        until("the fifth pod is the controller", lambda: self.query("cluster", "status").get("controller") == FIFTH)
        for node in range(FIFTH):
            self.release.martlet("cluster", "activate", str(node))
        self.grow(7, FIFTH)

    def evict(self, node: int) -> None:
        """As soon as the disruption budget allows it."""
        evicted = self.release.get("pod", self.release.pod(node))["metadata"]["uid"]
        until(f"pod {node} may be evicted", lambda: self.release.evict(node))
        until(f"pod {node} is gone", lambda: evicted not in self.pod_ids())

    def evict_during_move(self) -> None:
        """Two old replicas of a moving partition and the fifth pod are evicted, and the partition stays writable"""
        release, topic = self.release, "app-moving"
        reassign = ("topics", "reassign", topic, "--allow-lower-fault-tolerance", "--replicas")
        release.martlet("topics", "create", topic, "--partitions", "1")
        release.martlet(*reassign, "1,2,3")
        records = [secrets.token_hex(50_000) for _ in range(120)]
        release.martlet("produce", topic, stdin="\n".join(records) + "\n")
        release.martlet("cluster", "configure", "--node", "6", f"{THROTTLE}=1KiB")
        release.martlet(*reassign, "5,6,3", "--no-wait")
        for node in (1, 2, FIFTH):
            self.evict(node)
            records.append(f"after the eviction of pod {node}")
            release.martlet("produce", topic, "--value", records[-1])
            require(topic in [move["topic"] for move in self.query("topics", "reassignments")], "the move has ended too early")
        release.martlet("cluster", "configure", "--node", "6", "--delete", THROTTLE)
        release.await_rollout()
        until("the move has ended", lambda: not self.query("topics", "reassignments"))
        release.martlet("cluster", "transfer", "--to", "6", "--topic", topic)
        require(release.martlet("consume", topic).splitlines() == records, "the new replica has other records")

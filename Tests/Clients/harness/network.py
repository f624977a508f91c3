"""Three nodes with TLS whose links can fail, and their clients, all in network namespaces of their own."""

import collections
import contextlib
from collections.abc import Callable

from harness import jvm
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.containers import private_network
from harness.links import Links
from harness.members import Group, HostedMember, MemberProcess
from harness.records import fresh
from harness.secure import java_settings, librdkafka
from harness.waiting import until
from harness.wire import Wire

LIBRARIES = ["java", "confluent"]
NODES = [1, 2, 3]
SHARDS = 48


def group_id_for_each_shard() -> list[str]:
    """Kafka's hash function maps ids that end in consecutive characters to consecutive shards."""
    prefix = fresh("group")
    return [prefix + chr(ord("A") + shard) for shard in range(SHARDS)]


class NetworkMember(HostedMember):
    """A Java member in the JVM of a `Network`. The JVM that other tests share cannot reach its nodes."""

    def __init__(self, machine: jvm.Machine, options: dict) -> None:
        self.machine = machine
        super().__init__("java", options)

    def start(self, kind: str) -> None:
        self.number = self.machine.host(self.options, self.hear)


class Network(contextlib.ExitStack):
    """While it is entered, the test's thread is in the clients' namespace. Tests that run side by side can therefore use the same addresses.

    The client libraries use TLS with certificates. The test's own requests use the plaintext listener.
    """

    def __init__(self, new_cluster: Callable[..., Cluster], certificates: Certificates) -> None:
        super().__init__()
        self.new_cluster = new_cluster
        self.certificates = certificates

    def start(self, config: dict[str, object] | None = None) -> Cluster:
        self.enter_context(private_network())
        self.links = Links(len(NODES))
        self.callback(self.links.end)
        self.machine = jvm.Machine("java")
        self.callback(self.machine.end)
        self.cluster = self.new_cluster(len(NODES), config, self.certificates, self.links)
        return self.cluster

    def bootstrap(self, nodes: list[int]) -> str:
        return ",".join(f"{node.host}:{node.mutual_port}" for node in (self.cluster.nodes[number - 1] for number in nodes))

    def settings(self, library: str) -> dict[str, str]:
        return (java_settings if library == "java" else librdkafka)(self.certificates, "client")

    def group(self, library: str, partitions: int, **options: object) -> Group:
        """A new group and its topic."""
        return self.enter_context(Group(self.cluster, library, partitions, **options))

    def member(self, group: Group, through: list[int]) -> MemberProcess:
        """A member that commits after each batch, and bootstraps through these nodes when it is told to join."""
        options = {"bootstrap": self.bootstrap(through), "group": group.name, "topic": group.topic, "settings": self.settings(group.library)}
        options |= {"commit": "batch", **group.options}
        member = NetworkMember(self.machine, options) if group.library == "java" else MemberProcess(group.library, options)
        group.members.append(member)
        return member

    def metadata(self, number: int, topics: list[str]) -> dict | None:
        """A node's Metadata response. None if the node closes the connection instead, as it does while it is cut off."""
        node = self.cluster.nodes[number - 1]
        try:
            with Wire(node.host, node.port) as wire:
                return wire.metadata(topics)
        except (ConnectionError, EOFError):
            return None

    def brokers(self, number: int) -> set[int] | None:
        """The nodes that a node lists. None if it closes the connection."""
        response = self.metadata(number, [])
        return response and {broker[0] for broker in response["brokers"]}

    def leaders(self, number: int, topics: list[str]) -> list[int]:
        """The leader of each partition according to a node; empty if the node closes the connection."""
        response = self.metadata(number, topics) or {"topics": []}
        return [partition["leader"] for topic in response["topics"] for partition in topic["partitions"]]

    def coordinators(self, number: int, groups: list[str]) -> list[int]:
        """The coordinator of each group according to a node that is not cut off; -1 for none."""
        node = self.cluster.nodes[number - 1]
        by_port = {each.port: index for index, each in enumerate(self.cluster.nodes, 1)}
        with Wire(node.host, node.port) as wire:
            return [-1 if error else by_port[port] for error, port in map(wire.coordinator, groups)]

    def wait_for_preferred_coordinators(self) -> None:
        """A new cluster moves its coordinator shards until each node leads a third."""
        groups, even = group_id_for_each_shard(), dict.fromkeys(NODES, SHARDS // len(NODES))
        until("the coordinator shards are spread evenly", lambda: collections.Counter(self.coordinators(1, groups)) == even, pause=0.2)

    def group_ids_on(self, number: int) -> list[str]:
        """New group ids that a node coordinates, each in another shard."""
        groups = group_id_for_each_shard()
        return [group for group, coordinator in zip(groups, self.coordinators(number, groups)) if coordinator == number]

"""What the tests of consumer groups share: the abilities of each library, and ways to connect members."""

from harness.members import Group, MemberProcess
from harness.node import Node
from harness.proxy import Proxy

EAGER = {"confluent": "range", "kafka-python": "roundrobin", "aiokafka": "roundrobin", "sarama": "range", "kafka-go": "", "java": "", "java-2.6": "sticky"}
"""How their members share partitions where a test says nothing else; "" is the library's own choice."""
STATIC = ["confluent", "kafka-python", "aiokafka", "java"]  # Sarama 1.22 and kafka-go 0.2.1 know no static membership
KIP_848_LIBRARIES = ["java", "confluent"]


def join(group: Group, library: str, **options: object) -> MemberProcess:
    member = group.member(library, **options)
    member.wait("ready")
    member.send_command("join")
    return member


class Front:
    """The node as clients see it: behind the proxy."""

    def __init__(self, node: Node, proxy: Proxy):
        self.node, self.proxy = node, proxy
        self.host, self.port, self.address = node.host, node.port, f"127.0.0.1:{proxy.port}"

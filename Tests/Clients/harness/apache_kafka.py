"""A cluster of Apache Kafka on loopback, for comparisons. Every broker is also a controller."""

import contextlib
import dataclasses
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from harness.node import free_ports
from harness.waiting import DEADLINE, until

CLUSTER_ID = "bWVhc3VyZW1lbnQtb25seQ"


@dataclasses.dataclass(frozen=True)
class KafkaCluster:
    directory: pathlib.Path
    address: str
    nodes: list[subprocess.Popen[bytes]]
    certificates: None = None


def properties(number: int, ports: list[int], controllers: list[int], data: pathlib.Path, second_listener: str) -> dict[str, object]:
    listener = f"PLAINTEXT://127.0.0.1:{ports[number]}"
    if second_listener:
        listener += f",{second_listener}"
    majority = len(ports) // 2 + 1
    return {
        "node.id": number,
        "process.roles": "broker,controller",
        "controller.quorum.voters": ",".join(f"{voter}@127.0.0.1:{port}" for voter, port in enumerate(controllers)),
        "controller.listener.names": "CONTROLLER",
        "listeners": f"{listener},CONTROLLER://127.0.0.1:{controllers[number]}",
        "advertised.listeners": listener,
        "log.dirs": data,
        "default.replication.factor": len(ports),
        "min.insync.replicas": majority,
        "offsets.topic.replication.factor": len(ports),
        "transaction.state.log.replication.factor": len(ports),
        "transaction.state.log.min.isr": majority,
    }


def listed_brokers(address: str) -> int:
    return subprocess.run(["kcat", "-L", "-b", address], capture_output=True, text=True, timeout=DEADLINE, check=False).stdout.count("  broker ")


@contextlib.contextmanager
def running_kafka(classpath: str, size: int, settings: dict[str, object] | None = None, second_listener: str = "") -> Iterator[KafkaCluster]:
    """Only a single broker can have a second listener."""
    # The heap and the collector of kafka-server-start.sh.
    java = ["java", "-Xms1G", "-Xmx1G", "-XX:+UseG1GC", "-cp", classpath]
    ports = free_ports(size)
    controllers = free_ports(size)
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        cluster = KafkaCluster(pathlib.Path(directory), ",".join(f"127.0.0.1:{port}" for port in ports), [])
        for number in range(size):
            file = cluster.directory / f"{number}.properties"
            own = properties(number, ports, controllers, cluster.directory / str(number), second_listener) | (settings or {})
            file.write_text("".join(f"{key}={value}\n" for key, value in own.items()))
            storage_tool = [*java, "kafka.tools.StorageTool", "format", "--cluster-id", CLUSTER_ID, "--config", file]
            subprocess.run(storage_tool, stdout=subprocess.DEVNULL, check=True, timeout=DEADLINE)
            broker = stack.enter_context(subprocess.Popen([*java, "kafka.Kafka", file], stdout=subprocess.DEVNULL))
            stack.callback(broker.kill)
            cluster.nodes.append(broker)
        until("Kafka lists all brokers", lambda: listed_brokers(cluster.address) == size, timeout=2 * DEADLINE, pause=1)
        yield cluster

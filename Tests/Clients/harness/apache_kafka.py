"""A cluster of Apache Kafka on loopback, for comparisons. Every broker is also a controller."""

import contextlib
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.node import Node, free_ports
from harness.secure import java_settings
from harness.waiting import DEADLINE

CLUSTER_ID = "bWVhc3VyZW1lbnQtb25seQ"


class KafkaBroker(Node):
    """Kafka's own scripts start it, so the JVM has its usual heap and options, except that its compiler threads never end."""

    def __init__(self, directory: pathlib.Path, home: pathlib.Path):
        super().__init__(directory)
        self.scripts = home.resolve() / "bin"
        self.properties = self.directory / "server.properties"
        self.environment = {"LOG_DIR": str(self.directory / "logs"), "KAFKA_OPTS": "-XX:-UseDynamicNumberOfCompilerThreads"}
        """A compiler thread that ends would take its count of CPU time with it."""

    def format(self, settings: dict[str, object]) -> None:
        self.properties.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        command = [self.scripts / "kafka-storage.sh", "format", "--cluster-id", CLUSTER_ID, "--config", self.properties]
        subprocess.run(command, stdout=subprocess.DEVNULL, env=os.environ | self.environment, check=True, timeout=DEADLINE)

    def launch(self) -> None:
        assert self.process is None, "already started"
        command = [self.scripts / "kafka-server-start.sh", self.properties]
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=os.environ | self.environment)


class KafkaCluster(Cluster):
    def __init__(self, directory: pathlib.Path, home: pathlib.Path, count: int, settings: dict[str, object], second_listener: str, tls: bool):
        super().__init__(directory, 0, certificates=Certificates(directory / "certificates") if tls else None)
        controllers, majority = free_ports(count), count // 2 + 1
        common = {
            "process.roles": "broker,controller",
            "controller.quorum.voters": ",".join(f"{voter}@127.0.0.1:{port}" for voter, port in enumerate(controllers, 1)),
            "controller.listener.names": "CONTROLLER",
            "default.replication.factor": count,
            "min.insync.replicas": majority,
            "offsets.topic.replication.factor": count,
            "transaction.state.log.replication.factor": count,
            "transaction.state.log.min.isr": majority,
        }
        if self.certificates:
            common |= {key: value for key, value in java_settings(self.certificates, "node-1").items() if key.startswith("ssl.")}
            common |= {"inter.broker.listener.name": "SSL", "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:SSL"}
        for number, controller in enumerate(controllers, 1):
            broker = KafkaBroker(directory / f"node-{number}", home)
            listeners = f"PLAINTEXT://{broker.address}" + (f",{second_listener}" if second_listener else "")
            listeners += f",SSL://{broker.host}:{broker.tls_port}" if tls else ""
            own = {"node.id": number, "listeners": f"{listeners},CONTROLLER://127.0.0.1:{controller}", "advertised.listeners": listeners}
            broker.format(common | own | {"log.dirs": broker.directory / "data"} | settings)
            self.nodes.append(broker)


@contextlib.contextmanager
def running_kafka(
    home: pathlib.Path, count: int, settings: dict[str, object] | None = None, second_listener: str = "", place: pathlib.Path | None = None, tls: bool = False
) -> Iterator[Cluster]:
    """`home` is an unpacked release of Kafka, and the data goes below `place`. Only a single broker can have a second listener."""
    with tempfile.TemporaryDirectory(dir=place) as directory:
        cluster = KafkaCluster(pathlib.Path(directory), home, count, settings or {}, second_listener, tls)
        try:
            cluster.start(2 * DEADLINE)
            yield cluster
        finally:
            cluster.end()

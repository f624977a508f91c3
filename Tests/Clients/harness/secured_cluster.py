"""A cluster that is secured as the manual says."""

import json
import pathlib
from collections.abc import Callable

from confluent_kafka.admin import AdminClient, NewTopic

from adapters.java import Java
from harness import roundtrip
from harness.admin import ask
from harness.certificates import Certificates
from harness.logins import SCRAM_512, Login
from harness.node import Node, free_ports
from harness.records import fresh
from harness.waiting import DEADLINE

AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
ENFORCING = ["--set", f"authorizer.class.name={AUTHORIZER}", "--set", "super.users=User:admin"]
ADMIN, ALICE = Login(SCRAM_512, "admin", "first secret"), Login(SCRAM_512, "alice", "secret")


def get(node: Node, path: str) -> tuple[int, str]:
    """The status and text of an admin page; status 0 if the port is closed."""
    try:
        return ask(node, path)
    except OSError:
        return 0, ""


class Machine(Node):
    """A node with a loopback address of its own, whose only listener needs TLS and SCRAM."""

    listener = "SASL_SSL"

    @property
    def listen(self) -> str:
        return f"{self.listener}://{self.address}"

    def answers(self, timeout: float) -> bool:
        return get(self, "/ready")[0] == 200


class SecuredCluster:
    """The recipe of docs/operate/security.md on three machines, which all use the same ports."""

    def __init__(self, directory: pathlib.Path, config: Callable[[str], dict[str, object]] = lambda host: {}):
        """`config` returns further settings for the node on a host."""
        self.config = config
        self.directory, self.certificates = directory, Certificates(directory / "certs")
        self.port, self.peer_port = free_ports(2)
        self.password = directory / "admin.password"
        self.password.write_text(f"{ADMIN.password}\n")
        self.nodes = [self.machine(number) for number in (1, 2, 3)]

    def machine(self, number: int) -> Machine:
        name, made = f"node-{number}", self.certificates
        config = {
            "node.id": number,
            "peers": ",".join(f"{other}@127.0.0.{10 + other}:{self.peer_port}" for other in (1, 2, 3)),
            "tls": f"{{certificate: {made.certificate(name)}, key: {made.key(name)}, ca: {made.ca}}}",
            "first-user": f"{{name: admin, password-file: {self.password}}}",
            "limits.groups.shards": 2,
            "cores": 1,
            **self.config(f"127.0.0.{10 + number}"),
        }
        node = Machine(self.directory / name, config)
        node.host, node.port, node.arguments = f"127.0.0.{10 + number}", self.port, ENFORCING
        made.make("node", name, node.host)
        return node

    def start(self) -> None:
        for node in self.nodes:
            node.launch()
        for node in self.nodes:
            node.wait_ready()

    def end(self) -> None:
        for node in self.nodes:
            node.kill()

    def martlet(self, *words: str, at: int = 1, user: Login = ADMIN, stdin: str = "", status: int | None = 0) -> str:
        node = self.nodes[at - 1]
        environment = {"MARTLET_TLS_CA": self.certificates.ca, "MARTLET_USER": user.user, "MARTLET_PASSWORD": user.password}
        return node.martlet(*words, bootstrap=f"SASL_SSL://{node.address}", stdin=stdin, status=status, **environment)

    def problems(self) -> list[tuple[str, int | None]]:
        status, _ = json.JSONDecoder().raw_decode(self.martlet("cluster", "status", "--output", "json", status=None))
        return [(problem["kind"], problem.get("node")) for problem in status["problems"]]

    def librdkafka(self, login: Login) -> dict[str, str]:
        security = {"security.protocol": "SASL_SSL", "ssl.ca.location": self.certificates.ca}
        return {"bootstrap.servers": ",".join(f"{node.host}:{self.port}" for node in self.nodes[:3]), **login.librdkafka, **security}

    def leaders(self, topic: str) -> set[int]:
        admin = AdminClient(self.librdkafka(ADMIN))
        partitions = admin.list_topics(topic, timeout=DEADLINE).topics[topic].partitions
        return {partition.leader for partition in partitions.values()}

    def assert_clients_work(self, replicas: list[int]) -> None:
        """Java and librdkafka produce and consume as alice, on new partitions with these replicas."""
        topics = [fresh("orders"), fresh("orders")]
        admin = AdminClient(self.librdkafka(ADMIN))
        for created in admin.create_topics([NewTopic(topic, 1, replica_assignment=[replicas]) for topic in topics]).values():
            created.result(DEADLINE)
        assert roundtrip.confluent(self.librdkafka(ALICE), topics[0], b"order") == b"order"
        java = {**ALICE.java, "security.protocol": "SASL_SSL", "ssl.truststore.type": "PEM", "ssl.truststore.location": self.certificates.ca}
        assert roundtrip.java(Java, java, self.librdkafka(ALICE)["bootstrap.servers"], topics[1], b"order") == b"order"

    def restart(self, number: int, arguments: list[str]) -> Machine:
        node = self.nodes[number - 1]
        node.kill()
        node.arguments = arguments
        node.launch()
        return node

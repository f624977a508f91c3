"""A queue in tiered storage whose records have Avro schemas. Its share group has the topic's name."""

from confluent_kafka import AcknowledgeType, ShareConsumer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

from adapters import Confluent
from harness.node import Node
from harness.restore import TIERED, values, write
from harness.schemas import record, url
from harness.waiting import DEADLINE, until

QUEUE, DEAD_LETTERS = "jobs", "dlq.jobs"
CONTEXT = SerializationContext(QUEUE, MessageField.VALUE)


class Jobs:
    """The clients of one cluster. A job is a number."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.registry = SchemaRegistryClient({"url": url(node), "timeout": DEADLINE})
        self.deserialize = AvroDeserializer(self.registry)

    def create(self) -> None:
        client = Confluent(self.node.address)
        client.create_topic(QUEUE, 1, TIERED)
        settings = ("--config=share.auto.offset.reset=earliest", "--config=share.delivery.count.limit=10")
        self.node.martlet("groups", "configure", QUEUE, "--dead-letter-topic", DEAD_LETTERS, *settings)
        client.change_configs(DEAD_LETTERS, TIERED, [])

    def submit(self, numbers: range, field: str, key: bytes | None = None) -> int:
        """Registers a schema with a new field, writes the jobs with it, and returns its id."""
        serialize = AvroSerializer(self.registry, record("number", field))
        encoded = [serialize({"number": number, field: 0}, CONTEXT) for number in numbers]
        write(self.node, QUEUE, encoded, key=key)
        return int.from_bytes(encoded[0][1:5], "big")

    def numbers(self, topic: str = QUEUE) -> list[int]:
        """Decodes all records of a topic."""
        return [self.deserialize(value, CONTEXT)["number"] for value in values(self.node, topic)]

    def work(self, expected: set[int], verdicts: dict[int, AcknowledgeType] | None = None) -> None:
        """Runs a worker, which must get exactly these jobs, and accepts those without a verdict. Local jobs can overtake archived ones."""
        got: set[int] = set()
        with ShareConsumer({"bootstrap.servers": self.node.address, "group.id": QUEUE, "share.acknowledgement.mode": "explicit"}) as worker:
            worker.subscribe([QUEUE])

            def poll() -> bool:
                for message in worker.poll(0.2):
                    number = self.deserialize(message.value(), CONTEXT)["number"]
                    got.add(number)
                    worker.acknowledge(message, (verdicts or {}).get(number, AcknowledgeType.ACCEPT))
                return got >= expected

            until(f"the jobs {sorted(expected)} are delivered", poll)
            assert not any(worker.commit_sync(DEADLINE).values())
        assert got == expected

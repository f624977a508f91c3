"""How quickly a link imports records of 100 bytes from a SeaweedMQ on this machine. The goal is 50,000 records/s.

Its broker listens on all addresses, so this gets a network of its own:

unshare --net sh -c 'ip link set lo up && ../../.build/clients-venv/bin/python -m measurements.importer'
"""

import argparse
import pathlib
import tempfile
import time

from adapters import Confluent
from harness.node import Node
from harness.queue import SeaweedQueue
from harness.waiting import until
from measurements import publisher


def records_per_second(node: Node, topic: str, partitions: int, records: int) -> float:
    """Includes the creation of the link and the topic."""
    began = time.monotonic()
    node.martlet("mirror", "create", "weed", "--from", "seaweedmq://kafka", "--topics", topic)
    client = Confluent(node.address)

    def has_all() -> bool:
        """The latest offset of a mirror is that of its source, so this reads the last record."""
        ends = [client.watermarks(topic, partition)[1] for partition in range(partitions)]
        return sum(ends) >= records and all(client.consume(topic, index, end - 1, 1, timeout=300) for index, end in enumerate(ends) if end)

    until("the topic is imported", has_all, timeout=300, pause=0.2)
    rate = records / (time.monotonic() - began)
    node.martlet("mirror", "delete", "weed", "--delete-topics", "--execute")
    return rate


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--records", type=int, default=1_500_000)
    records = parser.parse_args().records
    queue = SeaweedQueue(flush_seconds=2)
    with tempfile.TemporaryDirectory() as directory:
        node = Node(pathlib.Path(directory), {"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer})
        try:
            queue.start()
            node.start()
            for partitions in (1, 6):
                topic = f"records-{partitions}"
                publisher.records_per_second(node, topic, partitions, records)
                Confluent(node.address).delete_topic(topic)
                print(f"{partitions} partitions: {records_per_second(node, topic, partitions, records):.0f} records/s")
        finally:
            node.kill()
            queue.end()


if __name__ == "__main__":
    main()

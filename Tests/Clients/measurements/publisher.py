"""How quickly records of 100 bytes go to a SeaweedMQ on this machine, until they are known to be in its files.

Its broker listens on all addresses, so this gets a network of its own:

unshare --net sh -c 'ip link set lo up && ../../.build/clients-venv/bin/python -m measurements.publisher'
"""

import pathlib
import tempfile
import time

from harness.archive import figure
from harness.node import Node
from harness.queue import SeaweedQueue
from harness.waiting import until


def records_per_second(node: Node, topic: str, partitions: int, records: int) -> float:
    node.martlet("bench", "produce", "--topic", topic, "--partitions", str(partitions), "--records", str(records))
    began = time.monotonic()
    node.martlet("topics", "alter", topic, "--config", f"seaweedmq.topic=kafka/{topic}")
    until("records wait to be published", lambda: figure(node, "martlet_seaweedmq_waiting_records", topic) > 0, pause=0.2)
    until("it is published", lambda: figure(node, "martlet_seaweedmq_waiting_records", topic) == 0, timeout=300, pause=0.2)
    return records / (time.monotonic() - began)


def main() -> None:
    queue = SeaweedQueue(flush_seconds=2)
    with tempfile.TemporaryDirectory() as directory:
        node = Node(pathlib.Path(directory), {"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer})
        try:
            queue.start()
            node.start()
            # A new broker takes some seconds until it serves topics.
            records_per_second(node, "first", 1, 1000)
            for partitions in (1, 6):
                print(f"{partitions} partitions: {records_per_second(node, f'records-{partitions}', partitions, 1_500_000):.0f} records/s")
        finally:
            node.kill()
            queue.end()


if __name__ == "__main__":
    main()

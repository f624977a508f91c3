"""What 10 million records of one retrying key cost a share group with order per key: `python -m measurements.busy_key [SCALE]`."""

import pathlib
import sys
import tempfile
import time
import urllib.request

from confluent_kafka import AcknowledgeType, Producer, ShareConsumer

from harness.cluster import Cluster
from harness.node import Node
from harness.waiting import DEADLINE

BYTES_MAX = 64 << 20


def group_bytes(node: Node) -> int:
    lines = urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/metrics", timeout=DEADLINE).read().decode().splitlines()
    return sum(int(line.split()[-1]) for line in lines if line.startswith("martlet_share_group_memory_bytes{"))


def peak_mib(node: Node) -> int:
    return int(pathlib.Path(f"/proc/{node.pid}/status").read_text().split("VmHWM:")[1].split()[0]) >> 10


def measure(node: Node, backlog: int) -> None:
    node.martlet("topics", "create", "jobs", "--partitions", "1")
    settings = ("share.auto.offset.reset=earliest", "share.ordering=key", "share.retry.backoff.ms=10m")
    node.martlet("groups", "configure", "workers", *(f"--config={setting}" for setting in settings))
    node.martlet("bench", "produce", "--topic", "jobs", "--partitions", "1", "--records", str(backlog), "--record-bytes", "8", "--keys", "1")
    producer = Producer({"bootstrap.servers": node.address})
    for number in range(100):
        producer.produce("jobs", "x", f"other-{number}")
    assert producer.flush(DEADLINE) == 0
    before, began, others, peak = peak_mib(node), time.monotonic(), 0, 0
    with ShareConsumer({"bootstrap.servers": node.address, "group.id": "workers", "share.acknowledgement.mode": "explicit"}) as worker:
        worker.subscribe(["jobs"])
        while others < 100:
            assert time.monotonic() < began + 300, f"only {others} of the other keys were delivered"
            for record in worker.poll(0.2):
                is_other = (record.offset() or 0) >= backlog
                others += is_other
                worker.acknowledge(record, AcknowledgeType.ACCEPT if is_other else AcknowledgeType.RELEASE)
            peak = max(peak, group_bytes(node))
    print(f"100 other keys after {backlog} records of one: {time.monotonic() - began:.1f} s, including the join")
    print(f"the group's memory: at most {peak >> 10} KiB; the node's peak rose from {before} to {peak_mib(node)} MiB")
    assert peak < BYTES_MAX


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        nodes = Cluster(pathlib.Path(directory), count=1)
        try:
            nodes.start()
            measure(nodes.nodes[0], int(1e7 * (float(sys.argv[1]) if sys.argv[1:] else 1)))
        finally:
            nodes.end()

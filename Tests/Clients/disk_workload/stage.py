"""The cluster of the workload with its disks and links, and the clients that run beside an event."""

import contextlib
import random
import subprocess
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from disk_workload.clients import OffsetOutOfRange, Reader, Topic, Writer, readers
from disk_workload.slow_link import SlowLink
from harness.archive import QUICK
from harness.cluster import Cluster
from harness.mounts import LoopFileSystem, on_loop_device
from harness.node import Node
from harness.segments import PROMPT_REMOVAL, SEGMENT_BYTES
from harness.store import VARIABLES
from harness.waiting import until
from harness.wire import Wire

NODE_SETTINGS = {
    **QUICK,
    **PROMPT_REMOVAL,
    "listener.security.protocol.map": "MUTUAL:SSL,SLOW:PLAINTEXT,SLOWTLS:SSL",
    "auto.create.topics.enable": False,
    "log.segment.bytes": SEGMENT_BYTES,
    "limits.groups.shards": 2,
    # Fetches read files, the journal recycles its files, and the download cache cannot hold a whole topic.
    "limits.record-log.tail-bytes-max": "256KiB",
    "limits.journal.segment-bytes": "4MiB",
    "limits.archive.object-bytes-max": 1_600_000,
    "limits.archive.copies-bytes-max": 7_000_000,
}

VALUE_BYTES = 500_000
SEGMENT_RECORDS = SEGMENT_BYTES // VALUE_BYTES
RESPONSE_RECORDS = 3


def check_power_cut(disk: LoopFileSystem) -> None:
    """Call it before the node starts, which may sync the whole file system."""
    subprocess.run(["sync", "--file-system", disk.place], check=True)
    unsynced = disk.place / "unsynced"
    unsynced.write_text("written")
    disk.cut_power()
    disk.restore_power()
    assert not unsynced.exists() or unsynced.read_text() != "written", "the power cut has kept a write that was not synced"
    unsynced.unlink(missing_ok=True)


class Stage:
    def __init__(self, cluster: Cluster, file_system: str, chance: random.Random, stack: contextlib.ExitStack) -> None:
        """Starts the cluster, which has certificates and NODE_SETTINGS. Closing the stack removes the disks and the links."""
        self.cluster, self.chance, self.flowing = cluster, chance, threading.Event()
        self.disks = {node: stack.enter_context(on_loop_device(node, file_system)) for node in cluster.nodes}
        for disk in self.disks.values():
            check_power_cut(disk)
        self.links = {node: [stack.enter_context(contextlib.closing(SlowLink(self.flowing))) for _ in range(2)] for node in cluster.nodes}
        for node, (plaintext, tls) in self.links.items():
            node.environment = VARIABLES
            node.arguments += ["--peer-security", "plaintext"]
            node.arguments += ["--listen", f"SLOW://127.0.0.1:{plaintext.node_port},SLOWTLS://127.0.0.1:{tls.node_port},{node.listen}"]
            node.arguments += ["--advertised", f"SLOW://127.0.0.1:{plaintext.port},SLOWTLS://127.0.0.1:{tls.port}"]
        slow_addresses = [",".join(f"127.0.0.1:{link.port}" for link in links) for links in zip(*self.links.values())]
        self.slow_readers = readers(*slow_addresses, cluster.certificates)
        self.fast_readers = readers(cluster.address, ",".join(f"127.0.0.1:{node.tls_port}" for node in cluster.nodes), cluster.certificates)
        cluster.start()
        # With so many partitions, the nodes keep small appends in memory for a larger write.
        with Wire(cluster.host, cluster.port) as wire:
            assert wire.create_topic("idle", 128, replicas=3) == 0

    def topics_command(self, *words: str) -> None:
        self.cluster.nodes[0].martlet("topics", *words)

    def create_topic(self, purpose: str, *value_sizes: int) -> Topic:
        topic = Topic(f"{purpose}-{self.chance.getrandbits(32):08x}", value_sizes)
        with Wire(self.cluster.host, self.cluster.port) as wire:
            assert wire.create_topic(topic.name, replicas=3) == 0
        for node in self.cluster.nodes:
            self.cluster.leader(topic.name, 0, node)
        return topic

    def cut_power(self, nodes: list[Node]) -> None:
        """The nodes lose all that they have not synced, and start again."""
        print(f"  power cut of {', '.join(node.directory.name for node in nodes)}")
        for node in nodes:
            node.check_alive()
            node.process.kill()
        for node in nodes:
            self.disks[node].cut_power()
        for node in nodes:
            node.kill()
            self.disks[node].restore_power()
        self.cluster.start()

    def stalled_responses(self, node: Node) -> int:
        return sum(len(link.stalled) for link in self.links[node])

    @contextlib.contextmanager
    def stalled_consumers(self, topic: Topic, *, is_compacted: bool = False, may_be_too_late: bool = False) -> Iterator[Node]:
        """During the block, the topic's whole first segment is on its way to consumers, over each protocol. Yields the node that sends it.

        With `may_be_too_late`, a consumer may lose its connection, and then find its records deleted.
        """
        parts = [range(first, first + RESPONSE_RECORDS) for first in range(0, SEGMENT_RECORDS, RESPONSE_RECORDS)]
        plan: list[tuple[Reader, range]] = []
        for libraries in (self.slow_readers[:2], self.slow_readers[2:]):
            plan += zip(self.chance.sample(libraries * (len(parts) // 2), len(parts)), parts, strict=True)
        self.flowing.clear()
        with ThreadPoolExecutor(len(plan)) as pool:
            reads = [pool.submit(reader.compare, topic, offsets, is_compacted=is_compacted) for reader, offsets in plan]

            def have_all_stalled() -> bool:
                for read in reads:
                    assert not read.done(), f"a consumer has ended early: {read.exception()}"
                return sum(map(self.stalled_responses, self.cluster.nodes)) >= len(reads)

            try:
                until("each consumer is in the middle of a response", have_all_stalled)
                yield max(self.cluster.nodes, key=self.stalled_responses)
            finally:
                self.flowing.set()
        errors = [error for read in reads if (error := read.exception()) and not (may_be_too_late and isinstance(error, OffsetOutOfRange))]
        assert not errors, "\n".join(map(repr, errors))

    @contextlib.contextmanager
    def live_traffic(self) -> Iterator[None]:
        """During the block, a producer appends small and large records, and each kind of consumer follows it. None may be lost at the end."""
        topic, stopping, records_per_consumer = self.create_topic("live", 100, 1000, 5000, 70_000), threading.Event(), 50
        writer = Writer(self.cluster.address, topic)

        def produce() -> None:
            while not stopping.wait(0.05) or writer.end % records_per_consumer:
                writer.append()

        def follow(reader: Reader) -> None:
            offset = 0
            while not producing.done() or offset < writer.end:
                if offset < writer.end:
                    reader.compare(topic, range(offset, offset + records_per_consumer))
                    offset += records_per_consumer
                time.sleep(0.05)

        with ThreadPoolExecutor(1 + len(self.fast_readers)) as pool:
            producing = pool.submit(produce)
            following = [pool.submit(follow, reader) for reader in self.fast_readers]
            try:
                until("the first record is acknowledged", lambda: writer.end or producing.done())
                yield
            finally:
                stopping.set()
        for client in (producing, *following):
            client.result()
        self.chance.choice(self.fast_readers).compare(topic, range(writer.end))
        print(f"{writer.end} live records are intact")
        self.topics_command("delete", topic.name)

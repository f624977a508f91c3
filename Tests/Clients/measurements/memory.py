"""The resident memory of nodes, as `top` shows it: `python -m measurements.memory [BUDGET_MIB]` (256), or `scripts/measure/memory`.

Prints two JSON lines, in MiB. The first is for a single node: idle, and at its peak with 1,000 members in 100 groups.

The second is for three nodes with 200 partitions. Producers send batches of 1 MB without a pause, 50 consumers read their responses slowly, and one node
stalls repeatedly, so that the others must keep what it lacks. The exit status is 1 if a node's anonymous memory exceeded its budget and OWN_MIB. That
check leaves out the program's code, which is resident too, but which the kernel can evict.
"""

import json
import pathlib
import socket
import subprocess
import sys
import tempfile
import threading
import time

from harness.cluster import Cluster
from harness.node import Node, binary
from harness.wire import Wire

PARTITIONS = 200
READERS = 50
SECONDS = 60
OWN_MIB = 64
"""What a node needs beside records: its code's data, 200 partitions, connections."""


def status_bytes(node: Node, field: str) -> int:
    """VmRSS is the resident memory, VmHWM its peak, and RssAnon the part that no file backs."""
    status = pathlib.Path(f"/proc/{node.pid}/status").read_text()
    return next(int(line.split()[1]) * 1024 for line in status.splitlines() if line.startswith(f"{field}:"))


def measure_single_node() -> None:
    with tempfile.TemporaryDirectory() as directory:
        node = Node(pathlib.Path(directory) / "node")
        try:
            node.start()
            time.sleep(5)
            idle, anonymous = status_bytes(node, "VmRSS"), status_bytes(node, "RssAnon")
            node.martlet("bench", "groups", "--members", "1000", "--groups", "100")
            peak = status_bytes(node, "VmHWM")
        finally:
            node.stop()
    print(json.dumps({"idleMiB": idle >> 20, "idleAnonymousMiB": anonymous >> 20, "membersPeakMiB": peak >> 20}), flush=True)


def read_slowly(cluster: Cluster, partition: int, ended: threading.Event) -> None:
    """Asks for the newest records again and again, and takes 4 KiB of the answers each second."""
    while not ended.is_set():
        try:
            leader = cluster.leader("load", partition)
            with Wire(leader.host, leader.port) as wire:
                wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                end = max(0, wire.list_offset("load", partition, -1)[2])
                for _ in range(20):
                    wire.send(1, 4, wire.fetch_body("load", partition, end, max_bytes=50 << 20))
                while not ended.wait(1):
                    wire.socket.recv(4096)
        except (OSError, EOFError, AssertionError, StopIteration):
            ended.wait(1)


def main() -> int:
    budget = int(sys.argv[1]) if len(sys.argv) > 1 else 256
    measure_single_node()
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(pathlib.Path(directory), config={"limits.memory.bytes-max": f"{budget}MiB", "log.retention.bytes": 20 << 20})
        cluster.start()
        ended = threading.Event()
        anonymous = 0
        try:
            with Wire(cluster.host, cluster.port) as wire:
                assert wire.create_topic("load", PARTITIONS, replicas=3) == 0
            cluster.wait_healthy()
            threads = [threading.Thread(target=read_slowly, args=(cluster, i, ended)) for i in range(READERS)]
            for thread in threads:
                thread.start()
            command = [binary(), "bench", "produce", "--bootstrap", cluster.address, "--topic", "load", "--partitions", str(PARTITIONS)]
            command += ["--record-bytes", "10000", "--batch-records", "95", "--records", "100000000", "--connections", "4", "--depth", "20"]
            producers = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            lagging, paused = cluster.nodes[2], False
            for second in range(SECONDS):
                if (second % 20 == 5) != paused and second % 20 in (5, 10):
                    paused = not paused
                    (cluster.pause if paused else cluster.resume)(lagging)
                anonymous = max(anonymous, *(status_bytes(node, "RssAnon") for node in cluster.nodes))
                time.sleep(1)
            if paused:
                cluster.resume(lagging)
            producers.terminate()
            producers.wait()
            ended.set()
            for thread in threads:
                thread.join()
            with Wire(cluster.host, cluster.port) as wire:
                written = sum(max(0, cluster_end(cluster, p)) for p in range(PARTITIONS)) * 10_000 / 1e9
            time.sleep(5)
            peaks = [status_bytes(node, "VmHWM") >> 20 for node in cluster.nodes]
            after = max(status_bytes(node, "VmRSS") for node in cluster.nodes)
        finally:
            ended.set()
            cluster.end()
    held = anonymous <= (budget + OWN_MIB) << 20
    memory = {"budgetMiB": budget, "peakMiB": peaks, "anonymousPeakMiB": anonymous >> 20, "afterMiB": after >> 20}
    print(json.dumps({**memory, "writtenGB": round(written, 1), "held": held}))
    return 0 if held else 1


def cluster_end(cluster: Cluster, partition: int) -> int:
    leader = cluster.leader("load", partition)
    with Wire(leader.host, leader.port) as wire:
        return wire.list_offset("load", partition, -1)[2]


if __name__ == "__main__":
    sys.exit(main())

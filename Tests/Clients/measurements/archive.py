"""How quickly records go to an object store on this machine and come back, and what that takes from producers.

../../.build/clients-venv/bin/python -m measurements.archive
"""

import argparse
import json
import mmap
import os
import pathlib
import statistics
import tempfile
import time

from harness.archive import figure, wait_until_archived
from harness.node import Node
from harness.store import VARIABLES, Minio, RealStore, Seaweed, make_bucket
from harness.waiting import until

RECORDS = "3000000"
ROUNDS = 3
ARCHIVED = ["--config", "remote.storage.enable=true"]


def processor_seconds(node: Node) -> dict[str, float]:
    """Of the whole node, and of the threads that serve producers: its cores and the journal's lane."""
    seconds = {"node": 0.0, "serving": 0.0}
    for thread in pathlib.Path(f"/proc/{node.pid}/task").iterdir():
        used = int((thread / "schedstat").read_text().split()[0]) / 1e9
        seconds["node"] += used
        if (thread / "comm").read_text().startswith(("loops-", "journal")):
            seconds["serving"] += used
    return seconds


def process_seconds(pid: int) -> float:
    user, system = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def settle() -> None:
    os.sync()
    # A virtual machine pays for memory when it first touches it, which would slow the run in which the store fills more of it.
    mmap.mmap(-1, 2 << 30, flags=mmap.MAP_PRIVATE | mmap.MAP_POPULATE).close()


def produce(node: Node, topic: str, is_archived: bool, *options: str) -> dict[str, float]:
    node.martlet("topics", "create", topic, "--partitions", "6", *(ARCHIVED if is_archived else []))
    settle()
    before = processor_seconds(node)
    report = json.loads(node.martlet("bench", "produce", "--topic", topic, "--records", RECORDS, *options))
    if is_archived:
        wait_until_archived([node], topic)
    used = {f"{who} CPU ms/MB": (seconds - before[who]) * 1e9 / report["bytes"] for who, seconds in processor_seconds(node).items()}
    return {"MB/s": report["megabytesPerSecond"], **used}


def there_and_back(node: Node, store: RealStore, partitions: int) -> None:
    topic = f"cold-{partitions}"
    node.martlet("topics", "create", topic, "--partitions", str(partitions), "--config", "segment.bytes=4194304")
    node.martlet("bench", "produce", "--topic", topic, "--partitions", str(partitions), "--records", "6000000")
    settle()
    programs = {"node": node.pid, "store": store.process.pid}
    before, began = {who: process_seconds(pid) for who, pid in programs.items()}, time.monotonic()
    node.martlet("topics", "alter", topic, *ARCHIVED)
    node.martlet("archive", "flush")
    seconds = time.monotonic() - began
    used = {who: process_seconds(pid) - before[who] for who, pid in programs.items()}
    wait_until_archived([node], topic)
    megabytes = figure(node, "martlet_archive_bytes", topic) / 1e6
    costs = ", ".join(f"{who} {used[who] * 1000 / megabytes:.1f}" for who in used)
    print(f"archiving {partitions} partitions: {megabytes / seconds:.0f} MB/s; CPU ms/MB: {costs}")
    node.martlet("topics", "alter", topic, "--config", "local.retention.bytes=1000000")
    until("the local segments are deleted", lambda: figure(node, "martlet_topic_bytes", topic) < 6e6 * partitions, timeout=60, pause=0.2)
    print(f"reading it: {json.loads(node.martlet('bench', 'consume', '--topic', topic))['megabytesPerSecond']:.0f} MB/s")


def beside_producers(node: Node) -> None:
    for pace, options in (("paced", ["--rate", "1000000"]), ("unpaced", [])):
        pairs = [[produce(node, f"{pace}-{n}-{kind}", kind, *options) for kind in (False, True)] for n in range(ROUNDS)]
        for kind, runs in zip(("without", "with"), zip(*pairs)):
            print(f"{pace}, {kind} the archive:", {key: round(statistics.median(run[key] for run in runs), 2) for key in runs[0]})


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--store", choices=["seaweedfs", "minio"], default="seaweedfs")
    parser.add_argument("--only", choices=["transfers", "producers"])
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of the node")
    options = parser.parse_args()
    store = Minio() if options.store == "minio" else Seaweed(volume_megabytes=1024)
    with tempfile.TemporaryDirectory() as directory:
        quick = {"limits.archive.delay-max-ms": 2000, "log.retention.check.interval.ms": 1000}
        chosen = dict(setting.split("=", 1) for setting in options.set)
        node = Node(pathlib.Path(directory), {"archive": "s3://records", "archive.endpoint": store.endpoint, **quick, **chosen})
        node.environment = VARIABLES
        try:
            store.start()
            make_bucket(store.endpoint, "records")
            node.start()
            # A new SeaweedFS takes some 15 s for its first objects.
            produce(node, "first", True)
            if options.only != "producers":
                for partitions in (1, 6):
                    there_and_back(node, store, partitions)
            if options.only != "transfers":
                beside_producers(node)
        finally:
            node.kill()
            store.end()


if __name__ == "__main__":
    main()

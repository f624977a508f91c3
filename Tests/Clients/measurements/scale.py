"""What many partitions and groups cost three nodes: `python -m measurements.scale [--partitions N] [--groups N] [STEP...]`.

Prints one JSON line for each step.

Every partition has three replicas and one record. Every group has five committed offsets. The steps run in this order, all of them by default:

- rest: processor time, anonymous memory and descriptors of the busiest node, with no clients. Then, for as long again, the longest heartbeat.
- pages: Metadata of all topics, ListGroups, /metrics, `cluster status` and the console's pages. `stall_ms` is the longest that another client waited meanwhile.
- kill: the time until all partitions have leaders after SIGKILL, the cost of running without that node, its restart, and the return of its leaderships.
- stop: the same with SIGTERM, and the time that the node takes to stop.
"""

import argparse
import contextlib
import multiprocessing
import multiprocessing.sharedctypes
import multiprocessing.synchronize
import os
import pathlib
import struct
import tempfile
import time
from collections.abc import Callable, Iterator

from harness.admin import ask
from harness.batches import batch
from harness.cluster import Cluster
from harness.console import Api
from harness.figures import cpu, report
from harness.node import Node
from harness.wire import Reader, Wire, blob, string

STEPS = ["rest", "pages", "kill", "stop"]
PATIENCE = 900
PARTITION = struct.Struct(">hiii3ii")
"""A partition with three replicas in Metadata v4, up to the number of its in-sync replicas."""


def metadata(node: Node, topics: list[str] | None = None) -> bytes:
    names = struct.pack(">i", -1) if topics is None else struct.pack(">i", len(topics)) + b"".join(map(string, topics))
    with Wire(node.host, node.port, PATIENCE) as wire:
        return wire.call(3, 4, names + b"\0").data


def partitions(node: Node, topics: list[str] | None = None) -> list[tuple[int, int, int]]:
    """The leader, the preferred leader and the number of in-sync replicas of each partition. `Wire.metadata` would take seconds."""
    reader = Reader(metadata(node, topics))
    reader.i32(), reader.array(lambda: (reader.i32(), reader.string(), reader.i32(), reader.string())), reader.string(), reader.i32()
    found = []
    for _ in range(reader.i32()):
        reader.i16(), reader.string(), reader.i8()
        for _ in range(reader.i32()):
            _, _, leader, _, preferred, _, _, in_sync = PARTITION.unpack_from(reader.data, reader.at)
            reader.at += PARTITION.size + 4 * in_sync
            found.append((leader, preferred, in_sync))
    return found


def wait(what: str, condition: Callable[[], bool]) -> None:
    """Pauses for as long as a check took, so that the checks leave the nodes half a core."""
    end = time.monotonic() + PATIENCE
    while True:
        began = time.monotonic()
        if condition():
            return
        assert began < end, f"not within {PATIENCE} s: {what}"
        time.sleep(max(0.05, time.monotonic() - began))


@contextlib.contextmanager
def timed(what: str, cluster: Cluster) -> Iterator[dict[str, float]]:
    """Prints the seconds that the block took, the processor time of the busiest node, and the figures that the block adds."""
    before = {node.pid: cpu(node) for node in cluster.nodes if node.alive}
    figures: dict[str, float] = {}
    began = time.monotonic()
    yield figures
    seconds = time.monotonic() - began
    report(what, seconds=seconds, cpu_seconds=max(cpu(node) - before.get(node.pid, 0) for node in cluster.nodes if node.alive), **figures)


def produce(cluster: Cluster, topic: str, count: int) -> None:
    """Writes one record to each partition."""
    missing, records = set(range(count)), blob(batch([b"x" * 100]))

    def attempt() -> bool:
        leaders = partitions(cluster.nodes[0], [topic])
        for number, node in enumerate(cluster.nodes, 1):
            led = [index for index, (leader, _, _) in enumerate(leaders) if leader == number and index in missing]
            body = string(None) + struct.pack(">hii", -1, 30_000, 1) + string(topic) + struct.pack(">i", len(led))
            with Wire(node.host, node.port, PATIENCE) as wire:
                reader = wire.call(0, 7, body + b"".join(struct.pack(">i", index) + records for index in led))
            for _ in range(reader.i32()):
                reader.string()
                missing.difference_update(index for index, error, *_ in struct.iter_unpack(">ihqqq", reader.take(30 * reader.i32())) if error == 0)
        return not missing

    wait(f"{topic} has its records", attempt)


def fill(cluster: Cluster, count: int, per_topic: int, groups: int) -> None:
    topics = {f"topic-{first // per_topic}": min(per_topic, count - first) for first in range(0, count, per_topic)}
    with timed("create the partitions", cluster), Wire(cluster.host, cluster.port, PATIENCE) as wire:
        for topic, size in topics.items():
            assert (error := wire.create_topic(topic, size, replicas=3)) == 0, f"creating {topic}: error {error}"
    with timed("write a record to each", cluster):
        for topic, size in topics.items():
            produce(cluster, topic, size)
    if groups:
        with timed("commit offsets", cluster):
            cluster.nodes[0].martlet("bench", "groups", "--members", "0", "--offset-groups", str(groups), "--offsets", str(5 * groups), "--lists", "1")


def rest(what: str, cluster: Cluster, seconds: float) -> None:
    nodes = [node for node in cluster.nodes if node.alive]
    before = [cpu(node) for node in nodes]
    time.sleep(seconds)
    share = max(100 * (cpu(node) - used) / seconds for node, used in zip(nodes, before, strict=True))
    with stalls(nodes[0], pause=0.05) as figures:
        time.sleep(seconds)
    report(
        what,
        percent_of_a_core=share,
        megabytes=max(node.resident_bytes() for node in nodes) / 1e6,
        descriptors=max(len(os.listdir(f"/proc/{node.pid}/fd")) for node in nodes),
        **figures,
    )


def probe(host: str, port: int, pause: float, longest: "multiprocessing.sharedctypes.Synchronized[float]", done: multiprocessing.synchronize.Event) -> None:
    """Sends Heartbeats on two connections, which land on different cores. A group need not exist for its core to respond."""
    with Wire(host, port, PATIENCE) as one, Wire(host, port, PATIENCE) as other:
        while not done.wait(pause):
            for wire in (one, other):
                began = time.monotonic()
                wire.call(12, 0, string(f"probe-{wire.correlation}") + struct.pack(">i", 1) + string("member"))
                longest.value = max(longest.value, time.monotonic() - began)


@contextlib.contextmanager
def stalls(node: Node, pause: float = 0.002) -> Iterator[dict[str, float]]:
    """The longest heartbeat during the block. The probe is a process of its own, so that parsing a response here does not delay it."""
    longest, done = multiprocessing.Value("d", 0.0), multiprocessing.Event()
    process = multiprocessing.Process(target=probe, args=(node.host, node.port, pause, longest, done))
    process.start()
    figures: dict[str, float] = {}
    try:
        yield figures
    finally:
        done.set()
        process.join()
    assert process.exitcode == 0, "the probe failed"
    figures["stall_ms"] = 1000 * longest.value


def pages(cluster: Cluster) -> None:
    node = cluster.nodes[0]

    def metrics() -> str:
        status, text = ask(node, "/metrics", timeout=PATIENCE)
        assert status == 200, text
        return text

    def list_groups() -> bytes:
        with Wire(node.host, node.port, PATIENCE) as wire:
            return wire.call(16, 0, b"").data

    api = Api(node)
    requests: dict[str, Callable[[], str | bytes]] = {
        "Metadata": lambda: metadata(node),
        "ListGroups": list_groups,
        "/metrics": metrics,
        "cluster status": lambda: node.martlet("cluster", "status"),
        "console: cluster": lambda: api.call("cluster"),
        "console: topics": lambda: api.call("topics"),
        "console: groups": lambda: api.call("groups"),
    }
    for what, request in requests.items():
        with stalls(node) as figures:
            time.sleep(0.2)
            began = time.monotonic()
            size = len(request())
            seconds = time.monotonic() - began
        report(what, seconds=seconds, kB=size / 1000, **figures)


def restart(cluster: Cluster, node: Node, after: str) -> None:
    with timed(f"restart after {after}", cluster):
        node.start(PATIENCE)
    with timed(f"balanced after {after}", cluster):
        wait("the leaderships are balanced", lambda: all(leader == preferred and in_sync == 3 for leader, preferred, in_sync in partitions(cluster.nodes[0])))


def kill(cluster: Cluster, seconds: float) -> None:
    with timed("leaders after SIGKILL", cluster):
        cluster.nodes[2].kill()
        for node in cluster.nodes[:2]:
            wait("all partitions have leaders", lambda node=node: all(leader in (1, 2) for leader, _, _ in partitions(node)))
    time.sleep(3)
    rest("at rest without a node", cluster, seconds)
    restart(cluster, cluster.nodes[2], "SIGKILL")


def stop(cluster: Cluster) -> None:
    with timed("graceful stop", cluster) as figures:
        figures["exit_status"] = cluster.nodes[1].stop(PATIENCE)
    with timed("leaders after SIGTERM", cluster):
        wait("all partitions have leaders", lambda: all(leader in (1, 3) for leader, _, _ in partitions(cluster.nodes[0])))
    restart(cluster, cluster.nodes[1], "SIGTERM")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("steps", nargs="*", metavar="STEP")
    parser.add_argument("--partitions", type=int, default=10_000)
    parser.add_argument("--per-topic", type=int, default=1000, help="partitions of each topic")
    parser.add_argument("--groups", type=int, default=0)
    parser.add_argument("--seconds", type=float, default=30, help="how long to measure at rest")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of the nodes")
    parser.add_argument("--directory", help="where the nodes keep their data; the temporary directory by default")
    options = parser.parse_args()
    steps = options.steps or STEPS
    if not set(steps) <= set(STEPS):
        parser.error(f"the steps are {', '.join(STEPS)}")
    with tempfile.TemporaryDirectory(dir=options.directory) as directory:
        cluster = Cluster(pathlib.Path(directory), config=dict(setting.split("=", 1) for setting in options.set))
        try:
            cluster.start()
            fill(cluster, options.partitions, options.per_topic, options.groups)
            time.sleep(3)
            if "rest" in steps:
                rest("at rest", cluster, options.seconds)
            if "pages" in steps:
                pages(cluster)
            if "kill" in steps:
                kill(cluster, options.seconds / 3)
            if "stop" in steps:
                stop(cluster)
        finally:
            for node in cluster.nodes:
                node.kill()


if __name__ == "__main__":
    main()

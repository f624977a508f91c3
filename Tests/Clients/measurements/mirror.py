"""The figures of mirrors on three nodes: `python -m measurements.mirror [--scale S] [backlog|lag|forwarding|rest|migration|crashes]...`.

The source is a second cluster of three nodes, or MARTLET_MIRROR_SOURCE. A scale below 1 gives a short trial.
"""

import argparse
import concurrent.futures
import contextlib
import functools
import json
import pathlib
import statistics
import subprocess
import tempfile
import time
from typing import Any

from confluent_kafka import Producer

from harness.batches import headers
from harness.figures import cpu, report
from harness.migration import Migration, fill_special_topics
from harness.mirror import SETTINGS, Link, Site, martlet_site, source_site
from harness.waiting import until
from harness.wire import Wire

PARTITIONS = 6


def bench(site: Site, topic: str, records: int, *options: str) -> dict[str, Any]:
    return json.loads(site.run("bench", "produce", "--topic", topic, "--records", str(records), *options).stdout)


def connect(site: Site, stack: contextlib.ExitStack) -> list[Wire]:
    return [stack.enter_context(Wire(host, int(port))) for host, port in (address.rsplit(":", 1) for address in site.address.split(","))]


def backlog(link: Link, scale: float) -> None:
    """The time runs from the creation of the mirrored topic to the last record that a consumer can fetch."""
    records, topic = int(10_000_000 * scale), link.source.create(link.name, PARTITIONS)
    bench(link.source, topic, records)
    ends = {partition["partition"]: partition["logEnd"] for partition in link.source.describe(topic)["partitions"] if partition["logEnd"]}
    produced = bench(link.target, "direct", records)["recordsPerSecond"]
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as pool:
        wires = connect(link.target, stack)

        # ListOffsets would not do, because a mirror returns the source's end.
        def has(partition: int, offset: int) -> bool:
            return any(wire.fetch(topic, partition, offset, max_bytes=1, max_wait_ms=0)[2] for wire in wires)

        created, creation = time.monotonic(), pool.submit(link.create)
        until("the topic exists", lambda: wires[0].metadata([topic])["topics"][0]["partitions"], pause=0.005)
        began = time.monotonic()
        for partition, end in ends.items():
            until("the copy ends", functools.partial(has, partition, end - 1), timeout=600, pause=0.02)
        ended = time.monotonic()
        creation.result()
    rate = records / (ended - began)
    report("backlog", copied_per_second=rate, produced_per_second=produced, ratio=rate / produced, ratio_with_creation=records / (ended - created) / produced)


def arrivals(site: Site, topic: str, end: float) -> dict[int, float]:
    """When a consumer that follows partition 0 gets each batch, by its offset."""
    times, offset = {}, 0
    with contextlib.ExitStack() as stack:
        wires = connect(site, stack)
        while time.monotonic() < end:
            error, _, data = wires[0].fetch(topic, 0, offset)
            now = time.monotonic()
            if error:
                wires.append(wires.pop(0))
            for batch in headers(data):
                times[batch["base"]], offset = now, batch["last"] + 1
    return times


def lag(link: Link, scale: float) -> None:
    """How much later a consumer gets a record from the mirror than from the source. It samples one of the six partitions."""
    seconds, topic = max(3, int(30 * scale)), link.source.create(link.name, PARTITIONS)
    bench(link.source, topic, 60, "--batch-records", "1")
    link.create()
    link.wait_until_copied(topic, PARTITIONS)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        readers = [pool.submit(arrivals, site, topic, time.monotonic() + seconds + 5) for site in (link.source, link.target)]
        rate = bench(link.source, topic, 10_000 * seconds, "--rate", "10000")["recordsPerSecond"]
    there, here = (reader.result() for reader in readers)
    delays = [1000 * (here.get(offset, float("inf")) - at) for offset, at in there.items()]
    report("lag", records_per_second=rate, p50_ms=statistics.median(delays), p99_ms=sorted(delays)[len(delays) * 99 // 100], max_ms=max(delays))


def synchronous_rate(site: Site, topic: str, seconds: float) -> float:
    """Of ten producers that each write one record at a time to partition 0."""
    producers = [site.producer({"linger.ms": 0}) for _ in range(10)]
    for producer in producers:
        site.write(topic, 1, producer=producer)
    end = time.monotonic() + seconds

    def count(producer: Producer) -> int:
        written = 0
        while time.monotonic() < end:
            written += len(site.write(topic, 1, producer=producer))
        return written

    with concurrent.futures.ThreadPoolExecutor(len(producers)) as pool:
        return sum(pool.map(count, producers)) / seconds


def forwarding(link: Link, scale: float) -> None:
    """The goal is 0.8 of the direct rate. The mirror copies the records in both runs."""
    seconds, topic = max(2, 10 * scale), link.source.create(link.name)
    link.source.write(topic, 1)
    link.create()
    link.wait_until_copied(topic)
    direct, forwarded = (synchronous_rate(site, topic, seconds) for site in (link.source, link.target))
    report("forwarding", direct_per_second=direct, forwarded_per_second=forwarded, ratio=forwarded / direct)


def connections(link: Link) -> int:
    """From all nodes to the source."""
    ports = {address.rsplit(":", 1)[1] for address in link.source.address.split(",")}
    lines = subprocess.run(["ss", "-Htnp", "state", "established"], capture_output=True, text=True, check=True).stdout.splitlines()
    return sum(line.split()[3].rsplit(":", 1)[1] in ports and any(f"pid={node.pid}," in line for node in link.target.nodes) for line in lines)


def rest(link: Link, scale: float) -> None:
    topics, seconds = max(1, int(100 * scale)), max(5, 30 * scale)
    for number in range(topics):
        link.source.create(f"{link.name}-{number}", 100)
    link.create()
    until("all are mirrored", lambda: [topic["lagRecords"] for topic in link.status()["topics"]] == [0] * topics, timeout=600, pause=2)
    time.sleep(seconds)
    before = [cpu(node) for node in link.target.nodes]
    time.sleep(seconds)
    shares = [100 * (cpu(node) - used) / seconds for node, used in zip(link.target.nodes, before)]
    report("at rest", partitions=100 * topics, mean_cpu_percent=statistics.mean(shares), max_cpu_percent=max(shares), connections=connections(link))


def migrate(link: Link, crashes: bool) -> None:
    special = fill_special_topics(link.source, link.name)
    with contextlib.closing(Migration(link, crashes)) as migration:
        migration.move_in()
        migration.promote()
        records = migration.check(link.target)
    for topic in special.values():
        assert link.target.records(topic) == link.source.records(topic), topic
    for name, began, ended in migration.steps[1:]:
        report(name, seconds=ended - began, **migration.pauses(began, ended))
    began, ended = migration.steps[1][1], migration.steps[-1][2]
    report("the whole migration", minutes=(ended - began) / 60, records=records, **migration.pauses(began, ended))


FIGURES = {"backlog": backlog, "lag": lag, "forwarding": forwarding, "rest": rest}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--scale", type=float, default=1)
    parser.add_argument("steps", nargs="*", default=[*FIGURES, "migration"])
    arguments = parser.parse_args()
    if unknown := set(arguments.steps) - {*FIGURES, "migration", "crashes"}:
        parser.error(f"unknown steps: {', '.join(unknown)}")
    for step in arguments.steps:
        with (
            tempfile.TemporaryDirectory() as directory,
            source_site(pathlib.Path(directory, "source"), {} if step in FIGURES else SETTINGS) as source,
            martlet_site(pathlib.Path(directory, "target"), {}) as target,
        ):
            if step in FIGURES:
                FIGURES[step](Link(source, target), arguments.scale)
            else:
                migrate(Link(source, target), crashes=step == "crashes")

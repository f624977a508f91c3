"""Latency and throughput on a cloud volume: `python -m measurements.volume PART`. Needs root. Prints one JSON line for each run.

  steady    the p99 from producer to consumer, without limits and then with 125 MB/s and 3,000 operations
  backlog   the p99 of such clients and of offset commits on that volume, alone and then beside a consumer of uncached records
  catch-up  the same on three nodes, beside a follower that returns
  bypass    the throughput with default settings, through the journal alone, and with every batch bypassing it
"""

import argparse
import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from harness.cluster import Cluster
from harness.members import Group, MemberProcess
from harness.node import binary
from measurements.disk import commit_figures, show
from measurements.slow_volumes import DEVICES, UNLIMITED, Speed, Volume, run

CLOUD = Speed(125, 3000)
PATHS: dict[str, dict[str, object]] = {
    "default": {},
    "journal": {"limits.journal.bypass-bytes-min": "1GiB"},
    "bypass": {"limits.journal.bypass-bytes-min": "2KiB"},
}


class Stage:
    """A running cluster, in which each node has a volume of its own."""

    def __init__(self, cluster: Cluster, volumes: list[Volume]):
        self.cluster, self.volumes = cluster, volumes

    def limit(self, speed: Speed) -> None:
        for volume in self.volumes:
            volume.limit(speed)

    def command(self, kind: str, topic: str, *arguments: object) -> list[str]:
        address = ",".join(node.address for node in self.cluster.nodes if node.alive)
        return [binary(), "bench", kind, "--bootstrap", address, "--topic", topic, *map(str, arguments)]

    def bench(self, kind: str, topic: str, *arguments: object) -> dict[str, Any]:
        return json.loads(subprocess.run(self.command(kind, topic, *arguments), stdout=subprocess.PIPE, check=True).stdout)

    def produce(self, topic: str, partitions: int, megabytes: int, batch: int, *arguments: object) -> dict[str, Any]:
        sizes = ["--records", megabytes * 1000, "--record-bytes", 1000, "--batch-records", batch]
        return self.bench("produce", topic, "--partitions", partitions, *sizes, *arguments)

    def latency(self, partitions: int, megabytes: int, seconds: float) -> dict[str, float]:
        load = ["--rate", megabytes * 1000, "--record-bytes", 1000, "--linger", 5, "--seconds", seconds, "--warm-up", 1]
        return self.bench("latency", "steady", "--partitions", partitions, *load)["latencyMs"]

    def fill_journal(self, partitions: int) -> None:
        """Until checkpoints are running."""
        self.latency(partitions, 30, 8)

    def drop_cache(self) -> None:
        for volume in self.volumes:
            run("sync", "--file-system", volume.place)
            for path in volume.place.glob("data/partitions/*/*.log"):
                with path.open("rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


@contextlib.contextmanager
def staged(options: argparse.Namespace, nodes: int, settings: dict[str, object] | None = None) -> Iterator[Stage]:
    with tempfile.TemporaryDirectory(dir="/dev/shm") as name, contextlib.ExitStack() as stack:
        folder = pathlib.Path(name)
        cluster = Cluster(folder, nodes, dict(setting.split("=", 1) for setting in options.set) | (settings or {}))
        cluster.replicas = nodes
        volumes = [DEVICES[options.device](folder / f"volume-{number}", options.file_system) for number in range(nodes)]
        stage = Stage(cluster, [stack.enter_context(volume) for volume in volumes])
        for node, volume in zip(cluster.nodes, stage.volumes):
            (volume.place / "data").mkdir()
            (node.directory / "data").symlink_to(volume.place / "data")
            node.program = options.server
        stack.callback(cluster.end)
        stack.callback(stage.limit, UNLIMITED)
        cluster.start()
        yield stage


def steady(options: argparse.Namespace) -> None:
    for nodes, partitions, rate in itertools.product(options.nodes, options.partitions, options.rates):
        with staged(options, nodes) as stage:
            stage.fill_journal(partitions)
            free = stage.latency(partitions, rate, min(60, options.seconds))
            stage.limit(CLOUD)
            began, before = time.monotonic(), stage.volumes[0].writes()
            limited = stage.latency(partitions, rate, options.seconds)
            operations, written = ((late - early) / (time.monotonic() - began) for early, late in zip(before, stage.volumes[0].writes()))
        figures = {name: limited[name] for name in ("p50", "p99", "p999")}
        figures |= {"p99_unlimited": free["p99"], "p999_unlimited": free["p999"], "ratio": limited["p99"] / free["p99"]}
        show({"nodes": nodes, "partitions": partitions, "mb_per_second": rate, "operations": operations, "mb_written": written / 1e6, **figures})


def neighbours(stage: Stage, member: MemberProcess, seconds: float) -> dict[str, float]:
    began = time.time()
    return {"p99": stage.latency(100, 10, seconds)["p99"], "commit_p99": commit_figures(member, began + 1)["commit_p99_ms"]}


def committing(stage: Stage) -> Group:
    return Group(stage.cluster, "confluent", 1, commit="count", every=0.01)


def show_neighbours(alone: dict[str, float], beside: dict[str, float], **figures: object) -> None:
    show({**beside, **{f"{name}_alone": alone[name] for name in alone}, **{f"{name}_ratio": beside[name] / alone[name] for name in alone}, **figures})


def backlog(options: argparse.Namespace) -> None:
    with staged(options, 1) as stage, committing(stage) as group:
        member = group.working(1)[0]
        megabytes = int(options.seconds * 60)
        stage.produce("backlog", 6, megabytes, 500)
        stage.fill_journal(100)
        stage.limit(CLOUD)
        alone = neighbours(stage, member, options.seconds)
        stage.drop_cache()
        with subprocess.Popen(stage.command("consume", "backlog"), stdout=subprocess.PIPE) as reader:
            beside = neighbours(stage, member, options.seconds)
            seconds = json.loads(reader.communicate()[0])["seconds"]
    show_neighbours(alone, beside, backlog_mb_per_second=megabytes / seconds)


def catch_up(options: argparse.Namespace) -> None:
    # The follower would otherwise take its leaderships back during the measurement.
    with staged(options, 3, {"leader-return-delay-ms": 600_000}) as stage, committing(stage) as group:
        member = group.working(1)[0]
        stage.produce("backlog", 6, 1, 500)
        stage.fill_journal(100)
        follower = stage.cluster.nodes[2]
        follower.stop()
        follower.start()
        stage.cluster.wait_healthy()
        stage.limit(CLOUD)
        alone = neighbours(stage, member, options.seconds)
        follower.stop()
        stage.limit(UNLIMITED)
        stage.produce("backlog", 6, int(options.seconds * 60), 500)
        stage.drop_cache()
        stage.limit(CLOUD)
        follower.start()
        began = time.monotonic()
        beside = neighbours(stage, member, options.seconds)
        was_behind = any(stage.cluster.problems(node) for node in stage.cluster.nodes)
        stage.cluster.wait_healthy(600)
        show_neighbours(alone, beside, was_behind_throughout=was_behind, in_sync_within_seconds=time.monotonic() - began)


def bypass(options: argparse.Namespace) -> None:
    for speed, batch in itertools.product([Speed(100, 500), Speed(400, 3000), CLOUD], options.batches):
        rates = {}
        for path, settings in PATHS.items():
            with staged(options, 1, settings) as stage:
                stage.produce("load", 24, 200, 30, "--connections", 2, "--depth", 1)
                stage.limit(speed)
                # The first run shows how much the second needs in order to last.
                megabytes = 30
                for _ in range(2):
                    rates[path] = megabytes / stage.produce("load", 24, megabytes, batch, "--connections", 8, "--depth", 5)["seconds"]
                    megabytes = int(rates[path] * options.seconds) + 1
        ratio = rates["default"] / max(rates["journal"], rates["bypass"])
        show({"device_mb_per_second": speed.megabytes, "operations": speed.operations, "batch_kb": batch, **rates, "ratio": ratio})


PARTS = {"steady": steady, "backlog": backlog, "catch-up": catch_up, "bypass": bypass}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("part", choices=PARTS)
    parser.add_argument("--device", choices=DEVICES, default="sliced", help="see slow_volumes.py; only `queued` limits reads")
    parser.add_argument("--file-system", choices=["ext4", "xfs"], default="ext4")
    parser.add_argument("--server", default=binary(), help="another build to measure, such as the last release")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting for the nodes")
    parser.add_argument("--seconds", type=float, default=15, help="the length of a measurement")
    parser.add_argument("--nodes", type=int, nargs="+", default=[1, 3], help="for steady")
    parser.add_argument("--partitions", type=int, nargs="+", default=[6, 100, 1000], help="for steady")
    parser.add_argument("--rates", type=int, nargs="+", default=[10, 30], help="for steady, in MB/s")
    parser.add_argument("--batches", type=int, nargs="+", default=[16, 80, 500], help="for bypass, in kB")
    options = parser.parse_args()
    PARTS[options.part](options)


if __name__ == "__main__":
    main()

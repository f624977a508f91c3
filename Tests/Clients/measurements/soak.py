"""Keeps three nodes with TLS and tiered storage under a light, mixed load: `python -m measurements.soak [--minutes 120] [--directory FOLDER]`.

Nodes 2 and 3 are killed or stopped in turn. The soak fails if a record or offset is wrong, or if something on node 1, which is never restarted, keeps
growing. Caches fill within 20 minutes and the archive within 50, so only a run of two hours judges growth. Resident memory can take longer to
level off, so the soak continues for up to eight hours while only that grows. It prints one JSON line a minute.
"""

import argparse
import itertools
import json
import os
import pathlib
import random
import statistics
import sys
import tempfile
import time

from harness import store
from harness.admin import Metrics
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.figures import cpu
from harness.node import Node
from measurements import heap
from measurements.soak_applications import Applications

Sample = dict[str, float]

BUCKET = "records"
SETTINGS = {
    "archive": f"s3://{BUCKET}/soak",
    "auto.create.topics.enable": False,
    "producer.id.expiration.ms": 300_000,
    "transactional.id.expiration.ms": 180_000,
    "transaction.remove.expired.transaction.cleanup.interval.ms": 30_000,
    "offsets.retention.minutes": 3,
    "offsets.retention.check.interval.ms": 30_000,
    "offsets.history.retention.minutes": 4,
    "log.retention.check.interval.ms": 15_000,
    "limits.archive.delay-max-ms": 30_000,
    "limits.archive.keep-replaced-ms": 120_000,
    "limits.archive.merge-objects-min": 4,
    "limits.archive.audit-interval-ms": 300_000,
    "limits.scrub.interval-ms": 600_000,
    "limits.journal.segment-bytes": "8MiB",
    "limits.record-log.aborted-per-segment": 20,
    "limits.record-log.node-tail-bytes-max": "2MiB",
}
GROWTH_MAX = {
    "heapBytes": 1.1,
    "memoryBytes": 1.1,
    "descriptors": 1.1,
    "mappings": 1.1,
    "threads": 1.0,
    "files": 1.1,
    "diskBytes": 1.1,
    "series": 1.05,
    "objects": 1.1,
    "archiveBytes": 1.1,
    "idleCpuMsPerSecond": 1.25,
}
"""By what factor the median of the last quarter may exceed that of the second."""
MINUTES_TO_JUDGE_GROWTH = 120
MINUTES_FOR_MEMORY_TO_LEVEL_OFF = 480
"""A node below 64 MiB returns no free memory to the system (MemoryReturn.swift), so its allocator's free lists fill slowly."""
MINUTES_BETWEEN_RESTARTS = 3
MINUTES_BETWEEN_IDLE_SAMPLES = 5


def still_growing(samples: list[Sample]) -> dict[str, tuple[float, float]]:
    """The figures that exceed `GROWTH_MAX`, each with its early and its late value."""
    quarter = len(samples) // 4
    parts = samples[quarter : 2 * quarter], samples[-quarter:]
    found = {}
    for figure, factor in GROWTH_MAX.items():
        early, late = (statistics.median(sample[figure] for sample in part if figure in sample) for part in parts)
        if late > early * factor:
            found[figure] = (early, late)
    return found


def is_over(samples: list[Sample], minutes: int) -> bool:
    """Whether a soak that was asked to run for `minutes` has enough samples, of which there is one for each minute."""
    if len(samples) < minutes:
        return False
    may_continue = MINUTES_TO_JUDGE_GROWTH <= len(samples) < MINUTES_FOR_MEMORY_TO_LEVEL_OFF
    return not may_continue or still_growing(samples).keys() != {"memoryBytes"}


def disk_usage(node: Node) -> Sample:
    files = size = 0
    for folder, folders, names in os.walk(node.directory / "data"):
        files += len(folders) + len(names)
        for name in names:
            try:
                size += os.stat(os.path.join(folder, name)).st_blocks * 512
            except FileNotFoundError:  # Retention has deleted it meanwhile.
                files -= 1
    return {"files": files, "diskBytes": size}


def usage(node: Node, endpoint: str) -> Sample:
    process = pathlib.Path(f"/proc/{node.pid}")
    pages = store.client(endpoint).get_paginator("list_objects_v2").paginate(Bucket=BUCKET)
    objects = [entry["Size"] for page in pages for entry in page.get("Contents", [])]
    return {
        "heapBytes": heap.used_bytes(node.pid),
        "memoryBytes": node.resident_bytes(),
        "descriptors": len(os.listdir(process / "fd")),
        "mappings": len((process / "maps").read_text().splitlines()),
        "threads": len(os.listdir(process / "task")),
        **disk_usage(node),
        "series": sum(len(series) for series in Metrics(node).samples.values()),
        "objects": len(objects),
        "archiveBytes": sum(objects),
    }


def idle_cpu(node: Node, applications: Applications) -> Sample:
    """Pauses the applications, whose connections and group members stay."""
    seconds = 8
    applications.awake.clear()
    time.sleep(6)
    before = cpu(node)
    time.sleep(seconds)
    used = cpu(node) - before
    applications.awake.set()
    return {"idleCpuMsPerSecond": round(1000 * used / seconds, 1)}


def restart(cluster: Cluster, number: int) -> None:
    """Kills nodes 2 and 3, then stops them gracefully, and so on."""
    node = cluster.nodes[1 + number % 2]
    if number % 4 < 2:
        node.kill()
    else:
        assert node.stop() == 0, node.log_tail()
    time.sleep(random.choice([1, 12, 40]))
    node.start()


def soak(cluster: Cluster, endpoint: str, minutes: int) -> bool:
    applications = Applications(cluster)
    applications.start()
    began, samples, restarts = time.monotonic(), [], itertools.count()
    while not is_over(samples, minutes):
        minute = len(samples) + 1
        if minute % MINUTES_BETWEEN_RESTARTS == 0:
            restart(cluster, next(restarts))
        time.sleep(max(0, began + 60 * minute - time.monotonic()))
        for node in cluster.nodes:
            node.check_alive()
        sample = usage(cluster.nodes[0], endpoint)
        if minute % MINUTES_BETWEEN_IDLE_SAMPLES == 0:
            sample |= idle_cpu(cluster.nodes[0], applications)
        samples.append(sample)
        print(json.dumps({"minute": minute, **sample}), flush=True)
    applications.finish()
    growing = still_growing(samples) if minutes >= MINUTES_TO_JUDGE_GROWTH else None
    records = sum(partitions.total() for partitions in applications.acknowledged.values())
    result = {"minutes": len(samples), "restarts": next(restarts), "records": records, "faults": len(applications.faults)}
    print(json.dumps(result | {"stillGrowing": "not judged" if growing is None else growing, "counts": dict(sorted(applications.counts.items()))}))
    return not applications.faults and not growing


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=int, default=120)
    parser.add_argument("--directory", type=pathlib.Path, help="keep the nodes' data and logs in this new folder")
    options = parser.parse_args()
    objects = store.Minio()
    with tempfile.TemporaryDirectory() as scratch:
        directory = options.directory or pathlib.Path(scratch)
        cluster = Cluster(directory, config=SETTINGS | {"archive.endpoint": objects.endpoint}, certificates=Certificates(directory / "certificates"))
        try:
            objects.start()
            store.make_bucket(objects.endpoint, BUCKET)
            for node in cluster.nodes:
                node.environment = store.VARIABLES
            cluster.start()
            has_passed = soak(cluster, objects.endpoint, options.minutes)
        finally:
            cluster.end()
            objects.end()
    sys.exit(0 if has_passed else 1)


if __name__ == "__main__":
    main()

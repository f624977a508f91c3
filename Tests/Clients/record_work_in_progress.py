"""Records data directories in which the last release's program leaves work unfinished. Run it by hand for a new release.

usage: record_work_in_progress.py      writes the data sets of upgrades/test_work_in_progress.py to released/RELEASE
"""

import contextlib
import json
import os
import pathlib
import subprocess
import tarfile
import tempfile
from collections.abc import Iterator

import zstandard

from harness import unfinished
from harness.cluster import Cluster
from harness.racks import report
from harness.released import LAST, Release, unpack_last_program
from harness.waiting import DEADLINE, until

NOTHING_EXPIRES = ("log.retention.ms=-1", "offsets.retention.minutes=2147483647")


def pack(folders: dict[str, pathlib.Path], path: pathlib.Path) -> None:
    """Keeps hard links, which journal references need."""
    for folder in folders.values():
        (folder / "fingerprint").unlink(missing_ok=True)  # With it, a node would take the unpacked files for a restored backup.
    with zstandard.ZstdCompressor(level=19).stream_writer(open(path, "wb")) as stream, tarfile.open(fileobj=stream, mode="w|") as archive:
        for name, folder in folders.items():
            archive.add(folder, name, filter=lambda member: member.replace(uid=0, gid=0, uname="", gname="", deep=False))


@contextlib.contextmanager
def recording(release: Release, data_set: str, nodes: int) -> Iterator[Cluster]:
    """Starts a cluster. Afterwards it kills the nodes that still run, and packs all data directories."""
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(pathlib.Path(directory), nodes, {**unfinished.CONFIG, "cores": 2})
        try:
            cluster.start()
            until("the feature level has risen", lambda: all(report(node).get("featureLevel") == release.feature_level for node in cluster.nodes))
            cluster.nodes[0].martlet("cluster", "configure", *NOTHING_EXPIRES)
            yield cluster
        finally:
            cluster.end()
        pack({node.directory.name: node.directory / "data" for node in cluster.nodes}, release.folder / f"{data_set}.tar.zst")


def write_listing(release: Release, data_set: str, listing: dict[str, object]) -> None:
    (release.folder / f"{data_set}.json").write_text(json.dumps(listing, sort_keys=True) + "\n")


def record_references(release: Release, nodes: int) -> None:
    with recording(release, f"references-{nodes}", nodes) as cluster:
        cluster.nodes[0].martlet("topics", "create", "t", "--partitions", "1", "--replication-factor", str(nodes))
        for value in unfinished.REFERENCED_VALUES:
            unfinished.append(cluster, value)
        cluster.end()
        for node in cluster.nodes:
            command = [os.environ["MARTLET_BIN"], "dump", "journal", str(node.directory / "data")]
            assert "of partitions/" in subprocess.check_output(command, text=True, timeout=DEADLINE)


def record_streams_group(release: Release) -> None:
    with recording(release, "streams-group", 3) as cluster:
        first = cluster.nodes[0]
        first.martlet("topics", "create", "lines", "--partitions", "2")
        for setting in ("num.standby.replicas=1", "initial.rebalance.delay.ms=0", "session.timeout.ms=60000"):
            first.martlet("groups", "configure", "counter", "--config", f"streams.{setting}")
        with unfinished.streams_member(cluster, "anna") as anna, unfinished.streams_member(cluster, "bert") as bert:
            write_listing(release, "streams-group", {"members": unfinished.assignment(anna, bert)})
            until("the commit is accepted", lambda: anna.commit("lines", {0: 1}) == [0])
        # The first node then replays the release's log entries, and the others load the release's checkpoints.
        first.kill()
        for node in cluster.nodes[1:]:
            assert node.stop() == 0


def record_balancing_run(release: Release) -> None:
    with recording(release, "balancing", 4) as cluster:
        first = cluster.nodes[0]
        first.martlet("cluster", "configure", "auto.balance.mode=off")
        unfinished.create_unbalanced(cluster, "t", 2_000_000)
        # The leaders would otherwise send the records from memory, without the throttle.
        for node in cluster.nodes:
            node.stop()
        cluster.start()
        first.martlet("cluster", "configure", f"{unfinished.THROTTLE}=1000")
        first.martlet("cluster", "balance", "--no-wait")
        until("three replicas are on their way", lambda: len(unfinished.moves(cluster)) == 3, pause=0.5)
        write_listing(release, "balancing", {"moves": unfinished.moves(cluster)})
        for node in cluster.nodes:
            assert node.stop() == 0


def record(release: Release) -> None:
    """With the program in MARTLET_BIN."""
    for nodes in (1, 3):
        record_references(release, nodes)
    record_streams_group(release)
    record_balancing_run(release)


def main() -> None:
    with tempfile.TemporaryDirectory() as directory:
        os.environ["MARTLET_BIN"] = unpack_last_program(pathlib.Path(directory))
        record(LAST)


if __name__ == "__main__":
    main()

"""The data of every release, and the program of the last one. Tests/Clients/released/README.md describes the files."""

import dataclasses
import json
import os
import pathlib
import shutil
import tarfile
from typing import Any

import pytest
import zstandard

from harness import store
from harness.cluster import Cluster
from harness.logins import SCRAM_256, SCRAM_512
from harness.node import ROOT, Node

BUILT = ROOT / ".build/released"
"""Where scripts/prepare/released puts the program."""
PREBUILT = pathlib.Path(os.environ.get("MARTLET_SHARED", ROOT.parent / "shared")) / "released"

ARCHIVE = "s3://store/martlet"
"""The archive of the data set `archived`."""


@dataclasses.dataclass(frozen=True)
class Release:
    """What a release stored. It has no program: only the last release runs beside this version (`unpack_last_program`)."""

    name: str
    feature_level: int
    """The highest that it supports."""
    config: dict[str, object]
    """The node settings that its stored data needs."""

    @property
    def folder(self) -> pathlib.Path:
        return ROOT / "Tests/Clients/released" / self.name

    def unpack_data(self, data_set: str, directory: pathlib.Path) -> None:
        """Extracts the directories of a data set, each under its own name."""
        with open(self.folder / f"{data_set}.tar.zst", "rb") as packed, zstandard.ZstdDecompressor().stream_reader(packed) as stream:
            with tarfile.open(fileobj=stream, mode="r|") as archive:
                archive.extractall(directory, filter="data")

    def stored(self, data_set: str) -> dict[str, Any]:
        """The topics and groups of a data set, as they were listed when it was written."""
        return json.loads((self.folder / f"{data_set}.json").read_text())

    def recorded(self, case: str) -> dict[str, Any]:
        """See record_contents.py."""
        return json.loads((self.folder / "contents.json").read_text())[case]

    def access(self) -> dict[str, list[dict[str, Any]]]:
        """The users, ACLs and quotas of its data sets, by the command that lists them."""
        lines = (self.folder / "access.json").read_text().splitlines()
        return dict(zip(("users", "acls", "quotas"), map(json.loads, lines), strict=True))

    def start_node(self, node: Node) -> None:
        """Starts a new node on the data set `one-node`."""
        self.unpack_data("one-node", node.directory)
        shutil.move(node.directory / "one", node.directory / "data")
        node.start()

    def unpack_nodes(self, data_set: str, cluster: Cluster) -> None:
        """Gives each node of a new cluster its data directory from a data set."""
        unpacked = cluster.directory / "unpacked"
        self.unpack_data(data_set, unpacked)
        for number, node in enumerate(cluster.nodes, 1):
            shutil.move(unpacked / f"node-{number}", node.directory / "data")

    def start_cluster(self, cluster: Cluster, data_set: str = "three-nodes") -> None:
        """Starts a new cluster on a data set."""
        self.unpack_nodes(data_set, cluster)
        cluster.start()

    def archive_config(self, endpoint: str) -> dict[str, object]:
        """The settings of a node for `start_with_archive`."""
        return {**self.config, "archive": ARCHIVE, "archive.endpoint": endpoint}

    def start_with_archive(self, node: Node, endpoint: str, *, with_data: bool) -> None:
        """Uploads the objects of the data set `archived`, and starts a new node on its data directory or on an empty one."""
        self.unpack_data("archived", node.directory)
        store.make_bucket(endpoint, "store")
        upload(node.directory / "bucket", endpoint, "store")
        if with_data:
            shutil.move(node.directory / "archived", node.directory / "data")
        node.environment = store.VARIABLES
        node.start()


def upload(objects: pathlib.Path, endpoint: str, bucket: str) -> None:
    """Each file in the folder becomes an object, named by its relative path."""
    s3 = store.client(endpoint)
    for path in sorted(path for path in objects.rglob("*") if path.is_file()):
        s3.put_object(Bucket=bucket, Key=str(path.relative_to(objects)), Body=path.read_bytes())


def restore_archive(node: Node, endpoint: str) -> str:
    """Runs `martlet archive restore` against the node, and returns its output."""
    return node.martlet("archive", "restore", "--archive", ARCHIVE, "--archive-endpoint", endpoint, **store.VARIABLES)


def drop_restore_ids(topics: dict[str, Any]) -> None:
    """The id of a restore is random. It ends the setting `archive.origin` of each restored topic."""
    for topic in topics.values():
        topic["settings"]["archive.origin"] = topic["settings"]["archive.origin"].partition(":restore=")[0]


V0_1 = Release("0.1.0", feature_level=1, config={})
V0_2 = Release(
    "0.2.0",
    feature_level=9,
    config={
        "sasl.enabled.mechanisms": f"{SCRAM_256},{SCRAM_512}",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
    },
)
V0_3 = Release("0.3.0", feature_level=10, config=V0_2.config)
V0_4 = Release("0.4.0", feature_level=14, config=V0_2.config)
V0_5 = Release("0.5.0", feature_level=15, config=V0_2.config)
V0_6 = Release("0.6.0", feature_level=17, config=V0_2.config)
V0_7 = Release("0.7.0", feature_level=18, config=V0_2.config)
V0_8 = Release("0.8.0", feature_level=19, config=V0_2.config)
RELEASES = [V0_1, V0_2, V0_3, V0_4, V0_5, V0_6, V0_7, V0_8]
LAST = RELEASES[-1]


def unpack_last_program(directory: pathlib.Path) -> str:
    """Puts the last release's program into the directory, and returns its path. Skips the test if there is none, unless it must be there."""
    commit = (LAST.folder / "commit").read_text()[:8]
    program, built, prebuilt = directory / f"martlet-{LAST.name}", BUILT / LAST.name / "martlet", PREBUILT / commit / "martlet.zst"
    if built.exists():
        shutil.copyfile(built, program)
    elif prebuilt.exists():
        with open(prebuilt, "rb") as packed, open(program, "wb") as file:
            zstandard.ZstdDecompressor().copy_stream(packed, file)
    else:
        end_test = pytest.fail if PREBUILT.is_dir() or os.environ.get("NEEDS_RELEASES") else pytest.skip
        end_test(f"the program of release {LAST.name} is missing: `scripts/prepare/released` builds it from commit {commit}")
    program.chmod(0o755)
    return str(program)

"""The releases: their programs, and the data that they wrote. Tests/Clients/released/README.md describes the files."""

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
"""Where scripts/prepare/released puts the programs."""
PREBUILT = pathlib.Path(os.environ.get("MARTLET_SHARED", ROOT.parent / "shared")) / "released"

ARCHIVE = "s3://store/martlet"
"""The archive of the data set `archived`."""


@dataclasses.dataclass(frozen=True)
class Release:
    """Its program's version string does not identify it: 0.2.0 prints 0.1.0."""

    name: str
    prebuilt: str
    """The path of its compressed program in PREBUILT."""
    feature_level: int
    """The highest that it supports."""
    config: dict[str, object]
    """The node settings that its stored data needs."""

    @property
    def folder(self) -> pathlib.Path:
        return ROOT / "Tests/Clients/released" / self.name

    def unpack_program(self, directory: pathlib.Path) -> str:
        """Puts its program into the directory, and returns the path. Skips the test if there is none, unless NEEDS_RELEASES is set."""
        program, built = directory / f"martlet-{self.name}", BUILT / self.name / "martlet"
        if built.exists():
            shutil.copyfile(built, program)
        elif (PREBUILT / self.prebuilt).exists():
            with open(PREBUILT / self.prebuilt, "rb") as packed, open(program, "wb") as file:
                zstandard.ZstdDecompressor().copy_stream(packed, file)
        else:
            commit = (self.folder / "commit").read_text()[:8]
            end_test = pytest.fail if PREBUILT.is_dir() or os.environ.get("NEEDS_RELEASES") else pytest.skip
            end_test(f"the program of release {self.name} is missing: `scripts/prepare/released {self.name}` builds it from commit {commit}")
        program.chmod(0o755)
        return str(program)

    def unpack_data(self, data_set: str, directory: pathlib.Path) -> None:
        """Extracts the directories of a data set, each under its own name."""
        with open(self.folder / f"{data_set}.tar.zst", "rb") as packed, zstandard.ZstdDecompressor().stream_reader(packed) as stream:
            with tarfile.open(fileobj=stream, mode="r|") as archive:
                archive.extractall(directory, filter="data")

    def stored(self, data_set: str) -> dict[str, Any]:
        """The topics and groups of a data set, as they were listed when it was written."""
        return json.loads((self.folder / f"{data_set}.json").read_text())

    def access(self) -> dict[str, list[dict[str, Any]]]:
        """The users, ACLs and quotas of its data sets, by the command that lists them."""
        lines = (self.folder / "access.json").read_text().splitlines()
        return dict(zip(("users", "acls", "quotas"), map(json.loads, lines), strict=True))

    def start_node(self, node: Node) -> None:
        """Starts a new node on the data set `one-node`."""
        self.unpack_data("one-node", node.directory)
        shutil.move(node.directory / "one", node.directory / "data")
        node.start()

    def start_cluster(self, cluster: Cluster) -> None:
        """Starts a new cluster on the data set `three-nodes`."""
        unpacked = cluster.directory / "unpacked"
        self.unpack_data("three-nodes", unpacked)
        for number, node in enumerate(cluster.nodes, 1):
            shutil.move(unpacked / f"node-{number}", node.directory / "data")
        cluster.start()

    def archive_config(self, endpoint: str) -> dict[str, object]:
        """The settings of a node for `start_with_archive`."""
        return {**self.config, "archive": ARCHIVE, "archive.endpoint": endpoint}

    def start_with_archive(self, node: Node, endpoint: str, *, with_data: bool) -> None:
        """Uploads the objects of the data set `archived`, and starts a new node on its data directory or on an empty one."""
        self.unpack_data("archived", node.directory)
        objects, s3 = node.directory / "bucket", store.client(endpoint)
        s3.create_bucket(Bucket="store")
        for path in sorted(path for path in objects.rglob("*") if path.is_file()):
            s3.put_object(Bucket="store", Key=str(path.relative_to(objects)), Body=path.read_bytes())
        if with_data:
            shutil.move(node.directory / "archived", node.directory / "data")
        node.environment = store.VARIABLES
        node.start()


def restore_archive(node: Node, endpoint: str) -> str:
    """Runs `martlet archive restore` against the node, and returns its output."""
    return node.martlet("archive", "restore", "--archive", ARCHIVE, "--archive-endpoint", endpoint, **store.VARIABLES)


def drop_restore_ids(topics: dict[str, Any]) -> None:
    """The id of a restore is random. It ends the setting `archive.origin` of each restored topic."""
    for topic in topics.values():
        topic["settings"]["archive.origin"] = topic["settings"]["archive.origin"].partition(":restore=")[0]


V0_1 = Release("0.1.0", "martlet.zst", feature_level=1, config={})
V0_2 = Release(
    "0.2.0",
    "7960661/martlet.zst",
    feature_level=9,
    config={
        "sasl.enabled.mechanisms": f"{SCRAM_256},{SCRAM_512}",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users": "User:ANONYMOUS",
    },
)
V0_3 = Release("0.3.0", "0425457a/martlet.zst", feature_level=10, config=V0_2.config)
V0_4 = Release("0.4.0", "dc0825d0/martlet.zst", feature_level=14, config=V0_2.config)
V0_5 = Release("0.5.0", "0d29b94c/martlet.zst", feature_level=15, config=V0_2.config)
V0_6 = Release("0.6.0", "3bf4cad4/martlet.zst", feature_level=17, config=V0_2.config)
V0_7 = Release("0.7.0", "f13926a6/martlet.zst", feature_level=18, config=V0_2.config)
RELEASES = [V0_1, V0_2, V0_3, V0_4, V0_5, V0_6, V0_7]

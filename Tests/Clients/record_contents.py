"""Records what the last release's program reads from its own data sets, where the listings beside them are silent. Run it by hand for a new release.

usage: record_contents.py      writes released/RELEASE/contents.json

The file has topic ids and read_uncommitted results for each data set, and the topics as a restore from the archive returns them.
"""

import contextlib
import json
import os
import pathlib
import tempfile
from typing import Any

from harness.cluster import Cluster
from harness.contents import contents, differences
from harness.faulty_store import FaultyStore
from harness.node import Node
from harness.released import LAST, Release, drop_restore_ids, restore_archive, unpack_last_program


def beyond_listing(release: Release, data_set: str, address: str) -> dict[str, Any]:
    found, listed = contents(address), release.stored(data_set)
    wrong = list(differences(listed, {section: found.pop(section) for section in listed}))
    assert not wrong, wrong
    return found


def record_archive(release: Release, directory: pathlib.Path, *, with_data: bool) -> dict[str, Any]:
    with contextlib.ExitStack() as stack:
        store = FaultyStore()
        stack.callback(store.end)
        node = Node(directory, release.archive_config(store.endpoint))
        stack.callback(node.kill)
        release.start_with_archive(node, store.endpoint, with_data=with_data)
        if with_data:
            return beyond_listing(release, "archived", node.address)
        restore_archive(node, store.endpoint)
        found = contents(node.address)
        drop_restore_ids(found["topics"])
        return {section: found[section] for section in ("topics", "read_uncommitted")}


def record(release: Release, directory: pathlib.Path) -> dict[str, Any]:
    recorded = {}
    with contextlib.ExitStack() as stack:
        node, cluster = Node(directory / "node", release.config), Cluster(directory / "cluster", 3, release.config)
        stack.callback(node.kill)
        stack.callback(cluster.end)
        release.start_node(node)
        recorded["one-node"] = beyond_listing(release, "one-node", node.address)
        release.start_cluster(cluster)
        recorded["three-nodes"] = beyond_listing(release, "three-nodes", cluster.address)
    recorded["archived"] = record_archive(release, directory / "archived", with_data=True)
    recorded["restored"] = record_archive(release, directory / "restored", with_data=False)
    return recorded


def main() -> None:
    with tempfile.TemporaryDirectory() as directory:
        os.environ["MARTLET_BIN"] = unpack_last_program(pathlib.Path(directory))
        recorded = record(LAST, pathlib.Path(directory))
    (LAST.folder / "contents.json").write_text(json.dumps(recorded, indent=1, sort_keys=True) + "\n")


if __name__ == "__main__":
    main()

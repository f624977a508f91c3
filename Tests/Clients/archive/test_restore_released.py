"""This version restores the archive of every release."""

import subprocess
from collections.abc import Callable

import pytest

from harness import released
from harness.contents import assert_contents, contents
from harness.faulty_store import FaultyStore
from harness.node import Node, binary
from harness.released import ARCHIVE, RELEASES, V0_2, Release, restore_archive
from harness.store import VARIABLES
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes(seconds=70)


@pytest.mark.parametrize("release", RELEASES[1:], ids=lambda release: release.name)
def test_a_released_archive_is_restored_into_an_empty_node(new_node: Callable[..., Node], store: FaultyStore, release: Release) -> None:
    node = new_node(release.archive_config(store.endpoint), start=False)
    release.start_with_archive(node, store.endpoint, with_data=False)
    verify = [binary(), "archive", "verify", "--archive", ARCHIVE, "--archive-endpoint", store.endpoint]
    subprocess.run(verify, env=VARIABLES, check=True, timeout=DEADLINE)
    restore_archive(node, store.endpoint)
    stored, found = release.stored("archived"), contents(node.address)
    assert found["topics"]["ledger"]["partitions"] == stored["topics"]["ledger"]["partitions"]
    del found["topic_ids"]  # a restore creates the topics again
    released.drop_restore_ids(found["topics"])
    if release is V0_2:  # it left no gap in the leader epochs, and had no options
        for topic in found["topics"].values():
            topic["settings"]["archive.origin"] = topic["settings"]["archive.origin"].partition(":1000:whole")[0] + ":0"
    # The topics differ from the listing: they gain `archive.origin`, and the archive is compacted further than the node's segments were.
    assert_contents({"groups": stored["groups"], **release.recorded("restored")}, found)

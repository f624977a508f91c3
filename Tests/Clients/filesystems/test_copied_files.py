"""A node notices that its files are a copy, from what the file system reports about them."""

import shutil
import subprocess
from collections.abc import Callable

import pytest

from harness.archive import archiving_node
from harness.faulty_store import FaultyStore
from harness.health import wait_for_healthy_status
from harness.node import Node
from harness.restore import CONFIG, TIERED, flush, values, write
from harness.schemas import REGISTRY, record, register
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.sleeps


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True, timeout=DEADLINE)


def test_a_backup_that_overwrites_the_files_is_noticed_but_a_new_mode_is_not(new_node: Callable[..., Node]) -> None:
    node = new_node(REGISTRY)
    data, backup = node.directory / "data", node.directory / "backup"
    first = register(node, "first-value", record("first"))
    assert node.stop() == 0
    run("cp", "-a", data, backup)
    run("chmod", "-R", "g+rwX", data)  # as Kubernetes does at each mount
    node.start()
    lost = register(node, "lost-value", record("lost"))
    assert lost == first + 1 and not (data / "restored").exists()

    node.kill()
    inode = (data / "identity").stat().st_ino
    run("cp", "-a", f"{backup}/.", data)
    assert (data / "identity").stat().st_ino == inode
    node.start()
    assert register(node, "new-value", record("new")) > lost and (data / "restored").exists()


def test_a_node_on_a_new_disk_keeps_its_records_and_its_archive(new_node: Callable[..., Node], store: FaultyStore) -> None:
    node = archiving_node(new_node, store.endpoint, CONFIG)
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t", configs=TIERED) == 0
    write(node, "t", [b"before"])
    flush(node)
    assert node.stop() == 0
    shutil.copytree((node.directory / "data").rename(node.directory / "old"), node.directory / "data")
    node.start()
    assert node.says("the data directory is a copy")
    write(node, "t", [b"after"])
    flush(node)
    wait_for_healthy_status(node)
    assert values(node, "t") == [b"before", b"after"]

"""A partition whose directory the node may not write costs only itself."""

import subprocess
from collections.abc import Callable

import pytest

from harness.batches import batch
from harness.health import wait_for_healthy_status
from harness.mounts import on_loop_device
from harness.node import Node
from harness.wire import Wire

pytestmark = pytest.mark.sleeps


def test_an_unwritable_partition_waits_for_the_operator(new_node: Callable[..., Node]) -> None:
    """An immutable directory stops root too."""
    node = new_node(start=False)
    with on_loop_device(node, "ext4"):
        node.start()
        with Wire(node.host, node.port) as wire:
            assert wire.create_topic("locked", configs={"segment.bytes": "1048576"}) == 0
            assert wire.produce("locked", 0, batch([bytes(600_000)])) == (0, 0)
            [directory] = (node.directory / "data/partitions").iterdir()
            subprocess.run(["chattr", "+i", directory], check=True)
            assert wire.produce("locked", 0, batch([bytes(600_000)]))[0] != 0
            assert node.says("partition locked-0 is offline") and node.says("remove the cause and restart this node")
            assert wire.create_topic("other") == 0 and wire.produce("other", 0, batch([b"value"])) == (0, 0)

        subprocess.run(["chattr", "-i", directory], check=True)
        assert node.stop() == 0
        node.start()
        wait_for_healthy_status(node)
        with Wire(node.host, node.port) as wire:
            assert wire.list_offset("locked", 0, -1)[2] == 2

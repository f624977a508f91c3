"""Topics that SeaweedFS's message queue has, too, record by record."""

import os
import subprocess
import sys
import time

import pytest

from adapters import Java
from harness.load import ConfluentLoad, JavaLoad, payload
from harness.queue import SeaweedQueue
from harness.store import weed
from harness.waiting import DEADLINE

pytestmark = pytest.mark.sleeps(seconds=120)


@pytest.fixture
def queue():
    queue = SeaweedQueue(flush_seconds=2)
    queue.start()
    yield queue
    queue.end()


def test_every_record_arrives_in_order_whoever_is_killed() -> None:
    """SeaweedMQ's broker listens on all addresses, whatever it is told. So the test runs in a network of its own, which has loopback alone."""
    weed()
    isolated = ["unshare", "--net", *(["--map-root-user"] if os.getuid() else []), "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    command = [*isolated, sys.executable, "-m", "pytest", "-q", "-o", "python_functions=isolated_*", __file__]
    assert subprocess.run(command).returncode == 0


def isolated_kills(new_cluster, queue):
    cluster = new_cluster(config={"seaweedmq.broker": queue.broker, "seaweedmq.filer": queue.filer})
    kinds = [ConfluentLoad, JavaLoad]
    for kind in kinds:
        Java(cluster.address).create_topic(kind.__name__, 1, {"seaweedmq.topic": f"kafka/{kind.__name__}"})
    loads = [kind(kind.__name__, cluster.address, kind.__name__, 1).start() for kind in kinds]
    time.sleep(8)
    queue.kill("broker")
    queue.start_one("broker")
    for victim in cluster.nodes:
        victim.kill()
        time.sleep(1)
        victim.start()
        time.sleep(2)
    cluster.wait_whole()
    for load in loads:
        load.finish(DEADLINE)
        assert not load.errors, load.errors[:3]

    def missing(load) -> int | None:
        """The first record that is not there yet, or stands behind later ones; None: all are there. Some may come twice."""
        (records,) = queue.read("kafka", load.topic) or [[]]
        wanted = [r.value for r in written[load.topic]]
        place = {value: n for n, value in enumerate(wanted)}
        following = 0
        for _, value in records:
            n = place[value]
            if n > following:
                return following
            following = max(following, n + 1)
        return None if following == len(wanted) else following

    written = {}
    for load in loads:
        first, end = Java(cluster.address).watermarks(load.topic, 0)
        written[load.topic] = Java(cluster.address).consume(load.topic, 0, first, end - first, timeout=DEADLINE)
        assert {payload(load.name, n) for n in load.acknowledged} <= {r.value for r in written[load.topic]}
    end = time.monotonic() + DEADLINE
    while left := [(load.topic, n) for load in loads if (n := missing(load)) is not None]:
        assert time.monotonic() < end, f"not published: {left}"
        time.sleep(1)


def test_a_topic_says_where_it_goes_and_a_node_that_knows_no_queue_says_so(new_node):
    node = new_node()
    said = node.martlet("topics", "create", "orders", "--config", "seaweedmq.topic=orders", status=None)
    assert "NAMESPACE/NAME" in said, said
    node.martlet("topics", "create", "orders", "--config", "seaweedmq.topic=kafka/orders")
    assert node.says("publishing orders-0 failed"), node.log_tail()
    assert node.says("set seaweedmq.broker")

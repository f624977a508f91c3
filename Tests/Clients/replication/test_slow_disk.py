"""While one node's disk hangs, writes, offset commits and topic creation go on, and the node reports its disk."""

import functools
import pathlib
from collections.abc import Callable

import pytest
from confluent_kafka.admin import NewTopic

from adapters import ClientError, Confluent, Java
from adapters.confluent import answer
from harness.admin import Metrics
from harness.cluster import Cluster
from harness.durability import finish, start_loads
from harness.health import commits, leaders
from harness.load import ConfluentLoad, JavaLoad
from harness.preload import preload
from harness.records import fresh
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=20)

HANGING_SYNC = """
#include <sys/syscall.h>
#include <unistd.h>
static void hang(void) { while (access(FLAG, F_OK) == 0) usleep(10000); }
int fdatasync(int file) { hang(); return syscall(SYS_fdatasync, file); }
int fsync(int file) { hang(); return syscall(SYS_fsync, file); }
"""

wait_until = functools.partial(until, timeout=60, pause=0.1)


def creates_topic(client: Confluent | Java) -> bool:
    try:
        if isinstance(client, Java):
            client.call("create-topic", topic=fresh("created"), count=3, configs={}, replicas=3)
        else:
            answer(client.admin().create_topics([NewTopic(fresh("created"), 3, 3)]))
    except ClientError:
        return False
    return True


@pytest.mark.timeout(300)
def test_work_goes_on_while_one_disk_hangs(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    """The disk hangs until all work is done, so the test needs no time limit to tell a takeover from a stall."""
    flag = tmp_path / "hangs"
    cluster = new_cluster(config={"limits.disk.recovery-ms": 1000}, start=False)
    sick = cluster.nodes[0]
    preload(sick, HANGING_SYNC, FLAG=flag)
    cluster.start()
    admins = Confluent(sick.address), Java(sick.address)
    loads = start_loads(cluster, [ConfluentLoad, JavaLoad], partitions=3)
    try:
        wait_until("node 1 leads a partition", lambda: 1 in leaders(cluster, loads))
        group = next(name for name in (f"group-{n}" for n in range(200)) if cluster.coordinator(name) is sick)
        for client in admins:
            client.topics()

        flag.touch()
        wait_until("other nodes lead", lambda: leaders(cluster, loads) <= {2, 3})
        sent = [load.sent for load in loads]
        wait_until(
            "every partition takes writes",
            lambda: all(n in load.acknowledged for load, first in zip(loads, sent) for n in range(first, first + 3)),
        )
        wait_until("an offset is committed", lambda: commits(cluster, group, loads[0].topic))
        for client in admins:
            wait_until(f"{client.name} creates a topic", lambda client=client: creates_topic(client))
        assert Metrics(sick).sum("martlet_disk_slow") == 1
        assert sick.says("the disk is slow")
        assert 1 not in leaders(cluster, loads)

        flag.unlink()
        wait_until("node 1 leads again", lambda: 1 in leaders(cluster, loads))
        assert sick.says("the disk is healthy again")
    except BaseException:
        for load in loads:
            load.stopping.set()
        raise
    finish(cluster, loads)

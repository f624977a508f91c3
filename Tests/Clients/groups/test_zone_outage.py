"""Members die together with their coordinator. Once a survivor has reconnected, they have one session timeout. Only Sarama has longer."""

import contextlib
import signal
import time
from collections.abc import Callable

import pytest

from harness.cluster import Cluster
from harness.groups import KIP_848_LIBRARIES, join
from harness.members import Group
from harness.waiting import until

pytestmark = pytest.mark.measures(seconds=40)

SESSION_MS = 6000
CONFIG = {
    # With one shard, all groups have the same coordinator.
    "limits.groups.shards": 1,
    "group.consumer.session.timeout.ms": SESSION_MS,
    "group.consumer.min.session.timeout.ms": SESSION_MS,
}
CLASSIC = {"session_ms": SESSION_MS, "heartbeat_ms": 500}
# Java would wait 30 s for a frozen node.
SETTINGS = {"java": {"request.timeout.ms": 2000}, "confluent": {}}


@pytest.mark.parametrize(("fault", "seconds_max"), [("killed", 18), ("frozen", 35)])
def test_a_member_that_dies_with_its_coordinator_is_replaced_after_its_session(new_cluster: Callable[..., Cluster], fault: str, seconds_max: int) -> None:
    cluster = new_cluster(config=CONFIG)
    with contextlib.ExitStack() as stack:
        groups = [
            stack.enter_context(Group(cluster, library, assignor="range", **options))
            for library in KIP_848_LIBRARIES
            for options in (CLASSIC, {"protocol": "consumer"})
        ]
        survivors = [join(group, group.library, settings=SETTINGS[group.library]) for group in groups]
        victims = [join(group, "confluent") for group in groups]
        for group in groups:
            group.wait_shared(group.members)
        coordinator = cluster.coordinator(groups[0].name)
        began = time.time()
        for victim in victims:
            victim.process.send_signal(signal.SIGSTOP)
        coordinator.kill() if fault == "killed" else cluster.pause(coordinator)
        waits = {group.name: group.wait_shared([survivor]) - began for group, survivor in zip(groups, survivors)}
        print(waits)
        assert max(waits.values()) < seconds_max, waits


def test_a_sarama_member_may_reconnect_later_than_its_session_allows(new_cluster: Callable[..., Cluster]) -> None:
    """The pause stands for an idle member that retries the dead node. Sarama 1.22 sends no name, and this one has a custom client id."""
    cluster = new_cluster(config=CONFIG)
    with Group(cluster, "sarama", client_id="billing", commit="batch", **CLASSIC) as group:
        prompt, late = members = group.working(2)
        generation, sessions = prompt.generation(), [len(member.all("assigned")) for member in members]
        late.process.send_signal(signal.SIGSTOP)
        cluster.coordinator(group.name).kill()
        until("the first member has rejoined", lambda: len(prompt.all("assigned")) > sessions[0])
        time.sleep(SESSION_MS / 1000 + 1)
        late.process.send_signal(signal.SIGCONT)
        until("the second member has rejoined", lambda: len(late.all("assigned")) > sessions[1])
        assert [member.generation() for member in members] == [generation, generation]

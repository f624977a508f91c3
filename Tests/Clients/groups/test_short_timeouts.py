"""A member whose request timeout is shorter than a held heartbeat hangs up once, is not held again, and loses nothing."""

import contextlib
import pathlib
from collections.abc import Iterator

import pytest

from harness.groups import EAGER, Front, join
from harness.members import Group
from harness.node import Node, free_ports
from harness.proxy import HEARTBEAT, Exchange, Proxy
from harness.together import together

pytestmark = pytest.mark.measures(seconds=30)

TIMEOUT_MS = 1000
SETTINGS = {
    # librdkafka looks for timeouts once a second.
    "confluent": {"socket.timeout.ms": TIMEOUT_MS, "fetch.wait.max.ms": 100},
    "kafka-python": {"request_timeout_ms": TIMEOUT_MS},
    "aiokafka": {"request_timeout_ms": TIMEOUT_MS},
    "java": {"request.timeout.ms": TIMEOUT_MS, "fetch.max.wait.ms": 100},
}


@contextlib.contextmanager
def proxied(directory: pathlib.Path) -> Iterator[tuple[Node, Proxy]]:
    front = free_ports(1)[0]
    node = Node(directory, {"advertised": f"127.0.0.1:{front}"})
    node.start()
    try:
        with Proxy(front, node.port) as proxy:
            yield node, proxy
        node.check_alive()
    finally:
        node.stop()


def times_out_once(directory: pathlib.Path, library: str) -> None:
    options = {"partitions": 2, "assignor": EAGER[library], "settings": SETTINGS[library]}
    with proxied(directory) as (node, proxy), Group(Front(node, proxy), library, **options) as group:
        member = join(group, library)
        group.wait_shared([member])

        def heartbeats() -> list[Exchange]:
            return [x for x in list(proxy.exchanges) if x.key == HEARTBEAT and x.group == group.name]

        def in_time(heartbeat: Exchange) -> bool:
            return heartbeat.answered is not None and heartbeat.answered - heartbeat.sent < TIMEOUT_MS / 1000

        def has_recovered() -> bool:
            sent = heartbeats()
            return len(sent) > 3 and sent[0].connection != sent[-1].connection and all(map(in_time, sent[-3:]))

        group.wait_for("reconnected", lambda: len({x.connection for x in heartbeats()}) > 1)
        settled, assigned = group.rebalances(), len(member.all("assigned"))
        group.wait_for("served at once", has_recovered)
        assert not member.all("lost") and len(member.all("assigned")) == assigned
        assert group.rebalances() == settled, "groups explain has nothing to blame the member for"

        # Like any new coordinator, the restarted node knows only what was logged.
        node.kill()
        earlier = len(heartbeats())
        node.start()
        group.wait_for("back at the coordinator", lambda: len(heartbeats()) >= earlier + 3)
        assert all(map(in_time, heartbeats()[earlier : earlier + 2])), "the new coordinator held a heartbeat"


@pytest.mark.parametrize("library", SETTINGS)
def test_a_member_that_hangs_up_on_a_held_heartbeat_loses_nothing(request: pytest.FixtureRequest, tmp_path: pathlib.Path, library: str) -> None:
    together(request, lambda library: times_out_once(tmp_path / library, library))

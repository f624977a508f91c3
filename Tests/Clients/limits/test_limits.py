"""Limits of what clients can make a node keep, and the admin port's guards, through the real program."""

import contextlib
import http.client
import socket
from collections.abc import Callable

import pytest

from harness.admin import Metrics, ask
from harness.console import Api
from harness.node import Node
from harness.provider import AUDIENCE, ISSUER, Provider
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes

NewNode = Callable[..., Node]
INVALID_COMMIT_OFFSET_SIZE = 28


def status(node: Node, path: str, host: str, method: str = "GET", **headers: str) -> int:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.admin_port, timeout=DEADLINE)) as connection:
        connection.request(method, path, "info" if method == "PUT" else None, {"Host": f"{host}:9095", **headers})
        return connection.getresponse().status


def test_a_user_at_its_share_of_a_shard_is_rejected_and_logged_but_still_commits(new_node: NewNode) -> None:
    node = new_node({"limits.groups.shards": 1, "limits.memory.shard-bytes-max": "64KiB"})
    with Wire(node.host, node.port) as wire:
        assert wire.create_topic("t") == 0
        until("the coordinator is ready", lambda: wire.commit("g" * 600, "t", {0: 1}) == [0])
        codes = [wire.commit(f"g{number}", "t", {0: 1})[0] for number in range(100)]
        accepted = codes.count(0)
        assert 5 < accepted < 10 and codes[accepted:] == [INVALID_COMMIT_OFFSET_SIZE] * (100 - accepted)
        assert wire.commit("g0", "t", {0: 2}) == [0]
    assert node.says("User:ANONYMOUS at 127.0.0.1 already has"), node.log_tail()
    assert node.log.read_text().count("already has") == 1, "a user and limit are logged once"
    assert "rejected a request for a consumer group" in node.martlet("cluster", "status", status=None)
    metrics = Metrics(node)
    assert "g" * 600 not in metrics.text and metrics.sum("martlet_metrics_omitted_series") == 1


def test_idle_connections_to_the_admin_port_give_way_to_probes(new_node: NewNode) -> None:
    node = new_node()
    with contextlib.ExitStack() as stack:
        idle = [stack.enter_context(socket.create_connection(("127.0.0.1", node.admin_port), DEADLINE)) for _ in range(200)]
        assert ask(node, "/live")[0] == 200
        assert idle[0].recv(1) == b""
    line = "closed a connection from 127.0.0.1"
    assert node.says(line), node.log_tail()
    assert node.log.read_text().count(line) == 1


def test_other_sites_get_no_admin_page_but_probes_and_prometheus_do(new_node: NewNode) -> None:
    local, opened, guarded = new_node(), new_node({"admin.security": "open"}), new_node({"admin.token": "secret"})
    paths = ["/live", "/metrics", "/status", "/debug/connections"]
    assert [status(local, path, "other.test") for path in paths] == [200, 403, 403, 403]
    assert status(local, "/log-level", "other.test", "PUT") == 403
    assert [status(opened, path, "other.test") for path in paths] == [200, 200, 403, 403]
    assert [status(local, path, "martlet-1") for path in paths] == [200] * 4
    assert [status(guarded, path, "other.test", Authorization="Bearer secret") for path in paths] == [200] * 4


def test_a_console_session_ends_with_its_password(new_node: NewNode) -> None:
    node = new_node({"sasl.enabled.mechanisms": "SCRAM-SHA-512"})
    for user in ("alice", "bob", "carol"):
        node.martlet("users", "set", user, stdin="secret\n")
    alice, bob, carol = (Api(node, user=user, password="secret") for user in ("alice", "bob", "carol"))
    bob.call("topics")
    with alice.stream("topics") as stream:
        assert stream.readline() == b"event: page\n"
        node.martlet("users", "delete", "alice")
        assert stream.read().endswith(b"data: 401 log in first\n\n")
    node.martlet("users", "set", "bob", stdin="another\n")
    bob.call("topics", status=401)
    carol.call("topics")


def test_a_console_session_ends_when_its_oauth_token_expires(new_node: NewNode) -> None:
    provider = Provider()
    try:
        settings = {"jwks.endpoint.url": provider.address, "expected.audience": AUDIENCE, "expected.issuer": ISSUER}
        node = new_node({"sasl.enabled.mechanisms": "OAUTHBEARER", **{f"sasl.oauthbearer.{key}": value for key, value in settings.items()}})
        lasting = Api(node, password=provider.token("bob"))
        expiring = Api(node, password=provider.token("alice", lasts=2))
        until("the session ends", lambda: not expiring.get("session")["isLoggedIn"])
        expiring.call("topics", status=401)
        lasting.call("topics")
    finally:
        provider.stop()


def test_a_command_reports_its_change_even_if_it_may_not_read_the_result(new_node: NewNode) -> None:
    authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
    node = new_node({"sasl.enabled.mechanisms": "SCRAM-SHA-512", "authorizer.class.name": authorizer, "super.users": "User:ANONYMOUS"})
    node.martlet("users", "set", "alice", stdin="secret\n")
    node.martlet("acls", "add", "alice", "--allow", "create", "--topic", "orders")
    node.martlet("acls", "add", "alice", "--allow", "alter-configs", "--cluster")
    node.martlet("acls", "add", "alice", "--deny", "describe-configs", "--cluster")

    def as_alice(*words: str, status: int = 0) -> str:
        return node.martlet(*words, "--user", "alice", bootstrap=f"127.0.0.1:{node.login_port}", status=status, MARTLET_PASSWORD="secret")

    assert "orders created" in as_alice("topics", "create", "orders")
    as_alice("topics", "create", "payments", status=1)
    assert node.martlet("topics", "list").split().count("orders") == 1
    assert "were changed, but cannot be listed" in as_alice("cluster", "configure", "num.partitions=3")
    assert "num.partitions" in node.martlet("cluster", "configure")

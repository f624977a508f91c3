"""Users of one cluster cannot act for each other, and a node's log and files give nothing away."""

import re
import struct
from collections.abc import Iterator

import pytest

from harness.node import Node
from harness.waiting import until
from harness.wire import Wire, blob, string

pytestmark = pytest.mark.computes

COMPOSED, DECOMPOSED = "ren\u00e9", "rene\u0301"
USERS = " ".join(f'user_{user}="password"' for user in ("alice", COMPOSED, DECOMPOSED))
SECRET = "the-delegation-secret"
CONFIG = {
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.login.plain.sasl.jaas.config": f"'org.apache.kafka.common.security.plain.PlainLoginModule required {USERS};'",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "delegation.token.secret.key": SECRET,
    "connection.failed.authentication.delay.ms": 0,
}
TOPIC_AUTHORIZATION_FAILED, SASL_AUTHENTICATION_FAILED, DELEGATION_TOKEN_AUTHORIZATION_FAILED = 29, 58, 65


@pytest.fixture(scope="module")
def node(tmp_path_factory) -> Iterator[Node]:
    node = Node(tmp_path_factory.mktemp("tenants"), CONFIG)
    node.start()
    yield node
    node.stop()


def connect(node: Node, user: str, password: str = "password", error: int = 0) -> Wire:
    wire = Wire(node.host, node.login_port)
    assert wire.call(17, 1, string("PLAIN")).i16() == 0
    assert wire.call(36, 0, blob(f"\0{user}\0{password}".encode())).i16() == error
    return wire


def test_a_name_that_only_looks_alike_gets_no_token_of_another_user(node):
    def create_token(wire: Wire, owner: str) -> int:
        """CreateDelegationToken v3; the error code."""
        names = b"".join(bytes([len(text) + 1]) + text for text in (b"User", owner.encode()))
        response = wire.call(38, 3, b"\0" + names + b"\1" + struct.pack(">q", -1) + b"\0")
        response.i8()
        return response.i16()

    with connect(node, DECOMPOSED) as wire:
        assert create_token(wire, COMPOSED) == DELEGATION_TOKEN_AUTHORIZATION_FAILED
        assert create_token(wire, DECOMPOSED) == 0


def test_a_team_publishes_only_to_its_own_seaweedmq_topics(node):
    def alter(wire: Wire, key: int, topic: str, target: str) -> int:
        """AlterConfigs (33) or IncrementalAlterConfigs (44), v0; the error code."""
        config = string("seaweedmq.topic") + (b"\0" if key == 44 else b"") + string(target)
        response = wire.call(key, 0, struct.pack(">ib", 1, 2) + string(topic) + struct.pack(">i", 1) + config + b"\0")
        response.i32()
        return response.array(response.i16)[0]

    node.martlet("acls", "add", "alice", "--allow", "all", "--topic", "team", "--prefixed")
    node.martlet("acls", "add", "alice", "--allow", "write", "--topic", "/seaweedmq/team-a/", "--prefixed")
    node.martlet("topics", "create", "team.granted", "--config", "seaweedmq.topic=shared/granted")
    with connect(node, "alice") as alice:
        for target in ("team-b/orders", " team-b/orders "):
            assert alice.create_topic("team.foreign", configs={"seaweedmq.topic": target}) == TOPIC_AUTHORIZATION_FAILED
        assert alice.create_topic("team.own", configs={"seaweedmq.topic": "team-a/orders"}) == 0
        for key in (33, 44):
            assert alter(alice, key, "team.own", "team-b/orders") == TOPIC_AUTHORIZATION_FAILED
            assert alter(alice, key, "team.own", f"team-a/other-{key}") == 0
            assert alter(alice, key, "team.granted", "shared/granted") == 0, "a topic keeps the target that an administrator gave it"
        assert alter(alice, 44, "team.granted", "") == 0
        node.martlet("acls", "add", "alice", "--deny", "read", "--topic", "team.secret")
        assert alice.create_topic("team.secret", configs={"seaweedmq.topic": "team-a/secret"}) == TOPIC_AUTHORIZATION_FAILED
        assert alice.create_topic("team.secret") == 0
        for key in (33, 44):
            assert alter(alice, key, "team.secret", "team-a/secret") == TOPIC_AUTHORIZATION_FAILED, "publishing needs Read"
    assert "team.foreign" not in node.martlet("topics", "list")

    def await_denial(text: str) -> None:
        def denials() -> list[str]:
            status = " ".join(node.martlet("cluster", "status", status=None).split())
            return [" ".join(found) for found in re.findall(r"topic (\S+) is not published to SeaweedMQ: User:alice .*? lacks (\w+)", status)]

        until(f"the denials are '{text}'", lambda: " ".join(set(denials())) == text, pause=0.3)

    with connect(node, "alice") as alice:
        assert alice.create_topic("team.forged", configs={"seaweedmq.topic": "team-a/forged", "seaweedmq.owner": "User:ANONYMOUS"}) == 0
        for topic, target in {"team.own": "team-a/other-44", "team.forged": "team-a/forged"}.items():
            node.martlet("acls", "add", "alice", "--deny", "read", "--topic", topic)
            await_denial(f"{topic} Read")
            assert alter(alice, 44, topic, target) == 0
            remedy = re.search(r"`martlet\s+(topics\s+alter\s[^`]+seaweedmq[^`]+)`", node.martlet("doctor", status=1))
            assert remedy
            node.martlet(*remedy[1].split())
            await_denial("")
        assert alter(alice, 44, "team.granted", "team-a/granted") == 0
    node.martlet("acls", "add", "alice", "--deny", "write", "--topic", "/seaweedmq/team-a/granted")
    await_denial("team.granted Write")
    node.martlet("topics", "alter", "team.granted", "--config", "seaweedmq.topic=")
    await_denial("")


def test_repeated_failures_to_authenticate_are_one_line(node):
    for user in ["alice"] * 30 + ["last"]:
        connect(node, user, "wrong", SASL_AUTHENTICATION_FAILED).close()
    assert node.says("as user 'last'")
    assert node.log.read_text().count("Invalid username or password, as user 'alice'") == 1


def test_the_log_has_no_secret_and_warns_of_readable_data(new_node):
    node = new_node({**CONFIG, "log-level": "debug"})
    log, data = node.log.read_text(), node.directory / "data"
    assert "delegation.token.secret.key=[hidden]" in log and SECRET not in log
    assert [path for path in [data, *data.rglob("*")] if path.stat().st_mode & 0o007] == []
    assert "chmod o-rwx" not in log
    node.stop()
    # As release 0.2.0 created them.
    data.chmod(0o755)
    (data / "lock").chmod(0o644)
    node.start()
    assert node.says(f"chmod o-rwx {data}")

"""Delegation tokens: a program works as the user who gave it one, at every node, and no longer than the token lasts. Only Java's client logs in by them."""

import pytest

from adapters.base import ClientError
from adapters.java import Java, Java26, JavaClient
from harness.cluster import Cluster
from harness.logins import SCRAM_256, SCRAM_512, Login
from harness.records import Record, fresh
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

CONFIG = {
    "sasl.enabled.mechanisms": f"{SCRAM_256},{SCRAM_512}",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "delegation.token.secret.key": "the same on all nodes",
}
ALICE = Login(SCRAM_256, "alice", "secret")


def by_token(kind: type[JavaClient], bootstrap: str, token: dict[str, str], mechanism: str = SCRAM_256) -> JavaClient:
    java = kind(bootstrap)
    user = f'username="{token["id"]}" password="{token["password"]}" tokenauth="true"'
    jaas = f"org.apache.kafka.common.security.scram.ScramLoginModule required {user};"
    java.settings = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": mechanism, "sasl.jaas.config": jaas}
    return java


@pytest.mark.parametrize("kind", [Java, Java26], ids=["java", "java-2.6"])
def test_a_token_acts_as_its_owner_until_it_expires(new_cluster, kind):
    cluster: Cluster = new_cluster(3, CONFIG)
    first, second, third = cluster.nodes
    first.martlet("users", "set", ALICE.user, stdin=f"{ALICE.password}\n")
    topic = fresh("alices")
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic(topic, 1, replicas=3) == 0
    first.martlet("acls", "add", ALICE.user, "--producer", "--consumer", "--topic", topic, "--group", "*")
    alice = kind(f"127.0.0.1:{first.login_port}")
    alice.settings = ALICE.java
    token = alice.call("create-token")
    assert alice.call("tokens") == [token["id"]]
    # Every node knows it, also when the one that made it is gone.
    first.kill()
    for node, mechanism in ((second, SCRAM_256), (third, SCRAM_512)):
        program = by_token(kind, f"127.0.0.1:{node.login_port}", token, mechanism)
        assert list(program.topics()) == [topic]
        (told,) = program.produce(topic, 0, [Record(mechanism.encode())])
        assert not isinstance(told, ClientError), told
        with pytest.raises(ClientError, match="DelegationToken|not allowed"):
            program.call("create-token")
    alice.bootstrap = f"127.0.0.1:{second.login_port}"
    alice.call("end-token", password=token["password"])
    with pytest.raises(ClientError, match="credentials"):
        by_token(kind, f"127.0.0.1:{third.login_port}", token).topics()


def test_without_a_secret_there_are_no_tokens(new_node):
    node = new_node({name: value for name, value in CONFIG.items() if not name.startswith("delegation.")})
    node.martlet("users", "set", ALICE.user, stdin=f"{ALICE.password}\n")
    alice = Java(f"127.0.0.1:{node.login_port}")
    alice.settings = ALICE.java
    with pytest.raises(ClientError, match="Delegation"):
        alice.call("create-token")

"""A node with authorization, and two users for it."""

from harness.logins import SCRAM_256, SCRAM_512, Login
from harness.node import Node

CONFIG = {
    "sasl.enabled.mechanisms": f"{SCRAM_256},{SCRAM_512}",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    # Who comes without a login, which only tests on the machine itself can.
    "super.users": "User:root;User:ANONYMOUS",
}
ALICE, MALLORY = Login(SCRAM_256, "alice", "secret"), Login(SCRAM_256, "mallory", "secret")


def acls(node: Node, *words: str, status: int = 0) -> str:
    return node.martlet("acls", *words, status=status)


def add_users(node: Node) -> None:
    for login in (ALICE, MALLORY):
        node.martlet("users", "set", login.user, stdin=f"{login.password}\n")

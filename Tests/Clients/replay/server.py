"""The server under test, and the preparations that the recordings name but do not spell out as requests."""

import contextlib
import time
from typing import Any

from harness.waiting import until
from replay.connection import Connection

# In the order of their codes, which start at 2.
OPERATIONS = "All Read Write Create Delete Alter Describe ClusterAction DescribeConfigs AlterConfigs IdempotentWrite CreateTokens DescribeTokens".split()
RESOURCE_TYPES = "topic group cluster txid token user".split()
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
ANY = 1
EVERY_ACL = {
    **dict.fromkeys(("ResourceTypeFilter", "PatternTypeFilter", "Operation", "PermissionType"), ANY),
    **dict.fromkeys(("ResourceNameFilter", "PrincipalFilter", "HostFilter")),
}


class PreparationFailed(Exception):
    """The server rejected the ACLs or the credentials of a scenario, or lacks its listener."""


def acl_creation(rule: dict[str, Any]) -> dict[str, Any]:
    [resource_type] = rule.keys() & RESOURCE_TYPES
    return {
        "ResourceType": 2 + RESOURCE_TYPES.index(resource_type),
        "ResourceName": rule[resource_type],
        "ResourcePatternType": PREFIXED if rule.get("prefixed") else LITERAL,
        "Principal": rule.get("who", "User:alice"),
        "Host": rule.get("host", "*"),
        "Operation": 2 + OPERATIONS.index(rule.get("allow") or rule["deny"]),
        "PermissionType": ALLOW if "allow" in rule else DENY,
    }


def replace_acls(connection: Connection, rules: list[dict[str, Any]]) -> None:
    """Deletes all ACLs of the cluster, creates these, and waits until the broker has them."""

    def require_success(api: str, request: dict[str, Any], results: str) -> None:
        response = connection.call(api, 3, request)
        if results not in response or any(result["ErrorCode"] for result in response[results]):
            raise PreparationFailed(f"{api} returned {response}")

    def count() -> int:
        return sum(len(resource["Acls"]) for resource in connection.call("DescribeAcls", 3, EVERY_ACL)["Resources"])

    require_success("DeleteAcls", {"Filters": [EVERY_ACL]}, "FilterResults")
    if rules:
        require_success("CreateAcls", {"Creations": [acl_creation(rule) for rule in rules]}, "Results")
    until("the broker has the ACLs", lambda: count() == len(rules), pause=0.02)
    time.sleep(0.01)  # Another core may apply them a moment later.


class Server:
    """`listeners` has the addresses of `sasl` and `reauth`, if the server has them. Waits until the group coordinator is ready."""

    def __init__(self, address: str, listeners: dict[str, str | None]) -> None:
        self.address, self.listeners = address, listeners
        with contextlib.closing(Connection(address, "probe")) as probe:
            until("there is a coordinator", lambda: probe.call("FindCoordinator", 3, {"Key": "warm"})["ErrorCode"] == 0)
            # Enough groups to reach every shard of the coordinator.
            for number in range(60):
                request = {"GroupId": f"warm{number}", "Topics": None}
                until("the groups are loaded", lambda: probe.call("OffsetFetch", 7, request)["ErrorCode"] == 0)
            self.node_id: int = probe.call("Metadata", 1, {"Topics": []})["Brokers"][0]["NodeId"]

    def connect(self, name: str, login: dict[str, str] | None) -> Connection:
        """A login names a listener, and may name a user to authenticate as."""
        address = self.listeners[login["listener"]] if login else self.address
        if not address:
            raise PreparationFailed(f"the scenario needs --{login['listener']}")
        connection = Connection(address, f"behave-{name}")
        if login and (user := login.get("user")):
            connection.call("SaslHandshake", 1, {"Mechanism": "PLAIN"})
            response = connection.call("SaslAuthenticate", 2, {"AuthBytes": {"plain": ["", user, f"{user}-secret"]}})
            if response.get("ErrorCode") != 0:
                connection.close()
                raise PreparationFailed(f"{user} cannot authenticate: {response}")
        return connection

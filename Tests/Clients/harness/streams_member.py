"""A member of a streams group (KIP-1071) that speaks the raw protocol, because the tests have no Kafka Streams."""

from typing import Any

from harness.logins import Login
from harness.waiting import until
from harness.wire import COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR
from replay.connection import Connection

ROLES = ("ActiveTasks", "StandbyTasks", "WarmupTasks")
RETRIED = (COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR)


class StreamsMember:
    """Has the topology of a word count: subtopology 0 repartitions `source`, and subtopology 1 counts. It sends a heartbeat only when asked to."""

    def __init__(self, addresses: str, group: str, name: str, source: str, login: Login | None = None, instance: str | None = None) -> None:
        self.addresses, self.group, self.name, self.login = addresses.split(","), group, name, login
        self.instance = instance
        self.epoch = 0
        self.tasks: dict[str, list[dict[str, Any]]] = {role: [] for role in ROLES}
        self.statuses: dict[int, str] = {}
        self.connection: Connection | None = None
        repartition, changelog = f"{group}-repartition", f"{group}-changelog"
        counting = {"RepartitionSourceTopics": [{"Topic": repartition}], "StateChangelogTopics": [{"Topic": changelog}]}
        subtopologies = [{"SubtopologyId": "0", "SourceTopics": [source], "RepartitionSinkTopics": [repartition]}, {"SubtopologyId": "1", **counting}]
        self.joining = {
            "Topology": {"Subtopologies": subtopologies},
            "RebalanceTimeoutMs": 300_000,
            "ProcessId": f"process-{instance or name}",
            "ClientTags": [],
        }
        self.joining["UserEndpoint"] = {"Host": f"{name}.example", "Port": 8080}

    def __enter__(self) -> "StreamsMember":
        return self

    def __exit__(self, *_: object) -> None:
        self.disconnect()

    @property
    def active(self) -> list[str]:
        return self.task_ids("ActiveTasks")

    @property
    def standby(self) -> list[str]:
        return self.task_ids("StandbyTasks")

    def task_ids(self, role: str) -> list[str]:
        return sorted(f"{tasks['SubtopologyId']}_{partition}" for tasks in self.tasks[role] for partition in tasks["Partitions"])

    def connect(self, address: str) -> Connection:
        connection = Connection(address, self.name)
        if self.login:
            assert connection.call("SaslHandshake", 1, {"Mechanism": self.login.mechanism})["ErrorCode"] == 0
            for step in ({"scram": self.login.mechanism[-3:], "user": self.login.user}, {"password": self.login.password}):
                assert connection.call("SaslAuthenticate", 1, {"AuthBytes": step})["ErrorCode"] == 0
        return connection

    def disconnect(self) -> None:
        if self.connection:
            self.connection.close()
        self.connection = None

    def find_coordinator(self) -> Connection | None:
        self.addresses.append(self.addresses.pop(0))
        try:
            bootstrap = self.connect(self.addresses[0])
            found = bootstrap.call("FindCoordinator", 3, {"Key": self.group})
            bootstrap.close()
            return self.connect(f"{found['Host']}:{found['Port']}") if found.get("ErrorCode") == 0 else None
        except ConnectionError:  # The node was killed.
            return None

    def call(self, api: str, version: int, request: dict[str, Any]) -> dict[str, Any]:
        """Sends a request to the coordinator, and follows it to another node."""

        def attempt() -> dict[str, Any] | None:
            self.connection = self.connection or self.find_coordinator()
            response = self.connection.call(api, version, request) if self.connection else {"closed": True}
            if "closed" in response or "timeout" in response or response.get("ErrorCode") in RETRIED:
                self.disconnect()
                return None
            return response

        return until(f"the coordinator responds to {api}", attempt)

    def send_heartbeat(self, epoch: int) -> dict[str, Any]:
        request = dict.fromkeys(("RackId", "Topology", "ProcessId", "UserEndpoint", "ClientTags", "TaskOffsets", "TaskEndOffsets"))
        request |= {"GroupId": self.group, "MemberId": f"member-{self.name}", "MemberEpoch": epoch, "InstanceId": self.instance, **self.tasks}
        return self.call("StreamsGroupHeartbeat", 0, request | (self.joining if epoch == 0 else {}))

    def beat(self) -> None:
        """Reports the tasks that it has, and accepts those of the response."""
        response = self.send_heartbeat(self.epoch)
        assert response["ErrorCode"] == 0, response
        self.epoch = response["MemberEpoch"]
        if response["ActiveTasks"] is not None:
            self.tasks = {role: response[role] for role in ROLES}
        if response["Status"] is not None:
            self.statuses = {status["StatusCode"]: status["StatusDetail"] for status in response["Status"]}

    def leave(self) -> None:
        assert self.send_heartbeat(-1)["ErrorCode"] == 0

    def commit(self, topic: str, offsets: dict[int, int]) -> list[int]:
        """Each partition's error code."""
        partitions = [{"PartitionIndex": partition, "CommittedOffset": offset} for partition, offset in offsets.items()]
        request = {"GroupId": self.group, "GenerationIdOrMemberEpoch": self.epoch, "MemberId": f"member-{self.name}"}
        response = self.call("OffsetCommit", 9, request | {"Topics": [{"Name": topic, "Partitions": partitions}]})
        return [partition["ErrorCode"] for partition in response["Topics"][0]["Partitions"]]


def settle(*members: StreamsMember, tasks: int, standbys: int = 0) -> None:
    """Sends heartbeats until the members have equal shares of the active tasks, and the group is stable."""

    def is_settled() -> bool:
        for member in members:
            member.beat()
        if any(len(member.active) != tasks // len(members) for member in members) or sum(len(member.standby) for member in members) != standbys:
            return False
        return members[0].call("StreamsGroupDescribe", 0, {"Groups": [members[0].group]})["Groups"][0]["State"] == "Stable"

    until("the members share the tasks", is_settled)

"""The transactions that release 0.2.0 left open at feature level 9 end correctly, also those whose participants are in no log.

Each transactional id has a topic of three partitions and a group of the same name. Its first transaction committed the record `committed` to each
partition, and the offset 1. Its second is open, with the record `open` and the offset 3. The nodes were killed over a year ago, by their clocks.

| id | timeout | participants of the open transaction |
|---|---|---|
| `logged` | 15 minutes | in the coordinator's log |
| `carried` | 8 s | carried over (Sources/State/TransactionCoordinator/README.md) |
| `carried-fenced`, `carried-committed` | 15 minutes | carried over |
"""

import contextlib
from collections.abc import Callable
from typing import Any

import pytest

from adapters.confluent import Confluent
from harness.cluster import Cluster
from harness.contents import read_to_end
from harness.records import Record
from harness.released import V0_2
from harness.transactional import ConfluentWriter
from harness.waiting import until
from harness.wire import COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR
from replay.connection import Connection

pytestmark = pytest.mark.sleeps(seconds=30)

PARTITIONS = range(3)
INVALID_TXN_STATE, CONCURRENT_TRANSACTIONS, UNSTABLE_OFFSET_COMMIT, PRODUCER_FENCED = 48, 51, 88, 90
RETRIED = (COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR, CONCURRENT_TRANSACTIONS)


class StoredTransaction:
    def __init__(self, cluster: Cluster, name: str, producer: int, epoch: int) -> None:
        self.cluster, self.name, self.producer, self.epoch = cluster, name, producer, epoch

    def call(self, api: str, version: int, request: dict[str, Any], part: Callable[[dict[str, Any]], dict[str, Any]]) -> dict[str, Any]:
        """Returns the part of the coordinator's response that has the error code."""

        def attempt() -> dict[str, Any] | None:
            coordinator = self.cluster.coordinator(self.name, of_transaction=api != "OffsetFetch")
            with contextlib.closing(Connection(coordinator.address, "test")) as connection:
                response = connection.call(api, version, request)
            return None if response.get("ErrorCode") in RETRIED or part(response)["ErrorCode"] in RETRIED else part(response)

        return until(f"the coordinator responds to {api}", attempt)

    def state(self) -> str:
        return self.call("DescribeTransactions", 0, {"TransactionalIds": [self.name]}, lambda response: response["TransactionStates"][0])["TransactionState"]

    def commit(self) -> int:
        """As its original producer. Returns the error code."""
        request = {"TransactionalId": self.name, "ProducerId": self.producer, "ProducerEpoch": self.epoch, "Committed": True}
        return self.call("EndTxn", 5, request, lambda response: response)["ErrorCode"]

    def stable_offset(self) -> int | None:
        """None while a transaction has a pending offset."""
        request = {"GroupId": self.name, "Topics": [{"Name": self.name, "PartitionIndexes": [0]}], "RequireStable": True}
        found = self.call("OffsetFetch", 7, request, lambda response: response["Topics"][0]["Partitions"][0])
        assert found["ErrorCode"] in (0, UNSTABLE_OFFSET_COMMIT), found
        return None if found["ErrorCode"] else found["CommittedOffset"]

    def values(self, isolation: str = "read_committed") -> list[list[bytes]]:
        records = read_to_end(self.cluster.address, [(self.name, partition) for partition in PARTITIONS], isolation)
        return [[record.value() for record in partition] for partition in records.values()]

    def assert_ends_with(self, values: list[bytes], offset: int) -> None:
        """A read_committed consumer gets past the transaction, to the record `later`."""
        until(f"{self.name} no longer blocks consumers", lambda: all(b"later" in partition for partition in self.values()), pause=0.5)
        assert self.values() == [values] * len(PARTITIONS)
        assert until(f"the offset of {self.name} is stable", self.stable_offset) == offset


@pytest.mark.parametrize("nodes", [1, 3])
def test_an_open_transaction_times_out_or_is_fenced_or_committed(new_cluster: Callable[..., Cluster], nodes: int) -> None:
    cluster, data_set = new_cluster(nodes, start=False), f"open-transactions-{nodes}"
    V0_2.start_cluster(cluster, data_set)
    stored = {name: StoredTransaction(cluster, name, **producer) for name, producer in V0_2.stored(data_set).items()}
    for name, transaction in stored.items():
        for partition in PARTITIONS:
            Confluent(cluster.address).produce(name, partition, [Record(b"later")], idempotent=True)
        assert transaction.values("read_uncommitted") == [[b"committed", b"open", b"later"]] * len(PARTITIONS)

    fenced, committed = stored["carried-fenced"], stored["carried-committed"]
    for transaction in (fenced, committed):
        assert transaction.state() == "CompleteCommit", "the coordinator's log must not show that the transaction has begun"
        assert transaction.values() == [[b"committed"]] * len(PARTITIONS) and transaction.stable_offset() is None

    assert committed.commit() == 0
    committed.assert_ends_with([b"committed", b"open", b"later"], offset=3)
    successor = ConfluentWriter(cluster.address, fenced.name, fenced.name)
    for transaction, error in ((fenced, PRODUCER_FENCED), (stored["logged"], INVALID_TXN_STATE), (stored["carried"], INVALID_TXN_STATE)):
        transaction.assert_ends_with([b"committed", b"later"], offset=1)
        assert transaction.commit() == error
    successor.transact(["next"] * len(PARTITIONS), commit=True)
    until("the successor's transaction is visible", lambda: fenced.values() == [[b"committed", b"later", b"next"]] * len(PARTITIONS))

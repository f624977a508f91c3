"""A member by kafka-python."""

import logging
import time

from kafka import KafkaConsumer, TopicPartition
from kafka.consumer.subscription_state import AsyncConsumerRebalanceListener
from kafka.coordinator.assignors.cooperative_sticky import CooperativeStickyAssignor
from kafka.coordinator.assignors.range import RangePartitionAssignor
from kafka.coordinator.assignors.roundrobin import RoundRobinPartitionAssignor
from kafka.errors import KafkaError
from kafka.structs import OffsetAndMetadata

from members.base import Member

ASSIGNORS = {"range": RangePartitionAssignor, "roundrobin": RoundRobinPartitionAssignor, "cooperative": CooperativeStickyAssignor}


class Listener(AsyncConsumerRebalanceListener):
    """Its methods run on the library's own thread, while the application waits inside poll or close."""

    def __init__(self, member):
        self.member = member

    async def on_partitions_assigned(self, assigned):
        m = self.member
        m.took_over([p.partition for p in assigned if p.partition not in m.owned], m.generation())

    async def on_partitions_revoked(self, revoked):
        m = self.member
        numbers = {p.partition for p in revoked}
        offsets = {} if m.commit_mode == "count" else m.due(numbers)
        if offsets:
            began = time.time()
            try:
                await m.consumer.commit_async(m.structs(offsets))
                m.acknowledged(offsets, began)
            except KafkaError as e:
                m.refused(offsets, began, e)
        m.let_go(numbers)

    async def on_partitions_lost(self, lost):
        self.member.let_go([p.partition for p in lost], "lost")


class KafkaPythonMember(Member):
    def run(self):
        o = self.options
        config = {
            "client_id": o.get("client_id"),
            "group_instance_id": o.get("instance"),
            "session_timeout_ms": o.get("session_ms"),
            "heartbeat_interval_ms": o.get("heartbeat_ms"),
            "metadata_max_age_ms": o.get("refresh_ms"),
        }
        self.consumer = KafkaConsumer(
            bootstrap_servers=o["bootstrap"].split(","),
            group_id=o["group"],
            enable_auto_commit=False,
            auto_offset_reset=o.get("reset", "earliest"),
            partition_assignment_strategy=[ASSIGNORS[o.get("assignor", "range")]],
            fetch_max_wait_ms=100,
            reconnect_backoff_max_ms=500,
            **o.get("settings", {}),
            **{k: v for k, v in config.items() if v is not None},
        )
        self.consumer.subscribe([self.topic], listener=Listener(self))
        while not self.leaving.is_set():
            if self.commit_mode == "count":
                self.consumer.pause(*self.consumer.assignment())
                self.consumer.poll(timeout_ms=self.patience())
                self.commit(self.due())
                time.sleep(self.every)
                continue
            if self.deal() and self.commit_mode == "batch":
                self.commit(self.due())
        self.emit("leaving")
        for _ in self.last_tries():
            if self.commit(self.due()):
                break
            self.deal()
        self.consumer.close()

    def patience(self) -> int:
        """How long to poll, in ms; poll returns as soon as there are records.

        Long, because this release forgets a rebalance that ends between two polls (`join_group_async` in kafka/coordinator/base.py begins anew
        when it finds its `_join_task` done) and joins again. If it leads the group, everybody has to. Who commits counts gets no records and
        must come back soon; it owns nothing while it rebalances.
        """
        return 20 if self.commit_mode == "count" and self.owned else 2000

    def deal(self) -> bool:
        """Takes records and deals with them; whether there were any."""
        found = self.consumer.poll(timeout_ms=self.patience())
        good = [(m.partition, m.offset) for batch in found.values() for m in batch]
        if good:
            self.consumed(good)
        return bool(good)

    def generation(self) -> int:
        return self.consumer.group_metadata().generation_id

    def structs(self, offsets: dict[int, int]) -> dict:
        return {TopicPartition(self.topic, p): OffsetAndMetadata(o, "", -1) for p, o in offsets.items()}

    def commit(self, offsets: dict[int, int]) -> bool:
        if not offsets:
            return True
        began = time.time()
        try:
            self.consumer.commit(self.structs(offsets))
        except KafkaError as e:
            self.refused(offsets, began, e)
            return False
        self.acknowledged(offsets, began)
        return True


if __name__ == "__main__":
    logging.basicConfig(level=logging.ERROR)
    KafkaPythonMember.main()

"""A member by aiokafka."""

import asyncio
import logging
import time

from aiokafka import AIOKafkaConsumer, ConsumerRebalanceListener, TopicPartition
from aiokafka.coordinator.assignors.range import RangePartitionAssignor
from aiokafka.coordinator.assignors.roundrobin import RoundRobinPartitionAssignor
from aiokafka.coordinator.assignors.sticky.sticky_assignor import StickyPartitionAssignor
from aiokafka.errors import KafkaError

from members.base import Member

ASSIGNORS = {"range": RangePartitionAssignor, "roundrobin": RoundRobinPartitionAssignor, "sticky": StickyPartitionAssignor}


class Listener(ConsumerRebalanceListener):
    """Its methods run between two awaits of the application's loop, which gets no records while they do."""

    def __init__(self, member):
        self.member = member

    async def on_partitions_assigned(self, assigned):
        m = self.member
        m.took_over([p.partition for p in assigned], m.generation())

    async def on_partitions_revoked(self, revoked):
        m = self.member
        numbers = {p.partition for p in revoked}
        if m.commit_mode != "count":
            await m.commit(m.due(numbers))
        m.let_go(numbers)


class AioMember(Member):
    def run(self):
        asyncio.run(self.live())

    async def live(self):
        o = self.options
        config = {
            "client_id": o.get("client_id"),
            "group_instance_id": o.get("instance"),
            "session_timeout_ms": o.get("session_ms"),
            "heartbeat_interval_ms": o.get("heartbeat_ms"),
            "metadata_max_age_ms": o.get("refresh_ms"),
        }
        self.consumer = consumer = AIOKafkaConsumer(
            bootstrap_servers=o["bootstrap"],
            group_id=o["group"],
            enable_auto_commit=False,
            auto_offset_reset=o.get("reset", "earliest"),
            partition_assignment_strategy=[ASSIGNORS[o.get("assignor", "range")]],
            fetch_max_wait_ms=100,
            **o.get("settings", {}),
            **{k: v for k, v in config.items() if v is not None},
        )
        await consumer.start()
        consumer.subscribe([self.topic], listener=Listener(self))
        while not self.leaving.is_set():
            if self.commit_mode == "count":
                await self.commit(self.due())
                await asyncio.sleep(self.every)
                continue
            if await self.deal() and self.commit_mode == "batch":
                await self.commit(self.due())
        self.emit("leaving")
        for _ in self.last_tries():
            if await self.commit(self.due()):
                break
            await self.deal()
        self.let_go(set(self.owned))
        await consumer.stop()

    def generation(self) -> int:
        return self.consumer._coordinator.generation  # there is no public way to it

    async def deal(self) -> bool:
        """Takes records and deals with them; whether there were any."""
        found = await self.consumer.getmany(timeout_ms=50)
        # No await between being given records and having dealt with them.
        good = [(m.partition, m.offset) for batch in found.values() for m in batch]
        if good:
            self.consumed(good)
        return bool(good)

    async def commit(self, offsets: dict[int, int]) -> bool:
        if not offsets:
            return True
        began = time.time()
        try:
            await self.consumer.commit({TopicPartition(self.topic, p): o for p, o in offsets.items()})
        except KafkaError as e:
            self.refused(offsets, began, e)
            return False
        self.acknowledged(offsets, began)
        return True


if __name__ == "__main__":
    logging.basicConfig(level=logging.CRITICAL)
    AioMember.main()

"""A member by confluent-kafka (librdkafka)."""

import struct
import time

from confluent_kafka import Consumer, KafkaException, TopicPartition

from members.base import Member

ASSIGNORS = {"range": "range", "roundrobin": "roundrobin", "cooperative": "cooperative-sticky"}


class ConfluentMember(Member):
    @property
    def is_consumer_protocol(self) -> bool:
        return self.options.get("protocol") == "consumer"

    def run(self):
        o = self.options
        config = {
            "bootstrap.servers": o["bootstrap"],
            "group.id": o["group"],
            "partition.assignment.strategy": ASSIGNORS[o.get("assignor", "range")],
            "enable.auto.commit": False,
            "auto.offset.reset": o.get("reset", "earliest"),
            "topic.metadata.propagation.max.ms": 1000,
            "reconnect.backoff.max.ms": 500,
            "log_level": 0,
        }
        for ours, theirs in {
            "client_id": "client.id",
            "instance": "group.instance.id",
            "session_ms": "session.timeout.ms",
            "heartbeat_ms": "heartbeat.interval.ms",
            "refresh_ms": "topic.metadata.refresh.interval.ms",
        }.items():
            if ours in o:
                config[theirs] = o[ours]
        if self.is_consumer_protocol:
            del config["partition.assignment.strategy"]
            config["group.protocol"] = "consumer"
            if "assignor" in o:
                config["group.remote.assignor"] = o["assignor"]
        consumer = Consumer({**config, **o.get("settings", {})})
        self.consumer = consumer
        topic = f"^{o['regex']}" if "regex" in o else self.topic
        consumer.subscribe([topic], on_assign=self.assigned, on_revoke=self.revoked, on_lost=self.lost)
        while not self.leaving.is_set():
            if self.commit_mode == "count":
                consumer.poll(0)
                self.commit(self.due())
                time.sleep(self.every)
                continue
            # One by one: partitions may be revoked within any call, so what was given before must be dealt with before it.
            message = consumer.poll(0.05)
            if message is None:
                continue
            if message.error():
                self.emit("error", what=str(message.error()))
                continue
            self.consumed([(message.partition(), message.offset())])
            if self.commit_mode == "batch":
                self.commit(self.due())
        self.emit("leaving")
        for _ in self.last_tries():
            if self.commit(self.due()):
                break
            message = consumer.poll(0.05)
            if message is not None and not message.error():
                self.consumed([(message.partition(), message.offset())])
        # If an assignment is waiting, close() may leave the group before it calls `revoked`. A repeat of the last commit would then fail.
        self.positions.clear()
        consumer.close()

    def generation(self) -> int:
        # librdkafka's serialised ConsumerGroupMetadata: "CGMDv2:", then the generation.
        return struct.unpack("=i", self.consumer.consumer_group_metadata()[7:11])[0]

    def assigned(self, consumer, parts):
        if self.is_consumer_protocol or self.options.get("assignor") == "cooperative":
            consumer.incremental_assign(parts)
        else:
            consumer.assign(parts)
        self.took_over([p.partition for p in parts], self.generation())

    def revoked(self, consumer, parts):
        numbers = {p.partition for p in parts}
        if self.commit_mode != "count":
            self.commit(self.due(numbers))
        self.let_go(numbers)

    def lost(self, consumer, parts):
        self.let_go([p.partition for p in parts], "lost")

    def commit(self, offsets: dict[int, int]) -> bool:
        if not offsets:
            return True
        began = time.time()
        try:
            asked = [TopicPartition(self.topic, p, o) for p, o in offsets.items()]
            bad = [str(p.error) for p in self.consumer.commit(offsets=asked, asynchronous=False) if p.error]
        except KafkaException as e:
            bad = [str(e)]
        if bad:
            self.refused(offsets, began, bad[0])
        else:
            self.acknowledged(offsets, began)
        return not bad


if __name__ == "__main__":
    ConfluentMember.main()

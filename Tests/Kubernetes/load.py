"""Runs in a pod: an idempotent producer and a consumer group of two, with librdkafka's default timeouts.

The first input line is the client configuration. For each empty line, it waits until all records so far are consumed, and prints a report on the time
since the last one. The arguments are the name of the topic and of the group, and the records per second.
"""

import collections
import json
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer


class Load:
    def __init__(self, name: str, rate: int, config: dict[str, str]) -> None:
        self.rate = rate
        self.name, self.config = name, {**config, "log_level": 0}
        self.sent: list[float] = []
        self.acknowledged: dict[int, float] = {}
        self.committed: dict[int, float] = {}
        self.reads: collections.Counter[int] = collections.Counter()
        self.errors: list[str] = []
        self.assignments: dict[int, int] = {}
        self.reported = 0
        for task in (self.produce, self.consume, self.consume):
            threading.Thread(target=task, daemon=True).start()

    def note_delivery(self, error: KafkaError | None, message: Message) -> None:
        if error:
            self.errors.append(str(error))
        else:
            self.acknowledged[int(message.value())] = time.monotonic()

    def produce(self) -> None:
        producer = Producer({**self.config, "enable.idempotence": True, "on_delivery": self.note_delivery})
        # The group's first rebalances could repeat records.
        while sum(count > 0 for count in list(self.assignments.values())) < 2:
            time.sleep(0.1)
        while True:
            number = str(len(self.sent))
            self.sent.append(time.monotonic())
            producer.produce(self.name, number, number)
            time.sleep(1 / self.rate)
            producer.poll(0)

    def consume(self) -> None:
        consumer = Consumer({**self.config, "group.id": self.name, "auto.offset.reset": "earliest", "enable.auto.commit": False})
        consumer.subscribe([self.name], on_assign=lambda _, partitions: self.assignments.update({id(consumer): len(partitions)}))
        uncommitted: list[int] = []
        while True:
            numbers = [int(message.value()) for message in consumer.consume(500, 0.1) if not message.error()]
            self.reads.update(numbers)
            uncommitted += numbers
            if not uncommitted:
                continue
            try:
                consumer.commit(asynchronous=False)
            except KafkaException as error:
                print(f"a commit is retried: {error}", file=sys.stderr)
                continue
            self.committed.update(dict.fromkeys(uncommitted, time.monotonic()))
            uncommitted = []

    def report(self) -> dict[str, object]:
        numbers = range(self.reported, len(self.sent) + 2 * self.rate)
        self.reported, deadline = numbers.stop, time.monotonic() + 90
        while (missing := sum(n not in self.committed or n not in self.acknowledged for n in numbers)) and time.monotonic() < deadline:
            time.sleep(0.2)

        def slowest(times: dict[int, float]) -> float:
            return round(max((times[n] - self.sent[n] for n in numbers if n in times), default=0), 2)

        return {
            "records": len(numbers),
            "missing": missing,
            "unacknowledged": sum(n not in self.acknowledged for n in numbers),
            "unread": sum(n not in self.reads for n in numbers),
            "repeated": sum(count > 1 for count in list(self.reads.values())),
            "errors": self.errors[:3],
            "seconds_to_acknowledge": slowest(self.acknowledged),
            "seconds_to_commit": slowest(self.committed),
        }


if __name__ == "__main__":
    load = Load(sys.argv[1], int(sys.argv[2]), json.loads(sys.stdin.readline()))
    while sys.stdin.readline() == "\n":
        print(json.dumps(load.report()), flush=True)

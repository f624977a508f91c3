"""Workers of a share group, each in a process of its own. This module is also the program of the librdkafka worker.

A worker prints each delivery as a JSON line. It rejects values that begin with "bad", releases the first delivery of those that begin with "retry", and
accepts the others. It closes when its standard input ends.
"""

import json
import pathlib
import select
import subprocess
import sys
import threading
import time
from typing import Any

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer

from harness import jvm
from harness.waiting import DEADLINE


class Worker:
    def __init__(self, library: str, bootstrap: str, group: str, topic: str, settings: dict[str, object] | None = None) -> None:
        program = [*jvm.command("java")[:-1], "ShareWorker"] if library == "java" else [sys.executable, "-m", __name__]
        options = json.dumps({"bootstrap": bootstrap, "group": group, "topic": topic, "settings": {"client.id": library, **(settings or {})}})
        self.process = subprocess.Popen([*program, options], cwd=pathlib.Path(__file__).parents[1], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.deliveries: list[dict[str, Any]] = []
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self) -> None:
        for line in self.process.stdout:
            # A kill can cut the last line short.
            if line.endswith(b"\n"):
                self.deliveries.append(json.loads(line))

    @property
    def values(self) -> list[str]:
        return [delivery["value"] for delivery in self.deliveries]

    def close(self) -> None:
        self.process.stdin.close()
        assert self.process.wait(DEADLINE) == 0
        self.reader.join(DEADLINE)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait(DEADLINE)


def work(options: dict[str, Any]) -> None:
    settings = {"bootstrap.servers": options["bootstrap"], "group.id": options["group"], "share.acknowledgement.mode": "explicit"}
    with ShareConsumer(settings | options["settings"]) as consumer:
        consumer.subscribe([options["topic"]])
        while not select.select([sys.stdin], [], [], 0)[0]:
            try:
                records = consumer.poll(0.2)
            except KafkaException as error:
                if error.args[0].fatal():
                    raise
                print(error, file=sys.stderr)
                continue
            for record in records:
                value, count = record.value().decode(), record.delivery_count()
                print(json.dumps({"value": value, "count": count, "polled": len(records), "time": int(time.time() * 1000)}), flush=True)
                if value.startswith("bad"):
                    consumer.acknowledge(record, AcknowledgeType.REJECT)
                else:
                    consumer.acknowledge(record, AcknowledgeType.RELEASE if value.startswith("retry") and count == 1 else AcknowledgeType.ACCEPT)


if __name__ == "__main__":
    work(json.loads(sys.argv[1]))

"""Records that keep coming, for tests that look at something else."""

import threading

from confluent_kafka import Producer

from harness.waiting import DEADLINE

UNACKNOWLEDGED_MAX = 10_000
"""The flow pauses at so many unacknowledged records, well before the producer's queue is full."""


class Flow:
    """Produces to all partitions until told to stop."""

    def __init__(self, bootstrap: str, topic: str, partitions: int):
        self.stopping = threading.Event()
        self.producer = Producer({"bootstrap.servers": bootstrap, "linger.ms": 2, "log_level": 0})
        self.topic, self.partitions = topic, partitions
        self.failure: Exception | None = None
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.thread.start()

    def _run(self) -> None:
        try:
            while not self.stopping.is_set():
                if len(self.producer) < UNACKNOWLEDGED_MAX:
                    for p in range(self.partitions):
                        self.producer.produce(self.topic, b"x", partition=p)
                self.producer.poll(0.005)
        except Exception as error:  # stop() raises it
            self.failure = error

    def stop(self) -> None:
        """Raises the error that ended the flow early, if any."""
        self.stopping.set()
        self.thread.join(DEADLINE)
        if self.failure:
            raise self.failure
        assert self.producer.flush(DEADLINE) == 0

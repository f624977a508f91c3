"""One run of the workload on a cluster of three nodes."""

import time
from collections.abc import Callable

from adapters import Confluent, offsets
from harness import jvm
from harness.cluster import Cluster
from harness.contents import read_to_end
from harness.flow import Flow
from harness.records import Record as PlainRecord
from harness.waiting import DEADLINE, until
from harness.wire import Wire
from workload.actors import Actor, Plan, Reader, Worker
from workload.clients import Admin, Client, JavaClient, LibrdkafkaClient
from workload.faults import Faults
from workload.history import END, INPUT, OUTPUT, PARTITIONS, STATE, History, Read, Record

NODE_SETTINGS = {"log.cleaner.backoff.ms": 200}

DELETE_RETENTION = 2
"""Seconds. Short, so that the cleaner removes tombstones and transaction markers during the run."""
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "500", "min.cleanable.dirty.ratio": "0.01", "delete.retention.ms": str(DELETE_RETENTION * 1000)}

LIBRARIES = ("java", "librdkafka")
WORKERS_PER_LIBRARY = 2


class Workload:
    """`run` fills `history`. Call `close` afterwards, also after a failure."""

    def __init__(self, cluster: Cluster, seed: int, address: str | None = None, faults: list[Callable[[], None]] | None = None) -> None:
        """`address` is where the clients bootstrap, if not from the nodes. `faults` replace those of each round."""
        self.cluster, self.history, self.address, self.own_faults = cluster, History(), address or cluster.address, faults
        with Wire(cluster.host, cluster.port) as wire:
            for topic, count in PARTITIONS.items():
                assert wire.create_topic(topic, count, COMPACTED if topic == STATE else {}, replicas=3) == 0
        self.machine = jvm.Machine("java")
        self.admin = Admin(self.machine, cluster.address)
        self.faults = Faults(cluster, self.admin, seed)
        self.flow = Flow(self.address, INPUT, PARTITIONS[INPUT])
        names = [(library, f"{library}-{number}") for library in LIBRARIES for number in range(WORKERS_PER_LIBRARY)]
        self.workers = [Worker(name, self._client(library, name, batch=4), self.history, seed) for library, name in names]
        self.readers = [self._reader(library, f"{library} reader", OUTPUT) for library in LIBRARIES]
        self.began = time.monotonic()

    def _client(self, library: str, name: str, batch: int) -> Client:
        return JavaClient(self.machine, self.address, name, batch) if library == "java" else LibrdkafkaClient(self.address, name, batch)

    def _reader(self, library: str, name: str, topic: str) -> Reader:
        return Reader(name, self._client(library, name, batch=500), self.history, topic)

    def _say(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:7.1f} s  {time.strftime('%H:%M:%S', time.gmtime())}  {text}", flush=True)

    def run(self, seconds: float) -> None:
        """Injects rounds of faults: one, and more until so many seconds have passed. A stuck worker or a fatal error ends the faults early."""
        for actor in (*self.workers, *self.readers):
            actor.thread.start()
        while self._run_round() and time.monotonic() - self.began < seconds:
            pass
        self._say("stopping the workers")
        if self.history.fatal_errors or self.history.stuck_workers:
            self._say(f"the end of the Java client's log:\n{self.machine.log_tail()}")
        self._stop_workers()
        self._read_results()
        for worker in self.workers:
            counts = ", ".join(f"{count} {plan.value}" for plan, count in worker.done.items())
            self._say(f"{worker.name}: {counts}; {len(worker.abortable_errors)} errors in transactions {worker.abortable_errors[-2:]}")

    def _run_round(self) -> bool:
        if not self.workers_commit():
            return False
        for fault in self.own_faults or self.faults.round():
            self._say(fault.__name__)
            fault()
            self.cluster.wait_healthy()
            if not self.workers_commit():
                return False
            self._scan_state(f"scan after {fault.__name__} at {time.monotonic() - self.began:.0f} s")
        return True

    def workers_commit(self) -> bool:
        """Waits until each worker has committed again."""
        before, end = {worker: worker.done[Plan.COMMIT] for worker in self.workers}, time.monotonic() + DEADLINE
        while waiting := [worker for worker, count in before.items() if worker.done[Plan.COMMIT] == count]:
            if self.history.fatal_errors:
                return False
            if time.monotonic() > end:
                self.history.stuck_workers += [f"{worker.whereabouts()} for {DEADLINE} s; errors: {worker.abortable_errors[-2:]}" for worker in waiting]
                return False
            time.sleep(0.05)
        return not self.history.fatal_errors

    def _scan_state(self, name: str) -> None:
        """Reads the compacted topic now, because a later fault or compaction may hide what is wrong with it."""
        partitions = read_to_end(self.cluster.address, [(STATE, partition) for partition in range(PARTITIONS[STATE])], "read_committed")
        messages = [message for each in partitions.values() for message in each if message.value() is not None]
        records = [Record(STATE, each.partition(), each.key().decode(), each.value().decode(), each.offset()) for each in messages]
        self.history.reads.append(Read(name, STATE, records, is_final=False))

    def _stop_workers(self) -> None:
        for worker in self.workers:
            worker.stopping.set()
        self.history.stuck_workers += [f"{worker.whereabouts()} does not stop" for worker in self._still_running(self.workers)]
        self.flow.stop()

    @staticmethod
    def _still_running(actors: list[Actor]) -> list[Actor]:
        """Waits for their threads to end, up to the deadline."""
        end = time.monotonic() + DEADLINE
        for actor in actors:
            actor.thread.join(max(0, end - time.monotonic()))
        return [actor for actor in actors if actor.thread.is_alive()]

    def _read_results(self) -> None:
        """Ends every partition with END, and reads each node's replicas."""
        if self.history.fatal_errors:
            # The failed worker may have left a transaction open, which would block the readers.
            for worker in self.workers:
                self.admin.call("fence", transaction=worker.name)
        client = Confluent(self.cluster.address)
        for topic in (OUTPUT, STATE):
            for partition in range(PARTITIONS[topic]):
                offsets(client.produce(topic, partition, [PlainRecord(END.encode(), END.encode())]))
        if self._still_running(self.readers):
            return
        for number, node in enumerate(self.cluster.nodes, 1):
            for topic in (OUTPUT, STATE):
                node.martlet("cluster", "transfer", "--to", str(number), "--topic", topic)
            self._read_to_end(f"reader of node {number}", OUTPUT)
            until("a read of the compacted topic is quick enough", lambda: self._read_state(f"reader of node {number}"))
        for worker in self.workers:
            self.history.offsets[worker.name] = self._final_offsets(worker)

    def _read_to_end(self, name: str, topic: str) -> Read:
        reader = self._reader("librdkafka", name, topic)
        self.readers.append(reader)
        reader.thread.start()
        self._still_running([reader])
        return reader.read

    def _read_state(self, name: str) -> bool:
        """Kafka's rule: a read that takes longer than delete.retention.ms may miss a tombstone. Such a read is not checked as a final one."""
        began = time.monotonic()
        read = self._read_to_end(name, STATE)
        read.is_final = bool(read.unfinished) or time.monotonic() - began < DELETE_RETENTION
        return read.is_final

    def _final_offsets(self, worker: Worker) -> dict[int, int]:
        """A commit is acknowledged before its marker reaches the group coordinator, so this waits for the transaction to complete."""
        until(f"{worker.name} completes", lambda: not self.admin.call("transaction", transaction=worker.name)["state"].startswith("Prepare"))
        return self.cluster.committed(worker.name, INPUT, list(range(PARTITIONS[INPUT])))

    def close(self) -> None:
        self.flow.stopping.set()
        for actor in (*self.workers, *self.readers):
            actor.stopping.set()
        self.machine.end()

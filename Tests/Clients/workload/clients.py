"""The Java client and librdkafka behind the same operations. Each client has one consumer and, once it is opened, one transactional producer."""

import abc
import contextlib
from collections.abc import Iterator
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

from harness.jvm import Machine
from harness.waiting import DEADLINE
from workload.history import PARTITIONS, Record

TRANSACTION_TIMEOUT = 600
"""Seconds. No transaction of a passing run lasts this long, so a timeout never explains a fatal error."""

CALL_TIMEOUT = 20
"""Seconds after which a call fails with RetriableError."""

SETTINGS = {"reconnect.backoff.max.ms": 300}
PRODUCER_SETTINGS = {"transaction.timeout.ms": TRANSACTION_TIMEOUT * 1000, "linger.ms": 1}
# Small fetches, because every abort discards what the consumer has fetched ahead.
CONSUMER_SETTINGS = {"isolation.level": "read_committed", "enable.auto.commit": False, "max.partition.fetch.bytes": 32768}


class ClientFailure(Exception):
    """The library's error. In a transaction, the application must abort."""


class RetriableError(ClientFailure):
    """The application must repeat the call."""


class Client(abc.ABC):
    """`name` is both its group id and its transactional id."""

    may_abort_unsent: bool
    """Whether it can safely abort while its records are in flight."""

    @abc.abstractmethod
    def subscribe(self, topic: str) -> None:
        """Joins the group, and continues at its committed offsets."""

    @abc.abstractmethod
    def assign(self, topic: str) -> None:
        """Reads every partition from offset 0. An offset out of range is an error."""

    @abc.abstractmethod
    def poll(self) -> list[Record]:
        """At most the number of records that the client was created with."""

    @abc.abstractmethod
    def rewind(self, topic: str, partitions: list[int]) -> None:
        """Seeks to the committed offsets, in those of the partitions that are still assigned."""

    @abc.abstractmethod
    def replace_producer(self) -> None:
        """Discards the current producer without ending its transaction, and creates another."""

    @abc.abstractmethod
    def init_transactions(self) -> None: ...

    @abc.abstractmethod
    def begin(self, records: list[Record]) -> None:
        """Begins a transaction and sends the records, without waiting for their acknowledgements."""

    @abc.abstractmethod
    def flush(self) -> None: ...

    @abc.abstractmethod
    def send_offsets(self, topic: str, offsets: dict[int, int]) -> None: ...

    @abc.abstractmethod
    def commit(self) -> None: ...

    @abc.abstractmethod
    def abort(self) -> None: ...

    @abc.abstractmethod
    def close(self) -> None: ...


class Admin:
    """Apache Kafka's admin client, in the workers' JVM: starting another one takes seconds."""

    def __init__(self, machine: Machine, bootstrap: str) -> None:
        self.machine, self.bootstrap = machine, bootstrap

    def call(self, name: str, **options: object) -> Any:
        """See java/AdminCalls.java."""
        response = self.machine.call(name, DEADLINE, bootstrap=self.bootstrap, **options)
        assert "error" not in response, f"{name} {options}: {response['error']}"
        return response["result"]


class JavaClient(Client):
    """Runs in java/WorkloadClient.java, with transaction version 2."""

    may_abort_unsent = True

    def __init__(self, machine: Machine, bootstrap: str, name: str, batch: int) -> None:
        self.machine, self.bootstrap, self.name = machine, bootstrap, name
        self.consumer_settings = SETTINGS | CONSUMER_SETTINGS | {"max.poll.records": batch, "fetch.max.wait.ms": 50}

    def _call(self, step: str, **options: object) -> Any:
        response = self.machine.call("workload", 2 * DEADLINE, bootstrap=self.bootstrap, client=self.name, step=step, **options)
        if error := response.get("error"):
            raise (RetriableError if error.startswith("TimeoutException") else ClientFailure)(error)
        return response["result"]

    def subscribe(self, topic: str) -> None:
        self._call("subscribe", topic=topic, settings=self.consumer_settings | {"group.id": self.name, "auto.offset.reset": "earliest"})

    def assign(self, topic: str) -> None:
        self._call("assign", topic=topic, partitions=list(range(PARTITIONS[topic])), settings=self.consumer_settings | {"auto.offset.reset": "none"})

    def poll(self) -> list[Record]:
        return [Record(*fields) for fields in self._call("poll")]

    def rewind(self, topic: str, partitions: list[int]) -> None:
        self._call("rewind", topic=topic, partitions=partitions)

    def replace_producer(self) -> None:
        self._call("replace-producer", settings=SETTINGS | PRODUCER_SETTINGS | {"transactional.id": self.name, "max.block.ms": CALL_TIMEOUT * 1000})

    def init_transactions(self) -> None:
        self._call("init")

    def begin(self, records: list[Record]) -> None:
        self._call("begin", records=records)

    def flush(self) -> None:
        self._call("flush")

    def send_offsets(self, topic: str, offsets: dict[int, int]) -> None:
        self._call("send-offsets", topic=topic, offsets=offsets)

    def commit(self) -> None:
        self._call("commit")

    def abort(self) -> None:
        self._call("abort")

    def close(self) -> None:
        self._call("close")


@contextlib.contextmanager
def translated() -> Iterator[None]:
    try:
        yield
    except KafkaException as exception:
        error = exception.args[0]
        is_retriable = error.retriable() or error.code() == KafkaError._TIMED_OUT and not error.txn_requires_abort()
        raise (RetriableError if is_retriable else ClientFailure)(str(error)) from None


class LibrdkafkaClient(Client):
    """Uses transaction version 1."""

    # It may send EndTxn although its first AddPartitionsToTxn was rejected. Apache Kafka responds to that with a fatal error too.
    may_abort_unsent = False

    DATA_ERRORS = (KafkaError._AUTO_OFFSET_RESET, KafkaError._LOG_TRUNCATION, KafkaError._BAD_MSG, KafkaError.OFFSET_OUT_OF_RANGE)
    """The consumer recovers by itself from all other errors that are not marked as fatal."""

    def __init__(self, bootstrap: str, name: str, batch: int) -> None:
        self.name, self.batch = name, batch
        # When all nodes are down, librdkafka 2.16 by default bootstraps again, and a send_offsets_to_transaction in progress then never completes.
        self.settings = SETTINGS | {"bootstrap.servers": bootstrap, "log_level": 0, "metadata.recovery.strategy": "none"}
        self.consumer: Consumer | None = None
        self.producer: Producer | None = None
        self.polled: list[Record] = []

    def _open_consumer(self, reset: str) -> Consumer:
        fetching = {"fetch.wait.max.ms": 50, "fetch.error.backoff.ms": 100, "fetch.queue.backoff.ms": 20, "queued.min.messages": 20 * self.batch}
        self.consumer = Consumer(self.settings | CONSUMER_SETTINGS | fetching | {"group.id": self.name, "auto.offset.reset": reset, "check.crcs": True})
        return self.consumer

    def subscribe(self, topic: str) -> None:
        # After a rebalance the consumer returns these records again.
        self._open_consumer("earliest").subscribe([topic], on_revoke=lambda *_: self.polled.clear())

    def assign(self, topic: str) -> None:
        self._open_consumer("error").assign([TopicPartition(topic, partition, 0) for partition in range(PARTITIONS[topic])])

    def poll(self) -> list[Record]:
        self.polled = []
        with translated():
            while len(self.polled) < self.batch and (message := self.consumer.poll(0 if self.polled else 0.1)) is not None:
                if not (error := message.error()):
                    key, value = (None if field is None else field.decode() for field in (message.key(), message.value()))
                    self.polled.append(Record(message.topic(), message.partition(), key, value, message.offset()))
                elif error.fatal() or error.code() in self.DATA_ERRORS:
                    raise ClientFailure(str(error))
        return list(self.polled)

    def rewind(self, topic: str, partitions: list[int]) -> None:
        try:
            assigned = [at for at in self.consumer.assignment() if at.partition in partitions]
            for at in self.consumer.committed(assigned, CALL_TIMEOUT) if assigned else []:
                if at.error:
                    raise KafkaException(at.error)
                self.consumer.seek(TopicPartition(topic, at.partition, max(0, at.offset)))
        except KafkaException as error:  # The library returns the errors of a coordinator change to the caller.
            raise RetriableError(str(error)) from None

    def replace_producer(self) -> None:
        # The idle timeout ends a hang of send_offsets_to_transaction: see "Producing fails" in docs/operate/troubleshooting.md.
        self.producer = Producer(self.settings | PRODUCER_SETTINGS | {"transactional.id": self.name, "connections.max.idle.ms": 5000})

    def init_transactions(self) -> None:
        with translated():
            self.producer.init_transactions(CALL_TIMEOUT)

    def begin(self, records: list[Record]) -> None:
        with translated():
            self.producer.begin_transaction()
            for record in records:
                self.producer.produce(record.topic, record.value, record.key, record.partition)

    def flush(self) -> None:
        with translated():
            if left := self.producer.flush(CALL_TIMEOUT):
                raise RetriableError(f"{left} records are not acknowledged")

    def send_offsets(self, topic: str, offsets: dict[int, int]) -> None:
        positions = [TopicPartition(topic, partition, offset) for partition, offset in offsets.items()]
        with translated():
            self.producer.send_offsets_to_transaction(positions, self.consumer.consumer_group_metadata(), CALL_TIMEOUT)

    def commit(self) -> None:
        with translated():
            self.producer.commit_transaction(CALL_TIMEOUT)

    def abort(self) -> None:
        with translated():
            self.producer.abort_transaction(CALL_TIMEOUT)

    def close(self) -> None:
        self.producer = None
        if self.consumer is not None:
            self.consumer.close()

"""The threads that drive the clients and record what happens."""

import abc
import collections
import enum
import random
import sys
import threading
import time
import traceback
from collections.abc import Callable

from harness.waiting import DEADLINE
from workload.clients import Client, ClientFailure, RetriableError
from workload.history import END, INPUT, PARTITIONS, STATE, History, Outcome, Read, Record, Transaction, output_record

PADDING = "x" * 1000
"""Fills the segments of the compacted topic, so that the cleaner has work."""


def retry(call: Callable[[], None]) -> None:
    """Repeats a call for as long as the library asks for that, up to the deadline."""
    end = time.monotonic() + DEADLINE
    while True:
        try:
            return call()
        except RetriableError:
            if time.monotonic() > end:
                raise
        time.sleep(0.05)


class Actor(abc.ABC):
    """One client on a thread of its own. An error that ends the thread is recorded as fatal."""

    def __init__(self, name: str, client: Client, history: History) -> None:
        self.name, self.client, self.history = name, client, history
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self._run, name=name, daemon=True)

    @abc.abstractmethod
    def work(self) -> None: ...

    def whereabouts(self) -> str:
        """The call that its thread is in."""
        frame = sys._current_frames().get(self.thread.ident)
        calls = [each.name for each in traceback.extract_stack(frame) if each.filename != threading.__file__] if frame else ["ended"]
        return f"{self.name} in {' > '.join(calls[1:] or calls)}"

    def _run(self) -> None:
        try:
            try:
                self.work()
            finally:
                self.client.close()
        except Exception as error:
            steps = " > ".join(frame.name for frame in traceback.extract_tb(error.__traceback__)[1:5])
            self.history.fatal_errors.append(f"{self.name} in {steps}: {error!r}")


class Plan(enum.Enum):
    """How a worker means to end a transaction."""

    COMMIT = "commit"
    ABORT = "abort"
    """After its records and offsets are acknowledged."""
    QUICK_ABORT = "quick abort"
    """Reads no input, so it follows the previous transaction while that one's markers are still being written."""
    EMPTY_ABORT = "empty abort"
    ABANDON = "abandon"
    """A new producer with the same transactional id aborts it."""


WEIGHTS = {Plan.COMMIT: 60, Plan.ABORT: 15, Plan.QUICK_ABORT: 15, Plan.EMPTY_ABORT: 9, Plan.ABANDON: 1}


class Worker(Actor):
    """Consumes the input, and produces the output and its offsets in transactions."""

    def __init__(self, name: str, client: Client, history: History, seed: int) -> None:
        super().__init__(name, client, history)
        self.chance = random.Random(f"{seed} {name}")
        self.number = 0
        self.done: collections.Counter[Plan] = collections.Counter()
        """The transactions that ended as planned."""
        self.abortable_errors: list[str] = []

    def work(self) -> None:
        self.client.subscribe(INPUT)
        self._replace_producer()
        while not self.stopping.is_set():
            # Each plan comes first once, so that even a short run has all of them.
            plan = next((plan for plan in Plan if not self.done[plan]), None) or self.chance.choices(list(WEIGHTS), list(WEIGHTS.values()))[0]
            if plan in (Plan.QUICK_ABORT, Plan.EMPTY_ABORT):
                self._transact(plan, [])
                continue
            time.sleep(self.chance.choice([0, 0.02, 0.1]))
            if inputs := self.client.poll():
                self._transact(plan, inputs)

    def _replace_producer(self) -> None:
        self.client.replace_producer()
        retry(self.client.init_transactions)

    def _state_records(self, transaction: Transaction) -> list[Record]:
        """The keys in use move on, so a key's last value or tombstone stays its last for the rest of the run."""
        keys = self.chance.sample(range(transaction.number // 10, transaction.number // 10 + 4), 2)
        value = f"{transaction.name} {PADDING}"
        return [Record(STATE, key % PARTITIONS[STATE], f"{self.name}-{key}", None if self.chance.random() < 0.4 else value) for key in keys]

    def _transact(self, plan: Plan, inputs: list[Record]) -> None:
        self.number += 1
        transaction = Transaction(self.name, self.number)
        if plan is not Plan.EMPTY_ABORT:
            transaction.writes = [output_record(transaction, each.partition, each.offset) for each in inputs] + self._state_records(transaction)
        self.history.transactions.append(transaction)
        offsets = {each.partition: each.offset + 1 for each in inputs}
        try:
            self._write(transaction, plan, offsets)
            is_as_planned = True
        except ClientFailure as error:
            # If the error is fatal, the abort fails too.
            self.abortable_errors.append(f"{transaction.name}: {error}")
            is_as_planned = False
        if transaction.outcome is not Outcome.COMMITTED:
            if plan is Plan.ABANDON and is_as_planned:
                self._replace_producer()
            else:
                retry(self.client.abort)
            transaction.outcome = Outcome.ABORTED
            if offsets:
                retry(lambda: self.client.rewind(INPUT, list(offsets)))
        self.done[plan] += is_as_planned

    def _write(self, transaction: Transaction, plan: Plan, offsets: dict[int, int]) -> None:
        self.client.begin(transaction.writes)
        if offsets:
            retry(lambda: self.client.send_offsets(INPUT, offsets))
        if plan is Plan.COMMIT:
            transaction.outcome = Outcome.UNKNOWN
            retry(self.client.commit)
            transaction.outcome = Outcome.COMMITTED
        elif plan is not Plan.QUICK_ABORT or not self.client.may_abort_unsent:
            retry(self.client.flush)


class Reader(Actor):
    """Reads a topic from its beginning, until it has reached END in every partition."""

    def __init__(self, name: str, client: Client, history: History, topic: str) -> None:
        super().__init__(name, client, history)
        self.read = Read(name, topic, unfinished=set(range(PARTITIONS[topic])))
        history.reads.append(self.read)

    def work(self) -> None:
        self.client.assign(self.read.topic)
        while self.read.unfinished and not self.stopping.is_set():
            for record in self.client.poll():
                if record.key == END:
                    self.read.unfinished.discard(record.partition)
                else:
                    self.read.records.append(record)

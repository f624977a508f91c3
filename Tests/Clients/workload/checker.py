"""Finds the anomalies in a history."""

import collections
import enum
from collections.abc import Iterator
from typing import NamedTuple

from workload.history import OUTPUT, STATE, History, Outcome, Read, Record, Transaction, input_of


class Kind(enum.Enum):
    LOST = "a committed transaction is lost"
    DUPLICATED = "a record is duplicated"
    ABORTED_VISIBLE = "an aborted transaction is visible"
    TORN = "only a part of a transaction is visible"
    REORDERED = "a worker's records are out of order"
    UNWRITTEN = "a record is visible that no client wrote there"
    WRONG_STATE = "a key of the compacted topic does not have its last committed value"
    WRONG_OFFSETS = "committed offsets disagree with the output"
    READERS_DISAGREE = "two readers got different records"
    STUCK_READER = "a reader is stuck"
    STUCK_WORKER = "a worker commits nothing"
    FATAL_ERROR = "a client had a fatal error"


class Anomaly(NamedTuple):
    kind: Kind
    detail: str


def check(history: History) -> list[Anomaly]:
    """Empty if the history is correct."""
    found = [Anomaly(Kind.FATAL_ERROR, error) for error in history.fatal_errors]
    found += [Anomaly(Kind.STUCK_WORKER, worker) for worker in history.stuck_workers]
    writers = {write: transaction for transaction in history.transactions for write in transaction.writes if write.value is not None}
    for read in history.reads:
        found += check_records(read, writers)
        if read.is_final and read.unfinished:
            found.append(Anomaly(Kind.STUCK_READER, f"{read.reader} does not reach the end of {read.topic}, partitions {sorted(read.unfinished)}"))
    complete = [read for read in history.reads if read.is_final and not read.unfinished]
    outputs = [read for read in complete if read.topic == OUTPUT]
    if not outputs:
        return found or [Anomaly(Kind.STUCK_READER, "no reader has read the output")]
    reference, *others = outputs
    # The reference settles the unknown outcomes. Every other reader must agree with it.
    visible = {written(record) for record in reference.records}
    effective = [each for each in history.transactions if each.outcome is Outcome.COMMITTED or (each.outcome is Outcome.UNKNOWN and visible & set(each.writes))]
    found += check_atomicity(history.transactions, visible)
    found += check_inputs(history, [record for record in visible if record in writers], writers)
    for read in others:
        if different := set(read.records) ^ set(reference.records):
            found.append(Anomaly(Kind.READERS_DISAGREE, f"{read.reader} and {reference.reader}, on {len(different)} records such as {min(different)}"))
    for read in complete:
        if read.topic == STATE:
            found += check_state(read, effective)
    return found


def written(record: Record) -> Record:
    """The record as its producer knew it."""
    return record._replace(offset=-1)


def place(read: Read, record: Record) -> str:
    return f"{read.reader} at {record.topic}-{record.partition}@{record.offset}: {(record.value or '')[:40]}"


def check_records(read: Read, writers: dict[Record, Transaction]) -> Iterator[Anomaly]:
    """The rules that hold for any prefix of a topic."""
    seen: set[Record] = set()
    newest: dict[tuple[str, int], int] = {}
    for record in read.records:
        if record.value is None:
            continue  # A tombstone names no transaction. check_state covers it.
        write = written(record)
        transaction = writers.get(write)
        if transaction is None:
            yield Anomaly(Kind.UNWRITTEN, place(read, record))
        elif transaction.outcome is Outcome.ABORTED:
            yield Anomaly(Kind.ABORTED_VISIBLE, place(read, record))
        elif write in seen:
            yield Anomaly(Kind.DUPLICATED, place(read, record))
        elif transaction.number < newest.get((transaction.worker, record.partition), 0):
            yield Anomaly(Kind.REORDERED, place(read, record))
        else:
            newest[transaction.worker, record.partition] = transaction.number
        seen.add(write)


def check_atomicity(transactions: list[Transaction], visible: set[Record]) -> Iterator[Anomaly]:
    for transaction in transactions:
        outputs = [write for write in transaction.writes if write.topic == OUTPUT]
        missing = [write for write in outputs if write not in visible]
        if 0 < len(missing) < len(outputs):
            yield Anomaly(Kind.TORN, f"{transaction.name} ({transaction.outcome.value}) lacks {missing}")
        elif missing and transaction.outcome is Outcome.COMMITTED:
            yield Anomaly(Kind.LOST, transaction.name)


def check_inputs(history: History, outputs: list[Record], writers: dict[Record, Transaction]) -> Iterator[Anomaly]:
    """Each worker's output has the input records below its committed offsets, each once, and no others."""
    copies: dict[tuple[str, int], collections.Counter[int]] = collections.defaultdict(collections.Counter)
    for record in outputs:
        partition, offset = input_of(record)
        copies[writers[record].worker, partition][offset] += 1
    for worker, partition in sorted({*copies, *((worker, partition) for worker, offsets in history.offsets.items() for partition in offsets)}):
        counts, committed = copies[worker, partition], history.offsets.get(worker, {}).get(partition, -1)
        if repeated := sorted(offset for offset, count in counts.items() if count > 1):
            yield Anomaly(Kind.DUPLICATED, f"{worker} copied offsets {repeated[:10]} of input partition {partition} in several transactions")
        if different := sorted(counts.keys() ^ range(committed)):
            yield Anomaly(Kind.WRONG_OFFSETS, f"{worker} committed offset {committed} of partition {partition}; missing or extra: {different[:10]}")


def check_state(read: Read, effective: list[Transaction]) -> Iterator[Anomaly]:
    """Each key has one writer, so that worker's order decides its last value."""
    ordered = sorted(effective, key=lambda transaction: transaction.number)
    expected = {write.key: write.value for transaction in ordered for write in transaction.writes if write.topic == STATE}
    found = {record.key: record.value for record in read.records}
    for key in sorted(expected.keys() | found.keys()):
        if expected.get(key) != found.get(key):
            yield Anomaly(Kind.WRONG_STATE, f"{read.reader}: {key} is {str(found.get(key))[:30]}, expected {str(expected.get(key))[:30]}")


def report(anomalies: list[Anomaly], examples: int = 3) -> str:
    """The count of each kind, with its first examples."""
    lines = []
    for kind in Kind:
        if details := [anomaly.detail for anomaly in anomalies if anomaly.kind is kind]:
            lines += [f"{kind.value} ({len(details)}):", *(f"  {detail}" for detail in details[:examples])]
    return "\n".join(lines)

"""The workload's checker accepts correct histories, and reports each anomaly that is put into one."""

import collections

import pytest

from workload.checker import Kind, check, report
from workload.history import OUTPUT, STATE, History, Outcome, Read, Record, Transaction, output_record

pytestmark = pytest.mark.computes


def transaction(number: int, inputs: list[int], state: dict[str, str | None], outcome: Outcome) -> Transaction:
    """Of the worker `w`, which copies these offsets of input partition 0."""
    made = Transaction("w", number, outcome=outcome)
    made.writes = [output_record(made, 0, offset) for offset in inputs]
    made.writes += [Record(STATE, 0, key, value and f"{made.name} {value}") for key, value in state.items()]
    return made


FIRST = transaction(1, [0, 1], {"a": "old", "b": "old"}, Outcome.COMMITTED)
ABORTED = transaction(2, [2, 3], {"a": "aborted", "c": None}, Outcome.ABORTED)
EMPTY = transaction(3, [], {}, Outcome.ABORTED)
SECOND = transaction(4, [2, 3], {"b": None, "c": "new"}, Outcome.COMMITTED)
UNKNOWN = transaction(5, [4, 5], {"a": "unknown"}, Outcome.UNKNOWN)


def read(topic: str, writes: list[Record], reader: str = "reader") -> Read:
    """What a reader gets from a log with these records."""
    records, ends = [], collections.Counter[int]()
    for write in writes:
        if write.topic == topic:
            records.append(write._replace(offset=ends[write.partition]))
            ends[write.partition] += 1
    return Read(reader, topic, records)


def history(output: list[Record] | None = None, state: list[Record] | None = None, offset: int = 4) -> History:
    """By default a correct one, in which the unknown transaction was aborted."""
    correct = FIRST.writes + SECOND.writes
    reads = [read(OUTPUT, correct if output is None else output), read(STATE, correct if state is None else state)]
    return History([FIRST, ABORTED, EMPTY, SECOND, UNKNOWN], reads, {"w": {0: offset, 1: -1}})


def kinds(checked: History) -> set[Kind]:
    return {anomaly.kind for anomaly in check(checked)}


def test_an_unknown_outcome_may_be_an_abort_or_a_commit() -> None:
    assert check(history()) == []
    everything = FIRST.writes + SECOND.writes + UNKNOWN.writes
    assert check(history(everything, everything, offset=6)) == []


def test_compaction_may_remove_older_values_and_tombstones() -> None:
    assert check(history(state=[FIRST.writes[2], SECOND.writes[3]])) == []


def test_a_lost_transaction_is_found() -> None:
    assert kinds(history(output=FIRST.writes, offset=2)) == {Kind.LOST}


def test_a_duplicated_record_is_found() -> None:
    assert kinds(history(output=FIRST.writes + SECOND.writes + SECOND.writes[:1])) == {Kind.DUPLICATED}


def test_an_input_that_two_transactions_copied_is_found() -> None:
    again = transaction(6, [3], {}, Outcome.COMMITTED)
    checked = history(output=FIRST.writes + SECOND.writes + again.writes)
    checked.transactions.append(again)
    assert kinds(checked) == {Kind.DUPLICATED}


def test_an_aborted_transaction_in_the_output_is_found() -> None:
    assert Kind.ABORTED_VISIBLE in kinds(history(output=FIRST.writes + ABORTED.writes + SECOND.writes))


def test_an_aborted_record_is_found_in_a_scan_that_has_no_end() -> None:
    checked = history()
    checked.reads.append(Read("scan", STATE, read(STATE, FIRST.writes).records, is_final=False))
    assert check(checked) == []
    checked.reads.append(Read("scan", STATE, read(STATE, ABORTED.writes).records, is_final=False))
    assert kinds(checked) == {Kind.ABORTED_VISIBLE}


@pytest.mark.parametrize(("output", "offset"), [(FIRST.writes + SECOND.writes[:1], 3), (FIRST.writes + SECOND.writes + UNKNOWN.writes[:1], 5)])
def test_a_torn_transaction_is_found(output: list[Record], offset: int) -> None:
    assert Kind.TORN in kinds(history(output=output, offset=offset))


def test_a_transaction_that_reached_only_one_of_the_topics_is_found() -> None:
    everything = FIRST.writes + SECOND.writes + UNKNOWN.writes
    assert kinds(history(state=everything)) == kinds(history(output=everything, offset=6)) == {Kind.WRONG_STATE}


@pytest.mark.parametrize(
    "state",
    [FIRST.writes + SECOND.writes[3:], SECOND.writes, FIRST.writes + SECOND.writes + ABORTED.writes[3:]],
    ids=["a deleted key is back", "a key is lost", "an aborted tombstone counts"],
)
def test_a_wrong_key_in_the_compacted_topic_is_found(state: list[Record]) -> None:
    assert kinds(history(state=state)) == {Kind.WRONG_STATE}


def test_reordered_records_are_found() -> None:
    assert kinds(history(output=SECOND.writes + FIRST.writes)) == {Kind.REORDERED}


def test_a_record_that_nobody_wrote_is_found() -> None:
    assert kinds(history(output=[*FIRST.writes, *SECOND.writes, Record(OUTPUT, 0, None, "garbage")])) == {Kind.UNWRITTEN}


@pytest.mark.parametrize("offset", [-1, 2, 6])
def test_offsets_that_disagree_with_the_output_are_found(offset: int) -> None:
    assert kinds(history(offset=offset)) == {Kind.WRONG_OFFSETS}


def test_a_replica_that_differs_is_found() -> None:
    checked = history()
    checked.reads.append(read(OUTPUT, FIRST.writes, "second reader"))
    assert kinds(checked) == {Kind.READERS_DISAGREE}


def test_a_stuck_reader_is_found_and_not_taken_for_a_loss() -> None:
    checked = history()
    checked.reads.insert(0, Read("stuck", OUTPUT, read(OUTPUT, FIRST.writes).records, unfinished={1}))
    assert kinds(checked) == {Kind.STUCK_READER}


def test_a_history_without_a_read_does_not_pass() -> None:
    assert kinds(History([FIRST])) == {Kind.STUCK_READER}


def test_fatal_errors_and_stuck_workers_are_reported() -> None:
    checked = history()
    checked.fatal_errors += ["first", "second"]
    checked.stuck_workers.append("w")
    assert report(check(checked), examples=1).splitlines() == ["a worker commits nothing (1):", "  w", "a client had a fatal error (2):", "  first"]

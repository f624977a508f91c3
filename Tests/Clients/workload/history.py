"""What the workload's clients did and saw. The checker needs nothing else."""

import dataclasses
import enum
from typing import NamedTuple

INPUT, OUTPUT, STATE = "input", "output", "state"
"""Each worker copies every input record to the output once, and also writes keys of its own to the compacted topic `state`."""
PARTITIONS = {INPUT: 2, OUTPUT: 3, STATE: 2}

END = "end"
"""The key and value of a partition's last record. It is written after all transactions have ended, so a reader that cannot reach it is stuck."""


class Record(NamedTuple):
    """A value starts with the name of its transaction and a space. In the output, the input's partition and offset follow."""

    topic: str
    partition: int
    key: str | None
    value: str | None
    offset: int = -1
    """Known only for a record that was read."""


class Outcome(enum.Enum):
    """What the client knows."""

    COMMITTED = "committed"
    ABORTED = "aborted"
    UNKNOWN = "unknown"
    """The client requested the commit, and never learnt its result."""


@dataclasses.dataclass
class Transaction:
    worker: str
    number: int
    """Ascends in the order of the worker's transactions."""
    writes: list[Record] = dataclasses.field(default_factory=list)
    outcome: Outcome = Outcome.ABORTED

    @property
    def name(self) -> str:
        return f"{self.worker}.{self.number}"


@dataclasses.dataclass
class Read:
    """The records that one read_committed consumer got from one topic, from its beginning, without END."""

    reader: str
    topic: str
    records: list[Record] = dataclasses.field(default_factory=list)
    is_final: bool = True
    """Whether it was meant to reach END. Otherwise it stopped somewhere during the run."""
    unfinished: set[int] = dataclasses.field(default_factory=set)
    """The partitions in which it has not reached END."""


@dataclasses.dataclass
class History:
    transactions: list[Transaction] = dataclasses.field(default_factory=list)
    reads: list[Read] = dataclasses.field(default_factory=list)
    offsets: dict[str, dict[int, int]] = dataclasses.field(default_factory=dict)
    """Each worker's committed input offsets at the end, by partition. -1 means none."""
    fatal_errors: list[str] = dataclasses.field(default_factory=list)
    stuck_workers: list[str] = dataclasses.field(default_factory=list)


def output_record(transaction: Transaction, partition: int, offset: int) -> Record:
    """The copy of the input record at this position."""
    return Record(OUTPUT, (partition + offset) % PARTITIONS[OUTPUT], None, f"{transaction.name} {partition} {offset}")


def input_of(output: Record) -> tuple[int, int]:
    """The partition and offset of the input record that this one is a copy of."""
    _, partition, offset = output.value.split()
    return int(partition), int(offset)

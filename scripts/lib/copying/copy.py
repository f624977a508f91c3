"""One run of the copy: where it resumes, and its steps."""

import itertools
import sys
import time
from collections.abc import Iterable

from confluent_kafka import IsolationLevel, KafkaError, KafkaException, Message, TopicPartition
from confluent_kafka.admin import OffsetSpec

from .cluster import PATIENCE, Cluster, Place, name, note, now, place_of, retrying
from .mapping import MAPPING, Mapping, Span, spans_in
from .writer import Writer, is_copy, size

STEP_RECORDS, STEP_BYTES = 10_000, 8 << 20
"""The most that one plan covers. A larger record gets a plan of its own."""
SPAN_RUNS = 100
"""A span with this many runs is closed, because each step rewrites the open span."""


def lost(place: Place) -> str:
    return f"copy-records: {name(place)} of the new cluster has lost copied records; delete the topic there, create it, and copy again"


class Copy:
    """Logs a plan, writes its records, and logs where they arrived."""

    def __init__(self, source: Cluster, target: Cluster, topics: list[str]):
        self.source, self.target = source, target
        self.places = [(topic, partition) for topic in topics for partition in sorted(source.topics[topic].partitions)]
        source_ids, target_ids = source.identify(topics), target.identify(topics)
        if source.id == target.id and source_ids == target_ids and set(source_ids.values()) != {source.id}:
            sys.exit("copy-records: FROM and TO are the same cluster")
        self.consumer, self.writer, self.mapping = source.consumer(), Writer(target, topics), Mapping(target, topics)
        self.copied = 0
        self.failing_since: float | None = None
        self.problems: list[str] = []
        self.ended: set[Place] = set()
        """Partitions that have been copied to their end."""
        self.spans: dict[Place, Span] = {}
        """The open span of each partition."""
        self.last: dict[Place, tuple[int, int]] = {}
        """The offset of the last copied record, in the old cluster and in the new one."""
        for span in self.mapping.earlier:
            if (span.sourceTopicId, span.targetTopicId) == (source_ids.get(span.topic), target_ids.get(span.topic)):
                self.spans[span.place] = span
                self.remember(span)
        new = [place for place in self.places if place not in self.spans]
        self.recover()
        for place, end in target.offsets(self.places, OffsetSpec.latest()).items():
            span = self.spans.get(place) or Span(*place, source.id, source_ids[place[0]], target_ids[place[0]], 0, 0, end, end)
            if end < span.targetEnd:
                sys.exit(lost(place))
            self.spans[place] = span.following(span.sourceEnd, end)
        self.choose_starts(set(new))
        self.assign()

    def remember(self, span: Span) -> None:
        for source, target, count in span.runs[-1:]:
            self.last[span.place] = source + count - 1, target + count - 1

    def mark(self, place: Place) -> str:
        """The metadata of this script's commits. It tells them from a reset, and from the progress of a copy to another topic."""
        return f"copied to {self.spans[place].targetTopicId}"

    def choose_starts(self, new: set[Place]) -> None:
        """Skips the records that the user has excluded, by moving the group's offset forward or with auto.offset.reset."""
        from_end = self.source.settings.get("auto.offset.reset") in ("latest", "largest", "end")
        starts = self.source.offsets(self.places, OffsetSpec.earliest())
        defaults = self.source.offsets(self.places, OffsetSpec.latest()) if from_end else starts
        skipped: dict[Place, range] = {}
        chosen: set[Place] = set()
        for commit in retrying(lambda: self.consumer.committed([TopicPartition(*place) for place in self.places], timeout=20)):
            place, metadata = place_of(commit), commit.metadata or ""
            if commit.error:
                raise KafkaException(commit.error)
            span = self.spans[place]
            applies = commit.offset >= 0 and (metadata == self.mark(place) or not metadata.startswith("copied to "))
            if applies and metadata != self.mark(place):
                chosen.add(place)
            start = commit.offset if applies else defaults[place] if place in new else 0
            if start > max(span.sourceEnd, starts[place]):
                skipped[place] = range(span.sourceEnd, start + 1)
                self.spans[place] = span.following(start, span.targetEnd)
                note(f"{name(place)}: starting at offset {start}, " + ("which the copy's group has committed" if applies else "the end"))
            else:
                span.sourceEnd = max(span.sourceEnd, start)
        returned = self.returned()
        ahead = {span.place: span.sourceEnd for span in returned if span.sourceEnd > max(self.spans[span.place].sourceEnd, starts[span.place])}
        for place, end in sorted(ahead.items()):
            note(f"{name(place)}: records before offset {end} were copied from TO, which would get them a second time")
        if ahead.keys() - chosen:
            sys.exit("copy-records: nothing was copied. In FROM, reset the group martlet-copy to those offsets, or to earlier ones to copy the records anyway")
        # In a rollback, the offsets of the skipped records translate by the reversed mapping.
        self.mapping.store(span for span in returned if span.sourceEnd in skipped.get(span.place, ()))

    def returned(self) -> list[Span]:
        """The reversed spans of the records that a copy in the other direction has written to the source."""
        try:
            spans = spans_in(self.source.read((MAPPING, 0), 0)) if MAPPING in self.source.topics else []
        except KafkaException as error:
            if error.args[0].code() != KafkaError.TOPIC_AUTHORIZATION_FAILED:
                raise
            note(f"you may not read topic {MAPPING} in FROM, so records that were copied from TO are not recognised")
            return []
        ids = {place: (span.targetTopicId, span.sourceTopicId) for place, span in self.spans.items()}
        return [span.reversed(self.source.id) for span in spans if span.runs and (span.sourceTopicId, span.targetTopicId) == ids.get(span.place)]

    def recover(self) -> None:
        """Finds out how much of each unfinished plan has arrived. Unless all of it has, that is certain only after the plan's lease."""
        began, has_told = now(), False
        while pending := [span for span in self.spans.values() if span.plan]:
            waited_ms = (now() - began) * 1000
            ends = self.target.offsets([span.place for span in pending], OffsetSpec.latest())
            for span in pending:
                planned, is_over = sum(count for _, count in span.plan), waited_ms > span.leaseMs
                if is_over or ends[span.place] >= span.targetEnd + planned:
                    arrived = self.arrived(span, ends[span.place])
                    if is_over or len(arrived) == planned:
                        self.spans[span.place] = settled = span.following(span.sourceEnd, span.targetEnd)
                        for source, target in arrived:
                            settled.add(source, target)
                        self.copied += len(arrived) if span.epoch == self.mapping.epoch else 0
                        self.failing_since = None if arrived else self.failing_since
                        self.remember(settled)
                        self.mapping.store([settled])
            if leases := [span.leaseMs for span in self.spans.values() if span.plan]:
                if not has_told:
                    note(f"a write was interrupted; waiting up to {max(leases) // 1000} s for records that may still be in flight")
                has_told = True
                time.sleep(0.5)

    def arrived(self, span: Span, end: int) -> list[tuple[int, int]]:
        """The source and target offsets of the planned records that the new cluster has. Other producers may have written there too."""
        if end <= span.targetEnd:
            return []
        planned = [offset for first, count in span.plan for offset in range(first, first + count)]
        stored = itertools.takewhile(lambda record: record.offset() <= planned[-1], self.source.read(span.place, planned[0]))
        originals = {record.offset(): record for record in stored}
        copies = self.target.read(span.place, span.targetEnd)
        copy, has_foreign = next(copies, None), False
        # The offsets below this may have lost their records to compaction or retention.
        removable = end if "compact" in self.target.config(span.topic, "cleanup.policy", assumed="compact") else 0
        found: list[tuple[int, int]] = []
        for offset in range(span.targetEnd, end):
            while copy is not None and copy.offset() < offset:
                copy = next(copies, None)
            original = originals.get(planned[len(found)])
            is_missing = copy is None or copy.offset() > offset
            if is_missing and offset >= removable and not has_foreign:
                # Any other offset without a record is the marker of another producer's transaction.
                removable = self.target.offsets([span.place], OffsetSpec.earliest())[span.place]
                has_foreign = offset >= removable
            # If either record was removed, its position decides, unless there is another producer.
            is_ours = not has_foreign if is_missing or original is None else is_copy(copy, original)
            if is_ours:
                found.append((planned[len(found)], offset))
            has_foreign = has_foreign or not is_ours
            if len(found) == len(planned):
                break
        return found

    def assign(self) -> None:
        """Positions the consumer after the copied records."""
        starts, ends = (self.source.offsets(self.places, spec) for spec in (OffsetSpec.earliest(), OffsetSpec.latest()))
        for place, span in self.spans.items():
            if span.sourceEnd > ends[place]:
                sys.exit(f"copy-records: {name(place)} of the old cluster ends at offset {ends[place]}, but the copy has reached {span.sourceEnd}")
            if span.sourceEnd < starts[place]:
                self.problems.append(f"{name(place)}: offsets {span.sourceEnd} to {starts[place] - 1} were deleted before they were copied")
                note(self.problems[-1])
                span.sourceEnd = starts[place]
        self.save(self.places)
        self.ended.clear()
        self.consumer.assign([TopicPartition(*place, span.sourceEnd) for place, span in self.spans.items()])

    def save(self, places: Iterable[Place]) -> None:
        """Logs the open spans, and then commits their ends in the old cluster."""
        if spans := [self.spans[place] for place in places]:
            self.mapping.store(spans)
            offsets = [TopicPartition(*span.place, span.sourceEnd, self.mark(span.place)) for span in spans]
            retrying(lambda: self.consumer.commit(offsets=offsets, asynchronous=False))

    def step(self) -> None:
        """Copies what the consumer has fetched."""
        parts: list[list[Message]] = [[]]
        part_bytes, ends, is_out_of_range = 0, {}, False
        for record in self.consumer.consume(STEP_RECORDS, timeout=0.5):
            if not record.error():
                if part_bytes >= STEP_BYTES:
                    parts.append([])
                    part_bytes = 0
                parts[-1].append(record)
                part_bytes += size(record)
            elif record.error().code() == KafkaError._PARTITION_EOF:
                ends[place_of(record)] = record.offset()
            elif record.error().code() == KafkaError._AUTO_OFFSET_RESET:
                is_out_of_range = True
            else:
                raise KafkaException(record.error())
        if not all(self.write(part) for part in parts if part) or is_out_of_range:
            self.recover()
            return self.assign()
        # A partition may end with transaction markers and aborted records, and a group may have committed an offset past them.
        moved = [place for place, end in ends.items() if end > self.spans[place].sourceEnd]
        for place in moved:
            self.spans[place].sourceEnd = ends[place]
        self.save(moved)
        self.ended.update(ends)

    def write(self, records: list[Message]) -> bool:
        """Returns False if the plan is left unfinished."""
        places = sorted({place_of(record) for record in records})
        for place in places:
            span = self.spans[place]
            if len(span.runs) >= SPAN_RUNS:
                span = self.spans[place] = span.following(span.sourceEnd, span.targetEnd)
            span.leaseMs = self.writer.lease_ms
        for record in records:
            self.spans[place_of(record)].intend(record.offset())
        planned_at = now()
        self.mapping.store(self.spans[place] for place in places)
        written = self.writer.write(records, planned_at)
        if written is None:
            self.failing_since = self.failing_since or planned_at
            if now() - self.failing_since > PATIENCE:
                sys.exit(f"copy-records: the new cluster has accepted no record for {PATIENCE} s; check its health, and copy again")
            note(f"the new cluster did not acknowledge records within {self.writer.timeout_ms} ms (--to message.timeout.ms); trying again")
            return False
        self.failing_since = None
        for record, offset in written:
            span = self.spans[place_of(record)]
            if offset < span.targetEnd:
                sys.exit(lost(span.place))
            if offset != span.targetEnd:
                note(f"{name(span.place)}: another producer has written offsets {span.targetEnd} to {offset - 1} of the new cluster")
            span.add(record.offset(), offset)
        for place in places:
            self.spans[place].plan = []
            self.remember(self.spans[place])
        self.copied += len(written)
        self.save(places)
        return True

    def check_transactions(self) -> None:
        """Notes the partitions in which an open transaction hides records from the copy."""
        ends = self.source.offsets(self.places, OffsetSpec.latest())
        for place, stable in sorted(self.source.offsets(self.places, OffsetSpec.latest(), IsolationLevel.READ_COMMITTED).items()):
            if self.spans[place].sourceEnd == stable < ends[place]:
                self.problems.append(f"{name(place)}: an open transaction holds back offsets {stable} to {ends[place] - 1}; copy again when it has ended")
                note(self.problems[-1])

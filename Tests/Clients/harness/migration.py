"""A whole migration as docs/kafka/migration.md describes it, under applications that keep running."""

import collections
import concurrent.futures
import contextlib
import itertools
import os
import time
from collections.abc import Iterator

from harness.mirror import Link, Site
from harness.rolling import Application, Library
from harness.waiting import DEADLINE, until

PARTITIONS = 3


def fill_special_topics(source: Site, prefix: str) -> dict[str, str]:
    """Creates topics of one partition whose offsets a producer could not reproduce. Returns their names by kind."""
    topics = {kind: f"{prefix}-{kind}" for kind in ("compacted", "transactional", "trimmed", "stamped")}
    source.create(topics["compacted"], 1, "cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0.01")
    producer = source.producer({"compression.type": "zstd"})

    def has_gaps() -> bool:
        source.write(topics["compacted"], 20, producer=producer)
        return any(batch["count"] <= batch["last"] - batch["base"] for batch in source.batches(topics["compacted"]))

    until("the source compacts", has_gaps, pause=0.3)
    # Each cluster would go on compacting on its own schedule.
    source.run("topics", "alter", topics["compacted"], "--config", "min.compaction.lag.ms=3600000")

    source.create(topics["transactional"])
    writer = source.producer({"transactional.id": prefix, "compression.type": "lz4"})
    writer.init_transactions(DEADLINE)
    for end in (writer.commit_transaction, writer.abort_transaction, writer.commit_transaction):
        writer.begin_transaction()
        source.write(topics["transactional"], 10, producer=writer)
        end(DEADLINE)

    source.write(source.create(topics["trimmed"]), 100, producer=producer)
    source.run("topics", "delete-records", f"{topics['trimmed']}:0", "--before-offset", "37", "--execute")
    source.write(source.create(topics["stamped"], 1, "message.timestamp.type=LogAppendTime"), 10, producer=producer)
    return topics


class Migration:
    """Each library has a producer and a group of two. Java and librdkafka also have a consumer that stores its own offsets."""

    def __init__(self, link: Link, crashes: bool) -> None:
        self.link, self.source, self.target, self.crashes = link, link.source, link.target, crashes
        self.topic = self.source.create(f"{link.name}-orders", PARTITIONS)
        self.libraries = [Library(name) for name in ["java", "librdkafka", *os.environ.get("MARTLET_MIRROR_LIBRARIES", "").split()]]
        self.producers = [Application(library, "produce", self.topic, PARTITIONS) for library in self.libraries]
        self.groups = [Application(library, "consume", self.topic, PARTITIONS) for library in self.libraries]
        self.resumers = [Application(library, "resume", self.topic, PARTITIONS) for library in self.libraries[:2]]
        self.steps: list[tuple[str, float, float]] = []
        """The name, the start and the end of each."""

    def close(self) -> None:
        for library in self.libraries:
            library.end()

    @contextlib.contextmanager
    def step(self, name: str) -> Iterator[None]:
        """A step ends when every application has handled new records."""
        began = time.monotonic()
        yield
        done = time.monotonic()
        for application in self.producers + self.groups + self.resumers:
            application.wait_for_progress(done)
        self.steps.append((name, began, time.monotonic()))

    def crash(self, site: Site) -> None:
        if self.crashes:
            with self.step(f"kill a leader of the {'source' if site is self.source else 'target'}"):
                site.crash(self.topic)

    def move_in(self) -> None:
        """Starts the applications on the source, and moves them all. The topics are still mirrors then."""
        with self.step("start the applications"):
            for application in self.producers + 2 * self.groups + self.resumers:
                application.start(self.source.address)
        with self.step("create the link, and copy"):
            self.link.create()
            self.link.wait("the mirror is current", lambda: {0 <= topic["lagRecords"] < 100 for topic in self.link.status()["topics"]} == {True})
        self.crash(self.target)
        with self.step("move the producers"):
            self.redeploy(self.producers, self.target)
        self.crash(self.source)
        with self.step("move the consumers with their own offsets"):
            self.restart(self.resumers, self.target)
        with self.step("move half of each group"):
            self.redeploy(self.groups, self.target)
            self.link.wait("the groups wait", lambda: list(self.link.states("groups").values()) == ["waiting"] * len(self.groups))
            refusal = self.link.run("promote", status=1)
        for group in self.groups:
            assert group.name in refusal and not group.events(self.target.address)
        with self.step("move the other half"):
            self.redeploy(self.groups, self.target)
        self.crash(self.target)

    def promote(self) -> None:
        with self.step("promote"), concurrent.futures.ThreadPoolExecutor() as pool:
            if self.crashes:
                # The attempt may be given up, but it may not lose or repeat a record.
                attempt = pool.submit(self.link.run, "promote", "--execute", status=None)
                time.sleep(0.1)
                self.target.crash()
                attempt.result()
            self.link.promote()
        assert set(self.link.states().values()) == {"promoted"}
        self.crash(self.target)

    def redeploy(self, applications: list[Application], site: Site) -> None:
        """Replaces one instance of each. The new one starts before the old one stops."""
        for application in applications:
            application.start(site.address)
            application.stop_oldest()

    def restart(self, applications: list[Application], site: Site) -> None:
        for application in applications:
            application.stop_oldest()
            application.start(site.address)

    def check(self, site: Site) -> int:
        """Stops the producers, and compares what each application saw with the site's records. Returns their number."""
        for producer in self.producers:
            producer.stop_oldest()
        stored = {record.place: record.value.decode() for record in site.records(self.topic, PARTITIONS)}
        written = [event for producer in self.producers for event in producer.events()]
        sent, kept = collections.Counter(event.value for event in written), collections.Counter(stored.values())
        assert sent == kept, f"lost: {list(sent - kept)[:10]}, repeated: {list(kept - sent)[:10]}"
        moved = [event for event in written if event.place[1] >= 0 and stored.get(event.place) != event.value]
        assert not moved, f"acknowledged with another offset: {moved[:10]}"
        for reader in self.groups + self.resumers:
            until(f"{reader.name} reads every record", lambda reader=reader: {event.place: event.value for event in reader.events()} == stored)
            before, after = ({event.place for event in reader.events(side.address)} for side in (self.source, self.target))
            assert before and after and not before & after, f"{reader.name} read {sorted(before & after)[:10]} in both clusters"
        for reader in self.resumers:
            assert len(reader.events()) == len(stored), f"{reader.name} read records twice"
        return len(stored)

    def pauses(self, began: float, ended: float) -> dict[str, float]:
        """In seconds: the longest that a write waited, and the longest that a consumer application got no record."""
        writes = [event.age for producer in self.producers for event in producer.events() if began <= event.at <= ended]
        times = [sorted(event.at for event in reader.events()) for reader in self.groups + self.resumers]
        reads = [after - before for each in times for before, after in itertools.pairwise(each) if began <= after <= ended]
        return {"longest_write": max(writes), "longest_read_gap": max(reads)}

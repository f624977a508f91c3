"""The applications of the soak. Each runs on its own thread, and checks every record and offset that it gets."""

import collections
import itertools
import random
import socket
import threading
import time
import traceback
from collections.abc import Callable

from confluent_kafka import OFFSET_BEGINNING, OFFSET_STORED, Consumer, KafkaError, KafkaException, Message, Producer, ShareConsumer, TopicPartition
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, NewTopic, ResourceType

from harness.admin import ask
from harness.cluster import Cluster
from harness.secure import librdkafka

SHORT_LIVED = {"retention.ms": "420000", "segment.ms": "30000", "segment.bytes": "1048576"}
TIERED = SHORT_LIVED | {"remote.storage.enable": "true", "local.retention.ms": "30000", "retention.ms": "540000"}
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "30000", "delete.retention.ms": "120000", "min.cleanable.dirty.ratio": "0.2"}
TOPICS = {
    "ledger": (6, SHORT_LIVED),
    "copies": (6, SHORT_LIVED),
    "jobs": (2, SHORT_LIVED),
    "tiered": (2, TIERED),
    "guests": (1, SHORT_LIVED),
    "table": (2, COMPACTED),
}
RECORD_BYTES = {"ledger": 600, "copies": 600, "jobs": 100, "tiered": 2000}
PATIENCE = 120
"""Seconds for any call. A restart of one node must never use them up."""


def value(topic: str, partition: int, number: int) -> bytes:
    """The content of a partition's record, so that a reader can check it without a list of what was written."""
    return f"{partition} {number} ".encode().ljust(RECORD_BYTES[topic], bytes([ord("a") + number % 26]))


def all_partitions(topic: str, offset: int = OFFSET_STORED) -> list[TopicPartition]:
    return [TopicPartition(topic, index, offset) for index in range(TOPICS[topic][0])]


class Applications:
    """Writers run until `finish`, and readers until they have all records. `faults` lists what went wrong."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        addresses = ",".join(f"localhost:{node.tls_port}" for node in cluster.nodes)
        self.settings: dict[str, object] = {"bootstrap.servers": addresses, "log_level": 0, **librdkafka(cluster.certificates, None)}
        self.admin = AdminClient(self.settings)
        self.is_writing = True
        self.is_reading = True
        self.awake = threading.Event()
        """Cleared while the soak measures an idle cluster."""
        self.faults: list[str] = []
        self.counts: collections.Counter[str] = collections.Counter()
        self.sent: dict[str, collections.Counter[int]] = collections.defaultdict(collections.Counter)
        self.acknowledged: dict[str, collections.Counter[int]] = collections.defaultdict(collections.Counter)
        self.read: dict[str, collections.Counter[int]] = collections.defaultdict(collections.Counter)
        """The number of the next record of each partition, by reader."""
        self.jobs_done: set[tuple[int, int]] = set()
        self.table: dict[bytes, bytes] = {}
        self.writers: list[threading.Thread] = []
        self.readers: list[threading.Thread] = []

    def start(self) -> None:
        topics = [NewTopic(name, partitions, 3, config=config) for name, (partitions, config) in TOPICS.items()]
        for future in self.admin.create_topics(topics).values():
            future.result(PATIENCE)
        self.configure_group("workers", "share.auto.offset.reset", "earliest")
        self.awake.set()
        self.writers = [self.spawn(job) for job in (self.write, self.host_guests)]
        readers = (self.read_classic, self.read_copies, self.copy_in_transactions, self.read_archive, self.work_off_queue, self.scrape)
        self.readers = [self.spawn(job) for job in readers]

    def finish(self) -> None:
        """Stops the writers, and waits until the readers have everything."""
        self.is_writing = False
        self.awake.set()
        for thread in self.writers:
            thread.join(3 * PATIENCE)
        end = time.monotonic() + PATIENCE
        while self.lagging() and time.monotonic() < end:
            time.sleep(1)
        for reader in self.lagging():
            self.fault(f"{reader} did not get all records")
        for topic in "ledger", "jobs", "tiered":
            if self.acknowledged[topic] != self.sent[topic]:
                self.fault(f"not all records of {topic} were acknowledged")
        self.check_error_rates()
        self.is_reading = False
        for thread in self.readers:
            thread.join(PATIENCE)

    def check_error_rates(self) -> None:
        """A kill may fail a call, but most calls must succeed, or their checks have not run."""
        for success, prefix in ("commits", "commit of "), ("guests", "guest: "), ("transactions committed", "copier: "):
            errors = sum(count for name, count in self.counts.items() if name.startswith(prefix))
            if self.counts[success] <= 10 * errors:
                self.fault(f"only {self.counts[success]} {success}, with {errors} errors")

    def lagging(self) -> list[str]:
        sources = {"classic": "ledger", "modern": "ledger", "latecomer": "tiered"}
        readers = [reader for reader, topic in sources.items() if +self.read[reader] != self.sent[topic]]
        return readers + (["workers"] if len(self.jobs_done) != self.sent["jobs"].total() else [])

    def spawn(self, job: Callable[[], None]) -> threading.Thread:
        def guarded() -> None:
            try:
                job()
            except Exception:
                self.fault(f"{job.__name__} ended: {traceback.format_exc()}")

        thread = threading.Thread(target=guarded, daemon=True)
        thread.start()
        return thread

    def fault(self, text: str) -> None:
        self.faults.append(text)
        print(f"FAULT: {text}", flush=True)

    def note(self, application: str, error: KafkaError) -> None:
        """Counts an error that an application survives."""
        self.counts[f"{application}: {error.name()}"] += 1
        if error.fatal():
            self.fault(f"{application}: {error}")

    def consumer(self, group: str, more: dict[str, object] | None = None) -> Consumer:
        common = {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False, "check.crcs": True, "fetch.wait.max.ms": 1000}
        return Consumer(self.settings | common | (more or {}))

    def configure_group(self, group: str, key: str, setting: str) -> None:
        entry = ConfigEntry(key, setting, incremental_operation=AlterConfigOpType.SET)
        for future in self.admin.incremental_alter_configs([ConfigResource(ResourceType.GROUP, group, incremental_configs=[entry])]).values():
            future.result(PATIENCE)

    def check(self, reader: str, record: Message) -> None:
        """Each partition's records are numbered from 0, and must arrive once and in order."""
        if record.error():
            self.note(reader, record.error())
            return
        partition, number = record.partition(), int(record.value().split()[1])
        # Transaction markers and aborted records take offsets in `copies`.
        is_misplaced = record.topic() != "copies" and record.offset() != number
        if is_misplaced or record.value() != value(record.topic(), partition, number):
            self.fault(f"{reader}: offset {record.offset()} of partition {partition} has {record.value()[:30]}")
        if number != self.read[reader][partition]:
            self.fault(f"{reader}: partition {partition} gave record {number} instead of {self.read[reader][partition]}")
        self.read[reader][partition] = number + 1

    def write(self) -> None:
        producer = Producer(self.settings | {"enable.idempotence": True, "linger.ms": 5})
        brief_keys: collections.deque[bytes] = collections.deque()

        def delivered(error: KafkaError | None, record: Message) -> None:
            if error:
                self.fault(f"a record for {record.topic()} failed: {error}")
            else:
                self.acknowledged[record.topic()][record.partition()] += 1

        def put(key: bytes, content: bytes | None) -> None:
            producer.produce("table", content, key, on_delivery=delivered)
            if content is None:
                del self.table[key]
            else:
                self.table[key] = content

        def compare_table() -> None:
            if producer.flush(PATIENCE):
                self.fault("records were not written in time")
            elif self.read_table() != self.table:
                self.fault("the compacted topic differs from what was written")
            self.counts["comparisons of the compacted topic"] += 1

        for turn in itertools.count(1):
            self.awake.wait()
            if not self.is_writing:
                break
            for topic in "ledger", "ledger", "ledger", "ledger", "jobs", "tiered":
                partition = turn % TOPICS[topic][0]
                producer.produce(topic, value(topic, partition, self.sent[topic][partition]), partition=partition, on_delivery=delivered)
                self.sent[topic][partition] += 1
            put(b"key-%d" % random.randrange(200), b"%d" % turn)
            brief_keys.append(b"once-%d" % turn)
            put(brief_keys[-1], b"here")
            if len(brief_keys) > 50:
                put(brief_keys.popleft(), None)
            if turn % 300 == 0:
                compare_table()
            producer.poll(0)
            time.sleep(0.4)
        compare_table()

    def read_table(self) -> dict[bytes, bytes]:
        reader = self.consumer("table", {"enable.partition.eof": True, "fetch.wait.max.ms": 50})
        reader.assign(all_partitions("table", OFFSET_BEGINNING))
        found, unread, end = {}, set(range(TOPICS["table"][0])), time.monotonic() + PATIENCE
        while unread and time.monotonic() < end:
            for record in reader.consume(1000, 0.2):
                if not record.error():
                    found[record.key()] = record.value()
                elif record.error().code() == KafkaError._PARTITION_EOF:
                    unread.discard(record.partition())
                else:
                    self.note("table", record.error())
        reader.close()
        return {key: content for key, content in found.items() if content is not None}

    def read_classic(self) -> None:
        self.read_in_group("classic", "ledger", {})

    def read_copies(self) -> None:
        self.read_in_group("modern", "copies", {"group.protocol": "consumer", "isolation.level": "read_committed"})

    def read_in_group(self, group: str, topic: str, settings: dict[str, object]) -> None:
        """Commits after each poll, and reads its commits back. The only member has no reason to be assigned its partitions twice."""
        reader = self.consumer(group, settings)
        reader.subscribe([topic], on_assign=lambda *_: self.counts.update([f"assignments of {group}"]))
        positions: dict[int, int] = {}
        while self.is_reading:
            self.awake.wait()
            records = reader.consume(500, 2)
            for record in records:
                self.check(group, record)
                if not record.error():
                    positions[record.partition()] = record.offset() + 1
            if records and positions:
                self.commit_and_read_back(reader, group, topic, positions)
        reader.close()

    def commit_and_read_back(self, reader: Consumer, group: str, topic: str, positions: dict[int, int]) -> None:
        try:
            results = reader.commit(offsets=[TopicPartition(topic, index, offset) for index, offset in positions.items()], asynchronous=False)
            results += reader.committed([TopicPartition(topic, index) for index in positions], PATIENCE)
        except KafkaException as error:
            self.note(f"commit of {group}", error.args[0])
            return
        if errors := [result.error for result in results if result.error]:
            self.note(f"commit of {group}", errors[0])
        elif any(result.offset != positions[result.partition] for result in results):
            self.fault(f"{group} committed {positions}, and read {results}")
        else:
            self.counts["commits"] += 1

    def copy_in_transactions(self) -> None:
        """Copies the ledger, and aborts one transaction in five. It then resumes from the offsets that the cluster has."""
        reader, producer = self.consumer("copier"), Producer(self.settings | {"transactional.id": "copier", "linger.ms": 5})

        def retrying(call: Callable[..., object], *arguments: object) -> None:
            while True:
                try:
                    call(*arguments, PATIENCE)
                    return
                except KafkaException as error:
                    self.note("copier", error.args[0])
                    if not error.args[0].retriable():
                        raise

        def commits(records: list[Message]) -> bool:
            for record in records:
                producer.produce("copies", record.value(), partition=record.partition())
            ends = {record.partition(): record.offset() + 1 for record in records}
            offsets = [TopicPartition("ledger", index, offset) for index, offset in ends.items()]
            try:
                retrying(producer.send_offsets_to_transaction, offsets, reader.consumer_group_metadata())
                if random.random() < 0.2:
                    producer.flush(PATIENCE)
                    return False
                retrying(producer.commit_transaction)
                return True
            except KafkaException as error:
                if not error.args[0].txn_requires_abort():
                    raise
                return False

        retrying(producer.init_transactions)
        reader.assign(all_partitions("ledger"))
        while self.is_reading:
            self.awake.wait()
            records = reader.consume(500, 2)
            for record in records:
                if record.error():
                    self.note("copier", record.error())
            if not (records := [record for record in records if not record.error()]):
                continue
            producer.begin_transaction()
            if commits(records):
                self.counts["transactions committed"] += 1
            else:
                retrying(producer.abort_transaction)
                self.counts["transactions aborted"] += 1
                reader.assign(all_partitions("ledger"))
        reader.close()

    def read_archive(self) -> None:
        """Stays three minutes behind the writer, so that it reads from tiered storage."""
        past_ends: collections.deque[tuple[float, collections.Counter[int]]] = collections.deque()
        positions = self.read["latecomer"]
        while self.is_reading:
            time.sleep(20 if self.is_writing else 2)
            self.awake.wait()
            past_ends.append((time.monotonic(), self.acknowledged["tiered"].copy()))
            ends = positions.copy()
            while past_ends and (not self.is_writing or past_ends[0][0] < time.monotonic() - 180):
                ends = past_ends.popleft()[1]
            if not ends - positions:
                continue
            reader, deadline = self.consumer("latecomer", {"auto.offset.reset": "error"}), time.monotonic() + PATIENCE
            reader.assign([TopicPartition("tiered", index, positions[index]) for index in ends])
            while ends - positions and time.monotonic() < deadline:
                for record in reader.consume(1000, 0.3):
                    if record.error() or record.offset() < ends[record.partition()]:
                        self.check("latecomer", record)
            self.commit_and_read_back(reader, "latecomer", "tiered", dict(positions))
            reader.close()

    def work_off_queue(self) -> None:
        """A share group may deliver a record again, but not after it has confirmed the record's acknowledgement."""
        worker = ShareConsumer(self.settings | {"group.id": "workers"})
        worker.subscribe(["jobs"])
        confirmed: set[tuple[int, int]] = set()
        while self.is_reading:
            time.sleep(1)
            self.awake.wait()
            try:
                taken = set()
                for record in worker.poll(2):
                    if record.error():
                        self.note("workers", record.error())
                        continue
                    job = record.partition(), record.offset()
                    if record.value() != value("jobs", *job):
                        self.fault(f"job {job} has {record.value()[:30]}")
                    if job in confirmed:
                        self.fault(f"job {job} was delivered after its acknowledgement was confirmed")
                    taken.add(job)
                self.jobs_done |= taken
                if taken:
                    succeeded = {partition.partition for partition, error in worker.commit_sync(30).items() if error is None}
                    confirmed |= {job for job in taken if job[0] in succeeded}
            except KafkaException as error:
                self.note("workers", error.args[0])
        worker.close()

    def host_guests(self) -> None:
        """Churn: every 8 s a new topic, transactional id, producer and group, which are used once and abandoned."""
        for number in itertools.count():
            self.awake.wait()
            if not self.is_writing:
                return
            name, next_guest = f"guest-{number}", time.monotonic() + 8
            try:
                self.host_guest(name, number)
                self.counts["guests"] += 1
            except KafkaException as error:
                self.note("guest", error.args[0])
            try:
                self.admin.delete_topics([name], request_timeout=PATIENCE)[name].result()
            except KafkaException as error:
                self.note("deleting a topic", error.args[0])
            time.sleep(max(0, next_guest - time.monotonic()))

    def host_guest(self, name: str, number: int) -> None:
        is_tiered = number % 5 == 0
        self.admin.create_topics([NewTopic(name, 2, 3, config=TIERED if is_tiered else {})], request_timeout=PATIENCE)[name].result()
        producer = Producer(self.settings | {"transactional.id": name, "client.id": name})
        producer.init_transactions(PATIENCE)
        producer.begin_transaction()
        for topic in name, "guests":
            producer.produce(topic, name.encode(), partition=0)
        producer.commit_transaction(PATIENCE)
        reader = self.consumer(name, {"client.id": name, "fetch.wait.max.ms": 200, "group.protocol": "consumer" if number % 2 else "classic"})
        try:
            reader.subscribe([name])
            record = reader.poll(PATIENCE)
            if record is None or record.error() or record.value() != name.encode():
                self.fault(f"{name} read {record and (record.error() or record.value())}")
            else:
                reader.commit(record, asynchronous=False)
        finally:
            reader.close()
        # Two connections that send no request, as a load balancer's probes do.
        first = self.cluster.nodes[0]
        self.cluster.certificates.context(None).wrap_socket(socket.create_connection((first.host, first.tls_port)), server_hostname="localhost").close()
        socket.create_connection((first.host, first.tls_port)).close()
        if is_tiered:
            first.martlet("archive", "flush", status=None)

    def scrape(self) -> None:
        """Prometheus, which finds a restarting node down."""
        while self.is_reading:
            time.sleep(15)
            self.awake.wait()
            for node in self.cluster.nodes:
                try:
                    ask(node, "/metrics")
                except OSError:
                    self.counts["scrapes of a node that was down"] += 1

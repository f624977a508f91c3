"""A routine event gives a client with default settings no error and no wrong answer that Kafka would not give it. No step is retried."""

import collections
import contextlib
import json
import math
import os
import pathlib
import subprocess
import threading
import time
from collections.abc import Callable, Collection, Iterator

import pytest
from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, KafkaError, KafkaException, Producer, ShareConsumer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from adapters.java import Java
from harness import health, jvm
from harness.admin import ask
from harness.cluster import Cluster
from harness.contents import read_to_end
from harness.name_hiding import NameHidingProxy
from harness.processors import starved
from harness.records import fresh
from harness.waiting import DEADLINE, until

SECONDS = float(os.environ.get("MARTLET_ROUTINE_SECONDS", 0))

pytestmark = [pytest.mark.measures(seconds=150), pytest.mark.timeout(600 + SECONDS)]

PARTITIONS = range(3)
IDLE_GROUPS = {f"idle-{number}" for number in range(6)}
JAVA_PROGRAM = pathlib.Path(__file__).parents[1] / "java/standalone/RoutineApplication.java"
JAVA_CLIENTS = ["producer", "transactions", "classic", "consumer", "queue", "admin", "groups", "transactional ids", "lag"]
JAVA_CLIENTS += ["scratch producer", "scratch classic", "scratch consumer", "scratch committer"]
LIBRDKAFKA_NAMES = ["librdkafka", "renamed", "nameless"]
OUTAGES = {"no_controller", "no_coordinator", "no_leader", "no_majority"}

DISCONNECTED = {KafkaError._TRANSPORT, KafkaError._TIMED_OUT, KafkaError._ALL_BROKERS_DOWN}
"""librdkafka does not repeat a query of watermarks or an admin call when the broker restarts."""
NO_COORDINATOR = {KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_NOT_AVAILABLE}
"""A Kafka broker that restarts gives up its groups too."""
DUPLICATES_SECONDS = 6
"""For this long after a node has started, two nodes may list a transactional id. Kafka's brokers also hand over their coordinators
one by one in a restart (BrokerMetadataPublisher.updateCoordinator), and Java joins their lists."""


@contextlib.contextmanager
def named(library: str, cluster: Cluster) -> Iterator[dict[str, object]]:
    """The settings of a librdkafka client that the nodes see under its own name, an unknown one, or none."""
    if library == "librdkafka":
        yield {"bootstrap.servers": cluster.address}
    elif library == "renamed":
        yield {"bootstrap.servers": cluster.address, "client.id": "app", "client.software.name": "ClickHouse", "client.software.version": "v25.8.1"}
    else:
        with contextlib.closing(NameHidingProxy(cluster.nodes[0].host, [node.port for node in cluster.nodes])) as proxy:
            yield {"bootstrap.servers": proxy.address, "client.id": "app"}
            assert proxy.hidden_names


class Applications(contextlib.ExitStack):
    """Clients that each repeat one step, and the errors that have reached them."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__()
        self.cluster = cluster
        self.settings = {"bootstrap.servers": cluster.address, "log_level": 0}
        self.steps: collections.Counter[str] = collections.Counter()
        self.errors: list[str] = []
        self.event = "the first start"
        self.ending = threading.Event()
        self.has_topics = threading.Event()
        self.subscriptions: list[Callable[[], None]] = []
        self.idle_groups: frozenset[str] = frozenset()
        self.node_started_at = math.inf
        """The time of day of the latest start of a node. Infinite while one is under way."""

    def repeat(self, name: str, step: Callable[[], object], in_restarts: Collection[int] = (), needs_topics: bool = False) -> None:
        """A step returns False if it has made no progress. It may get the errors `in_restarts` while a node restarts.

        A step that `needs_topics` could fail on Kafka too before they exist, so it waits for them.
        """

        def run() -> None:
            while not self.ending.wait(0.5):
                if needs_topics and not self.has_topics.is_set():
                    continue
                try:
                    self.steps[name] += step() is not False
                except Exception as error:
                    code = error.args[0].code() if isinstance(error, KafkaException) else None
                    if not (code in in_restarts and self.event.startswith("a restart")):
                        self.errors.append(f"{name}: {error!r}")

        self.steps[name] = 0
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        self.callback(thread.join, DEADLINE)
        self.callback(self.ending.set)

    @contextlib.contextmanager
    def during(self, event: str) -> Iterator[None]:
        """Afterwards, every client must complete a step that began after the event."""
        self.event = event
        yield
        for name, count in list(self.steps.items()):
            until(f"{name} continues after {event}", lambda: self.errors or self.steps[name] > count + 1)
        assert not self.errors, f"during {event}: {self.errors}"

    def start_java(self) -> None:
        command = jvm.command("java", self.cluster.address, str(len(IDLE_GROUPS)), main=str(JAVA_PROGRAM))
        process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        self.callback(process.wait)
        self.callback(process.kill)
        self.steps.update({f"Java {name}": 0 for name in JAVA_CLIENTS})

        def read() -> None:
            for line in map(str.strip, process.stdout):
                if line in JAVA_CLIENTS:
                    self.steps[f"Java {line}"] += 1
                elif line == "started":
                    started.set()
                elif "has duplicates" not in line or int(line.split()[-1]) / 1000 > self.node_started_at + DUPLICATES_SECONDS:
                    self.errors.append(f"Java {line}")

        started = threading.Event()
        threading.Thread(target=read, daemon=True).start()
        assert started.wait(DEADLINE), "the Java program starts"

    def start_librdkafka(self, library: str) -> None:
        settings = {**self.settings, **self.enter_context(named(library, self.cluster))}
        producer = Producer(settings)
        admin = self.admin = AdminClient(settings)
        transactional = Producer({**settings, "transactional.id": library})
        reader = self.enter_context(Consumer({**settings, "group.id": "lag"}))

        def transact() -> None:
            if not self.steps[f"{library} transactions"]:
                transactional.init_transactions(DEADLINE)
                self.has_topics.wait(DEADLINE)
            transactional.begin_transaction()
            transactional.produce("orders", b"order")
            transactional.commit_transaction()

        def administer() -> None:
            name = fresh("librdkafka")
            admin.create_topics([NewTopic(name, 1)])[name].result()
            admin.delete_topics([name])[name].result()

        def list_groups() -> None:
            expected = self.idle_groups
            listed = admin.list_consumer_groups().result()
            if listed.errors:
                raise KafkaException(listed.errors[0])
            assert expected <= {group.group_id for group in listed.valid}

        def reset_offsets() -> None:
            offset = self.steps[f"{library} resets"]
            set_offsets(admin, f"{library}-reset", [offset, offset + 1])

        def read_lag() -> None:
            assert all(partition.leader > 0 for partition in reader.list_topics(timeout=DEADLINE).topics["orders"].partitions.values())
            for partition in PARTITIONS:
                reader.get_watermark_offsets(TopicPartition("orders", partition), timeout=10)

        self.repeat(f"{library} producer", lambda: write(producer, "orders"), needs_topics=True)
        self.repeat(f"{library} transactions", transact)
        self.repeat(f"{library} admin", administer, in_restarts=DISCONNECTED)
        self.repeat(f"{library} lists", list_groups, in_restarts=DISCONNECTED)
        self.repeat(f"{library} resets", reset_offsets, in_restarts=DISCONNECTED | NO_COORDINATOR, needs_topics=True)
        self.repeat(f"{library} lag", read_lag, in_restarts=DISCONNECTED, needs_topics=True)
        for protocol in ("classic", "consumer"):
            self.start_member(f"{library}-{protocol}", {**settings, "group.protocol": protocol})
        self.start_worker(f"{library}-queue", settings)

    def start_member(self, group: str, settings: dict[str, object]) -> None:
        consumer = self.enter_context(Consumer({**settings, "group.id": group}))
        self.subscriptions.append(lambda: consumer.subscribe(["orders"], on_lost=lambda *_: self.errors.append(f"{group}: lost its partitions")))

        def consume() -> bool:
            records = consumer.consume(1000, 0.1)
            assert not [record.error() for record in records if record.error()]
            return bool(records)

        self.repeat(group, consume, needs_topics=True)

    def start_worker(self, group: str, settings: dict[str, object]) -> None:
        worker = self.enter_context(ShareConsumer({**settings, "group.id": group}))
        self.subscriptions.append(lambda: worker.subscribe(["orders"]))

        def work() -> bool:
            records = list(worker.poll(0.1))
            assert not [record.error() for record in records if record.error()]
            return bool(records)

        self.repeat(group, work, needs_topics=True)

    def create_topics_and_groups(self) -> None:
        admin = AdminClient(self.settings)
        for creation in admin.create_topics([NewTopic(name, len(PARTITIONS)) for name in ("orders", "scratch")]).values():
            creation.result()
        self.node_started_at = time.time()
        for subscribe in self.subscriptions:
            subscribe()
        self.has_topics.set()
        for group in IDLE_GROUPS:
            with Consumer({**self.settings, "group.id": group}) as consumer:
                consumer.commit(offsets=[TopicPartition("orders", partition, 0) for partition in PARTITIONS], asynchronous=False)

    def expect_idle_groups(self) -> None:
        """librdkafka lists only the brokers of its last Metadata response. With Kafka too, that lacks one which has registered since."""
        self.admin.list_topics(timeout=DEADLINE)
        self.idle_groups = frozenset(IDLE_GROUPS)

    def start_operator(self) -> None:
        def check_health() -> None:
            output = self.cluster.nodes[0].martlet("groups", "list", "--output", "json", bootstrap=self.cluster.address)
            # A notice that the command has waited may follow.
            groups = json.loads(output.splitlines()[0])
            assert sorted(group["group"] for group in groups if group["group"] in IDLE_GROUPS) == sorted(IDLE_GROUPS)
            exported = self.cluster.nodes[0].martlet("groups", "export", "--all", bootstrap=self.cluster.address)
            assert all(exported.count(f'"{group}"') == len(PARTITIONS) for group in IDLE_GROUPS), exported
            output = self.cluster.nodes[0].martlet("cluster", "status", "--output", "json", bootstrap=self.cluster.address, status=None)
            assert not [kind for kind in OUTAGES if f'"{kind}"' in output], output

        def check_readiness() -> None:
            for number, node in enumerate(self.cluster.nodes, 1):
                try:
                    status, text = ask(node, "/ready")
                except OSError as error:
                    status, text = 0, str(error)
                assert status == 200 or self.event == f"a restart of node {number}", text

        self.repeat("commands", check_health)
        self.repeat("readiness", check_readiness)


def write(producer: Producer, topic: str) -> None:
    errors = []
    for partition in PARTITIONS:
        producer.produce(topic, b"order", partition=partition, on_delivery=lambda error, _: errors.append(error))
    assert producer.flush(DEADLINE) == 0 and not any(errors), errors


def send_numbers(producer: Producer, topic: str) -> list[bytes]:
    """Takes five seconds. A default producer is not idempotent, so an election would repeat or reorder its records."""
    values: list[bytes] = []
    end = time.monotonic() + 5
    while time.monotonic() < end:
        values.append(str(len(values)).encode())
        producer.produce(topic, values[-1])
        time.sleep(0.01)
    return values


def set_offsets(admin: AdminClient, group: str, offsets: list[int]) -> None:
    """The changes overlap."""
    requests = [ConsumerGroupTopicPartitions(group, [TopicPartition("orders", 0, offset)]) for offset in offsets]
    for change in [admin.alter_consumer_group_offsets([request])[group] for request in requests]:
        if error := change.result().topic_partitions[0].error:
            raise KafkaException(error)


def run_events(cluster: Cluster, applications: Applications, producer: Producer, turn: int) -> None:
    chosen, other = turn % 3 + 1, cluster.nodes[(turn + 1) % 3]
    with applications.during("a pause"):
        cluster.pause(cluster.nodes[chosen - 1])
        time.sleep(4 - turn % 4)
        cluster.resume(cluster.nodes[chosen - 1])
    with applications.during("a drain"):
        health.change(other, "cluster", "drain", str(chosen))
        write(producer, "scratch")
        health.change(other, "cluster", "activate", str(chosen))
    with applications.during("a recreated topic"):
        other.martlet("topics", "delete", "scratch")
        other.martlet("topics", "create", "scratch", "--partitions", str(len(PARTITIONS)))
        write(producer, "scratch")
    with applications.during("a move"):
        for replicas in (str(chosen), "1,2,3"):
            health.change(other, "topics", "reassign", "orders:0", "--replicas", replicas, "--allow-lower-fault-tolerance")
    with applications.during("a busy machine"):
        topic = fresh("burst")
        other.martlet("topics", "create", topic, "--partitions", "1")
        with starved(cluster.nodes):
            sent = send_numbers(producer, topic)
        # Only now, because starved nodes may need 20 s for this. A thread can get no turn in all that time, and Kafka would fence its broker.
        assert producer.flush(DEADLINE) == 0
        assert [record.value() for record in read_to_end(cluster.address, [(topic, 0)], "read_uncommitted")[topic, 0]] == sent
        other.martlet("topics", "delete", topic)
    for number, node in enumerate(cluster.nodes, 1):
        with applications.during(f"a restart of node {number}"):
            applications.node_started_at = math.inf
            assert node.stop() == 0
            node.start()
            applications.node_started_at = time.time()
            until("another node may stop", lambda: ask(node, "/ready?in-sync")[0] == 200)


@pytest.mark.parametrize("library", LIBRDKAFKA_NAMES)
def test_clients_notice_no_routine_event(new_cluster: Callable[..., Cluster], library: str) -> None:
    cluster = new_cluster(config={"limits.groups.shards": len(IDLE_GROUPS), "auto.create.topics.enable": False}, start=False)
    with Applications(cluster) as applications:
        with applications.during("the first start"):
            if library == "librdkafka":  # One run is enough for Java.
                applications.start_java()
            applications.start_librdkafka(library)
            time.sleep(0.6)  # Each client has begun its first step.
            for node in cluster.nodes:
                node.launch()
            applications.create_topics_and_groups()
            cluster.start()
            applications.expect_idle_groups()
            applications.start_operator()
        producer, end, turn = Producer(applications.settings), time.monotonic() + SECONDS, 0
        while turn == 0 or time.monotonic() < end:
            run_events(cluster, applications, producer, turn)
            turn += 1


@pytest.mark.parametrize("library", LIBRDKAFKA_NAMES)
def test_librdkafka_administers_a_group_through_its_former_coordinator(new_cluster: Callable[..., Cluster], library: str) -> None:
    cluster = new_cluster(config={"limits.groups.shards": 1})
    cluster.nodes[0].martlet("topics", "create", "orders")
    with Consumer({"bootstrap.servers": cluster.address, "group.id": "idle"}) as consumer:
        consumer.commit(offsets=[TopicPartition("orders", 0, 7)], asynchronous=False)
    with named(library, cluster) as settings:
        admin = AdminClient(settings)
        former = admin.describe_consumer_groups(["idle"])["idle"].result().coordinator.id
        health.change(cluster.nodes[0], "cluster", "drain", str(former))
        until("the coordinator moves", lambda: cluster.coordinator("idle") is not cluster.nodes[former - 1])
        assert admin.describe_consumer_groups(["idle"])["idle"].result().coordinator.id == former, "librdkafka keeps its coordinator"
        set_offsets(admin, "idle", [8])
        assert admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions("idle")])["idle"].result().topic_partitions[0].offset == 8
        admin.delete_consumer_groups(["idle"])["idle"].result()
        assert not admin.list_consumer_groups().result().valid


def test_java_tools_do_not_see_a_stopped_node(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(config={"limits.groups.shards": 1, "limits.metadata.absence-max-ms": 600_000})
    assert cluster.nodes[2].stop() == 0
    until("two nodes are listed", lambda: len(Java(cluster.nodes[0].address).describe_cluster()) == 2)

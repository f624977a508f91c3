"""What a mirror copies, and a whole migration. These tests work with any source (MARTLET_MIRROR_SOURCE)."""

import contextlib
import json
import re
import time
from collections.abc import Iterator

import pytest
from confluent_kafka import KafkaException

from harness.admin import Metrics
from harness.migration import Migration, fill_special_topics
from harness.mirror import Link, Site, martlet_site, source_site
from harness.node import NODES
from harness.waiting import DEADLINE, until
from harness.workers import Worker

pytestmark = pytest.mark.sleeps(seconds=120)


@pytest.fixture(scope="module")
def source(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    with source_site(tmp_path_factory.mktemp("source")) as site:
        yield site


@pytest.fixture
def link(request: pytest.FixtureRequest, source: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Link]:
    with martlet_site(tmp_path_factory.mktemp("target")) as target:
        request.node.stash[NODES] = source.nodes + target.nodes
        yield Link(source, target)


def test_records_keep_their_offsets_and_bytes(link: Link) -> None:
    source, target = link.source, link.target
    topics = fill_special_topics(source, link.name)
    assert topics["trimmed"] in link.create("--dry-run") and json.loads(target.run("mirror", "status", "--json").stdout) == []
    link.create()
    for topic in topics.values():
        link.wait_until_copied(topic)
        assert target.records(topic) == source.records(topic)
        assert target.describe(topic)["id"] == source.describe(topic)["id"]
    assert [len(target.records(topics["transactional"], isolation=level)) for level in ("read_committed", "read_uncommitted")] == [20, 30]
    assert target.records(topics["trimmed"])[0].place == (0, 37)

    target.run("groups", "configure", "workers", "--config=share.auto.offset.reset=earliest")
    with contextlib.closing(Worker("librdkafka", target.address, "workers", topics["trimmed"])) as worker:
        until("a share group reads the mirror", lambda: len(set(worker.values)) == 63)

    link.promote()
    target.crash(topics["trimmed"])
    assert target.write(topics["trimmed"], 1) == [100] and target.write(topics["transactional"], 1) == [33]


def test_topics_partitions_settings_and_offsets_follow_the_source(link: Link) -> None:
    source, target, group = link.source, link.target, link.name
    topic = source.create(link.name, 1, "retention.ms=86400000")
    source.write(topic, 50)
    source.commit(group, topic, 20, "first")
    link.create("--exclude-topics", ".*-private")
    link.wait("the offset is copied", lambda: target.committed(group, topic) == (20, "first"))

    source.create(f"{link.name}-private")
    source.write(later := source.create(f"{link.name}-later"), 5)
    source.run("topics", "alter", topic, "--partitions", "2", "--config", "retention.ms=172800000")
    source.run("topics", "delete-records", f"{topic}:0", "--before-offset", "10", "--execute")
    source.commit(group, topic, 45, "second")
    source.write(topic, 5, partition=1)
    link.wait_until_copied(later)
    link.wait_until_copied(topic, 2)
    link.wait("the setting follows", lambda: target.describe(topic)["configs"]["retention.ms"] == "172800000")
    link.wait("the log start follows", lambda: target.describe(topic)["partitions"][0].get("logStart") == 10)
    link.wait("the offset follows", lambda: target.committed(group, topic) == (45, "second"))
    assert link.states() == {topic: "copying", later: "copying"}
    assert "mirror" in target.run("topics", "alter", topic, "--partitions", "3", status=1).stderr

    link.run("delete", "--execute", status=1)
    target.run("topics", "alter", topic, "--config=deletion.protection.enable=true")
    refusal = link.run("delete", "--delete-topics", "--execute", status=1)
    target.run(*re.findall("`martlet (topics alter [^`]*)`", refusal)[0].split())
    link.run("delete", "--delete-topics", "--execute")
    until("the topics are gone", lambda: topic not in target.run("topics", "list").stdout)
    assert len(source.records(later)) == 5


def test_applications_move_one_at_a_time_while_nodes_are_killed(link: Link) -> None:
    with contextlib.closing(Migration(link, crashes=True)) as migration:
        migration.move_in()
        migration.promote()
        migration.check(link.target)


def test_groups_of_the_new_protocols_move_when_they_have_left_the_source(link: Link) -> None:
    source, target, group, queue = link.source, link.target, link.name, f"{link.name}-queue"
    source.write(topic := source.create(link.name), 10)
    source.run("groups", "configure", queue, "--config=share.auto.offset.reset=earliest")
    link.create()
    settings = {"group.protocol": "consumer", "auto.offset.reset": "earliest"}
    with contextlib.ExitStack() as on_target:
        with source.consumer(group, settings) as old, contextlib.closing(Worker("java", source.address, queue, topic)) as old_worker:
            old.subscribe([topic])
            assert len(old.consume(10, DEADLINE)) == 10
            until("the queue is worked off", lambda: len(set(old_worker.values)) == 10)
            finished = set(old_worker.values)
            # Kafka stores a start offset only with the next acknowledgement.
            source.write(topic, 1)
            until("the queue gets one more", lambda: len(set(old_worker.values)) == 11)
            new = on_target.enter_context(target.consumer(group, settings))
            new.subscribe([topic])
            worker = on_target.enter_context(contextlib.closing(Worker("java", target.address, queue, topic)))
            link.wait("both wait", lambda: link.states("groups") == {group: "waiting", queue: "waiting"})
            old.commit(asynchronous=False)
        source.write(topic, 1)
        records = new.consume(2, DEADLINE)
        assert [record.offset() for record in records] == [10, 11]
        link.wait("the queue moves", lambda: records[1].value().decode() in worker.values)
        assert finished.isdisjoint(worker.values)


def test_promotion_is_by_topic_and_reports_a_forgotten_producer(link: Link) -> None:
    source, target = link.source, link.target
    first, second = (source.create(f"{link.name}-{name}") for name in ("first", "second"))
    source.write(first, 3)
    writer = source.producer({"transactional.id": link.name, "transaction.timeout.ms": 600_000})
    writer.init_transactions(DEADLINE)
    writer.begin_transaction()
    source.write(second, 3, producer=writer)
    link.create()
    link.wait_until_copied(second)
    assert "transaction" in link.run("promote", "--execute", status=1) and target.records(second) == []

    early = target.producer({"transactional.id": "early"})
    early.init_transactions(DEADLINE)
    early.begin_transaction()
    with pytest.raises(AssertionError, match="INVALID_TXN_STATE"):
        target.write(first, 1, producer=early)
    with pytest.raises(KafkaException):
        early.commit_transaction(DEADLINE)
    assert [len(site.records(first, isolation="read_uncommitted")) for site in (source, target)] == [3, 3]

    link.promote("--topics", first)
    assert link.states() == {first: "promoted", second: "copying"}
    assert target.write(first, 1) == target.write(second, 1) == [3]
    writer.commit_transaction(DEADLINE)
    assert len(source.records(first)) == 3
    link.wait("the commit is copied", lambda: len(target.records(second)) == 4)

    source.write(first, 7)
    assert first in link.finding("forgotten-producer")
    until("the metrics show it", lambda: sum(Metrics(node).sum("martlet_mirror_late_records", topic=first) for node in target.nodes) == 7)
    until("the health verdict shows it", lambda: first in target.run("cluster", "status", status=None).stdout)


@pytest.mark.parametrize("is_promoted", [False, True], ids=["before promotion", "after promotion"])
def test_going_back_returns_records_and_offsets(link: Link, is_promoted: bool) -> None:
    source, target, group = link.source, link.target, link.name
    source.write(topic := source.create(link.name), 10)
    source.commit(group, topic, 4)
    link.create()
    link.wait_until_copied(topic)
    if is_promoted:
        link.promote()
    assert target.write(topic, 10) == list(range(10, 20))
    with target.consumer(group) as consumer:
        consumer.subscribe([topic])
        assert [record.offset() for record in consumer.consume(16, DEADLINE)] == list(range(4, 20))
        consumer.commit(asynchronous=False)
    link.run("revert", "--execute")
    link.wait("the offset is back", lambda: source.committed(group, topic)[0] == 20)
    assert source.records(topic) == target.records(topic)


def test_a_recreated_topic_stops_only_its_own_mirror(link: Link) -> None:
    source, target = link.source, link.target
    broken, sound = (source.create(f"{link.name}-{name}") for name in ("broken", "sound"))
    source.write(broken, 10)
    link.create()
    link.wait_until_copied(broken)
    kept = target.records(broken)
    source.run("topics", "delete", broken)
    until("it is created again", lambda: source.run("topics", "create", broken, "--partitions", "1", status=None).returncode == 0)
    source.write(broken, 30)
    link.wait("the mirror stops", lambda: link.states() == {broken: "stopped", sound: "copying"})
    assert "created again" in link.run("status", status=1) and target.records(broken) == kept
    until("the health verdict shows it", lambda: broken in target.run("cluster", "status", status=None).stdout)
    source.write(sound, 5)
    link.wait_until_copied(sound)
    keep = link.remedy("topic-recreated", "mirror promote")
    assert json.loads(target.run(*keep, "--json").stdout)["topics"] == [broken]
    target.run(*link.remedy("topic-recreated", "topics delete"))
    link.wait_until_copied(broken)


def test_a_limited_copy_lags_and_continues_when_unread_records_expire(link: Link) -> None:
    topic = link.source.create(link.name)
    link.source.run("bench", "produce", "--topic", topic, "--partitions=1", "--records=2000", "--record-bytes=10000", "--batch-records=2")
    link.create("--rate", "16KiB")
    link.wait("the copy begins", lambda: link.target.batches(topic))
    # Without the limit, this would be time enough to copy everything.
    time.sleep(1)
    link.wait("the lag shows", lambda: [state["lagRecords"] > 1000 and state["lagMilliseconds"] > 0 for state in link.status()["topics"]] == [True])
    link.source.run("topics", "delete-records", f"{topic}:0", "--before-offset", "1990", "--execute")
    link.run("update", "--rate", "0")
    link.wait_until_copied(topic)
    link.promote()
    assert link.target.write(topic, 1) == [2000]


def test_a_queue_with_a_backlog_moves_without_repeating_a_job(link: Link) -> None:
    source, target = link.source, link.target
    topic = source.create(link.name, 2)
    source.run("groups", "configure", link.name, "--config=share.auto.offset.reset=earliest")
    done: list[str] = []

    def work(site: Site) -> None:
        jobs = sorted(record.value.decode() for record in source.records(topic, 2))
        with contextlib.closing(Worker("java", site.address, link.name, topic)) as worker:
            link.wait("the jobs are done", lambda: set(done + worker.values) == set(jobs))
        done.extend(worker.values)
        assert sorted(done) == jobs

    link.create()
    source.write(topic, 100)
    # The second turn shows that reading the group's state has not disturbed the source.
    for _ in range(2):
        work(source)
        source.write(topic, 100)
        link.wait("the dry run passes", lambda: target.run("mirror", "promote", link.name, status=None).returncode == 0)
    work(target)
    link.promote()

"""`martlet groups` and `martlet bench commit|groups|rebalance` against a node, with real consumers as members."""

import json
import time

import pytest
from confluent_kafka import Consumer, Producer

from adapters.confluent import Confluent
from harness.commands import described, parsed, run
from harness.records import fresh
from harness.waiting import DEADLINE

pytestmark = pytest.mark.sleeps


@pytest.fixture
def topic(martlet):
    """Two partitions of 50 records each, their timestamps a second apart."""
    name = fresh("command")
    # Without retention: the records are as old as they say they are.
    run(martlet, "topics", "create", name, "--partitions", "2", "--config", "retention.ms=-1")
    producer = Producer({"bootstrap.servers": martlet.address})
    for number in range(100):
        producer.produce(name, b"%d" % number, partition=number % 2, timestamp=1_700_000_000_000 + number // 2 * 1000)
    assert producer.flush(DEADLINE) == 0
    return name


def consumer(node, group, topic):
    """A member that has partitions."""
    member = Consumer(
        {"bootstrap.servers": node.address, "group.id": group, "client.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    )
    member.subscribe([topic])
    assert member.poll(DEADLINE) is not None
    return member


def committed(node, group):
    return {(p["topic"], p["partition"]): p.get("committed") for p in described(node, group)["partitions"]}


def test_a_group_is_listed_and_described_with_its_members_and_lag(martlet, topic):
    group = fresh("group")
    member = consumer(martlet, group, topic)
    member.commit(asynchronous=False)
    listed = {g["group"]: g for g in parsed(martlet, "groups", "list", "--members", "--output", "json")}
    assert (listed[group]["state"], listed[group]["type"], listed[group]["members"]) == ("Stable", "classic", 1)
    assert group not in {g["group"] for g in parsed(martlet, "groups", "list", "--state", "Empty", "--output", "json")}
    found = described(martlet, group)
    assert (found["state"], found["protocolType"], len(found["members"])) == ("Stable", "consumer", 1)
    assert found["members"][0]["client"] == "billing"
    assert found["members"][0]["assigned"] == {topic: [0, 1]}
    assert found["members"][0]["topics"] == [topic]
    assert {p["client"] for p in found["partitions"]} == {"billing"}
    assert found["lag"] == sum(p["logEnd"] - p.get("committed", 0) for p in found["partitions"])
    # The first record not read, whose batch has the times of the fixture's records.
    now = time.time() * 1000
    aged = parsed(martlet, "groups", "describe", group, "--age", "--output", "json")["partitions"]
    behind = [p["ageMs"] for p in aged if p.get("lag")]
    assert behind and all(now - 1_700_000_050_000 <= age <= now + 60_000 - 1_700_000_000_000 for age in behind)
    member.close()
    assert described(martlet, group)["state"] == "Empty"
    table = run(martlet, "groups", "describe", group)
    assert "no members" in table and topic in table


def test_a_rebalance_names_the_member_that_caused_it(martlet, topic):
    group = fresh("group")
    first = consumer(martlet, group, topic)
    told = parsed(martlet, "groups", "explain", group, "--output", "json")
    assert told["state"] == "Stable" and told["generation"] == told["rebalances"][-1]["generation"]
    cause = told["rebalances"][0]["causes"][0]
    assert (cause["kind"], cause["client"]) == ("memberJoined", "billing")
    assert told["rebalances"][-1]["syncMilliseconds"] >= 0
    words = run(martlet, "groups", "explain", group)
    assert "(client billing) joined" in words and "formed after" in words
    first.close()


def test_an_unknown_group_is_reported_with_a_remedy(martlet):
    for command in (["describe"], ["explain"], ["export"], ["delete"]):
        assert "groups list" in run(martlet, "groups", *command, fresh("none"), ok=False)


def test_offsets_are_reset_only_with_execute(martlet, topic):
    group = fresh("group")
    run(martlet, "groups", "reset-offsets", group, "--topic", topic, "--to-latest")
    assert "no such group" in run(martlet, "groups", "describe", group, ok=False)
    run(martlet, "groups", "reset-offsets", group, "--topic", topic, "--to-latest", "--execute")
    assert committed(martlet, group) == {(topic, 0): 50, (topic, 1): 50}
    assert described(martlet, group)["lag"] == 0


@pytest.mark.parametrize(
    "how, expected",
    [
        (["--to-earliest"], 0),
        (["--to-latest"], 50),
        (["--to-offset", "7"], 7),
        (["--to-offset", "700"], 50),
        (["--shift-by", "-5"], 15),
        (["--shift-by", "5"], 25),
        (["--shift-by", "-100"], 0),
        (["--to-datetime", "2023-11-14T22:13:30Z"], 10),
        (["--to-datetime", "2038-01-01T00:00:00Z"], 50),
    ],
)
def test_offsets_go_where_they_are_put(martlet, topic, how, expected):
    group = fresh("group")
    run(martlet, "groups", "reset-offsets", group, "--topic", topic, "--to-offset", "20", "--execute")
    run(martlet, "groups", "reset-offsets", group, "--topic", topic + ":1", *how, "--execute")
    assert committed(martlet, group) == {(topic, 0): 20, (topic, 1): expected}
    run(martlet, "groups", "reset-offsets", group, "--all-topics", *how, "--execute")
    again = {"--shift-by": min(50, max(0, expected + int(how[1])))} if how[0] == "--shift-by" else {}
    assert committed(martlet, group) == {(topic, 0): expected, (topic, 1): again.get(how[0], expected)}


def test_a_consumer_goes_on_where_its_group_was_put(martlet, topic):
    group = fresh("group")
    run(martlet, "groups", "reset-offsets", group, "--topic", topic, "--to-offset", "48", "--execute")
    member = Consumer({"bootstrap.servers": martlet.address, "group.id": group, "auto.offset.reset": "error"})
    member.subscribe([topic])
    values = {member.poll(DEADLINE).value() for _ in range(4)}
    member.close()
    assert values == {b"96", b"97", b"98", b"99"}


def test_a_group_with_members_is_neither_reset_nor_deleted_and_they_are_named(martlet, topic):
    group = fresh("group")
    member = consumer(martlet, group, topic)
    for command in (["reset-offsets", group, "--topic", topic, "--to-latest", "--execute"], ["delete", group, "--yes"]):
        assert "client billing" in run(martlet, "groups", *command, ok=False)
    assert described(martlet, group)["state"] == "Stable"
    member.close()
    run(martlet, "groups", "delete", group, "--yes")
    assert "no such group" in run(martlet, "groups", "describe", group, ok=False)
    assert f"{group} does not exist" in run(martlet, "groups", "delete", group, "--if-exists")


def test_offsets_are_carried_to_another_group(martlet, topic):
    group, copy = fresh("group"), fresh("copy")
    run(martlet, "groups", "reset-offsets", group, "--topic", topic, "--to-offset", "20", "--execute")
    csv = run(martlet, "groups", "export", group, "--format", "csv")
    assert csv.splitlines() == [f"{topic},0,20", f"{topic},1,20"]
    run(martlet, "groups", "import", "-", "--group", copy, stdin=csv)
    assert "no such group" in run(martlet, "groups", "describe", copy, ok=False)
    run(martlet, "groups", "import", "-", "--group", copy, "--execute", stdin=csv)
    assert committed(martlet, copy) == committed(martlet, group)
    lines = run(martlet, "groups", "export", group, copy)
    assert {json.loads(line)["group"] for line in lines.splitlines()} == {group, copy}
    for name in (group, copy):
        run(martlet, "groups", "delete", name, "--yes")
    run(martlet, "groups", "import", "--execute", stdin=lines)
    assert committed(martlet, copy) == committed(martlet, group) == {(topic, 0): 20, (topic, 1): 20}


def test_an_import_of_partitions_that_are_not_there_needs_leave(martlet, topic):
    group = fresh("group")
    csv = f"{topic},0,1\n{fresh('gone')},0,1\n"
    assert "--skip-missing" in run(martlet, "groups", "import", "--group", group, "--execute", ok=False, stdin=csv)
    run(martlet, "groups", "import", "--group", group, "--execute", "--skip-missing", stdin=csv)
    assert committed(martlet, group) == {(topic, 0): 1}


def test_a_file_as_a_spreadsheet_saves_it_is_imported(martlet, topic, tmp_path):
    group, file = fresh("group"), tmp_path / "offsets.csv"
    file.write_text(f"Offsets before the move\r\n\r\nTopic\tPartition\tCurrent-Offset\r\n{topic}\t0\t7\r\n{topic}\t1\t9\r\n", encoding="utf-16")
    run(martlet, "groups", "import", str(file), "--group", group, "--execute")
    assert committed(martlet, group) == {(topic, 0): 7, (topic, 1): 9}
    file.write_text(f'{topic},0,"3,000"\n')
    error = run(martlet, "groups", "reset-offsets", group, "--from-file", str(file), "--execute", ok=False)
    assert f"{file}: line 1: offset: 3,000 may mean 3 or 3000" in error


def test_a_topic_is_described_with_what_it_holds(martlet, topic):
    Confluent(martlet.address).delete_records(topic, 0, 10)
    held = parsed(martlet, "topics", "describe", topic, "--output", "json")["partitions"]
    assert [(p["logStart"], p["logEnd"]) for p in held] == [(10, 50), (0, 50)]
    assert all(50 < p["bytes"] < 100_000 for p in held)
    heads, *rows = run(martlet, "topics", "describe", topic).splitlines()[-3:]
    assert heads.split()[-3:] == ["START", "END", "SIZE"]
    assert [row.split()[6:8] for row in rows] == [["10", "50"], ["0", "50"]]


def test_commits_are_measured(martlet):
    report = parsed(
        martlet, "bench", "commit", "--committers", "4", "--commits", "400", "--depth", "3", "--group-prefix", fresh("bench"), "--server-pid", str(martlet.pid)
    )
    assert (report["commits"], report["failed"], report["latencyMs"]["count"]) == (400, 0, 400)
    assert report["server"]["pid"] == martlet.pid


def test_transactions_report_the_records_that_they_wrote(martlet) -> None:
    topic = fresh("bench")
    report = parsed(martlet, "bench", "transactions", "--transactions", "3", "--records", "5", "--partitions", "2", "--topic", topic)
    assert len(martlet.martlet("consume", topic).split()) == 3 * report["recordsPerTransaction"] == 12


def test_the_latency_of_every_record_is_measured(martlet) -> None:
    report = parsed(martlet, "bench", "latency", "--rate", "500", "--seconds", "1", "--warm-up", "0", "--topic", fresh("bench"))
    assert (report["records"], report["undeliveredRecords"], report["latencyMs"]["count"]) == (500, 0, 500)
    assert report["latencyMs"]["p50"] > 0
    assert "has only 6 partitions" in martlet.martlet("bench", "latency", "--partitions", "7", "--topic", report["topic"], status=1)


def test_groups_are_measured(martlet):
    report = parsed(
        martlet,
        "bench",
        "groups",
        "--members",
        "20",
        "--groups",
        "5",
        "--heartbeat",
        "100",
        "--seconds",
        "1",
        "--offset-groups",
        "10",
        "--offsets",
        "20",
        "--topic",
        fresh("bench"),
        "--group-prefix",
        fresh("bench"),
    )
    assert report["heartbeatMs"]["count"] > 50
    assert report["listedGroups"] >= 15 and report["offsets"] == 20
    assert report["generationsPerGroup"] >= 1


def test_rebalances_are_measured(martlet):
    report = parsed(martlet, "bench", "rebalance", "--rounds", "3", "--pause", "1", "--group", fresh("bench"))
    assert report["join"]["totalMs"]["count"] == report["leave"]["totalMs"]["count"] == 3
    assert report["join"]["coordinatorMs"]["max"] <= report["join"]["totalMs"]["max"]
    storm = parsed(martlet, "bench", "rebalance", "--storm-members", "20", "--neighbours", "6", "--seconds", "1", "--group", fresh("bench"))
    assert storm["rebalances"] > 1
    assert storm["peace"]["heartbeatMs"]["count"] > 20 and storm["storm"]["heartbeatMs"]["count"] > 20

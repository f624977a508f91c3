"""The program as Kafka's scripts: their flags, output and exit codes."""

import re
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from confluent_kafka import Consumer, TopicPartition

from harness.node import Node, binary
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=20)


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    node = Node(tmp_path_factory.mktemp("scripts"), {"sasl.enabled.mechanisms": "SCRAM-SHA-256", "group.initial.rebalance.delay.ms": 0})
    node.start()
    yield node
    node.kill()


def start(address: str, line: str, stdout: object = subprocess.PIPE) -> subprocess.Popen[str]:
    """The program chooses the script by its own name."""
    words = [*shlex.split(f"kafka-{line}"), "--bootstrap-server", address]
    return subprocess.Popen(words, executable=binary(), stdin=subprocess.PIPE, stdout=stdout, stderr=subprocess.PIPE, text=True)


def kafka(node: Node, line: str, stdin: str = "", status: int = 0, warns: str = "", address: str = "") -> str:
    with start(address or node.address, line) as process:
        try:
            output, errors = process.communicate(stdin, DEADLINE)
        finally:
            process.kill()
    assert process.returncode == status and warns in errors, output + errors
    return output


def rows(table: str) -> list[str]:
    return [" ".join(line.split()) for line in table.strip().splitlines()[1:]]


def test_topics(node: Node) -> None:
    assert kafka(node, "topics.sh --create --topic=t1 --partitions 2 --replication-factor 1 --config retention.ms=5000") == "Created topic t1.\n"
    assert kafka(node, "topics --create --topic t1", status=1) == "Error while executing topic command : Topic 't1' already exists.\n"
    assert kafka(node, "topics --create --topic t1 --if-not-exists") == kafka(node, "topics --alter --topic t1 --partitions 3") == ""
    until("the partitions have leaders", lambda: kafka(node, "topics --describe --unavailable-partitions --under-replicated-partitions") == "")
    head, *partitions = kafka(node, "topics --describe --topic t1").splitlines()
    assert re.fullmatch(r"Topic: t1\tTopicId: [\w-]{22}\tPartitionCount: 3\tReplicationFactor: 1\tConfigs: .*retention.ms=5000", head)
    assert partitions == [f"\tTopic: t1\tPartition: {index}\tLeader: 1\tReplicas: 1\tIsr: 1\tElr: \tLastKnownElr: " for index in range(3)]
    kafka(node, "topics --create --topic t10")
    assert kafka(node, "topics --delete --topic t.") == ""
    assert kafka(node, "topics --list --topic 't1,t10'", address=f"BROKER://{node.address}") == "t10\n"
    assert "Topic 't1' does not exist as expected" in kafka(node, "topics --delete --topic t1", status=1)
    assert kafka(node, "topics --delete --topic t1 --if-exists") == ""


@pytest.mark.parametrize(("line", "problem"), [
    ("topics --list --zookeeper x", "zookeeper is not a recognized option"),
    ("topics --list --create", "exactly one"),
    ("topics --delete", "Missing required argument"),
    ("topics --alter --topic a --partitions 2 --config a=b", "only be used with create"),
    ("topics --create --topic a --partitions 0", "expected a number"),
    ("configs --alter --entity-type brokers --entity-name '' --add-config a=b", "cannot be empty"),
    ("configs --alter --broker x --add-config a=b", "must be its id"),
    ("consumer-groups --delete --group g --dry-run", "only be used with reset-offsets"),
    ("console-consumer --topic a --value-deserializer my.Avro", "not supported"),
    ("console-consumer --topic a --formatter my.Formatter", "not a recognized option"),
    ("console-producer --topic a --producer-property transactional.id=x", "not supported"),
])
def test_unsupported_options_are_errors(node: Node, line: str, problem: str) -> None:
    assert kafka(node, line, status=1, warns=problem) == ""


def test_the_scripts_of_health_checks(node: Node) -> None:
    versions = kafka(node, "broker-api-versions")
    assert versions.startswith(f"{node.address} (id: 1 rack: null isFenced: false) -> (\n\tProduce(0): 0 to ") and versions.endswith("\n)\n")
    assert re.fullmatch(r"Cluster ID: [\w-]{22}\n", kafka(node, "cluster cluster-id"))
    assert rows(kafka(node, "cluster list-endpoints")) == [f"1 127.0.0.1 {node.port} null unfenced broker"]


def test_a_health_check_fails_and_kafka_topics_waits_until_the_broker_starts(tmp_path: Path) -> None:
    late = Node(tmp_path)
    with start(late.address, "topics --create --topic early") as process:
        try:
            kafka(late, "broker-api-versions", status=1, warns="cannot connect")
            assert "trying again" in process.stderr.readline()
            late.start()
            assert process.communicate(timeout=DEADLINE)[0] == "Created topic early.\n"
        finally:
            process.kill()
            late.kill()


def test_configs_of_topics_and_brokers(node: Node) -> None:
    kafka(node, "topics --create --topic tuned")
    added = "--add-config 'cleanup.policy=[compact,delete],retention.ms=7'"
    assert kafka(node, f"configs --alter --entity-type topics --entity-name tuned {added}") == "Completed updating config for topic tuned.\n"
    kafka(node, "configs --alter --topic tuned --delete-config retention.ms")
    head, line = kafka(node, "configs --describe --topic tuned").splitlines()
    assert head == "Dynamic configs for topic tuned are:"
    assert line.startswith("  cleanup.policy=compact,delete sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:cleanup.policy=compact,delete")
    assert "  retention.ms=" in kafka(node, "configs --describe --topic tuned --all")
    kafka(node, "configs --alter --topic tuned --add-config nonsense=1", status=1, warns="nonsense")
    kafka(node, "configs --alter --entity-type brokers --entity-default --add-config log.retention.ms=9000000")
    assert "in the cluster are:\n  log.retention.ms=9000000 " in kafka(node, "configs --describe --entity-type brokers")


def test_configs_of_groups(node: Node) -> None:
    added = kafka(node, "configs --alter --entity-type groups --entity-name workers --add-config share.ordering=key")
    assert added == "Completed updating config for group workers.\n"
    assert rows(kafka(node, "configs --describe --group workers")) == ["share.ordering=key sensitive=false synonyms={DYNAMIC_GROUP_CONFIG:share.ordering=key}"]


def test_configs_of_users_and_a_login_with_them(node: Node, tmp_path: Path) -> None:
    kafka(node, "configs --alter --user ann --add-config 'SCRAM-SHA-256=[iterations=8192,password=a=b]'")
    kafka(node, "configs --alter --user ann --client-defaults --add-config producer_byte_rate=1024")
    assert kafka(node, "configs --describe --user ann") == "SCRAM credential configs for user-principal 'ann' are SCRAM-SHA-256=iterations=8192\n"
    quotas = kafka(node, "configs --describe --entity-type users --entity-type clients")
    assert quotas == "Quota configs for user-principal 'ann', the default client-id are producer_byte_rate=1024.0\n"
    module = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="ann" password="a=b";'
    (tmp_path / "client").write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config={module}\n")
    kafka(node, f"topics --list --command-config {tmp_path}/client", address=f"127.0.0.1:{node.login_port}")
    kafka(node, "configs --alter --user ann --delete-config SCRAM-SHA-256")
    kafka(node, f"topics --list --command-config {tmp_path}/client", address=f"127.0.0.1:{node.login_port}", status=1)


def test_the_console_producer_and_consumer(node: Node) -> None:
    kafka(node, "topics --create --topic lines --config message.timestamp.type=LogAppendTime")
    parsing = "--property parse.key=true --property key.separator=:: --property parse.headers=true --property null.marker=NIL"
    lines = "a:1,b:NIL\tk::v::w\nNIL\tNIL::NIL\nNIL\tno key\n"
    kafka(node, f"console-producer --topic lines --compression-codec {parsing}", lines, status=1, warns="No key separator found on line number 3")
    consumer = Consumer({"bootstrap.servers": node.address, "group.id": "unused", "enable.auto.commit": False})
    consumer.assign([TopicPartition("lines", 0, 0)])
    records = [(record.headers(), record.key(), record.value()) for record in consumer.consume(2, DEADLINE)]
    consumer.close()
    assert records == [([("a", b"1"), ("b", None)], b"k", b"v::w"), (None, None, None)]
    printing = " ".join(f"--property print.{field}=true" for field in ("timestamp", "partition", "offset", "headers", "key"))
    printed = kafka(node, f"console-consumer --topic lines --from-beginning --max-messages 2 {printing}", warns="Processed a total of 2 messages")
    assert re.sub(r"LogAppendTime:\d+\tPartition:0\t", "", printed) == "Offset:0\ta:1,b:null\tk\tv::w\nOffset:1\tNO_HEADERS\tnull\tnull\n"
    assert kafka(node, "console-consumer --topic lines --partition 0 --offset 1 --max-messages 1") == "null\n"
    assert kafka(node, "console-consumer --topic lines --timeout-ms 300", warns="TimeoutException") == ""


def test_a_pattern_finds_a_new_topic_and_repeats_no_record(node: Node, tmp_path: Path) -> None:
    printed = tmp_path / "printed"
    kafka(node, "console-producer --topic new-1", "first\n")
    with printed.open("w") as output, start(node.address, "console-consumer --include 'new-.*' --from-beginning --max-messages 2", output) as process:
        try:
            until("the first record is printed", printed.read_text)
            kafka(node, "console-producer --topic new-2", "second\n")
            assert process.wait(DEADLINE) == 0 and printed.read_text() == "first\nsecond\n"
        finally:
            process.kill()


def test_consumer_groups(node: Node, tmp_path: Path) -> None:
    def groups(line: str, status: int = 0) -> str:
        return kafka(node, f"consumer-groups --group g {line}", status=status)

    kafka(node, "console-producer --topic work", "a\nb\nc\n")
    assert kafka(node, "console-consumer --topic work --group g --from-beginning --max-messages 2") == "a\nb\n"
    assert groups("--describe") == (
        "\nGROUP           TOPIC           PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG             CONSUMER-ID     HOST            CLIENT-ID"
        "\ng               work            0          2               3               1               -               -               -\n"
    )
    assert "g Empty" in rows(kafka(node, "consumer-groups --list --state empty"))
    targets = {"to-latest": 3, "by-duration PT1H": 0, "to-datetime 2020-01-01T00:00:00.000": 0, "to-offset 9": 3, "to-current": 2}
    for target, offset in targets.items():
        assert rows(groups(f"--reset-offsets --topic work --{target}")) == [f"g work 0 {offset}"]
    (tmp_path / "plan").write_text(groups("--reset-offsets --all-topics --shift-by -1 --export"))
    groups(f"--reset-offsets --from-file {tmp_path}/plan --execute")
    with start(node.address, "console-consumer --topic work --group g") as member:
        try:
            assert [member.stdout.readline() for _ in range(2)] == ["b\n", "c\n"]
            assert rows(groups("--describe --members --verbose"))[0].endswith(" 1 - work:0 - -")
            assert rows(groups("--describe --state")) == [f"g {node.address} (1) range Stable 1"]
            assert "is inactive" in groups("--reset-offsets --all-topics --to-earliest --execute", status=1)
            assert "could not be deleted" in groups("--delete", status=1)
        finally:
            member.terminate()
        assert "Processed a total of 2 messages" in member.stderr.read()
    groups("--reset-offsets --topic work --to-earliest --execute --group h")
    assert "Successful" in kafka(node, "consumer-groups --group h --delete-offsets --topic work")
    assert groups("--delete") == "Deletion of requested consumer groups ('g') was successful.\n"
    assert groups("--describe") == "\nError: Consumer group 'g' does not exist.\n"

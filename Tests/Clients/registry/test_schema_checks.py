"""The commands and the console agree on plain text in a topic with a schema, and on filters. The console also encodes and registers."""

import json
import subprocess
import time
import urllib.parse
from collections.abc import Callable, Iterator

import pytest

from harness.acls import CONFIG, acls, add_users
from harness.admin import Metrics
from harness.console import TOKEN, Api
from harness.node import Node, binary
from harness.records import fresh
from harness.restore import committed, values
from harness.schemas import REGISTRY, call, framed, record, register
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    config = {**REGISTRY, "admin.token": TOKEN, "console.listener": "plaintext", "group.initial.rebalance.delay.ms": 0}
    started = Node(tmp_path_factory.mktemp("checks"), config)
    started.start()
    try:
        yield started
    finally:
        started.stop()


def run(node: Node, *words: str, stdin: str = "", status: int = 0) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([binary(), *words, "--bootstrap", node.address], input=stdin, capture_output=True, text=True, timeout=DEADLINE)
    assert done.returncode == status, done.stderr
    return done


def new_topic(node: Node, schema: str | None = None, partitions: int = 1) -> str:
    topic = fresh("orders")
    Api(node, token=TOKEN).post("create-topic", topic=topic, partitions=partitions)
    if schema:
        register(node, f"{topic}-value", schema)
    return topic


def test_plain_text_in_a_topic_with_a_schema_is_reported_on_standard_error_only(node: Node) -> None:
    topic = new_topic(node, record("id"))
    warning = f"the values of {topic} have a schema, so its consumers cannot read plain text"
    # First the topic is empty, and then it has only plain text.
    for number in (1, 2):
        done = run(node, "produce", topic, "--key", "k", stdin=f'{{"id":{number}}}\n')
        assert (done.stdout, done.stderr.count("warning"), warning in done.stderr, "--value-subject" in done.stderr) == ("", 1, True, True)
        assert warning in Api(node, token=TOKEN).call("produce", {"topic": topic, "value": "{}"}, status=400)
    for words in (["--value-subject", f"{topic}-value", "--value", '{"id":3}'], ["--key", "k", "--tombstone"]):
        assert run(node, "produce", topic, *words).stderr == f"1 record sent to {topic}\n"

    done = run(node, "consume", topic)
    assert done.stdout == '{"id":1}\n{"id":2}\n{"id":3}\n\n'
    assert f"offset 0 of {topic}-0 has no schema id" in done.stderr and f"2 values of {topic} had no schema id" in done.stderr
    assert warning in run(node, "consume", topic, "--max", "1").stderr
    for words in (["--from", "2"], ["--value-format", "raw"], ["--format", r"%k\n"]):
        assert run(node, "consume", topic, *words).stderr == ""
    encoded = run(node, "consume", topic, "--from", "2", "--output", "json").stdout
    assert "warning" not in run(node, "produce", topic, "--input", "json", stdin=encoded).stderr


def test_records_show_a_schema_whose_subject_has_another_name(node: Node) -> None:
    topic, subject = new_topic(node), fresh("shop.Key")
    register(node, subject, '"long"')
    assert "warning" not in run(node, "produce", topic, "--key", "1", "--value", "a").stderr
    assert run(node, "consume", topic, "-K:").stderr == ""
    run(node, "produce", topic, "--key", "2", "--key-subject", subject, "--value", "b")
    done = run(node, "consume", topic, "-K:")
    assert done.stdout == "1:a\n2:b\n" and f"the key at offset 0 of {topic}-0 has no schema id" in done.stderr
    said = Api(node, token=TOKEN).call("produce", {"topic": topic, "key": "3", "value": "c"}, status=400)
    assert f"the keys of {topic} have a schema" in said


def test_produce_fetches_nothing_and_takes_no_binary_value_for_a_schema_id(new_node: Callable[..., Node]) -> None:
    """A fetch would wait for the user's quota."""
    node = new_node(REGISTRY)
    node.martlet("topics", "create", "counts", "--partitions", "1")
    run(node, "produce", "counts", "--file", "-", stdin=(7).to_bytes(8).decode())
    assert run(node, "produce", "counts", "--key", "k", "--value", "text").stderr == "1 record sent to counts\n"
    register(node, "counts-key", '"long"')
    said = run(node, "produce", "counts", "--key", "k", "--value", "text").stderr
    assert "the keys of counts have a schema" in said and "values" not in said
    metrics = Metrics(node)
    assert (metrics.sum("martlet_requests_total", api="Produce"), metrics.sum("martlet_requests_total", api="Fetch")) == (3, 0)


def test_max_last_and_a_group_count_what_the_filter_selects(node: Node) -> None:
    topic, group = new_topic(node, record("id"), partitions=2), fresh("filtered")
    began = int(time.time() * 1000)
    lines = [json.dumps({"partition": number // 20, "timestamp": began + number, "key": f"k{number}", "value": f'{{"id":{number}}}'}) for number in range(40)]
    run(node, "produce", topic, "--input", "json", "--value-subject", f"{topic}-value", stdin="\n".join(lines))

    def keys(*words: str, condition: str = "id=3 || id=5 || id=8 || id=21") -> list[str]:
        return run(node, "consume", *words, "--field", condition, "--format", r"%k\n").stdout.split()

    assert keys(topic, "--max", "2") == ["k3", "k5"]
    assert keys(topic, "--last", "2") == ["k8", "k21"]
    assert keys(topic, "--last", "9") == ["k3", "k5", "k8", "k21"]
    assert keys(topic, "--group", group, "--max", "2", condition="id=3 || id=5 || id=8") == ["k3", "k5"]
    assert committed(node, group, topic) == 6
    assert keys(topic, "--group", group, condition="id=3 || id=5 || id=8") == ["k8"]
    assert committed(node, group, topic) == 20
    assert "without printing them" in run(node, "consume", topic, "--share-group", fresh("queue"), "--key", "k1", status=64).stderr
    assert "more than once" in run(node, "consume", topic, "--header", "a", "--header", "b", status=64).stderr


def test_a_group_commits_no_record_that_its_filter_could_not_judge(node: Node) -> None:
    topic, group = new_topic(node, record("id")), fresh("filtered")
    run(node, "produce", topic, "--value-subject", f"{topic}-value", stdin='{"id":1}\n{"id":2}\n')
    command = ("consume", topic, "--group", group, "--field")
    assert f"cannot decode offset 0 of {topic}-0" in run(node, *command, "id=2", "--value-format", "raw", status=1).stderr
    assert "'id:2' was read as" in run(node, *command, "id:2", status=64).stderr
    assert run(node, *command, "id=2").stdout == '{"id":2}\n'


def test_a_mistyped_operator_gets_the_same_hint_in_both(node: Node) -> None:
    topic, api = new_topic(node), Api(node, token=TOKEN)
    value = '{"id":5,"tag":"<b>","ns:id":1}'
    run(node, "produce", topic, "--value", value, "--header", "source=web")
    for typed, meant in (("id=>5", ">="), ("id =< 5", "<="), ("id<>5", "!="), ("id!==5", "!="), ("id===5", "="), ("id> =5", ">="), ("id && tag=~b", "=, !=")):
        said = api.call(f"records?name={topic}&field={urllib.parse.quote(typed)}", status=400).strip().partition("not valid: ")[2]
        assert f"is not an operator: use {meant}" in said
        assert said in run(node, "consume", topic, "--field", typed, status=64).stderr
    valid = {"id:5": "field", "id gt 4": "field", "tag~=b": "field", "source:web": "header", "source==web": "header", "source!=a": "header"}
    for typed, name in valid.items():
        [hint] = api.get("records", name=topic, **{name: typed})["notes"]
        done = run(node, "consume", topic, f"--{name}", typed)
        assert "was read as" in hint and (done.stdout, done.stderr) == ("", f"no record matches. {hint}\n")
    for typed, matches in (("tag='<b>'", True), ("ns:id", True), ("id >= -5 && tag != 'a && b=>c'", True), ("id=6", False), ("coupon", False)):
        done = run(node, "consume", topic, "--field", typed)
        assert (done.stdout, done.stderr) == (f"{value}\n" * matches, "") and api.get("records", name=topic, field=typed)["notes"] == []


def test_the_console_encodes_and_registers_with_the_viewers_permissions(new_node: Callable[..., Node]) -> None:
    node = new_node({**REGISTRY, **CONFIG})
    add_users(node)
    node.martlet("topics", "create", "orders", "--partitions", "1")
    acls(node, "add", "alice", "--allow", "Read,Write", "--subject", "orders", "--topic", "orders", "--prefixed")
    acls(node, "add", "mallory", "--allow", "Write", "--topic", "orders")
    alice, mallory = (Api(node, user=user, password="secret") for user in ("alice", "mallory"))
    proposal = {"subject": "orders-value", "type": "AVRO", "schema": record("salary")}
    assert alice.post("register-schema", **proposal) == "registered version 1 of subject orders-value with id 1"
    assert node.says("console: alice registered version 1")

    said = node.martlet("produce", "orders", "--value", "text", bootstrap=f"127.0.0.1:{node.login_port}", MARTLET_USER="mallory", MARTLET_PASSWORD="secret")
    assert said == "1 record sent to orders\n" and "no ACL allows" not in node.log.read_text(), "the check asks for nothing that is denied"

    encoded = {"topic": "orders", "value": '{"salary":1}', "valueSchema": {"subject": "orders-value"}}
    second = {**proposal, "schema": record("salary", "bonus"), "latest": 1}
    for path, body in (("produce", encoded), ("schema-preview", second), ("register-schema", second), ("schema-draft?name=orders-value", None)):
        assert "salary" not in mallory.call(path, body, status=403)
        alice.call(path, body, {"Sec-Fetch-Site": "cross-site"}, status=403)
        if body:
            alice.call(path, body, {"Content-Type": "text/plain"}, status=415)
        alice.call(path, body)
    assert [viewer.get("topic-subjects", name="orders")["subjects"] for viewer in (alice, mallory)] == [["orders-value"], []]
    assert values(node, "orders") == [b"text", framed(1, b"\2")]


def test_a_version_is_not_registered_read_only_unchecked_or_incompatible(node: Node) -> None:
    api, subject = Api(node, token=TOKEN), fresh("guarded")
    register(node, subject, '"int"')
    proposal = {"subject": subject, "type": "AVRO", "schema": '"long"', "latest": 1}
    for path in ("schema-preview", "register-schema"):
        assert "log in" in Api(node).call(path, proposal, {"Authorization": f"Bearer {TOKEN}"}, status=403)
        for name, given, cause in (("subject", "", "empty"), ("type", "XML", "expected one of"), ("references", ["a"], "NAME=SUBJECT"), ("schema", "{", "422")):
            assert cause in api.call(path, proposal | {name: given}, status=400)
    assert "preview again" in api.call("register-schema", proposal | {"latest": None}, status=400)
    assert "409" in api.call("register-schema", proposal | {"schema": '"string"'}, status=400)
    assert call(node, "GET", f"/subjects/{subject}/versions") == [1]

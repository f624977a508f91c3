"""What the web console's pages ask of a node: who is let in, as whom, and that long lists come whole, a page at a time."""

import base64
import contextlib
import json
import pathlib
import random
import re
from collections.abc import Callable
from typing import Any
from unittest.mock import ANY

import pytest
from confluent_kafka import Producer

from harness.admin import ask
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.console import TOKEN, Api
from harness.node import ROOT, Node, NodeDied
from harness.provider import AUDIENCE, ISSUER, Provider
from harness.records import fresh
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.computes

NewNode = Callable[..., Node]
RIGHTS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:root;User:ANONYMOUS"}
CHANGES = ("delete-records", "delete-offsets", "set-password", "delete-user", "add-acls", "delete-acl", "set-quotas", "delete-quotas")


def all_records(api: Api, query: dict[str, object]) -> list[dict[str, Any]]:
    page = api.get("records", **query)
    records = page["records"]
    while "next" in page:
        page = api.get("records", **query, next="_".join(map(str, page["next"])))
        records += page["records"]
    return records


def test_the_program_has_each_file_as_it_is_in_the_sources(martlet: Node) -> None:
    for file in (ROOT / "Sources/Host/CConsoleFiles/web").iterdir():
        if file.suffix != ".ts":
            assert ask(martlet, f"/console/{file.name}") == (200, file.read_text())
    assert ask(martlet, "/console/none.js")[0] == 404
    assert "/metrics" in ask(martlet, "/")[1]


def test_without_a_login_nothing_is_changed_and_other_sites_get_nothing(martlet: Node) -> None:
    api = Api(martlet)
    assert "admin.token" in api.call("create-topic", {"topic": "never"}, status=403)
    for change in CHANGES:
        api.call(change, {}, status=403)
        api.call(change, {}, {"Content-Type": "text/plain"}, status=415)
        api.call(change, status=404)
    api.call("login", {"token": "any"}, status=401)
    assert "not known as other.test" in api.call("topics", headers={"Host": "other.test:9095"}, status=403)
    for host in ("localhost:1", "[::1]:1"):
        api.call("session", headers={"Host": host})
    for site in ("cross-site", "same-site"):
        api.call("topics", headers={"Sec-Fetch-Site": site}, status=403)
    api.call("login", {}, {"Content-Type": "text/plain"}, status=415)


def test_an_open_console_can_do_what_an_anonymous_client_can_and_no_more(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    opened = {"admin.security": "open-console", "admin.token": TOKEN}
    node = new_node(opened)
    api = Api(node)
    api.post("create-topic", topic="t")
    assert node.says("console: an anonymous user created")
    api.call("topics", headers={"Host": "other.test:9095"}, status=403)
    api.call("create-topic", {"topic": "never"}, {"Sec-Fetch-Site": "cross-site"}, status=403)
    assert [ask(node, page)[0] for page in ("/metrics", "/status", "/debug/settings", "/debug/logs", "/log-level")] == [200, 401, 401, 401, 401]

    with_acls = Api(new_node({**opened, **RIGHTS, "super.users": "User:root"}))
    with_acls.call("create-topic", {"topic": "never"}, status=403)

    with_users = new_node({**opened, "sasl.enabled.mechanisms": "SCRAM-SHA-512"}, certificates=Certificates(tmp_path / "certs"))
    with_users.martlet("users", "set", "alice", stdin="secret\n")
    Api(with_users).call("topics", status=401)
    Api(with_users).call("login", {"user": "alice", "password": "secret"}, status=401)


def test_the_advice_for_making_changes_keeps_the_metrics_open(martlet: Node, new_node: NewNode) -> None:
    advice = Api(martlet).get("session")["readOnly"]
    node = new_node({"admin.token": TOKEN, **dict(re.findall(r"([\w.]+)=([\w-]+)", advice))})
    Api(node, token=TOKEN).post("create-topic", topic="t")
    assert ask(node, "/metrics")[0] == 200


def test_the_token_guards_the_console_and_its_change_ends_sessions(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    file = tmp_path / "token"
    file.write_text(TOKEN)
    node = new_node({"admin.token-file": file})
    stranger, api, gone = Api(node), Api(node, token=TOKEN), Api(node, token=TOKEN)
    assert stranger.get("session") == {"isAdmitted": False, "isLoggedIn": False, "asksForToken": True, "mechanisms": []}
    gone.post("logout")
    for nobody in (stranger, gone):
        nobody.call("topics", status=401)
        nobody.call("topics", headers={"Accept": "text/event-stream"}, status=401)
        nobody.call("create-topic", {"topic": "never"}, status=401)
    assert "console.listener=PLAINTEXT" in api.call("create-topic", {"topic": "never"}, status=403), "it may be the token of Prometheus"
    by_proxy = {"Authorization": f"Bearer {TOKEN}"}
    stranger.call("topics", headers=by_proxy)
    stranger.call("create-topic", {"topic": "never"}, by_proxy, status=403)
    with api.stream("topics") as stream:
        assert stream.readline() == b"event: page\n"
        file.write_text("another")
        assert stream.read().endswith(b"event: problem\ndata: 401 log in first\n\n")


def test_bad_requests_return_their_cause(new_node: NewNode) -> None:
    node = new_node({"admin.token": TOKEN, "console.listener": "plaintext"})
    api = Api(node, token=TOKEN)
    api.post("create-topic", topic="t")
    with Wire(node.host, node.port) as wire:
        assert wire.commit("g", "t", {0: 5}) == [0]
    for path, body, status, cause in [
        ("nothing", None, 404, "no page nothing"),
        ("topic", None, 400, "lacks name"),
        ("topic?name=none", None, 404, "topic none"),
        ("topic?name=%ff", None, 400, "UTF-8"),
        ("group?name=none", None, 404, "no such group"),
        ("node?name=9", None, 404, "no node 9"),
        ("groups?page=-1", None, 400, "page=-1"),
        ("groups?page=2147483647", None, 200, '"page":0'),
        ("groups?sort=size", None, 400, "one of lag, name"),
        ("records?name=t&partition=1", None, 404, "no partition t-1"),
        ("records?name=t&from=time&at=noon", None, 400, "expected a time"),
        ("records?name=t&next=1_2", None, 400, "an offset for each"),
        (f"records?name=t&next={-(2**63)}", None, 200, '"records":[]'),
        ("produce", {}, 400, "lacks topic"),
        ("produce", {"topic": "t", "partition": "x"}, 400, "partition cannot be read"),
        ("produce", {"topic": "t", "value": "x" * 2**20}, 413, "at most 1048576 bytes"),
        ("reset-offsets", {"group": "g", "plan": [{"topic": "t", "partition": 0, "committed": 4, "new": 0}]}, 400, "since the preview"),
        ("delete-records-preview?name=t&before=offset&at=9", None, 400, "past the end"),
        ("delete-records", {"topic": "t", "topicID": "of an earlier topic", "partitions": []}, 400, "not the topic of the preview"),
        ("delete-user", {"user": "none"}, 404, "no user none"),
        ("set-password", {"user": "none", "password": "x", "isNew": False}, 404, "no user none"),
        ("set-quotas", {"entity": {"parts": [{"type": "user"}]}, "values": {"speed": "1"}}, 400, "speed is not a quota"),
        ("delete-quotas", {"entity": {"parts": [{"type": "planet"}]}}, 400, "not a type of quota entity"),
        ("abort-transaction", {"id": "none", "startedAtMs": 1}, 400, "already ended"),
    ]:
        assert cause in api.call(path, body, status=status)


def test_open_pages_leave_room_for_probes_and_give_their_place_back(new_node: NewNode) -> None:
    node = new_node()
    api = Api(node)
    with contextlib.ExitStack() as streams:
        assert [streams.enter_context(api.stream("topics")).status for _ in range(25)] == [200] * 24 + [503]
        assert ask(node, "/ready")[0] == 200
    until("a page can be opened again", lambda: api.stream("topics").status == 200)


def test_over_tls_a_viewer_has_only_their_own_permissions(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    config = {**RIGHTS, "sasl.enabled.mechanisms": "SCRAM-SHA-512", "admin.token": TOKEN}
    node = new_cluster(3, config, Certificates(tmp_path / "certs")).nodes[0]
    for user in ("root", "alice"):
        node.martlet("users", "set", user, stdin="secret\n")
    Api(node).call("topics", headers={"Authorization": f"Bearer {TOKEN}"}, status=401)
    for partial in ({"token": TOKEN}, {"user": "root", "password": "secret"}, {"token": TOKEN, "user": "root", "password": "wrong"}):
        Api(node).call("login", partial, status=401)
    root, alice = (Api(node, token=TOKEN, user=user, password="secret") for user in ("root", "alice"))
    root.post("create-topic", topic="t")
    root.post("produce", topic="t", value="x")
    node.martlet("groups", "reset-offsets", "g", "--topic", "t", "--to-earliest", "--execute")
    # The test's own commands are anonymous, and the harness's SSL listener does not require a certificate.
    until("nothing else is wrong", lambda: {problem["kind"] for problem in root.get("cluster")["findings"]} == {"anonymousSuperUser"})
    assert [group["lag"] for group in root.get("groups")["groups"]] == [1]
    assert alice.get("groups")["groups"] == []
    alice.call("records?name=t", status=403)
    node.martlet("acls", "add", "alice", "--allow", "read", "--topic", "t")
    until("every node knows the rule", lambda: alice.open("records?name=t").status == 200)
    # Sending a record again needs Read on its topic and Write on the target.
    [record] = alice.get("records", name="t")["records"]
    root.post("create-topic", topic="u")
    node.martlet("acls", "add", "alice", "--allow", "write", "--topic", "u")
    again = {"topic": "t", "partition": record["partition"], "offset": 0, "timestamp": record["timestamp"], "target": "u", "targetPartition": 0}
    until("every node knows the rule", lambda: alice.open("resend", again).status == 200)
    alice.call("resend", {**again, "target": "t"}, status=403)
    alice.call("resend", {**again, "topic": "u", "partition": 0}, status=403)
    for change in ("produce", "delete-topic", "delete-group", "reset-offsets"):
        alice.call(change, {"topic": "t", "group": "g", "plan": []}, status=403)
    rule = {"principal": "User:alice", "allows": True, "operation": "Read", "type": "topic", "name": "t", "isPrefix": False, "host": "*"}
    everything = {**root.get("delete-records-preview", name="t"), "group": "g", "plan": [], "user": "root", "password": "x", "isNew": False}
    everything |= {"rule": rule, "rules": [rule], "entity": {"parts": [{"type": "user"}]}, "values": {"producer_byte_rate": "1"}}
    for change in CHANGES:
        assert "AUTHORIZATION_FAILED" in alice.call(change, everything, status=403), change
    node.martlet("acls", "add", "alice", "--deny", "read", "--topic", "t", "--host", "127.0.0.2")
    assert "depend on the client's address" in alice.call("records?name=t", status=403)
    assert "records" not in alice.get("topic", name="t", **{"from": "live"})


def test_a_providers_token_logs_in(new_node: NewNode) -> None:
    provider = Provider()
    try:
        told = {"jwks.endpoint.url": provider.address, "expected.audience": AUDIENCE, "expected.issuer": ISSUER}
        node = new_node({**RIGHTS, "sasl.enabled.mechanisms": "OAUTHBEARER", **{f"sasl.oauthbearer.{key}": value for key, value in told.items()}})
        Api(node, password=provider.token("root")).post("create-topic", topic="t")
        Api(node, user="root", password=provider.token("alice")).call("records?name=t", status=403)
    finally:
        provider.stop()


def test_the_console_never_shows_the_nodes_certificate(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "certs")
    only_certificates = {**RIGHTS, "super.users": "User:certified", "ssl.principal.mapping.rules": "RULE:^.*$/certified/"}
    api = Api(new_node({**only_certificates, "console.listener": "ssl", "admin.token": TOKEN}, certificates=certificates), token=TOKEN)
    assert "AUTHORIZATION_FAILED" in api.call("create-topic", {"topic": "t"}, status=403)
    with pytest.raises(NodeDied, match="that listener requires a client certificate, and the console has none"):
        new_node({"console.listener": "mutual"}, certificates=certificates)
    distrustful = new_node({"console.listener": "ssl", "console.ca": Certificates(tmp_path / "other").ca}, certificates=certificates)
    assert "console.ca" in Api(distrustful).call("topics", status=503)


def test_a_listener_for_the_machine_alone_is_not_opened_to_others(new_node: NewNode) -> None:
    node = new_node({"admin.token": TOKEN}, start=False)
    node.admin_host = "0.0.0.0"
    node.start()
    assert "console.listener" in Api(node).call("login", {"token": TOKEN}, status=403)
    assert "is disabled" in Api(new_node({"console.listener": "off"})).call("topics", status=404)


def test_of_two_listeners_the_one_is_taken_that_nodes_reach(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    """As with Docker Compose: the first tells clients an address that leads nowhere from the nodes, the second speaks TLS."""
    cluster = new_cluster(3, certificates=Certificates(tmp_path / "certs"), start=False)
    for node in cluster.nodes:
        node.arguments += ["--advertised", f"PLAINTEXT://127.0.0.2:{node.port}"]
    cluster.start()
    nodes = Api(cluster.nodes[0]).get("cluster")["report"]["nodes"]
    assert [(node["address"], node.get("problem")) for node in nodes] == [(f"127.0.0.1:{node.tls_port}", None) for node in cluster.nodes]


def test_pages_have_each_record_once_whatever_its_time_and_batch(martlet: Node) -> None:
    topic, chance = fresh("console"), random.Random(1)
    martlet.martlet("topics", "create", topic, "--partitions", "4")
    producer = Producer({"bootstrap.servers": martlet.address, "transactional.id": topic, "compression.type": "zstd"})
    producer.init_transactions(DEADLINE)
    producer.list_topics(topic, 30)
    written: dict[int, list[bytes]] = {0: [], 1: [], 2: []}
    for count in (1, 400, 3, 1, 150, 60, 2):
        producer.begin_transaction()
        for _ in range(count):
            partition, value = chance.randrange(3), bytes(chance.choices(b"aB", k=20))
            producer.produce(topic, value, partition=partition)
            written[partition].append(value)
        producer.commit_transaction(DEADLINE)
    careless = Producer({"bootstrap.servers": martlet.address, "enable.idempotence": True})
    for number in range(200):
        careless.produce(topic, b"%d" % number, partition=number % 3, timestamp=chance.randrange(1, 2**40))
        written[number % 3].append(b"%d" % number)
    assert careless.flush(DEADLINE) == 0
    for start, step in (("oldest", 1), ("newest", -1)):
        for search in ("", "aabaaab"):
            found = all_records(Api(martlet), {"name": topic, "from": start, "search": search})
            for partition, values in written.items():
                shown = [base64.b64decode(record["value"]["base64"]) for record in found if record["partition"] == partition]
                assert shown == [value for value in values[::step] if search.encode() in value.lower()]


def test_a_search_through_large_records_stops_and_goes_on(martlet: Node) -> None:
    topic, api = fresh("console"), Api(martlet)
    martlet.martlet("topics", "create", topic, "--partitions", "1")
    producer = Producer({"bootstrap.servers": martlet.address, "compression.type": "lz4"})
    values = [b"." * 900_000 + b"<%d>" % number for number in range(45)]
    for value in values:
        producer.produce(topic, value)
    assert producer.flush(DEADLINE) == 0
    first = api.get("records", name=topic, search="<0>")
    assert first["records"] == [] and 0 < first["searched"] < 45
    [found] = all_records(api, {"name": topic, "search": "<0>"})
    assert (found["value"]["size"], len(base64.b64decode(found["value"]["base64"]))) == (len(values[0]), 8192)
    [whole] = api.get("records", name=topic, whole=1)["records"]
    assert base64.b64decode(whole["value"]["base64"]) == values[-1]


def test_headers_count_among_the_bytes_that_a_search_reads(martlet: Node) -> None:
    topic, api = fresh("console"), Api(martlet)
    martlet.martlet("topics", "create", topic, "--partitions", "1")
    producer = Producer({"bootstrap.servers": martlet.address, "compression.type": "lz4"})
    for number in range(45):
        producer.produce(topic, headers=[("filler", b"." * 6000)] * 150 + [("number", b"<%d>" % number)])
    assert producer.flush(DEADLINE) == 0
    assert 0 < api.get("records", name=topic, search="<0>")["searched"] < 45
    [found] = all_records(api, {"name": topic, "search": "<0>"})
    assert (found["offset"], len(found["headers"]), found["headerCount"]) == (0, 100, 151)


def test_a_quota_makes_pages_shorter_and_hides_no_record(new_node: NewNode) -> None:
    node = new_node({"quota.window.num": 2})
    api = Api(node)
    node.martlet("topics", "create", "t", "--partitions", "1")
    node.martlet("quotas", "set", "--client-defaults", "consumer_byte_rate=2MiB")
    producer = Producer({"bootstrap.servers": node.address, "batch.num.messages": 1})
    for _ in range(30):
        producer.produce("t", b"." * 100_000)
    assert producer.flush(DEADLINE) == 0
    for start, step in (("oldest", 1), ("newest", -1)):
        assert [record["offset"] for record in all_records(api, {"name": "t", "from": start})] == list(range(30))[::step]


def test_a_list_is_sorted_as_a_whole_before_it_is_cut_into_pages(new_node: NewNode) -> None:
    node = new_node({"admin.token": TOKEN, "console.listener": "plaintext"})
    api = Api(node, token=TOKEN)
    node.martlet("topics", "create", *(f"t{number:02}" for number in range(52)), "--partitions", "1")
    api.post("create-topic", topic="wide", partitions=52, settings=[{"name": "cleanup.policy", "value": "compact"}])
    api.post("produce", topic="t51", value="x" * 1000)
    for _ in range(2):
        api.post("produce", topic="wide", partition=51, key="k")
    with Wire(node.host, node.port) as wire:
        assert wire.commit("a", "wide", {51: 1}) + wire.commit("a", "t51", {0: 0}) + wire.commit("b", "wide", {51: 0}) == [0] * 3

    def first(sort: str, page: int = 0) -> dict[str, Any]:
        return api.get("topics", sort=sort, page=page)["topics"][0]

    until("the groups are counted", lambda: first("-groups")["groups"] == ["a", "b"])
    assert [first(sort)["name"] for sort in ("name", "-name", "-size", "-records", "-partitions", "policy")] == ["t00", "wide", "t51", "wide", "wide", "wide"]
    assert (first("-name", page=1)["name"], first("name")["policy"], first("policy")["policy"]) == ("t02", "delete", "compact")
    assert api.get("topic", name="wide", tab="partitions", sort="-end")["partitions"][0]["partition"] == 51
    assert [group["name"] for group in api.get("topic", name="wide", tab="groups")["groups"]["groups"]] == ["b", "a"], "by the lag in this topic"

    def is_busiest() -> bool:
        api.post("produce", topic="t50", value="x" * 1000)
        row = first("-rate")
        return row["name"] == "t50" and 1000 < row["rate"]["bytes"] / row["rate"]["records"] < 1100

    until("the topic that receives records is first", is_busiest)


def test_of_ten_thousand_groups_a_page_is_sent_with_the_most_lag_first(new_node: NewNode) -> None:
    node = new_node({"admin.token": TOKEN, "console.listener": "plaintext"})
    node.martlet("bench", "groups", "--members", "0", "--offset-groups", "10000", "--offsets", "10000", "--lists", "1")
    api = Api(node, token=TOKEN)
    api.post("create-topic", topic="t")
    api.post("produce", topic="t", value="x")
    with Wire(node.host, node.port) as wire:
        assert wire.commit("the-slow-one", "t", {0: 0}) == [0]
    page = api.get("groups")
    assert (page["paging"]["total"], len(page["groups"]), page["notes"]) == (10_001, 50, [])
    slow = page["groups"][0]
    assert (slow["name"], slow["lag"], slow["members"]) == ("the-slow-one", 1, 0)
    for found in (api.get("groups", search="SLOW"), api.get("groups", sort="name", page=200), api.get("topic", name="t", tab="groups")["groups"]):
        assert found["groups"] == [{**slow, "ageMs": ANY}]
    assert api.get("groups", sort="-name")["groups"][0]["name"] == "the-slow-one"
    activity = api.call("activity")
    assert len(activity) < 2000 and (json.loads(activity)["lagging"][0]["name"], json.loads(activity)["groupCount"]) == ("the-slow-one", 10_001)
    assert api.get("groups", state="Stable")["groups"] == []


def test_topic_settings_may_have_units(new_node: NewNode) -> None:
    node = new_node({"admin.token": TOKEN, "console.listener": "plaintext"})
    api = Api(node, token=TOKEN)
    api.post("create-topic", topic="t", settings=[{"name": "retention.ms", "value": "7d"}])
    api.post("configure-topic", topic="t", name="retention.bytes", value="1GiB")
    assert "a duration such as" in api.call("configure-topic", {"topic": "t", "name": "retention.ms", "value": "7x"}, status=400)
    assert json.loads(node.martlet("topics", "describe", "t", "-o", "json"))["configs"] == {"retention.ms": "604800000", "retention.bytes": str(1 << 30)}

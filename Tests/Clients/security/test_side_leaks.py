"""Secrets and protected data do not leave a node through its process, its console or work that was configured before its ACLs."""

import json
import pathlib
import re
import shlex
import struct
from collections.abc import Callable

import pytest
from confluent_kafka import Producer

from harness import acls
from harness.admin import ask
from harness.console import TOKEN, Api
from harness.node import Node, free_ports
from harness.registry import Registry
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=5)

NewNode = Callable[..., Node]
SECRET = "s3cret"


def listed(process: int) -> str:
    return pathlib.Path(f"/proc/{process}/cmdline").read_text().replace("\0", " ")


def test_a_node_uses_its_secret_flags_and_hides_them_in_the_process_list(new_node: NewNode) -> None:
    node = new_node({"sasl.enabled.mechanisms": "PLAIN"}, start=False)
    jaas = f'org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="{SECRET}";'
    node.arguments = [f"--set=listener.name.login.plain.sasl.jaas.config={jaas}", "--admin-token", SECRET, "--set", "num.partitions=2"]
    node.arguments += ["--set", f"delegation.token.secret.key={SECRET}", "--set", f"confluent.license={SECRET}"]
    node.start()
    shown = listed(node.pid)
    assert SECRET not in shown and "--admin-token ****** --set num.partitions=2 --set delegation.token.secret.key=******" in shown, shown
    assert ask(node, "/status")[0] == 401
    Api(node, token=SECRET, user="ann", password=SECRET, mechanism="PLAIN")


def test_the_password_in_a_url_is_hidden_in_the_process_list(new_node: NewNode) -> None:
    store, proxy = free_ports(2)
    node = new_node({"archive": "s3://records/a", "archive.endpoint": f"http://127.0.0.1:{store}"}, start=False)
    node.environment = {"AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
    node.arguments = ["--archive-proxy", f"http://ann:{SECRET}@127.0.0.1:{proxy}"]
    node.start()
    assert "--archive-proxy ***" in listed(node.pid) and SECRET not in listed(node.pid)


def test_publishing_from_before_authorization_waits_until_a_user_takes_it_over(new_node: NewNode) -> None:
    broker, filer = free_ports(2)
    config = {"seaweedmq.broker": f"127.0.0.1:{broker}", "seaweedmq.filer": f"127.0.0.1:{filer}"}
    node = new_node(config | {"sasl.enabled.mechanisms": acls.CONFIG["sasl.enabled.mechanisms"]})
    node.martlet("users", "set", "root", stdin="secret\n")
    node.martlet("topics", "create", "salaries", "--config", "seaweedmq.topic=shop/salaries")
    assert node.stop() == 0
    node.arguments = ["--set", f"authorizer.class.name={acls.CONFIG['authorizer.class.name']}", "--set", "super.users=User:root"]
    node.start()
    root = {"bootstrap": f"127.0.0.1:{node.login_port}", "MARTLET_USER": "root", "MARTLET_PASSWORD": "secret"}

    def is_denied() -> bool:
        return "User:ANONYMOUS, who configured that, lacks Read on topic salaries" in node.martlet("cluster", "status", status=None, **root)

    until("the denial is reported", is_denied, pause=0.2)
    [remedy] = re.findall("`martlet (topics alter [^`]*)`", " ".join(node.martlet("doctor", status=1, **root).split()))
    node.martlet(*shlex.split(remedy), **root)
    until("the denial has ended", lambda: not is_denied(), pause=0.2)


def test_the_console_applies_the_acls_of_subjects_to_an_outside_registry(new_node: NewNode) -> None:
    with Registry() as registry:
        schema = json.dumps({"type": "record", "name": "Pay", "fields": [{"name": "bonus", "type": "int"}]})
        entry = registry.register("own-value", {"schema": schema})
        node = new_node(acls.CONFIG | {"console.schema-registry.url": registry.url, "admin.token": TOKEN})
        acls.add_users(node)
        node.martlet("topics", "create", "own")
        acls.acls(node, "add", "alice", "--allow", "Read,Write", "--topic", "own")
        producer = Producer({"bootstrap.servers": node.address})
        producer.produce("own", struct.pack(">bI", 0, entry["id"]) + b"\x02")
        producer.produce("own", b"\x02", headers={"__value_schema_id": b"\x01" + bytes.fromhex(entry["guid"].replace("-", ""))})
        assert producer.flush(DEADLINE) == 0
        alice = Api(node, token=TOKEN, user="alice", password="secret")
        record = {"topic": "own", "value": '{"bonus": 2}', "valueSchema": {"subject": "own-value"}}

        denied = alice.get("records", name="own")
        assert "bonus" not in json.dumps(denied)
        assert ["no ACL allows this user Read" in each["value"]["problem"] for each in denied["records"]] == [True, True]
        assert "Read on subject" in alice.call("produce", record, status=403)
        acls.acls(node, "add", "alice", "--allow", "Read", "--subject", "own-value")
        assert [json.loads(each["value"]["decoded"]["json"]) for each in alice.get("records", name="own")["records"]] == [{"bonus": 1}] * 2
        alice.call("produce", record)

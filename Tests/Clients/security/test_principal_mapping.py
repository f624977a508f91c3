"""ssl.principal.mapping.rules gives what Kafka's SslPrincipalMapper gives.

principal_mapping.json has the result of each rule for each name. This file holds the table against Kafka's class, and PrincipalRulesTests.swift holds Martlet
against the table. After adding a rule or a name, run this file with MARTLET_RECORD=1.
"""

import json
import os
import pathlib
import subprocess

import pytest

from harness import jvm
from harness.admin import read
from harness.certificates import Certificates
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.computes

CLIENTS = pathlib.Path(__file__).parents[1]
TABLE = CLIENTS / "principal_mapping.json"


def kafka(rules: list[str], names: list[str]) -> list[dict]:
    """For each rule, the principals by the index of the names that match; null instead if Kafka throws for any name."""
    command = jvm.command("java")
    command[-1] = str(CLIENTS / "java/standalone/MapPrincipals.java")
    cases = "".join(f"{rule.encode().hex()} {name.encode().hex()}\n" for rule in rules for name in names)
    done = subprocess.run(command, input=cases, capture_output=True, text=True, timeout=2 * DEADLINE)
    assert done.returncode == 0, done.stderr
    lines = done.stdout.splitlines()
    assert len(lines) == len(rules) * len(names)
    rows = []
    for number, rule in enumerate(rules):
        results = lines[number * len(names) : (number + 1) * len(names)]
        principals = {str(index): bytes.fromhex(result[1:]).decode() for index, result in enumerate(results) if result.startswith("=")}
        rows.append({"rule": rule, "principals": None if "error" in results else principals})
    return rows


def test_the_table_is_what_kafka_gives():
    table = json.loads(TABLE.read_text())
    rows = kafka([row["rule"] for row in table["rules"]], table["names"])
    if os.environ.get("MARTLET_RECORD"):
        names, rules = (",\n".join(map(json.dumps, entries)) for entries in (table["names"], rows))
        TABLE.write_text(f'{{"names": [\n{names}\n], "rules": [\n{rules}\n]}}\n')
    else:
        assert rows == table["rules"]
    assert all(row["principals"] != {} for row in rows), "every rule must match a name, or it shows nothing"


def test_a_named_group_gives_each_client_its_own_principal(new_node, tmp_path):
    certificates = Certificates(tmp_path / "certificates")
    certificates.make("client", "Bob.B-1")
    node = new_node({"ssl.principal.mapping.rules": r"'RULE:^CN=(?<user>[\w-.]+)(?<!root)$/${user}/L'"}, certificates=certificates)
    with (
        Wire("localhost", node.mutual_port, security=certificates.context("client")) as one,
        Wire("localhost", node.mutual_port, security=certificates.context("Bob.B-1")) as other,
    ):
        assert one.api_versions() and other.api_versions()
        connections = read(node, "/debug/connections")["connections"]
    assert {"User:client", "User:bob.b-1"} <= {connection["principal"] for connection in connections}

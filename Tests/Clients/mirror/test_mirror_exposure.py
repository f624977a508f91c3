"""A link gives nobody what its source denies, unless the operator consents."""

import pathlib
import re
import shlex
from collections.abc import Callable

import pytest

from harness import acls
from harness.logins import SCRAM_256, Login
from harness.mirror import SETTINGS, Link, Site
from harness.node import Node
from harness.released import unpack_last_program
from harness.waiting import until

pytestmark = pytest.mark.sleeps(seconds=15)

NewNode = Callable[..., Node]
OPEN = SETTINGS | {"limits.links.offset-interval-ms": 200}
SECURED = OPEN | acls.CONFIG
LENIENT = SECURED | {"allow.everyone.if.no.acl.found": True}


@pytest.fixture
def source(new_node: NewNode) -> Node:
    return new_node(OPEN | acls.CONFIG)


def new_link(source: Node, target: Node, has_acl: bool = True) -> Link:
    link = Link(Site(source), Site(target))
    link.source.write(link.source.create(link.name), 1)
    if has_acl:
        acls.acls(source, "add", "alice", "--allow", "Read,Write", "--topic", link.name)
    return link


def login(directory: pathlib.Path, user: Login) -> str:
    (directory / "source.properties").write_text("".join(f"{key}={value}\n" for key, value in user.java.items()))
    return f"--command-config={directory}/source.properties"


def refusal(link: Link, *options: str, address: str | None = None) -> str:
    said = " ".join(link.create(*options, address=address, status=1).split())
    assert "cannot create the link" in said and "no links" in link.target.run("mirror", "status").stdout
    return said


def consent(link: Link, said: str) -> None:
    [command] = set(re.findall("`martlet (cluster configure [^`]*)`", " ".join(said.split())))
    link.target.run(*shlex.split(command))


def is_reported(target: Node) -> bool:
    return "mirror_opens_access" in target.martlet("cluster", "status", status=None)


@pytest.mark.parametrize("config", [SECURED, LENIENT], ids=["denying by default", "allowing by default"])
def test_a_link_copies_the_acls_before_the_topic(source: Node, new_node: NewNode, config: dict[str, object]) -> None:
    target = new_node(config)
    acls.add_users(target)
    link = new_link(source, target)
    link.create()
    later = f"{link.name}-later"
    acls.acls(source, "add", "alice", "--allow", "Read,Write", "--topic", later)
    link.source.write(link.source.create(later), 1)
    link.target.describe(later)
    assert later in acls.acls(target, "list"), "the next regular round is 15 s away"
    door = {"bootstrap": f"127.0.0.1:{target.login_port}", "MARTLET_PASSWORD": "secret"}
    for topic in (link.name, later):
        link.wait_until_copied(topic)
        assert "value" in target.martlet("consume", topic, "--user", "alice", **door)
        for words in (["consume", topic], ["produce", topic, "--value", "forged"]):
            assert "AUTHORIZATION_FAILED" in target.martlet(*words, "--user", "mallory", status=1, **door)
    assert not is_reported(target)


@pytest.mark.parametrize(
    ("config", "options", "has_acl", "cause"),
    [
        (OPEN, [], True, "this cluster enforces no ACLs"),
        (SECURED | {"authorizer.trial": True}, [], True, "this cluster enforces no ACLs"),
        (SECURED, ["--no-acls"], True, "ACLs for them that this cluster lacks"),
        (LENIENT, [], False, "every user here may use"),
    ],
)
def test_a_link_that_cannot_protect_needs_consent(
    source: Node, new_node: NewNode, config: dict[str, object], options: list[str], has_acl: bool, cause: str
) -> None:
    target = new_node(config)
    link = new_link(source, target, has_acl)
    target.martlet("cluster", "configure", "mirror.open.access.links=other")
    assert cause in refusal(link, *options, "--dry-run")
    consent(link, refusal(link, *options))
    assert f"other,{link.name}" in target.martlet("cluster", "configure")
    link.create(*options)
    link.wait_until_copied(link.name)
    assert not is_reported(target)


def test_a_source_must_show_its_acls(source: Node, new_node: NewNode, tmp_path: pathlib.Path) -> None:
    link = new_link(source, new_node(SECURED))
    source.martlet("users", "set", "copier", stdin="secret\n")
    acls.acls(source, "add", "copier", "--allow", "Read,Write,DescribeConfigs", "--topic", link.name)
    acls.acls(source, "add", "copier", "--allow", "Describe", "--group", "*")
    file, address = login(tmp_path, Login(SCRAM_256, "copier", "secret")), f"127.0.0.1:{source.login_port}"
    assert "allow the link's user Describe on the cluster" in refusal(link, file, address=address)
    acls.acls(source, "add", "copier", "--allow", "Describe", "--cluster")
    link.create(file, address=address)


def test_a_source_with_only_passwords_is_not_opened_to_anonymous_clients(new_node: NewNode, tmp_path: pathlib.Path) -> None:
    source = new_node({"sasl.enabled.mechanisms": SCRAM_256})
    acls.add_users(source)
    link = new_link(source, new_node(OPEN), has_acl=False)
    assert "the link authenticates there" in refusal(link, login(tmp_path, acls.ALICE), address=f"127.0.0.1:{source.login_port}")
    assert "ACLs" not in link.create(), "without credentials, the link gets only what everybody gets"


@pytest.mark.parametrize("remedy", ["copy", "consent"])
def test_a_link_of_the_last_release_is_reported_until_its_remedy(source: Node, new_node: NewNode, tmp_path: pathlib.Path, remedy: str) -> None:
    target = new_node(LENIENT, start=False)
    target.program = unpack_last_program(tmp_path)
    target.start()
    link = new_link(source, target)
    link.create("--no-acls")
    target.stop()
    target.program = None
    target.start()
    until("the link is reported", lambda: is_reported(target), pause=0.2)
    assert "Give the link --acls" in " ".join(link.run("status", status=None).split())
    if remedy == "copy":
        link.run("update", "--acls")
    else:
        consent(link, link.run("status", status=None))
    until("the problem ends", lambda: not is_reported(target), pause=0.2)


@pytest.mark.parametrize(
    "rule", [["*", "--allow", "All", "--topic", "*"], ["ops", "--allow", "Alter", "--cluster"], ["*", "--deny", "Read", "--group", "*"]]
)
def test_acls_that_reach_beyond_the_link_are_copied_only_on_request(source: Node, new_node: NewNode, rule: list[str]) -> None:
    target = new_node(SECURED)
    link = new_link(source, target)
    acls.acls(source, "add", *rule)
    said = refusal(link)
    assert f"User:{rule[0]}" in said and "User:alice" not in said and "add --acls" in said
    assert "alice" not in acls.acls(target, "list")
    link.create("--acls")
    assert acls.acls(target, "list") == acls.acls(source, "list")


@pytest.mark.parametrize("grant", [["bob"], ["*", "--host", "10.1.0.0/16"]])
def test_a_local_acl_must_not_exceed_the_sources(source: Node, new_node: NewNode, grant: list[str]) -> None:
    target = new_node(SECURED)
    link = new_link(source, target)
    acls.acls(target, "add", *grant, "--allow", "Read,Write", "--topic", "*")
    assert f"User:{grant[0]} may use {link.name} here" in refusal(link)
    acls.acls(source, "add", *grant, "--allow", "Read,Write", "--topic", link.name)
    link.create()


def test_an_update_opens_nothing_without_consent(source: Node, new_node: NewNode) -> None:
    target = new_node(SECURED)
    link = new_link(source, target)
    link.source.create("payroll")
    acls.acls(target, "add", "bob", "--allow", "Write", "--topic", link.name)
    acls.acls(target, "add", "bob", "--allow", "Read", "--topic", "payroll")
    link.create("--read-only")
    for change in (["--no-read-only"], ["--topics", f"{link.name},payroll"]):
        said = link.run("update", *change, status=1)
        assert "cannot update the link" in said and "User:bob may use" in said
    assert "payroll" not in target.martlet("topics", "list")
    link.run("update", "--rate", "1MiB")
    consent(link, said)
    link.run("update", "--no-read-only", "--topics", f"{link.name},payroll")
    link.target.describe("payroll")


def test_a_reversal_opens_nothing_without_consent(new_node: NewNode) -> None:
    source, target = new_node(OPEN), new_node(SECURED)
    link = new_link(source, target, has_acl=False)
    link.create()
    link.wait_until_copied(link.name)
    said = link.run("reverse", "--address", target.address, "--execute", status=1)
    [command] = re.findall("`martlet (cluster configure [^`]*)`", " ".join(said.split()))
    link.source.run(*shlex.split(command))
    link.run("reverse", "--address", target.address, "--execute")


def test_a_topic_waits_while_the_acls_cannot_be_copied(source: Node, new_node: NewNode, tmp_path: pathlib.Path) -> None:
    target = new_node(SECURED)
    link = new_link(source, target)
    source.martlet("users", "set", "copier", stdin="secret\n")
    acls.acls(source, "add", "copier", "--allow", "Read,Write,DescribeConfigs", "--topic", "*")
    acls.acls(source, "add", "copier", "--allow", "Describe", "--group", "*", "--cluster")
    link.create(login(tmp_path, Login(SCRAM_256, "copier", "secret")), "--acls", address=f"127.0.0.1:{source.login_port}")
    acls.acls(source, "remove", "copier", "--allow", "Describe", "--cluster")
    later = link.source.create(f"{link.name}-later")
    assert "until the source's ACLs are" in link.finding("topic-rejected")
    assert later not in target.martlet("topics", "list")
    acls.acls(source, "add", "copier", "--allow", "Describe", "--cluster")
    link.target.describe(later)


def test_a_consent_ends_with_its_link(source: Node, new_node: NewNode) -> None:
    target = new_node(OPEN)
    link = new_link(source, target)
    target.martlet("cluster", "configure", f"mirror.open.access.links=other,{link.name}")
    link.create()
    link.run("delete", "--delete-topics", "--execute")
    assert f"mirror.open.access.links=other,{link.name}`" in refusal(link)

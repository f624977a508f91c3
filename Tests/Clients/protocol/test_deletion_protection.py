"""No client, command or console deletes a protected topic or its records, and the remedy in the error ends the protection."""

import re
from collections.abc import Callable

import pytest

from adapters import ClientError, Confluent, Java, offsets
from harness.archive import QUICK, archiving_node
from harness.console import Api
from harness.faulty_store import FaultyStore
from harness.node import Node
from harness.records import Record, fresh

pytestmark = pytest.mark.computes

SETTING = "deletion.protection.enable"
POLICY_VIOLATION = 44
TOKEN = "a-token-for-the-console-0123456789"


def create_protected(node: Node, configs: dict[str, str] | None = None) -> str:
    topic, client = fresh("protected"), Confluent(node.address)
    client.create_topic(topic, 1, {SETTING: "true", **(configs or {})})
    offsets(client.produce(topic, 0, [Record(b"kept")]))
    return topic


def refusal(call: Callable[[], object]) -> str:
    with pytest.raises(ClientError) as error:
        call()
    assert error.value.code == POLICY_VIOLATION
    return str(error.value)


def follow_remedy(node: Node, message: str) -> None:
    [command] = set(re.findall("`martlet ([^`]*)`", message))
    assert SETTING in command
    node.martlet(*command.split())


@pytest.mark.parametrize("kind", [Java, Confluent])
def test_a_super_user_deletes_neither_the_topic_nor_its_records(new_node: Callable[..., Node], kind: type[Java | Confluent]) -> None:
    node = new_node({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"})
    topic, client = create_protected(node), kind(node.address)
    refusal(lambda: client.delete_records(topic, 0, 1))
    message = refusal(lambda: client.delete_topic(topic))
    assert client.watermarks(topic, 0) == (0, 1)
    if kind is Java:
        follow_remedy(node, message)
    else:  # librdkafka's version of DeleteTopics has no error message.
        client.change_configs(topic, {}, [SETTING])
    client.delete_records(topic, 0, 1)
    client.delete_topic(topic)


def test_the_topic_is_not_deleted_by_its_id(martlet: Node) -> None:
    client = Java(martlet.address)
    topic_id = client.call("topic-id", topic=create_protected(martlet))
    assert SETTING in refusal(lambda: client.call("delete-topic-by-id", topic_id=topic_id))


def test_a_client_that_replaces_all_settings_keeps_the_protection(martlet: Node) -> None:
    topic, client = create_protected(martlet), Confluent(martlet.address)
    client.alter_configs(topic, {"max.message.bytes": "30000"})
    refusal(lambda: client.delete_topic(topic))


@pytest.mark.parametrize("command", ["delete --execute", "delete --dry-run", "delete-records --all --execute"])
def test_a_command_says_how_to_end_the_protection(martlet: Node, command: str) -> None:
    words = ["topics", *command.split(), create_protected(martlet)]
    follow_remedy(martlet, martlet.martlet(*words, status=1))
    martlet.martlet(*words)


def test_the_console_says_how_to_end_the_protection(new_node: Callable[..., Node]) -> None:
    node = new_node({"admin.token": TOKEN, "console.listener": "plaintext"})
    topic, console = create_protected(node), Api(node, token=TOKEN)
    with console.open("delete-topic", {"topic": topic}) as response:
        assert 400 <= response.status < 500
        follow_remedy(node, response.read().decode())
    console.post("delete-topic", topic=topic)


def test_the_archive_is_not_deleted_by_disabling_tiered_storage(new_node: Callable[..., Node], store: FaultyStore) -> None:
    node = archiving_node(new_node, store.endpoint, QUICK)
    topic = create_protected(node, {"remote.storage.enable": "true"})
    words = ["topics", "alter", topic, "--config=remote.storage.enable=false", "--config=remote.log.delete.on.disable=true"]
    follow_remedy(node, node.martlet(*words, status=1))
    node.martlet(*words)

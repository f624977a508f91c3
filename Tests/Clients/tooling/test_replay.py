"""The replayer of Kafka's recordings notices each kind of difference, and encodes messages as Kafka does."""

import json
from collections.abc import Callable
from typing import Any

import pytest

import behaviour
from harness.node import ROOT, Node
from replay.codec import Codec
from replay.comparison import Comparison
from replay.definitions import messages
from replay.placeholders import Placeholders
from replay.primitives import Reader
from replay.scenario import ScenarioRun
from replay.server import Server

pytestmark = pytest.mark.computes


def test_every_test_vector_is_encoded_to_its_bytes_and_back() -> None:
    lines = (ROOT / "Tests/Protocol/KafkaProtocolTests/Vectors/messages.jsonl").read_text().splitlines()
    assert lines
    for vector in map(json.loads, lines):
        codec, data = Codec(messages()[vector["message"]], vector["version"]), bytes.fromhex(vector["hex"])
        assert codec.encode(vector["value"]) == data, vector
        assert codec.encode(codec.decode(Reader(data))) == data, vector


@pytest.mark.parametrize(
    ("expected", "actual", "place"),
    [
        ({"A": 1, "Host": "kafka"}, {"A": 1, "Host": "martlet"}, None),
        ({"A": 1}, {"A": 2}, ".A"),
        ({"A": 1}, {"A": True}, ".A"),
        ({"A": []}, {"A": None}, ".A"),
        ({"A": 1}, {}, ".A"),
        ({}, {"A": 1}, ".A"),
        ({"A": [1, 2]}, {"A": [2, 1]}, None),
        ({"A": [1, 1]}, {"A": [1, 2]}, ".A[1]"),
        ({"A": [1]}, {"A": [1, 1]}, ".A, with 2 entries instead of 1"),
        ({"Records": [1, 2]}, {"Records": [2, 1]}, ".Records[0]"),
        ({"A": "$pid", "B": "$pid"}, {"A": 7, "B": 7}, None),
        ({"A": "$pid", "B": "$pid"}, {"A": 7, "B": 8}, ".B"),
        ({"A": "$pid", "B": "$pid.2"}, {"A": 7, "B": 7}, ".B"),
        ({"A": "$pid"}, {"A": -1}, ".A"),
        ({"A": "$topic"}, {"A": "another"}, ".A"),
        ({"A": "$member.a", "B": "00${hex:member.a}"}, {"A": "m", "B": "006d"}, None),
        ({"A": "$member.a", "B": "00${hex:member.a}"}, {"A": "m", "B": "006e"}, ".B"),
        ({"A": "$now+0"}, {"A": 1}, ".A"),
        # The first attempt, in order, must not leave $pid bound to 8.
        ([{"A": "$pid", "B": 1}, {"A": "$pid.2", "B": 2}], [{"A": 8, "B": 2}, {"A": 7, "B": 1}], None),
    ],
)
def test_the_first_difference_is_found(expected: Any, actual: Any, place: str | None) -> None:
    difference = Comparison(Placeholders(node_id=1), []).compare(expected, actual, "")
    assert (difference and difference.place) == place


def create_topic(error: int, message: str | None = None) -> dict[str, Any]:
    request = {"Topics": [{"Name": "$topic", "NumPartitions": 1, "ReplicationFactor": 1}], "timeoutMs": 60_000}
    response = {"Topics": [{"Name": "$topic", "ErrorCode": error, "ErrorMessage": message}]}
    return {"conn": "a", "api": "CreateTopics", "version": 4, "request": request, "response": response}


@pytest.mark.parametrize(
    ("steps", "place"),
    [
        ([create_topic(36, "Topic '${topic}' already exists.")], None),
        ([create_topic(0)], "step 1 CreateTopics.Topics[0].ErrorCode"),
        ([create_topic(36, "Duplicate topic name.")], "step 1 CreateTopics, error message"),
        ([create_topic(36, "Words that nobody has listed.")], "step 1 CreateTopics, error message"),
        ([{**create_topic(36), "min_ms": 60_000}], "step 1 CreateTopics, response time"),
        ([{**create_topic(36), "throttle": [500, 900]}], "step 1 CreateTopics, throttle time"),
        ([{**create_topic(36), "response": {"closed": True}}], "step 1 CreateTopics.closed"),
        ([{**create_topic(36), "pending": True}, {"conn": "a", "still_pending": 1, "for_ms": 60_000}], "step 2"),
    ],
)
def test_a_node_that_responds_otherwise_than_recorded_is_noticed(martlet: Node, steps: list[dict[str, Any]], place: str | None) -> None:
    difference = ScenarioRun(Server(martlet.address, {}), {"steps": [create_topic(0), *steps]}).first_difference()
    assert (difference and difference.place) == place, difference


def test_a_replay_that_breaks_off_fails_its_family(new_node: Callable[..., Node]) -> None:
    node = new_node(start=False)
    verdict = behaviour.judge("fetch", lambda only: behaviour.replay(node, "fetch", only))
    assert verdict.passed == 0 and "ConnectionRefusedError" in verdict.failures[0]

"""Compares a response with the recorded one."""

import dataclasses
import json
from collections.abc import Callable
from typing import Any

from replay.placeholders import Placeholders

IGNORED = {
    *("Host", "Port", "Rack", "NodeId", "NodeEndpoints", "ClientHost", "LogDir", "TotalBytes", "UsableBytes"),
    *("LeaderEpoch", "partitionLeaderEpoch", "FinalizedFeaturesEpoch"),
    # Steps have ranges for the throttle time, and wording.py compares the messages.
    *("ThrottleTimeMs", "ErrorMessage", "BatchIndexErrorMessage"),
}
ABSENT = "no such field"


@dataclasses.dataclass(frozen=True)
class Difference:
    place: str
    expected: Any
    actual: Any

    def __str__(self) -> str:
        return f"at {self.place}\nexpected {json.dumps(self.expected)[:300]}\ngot      {json.dumps(self.actual)[:300]}"


def narrow(response: dict[str, Any], step: dict[str, Any], placeholders: Placeholders) -> None:
    """Removes the parts that were removed from the step's recorded response, such as the topics of other scenarios."""
    for name, key in step.get("only", {}).items():
        if isinstance(response.get(name), list):
            response[name] = [entry for entry in response[name] if entry.get(key) in placeholders.bound.values()]
    if step.get("first_partition_only"):
        for topic in response.get("Topics", []):
            topic["Partitions"] = sorted(topic["Partitions"], key=lambda partition: partition["PartitionIndex"])[:1]
    if name := step.get("keys_only"):
        for result in response.get("Results", []):
            result[name] = [{"Name": entry["Name"]} for entry in result[name]]


class Comparison:
    """Finds the first difference. Placeholders are bound only by values that match."""

    def __init__(self, placeholders: Placeholders, also_ignored: list[str]) -> None:
        self.placeholders, self.ignored = placeholders, IGNORED.union(also_ignored)

    def compare(self, expected: Any, actual: Any, place: str) -> Difference | None:
        if isinstance(expected, dict) and isinstance(actual, dict):
            return self.compare_or_unbind(self.compare_fields, expected, actual, place)
        if isinstance(expected, list) and isinstance(actual, list):
            return self.compare_lists(expected, actual, place)
        if isinstance(expected, str) and "$" in expected:
            matches = self.placeholders.match(expected, actual)
        else:
            matches = expected == actual and isinstance(expected, bool) == isinstance(actual, bool)
        return None if matches else Difference(place, expected, actual)

    def compare_or_unbind(self, compare: Callable[[Any, Any, str], Difference | None], expected: Any, actual: Any, place: str) -> Difference | None:
        before = dict(self.placeholders.bound)
        if difference := compare(expected, actual, place):
            self.placeholders.bound = before
        return difference

    def compare_fields(self, expected: dict[str, Any], actual: dict[str, Any], place: str) -> Difference | None:
        for name in {**expected, **actual}:
            if name in self.ignored:
                continue
            if name not in expected or name not in actual:
                return Difference(f"{place}.{name}", expected.get(name, ABSENT), actual.get(name, ABSENT))
            if difference := self.compare(expected[name], actual[name], f"{place}.{name}"):
                return difference
        return None

    def compare_lists(self, expected: list[Any], actual: list[Any], place: str) -> Difference | None:
        """Kafka lists members, partitions, topics and groups in the order of hash maps. Only the order of records counts."""
        if len(expected) != len(actual):
            return Difference(f"{place}, with {len(actual)} entries instead of {len(expected)}", expected, actual)
        difference = self.compare_or_unbind(self.compare_in_order, expected, actual, place)
        if not difference or place.endswith("Records"):
            return difference
        return difference if self.compare_or_unbind(self.compare_in_any_order, expected, actual, place) else None

    def compare_in_order(self, expected: list[Any], actual: list[Any], place: str) -> Difference | None:
        for index, (wanted, found) in enumerate(zip(expected, actual)):
            if difference := self.compare(wanted, found, f"{place}[{index}]"):
                return difference
        return None

    def compare_in_any_order(self, expected: list[Any], actual: list[Any], place: str) -> Difference | None:
        unmatched = list(actual)
        for wanted in expected:
            index = next((index for index, found in enumerate(unmatched) if not self.compare(wanted, found, place)), None)
            if index is None:
                return Difference(place, wanted, unmatched)
            del unmatched[index]
        return None

"""Compares error messages by the words that scripts look for in them (words.txt)."""

import pathlib
import re
from typing import Any

from replay.comparison import Difference
from replay.placeholders import Placeholders

LINES = [line for line in (pathlib.Path(__file__).parents[1] / "words.txt").read_text().splitlines() if line and not line.startswith("#")]
SOUGHT = [re.compile(line, re.IGNORECASE) for line in LINES if not line.startswith("- ")]
UNSOUGHT = [re.compile(line[2:], re.IGNORECASE) for line in LINES if line.startswith("- ")]


def error_messages(response: Any) -> list[str]:
    if isinstance(response, list):
        return [text for entry in response for text in error_messages(entry)]
    if not isinstance(response, dict):
        return []
    own = [value for name, value in response.items() if name.endswith("ErrorMessage") and isinstance(value, str) and value]
    return own + error_messages(list(response.values()))


def compare_wording(expected: dict[str, Any], actual: dict[str, Any], placeholders: Placeholders, place: str) -> Difference | None:
    ours = error_messages(actual)
    together = "\n".join(ours).lower()
    for recorded in map(placeholders.fill_known, error_messages(expected)):
        if any(pattern.search(recorded) for pattern in UNSOUGHT):
            continue
        sought = [found[0] for pattern in SOUGHT if (found := pattern.search(recorded))]
        if not sought:
            return Difference(f"{place}, error message", "a line of words.txt for Kafka's message", recorded)
        for words in sought:
            if words.lower() not in together:
                return Difference(f"{place}, error message", words, ours)
    return None

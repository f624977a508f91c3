"""The values that differ between runs of a scenario: names that the client chooses, ids that the server assigns, and times."""

import dataclasses
import re
import time
import uuid
from typing import Any

NAME = r"[a-z_]+(?:\.[A-Za-z0-9_]+)*"
WHOLE = re.compile(rf"\$({NAME})")
EMBEDDED = re.compile(rf"\$\{{(?P<hex>hex:)?(?P<name>{NAME})\}}")
RELATIVE_TIME = re.compile(r"\$now([+-]\d+)")

WILDCARDS = {"time", "host", "port", "any", "node", "nodename"}
"""In a response, these match any value."""
CHOSEN_PREFIXES = {"topic": "t", "group": "g", "txid": "x", "name": "n"}
TIME_TOLERANCE_MS = 90_000


class Unbound(Exception):
    """A request uses an id that no response has assigned."""


def time_ms(offset: str) -> int:
    return int(time.time() * 1000) + int(offset)


def kind(name: str) -> str:
    """`member` for `member.a`."""
    return name.partition(".")[0]


@dataclasses.dataclass
class Placeholders:
    """Those of one run of one scenario."""

    node_id: int
    run_id: str = dataclasses.field(default_factory=lambda: uuid.uuid4().hex[:10])
    bound: dict[str, Any] = dataclasses.field(default_factory=dict)

    def value(self, name: str) -> Any:
        if kind(name) in CHOSEN_PREFIXES:
            self.bound[name] = CHOSEN_PREFIXES[kind(name)] + self.run_id + name.removeprefix(kind(name))
        known = {**self.bound, "node": self.node_id, "nodename": str(self.node_id)}
        if name not in known:
            raise Unbound(f"${name}")
        return known[name]

    def embedded_text(self, found: re.Match[str]) -> str:
        text = str(self.value(found["name"]))
        return text.encode().hex() if found["hex"] else text

    def fill(self, template: Any) -> Any:
        """A recorded request, with the values of this run."""
        if isinstance(template, dict):
            return {name: self.fill(value) for name, value in template.items()}
        if isinstance(template, list):
            return [self.fill(element) for element in template]
        if not isinstance(template, str):
            return template
        if found := RELATIVE_TIME.fullmatch(template):
            return time_ms(found[1])
        if found := WHOLE.fullmatch(template):
            return self.value(found[1])
        return EMBEDDED.sub(self.embedded_text, template)

    def fill_known(self, text: str) -> str:
        return EMBEDDED.sub(lambda found: self.embedded_text(found) if found["name"] in self.bound else found[0], text)

    def match(self, template: str, actual: Any) -> bool:
        """Whether a value of a response fits a recorded text. Binds an id that appears for the first time."""
        if found := RELATIVE_TIME.fullmatch(template):
            return type(actual) is int and abs(actual - time_ms(found[1])) < TIME_TOLERANCE_MS
        if found := WHOLE.fullmatch(template):
            return found[1] in WILDCARDS or self.match_or_bind(found[1], actual)
        # An embedded placeholder that is not bound matches any text.
        literals = re.split(rf"\$\{{(?:hex:)?{NAME}\}}", self.fill_known(template))
        return isinstance(actual, str) and bool(re.fullmatch(".*".join(map(re.escape, literals)), actual, re.DOTALL))

    def match_or_bind(self, name: str, actual: Any) -> bool:
        if name in self.bound or kind(name) in CHOSEN_PREFIXES:
            return self.value(name) == actual
        # A new id is neither a value for "none" nor that of another placeholder of its kind.
        if actual in (None, "", -1, 0, *(value for other, value in self.bound.items() if kind(other) == kind(name))):
            return False
        self.bound[name] = actual
        return True

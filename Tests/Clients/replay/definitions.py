"""Reads the message definitions in Schemas/. `SchemaParser` in Sources/Tools describes their syntax."""

import dataclasses
import functools
import pathlib
import re

SCHEMAS = pathlib.Path(__file__).resolve().parents[3] / "Schemas"

ALL_VERSIONS, NO_VERSIONS = range(1 << 15), range(0)

VERSIONS = r"\d+(?:\+|-\d+)?"
MESSAGE = re.compile(rf"(?P<kind>request|response|header|data)(?: (?P<name>[A-Z]\w*))? {VERSIONS}(?: flexible (?P<flexible>{VERSIONS}))?")
FIELD = re.compile(
    rf"(?P<indent> +)(?P<name>\w+) (?P<array>\[\])?(?P<type>\w+)(?:\?(?P<nullable>(?:{VERSIONS})?))?(?: (?P<versions>{VERSIONS}))?"
    r"(?: tag (?P<tag>\d+))?(?P<classic> classic)?(?: = (?P<default>\S+))?"
)


@dataclasses.dataclass(frozen=True)
class Field:
    name: str
    type: str
    """A scalar type or the name of a struct. For an array, that of its elements."""
    is_array: bool
    versions: range
    nullable: range
    tag: int | None
    is_classic: bool
    """Whether it keeps its old encoding in flexible versions."""
    default: str | None
    members: list["Field"]
    """Empty for a scalar type."""


@dataclasses.dataclass(frozen=True)
class Message:
    api_key: int | None
    flexible: range
    fields: list[Field]


def parse_versions(text: str | None, *, absent: range) -> range:
    """Parses `3`, `3-5` or `3+`. An empty text means all versions."""
    if text is None:
        return absent
    if not text or text.endswith("+"):
        return range(int(text[:-1] or 0), ALL_VERSIONS.stop)
    first, _, last = text.partition("-")
    return range(int(first), int(last or first) + 1)


def parse_field(found: re.Match[str], structs: dict[str, list[Field]]) -> Field:
    """All uses of a struct share one list of members, which the lines below its first use fill."""
    return Field(
        name=found["name"],
        type=found["type"],
        is_array=bool(found["array"]),
        versions=parse_versions(found["versions"], absent=ALL_VERSIONS),
        nullable=parse_versions(found["nullable"], absent=NO_VERSIONS),
        tag=int(found["tag"]) if found["tag"] else None,
        is_classic=bool(found["classic"]),
        default=found["default"],
        members=structs.setdefault(found["type"], []),
    )


def parse_file(path: pathlib.Path) -> dict[str, Message]:
    parsed: dict[str, Message] = {}
    api, api_key = "", None
    structs: dict[str, list[Field]] = {}
    # The list that a line of each depth adds to.
    open_lists: list[list[Field]] = []
    for line in path.read_text().splitlines():
        line = line.partition("#")[0].rstrip()
        if found := re.fullmatch(r"api (\w+) (\d+)", line):
            api, api_key = found[1], int(found[2])
        elif found := MESSAGE.fullmatch(line):
            message = Message(api_key, parse_versions(found["flexible"], absent=NO_VERSIONS), [])
            parsed[found["name"] or api + found["kind"].capitalize()] = message
            structs, open_lists = {}, [message.fields]
        elif found := FIELD.fullmatch(line):
            field, depth = parse_field(found, structs), len(found["indent"]) // 2
            open_lists[depth - 1].append(field)
            open_lists[depth:] = [field.members]
        elif line:
            raise ValueError(f"{path.name}: cannot parse {line!r}")
    return parsed


@functools.cache
def messages() -> dict[str, Message]:
    """By name, such as `FetchRequest`."""
    return {name: message for path in SCHEMAS.glob("*.schema") for name, message in parse_file(path).items()}

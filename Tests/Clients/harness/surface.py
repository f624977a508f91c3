"""What users write against a version: its commands and flags, settings, metrics, HTTP routes and requests, each a line of text.

usage: python -m harness.surface released/RELEASE/surface.txt      records it; run it by hand for a new release, with its program in MARTLET_BIN
"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from harness.admin import ask
from harness.node import Node, binary
from harness.records import Record
from harness.waiting import DEADLINE
from harness.wire import Wire


def told(*words: str) -> object:
    """What the program prints as JSON."""
    return json.loads(subprocess.run([binary(), *words], check=True, capture_output=True, timeout=DEADLINE).stdout)


def commands(command: dict, parents: str = "") -> Iterator[str]:
    name = f"{parents} {command['commandName']}".strip()
    yield f"command {name}"
    for argument in command.get("arguments", []):
        for form in argument.get("names", []):
            yield f"flag {name} {'--' if form['kind'] == 'long' else '-'}{form['name']}"
    for inner in command.get("subcommands", []):
        yield from commands(inner, name)


def settings() -> Iterator[str]:
    """Under all names: in files, in the environment, as flags."""
    for section in told("settings", "--output", "json"):
        for setting in section["settings"]:
            names = [setting["name"], *setting["alsoCalled"], setting.get("environment"), setting.get("flag")]
            yield from (f"setting {name}" for name in names if name)


def metrics(page: str) -> Iterator[str]:
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)$", page, re.MULTILINE):
        yield f"metric {name} {kind}"
    for name, labels in re.findall(r"^(\w+)\{(.*)\} ", page, re.MULTILINE):
        yield from (f"label {name} {label}" for label in re.findall(r'(\w+)="', labels))


def surface(node: Node) -> set[str]:
    """Of the program under test, which runs as this node and has served somebody."""
    # Imported late: the adapters need libraries that whoever only reads a page does not.
    from adapters.confluent import Confluent

    Confluent(node.address).create_topic("surface", 1)
    Confluent(node.address).produce("surface", 0, [Record(b"x")])
    with Wire(node.host, node.port) as wire:
        served = wire.api_versions()
    found = {f"request {key} v{version}" for key, (low, high) in served.items() for version in range(low, high + 1)}
    found |= {f"route {route}" for route in re.findall(r"(?<!\S)/[a-z][\w/?=-]*", ask(node, "/")[1])}
    return found | {*commands(told("--experimental-dump-help")["command"]), *settings(), *metrics(ask(node, "/metrics")[1])}


def main() -> None:
    with tempfile.TemporaryDirectory() as directory:
        node = Node(pathlib.Path(directory))
        node.start()
        try:
            lines = sorted(surface(node))
        finally:
            node.stop()
    pathlib.Path(sys.argv[1]).write_text("".join(f"{line}\n" for line in lines))


if __name__ == "__main__":
    main()

"""Reads the program's help as data. The man page (manual.py) and the command reference (command_reference.py) are generated from it."""

import dataclasses
import json
import subprocess
from collections.abc import Iterator
from typing import Any


@dataclasses.dataclass(frozen=True)
class Argument:
    """An option, a flag or a positional argument."""

    spelling: str
    """For example `--config <key=value> ...`."""
    description: str
    default: str
    is_positional: bool
    is_optional: bool


@dataclasses.dataclass(frozen=True)
class Command:
    name: str
    """The full name, for example `martlet topics create`."""
    abstract: str
    paragraphs: list[str]
    arguments: list[Argument]
    subcommands: list["Command"]

    def descendants(self) -> Iterator["Command"]:
        """All commands below this one, in the order of the help."""
        for command in self.subcommands:
            yield command
            yield from command.descendants()


def is_preformatted(paragraph: str) -> bool:
    """Examples and tables contain runs of spaces, and must keep their line breaks."""
    return "  " in paragraph


def parse_argument(argument: dict[str, Any]) -> Argument:
    short_first = sorted(argument.get("names", []), key=lambda name: name["kind"] == "long")
    names = ", ".join(("--" if name["kind"] == "long" else "-") + name["name"] for name in short_first)
    value = "" if argument["kind"] == "flag" else f"<{argument['valueName']}>"
    spelling = " ".join(filter(None, [names, value, "..." if argument["isRepeating"] else ""]))
    return Argument(spelling, argument.get("abstract", ""), argument.get("defaultValue", ""), argument["kind"] == "positional", argument["isOptional"])


def is_built_in(argument: dict[str, Any]) -> bool:
    return argument["kind"] == "flag" and argument["valueName"] in ("help", "version")


def parse_command(command: dict[str, Any]) -> Command:
    return Command(
        name=" ".join([*command.get("superCommands", []), command["commandName"]]),
        abstract=command["abstract"],
        paragraphs=list(filter(None, command.get("discussion", "").split("\n\n"))),
        arguments=[parse_argument(argument) for argument in command.get("arguments", []) if argument["shouldDisplay"] and not is_built_in(argument)],
        subcommands=[parse_command(child) for child in command.get("subcommands", []) if child["shouldDisplay"] and child["commandName"] != "help"],
    )


def read(program: str) -> Command:
    """The root command. Unlike the output of --help, the JSON dump is not wrapped to the terminal's width."""
    return parse_command(json.loads(subprocess.check_output([program, "--experimental-dump-help"]))["command"])

#!/usr/bin/env python3
"""Prints the command reference, generated from the program's help.

  packaging/command_reference.py .build/bin/martlet >docs/reference/commands.md
"""

import collections
import re
import sys
import textwrap
from collections.abc import Iterator

import command_help
from command_help import Argument, Command

INTRODUCTION = """\
# Command reference

<!-- Generated from the program's help. Do not edit. To update: packaging/command_reference.py .build/bin/martlet >docs/reference/commands.md -->

`martlet COMMAND --help` prints the same text for one command, and `martlet --version` prints the version. An argument followed by `...` can be
repeated. The settings of a node are in [configuration.md](configuration.md)."""


def inline(text: str) -> str:
    """Help text as one line of Markdown. Code spans are kept, and markup outside them is escaped."""
    parts = re.split(r"(`[^`]+`)", text.replace("\n", " "))
    return "".join(part if index % 2 else re.sub(r"([\\`*<\[$~]|(?<!\w)_|_(?!\w))", r"\\\1", part) for index, part in enumerate(parts))


def table(header: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |" for row in [header, *rows]]
    return "\n".join([lines[0], "|---" * len(header) + "|", *lines[1:]])


def link(command: Command, label: str) -> str:
    return f"[`{label}`](#{command.name.replace(' ', '-')})"


def command_table(commands: list[Command]) -> str:
    return table(["Command", "Description"], [[link(command, command.name), inline(command.abstract)] for command in commands])


def argument_table(arguments: list[Argument]) -> str:
    def description(argument: Argument) -> str:
        # The help has one description for --spread and --no-spread.
        positive = argument.spelling.replace("--no-", "--", 1)
        if positive != argument.spelling and any(other.spelling == positive for other in arguments):
            return f"The opposite of `{positive}`."
        if argument.default:
            return f"{inline(argument.description)} Default: `{argument.default}`."
        return inline(argument.description) + ("" if argument.is_optional else " Required.")

    return table(["Argument", "Description"], [[f"`{argument.spelling}`", description(argument).strip()] for argument in arguments])


def discussion(command: Command) -> Iterator[str]:
    for paragraph in command.paragraphs:
        title, _, rest = paragraph.partition("\n")
        if title == "EXAMPLES":
            yield f"```sh\n{textwrap.dedent(rest).rstrip()}\n```"
        elif command_help.is_preformatted(paragraph):
            yield f"```text\n{paragraph.rstrip()}\n```"
        else:
            yield inline(paragraph)


def connection_options(root: Command) -> list[Argument]:
    """The options that most commands share. The page lists them once."""
    commands = [command for command in root.descendants() if not command.subcommands]
    counts = collections.Counter(argument for command in commands for argument in command.arguments)
    connecting = [command for command in commands if any("--bootstrap," in argument.spelling for argument in command.arguments)]
    return [argument for argument, count in counts.items() if count >= 0.9 * len(connecting)]


def long_name(option: Argument) -> str:
    return re.findall(r"--[\w-]+", option.spelling)[0]


def common_options(root: Command, shared: list[Argument]) -> list[Argument]:
    """The other options that several commands have with the same description. A name with several meanings is listed with its most frequent one."""
    counts = collections.Counter(argument for command in root.descendants() for argument in command.arguments)
    by_name: dict[str, Argument] = {}
    for argument, count in counts.most_common():
        if count >= 5 and not argument.is_positional and argument not in shared:
            by_name.setdefault(long_name(argument), argument)
    return [by_name[name] for name in sorted(by_name)]


def section(command: Command, shared: list[Argument], common: list[Argument]) -> Iterator[str]:
    yield f"{'#' * len(command.name.split())} {command.name}"
    yield inline(command.abstract)
    if not command.subcommands:
        positional = [f"[{argument.spelling}]" if argument.is_optional else argument.spelling for argument in command.arguments if argument.is_positional]
        options = ["[<options>]"] if len(positional) < len(command.arguments) else []
        yield f"Usage: `{' '.join([command.name, *options, *positional])}`"
    yield from discussion(command)
    if command.subcommands:
        yield "Subcommands: " + ", ".join(link(child, child.name.split()[-1]) for child in command.subcommands) + "."
    connects = all(argument in command.arguments for argument in shared)
    if own := [argument for argument in command.arguments if argument not in common and not (connects and argument in shared)]:
        yield argument_table(own)
    accepted = [f"[`{long_name(option)}`](#common-options)" for option in common if option in command.arguments]
    if connects:
        accepted.append("the [connection options](#connection-options)")
    if accepted:
        yield f"Accepts {', '.join(accepted)}."


def blocks(root: Command) -> Iterator[str]:
    shared = connection_options(root)
    yield from (INTRODUCTION, command_table(root.subcommands))
    yield from ("## Connection options", "The commands that connect to a cluster accept these options.", argument_table(shared))
    common = common_options(root, shared)
    yield from ("## Common options", "A command's section names those that it accepts.", argument_table(common))
    for command in root.descendants():
        yield from section(command, shared, common)


if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    sys.stdout.buffer.write(("\n\n".join(blocks(command_help.read(sys.argv[1]))) + "\n").encode())

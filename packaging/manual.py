"""Prints the man page, made from the program's own help: manual.py PROGRAM DATE.

ArgumentParser has a plugin for this, which would build the program a second time.
"""

import json
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

FILES = {
    "/etc/martlet/martlet.yaml": "The settings of the systemd service. `martlet settings` explains all that there are.",
    "/etc/default/martlet": "Environment variables of the service, if it exists.",
    "/var/lib/martlet": "The data of the service.",
}


def escaped(text: str) -> str:
    """The text, such that roff takes nothing in it for a command and options can be copied from the page."""
    return "\\&" + text.translate(str.maketrans({"\\": "\\e", "-": "\\-", "'": "\\(aq", "`": "\\(ga", "\n": " "}))


def discussion(command: dict[str, Any]) -> Iterator[str]:
    """Prose is filled; examples and tables, known by their runs of spaces, keep their lines."""
    for paragraph in filter(None, command.get("discussion", "").split("\n\n")):
        yield ".PP"
        yield from [".nf", *map(escaped, paragraph.splitlines()), ".fi"] if "  " in paragraph else [escaped(paragraph)]


def spelling(argument: dict[str, Any]) -> str:
    names = ", ".join(("--" if name["kind"] == "long" else "-") + name["name"] for name in argument.get("names", []))
    value = "" if argument["kind"] == "flag" else f"<{argument['valueName']}>"
    return f"{names} {value}{' ...' if argument['isRepeating'] else ''}".strip()


def subcommands(parent: dict[str, Any], path: str) -> Iterator[str]:
    for command in parent.get("subcommands", []):
        if not command["shouldDisplay"] or command["commandName"] == "help":
            continue
        name = f"{path} {command['commandName']}"
        yield from (f".SS {escaped(name)}", escaped(command["abstract"]), *discussion(command))
        for argument in command.get("arguments", []):
            if argument["shouldDisplay"] and argument["valueName"] not in ("help", "version"):
                default = f" Default: {argument['defaultValue']}." if argument.get("defaultValue") else ""
                yield from (".TP", f"\\fB{escaped(spelling(argument))}\\fR", escaped(argument.get("abstract", "") + default))
        yield from subcommands(command, name)


def page(program: str, date: str) -> Iterator[str]:
    version = subprocess.check_output([program, "--version"], text=True).strip()
    root = json.loads(subprocess.check_output([program, "--experimental-dump-help"]))["command"]
    yield from (f'.TH MARTLET 1 {date} "{version}"', ".nh", ".ad l")
    yield from (".SH NAME", f"martlet \\- {root['abstract']}")
    yield from (".SH SYNOPSIS", ".B martlet", escaped("[--version] [--help] <command> [<options>]"))
    yield from (".SH DESCRIPTION", *discussion(root))
    yield from (".SH COMMANDS", *subcommands(root, "martlet"))
    yield ".SH FILES"
    for file, meaning in FILES.items():
        yield from (".TP", f".I {file}", escaped(meaning))


if __name__ == "__main__":
    print("\n".join(page(*sys.argv[1:])))

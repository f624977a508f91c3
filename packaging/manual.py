"""Prints the man page, generated from the program's help: manual.py PROGRAM DATE.

ArgumentParser has a plugin for this, but the plugin would build the program a second time.
"""

import subprocess
import sys
from collections.abc import Iterator

import command_help

FILES = {
    "/etc/martlet/martlet.yaml": "The configuration of the systemd service. `martlet settings` describes every setting.",
    "/etc/default/martlet": "Environment variables for the service. This file is optional.",
    "/var/lib/martlet": "The data directory of the service.",
}


def escaped(text: str) -> str:
    """Escapes text so that roff reads no command in it, and so that options can be copied from the page."""
    return "\\&" + text.translate(str.maketrans({"\\": "\\e", "-": "\\-", "'": "\\(aq", "`": "\\(ga", "\n": " "}))


def discussion(command: command_help.Command) -> Iterator[str]:
    for paragraph in command.paragraphs:
        yield ".PP"
        yield from [".nf", *map(escaped, paragraph.splitlines()), ".fi"] if command_help.is_preformatted(paragraph) else [escaped(paragraph)]


def subcommands(root: command_help.Command) -> Iterator[str]:
    for command in root.descendants():
        yield from (f".SS {escaped(command.name)}", escaped(command.abstract), *discussion(command))
        for argument in command.arguments:
            default = f" Default: {argument.default}." if argument.default else ""
            yield from (".TP", f"\\fB{escaped(argument.spelling)}\\fR", escaped(argument.description + default))


def page(program: str, date: str) -> Iterator[str]:
    version = subprocess.check_output([program, "--version"], text=True).strip()
    root = command_help.read(program)
    yield from (f'.TH MARTLET 1 {date} "{version}"', ".nh", ".ad l")
    yield from (".SH NAME", f"martlet \\- {root.abstract}")
    yield from (".SH SYNOPSIS", ".B martlet", escaped("[--version] [--help] <command> [<options>]"))
    yield from (".SH DESCRIPTION", *discussion(root))
    yield from (".SH COMMANDS", *subcommands(root))
    yield ".SH FILES"
    for file, meaning in FILES.items():
        yield from (".TP", f".I {file}", escaped(meaning))


if __name__ == "__main__":
    print("\n".join(page(*sys.argv[1:])))

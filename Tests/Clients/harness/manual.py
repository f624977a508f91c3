"""Extracts the shell blocks of a page of the manual and runs them as a reader would: in order, in one shell.

A comment on the line before a block exempts it, or one of its commands, and gives the reason:

    <!-- not run: needs three machines -->
    <!-- run without `scripts/test`: it would run this test again -->
"""

import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import textwrap

from harness.node import ROOT, binary

FENCED = re.compile(r"^(?P<indent> *)```(?P<language>\w*)\n(?P<text>.*?)^(?P=indent)```$", re.MULTILINE | re.DOTALL)
NOT_RUN = re.compile(r"<!-- not run: \S.* -->")
RUN_WITHOUT = re.compile(r"<!-- run without `(?P<command>[^`]+)`: \S.* -->")
SHELL_LANGUAGES = ("sh", "bash", "shell", "console")
# zsh parses pasted lines differently from a script, but only if it is interactive and reads them from its standard input.
SHELLS = {"bash": ["bash"], "zsh": ["env", "PS1=", "PS2=", "zsh", "--no-rcs", "--no-bg-nice", "--prompt-subst", "-i"]}

# scripts/build and scripts/test are absent, so a block that calls them fails.
CHECKOUT = ("cluster", "docker", "scripts/lib", "scripts/certs", "scripts/quickstart")


@dataclasses.dataclass(frozen=True)
class Block:
    line: int
    """The line number of the opening fence."""
    commands: str


def runnable_blocks(markdown: str) -> list[Block]:
    """The shell blocks that are not exempt. Raises ValueError for a block that could escape the check unnoticed."""
    blocks = []
    for fenced in FENCED.finditer(markdown):
        preceding = markdown[: fenced.start()].splitlines()
        line, comment = len(preceding) + 1, "".join(preceding[-1:]).strip()
        if not fenced["language"]:
            raise ValueError(f"line {line}: the block names no language")
        if fenced["language"] not in SHELL_LANGUAGES or NOT_RUN.fullmatch(comment):
            continue
        commands = textwrap.dedent(fenced["text"])
        if partial := RUN_WITHOUT.fullmatch(comment):
            commands, removed = re.subn(rf"^{re.escape(partial['command'])}(?: .*)?\n", "", commands, flags=re.MULTILINE)
            if not removed:
                raise ValueError(f"line {line}: the block has no command {partial['command']}")
        elif comment.startswith("<!--"):
            raise ValueError(f"line {line}: expected `not run: REASON` or `run without `COMMAND`: REASON`, found {comment}")
        blocks.append(Block(line, commands))
    return blocks


def commented_lines(commands: str) -> list[str]:
    """An interactive zsh has no comments by default: it runs them, or passes them as arguments."""
    return [line for line in commands.splitlines() if re.search(r"(^|\s)#", re.sub(r"'[^']*'|\"[^\"]*\"", "''", line))]


@dataclasses.dataclass(frozen=True)
class Transcript:
    status: int
    stdout: str
    trace: str
    """Standard error, with each command before its messages."""


def copy_checkout(checkout: pathlib.Path) -> None:
    """Copies the scripts that the manual uses, without this checkout's own Compose settings."""
    for name in CHECKOUT:
        (checkout / name).parent.mkdir(parents=True, exist_ok=True)
        if (ROOT / name).is_dir():
            shutil.copytree(ROOT / name, checkout / name, ignore=shutil.ignore_patterns(".env"))
        else:
            shutil.copy(ROOT / name, checkout / name)


def run_blocks(blocks: list[Block], directory: pathlib.Path, shell: str = "bash", timeout: int = 500) -> Transcript:
    """Runs the blocks in a minimal checkout under `directory` and stops at the first command that fails.

    The shell has a network namespace of its own, so default ports are free and no other host is reachable. It is also the first process of a PID
    namespace, so the nodes that it starts end with it.
    """
    checkout, programs = directory / "checkout", directory / "bin"
    copy_checkout(checkout)
    programs.mkdir()
    (programs / "martlet").symlink_to(pathlib.Path(binary()).resolve())

    steps = "".join(f"PS4='+ block at line {block.line}, ${{SECONDS}} s: '\n{block.commands}" for block in blocks)
    # The braces keep the commands from reading the rest of the script as their input.
    script = f"{{\nset -euxo pipefail\nip link set lo up\n{steps}exit\n}} </dev/null\n"

    namespaces = ["unshare", *(["--map-root-user"] if os.getuid() else []), "--net", "--pid", "--mount-proc", "--kill-child"]
    command = ["timeout", "--signal=KILL", str(timeout), *namespaces, "setsid", *SHELLS[shell]]
    environment = {"PATH": f"{programs}:{os.environ['PATH']}:/usr/sbin", "HOME": str(directory), "LANG": "C.UTF-8"}
    # The namespace does not hide the socket of this machine's Docker engine.
    environment["DOCKER_HOST"] = f"unix://{directory}/no-engine"
    done = subprocess.run(command, cwd=checkout, env=environment, input=script, capture_output=True, text=True)
    return Transcript(done.returncode, done.stdout, done.stderr)

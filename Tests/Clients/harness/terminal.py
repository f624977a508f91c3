"""An interactive shell on a pseudo-terminal, in which a test types as a person does."""

import os
import pty
import re
import select
import subprocess
import time
from pathlib import Path

from harness.waiting import DEADLINE

PROMPT = r"\[status (\d+)\] $"
SHELLS = {
    "bash": ["PS1=[status $?] ", "bash", "--norc", "--noediting"],
    "zsh": ["PS1=[status %?] ", "zsh", "--no-rcs", "--no-zle", "--no-prompt-sp", "--no-bg-nice"],
}


class Terminal:
    def __init__(self, directory: Path, environment: dict[str, str], shell: str = "bash") -> None:
        self.keyboard, device = pty.openpty()
        self.unread = ""
        variables = {**environment, "TERM": "dumb", "HISTFILE": "/dev/null"}
        # A test run that was started in the background ignores SIGINT, and the shell would pass that on.
        command = ["env", "--default-signal", "setsid", "--ctty", "env", *SHELLS[shell], "-o", "pipefail", "-i"]
        self.shell = subprocess.Popen(command, cwd=directory, env=variables, stdin=device, stdout=device, stderr=device)
        os.close(device)
        self.expect(PROMPT)

    def close(self) -> None:
        """Closes the window: the shell and its jobs get SIGHUP."""
        os.close(self.keyboard)
        self.shell.wait(DEADLINE)

    def type(self, keys: str) -> None:
        os.write(self.keyboard, keys.encode())

    def expect(self, pattern: str, timeout: float = 2 * DEADLINE) -> str:
        """Reads the screen up to the end of the pattern. Fails early if the command ends without it."""
        end = time.monotonic() + timeout
        while not (found := re.search(pattern, self.unread)):
            assert not re.search(PROMPT, self.unread), f"the command ended without {pattern}:\n{self.unread}"
            assert select.select([self.keyboard], [], [], max(0, end - time.monotonic()))[0], f"no {pattern} within {timeout} s:\n{self.unread}"
            self.unread += os.read(self.keyboard, 65536).decode(errors="replace").replace("\r", "")
        shown, self.unread = self.unread[: found.end()], self.unread[found.end() :]
        print(shown, end="")
        return shown

    def finish(self, status: int | None = 0) -> str:
        """Waits for the prompt, and returns what was shown until then. With `status=None`, any exit status will do."""
        shown = self.expect(PROMPT)
        assert status in (None, int(re.findall(PROMPT, shown)[-1])), shown
        return re.sub(PROMPT, "", shown)

    def start(self, command: str) -> None:
        """Types a command, and skips its echo."""
        self.type(f"{command}\n")
        self.expect("\n")

    def run(self, commands: str, status: int | None = 0) -> str:
        """Types each command when the one before has ended. Returns their output."""
        shown = ""
        for command in commands.replace("\\\n", "").splitlines():
            self.start(command)
            shown += self.finish(status)
        return shown

    def interrupt(self) -> None:
        """Presses Ctrl-C, and waits for the prompt."""
        self.type("\x03")
        self.finish(status=None)

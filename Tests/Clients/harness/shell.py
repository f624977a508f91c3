"""A user's shell: a home directory of its own, and no variable that chooses a cluster."""

import os
import pathlib
import subprocess

from harness.node import binary
from harness.waiting import DEADLINE


class Shell:
    def __init__(self, home: pathlib.Path):
        self.home = home

    def run(self, *words: object, status: int = 0, typed: str = "", **variables: str) -> subprocess.CompletedProcess[str]:
        """Runs the program in the home directory, and checks its exit status."""
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("MARTLET_", "XDG_"))}
        command = [os.path.abspath(binary()), *map(str, words)]
        environment = {**inherited, "HOME": str(self.home), **variables}
        done = subprocess.run(command, input=typed, capture_output=True, text=True, timeout=2 * DEADLINE, cwd=self.home, env=environment)
        assert done.returncode == status, f"{words}: status {done.returncode}\n{done.stdout}\n{done.stderr}"
        return done

    def error(self, *words: object, status: int = 1, **variables: str) -> str:
        """The message of a command that fails without retrying."""
        message = self.run(*words, status=status, typed="", **variables).stderr
        assert "trying again" not in message
        return message

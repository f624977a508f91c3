"""Runs tests in a network namespace that has only loopback."""

import os
import subprocess
import sys

ISOLATED = "MARTLET_ISOLATED"
"""This variable is set in such a run. The run that started it has checked for the programs that it needs."""


def run_isolated(file: str, functions: str) -> None:
    """Runs the functions of a test file whose names match a pattern."""
    isolated = ["unshare", "--net", *(["--map-root-user"] if os.getuid() else []), "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    command = [*isolated, sys.executable, "-m", "pytest", "-q", "-o", f"python_functions={functions}", file]
    assert subprocess.run(command, env={**os.environ, ISOLATED: "1"}).returncode == 0

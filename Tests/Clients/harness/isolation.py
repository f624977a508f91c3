"""Runs tests in a network namespace that has only loopback."""

import os
import subprocess
import sys


def run_isolated(file: str, functions: str) -> None:
    """Runs the functions of a test file whose names match a pattern."""
    isolated = ["unshare", "--net", *(["--map-root-user"] if os.getuid() else []), "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
    command = [*isolated, sys.executable, "-m", "pytest", "-q", "-o", f"python_functions={functions}", file]
    assert subprocess.run(command).returncode == 0

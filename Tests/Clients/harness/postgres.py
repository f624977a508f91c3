"""A PostgreSQL server of a test's own."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import time

from harness.node import free_ports
from harness.waiting import DEADLINE


class Database:
    """One server on loopback, which tells Debezium of every change."""

    def __init__(self) -> None:
        # Debian's, of the newest release that is installed.
        self.programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), key=lambda path: int(path.parent.name))
        # The path of its socket must be short.
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="pg-"))
        (self.port,) = free_ports(1)
        # It refuses to run as root; in a user namespace it has another number.
        self.wrapper = ["unshare", "--user", "--map-user=1000", "--map-group=1000"] if os.getuid() == 0 else []
        data = self.directory / "data"
        subprocess.run([*self.wrapper, self.programs / "initdb", "-D", data, "-A", "trust", "-U", "postgres"], check=True, capture_output=True)
        options = ["-p", str(self.port), "-k", self.directory, "-c", "listen_addresses=127.0.0.1", "-c", "wal_level=logical", "-c", "fsync=off"]
        with (self.directory / "log").open("wb") as log:
            self.process = subprocess.Popen([*self.wrapper, self.programs / "postgres", "-D", data, *options], stdout=log, stderr=log)
        end = time.monotonic() + DEADLINE
        while subprocess.run([self.programs / "pg_isready", "-q", "-h", "127.0.0.1", "-p", str(self.port)]).returncode:
            assert time.monotonic() < end, (self.directory / "log").read_text()
            time.sleep(0.1)

    def sql(self, text: str) -> list[list[str]]:
        """Does it; what it finds, as text."""
        command = [self.programs / "psql", "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres", "-v", "ON_ERROR_STOP=1", "-qAtc", text]
        done = subprocess.run(command, check=True, capture_output=True, text=True)
        return [line.split("|") for line in done.stdout.splitlines()]

    def end(self) -> None:
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.directory)

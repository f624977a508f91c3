"""A real Martlet node as a child process."""

import os
import pathlib
import signal
import socket
import subprocess
import time

import pytest

from harness.certificates import Certificates
from harness.ports import free_port
from harness.waiting import DEADLINE
from harness.wire import Wire

ROOT = pathlib.Path(__file__).resolve().parents[3]


NODES: pytest.StashKey[list["Node"]] = pytest.StashKey()
"""Where a test keeps its nodes, so that a failure shows their logs."""


def binary() -> str:
    """The program under test: MARTLET_BIN, else the one that scripts/build has made, which is the one that ships."""
    named = os.environ.get("MARTLET_BIN")
    if named:
        if not os.access(named, os.X_OK):
            raise RuntimeError(f"MARTLET_BIN={named} is not a program")
        return named
    built = ROOT / ".build/bin/martlet"
    if not os.access(built, os.X_OK):
        raise RuntimeError("no martlet program: run scripts/build programs, or name one in MARTLET_BIN")
    compiled = ROOT / ".build/release/martlet"
    if compiled.exists() and compiled.stat().st_mtime > built.with_suffix(".inputs").stat().st_mtime:
        raise RuntimeError(f"{built} is older than the last compilation: run scripts/build programs")
    return str(built)


def example() -> str:
    """The program in Examples/Lines, which uses the Swift library: MARTLET_EXAMPLE, else the one that scripts/build has made."""
    return os.environ.get("MARTLET_EXAMPLE", str(ROOT / ".build/release/lines-example"))


def free_ports(count: int) -> list[int]:
    return [free_port() for _ in range(count)]


class NodeDied(RuntimeError):
    """The node's process ended by itself."""


class Node:
    """One node with its own directory and ports, which stay the same over restarts.

    With certificates it also speaks TLS: on `tls_port` a client may show a certificate, on `mutual_port` it must. With `sasl.enabled.mechanisms` among its
    settings clients log in on `login_port`.
    """

    replicas = 1
    """Of the topics that tests make."""

    host = "127.0.0.1"
    """Where clients find it."""

    def __init__(self, directory: pathlib.Path, config: dict[str, object] | None = None, certificates: Certificates | None = None):
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.port, self.admin_port, self.tls_port, self.mutual_port, self.login_port = free_ports(5)
        self.certificates = certificates
        self.asks_for_logins = "sasl.enabled.mechanisms" in (config or {})
        if self.asks_for_logins:
            config = {"listener.security.protocol.map": f"LOGIN:{'SASL_SSL' if certificates else 'SASL_PLAINTEXT'},MUTUAL:SSL", **(config or {})}
        if certificates:
            config = {
                "tls.certificate": certificates.certificate("node-1"),
                "tls.key": certificates.key("node-1"),
                "tls.ca": certificates.ca,
                "ssl.client.auth": "requested",
                "listener.security.protocol.map": "MUTUAL:SSL",
                "listener.name.mutual.ssl.client.auth": "required",
                **(config or {}),
            }
        self.log = self.directory / "node.log"
        self.process: subprocess.Popen | None = None
        self.arguments: list[str] = []
        """Further ones of `martlet serve`."""
        self.environment: dict[str, str] = {}
        """Variables beside those of the tests."""
        self.admin_host = "127.0.0.1"
        """Where the admin HTTP listens."""
        self.wrapper: list[str] = []
        """What comes before the command."""
        self.program: str | None = None
        """Another than the one under test."""
        self.needs_init = False
        """Whether `join-only` keeps its default. Otherwise empty nodes bootstrap a cluster by themselves."""
        self.trusts_its_machine = True
        """Whether a node with authentication or ACLs, and without a certificate, consents to plaintext between the nodes."""
        self.config: pathlib.Path | None = None
        if config:
            self.config = self.directory / "martlet.yaml"
            self.config.write_text("".join(f"{k}: {str(v).lower() if isinstance(v, bool) else v}\n" for k, v in config.items()))

    @property
    def address(self) -> str:
        """HOST:PORT that clients bootstrap from."""
        return f"{self.host}:{self.port}"

    @property
    def listen(self) -> str:
        """What the node is told of its listeners."""
        logins = f",LOGIN://127.0.0.1:{self.login_port}" if self.asks_for_logins else ""
        if not self.certificates:
            return f"PLAINTEXT://{self.address}{logins}" if logins else self.address
        return f"PLAINTEXT://{self.address},SSL://{self.host}:{self.tls_port},MUTUAL://{self.host}:{self.mutual_port}{logins}"

    def start(self, timeout: float = DEADLINE) -> float:
        """Starts the process and waits until it answers Metadata with itself as a broker. Returns the seconds taken."""
        self.launch()
        return self.wait_ready(timeout)

    def launch(self) -> None:
        """Starts the process."""
        assert self.process is None, "already started"
        program = self.program or binary()
        command = [*self.wrapper, program, "serve", "--listen", self.listen, "--data-dir", str(self.directory / "data")]
        command += ["--admin-listen", f"{self.admin_host}:{self.admin_port}"]  # its default port is one for the whole machine
        if self.config:
            command += ["--config", str(self.config)]
        command += self.arguments
        if (cores := os.environ.get("CLIENT_TEST_CORES")) and not self.has_own_cores():
            command += ["--cores", cores]
        with open(self.log, "ab") as log:
            log.write(f"--- {' '.join(command)}\n".encode())
            log.flush()
            environment = {**os.environ, **self.environment}
            if self.has_peers() and not self.needs_init:
                environment.setdefault("MARTLET_JOIN_ONLY", "false")
            if self.has_peers() and self.trusts_its_machine and self.is_protected_without_tls():
                environment.setdefault("MARTLET_PEER_SECURITY", "plaintext")
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)

    def mentions(self, *names: str) -> bool:
        """Whether its arguments or its configuration file have any of these words."""
        settings = " ".join([self.listen, *self.arguments, self.config.read_text() if self.config else ""])
        return any(name in settings for name in names)

    def has_peers(self) -> bool:
        """Whether other nodes can reach it."""
        return self.mentions("peers", "peer-listen", "controller.quorum.voters")

    def is_protected_without_tls(self) -> bool:
        return self.mentions("SASL_", "authorizer.class.name") and not self.mentions("certificate", "keystore")

    @property
    def generated_token_file(self) -> pathlib.Path:
        """It exists on a node with authentication or ACLs that has no `admin.token`."""
        return self.directory / "data/admin.token"

    def init(self, *options: str) -> subprocess.CompletedProcess[str]:
        """Runs `martlet cluster init` on its data directory."""
        command = [binary(), "cluster", "init", "--data-dir", str(self.directory / "data"), *options]
        return subprocess.run(command, capture_output=True, text=True, timeout=2 * DEADLINE)

    def has_own_cores(self) -> bool:
        """Whether the test has chosen the number of cores."""
        lines = self.config.read_text().splitlines() if self.config else []
        return "--cores" in self.arguments or any(line.startswith("cores:") for line in lines)

    def wait_ready(self, timeout: float = DEADLINE) -> float:
        """Waits until the process answers Metadata. Returns the seconds taken."""
        began = time.monotonic()
        while True:
            self.check_alive()
            if self.answers(5):
                return time.monotonic() - began
            if time.monotonic() - began > timeout:
                self.kill()
                raise RuntimeError(f"the node did not answer within {timeout} s\n{self.log_tail()}")
            time.sleep(0.02)

    def answers(self, timeout: float) -> bool:
        """Whether Metadata is answered now, with at least one broker."""
        try:
            if self.certificates:  # the last listener that opens
                socket.create_connection((self.host, self.mutual_port), timeout).close()
            with Wire(self.host, self.port, timeout) as wire:
                return bool(wire.metadata([])["brokers"])
        except (OSError, EOFError):
            return False

    @property
    def pid(self) -> int:
        """The process id while it runs."""
        assert self.process is not None, "not started"
        return self.process.pid

    @property
    def alive(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def check_alive(self) -> None:
        """Raises NodeDied, with the end of the log, if the process has ended."""
        if self.process is None or self.process.poll() is not None:
            status = None if self.process is None else self.process.returncode
            raise NodeDied(f"the node ended by itself with status {status}\n{self.log_tail()}")

    def kill(self) -> None:
        """SIGKILL, and waits until the process is gone."""
        self._end(signal.SIGKILL, DEADLINE)

    def martlet(self, *words: str, bootstrap: str = "", stdin: str = "", status: int | None = 0, **environment: str) -> str:
        """What a command says that is sent to this node, or to another door of it, and ends as it should (None: in any way)."""
        # A command that is meant to fail may do so only at its timeout.
        command = [binary(), *words, "--timeout", str(DEADLINE if status == 0 else 10), "--bootstrap", bootstrap or self.address]
        done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=2 * DEADLINE, env={**os.environ, **environment})
        assert status is None or done.returncode == status, f"{words}: status {done.returncode}\n{done.stdout}\n{done.stderr}"
        return done.stdout + done.stderr

    def stop(self, timeout: float = DEADLINE) -> int:
        """SIGTERM, and waits; a node that does not stop in time is killed. Returns the exit status."""
        return self._end(signal.SIGTERM, timeout)

    def _end(self, with_signal: signal.Signals, timeout: float) -> int:
        process, self.process = self.process, None
        if process is None:
            return 0
        if process.poll() is None:
            process.send_signal(with_signal)
            try:
                process.wait(timeout)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait(10)
        return process.returncode

    def resident_bytes(self) -> int:
        """Anonymous resident memory (RssAnon)."""
        for line in pathlib.Path(f"/proc/{self.pid}/status").read_text().splitlines():
            if line.startswith("RssAnon:"):
                return int(line.split()[1]) * 1024
        raise RuntimeError("no RssAnon in the process's status")

    def says(self, text: str, timeout: float = DEADLINE) -> bool:
        """Whether its log has that, or gets it soon: clients may hear of a thing before it is written down."""
        end = time.monotonic() + timeout
        while text not in self.log.read_text():
            if time.monotonic() > end:
                return False
            time.sleep(0.05)
        return True

    def log_tail(self, limit: int = 8000) -> str:
        """The end of what the node printed."""
        if not self.log.exists():
            return "(no log)"
        text = self.log.read_bytes()[-limit:].decode(errors="replace")
        return f"--- end of {self.log} ---\n{text}"

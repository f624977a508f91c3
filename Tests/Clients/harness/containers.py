"""A private Docker engine, and the project's images around the program under test. Nothing is pulled.

The engine has its own network, mount and process namespaces. Its bridges, firewall rules and published ports therefore cannot disturb other tests
or another engine, and all containers end with it.
"""

import contextlib
import ctypes
import json
import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

from harness.node import ROOT, binary
from harness.roots import copy_base_system, run
from harness.store import weed
from harness.waiting import DEADLINE, until

PROGRAMS = ROOT / ".build/docker/usr"
CLONE_NEWNET = 0x40000000


class NoEngine(RuntimeError):
    """This machine cannot run containers."""


def docker(*arguments: object, stdin: str = "", status: int = 0) -> str:
    return run("docker", *arguments, stdin=stdin, status=status).strip()


def succeeds(*arguments: str) -> bool:
    return subprocess.run(["docker", *arguments], stdin=subprocess.DEVNULL, capture_output=True, timeout=DEADLINE).returncode == 0


@contextlib.contextmanager
def private_network() -> Iterator[None]:
    """Moves this thread into a new network namespace. The threads and processes that it starts meanwhile are there too."""
    libc = ctypes.CDLL(None, use_errno=True)
    with open("/proc/thread-self/ns/net") as original:
        if libc.unshare(CLONE_NEWNET) != 0:
            raise NoEngine(f"no network namespace: {os.strerror(ctypes.get_errno())}")
        try:
            loopback = subprocess.run(["ip", "link", "set", "lo", "up"], capture_output=True, text=True)
            if loopback.returncode != 0:
                raise NoEngine(f"no loopback interface: {loopback.stderr}")
            yield
        finally:
            assert libc.setns(original.fileno(), CLONE_NEWNET) == 0


@contextlib.contextmanager
def engine() -> Iterator[Path]:
    """Yields a scratch directory, with `docker` and Docker's libraries pointed at the engine."""
    if not PROGRAMS.exists():
        raise NoEngine("scripts/prepare/docker has not unpacked it")
    # Not in TMPDIR: the paths of sockets must be short, and overlayfs does not work on every tmpfs.
    with private_network(), tempfile.TemporaryDirectory(prefix="martlet-docker-", dir="/var/tmp") as name:
        home = Path(name)
        (home / "cli-plugins").symlink_to(PROGRAMS / "libexec/docker/cli-plugins")
        variables = {key: value for key, value in os.environ.items() if not key.startswith(("DOCKER_", "BUILDX_", "COMPOSE_"))}
        variables.update(DOCKER_HOST=f"unix://{home}/socket", DOCKER_CONFIG=name, PATH=f"{PROGRAMS}/bin:{PROGRAMS}/sbin:{os.environ['PATH']}:/usr/sbin")
        with mock.patch.dict(os.environ, variables, clear=True), daemon(home):
            yield home


@contextlib.contextmanager
def daemon(home: Path) -> Iterator[None]:
    settings = {
        "data-root": f"{home}/data",
        "hosts": [os.environ["DOCKER_HOST"]],
        "group": "root",
        "cgroup-parent": f"/{home.name}",
        "exec-opts": ["native.cgroupdriver=cgroupfs"],
    }
    (home / "daemon.json").write_text(json.dumps(settings))
    isolated = ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--pid", "--kill-child", "--mount-proc"]
    script = 'mount -t tmpfs tmpfs /run && exec tini-static -- dockerd --config-file "$0"'
    with (home / "log").open("wb") as log:
        process = subprocess.Popen([*isolated, "sh", "-c", script, home / "daemon.json"], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        try:
            until("the engine starts", lambda: process.poll() is not None or succeeds("version"), pause=0.2)
            # This container has nothing of Martlet, so a fault in Martlet's image cannot pass for a missing engine.
            run("sh", "-c", "tar -C /bin -c busybox | docker import - probe")
            docker("run", "--rm", "--publish", "127.0.0.1::1", "probe", "/busybox", "true")
        except (AssertionError, OSError, subprocess.TimeoutExpired) as error:
            raise NoEngine(f"{error}\n{(home / 'log').read_text()[-2000:]}") from error
        yield
    finally:
        if process.poll() is None:
            # The namespace's first process ends last, and `unshare` waits for it. A failed engine may be ending already.
            for child in subprocess.run(["pgrep", "--parent", str(process.pid)], stdout=subprocess.PIPE).stdout.split():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(child), signal.SIGKILL)
        process.wait(DEADLINE)
        for top in [*Path("/sys/fs/cgroup").glob(f"*/{home.name}"), Path("/sys/fs/cgroup", home.name)]:
            for group, _, _ in os.walk(top, topdown=False):
                os.rmdir(group)


def build_image(scratch: Path, tag: str) -> None:
    """Builds docker/Dockerfile, with the program under test in place of the stage that compiles it."""
    run(ROOT / "packaging/image-root", binary(), scratch / "build/out")
    docker("build", "--build-context", f"build={scratch}/build", "--file", ROOT / "docker/Dockerfile", "--tag", tag, ROOT)
    shutil.rmtree(scratch / "build")


def import_debian(scratch: Path) -> None:
    """Stands in for Debian's base image. It has openssl already, so that apt needs no network."""
    copy_base_system(scratch / "debian", "openssl")
    (scratch / "debian/tmp").chmod(0o1777)
    # This machine may have redirected the link to a file of its own.
    run("ln", "-sfn", "/etc/ssl/openssl.cnf", scratch / "debian/usr/lib/ssl/openssl.cnf")
    run("sh", "-c", 'tar -C "$0" -c . | docker import - debian:bookworm-slim', scratch / "debian")
    shutil.rmtree(scratch / "debian")


def import_seaweedfs(scratch: Path, version: str) -> None:
    """Stands in for SeaweedFS's image, which has a newer release of the program, and BusyBox."""
    root = scratch / "seaweedfs"
    (root / "tmp").mkdir(parents=True)
    files = {"weed": Path(weed()), "bin/weed": Path(__file__).with_name("weed-with-late-broker")}
    files |= {f"bin/{name}": Path("/bin/busybox") for name in ("sh", "cat", "sleep", "wget")}
    # This build of the program needs no library, but the system's loader.
    files |= {str(loader.relative_to("/")): loader for loader in Path("/").glob("lib*/ld-linux*")}
    for name, source in files.items():
        (root / name).parent.mkdir(exist_ok=True)
        (root / name).symlink_to(source)
    run("sh", "-c", 'tar -C "$0" --dereference -c . | docker import - "$1"', root, f"chrislusf/seaweedfs:{version}")
    shutil.rmtree(root)

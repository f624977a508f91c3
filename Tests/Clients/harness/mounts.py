"""Real file systems for a node's data: ext4 and XFS on loop devices whose power can be cut, and sshfs. They need root."""

import contextlib
import errno
import fcntl
import os
import pathlib
import socket
import struct
import subprocess
from collections.abc import Iterator

import pytest

from harness.node import Node
from harness.waiting import DEADLINE, until

MOUNT_OPTIONS = {"ext4": "loop,discard,noinit_itable", "xfs": "loop,discard,nouuid"}
FILE_SYSTEMS = list(MOUNT_OPTIONS)

IMAGE_BYTES = 3 << 30
"""The image is sparse. Releases 0.2.0 to 0.6.0 truncated removed files only while more than 1 GiB was free."""

FS_IOC_SHUTDOWN = 0x8004587D
SHUTDOWN_WITHOUT_LOG_FLUSH = 2


@contextlib.contextmanager
def mount_point(place: pathlib.Path) -> Iterator[None]:
    """Creates the directory. A separate process unmounts it at the end, so that a test that is killed leaves no mount either."""
    place.mkdir()
    with subprocess.Popen(["sh", "-c", 'read -r _; umount --lazy --quiet "$0"', place], stdin=subprocess.PIPE, start_new_session=True):
        yield


class LoopFileSystem:
    """A file system in an image file. Unmounting it releases its loop device."""

    def __init__(self, kind: str, place: pathlib.Path) -> None:
        self.kind, self.place, self.image = kind, place, place.with_suffix(".image")

    def create(self, size: int = IMAGE_BYTES) -> None:
        with self.image.open("wb") as file:
            file.truncate(size)
        subprocess.run([f"mkfs.{self.kind}", "-q", self.image], check=True, timeout=DEADLINE)
        self.mount()

    def mount(self) -> None:
        subprocess.run(["mount", "-t", self.kind, "-o", MOUNT_OPTIONS[self.kind], self.image, self.place], check=True, timeout=DEADLINE)

    def cut_power(self) -> None:
        """Shuts the file system down without writing its log or any cached page."""
        descriptor = os.open(self.place, os.O_RDONLY)
        try:
            # On a directory that is not mounted, the ioctl would shut down the machine's own file system.
            device = os.fstat(descriptor).st_dev
            backing_file = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file")
            if not self.image.samefile(backing_file.read_text().strip()):
                raise RuntimeError(f"{self.image} is not mounted on {self.place}")
            fcntl.ioctl(descriptor, FS_IOC_SHUTDOWN, struct.pack("I", SHUTDOWN_WITHOUT_LOG_FLUSH))
        finally:
            os.close(descriptor)

    def restore_power(self) -> None:
        """Mounts what had reached the image."""
        subprocess.run(["umount", "--lazy", self.place], check=True, timeout=DEADLINE)
        # The mount namespace of another test can keep the old mount alive, and `mount` would then reuse its device.
        if subprocess.check_output(["losetup", "--associated", self.image], timeout=DEADLINE):
            copy = self.image.with_suffix(".copy")
            subprocess.run(["cp", "--sparse=always", self.image, copy], check=True, timeout=DEADLINE)
            copy.replace(self.image)
        self.mount()


def take_every_block(path: pathlib.Path) -> None:
    with path.open("ab") as file:
        # XFS returns speculatively allocated blocks when it runs out, so one pass is not enough.
        for size in [1 << 26, 1 << 20, 4096, 4096, 4096]:
            try:
                while True:
                    os.posix_fallocate(file.fileno(), path.stat().st_size, size)
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
            os.fsync(file.fileno())


@contextlib.contextmanager
def data_below(node: Node, place: pathlib.Path) -> Iterator[None]:
    (place / "data").mkdir()
    (node.directory / "data").symlink_to(place / "data")
    try:
        yield
    finally:
        node.kill()


@contextlib.contextmanager
def on_loop_device(node: Node, kind: str, size: int = IMAGE_BYTES) -> Iterator[LoopFileSystem]:
    """Puts the data of a node that has not started yet on a new file system, and kills the node at the end."""
    if not os.access("/dev/loop-control", os.W_OK):
        pytest.skip("loop devices are not allowed here")
    disk = LoopFileSystem(kind, node.directory / "disk")
    try:
        with mount_point(disk.place):
            disk.create(size)
            with data_below(node, disk.place):
                yield disk
    finally:
        disk.image.unlink(missing_ok=True)


@contextlib.contextmanager
def on_sshfs(node: Node) -> Iterator[pathlib.Path]:
    """The same for sshfs, which reaches its server over a socket pair. Yields the data directory as the server sees it."""
    if not os.access("/dev/fuse", os.W_OK):
        pytest.skip("FUSE is not allowed here")
    served, place = node.directory / "served", node.directory / "sshfs"
    served.mkdir()
    commands = [["/usr/lib/openssh/sftp-server"], ["sshfs", "-f", "-o", "passive", f":{served}", str(place)]]
    with mount_point(place), contextlib.ExitStack() as stack:
        for end, command in zip(socket.socketpair(), commands):
            with end:
                process = stack.enter_context(subprocess.Popen(command, stdin=end, stdout=end))
            stack.callback(process.kill)
        until("sshfs is mounted", place.is_mount)
        with data_below(node, place):
            yield served / "data"

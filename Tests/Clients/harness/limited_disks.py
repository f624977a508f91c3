"""Loop devices whose bandwidth and operations can be limited, like a cloud volume's. Needs root.

The limits belong to a cgroup of their own, and name only these devices. Under cgroup v1 they do not apply to the kernel's background writeback,
only to what a process writes out itself. Martlet syncs all of its files, and `Writes.limited_bytes` shows whether the kernel got there first.
"""

import dataclasses
import os
import pathlib
import subprocess
import tempfile
from typing import Self

from harness.node import Node
from harness.waiting import DEADLINE

CGROUPS = pathlib.Path("/sys/fs/cgroup")

JANITOR = """
folder=$1 cgroup=$2
read -r _
while [ -d "$cgroup" ] && ! rmdir "$cgroup" 2>/dev/null; do
    xargs -r kill -KILL <"$cgroup/cgroup.procs" 2>/dev/null
    sleep 0.1
done
for place in "$folder"/disk-*/; do
    if mountpoint -q "$place"; then umount --lazy "$place" || exit; fi
done
rm -rf "$folder"
"""
"""Waits for the end of its input, so it also cleans up after an owner that was killed. Unmounting releases a loop device."""


def cgroup_parent() -> pathlib.Path | None:
    """Where a cgroup that limits disks can be created; None if it cannot, or if there are no loop devices."""
    unified = CGROUPS / "cgroup.subtree_control"
    parent = CGROUPS if unified.exists() and "io" in unified.read_text().split() else CGROUPS / "blkio"
    return parent if os.access(parent, os.W_OK) and os.access("/dev/loop-control", os.W_OK) else None


def format_image(image: pathlib.Path, kind: str = "ext4") -> None:
    """Creates a sparse file that holds a file system."""
    with image.open("wb") as file:
        file.truncate(32 << 30)
    options = ["-J", "size=64", "-E", "lazy_itable_init=1,lazy_journal_init=1"] if kind == "ext4" else []
    subprocess.run([f"mkfs.{kind}", "-q", *options, image], check=True)


def mount_image(image: pathlib.Path, place: pathlib.Path, kind: str = "ext4") -> None:
    place.mkdir()
    subprocess.run(["mount", "-o", "loop,noinit_itable" if kind == "ext4" else "loop", image, place], check=True)


def device_of(place: pathlib.Path) -> str:
    return f"{os.major(place.stat().st_dev)}:{os.minor(place.stat().st_dev)}"


@dataclasses.dataclass(frozen=True)
class Writes:
    """What a device has written."""

    bytes: int
    operations: int
    limited_bytes: int
    """The part that the kernel has charged to the cgroup."""

    def __sub__(self, other: "Writes") -> "Writes":
        return Writes(self.bytes - other.bytes, self.operations - other.operations, self.limited_bytes - other.limited_bytes)


class LoopDisk:
    """An ext4 file system on a loop device."""

    def __init__(self, place: pathlib.Path, cgroup: pathlib.Path):
        self.place, self.cgroup = place, cgroup
        self.is_unified = cgroup.parent == CGROUPS
        image = place.with_suffix(".image")
        format_image(image)
        mount_image(image, place)
        self.device = device_of(place)

    def limit(self, bytes_per_second: int, operations_per_second: int) -> None:
        if self.is_unified:
            (self.cgroup / "io.max").write_text(f"{self.device} wbps={bytes_per_second} wiops={operations_per_second}")
        else:
            (self.cgroup / "blkio.throttle.write_bps_device").write_text(f"{self.device} {bytes_per_second}")
            (self.cgroup / "blkio.throttle.write_iops_device").write_text(f"{self.device} {operations_per_second}")

    def writes(self) -> Writes:
        device = pathlib.Path(f"/sys/dev/block/{self.device}/stat").read_text().split()
        name, label = ("io.stat", "wbytes") if self.is_unified else ("blkio.throttle.io_service_bytes", "Write")
        lines = [line.replace("=", " ").split() for line in (self.cgroup / name).read_text().splitlines()]
        limited = sum(int(words[words.index(label) + 1]) for words in lines if words[0] == self.device and label in words)
        return Writes(int(device[6]) * 512, int(device[4]), limited)

    def sync(self) -> None:
        subprocess.run(["sync", "--file-system", self.place], check=True, timeout=DEADLINE)


class LimitedDisks:
    """A folder, a cgroup and the disks in them. At the end they are removed, and the processes that `wrapper` has started are killed."""

    def __init__(self, directory: str = "/dev/shm"):
        """The images are in `directory`, which must be faster than the limits."""
        parent = cgroup_parent()
        if parent is None:
            raise RuntimeError("limiting a disk needs root, loop devices, and the cgroup controller io or blkio")
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="martlet-disks-", dir=directory))
        self.cgroup = parent / self.folder.name
        self.disks: list[LoopDisk] = []
        self.janitor = subprocess.Popen(["sh", "-c", JANITOR, "janitor", self.folder, self.cgroup], stdin=subprocess.PIPE, start_new_session=True)
        self.cgroup.mkdir()
        self.wrapper = ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(self.cgroup / "cgroup.procs")]
        """Runs the command that follows it under the limits."""

    def add(self) -> LoopDisk:
        self.disks.append(LoopDisk(self.folder / f"disk-{len(self.disks) + 1}", self.cgroup))
        return self.disks[-1]

    def give_disk(self, node: Node) -> LoopDisk:
        """Puts the data of a node that has not started yet on a new disk."""
        disk = self.add()
        (disk.place / "data").mkdir()
        (node.directory / "data").symlink_to(disk.place / "data")
        node.wrapper = self.wrapper
        return disk

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.janitor.communicate(timeout=DEADLINE)
        assert self.janitor.returncode == 0, f"{self.folder} could not be removed"

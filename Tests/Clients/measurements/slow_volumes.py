"""Two models of a cloud volume, each with a file system on a loop device. Their limits apply to every writer, also to the kernel's own. Needs root."""

import contextlib
import dataclasses
import os
import pathlib
import struct
import subprocess
from collections.abc import Callable, Iterator

from harness.limited_disks import device_of, format_image, mount_image

BLKIO = pathlib.Path("/sys/fs/cgroup/blkio")


@dataclasses.dataclass(frozen=True)
class Speed:
    megabytes: int
    operations: int


UNLIMITED = Speed(0, 0)


@dataclasses.dataclass(frozen=True)
class Volume:
    place: pathlib.Path
    limit: Callable[[Speed], None]

    def writes(self) -> tuple[int, int]:
        """The operations so far, before the kernel has merged any, and their bytes."""
        figures = pathlib.Path(f"/sys/dev/block/{device_of(self.place)}/stat").read_text().split()
        return int(figures[4]) + int(figures[5]), int(figures[6]) * 512


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True)


def new_image(folder: pathlib.Path, kind: str) -> pathlib.Path:
    folder.mkdir()
    format_image(folder / "image", kind)
    return folder / "image"


@contextlib.contextmanager
def mounted(image: pathlib.Path, place: pathlib.Path, kind: str) -> Iterator[pathlib.Path]:
    mount_image(image, place, kind)
    try:
        yield place
    finally:
        run("umount", place)


@contextlib.contextmanager
def sliced(folder: pathlib.Path, kind: str = "ext4") -> Iterator[Volume]:
    """The kernel allows a burst in each time slice, and counts every block of ext4's journal as an operation. Reads are free. Needs cgroup v1."""
    with mounted(new_image(folder, kind), folder / "disk", kind) as place:
        device = device_of(place)

        def limit(speed: Speed) -> None:
            (BLKIO / "blkio.throttle.write_bps_device").write_text(f"{device} {speed.megabytes * 10**6}")
            (BLKIO / "blkio.throttle.write_iops_device").write_text(f"{device} {speed.operations}")

        try:
            yield Volume(place, limit)
        finally:
            limit(UNLIMITED)


@contextlib.contextmanager
def queued(folder: pathlib.Path, kind: str) -> Iterator[Volume]:
    """Reads and writes wait in one queue, and no burst is allowed. Needs Debian's libfuse3-dev."""
    image, limits, program, fuse = new_image(folder, kind), folder / "limits", folder / "queued_volume", folder / "fuse"
    source = pathlib.Path(__file__).with_name("queued_volume.c")
    run("cc", "-O2", "-Wall", "-Werror", "-I/usr/include/fuse3", "-o", program, source, "-lfuse3")
    fuse.mkdir()
    with contextlib.ExitStack() as stack:
        file = stack.enter_context(limits.open("wb", buffering=0))

        def limit(speed: Speed) -> None:
            os.pwrite(file.fileno(), struct.pack("qq", speed.megabytes * 10**6, speed.operations), 0)

        limit(UNLIMITED)
        run(program, image, limits, fuse)
        # The program ends when the loop device has released its file.
        stack.callback(run, "umount", "--lazy", fuse)
        place = stack.enter_context(mounted(fuse / "image", folder / "disk", kind))
        stack.callback(limit, UNLIMITED)
        yield Volume(place, limit)


DEVICES = {"sliced": sliced, "queued": queued}

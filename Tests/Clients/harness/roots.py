"""Root file systems that have nothing of the checkout or of Swift, and nodes that run in them. Needs the right to mount."""

import pathlib
import shutil
import subprocess

from harness.node import Node

MOUNTS = """
mkdir -p "$0/proc" "$0/dev"
mount -t proc proc "$0/proc"
for device in null urandom; do touch "$0/dev/$device"; mount --bind "/dev/$device" "$0/dev/$device"; done
exec "$@"
"""


def run(*command: object, stdin: str = "", status: int = 0) -> str:
    """All that a command prints, which must end with that status."""
    done = subprocess.run(list(map(str, command)), input=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=500)
    assert done.returncode == status, f"{command}: status {done.returncode}\n{done.stdout}"
    return done.stdout


def inside(root: pathlib.Path, *variables: str, user: str = "0:0") -> list[str]:
    """What comes before a command that is to run in `root`. Its mounts end with it."""
    environment = ["env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", *variables]
    return ["unshare", "--mount", "sh", "-ec", MOUNTS, str(root), *environment, "/usr/sbin/chroot", f"--userspec={user}", str(root)]


def copy_base_system(root: pathlib.Path, *more: str) -> None:
    """Copies this machine's required packages with their dependencies: about what debootstrap installs, in seconds and without a network."""
    listed = [line.split() for line in run("dpkg-query", "-Wf", "${db:Status-Status} ${Package} ${Priority} ${Essential}\n").splitlines()]
    installed = {name: marks for state, name, *marks in listed if state == "installed"}
    required = [name for name, marks in installed.items() if "required" in marks or "yes" in marks]
    packages = sorted(installed.keys() & run("apt-cache", "depends", "--recurse", "--important", "--installed", *required, *more).splitlines())

    root.mkdir(exist_ok=True)
    for link in pathlib.Path("/").iterdir():  # /bin and /lib lead into /usr
        if link.is_symlink() and link.is_dir() and link.resolve().is_relative_to("/usr"):
            (root / link.name).symlink_to(link.resolve().relative_to("/"))
    for line in run("dpkg-query", "--listfiles", *packages).splitlines():
        path = pathlib.Path(line)
        if not path.is_absolute() or not path.exists() or line.startswith(("/usr/share/doc/", "/usr/share/locale/", "/usr/share/man/")):
            continue
        copy = root / path.parent.resolve().relative_to("/") / path.name
        copy.parent.mkdir(parents=True, exist_ok=True)
        if copy.is_symlink():
            continue
        if path.is_dir() and not path.is_symlink():
            copy.mkdir(exist_ok=True)
        else:
            shutil.copy(path, copy, follow_symlinks=False)

    (root / "var/lib/dpkg/status").write_text(run("dpkg-query", "--status", *packages))
    for name in ("passwd", "group"):
        shutil.copy(f"/usr/share/base-passwd/{name}.master", root / "etc" / name)


class InstalledNode(Node):
    """A node started by the command that a package gives, on free ports."""

    def __init__(self, directory: pathlib.Path, command: list[str]) -> None:
        super().__init__(directory)
        self.command = [*command, "--listen", self.address, "--admin-listen", f"127.0.0.1:{self.admin_port}"]

    def launch(self) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

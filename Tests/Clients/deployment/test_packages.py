"""What scripts/package makes is installed on a clean root, serves a real client and is removed. packaging/smoke adds systemd, docker/smoke Docker."""

import contextlib
import gzip
import hashlib
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from adapters.confluent import Confluent
from harness.certificates import Certificates
from harness.links import Links
from harness.manual import FENCED
from harness.node import ROOT, free_ports
from harness.records import Record
from harness.roots import InstalledNode, copy_base_system, inside, run
from harness.waiting import DEADLINE

pytestmark = pytest.mark.computes(seconds=150)

BUILT = ROOT / ".build/bin/martlet"
SIMULATE = ("simulate", "--seeds", "1", "--nodes", "1")
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")


@pytest.fixture(scope="module")
def packages(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    out = tmp_path_factory.mktemp("packages")
    run(ROOT / "scripts/package", "--no-build", "--out", out)
    yield out
    shutil.rmtree(out)


@pytest.fixture
def root(tmp_path: Path) -> Iterator[Path]:
    (tmp_path / "root").mkdir()
    yield tmp_path / "root"
    shutil.rmtree(tmp_path / "root")


@pytest.fixture
def links() -> Iterator[Links]:
    if not Links.allowed():
        pytest.skip("network namespaces are not allowed here")
    made = Links(3)
    yield made
    made.end()


def service_command(root: Path) -> list[str]:
    """What systemd would run for the installed unit."""
    unit = dict(re.findall(r"^(\w+)=(.*)", (root / "lib/systemd/system/martlet.service").read_text(), re.MULTILINE))
    return [*inside(root), "setpriv", "--reuid", unit["User"], "--regid", unit["User"], "--init-groups", *unit["ExecStart"].split()]


@contextlib.contextmanager
def serving(directory: Path, *command: str) -> Iterator[InstalledNode]:
    node = InstalledNode(directory, list(command))
    try:
        node.start()
        yield node
        assert node.stop(timeout=DEADLINE) == 0, node.log_tail()
    finally:
        node.kill()


def write_and_read(node: InstalledNode, rounds_before: int = 0) -> None:
    """A record in each codec, since each is a library that must have been linked in."""
    client = Confluent(node.address)
    if not rounds_before:
        client.create_topic("orders", 1)
    values = [codec.encode() * 200 for codec in CODECS]
    for codec, value in zip(CODECS, values):
        client.produce("orders", 0, [Record(value)], codec=codec)
    expected = values * (rounds_before + 1)
    assert [record.value for record in client.consume("orders", 0, 0, len(expected))] == expected


def assert_documented_files_are_shipped(share: Path) -> None:
    """The scripts run, the Compose files need nothing from the sources, and every link in the docs resolves."""
    shipped = share / "martlet"
    assert os.access(shipped / "scripts/copy-records", os.X_OK)
    assert "--follow" in run(sys.executable, shipped / "scripts/copy-records", "--help")
    assert "drop-old-ca" in run(shipped / "scripts/certs", "--help")

    pages = "".join(page.read_text() for page in (ROOT / "docs").rglob("*.md"))
    mentioned = set(re.findall(r"\bdocker/[\w./-]+\.(?:yaml|json)", pages))
    assert {"docker/compose.yaml", "docker/grafana/dashboards/martlet.json"} <= mentioned
    assert [name for name in mentioned if not (shipped / name).is_file()] == []

    compose = "".join(file.read_text() for file in (shipped / "docker").glob("compose*.yaml"))
    mounted = [file for source in re.findall(r'"\./([^:"]+):', compose) for file in (ROOT / "docker" / source, *(ROOT / "docker" / source).rglob("*"))]
    assert mounted and [file for file in mounted if not (shipped / file.relative_to(ROOT)).exists()] == []
    # The nodes run the packaged image. Compose still builds the image for certificates, with the shipped directory as its context.
    [(context, dockerfile, target)] = re.findall(r"context: (\S+), dockerfile: (\S+), target: (\w+)", compose)
    context = shipped / "docker" / context
    stage = (context / dockerfile).read_text().partition(f" AS {target}\n")[2].partition("\nFROM ")[0]
    copied = [source for line in re.findall(r"^COPY (?:--\S+ )*(.*)", stage, re.MULTILINE) for source in line.split()[:-1]]
    assert copied and [source for source in copied if not (context / source).exists()] == []

    assert (share / "doc/martlet/docs/start/install.md").is_file()
    run(ROOT / "scripts/checks/links", "--links-only", share)


def test_the_tarball_ships_the_files_that_its_docs_refer_to(packages: Path, root: Path) -> None:
    run("tar", "-xf", *packages.glob("*-linux-*.tar.gz"), "-C", root)
    assert_documented_files_are_shipped(root / "martlet/share")


def test_the_deb_ships_the_files_that_its_docs_refer_to(packages: Path, root: Path) -> None:
    run("dpkg-deb", "--extract", *packages.glob("*.deb"), root)
    assert_documented_files_are_shipped(root / "usr/share")


def test_the_version_names_the_commit(packages: Path) -> None:
    said = run(packages / "martlet/bin/martlet", "--version")
    assert said == run(BUILT, "--version")
    match = re.fullmatch(r"\d+\.\d+\.\d+(?:-dev)? \(commit ([0-9a-f]{12,})(-modified)?\)\n", said)
    assert match, f"{said}: was it built by scripts/build?"
    assert run("git", "-C", ROOT, "cat-file", "-t", match[1]) == "commit\n"


def test_the_tarball_needs_nothing_but_the_kernel(packages: Path, root: Path, tmp_path: Path) -> None:
    prefix = root / "usr/local"
    for folder in ("man", "share"):
        (prefix / folder).mkdir(parents=True)
    (prefix / "share/man").symlink_to("../man")
    [options] = re.findall(r"-C /usr/local (.*)", (ROOT / "docs/start/install.md").read_text())
    run("tar", "-xf", *packages.glob("*-linux-*.tar.gz"), "-C", prefix, *options.split())
    assert (prefix / "man/man1/martlet.1.gz").exists(), "the system's link was replaced"
    with serving(tmp_path, *inside(root), "martlet", "serve") as node:
        write_and_read(node)
    assert run(*inside(root), "martlet", *SIMULATE).endswith("all is well\n")
    for file in (prefix / "share/martlet/files").read_text().splitlines():
        (prefix / file).unlink()
    assert [path for path in prefix.rglob("*") if not path.is_dir()] == []


@pytest.mark.parametrize("bundle", ["etc/ssl/certs/ca-certificates.crt", "etc/pki/tls/certs/ca-bundle.crt"])
def test_names_and_authorities_are_those_of_the_system(packages: Path, root: Path, tmp_path: Path, bundle: str) -> None:
    os.link(packages / "martlet/bin/martlet", root / "martlet")
    certificates = Certificates(root / "tls")
    certificates.make("node", "broker", "broker.test")
    (root / bundle).parent.mkdir(parents=True)
    shutil.copy(certificates.ca, root / bundle)
    (root / "etc/hosts").write_text("127.0.0.1 broker.test\n")
    # Modules of the system's own glibc, which the program must not depend on.
    (root / "etc/nsswitch.conf").write_text("hosts: myhostname resolve\n")
    listener = f"SSL://broker.test:{free_ports(1)[0]}"
    node = InstalledNode(tmp_path, [*inside(root), "/martlet", "serve", "--tls-certificate", "/tls/broker.pem", "--tls-key", "/tls/broker.key"])
    node.command += ["--listen", f"{listener},PLAINTEXT://{node.address}"]
    try:
        node.start()
        assert "orders" in run(*inside(root), "/martlet", "topics", "create", "orders", "--bootstrap", listener)
    finally:
        node.kill()


def test_the_deb_keeps_data_until_a_purge_is_confirmed(packages: Path, root: Path, tmp_path: Path) -> None:
    copy_base_system(root)
    os.link(*packages.glob("*.deb"), root / "martlet.deb")
    dpkg = [*inside(root, "DEBIAN_FRONTEND=noninteractive"), "dpkg", "--force-unsafe-io"]
    asking_dpkg = [*inside(root, "DEBIAN_FRONTEND=teletype"), "dpkg"]
    data, settings = root / "var/lib/martlet", root / "etc/martlet/martlet.yaml"
    enabled = root / "etc/systemd/system/multi-user.target.wants/martlet.service"

    run(*dpkg, "--install", "/martlet.deb")
    assert enabled.is_symlink()
    assert run(*inside(root), "martlet", *SIMULATE).endswith("all is well\n")
    assert run(*inside(root), "stat", "-c", "%U %a", "/var/lib/martlet") == "martlet 750\n"
    assert run(*inside(root), "stat", "-c", "%U:%G %a", "/etc/martlet/martlet.yaml") == "root:martlet 640\n"
    share = root / "usr/share"
    for completion in ("bash-completion/completions/martlet", "zsh/vendor-completions/_martlet", "fish/vendor_completions.d/martlet.fish"):
        assert "reset-offsets" in (share / completion).read_text()
    assert rb"martlet groups reset\-offsets" in gzip.decompress((share / "man/man1/martlet.1.gz").read_bytes())
    assert "== swift-nio/NOTICE.txt ==" in (share / "doc/martlet/copyright").read_text()
    service = service_command(root)
    with serving(tmp_path, *service) as node:
        write_and_read(node)

    run(*dpkg, "--remove", "martlet")
    assert not (root / "usr/bin/martlet").exists() and settings.exists()
    assert "is kept" in run(*dpkg, "--purge", "martlet")
    assert not settings.exists() and not enabled.is_symlink()

    run(*dpkg, "--install", "/martlet.deb")
    with serving(tmp_path, *service) as node:
        write_and_read(node, rounds_before=1)
    assert "Delete Martlet's data" in run(*asking_dpkg, "--purge", "martlet", stdin="yes\n")
    assert not data.exists()


# The machines have no package archive and no systemd, so the test starts the unit's command itself. packaging/smoke uses the real programs.
STAND_INS = """
apt() { for name in "${@:2}"; do if [[ $name == *.deb ]]; then dpkg --force-unsafe-io --install "$name"; else command -v "$name"; fi; done; }
systemctl() { :; }
"""


def blocks_of_section(page: str, heading: str) -> list[str]:
    section = (ROOT / page).read_text().partition(f"\n{heading}\n")[2].partition("\n## ")[0]
    return [block["text"] for block in FENCED.finditer(section)]


def test_the_manual_sets_up_three_machines_that_have_only_the_deb(packages: Path, root: Path, links: Links, tmp_path: Path) -> None:
    steps = blocks_of_section("docs/operate/deploy.md", "## systemd")
    install, create_certificates, place_certificates, settings, start, bootstrap, create_profile = steps
    [copy_scripts] = blocks_of_section("docs/start/install.md", "## Package contents")
    [package] = packages.glob("*.deb")
    machines = {number: root / f"broker{number}" for number in links.numbers}

    def run_on(number: int, commands: str) -> str:
        shell = ["timeout", str(2 * DEADLINE), "bash", "-ec", f"{STAND_INS}\ncd /root\n{commands}"]
        return run(*links.command(number), *inside(machines[number], "HOME=/root", "DEBIAN_FRONTEND=noninteractive", "OPENSSL_CONF=/dev/null"), *shell)

    def for_machine(number: int, text: str) -> str:
        return re.sub(r"(node-|node\.id: |advertised: broker)1", rf"\g<1>{number}", text)

    for number, machine in machines.items():
        copy_base_system(machine, "openssl")
        for folder in ("dev", "root", "tmp"):
            (machine / folder).mkdir(exist_ok=True)
        (machine / "dev/fd").symlink_to("/proc/self/fd")
        (machine / "etc/hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{links.peer_host(n)} broker{n}.example.com\n" for n in machines))
        os.link(package, machine / "root" / package.name)
        run_on(number, install)
    run_on(1, create_certificates)
    for number, machine in machines.items():
        if number != 1:
            (machine / "root/certs").mkdir()
            for name in ("ca.pem", f"node-{number}.pem", f"node-{number}.key"):
                shutil.copy(machines[1] / "root/certs" / name, machine / "root/certs")
        run_on(number, for_machine(number, place_certificates))
        (machine / "etc/martlet/martlet.yaml").write_text(for_machine(number, settings))

    with contextlib.ExitStack() as stack:
        for number, machine in machines.items():
            log = tmp_path / f"broker{number}.log"
            stack.callback(lambda log=log: print(log.read_text()[-4000:]))
            output = stack.enter_context(log.open("wb"))
            command = [*links.command(number), *service_command(machine)]
            stack.callback(stack.enter_context(subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)).kill)
        for number in machines:
            run_on(number, start)
        assert "bootstrapped the cluster" in run_on(3, bootstrap)
        assert "all is well" in run_on(2, create_profile + "until martlet cluster status; do sleep 1; done")
        assert "first order" in run_on(2, "echo 'first order' | martlet produce orders\nmartlet consume orders").splitlines()
    assert "certs/client.pem" in run_on(3, copy_scripts + "scripts/certs certs")


def test_the_defaults_in_the_packaged_settings_are_the_real_ones() -> None:
    defaults = re.findall(r"^#(\S+): (.*)", (ROOT / "packaging/martlet.yaml").read_text().split("# ----")[1], re.MULTILINE)
    reference = (ROOT / "docs/reference/configuration.md").read_text()  # made from the code
    assert defaults
    for name, value in defaults:
        assert re.search(rf"\| `{re.escape(name)}` \| \w+ \| `{value}` \|", reference), name


def test_the_image_serves_as_its_configuration_says(packages: Path, root: Path, tmp_path: Path) -> None:
    run("tar", "-xf", *packages.glob("*-image-*.tar.gz"), "-C", tmp_path)
    (manifest,) = json.loads((tmp_path / "manifest.json").read_text())
    chart = yaml.safe_load((ROOT / "charts/martlet/Chart.yaml").read_text())
    assert f"martlet:{chart['appVersion']}" in manifest["RepoTags"], "the chart's default tag"
    image = json.loads((tmp_path / manifest["Config"]).read_text())
    (layer,) = (tmp_path / name for name in manifest["Layers"])
    assert image["rootfs"]["diff_ids"] == [f"sha256:{hashlib.sha256(layer.read_bytes()).hexdigest()}"]
    run("tar", "-xf", layer, "-C", root)
    layer.unlink()
    config = image["config"]
    container = [*inside(root, *config["Env"], user=f"{config['User']}:{config['User']}"), "sh", "-c", 'cd "$0" && exec "$@"', config["WorkingDir"]]
    with serving(tmp_path, *container, *config["Entrypoint"], *config["Cmd"]) as node:
        write_and_read(node)
        run(*container, *config["Healthcheck"]["Test"][1:], "--admin", f"127.0.0.1:{node.admin_port}", "--timeout", "30")
    assert run(*container, *config["Entrypoint"], *SIMULATE).endswith("all is well\n")


def test_a_clone_installs_and_quickstart_takes_what_is_there(root: Path) -> None:
    clone, prefix = root / "clone", root / "my programs"
    run("git", "clone", "--quiet", f"file://{ROOT}", clone)
    # Compiling again would take many minutes: the clone borrows this checkout's program.
    (clone / ".build").mkdir()
    (clone / ".build/bin").symlink_to(ROOT / ".build/bin")

    def quickstart() -> str:
        """In a network of its own, where the default ports are free."""
        script = """ip link set lo up; trap '"$0" --down' EXIT; "$0" """
        return run("env", "-i", f"PATH={prefix}/bin:/usr/sbin:/usr/bin", "unshare", "--net", "bash", "-ec", script, clone / "scripts/quickstart")

    run(clone / "scripts/install", "--no-build", "--prefix", prefix)
    said = quickstart()
    assert f"using {prefix}/bin/martlet" in said and "\nhello\n" in said

    run(clone / "scripts/install", "--remove", "--prefix", prefix)
    assert list(prefix.rglob("*martlet*")) == []
    assert "is not installed" in run(clone / "scripts/install", "--remove", "--prefix", prefix, status=1)
    # The same cluster goes on with another program.
    assert f"using {shutil.which('martlet', path='/usr/bin') or clone / '.build/packages/martlet/bin/martlet'}" in quickstart()


def test_removing_leaves_the_folders_of_others(root: Path) -> None:
    files = ["bin/martlet", "share/doc/martlet/README.md", "share/doc/martlet/docs/start/install.md", "share/martlet/files"]
    files.append("share/doc/martlet/Sources/Consensus/Raft/README.md")  # Sources holds only directories
    for file in files:
        (root / file).parent.mkdir(parents=True, exist_ok=True)
        (root / file).write_text("\n".join(files) + "\n")
    others = [root / "share/martlet-data/journal", root / "share/martlet/data/journal"]
    for folder in others:
        folder.mkdir(parents=True)
    run(ROOT / "scripts/install", "--remove", "--prefix", root)
    assert all(folder.is_dir() for folder in others)
    assert not any((root / name).exists() for name in [*files, "share/doc/martlet"])

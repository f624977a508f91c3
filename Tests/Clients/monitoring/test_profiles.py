"""Profiles of a running node, and the bundle that collects them."""

import collections
import concurrent.futures
import gzip
import json
import pathlib
import re
import tarfile
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator

import pytest

from harness.batches import batch
from harness.certificates import Certificates
from harness.cluster import Cluster
from harness.isolation import run_isolated
from harness.node import Node, binary, free_ports
from harness.roots import run
from harness.waiting import DEADLINE, until
from harness.wire import Wire

pytestmark = pytest.mark.sleeps

NODE_FILES = {"status.json", "settings.txt", "dynamic-settings.txt", "log.txt", "metrics.txt", "raft.json", "cpu.pprof", "memory.pprof"}


def fields(message: bytes) -> dict[int, list]:
    """The integers and byte strings of a Protobuf message, by field number."""
    stream: Iterator[int] = iter(message)

    def varint(byte: int) -> int:
        return byte if byte < 128 else byte - 128 + (varint(next(stream)) << 7)

    found = collections.defaultdict(list)
    for first in stream:
        tag, value = varint(first), varint(next(stream))
        found[tag >> 3].append(bytes(next(stream) for _ in range(value)) if tag & 7 == 2 else value)
    return found


def samples(compressed: bytes) -> list[tuple[list[str], dict[str, int]]]:
    """The function names and the values of each sample of a pprof file."""
    profile = fields(gzip.decompress(compressed))
    strings = [text.decode() for text in profile[6]]
    types = [strings[fields(entry)[1][0]] for entry in profile[1]]
    functions = {function[1][0]: strings[function[2][0]] for function in map(fields, profile[5])}
    locations = {location[1][0]: functions[fields(location[4][0])[1][0]] for location in map(fields, profile[4])}
    return [([locations[number] for number in sample[1]], dict(zip(types, sample[2], strict=True))) for sample in map(fields, profile[2])]


def download(node: Node, page: str) -> tuple[int, bytes]:
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{node.admin_port}/debug/pprof/{page}", timeout=DEADLINE) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()


def test_profiles_name_the_functions_that_serve_a_producer(new_node: Callable[..., Node]) -> None:
    node = new_node()
    records = batch([bytes(100)] * 1000)
    with Wire(node.host, node.port) as wire, concurrent.futures.ThreadPoolExecutor() as pool:
        assert wire.create_topic("busy", 1) == 0
        until("the partition has a leader", lambda: wire.produce("busy", 0, records)[0] == 0)

        def of_requests(page: str) -> list[dict[str, int]]:
            """The values of the samples that have a caller in the module Gateway."""
            response = pool.submit(download, node, f"{page}?seconds=1")
            while not concurrent.futures.wait([response], timeout=0.002).done:
                assert wire.produce("busy", 0, records)[0] == 0
            status, body = response.result()
            assert status == 200, body
            return [values for stack, values in samples(body) if any("Gateway." in name for name in stack[1:])]

        for values in until("a CPU profile shows requests", lambda: of_requests("profile")):
            assert values["cpu"] == values["samples"] * 10_000_000 > 0
        # The second condition shows that freed memory is no longer counted as in use.
        until("a memory profile shows requests", lambda: any(values["inuse_space"] < values["alloc_space"] for values in of_requests("heap")))

        def statuses() -> list[int]:
            return sorted(status for status, _ in pool.map(download, [node] * 2, ["profile?seconds=1"] * 2))

        until("of two concurrent profiles one is rejected", lambda: statuses() == [200, 409])


def test_a_memory_profile_shows_what_was_allocated_before_the_request(new_node: Callable[..., Node]) -> None:
    node = new_node()

    def memory() -> int:
        return int(re.findall(r"RssAnon:\s+(\d+)", pathlib.Path(f"/proc/{node.process.pid}/status").read_text())[0]) << 10

    before = memory()
    node.martlet("bench", "groups", "--members", "0", "--offset-groups", "20000", "--offsets", "600000", "--seconds", "1", "--lists", "1")
    status, body = download(node, "heap?seconds=1")
    assert status == 200, body
    in_use, allocated = (sum(values[name] for _, values in samples(body)) for name in ("inuse_space", "alloc_space"))
    grown = memory() - before
    # The allocator keeps freed memory, and a few dozen samples make a rough estimate.
    assert grown / 5 < in_use < 2 * memory() and allocated < in_use, (grown, in_use, allocated)
    assert any("GroupCoordinator." in name for stack, values in samples(body) if values["inuse_space"] for name in stack)


def unpacked(file: pathlib.Path) -> dict[str, bytes]:
    with tarfile.open(file) as archive:
        return {member.name.removeprefix("martlet-bundle/"): archive.extractfile(member).read() for member in archive}


def test_a_bundle_has_every_node_and_no_secret_and_says_what_it_lacks(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster(3, {"admin.token": "s3cret", "log-level": "debug"})
    (tmp_path / "token").write_text("s3cret\n")
    addresses = [f"127.0.0.1:{node.admin_port}" for node in cluster.nodes]

    def collect(name: str, admin: list[str], *options: str, status: int) -> str:
        words = ["debug", "bundle", "--seconds", "1", "--file", str(tmp_path / name), "--admin", ",".join(admin), *options]
        return run(binary(), *words, "--bootstrap", cluster.address, "--timeout", str(DEADLINE), status=status)

    token = ("--admin-token-file", str(tmp_path / "token"))
    collect("whole", addresses, *token, status=0)
    files = unpacked(tmp_path / "whole")
    assert set(files) == {"cluster-status.txt"} | {f"node-{node}/{name}" for node in (1, 2, 3) for name in NODE_FILES}
    assert (tmp_path / "whole").stat().st_mode & 0o077 == 0
    assert not [name for name, content in files.items() if b"s3cret" in content]
    for node in (1, 2, 3):
        assert json.loads(files[f"node-{node}/status.json"])["node"] == node
        assert b"admin.token=[hidden]" in files[f"node-{node}/settings.txt"]
        assert f" node={node}\n".encode() in files[f"node-{node}/log.txt"]
        assert b"nanoseconds" in gzip.decompress(files[f"node-{node}/cpu.pprof"])
        assert b"inuse_space" in gzip.decompress(files[f"node-{node}/memory.pprof"])

    assert "exists: choose another --file" in collect("whole", addresses, *token, status=1)
    assert "--admin-token-file" in collect("unauthenticated", addresses, status=1)
    collect("partial", addresses[:2], *token, status=1)
    files = unpacked(tmp_path / "partial")
    assert "node-2/cpu.pprof" in files and b"node 3 is missing" in files["problems.txt"]


def test_a_bundle_has_the_dynamic_settings_and_no_query_of_a_url(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    # No provider listens there, so the node logs the URL.
    url = f"http://127.0.0.1:{free_ports(1)[0]}/keys"
    oauth = {"jwks.endpoint.url": f"{url}?api_key=s3cret", "expected.audience": "martlet"}
    node = new_node({"sasl.enabled.mechanisms": "OAUTHBEARER", "log-level": "debug"} | {f"sasl.oauthbearer.{key}": value for key, value in oauth.items()})
    node.martlet("topics", "create", "orders", "--config", "retention.ms=7654321")
    node.martlet("cluster", "configure", "log.retention.ms=1234567")
    node.martlet("cluster", "configure", "--node", "1", "max.connections=777")
    node.martlet("groups", "configure", "workers", "--config", "share.ordering=key")
    admin = ["--admin", f"127.0.0.1:{node.admin_port}", "--admin-token-file", str(node.generated_token_file)]
    node.martlet("debug", "bundle", "--seconds", "1", "--file", str(tmp_path / "bundle"), *admin)
    files = unpacked(tmp_path / "bundle")
    expected = {"all nodes: log.retention.ms=1234567", "node 1: max.connections=777", "topic orders: retention.ms=7654321", "group workers: share.ordering=key"}
    assert expected <= set(files["node-1/dynamic-settings.txt"].decode().splitlines())
    assert f"{url}?[hidden], from".encode() in files["node-1/settings.txt"]
    assert not [name for name, content in files.items() if b"s3cret" in content]
    assert node.says(f"{url}?[hidden] cannot be read") and "s3cret" not in node.log.read_text()


def test_a_bundle_finds_the_default_admin_port_with_tls() -> None:
    """The default port is one for the whole machine, so the test runs in a network of its own."""
    run_isolated(__file__, "isolated_default_port")


def isolated_default_port(new_node: Callable[..., Node], tmp_path: pathlib.Path) -> None:
    certificates = Certificates(tmp_path / "certificates")
    node = new_node(start=False, certificates=certificates)
    node.admin_host = "SSL://127.0.0.1"
    node.admin_port = 9095
    node.arguments = ["--set", "listener.name.admin.ssl.client.auth=required"]
    node.start()
    options = ["--seconds", "1", "--file", str(tmp_path / "bundle"), "--admin-tls", "--tls-ca", certificates.ca]
    options += ["--tls-certificate", certificates.certificate(), "--tls-key", certificates.key()]
    node.martlet("debug", "bundle", *options, bootstrap=f"SSL://127.0.0.1:{node.tls_port}")
    assert set(unpacked(tmp_path / "bundle")) == {"cluster-status.txt"} | {f"node-1/{name}" for name in NODE_FILES}

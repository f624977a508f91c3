"""The figures of the schema registry: `python -m measurements.registry lookups|size|validation|failover [COUNT]`."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import selectors
import socket
import sys
import tempfile
import time
import urllib.parse
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from confluent_kafka import Producer

from harness.cluster import Cluster
from harness.node import Node
from harness.schemas import REGISTRY, TOPIC, call, framed, record, register, url

CLIENTS = 32


@contextlib.contextmanager
def running(count: int) -> Iterator[Cluster]:
    with tempfile.TemporaryDirectory() as directory:
        cluster = Cluster(pathlib.Path(directory), count, REGISTRY)
        try:
            cluster.start()
            yield cluster
        finally:
            cluster.end()


def cpu_seconds(node: Node) -> float:
    fields = pathlib.Path(f"/proc/{node.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def port(node: Node) -> int:
    return urllib.parse.urlsplit(url(node)).port


def fill(node: Node, count: int) -> None:
    """Registers schemas of about 500 bytes, ten for each subject."""

    def work(client: int) -> None:
        connection = http.client.HTTPConnection(node.host, port(node))
        for n in range(client, count, CLIENTS):
            body = json.dumps({"schema": record(*(f"field_{n}_{i}" for i in range(10)))}).encode()
            connection.request("POST", f"/subjects/topic-{n // 10}-value/versions", body, {"Content-Type": "application/json"})
            response = connection.getresponse()
            assert response.read() and response.status == 200

    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(work, range(CLIENTS)))


def look_up(node: Node, seconds: float, rate: float) -> int:
    """Each client has one request in flight. Returns the number of responses."""
    selector, count, began = selectors.DefaultSelector(), 0, time.monotonic()
    asked = [b"GET /schemas/ids/%d HTTP/1.1\r\nHost: localhost\r\n\r\n" % n for n in range(1, 101)]
    with contextlib.ExitStack() as stack:
        for _ in range(CLIENTS):
            client = stack.enter_context(socket.create_connection((node.host, port(node))))
            selector.register(client, selectors.EVENT_READ)
            client.send(asked[0])
        while (elapsed := time.monotonic() - began) < seconds:
            if count / rate > elapsed:
                time.sleep(count / rate - elapsed)
            for key, _ in selector.select():
                assert key.fileobj.recv(4096).startswith(b"HTTP/1.1 200")
                count += 1
                key.fileobj.send(asked[count % 100])
    return count


def lookups(seconds: int = 5) -> None:
    with running(1) as cluster, ThreadPoolExecutor() as pool:
        node = cluster.nodes[0]
        fill(node, 100)
        before = cpu_seconds(node)
        count = look_up(node, seconds, 1e9)
        print(f"{count / seconds:.0f} look-ups a second, {(cpu_seconds(node) - before) / count * 1e6:.0f} µs of CPU each")
        for rate in (0, 20_000):
            bench = pool.submit(node.martlet, "bench", "produce", "--rate", "1000", "--records", str(1000 * seconds))
            count = look_up(node, seconds + 2, rate) if rate else 0
            print(f"a producer beside {count / (seconds + 2):.0f} look-ups a second: p99", re.findall(r'"p99":([\d.]+)', bench.result())[0], "ms")


def size(count: int = 100_000) -> None:
    with running(1) as cluster:
        node = cluster.nodes[0]
        for total in (1, count):
            began = time.monotonic()
            fill(node, total)
            print(f"{total} schemas: registered in {time.monotonic() - began:.1f} s, {node.resident_bytes() >> 20} MiB")
            node.stop()
            began = time.monotonic()
            ready = node.start()
            call(node, "GET", f"/schemas/ids/{total}")
            print(f"  restart: clients after {ready:.2f} s, schemas after {time.monotonic() - began:.2f} s, {node.resident_bytes() >> 20} MiB")


def validation(count: int = 1_000_000) -> None:
    """Uncompressed records of 100 bytes, in three alternating rounds."""
    with running(1) as cluster:
        node, used = cluster.nodes[0], {"false": 0.0, "true": 0.0}
        value = framed(register(node, "true-value", '"bytes"'), bytes(95))
        producer = Producer({"bootstrap.servers": node.address, "queue.buffering.max.messages": count, "log_level": 0})
        for topic in list(used) * 3:
            node.martlet("topics", "create", topic, "--if-not-exists", "--config", f"confluent.value.schema.validation={topic}")
            before = cpu_seconds(node)
            for _ in range(count):
                producer.produce(topic, value)
            assert producer.flush(600) == 0
            used[topic] += cpu_seconds(node) - before
        print(f"CPU: {used['false']:.2f} s without validation, {used['true']:.2f} s with it: {used['true'] / used['false']:.2f} times")


def failover(rounds: int = 5) -> None:
    with running(3) as cluster:
        register(cluster.nodes[0], "s", record("first"))
        for n in range(rounds):
            leader = cluster.leader(TOPIC, 0)
            other = next(node for node in cluster.nodes if node is not leader)
            call(other, "GET", "/subjects")
            began = time.monotonic()
            leader.kill()
            call(other, "GET", "/schemas/ids/1")
            found = time.monotonic() - began
            register(other, "s", record(f"f{n}"))
            print(f"after the kill: a look-up within {found:.3f} s, a registration within {time.monotonic() - began:.3f} s")
            cluster.start()


if __name__ == "__main__":
    {each.__name__: each for each in (lookups, size, validation, failover)}[sys.argv[1]](*map(int, sys.argv[2:]))

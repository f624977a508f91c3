"""Confluent's Java and Python clients, and Kafka Connect's Avro converter, register schemas concurrently while the leader is killed."""

import contextlib
import itertools
import pathlib
import re
import subprocess
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient

from harness.cluster import Cluster
from harness.connect import PLACE, Worker
from harness.jvm import QUICK_START
from harness.node import ROOT
from harness.schemas import REGISTRY, TOPIC, call, keep_ports, record, url
from harness.waiting import DEADLINE, until

pytestmark = pytest.mark.computes(seconds=25)

CONFLUENT = ROOT / ".build/clients-registry"
FILE = "org.apache.kafka.connect.file.FileStream"


def register_until(stop: threading.Event, urls: list[str], kind: str, seen: list[tuple[int, str]]) -> None:
    """Reads each schema at once through another node. The Avro schemas are those that the Java client registers."""
    writer, reader = (SchemaRegistryClient({"url": ",".join(order), "timeout": DEADLINE, "max.retries": 0}) for order in (urls, urls[::-1]))
    for n in itertools.count():
        text = {"AVRO": record(f"f{n}"), "JSON": f'{{"title":"t{n}"}}', "PROTOBUF": f'syntax = "proto3";\n\nmessage M {{\n  int32 f{n} = 1;\n}}\n'}[kind]
        number = writer.register_schema("orders-value" if kind == "AVRO" else kind, Schema(text, kind))
        assert reader.get_schema(number).schema_str == text
        seen.append((number, text))
        if stop.wait(0.02):
            return


def start_connect(worker: Worker, urls: str, source: pathlib.Path, target: pathlib.Path) -> None:
    worker.classes.append(f"{CONFLUENT}/*")
    worker.settings |= {"value.converter": "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url": urls}
    worker.start()
    wrap = {"transforms": "wrap", "transforms.wrap.type": "org.apache.kafka.connect.transforms.HoistField$Value", "transforms.wrap.field": "line"}
    worker.connect("source", {"connector.class": f"{FILE}SourceConnector", "file": str(source), "topic": "lines", **wrap})
    worker.connect("sink", {"connector.class": f"{FILE}SinkConnector", "file": str(target), "topics": "lines"})
    worker.wait_running(["source", "sink"])


def test_no_client_fails_and_no_id_is_given_twice(new_cluster: Callable[..., Cluster], tmp_path: pathlib.Path) -> None:
    cluster = new_cluster(config=REGISTRY, start=False)
    keep_ports(cluster)
    cluster.start()
    urls = [url(node) for node in cluster.nodes]
    validation = ["--config", "confluent.value.schema.validation=true", "--config", "schema.validation.payload=true"]
    cluster.nodes[0].martlet("topics", "create", "orders", "lines", *validation)
    source, target, printed = (tmp_path / name for name in ("source", "target", "printed"))
    source.touch()
    worker, stop, seen = Worker(cluster.address, tmp_path), threading.Event(), []
    with contextlib.ExitStack() as stack:
        stack.callback(worker.end)
        start_connect(worker, ",".join(urls), source, target)
        command = ["java", *QUICK_START, "-cp", f"{CONFLUENT}:{CONFLUENT}/*:{PLACE}/worker/*", "RegistryUser", ",".join(urls), cluster.address]
        java = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=stack.enter_context(printed.open("w")))
        stack.callback(java.kill)
        until("the Java client has begun", lambda: printed.read_text() or java.poll())
        pool = stack.enter_context(ThreadPoolExecutor())
        stack.callback(stop.set)
        clients = [pool.submit(register_until, stop, urls[n:] + urls[:n], kind, seen) for n, kind in enumerate(("AVRO", "PROTOBUF", "JSON"))]

        def await_progress() -> None:
            count, size = len(seen) + 10, printed.stat().st_size + 300
            until("all clients go on", lambda: len(seen) > count and printed.stat().st_size > size or java.poll() or any(c.done() for c in clients))

        await_progress()
        leader = cluster.leader(TOPIC, 0)
        source.write_text("first\n")
        leader.kill()
        await_progress()
        leader.start()
        await_progress()
        stop.set()
        for client in clients:
            client.result()
        java.communicate(b"\n", DEADLINE)
        assert java.returncode == 0
        until("Connect has copied the line", lambda: "Struct{line=first}" in target.read_text())

    assert re.search(r"InvalidRecordException: The value of record 0 is invalid: field f\d+", printed.read_text())
    seen += [(int(number), text) for number, text in re.findall(r"^(\d+) (\{.*)", printed.read_text(), re.MULTILINE)]
    assert len(set(seen)) == len({number for number, _ in seen}) == len({text for _, text in seen}) < len(seen)
    for node in cluster.nodes:
        assert {(each["id"], each["schema"]) for each in call(node, "GET", "/schemas")} >= set(seen)

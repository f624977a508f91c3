"""Migrates whole applications to three new nodes, and checks that they lose, repeat and misread nothing.

    python -m measurements.applications --source HOST:PORT --registry URL [--streams-classpath 'JARS/*']

The source must be disposable, with a plaintext listener and share groups. The applications are an Avro producer, a queue, a Kafka Connect
worker and, if the class path of kafka-streams is given, a Kafka Streams application with state. Each moves in a rolling deployment.
"""

import argparse
import collections
import contextlib
import json
import pathlib
import signal
import subprocess
import tempfile
import threading
import time

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

from harness import connect, schemas, workers
from harness.figures import report
from harness.jvm import QUICK_START
from harness.mirror import Link, Site, martlet_site
from harness.waiting import DEADLINE, until

BATCH = 100
STREAMS_PROGRAM = pathlib.Path(__file__).parents[1] / "java/standalone/CountingApplication.java"


class Orders:
    """Avro records with consecutive numbers and five keys."""

    def __init__(self, link: Link) -> None:
        self.topic, self.keys = link.source.create(f"{link.name}-orders", 3), collections.Counter[str]()
        self.context = SerializationContext(self.topic, MessageField.VALUE)

    def write(self, site: Site, registry: str, registers: bool) -> None:
        serialize = AvroSerializer(SchemaRegistryClient({"url": registry}), schemas.record("number"), conf={"auto.register.schemas": registers})
        producer, errors = site.producer(), []
        for number in range(self.keys.total(), self.keys.total() + BATCH):
            self.keys[key := f"key-{number % 5}"] += 1
            producer.produce(self.topic, serialize({"number": number}, self.context), key, on_delivery=lambda error, _: errors.append(error))
        assert producer.flush(DEADLINE) == 0 and not any(errors), errors

    def check(self, site: Site, registry: str) -> None:
        deserialize = AvroDeserializer(SchemaRegistryClient({"url": registry}))
        numbers = sorted(deserialize(record.value, self.context)["number"] for record in site.records(self.topic, 3))
        assert numbers == list(range(self.keys.total())), "orders are lost, repeated or misread"


class Counting:
    """The instances of a Kafka Streams application, and the latest count of each key that any has printed."""

    def __init__(self, link: Link, topic: str, classpath: str, directory: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.group, self.topic, self.classpath, self.directory, self.cleanup = f"{link.name}-totals", topic, classpath, directory, cleanup
        self.processes: list[subprocess.Popen[str]] = []
        self.counts: dict[str, int] = {}

    def start(self, site: Site) -> None:
        arguments = [site.address, self.group, self.topic, tempfile.mkdtemp(dir=self.directory)]
        command = ["java", *QUICK_START, "-cp", self.classpath, STREAMS_PROGRAM, *arguments]
        self.processes.append(process := subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.cleanup.callback(process.kill)
        threading.Thread(target=self._read, args=[process], daemon=True).start()

    def _read(self, process: subprocess.Popen[str]) -> None:
        for line in process.stdout:
            if line.startswith("key-"):
                key, count = line.split()
                self.counts[key] = int(count)

    def stop_oldest(self) -> None:
        process = self.processes.pop(0)
        process.stdin.close()
        assert process.wait(DEADLINE) == 0


class Lines:
    """The workers of Kafka Connect, and a file that they copy to a topic."""

    def __init__(self, link: Link, directory: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
        self.group, self.topic, self.directory, self.cleanup = f"{link.name}-connect", link.source.create(f"{link.name}-lines"), directory, cleanup
        self.file, self.written = directory / "lines.txt", list[str]()
        self.workers: list[connect.Worker] = []
        self.file.touch()

    def start(self, site: Site) -> None:
        worker = connect.Worker(site.address, pathlib.Path(tempfile.mkdtemp(dir=self.directory)))
        worker.settings |= {"group.id": self.group} | {f"{kind}.storage.topic": f"{self.group}-{kind}" for kind in ("config", "offset", "status")}
        self.cleanup.callback(worker.end)
        self.workers.append(worker)
        if len(self.workers) > 1:
            # A worker may accept no requests while it waits for its group, so only the link's status shows that it has started.
            worker.launch()
            return
        worker.start()
        worker.connect("lines", {"connector.class": "org.apache.kafka.connect.file.FileStreamSourceConnector", "file": str(self.file), "topic": self.topic})

    def write(self) -> None:
        lines = [f"line {number}" for number in range(len(self.written), len(self.written) + BATCH)]
        with self.file.open("a") as file:
            file.writelines(f"{line}\n" for line in lines)
        self.written += lines

    def stored(self, site: Site) -> list[str]:
        return [json.loads(record.value) for record in site.records(self.topic)]


class Queue:
    """The workers of a share group."""

    def __init__(self, link: Link, cleanup: contextlib.ExitStack) -> None:
        self.group, self.topic, self.cleanup = f"{link.name}-queue", link.source.create(f"{link.name}-jobs"), cleanup
        self.workers: list[workers.Worker] = []
        link.source.run("groups", "configure", self.group, "--config=share.auto.offset.reset=earliest")

    def start(self, site: Site) -> None:
        self.workers.append(worker := workers.Worker("java", site.address, self.group, self.topic))
        self.cleanup.callback(worker.kill)

    @property
    def done(self) -> list[str]:
        return [value for worker in self.workers for value in worker.values]


def migrate(link: Link, registries: tuple[str, str], classpath: str | None, directory: pathlib.Path, cleanup: contextlib.ExitStack) -> None:
    source, target, (old_registry, new_registry) = link.source, link.target, registries
    orders, lines, queue = Orders(link), Lines(link, directory, cleanup), Queue(link, cleanup)
    counting = [Counting(link, orders.topic, classpath, directory, cleanup)] if classpath else []
    applications = [lines, queue, *counting]

    def work(site: Site) -> None:
        """Gives each application more work, and waits until it is done."""
        orders.write(site, old_registry if site is source else new_registry, registers=site is source)
        lines.write()
        site.write(queue.topic, BATCH)
        jobs = {record.value.decode() for record in site.records(queue.topic)}
        until("the queue is worked off", lambda: set(queue.done) >= jobs)
        until("the lines are copied", lambda: set(lines.stored(site)) == set(lines.written), pause=1)
        for application in counting:
            until("the counts are right", lambda application=application: application.counts == dict(orders.keys))

    for application in applications:
        application.start(source)
    work(source)
    began = time.monotonic()
    link.create()
    target.run("schemas", "import", "--from", old_registry)
    for application in applications:
        application.start(target)
    link.wait("all groups wait", lambda: link.states("groups") == {application.group: "waiting" for application in applications})
    work(target)
    link.run("promote", status=1)
    lines.workers[0].end(signal.SIGTERM)
    queue.workers[0].close()
    for application in counting:
        application.stop_oldest()
    work(target)
    link.promote()
    link.run("delete", "--execute")
    work(target)

    orders.check(target, new_registry)
    assert lines.stored(target) == lines.written, "lines are lost or repeated"
    assert len(queue.done) == len(set(queue.done)), "jobs are repeated"
    report("applications", seconds=time.monotonic() - began, orders=orders.keys.total(), streams=len(counting), jobs=len(queue.done))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--source", required=True)
    parser.add_argument("--registry", required=True)
    parser.add_argument("--streams-classpath")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name, martlet_site(pathlib.Path(name, "target"), schemas.REGISTRY) as site, contextlib.ExitStack() as stack:
        urls = options.registry, schemas.url(site.nodes[0])
        migrate(Link(Site(options.source), site), urls, options.streams_classpath, pathlib.Path(name), stack)

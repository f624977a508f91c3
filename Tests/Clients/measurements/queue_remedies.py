"""Follows the advice for share groups that cannot move from Apache Kafka: `python -m measurements.queue_remedies KAFKA`.

These cases need Kafka's share coordinator, so the tests with Martlet as the source do not reach them.
"""

import argparse
import contextlib
import pathlib
import tempfile
import time

from harness.apache_kafka import running_kafka
from harness.mirror import Link, Site, martlet_site
from harness.node import free_ports
from harness.workers import Worker

LOGIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required"
KAFKA_SETTINGS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config": f'{LOGIN_MODULE} user_link="secret";',
    "share.coordinator.state.topic.replication.factor": 1,
    "share.coordinator.state.topic.min.isr": 1,
    "group.share.min.heartbeat.interval.ms": 500,
    "group.share.heartbeat.interval.ms": 500,
}
CLIENT_FILE = f"""security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config={LOGIN_MODULE} username="link" password="secret";
"""


class Queue:
    """A topic and a share group with the name of their link."""

    def __init__(self, link: Link) -> None:
        self.link = link
        self.name = link.name
        self.source = link.source
        self.done: list[str] = []

    def work(self, site: Site) -> None:
        """Finishes all jobs, and checks that none has run twice."""
        jobs = sorted(record.value.decode() for record in self.source.records(self.name))
        with contextlib.closing(Worker("java", site.address, self.name, self.name)) as worker:
            self.link.wait("the jobs are done", lambda: set(self.done + worker.values) == set(jobs))
        self.done.extend(worker.values)
        assert sorted(self.done) == jobs

    def expect_advice(self, words: str) -> None:
        self.link.wait(f"the advice {words!r}", lambda: words in self.link.run("promote", status=None))
        self.link.run("promote", status=1)

    def stop_with_backlog(self) -> None:
        self.source.run("groups", "configure", self.name, "--config=share.auto.offset.reset=earliest")
        self.work(self.source)
        self.source.write(self.name, 50)

    def move(self) -> None:
        self.expect_advice("--accept-differences")
        self.link.promote("--accept-differences")
        self.link.target.write(self.name, 1)
        self.source = self.link.target
        self.work(self.link.target)


def finish_on_the_source(queue: Queue) -> None:
    queue.stop_with_backlog()
    queue.expect_advice("let it finish all records on the source")
    queue.work(queue.source)


def allow_cluster_action(queue: Queue) -> None:
    queue.stop_with_backlog()
    queue.expect_advice("Allow the link's user ClusterAction")
    queue.source.run("acls", "add", "link", "--allow", "ClusterAction", "--cluster")


def set_a_start_offset(queue: Queue) -> None:
    # The worker starts at the end and acknowledges nothing, so Kafka stores no start offset.
    with contextlib.closing(Worker("java", queue.source.address, queue.name, queue.name)):
        queue.link.wait("the link sees the group", lambda: queue.name in queue.link.states("groups"))
        time.sleep(3)
    queue.expect_advice("Set one on the source")
    queue.source.run("groups", "reset-offsets", queue.name, "--share", "--topic", queue.name, "--to-earliest", "--execute")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kafka", type=pathlib.Path, help="an unpacked release of Apache Kafka")
    options = parser.parse_args()
    secured = f"127.0.0.1:{free_ports(1)[0]}"
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        kafka = stack.enter_context(running_kafka(options.kafka, 1, KAFKA_SETTINGS, f"SASL_PLAINTEXT://{secured}"))
        source = Site(kafka.address)
        source.run("acls", "add", "link", "--allow", "all", "--topic", "*", "--group", "*", "--transactional-id", "*")
        source.run("acls", "add", "link", "--allow", "describe", "--cluster")
        client_file = directory / "link.properties"
        client_file.write_text(CLIENT_FILE)
        # The link's user keeps ClusterAction once it has it, so the order matters.
        for remedy in (finish_on_the_source, allow_cluster_action, set_a_start_offset):
            with martlet_site(directory / remedy.__name__) as target:
                queue = Queue(Link(source, target))
                source.write(source.create(queue.name), 50)
                queue.link.create("--command-config", str(client_file), address=secured)
                remedy(queue)
                queue.move()
            print(f"{remedy.__name__}: {len(queue.done)} jobs ran once each", flush=True)


if __name__ == "__main__":
    main()

"""Stream processors keep what they know in compacted topics, and find it again when nothing of it is left on their own disks."""

import collections
import json
import pathlib
import signal
import subprocess
import threading
import time

import pytest

from adapters import Confluent, offsets
from harness.node import ROOT, binary
from harness.records import Record, fresh
from harness.waiting import DEADLINE
from harness.wire import Wire

pytestmark = pytest.mark.computes(seconds=100)

WORDS = [f"word-{n}" for n in range(40)]


class Counter:
    """A program that counts the words of a topic, all its life."""

    def __init__(self, program: str, bootstrap: str, topic: str, directory: pathlib.Path):
        python = ROOT / ".build/streams-venv/bin/python"
        command = [python, pathlib.Path(__file__).parents[1] / "streams" / f"{program}_count.py", bootstrap, topic]
        self.log = (directory / f"{program}.log").open("ab")
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=self.log, text=True, cwd=directory)
        self.counts: dict[str, int] = {}
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self) -> None:
        for line in self.process.stdout:
            word, _, number = line.strip().partition(" ")
            if number.isdigit():
                self.counts[word] = int(number)

    def wait_for(self, counts: dict[str, int], timeout: float = DEADLINE) -> None:
        end = time.monotonic() + timeout
        while any(self.counts.get(word, 0) < number for word, number in counts.items()):
            assert self.process.poll() is None, f"the program has ended: {self.said()}"
            wrong = {word: (self.counts.get(word), number) for word, number in counts.items() if self.counts.get(word) != number}
            assert time.monotonic() < end, f"(counted, written) after {timeout} s: {dict(list(wrong.items())[:5])}; {self.said()}"
            time.sleep(0.05)

    def said(self) -> str:
        return pathlib.Path(self.log.name).read_text(errors="replace")[-2000:]

    def stop(self) -> None:
        self.process.send_signal(signal.SIGTERM)
        try:
            self.process.wait(DEADLINE)
        finally:
            self.process.kill()
            self.process.wait()


@pytest.mark.parametrize("program", ["faust", "quix"])
def test_counts_go_on_after_restarts(new_cluster, tmp_path, program):
    """With a node killed under the program, the program restarted, and all nodes restarted beneath it."""
    cluster = new_cluster(config={"log.cleaner.backoff.ms": 100, "log.cleaner.min.cleanable.ratio": 0.01, "log.segment.bytes": 1 << 20})
    client, topic = Confluent(cluster.address), fresh("words")
    with Wire(cluster.host, cluster.port) as wire:
        assert wire.create_topic(topic, 1, replicas=3) == 0
    written: collections.Counter[str] = collections.Counter()

    def write(times: int) -> None:
        records = [Record(word.encode(), word.encode()) for word in WORDS] * times
        offsets(client.produce(topic, 0, records, idempotent=True))
        written.update(WORDS * times)

    counter = Counter(program, cluster.address, topic, tmp_path)
    try:
        write(100)
        counter.wait_for(written)
        for victim in cluster.nodes:
            victim.kill()
            write(20)
            counter.wait_for(written)
            victim.start()
            cluster.wait_healthy()
        counter.stop()
        for node in cluster.nodes:
            node.kill()
        cluster.start()
        counter = Counter(program, cluster.address, topic, tmp_path)
        # Of what comes while it starts, Faust passes over a record now and then: its client library has read it, and the agent never sees it.
        while "probe" not in counter.counts:
            offsets(client.produce(topic, 0, [Record(b"probe", b"probe")]))
            time.sleep(0.5)
        write(2)
        counter.wait_for(written)
    finally:
        counter.process.kill()
    found = subprocess.run([binary(), "topics", "list", "--output", "json", "--bootstrap", cluster.nodes[0].address], capture_output=True, check=True)
    assert any("changelog" in each["topic"] for each in json.loads(found.stdout))

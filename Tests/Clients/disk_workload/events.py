"""The events that remove a segment while consumers receive it. Each fails unless the file really goes."""

import enum
import time

from disk_workload.clients import Topic, Writer
from disk_workload.stage import RESPONSE_RECORDS, SEGMENT_RECORDS, VALUE_BYTES, Stage
from harness.faulty_store import FaultyStore
from harness.segments import FirstSegment
from harness.waiting import until
from harness.wire import Wire

END = SEGMENT_RECORDS + RESPONSE_RECORDS
"""Each topic has a full segment, and the beginning of a second."""


class PowerCut(enum.Enum):
    """Which nodes lose power just after an event has begun."""

    NONE = enum.auto()
    LEADER = enum.auto()
    ALL = enum.auto()


class Events:
    """The seed decides the order of the events, the power cuts, the records, and which library reads which. The timing still varies."""

    def __init__(self, stage: Stage, store: FaultyStore) -> None:
        self.stage, self.cluster, self.chance = stage, stage.cluster, stage.chance
        self.downloads = 0
        store.observer = self._count_download

    def run_round(self) -> None:
        """Each event once, and each kind of power cut once."""
        events = [self.retention, self.compaction, self.record_deletion, self.tiering, self.reassignment]
        cuts = dict(zip(self.chance.sample(events, 2), (PowerCut.LEADER, PowerCut.ALL)))
        # This one gets no power cut: a consumer that lost its connection would wait for the topic for good.
        events.append(self.topic_deletion)
        self.chance.shuffle(events)
        with self.stage.live_traffic():
            for event in events:
                print(time.strftime("%T"), event.__name__)
                topic = self._fill_topic(event.__name__)
                event(topic, cuts.get(event, PowerCut.NONE))
                if event != self.topic_deletion:
                    self.stage.topics_command("delete", topic.name)
                for node in self.cluster.nodes:
                    node.check_alive()

    def retention(self, topic: Topic, cut: PowerCut) -> None:
        with self.stage.stalled_consumers(topic, may_be_too_late=cut is not PowerCut.NONE):
            self._remove_segment(topic, cut, "alter", "--config", f"retention.bytes={VALUE_BYTES}")
        self._compare_from(topic, SEGMENT_RECORDS)

    def compaction(self, topic: Topic, cut: PowerCut) -> None:
        with self.stage.stalled_consumers(topic, is_compacted=True):
            self._remove_segment(topic, cut, "alter", "--config", "cleanup.policy=compact")
        assert topic.value(1) in until("the leader serves the topic", lambda: self._first_batches(topic))[: VALUE_BYTES + 1000], "nothing was compacted"
        self._compare_from(topic, 1)

    def record_deletion(self, topic: Topic, cut: PowerCut) -> None:
        """The new start is inside the second segment, so the node must also erase a part of a file."""
        with self.stage.stalled_consumers(topic, may_be_too_late=cut is not PowerCut.NONE):
            self._remove_segment(topic, cut, "delete-records", "--before-offset", str(SEGMENT_RECORDS + 1), "--execute")
        self._compare_from(topic, SEGMENT_RECORDS + 1)

    def topic_deletion(self, topic: Topic, cut: PowerCut) -> None:
        with self.stage.stalled_consumers(topic):
            self._remove_segment(topic, cut, "delete")

    def tiering(self, topic: Topic, cut: PowerCut) -> None:
        """First the local segment goes. Then the download cache evicts the copies that consumers are receiving."""
        with self.stage.stalled_consumers(topic):
            self._remove_segment(topic, cut, "alter", "--config", "remote.storage.enable=true", "--config", f"local.retention.bytes={VALUE_BYTES}")
        with self.stage.stalled_consumers(topic):
            before = self.downloads
            self._compare_from(topic, 0)
            assert self.downloads > before, "the download cache has evicted nothing"

    def reassignment(self, topic: Topic, cut: PowerCut) -> None:
        """The partition leaves the node that sends it. Then that node copies it back, and serves it again."""
        with self.stage.stalled_consumers(topic) as sender:
            number, segment = self.cluster.nodes.index(sender) + 1, FirstSegment(sender, topic.value(0))
            others = ",".join(str(other) for other in (1, 2, 3) if other != number)
            self.stage.topics_command("reassign", topic.name, "--replicas", others, "--allow-lower-fault-tolerance", "--no-wait")
            self._cut_power(topic, cut)
            segment.wait_until_removed()
        self.stage.topics_command("reassign", topic.name, "--replicas", f"{number},{others}")
        until("the new replica leads", lambda: self.cluster.leader(topic.name, 0) is sender)
        self._compare_from(topic, 0)

    def _fill_topic(self, purpose: str) -> Topic:
        writer = Writer(self.cluster.address, self.stage.create_topic(purpose, VALUE_BYTES))
        for _ in range(END):
            writer.append()
        return writer.topic

    def _remove_segment(self, topic: Topic, cut: PowerCut, command: str, *flags: str) -> None:
        """Runs a subcommand of `martlet topics`, and waits until every node has removed the topic's first segment."""
        segments = [FirstSegment(node, topic.value(0)) for node in self.cluster.nodes]
        self.stage.topics_command(command, topic.name, *flags)
        self._cut_power(topic, cut)
        for segment in segments:
            segment.wait_until_removed()

    def _cut_power(self, topic: Topic, cut: PowerCut) -> None:
        if cut is not PowerCut.NONE:
            time.sleep(self.chance.uniform(0, 0.5))
            self.stage.cut_power(self.cluster.nodes if cut is PowerCut.ALL else [self.cluster.leader(topic.name, 0)])

    def _compare_from(self, topic: Topic, first: int) -> None:
        self.chance.choice(self.stage.fast_readers).compare(topic, range(first, END))

    def _first_batches(self, topic: Topic) -> bytes:
        leader = self.cluster.leader(topic.name, 0)
        with Wire(leader.host, leader.port) as wire:
            return wire.fetch(topic.name, 0, 0, max_bytes=2 * VALUE_BYTES)[2]

    def _count_download(self, method: str, path: str) -> None:
        if method == "GET" and path.endswith(".log"):
            self.downloads += 1

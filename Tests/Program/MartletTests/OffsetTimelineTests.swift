import KafkaClient
import Testing

@testable import ClusterTools

struct OffsetTimelineTests {
    private let place = TopicPartition("t", 0)

    private func entry(_ kind: OffsetTimeline.Kind, at time: Int64, _ offset: Int64?, since: Int64? = nil, new: Int64? = nil)
        -> OffsetTimeline.Entry
    {
        let row = OffsetTimeline.Partition(topic: "t", partition: 0, committed: offset, committedAtMs: since ?? time, new: new)
        return OffsetTimeline.Entry(id: time, kind: kind, atMs: time, partitions: [row])
    }

    private func timeline(_ entries: [OffsetTimeline.Entry], now: OffsetTimeline.Entry) -> OffsetTimeline {
        OffsetTimeline(group: "g", retentionMs: 604_800_000, entries: entries, current: now)
    }

    @Test func theCommitOfATimeIsTheLastKnownOneThatIsNotLater() {
        let entries = [entry(.sample, at: 100, 10), entry(.sample, at: 200, 20), entry(.reset, at: 400, 25, since: 250, new: 0)]
        let timeline = timeline(entries, now: entry(.current, at: 900, 7, since: 600))
        let found = [99, 100, 199, 200, 250, 399, 400, 599, 600].map { timeline.offsets(committedBy: $0)[place] }
        #expect(found == [nil, 10, 10, 20, 25, 25, 0, 0, 7])
    }

    /// A sample has the time of the group's last commit in any partition, which may be after a recovery.
    @Test func anOffsetThatDidNotMoveKeepsTheTimeOfItsFirstSample() {
        let entries = [entry(.sample, at: 100, 10), entry(.sample, at: 200, 10), entry(.reset, at: 400, 10, since: 100, new: 3)]
        let timeline = timeline(entries, now: entry(.current, at: 900, 10, since: 600))
        let times: [Int64?] = [200, 400, 600].map { timeline.commits(by: $0)[place]?.atMs }
        #expect(times == [100, 400, 600])
    }

    @Test func onlyARecoveryFromTheMinuteOfACommitOnLowersIt() {
        let epochs: [Int32] = [600_000, 659_999, 660_000].map(OffsetRewind.lastEpoch(beforeRecoveriesAfter:))
        #expect(epochs == [9, 9, 10])
    }

    @Test func offsetsOfADeletedTopicAreNeverRestored() {
        var entries = [entry(.sample, at: 100, 10), entry(.reset, at: 150, 10, since: 100, new: 5)]
        for index in entries.indices { entries[index].partitions[0].isTopicDeleted = true }
        let timeline = timeline(entries, now: entry(.current, at: 900, 3, since: 600))
        #expect(timeline.offsets(committedBy: 160).isEmpty)
        #expect(timeline.offsets(committedBy: 600) == [place: 3])
        #expect(timeline.offsets(committedBy: 160, ofDeletedTopics: true) == [place: 5])
        #expect(entries[1].offsets.isEmpty && entries[1].summary == "1 offset of t (deleted); 5 back")
    }

    @Test func anOffsetThatWasDeletedByThenIsNotRestored() {
        let timeline = timeline([entry(.offsetsDeleted, at: 200, 10, since: 100)], now: entry(.current, at: 900, nil))
        #expect(timeline.offsets(committedBy: 199) == [place: 10])
        #expect(timeline.offsets(committedBy: 200).isEmpty)
    }

    @Test func theDefaultUndoSkipsSamplesConsumersAndDeletedTopics() {
        let entries = [
            entry(.reset, at: 1, 5, new: 0), entry(.groupDeleted, at: 2, 0), entry(.standaloneConsumer, at: 3, nil, new: 1),
            entry(.topicDeleted, at: 4, 1), entry(.sample, at: 5, 1),
        ]
        #expect(timeline(entries, now: entry(.current, at: 9, 1)).lastUndoable?.id == 2)
    }

    @Test func aSummarySurvivesTheLargestOffsets() {
        var event = entry(.reset, at: 1, .max, new: 0)
        event.partitions += event.partitions
        #expect(event.summary == "2 offsets of t; \(Int64.max) back")
    }

    @Test func theLagIsComputedAtSamplesAndEvenlyWhileTheGroupIsStalled() {
        let entries = [entry(.sample, at: 1000, 1), entry(.sample, at: 5000, 2), entry(.sample, at: 9500, 3)]
        let moments = PastLag.moments(of: timeline(entries, now: entry(.current, at: 10_000, 3, since: 9500)), periodMs: 6000)
        #expect(Set(moments.map(\.atMs)).sorted() == [5000, 9500, 9600, 9700, 9800, 9900, 10_000])
        #expect(Set(moments.flatMap(\.offsets.values)).sorted() == [2, 3])
    }

    @Test func theLagIsUnknownWhereRetentionHasDeletedTheRecords() {
        func lag(committed: Int64, later: Int64, start: Int64) -> Int64? {
            PastLag.lag(of: [place: committed], firstLater: [place: later], starts: [place: start], ends: [place: 100])
        }
        #expect(lag(committed: 10, later: 40, start: 0) == 30)
        #expect(lag(committed: 10, later: -1, start: 0) == 90)
        #expect(lag(committed: 0, later: 0, start: 0) == 0)
        #expect(lag(committed: 10, later: 50, start: 50) == nil)
    }
}

public import Environment
import KafkaRecords
import NIOCore
import Synchronization

/// One compaction of what the archive has of a partition. As on a disk, first the keys are learned, then objects are written anew beside the old ones, and
/// small ones become one.
///
/// It goes in steps of one request to the store, so that new records are sent in between, and a step that the store has failed can be taken again.
public final class ArchiveCleaning: Sendable {
    /// What a step has come to.
    public enum Step: Equatable, Sendable {
        case goesOn
        /// This object is there, to take the place of those with its offsets.
        case replaces(ArchivedSegment)
        /// With all replacements in place, no two records below the offset have the same key.
        case ended(cleanedUpTo: Int64)
    }

    /// What is left of successive objects.
    private struct Draft {
        var offsets: Range<Int64>
        var batches = ByteBuffer()
        /// Whether it is anything else than the one object that it was made of.
        var differs = false
        /// Stands for the last batch, if that is gone: a reader behind the last record would find nothing in this object, and never get to the next.
        var emptyEnd: ByteBuffer?
    }

    private struct State {
        var cleaner: BatchCleaner
        var toLearn: ArraySlice<ArchivedSegment>
        var toClean: ArraySlice<ArchivedSegment>
        var end: Int64
        var draft: Draft?
    }

    private let place: ArchivePlace
    private let epoch: Int32
    private let objectBytesMax: Int64
    private let state: Mutex<State>

    /// - Parameters:
    ///   - segments: from the archive's start on; every transaction in them has its marker in the archive.
    ///   - rules: their `segmentBytes` are those of an object.
    ///   - epoch: of the leader that does it.
    public init(
        _ segments: ArraySlice<ArchivedSegment>, of place: ArchivePlace, cleanedUpTo: Int64, _ rules: CleaningRules, epoch: Int32,
        mutant: Mutant? = nil
    ) {
        (self.place, self.epoch, objectBytesMax) = (place, epoch, rules.segmentBytes)
        state = Mutex(
            State(
                cleaner: BatchCleaner(rules, cleanedUpTo: cleanedUpTo, mutant: mutant),
                toLearn: segments.drop { $0.endOffset <= cleanedUpTo },
                toClean: segments, end: segments.last?.endOffset ?? cleanedUpTo))
    }

    /// Takes the next step. Blocks.
    /// - Parameters:
    ///   - logStart: objects below it may be gone by now.
    ///   - generation: another one each time.
    /// - Throws: ``ObjectStoreError``, after which it can go on; any other error ends it.
    public func step(in store: any ObjectStore, _ topic: ArchivedTopic, logStart: Int64, generation: UInt32) throws -> Step {
        try state.withLock { state in
            state.toLearn = state.toLearn.drop { $0.endOffset <= logStart }
            state.toClean = state.toClean.drop { $0.endOffset <= logStart }
            if let segment = state.toLearn.first {
                try learn(batches(of: segment, in: store), &state)
            } else if let segment = state.toClean.first, state.draft.map({ fits(segment, behind: $0) }) ?? true {
                try clean(batches(of: segment, in: store), &state)
            } else if let draft = state.draft {
                let step: Step = draft.differs ? .replaces(try send(draft, to: store, topic, generation)) : .goesOn
                state.draft = nil
                return step
            } else {
                return .ended(cleanedUpTo: state.end)
            }
            return .goesOn
        }
    }

    private func batches(of segment: ArchivedSegment, in store: any ObjectStore) throws -> [RecordBatch] {
        try RecordBatch.all(in: ArchiveObject(segment, of: place, in: store).batches)
    }

    private func learn(_ batches: [RecordBatch], _ state: inout State) throws(RecordsError) {
        state.cleaner.alsoAborted = AbortedRanges(try AbortScanner.spans(in: batches))
        state.toLearn.removeFirst()
        for batch in batches {
            guard let end = try state.cleaner.learn(batch) else { continue }
            (state.end, state.toLearn, state.toClean) = (end, [], state.toClean.prefix { $0.baseOffset < end })
            return
        }
    }

    private func fits(_ segment: ArchivedSegment, behind draft: Draft) -> Bool {
        let bytes = Int64(draft.batches.readableBytes)
        // The index of an object has 32 bits for offsets.
        return (bytes == 0 || bytes + segment.size <= objectBytesMax) && segment.endOffset - draft.offsets.lowerBound <= Int64(UInt32.max)
    }

    private func clean(_ batches: [RecordBatch], _ state: inout State) throws(RecordsError) {
        state.cleaner.alsoAborted = AbortedRanges(try AbortScanner.spans(in: batches))
        let segment = state.toClean.removeFirst()
        var draft = state.draft.take() ?? Draft(offsets: segment.baseOffset..<segment.endOffset)
        draft.differs = draft.offsets.lowerBound < segment.baseOffset
        draft.offsets = draft.offsets.lowerBound..<segment.endOffset
        draft.emptyEnd = nil
        for batch in batches {
            let (header, rest) = (batch.header, try state.cleaner.rest(of: batch))
            if rest != batch.bytes, header.recordCount > 0 { draft.differs = true }
            if let rest {
                draft.batches.writeImmutableBuffer(rest)
            } else if header.nextOffset == segment.endOffset {
                draft.emptyEnd = RecordBatchBuilder.empty(at: header.lastOffset, leaderEpoch: header.partitionLeaderEpoch)
            }
        }
        state.draft = draft
    }

    private func send(_ draft: Draft, to store: any ObjectStore, _ topic: ArchivedTopic, _ generation: UInt32) throws -> ArchivedSegment {
        var batches = draft.batches
        if let end = draft.emptyEnd { batches.writeImmutableBuffer(end) }
        let object = try ArchiveObject(batches, of: place, topic, epoch: epoch, compacted: (draft.offsets.lowerBound, generation))
        try store.create(place.name(of: object.segment), object.content)
        return object.segment
    }
}

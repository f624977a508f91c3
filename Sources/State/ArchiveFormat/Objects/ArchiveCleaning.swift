package import Environment
import KafkaRecords
import NIOCore
package import RecordLog
import Synchronization

/// One compaction of a partition's archived objects. As on disk, a first pass collects the keys. A second pass writes new objects next to
/// the old ones, and merges small objects.
///
/// Each step makes at most one request to the store. New records can be uploaded between steps, and a failed step can be retried.
package final class ArchiveCleaning: Sendable {
    /// The result of a step.
    package enum Step: Equatable, Sendable {
        case goesOn
        /// This object has been uploaded. It replaces the objects that cover the same offsets.
        case replaces(ArchivedSegment)
        /// With all replacements in place, no two records below the offset have the same key.
        case ended(cleanedUpTo: Int64)
    }

    /// The retained batches of consecutive objects.
    private struct Draft {
        var offsets: Range<Int64>
        var batches = ByteBuffer()
        /// Whether the draft must be uploaded: it merges several objects, or differs from its only source.
        var differs = false
        /// An empty batch that replaces the last batch, if compaction removed that one. Without it, a consumer past the last retained
        /// record would find nothing in this object, and never reach the next.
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
    ///   - segments: begin at the archive's start. Every transaction in them must have its marker in the archive.
    ///   - rules: `segmentBytes` is the maximum size of an object.
    ///   - epoch: the epoch of the leader that compacts.
    package init(
        _ segments: ArraySlice<ArchivedSegment>, of place: ArchivePlace, cleanedUpTo: Int64, _ rules: CleaningRules, epoch: Int32
    ) {
        self.place = place
        self.epoch = epoch
        objectBytesMax = rules.segmentBytes
        state = Mutex(
            State(
                cleaner: BatchCleaner(rules, cleanedUpTo: cleanedUpTo),
                toLearn: segments.drop { $0.endOffset <= cleanedUpTo },
                toClean: segments, end: segments.last?.endOffset ?? cleanedUpTo))
    }

    /// Runs the next step. Blocks.
    /// - Parameters:
    ///   - logStart: objects below this offset may have been deleted, and are skipped.
    ///   - generation: must be different in each call.
    /// - Throws: ``ObjectStoreError``, after which the step can be retried. Any other error ends the compaction.
    package func step(in store: any ObjectStore, _ topic: ArchivedTopic, logStart: Int64, generation: UInt32) throws -> Step {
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
            state.end = end
            state.toLearn = []
            state.toClean = state.toClean.prefix { $0.baseOffset < end }
            return
        }
    }

    private func fits(_ segment: ArchivedSegment, behind draft: Draft) -> Bool {
        let bytes = Int64(draft.batches.readableBytes)
        // An object's index stores relative offsets in 32 bits.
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
            let header = batch.header
            let rest = try state.cleaner.rest(of: batch)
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

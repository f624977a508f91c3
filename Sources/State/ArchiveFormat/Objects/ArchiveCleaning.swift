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
        /// Each pass continues with the object that holds its offset.
        var toLearn: Int64
        var toClean = Int64.min
        /// Both passes end with the last object that begins below this offset.
        var end: Int64
        var draft: Draft?
    }

    private let objects: ObjectList
    private let place: ArchivePlace
    private let epoch: Int32
    private let objectBytesMax: Int64
    private let state: Mutex<State>

    /// - Parameters:
    ///   - objects: the partition's archive.
    ///   - end: the end of the last object to compact. Every transaction up to there must have its marker in the archive.
    ///   - rules: `segmentBytes` is the maximum size of an object.
    ///   - epoch: the epoch of the leader that compacts.
    package init(_ objects: ObjectList, upTo end: Int64, of place: ArchivePlace, cleanedUpTo: Int64, _ rules: CleaningRules, epoch: Int32) {
        self.objects = objects
        self.place = place
        self.epoch = epoch
        objectBytesMax = rules.segmentBytes
        state = Mutex(State(cleaner: BatchCleaner(rules, cleanedUpTo: cleanedUpTo), toLearn: cleanedUpTo, end: end))
    }

    /// Runs the next step. Blocks.
    /// - Parameters:
    ///   - logStart: objects below this offset may have been deleted, and are skipped.
    ///   - generation: must be different in each call.
    /// - Throws: ``ObjectStoreError``, after which the step can be retried. Any other error ends the compaction.
    package func step(in store: any ObjectStore, _ topic: ArchivedTopic, logStart: Int64, generation: UInt32) throws -> Step {
        try state.withLock { state in
            let end = state.end
            func next(from offset: Int64) throws -> ArchivedSegment? {
                try objects.object(holding: max(offset, logStart)).flatMap { $0.baseOffset < end ? $0 : nil }
            }
            if let segment = try next(from: state.toLearn) {
                try learn(batches(of: segment, in: store), of: segment, &state)
            } else if let segment = try next(from: state.toClean), state.draft.map({ fits(segment, behind: $0) }) ?? true {
                try clean(batches(of: segment, in: store), of: segment, &state)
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

    private func learn(_ batches: [RecordBatch], of segment: ArchivedSegment, _ state: inout State) throws(RecordsError) {
        state.cleaner.alsoAborted = AbortedRanges(try AbortScanner.spans(in: batches))
        state.toLearn = segment.endOffset
        for batch in batches {
            guard let end = try state.cleaner.learn(batch) else { continue }
            state.end = end
            state.toLearn = .max
            return
        }
    }

    private func fits(_ segment: ArchivedSegment, behind draft: Draft) -> Bool {
        let bytes = Int64(draft.batches.readableBytes)
        // An object's index stores relative offsets in 32 bits.
        return (bytes == 0 || bytes + segment.size <= objectBytesMax) && segment.endOffset - draft.offsets.lowerBound <= Int64(UInt32.max)
    }

    private func clean(_ batches: [RecordBatch], of segment: ArchivedSegment, _ state: inout State) throws(RecordsError) {
        state.cleaner.alsoAborted = AbortedRanges(try AbortScanner.spans(in: batches))
        state.toClean = segment.endOffset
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

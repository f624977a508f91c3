import Environment
package import RecordLog
import Replication

/// The log entry that moves aborted transactions out of the image.
enum AbortIndexCommand: PartitionCommand {
    /// The next batch starts a new segment, and the transactions that were aborted before the previous such entry leave the image.
    /// Since `FeatureLevel.abortIndex`.
    case indexAborted

    private static let kind: UInt8 = 14

    init?(_ frame: CommandFrame) {
        guard frame.kind == Self.kind, !frame.hasPayload else { return nil }
        self = .indexAborted
    }

    var frame: CommandFrame { CommandFrame(kind: Self.kind) }
}

/// Moves a partition's older aborted transactions from its image to index files next to its segments. ``AbortIndexLookup`` reads those
/// files.
package final class AbortIndexer {
    struct WriteKey { fileprivate init() {} }

    private let partition: PartitionState
    private let lookup: AbortIndexLookup
    /// The number of proposals and lookups that the next ``AbortIndexCommand/indexAborted`` must wait for.
    private var holds = 0

    init(_ partition: PartitionState, lookup: AbortIndexLookup) {
        self.partition = partition
        self.lookup = lookup
    }

    /// Whether the image lists enough aborted transactions to index them.
    static func isDue(in partition: PartitionState) -> Bool {
        partition.image.transactions.isDueForIndexing(perSegment: partition.limits.recordLog.abortedPerSegment)
    }

    func proposeIndexing() {
        guard holds == 0 else { return }
        holds += 1
        partition.proposeQuietly(AbortIndexCommand.indexAborted) { [self] in holds -= 1 }
    }

    /// Finds the aborted transactions that have records in a range and their markers after it. A copy of the range does not reveal them.
    /// - Parameter done: must propose them at once. Until then, nothing more leaves the image.
    package func collect(crossingEndOf offsets: Range<Int64>, done: @escaping (Result<[AbortedSpan], RecordLogError>) -> Void) {
        guard partition.image.transactions.usesIndexes else { return done(.success([])) }
        holds += 1
        lookup.collect(in: offsets) { [self] found in
            done(found.map { aborted, _ in aborted.filter { $0.lastOffset >= offsets.upperBound }.map(\.span) })
            holds -= 1
        }
    }

    /// Replays ``AbortIndexCommand/indexAborted``.
    static func replayIndexing(in partition: PartitionState) {
        let before = partition.image.transactions
        let log = partition.log
        partition.indexAborted(nextAt: log.endOffset, WriteKey())
        log.closeLastSegment(ifStartingBelow: .max)
        let files = log.abortIndexFiles(startingIn: before.indexedBelow..<partition.image.transactions.indexedBelow)
        guard !files.isEmpty else { return }
        let environment = partition.environment
        let end = log.endOffset
        environment.backgroundLane.run {
            for file in files {
                let isFinal = before.firstOpen ?? .max >= file.offsets.upperBound
                let spans = before.aborted(in: file.offsets).map(\.span)
                let index = AbortIndex(offsets: file.offsets, completeBelow: isFinal ? .max : end, spans: spans)
                guard file.save(index, loggingFailureTo: environment) else { return }
            }
        }
    }
}

extension AbortIndexFile {
    /// Blocks.
    /// - Returns: false if it failed. The index is then rebuilt when it is needed.
    func save(_ index: AbortIndex, loggingFailureTo environment: any NodeEnvironment) -> Bool {
        do throws(RecordLogError) {
            try save(index)
            return true
        } catch {
            environment.log(.warning, "cannot write the index of aborted transactions \(path): \(error)")
            return false
        }
    }
}

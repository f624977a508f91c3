package import Environment
import KafkaRecords
import NIOCore
package import Raft
package import RecordLog

/// Replaces a lost manifest that no other replica can provide. The batches show the records, the producers and the transactions. The log
/// start offset inside the first segment and the sections of the features are lost.
package struct ManifestRebuild: Sendable {
    private let released: LogPosition
    private let last: LogPosition
    /// How many offsets the journal's entries have.
    private let journaledCount: Int64
    /// The offset of the first batch that the journal replays.
    private let end: Int64?

    /// Without their sections, tiered storage and a mirror would take the log for another one.
    package static func isPossible(with settings: PartitionSettings) -> Bool {
        !settings.isArchived && settings.features[.mirroring] == nil
    }

    /// - Parameter entries: those that the journal has after `released`.
    package init(released: LogPosition, entries: [LogEntry]) {
        self.released = released
        last = entries.last?.position ?? released
        let batches = entries.lazy.filter { $0.kind == .normal }.compactMap { PartitionEntry(decoding: $0.payload, sections: [])?.batch }
        end = batches.first.flatMap { $0.getInteger(at: $0.readerIndex, as: Int64.self) }
        journaledCount = batches.reduce(0) { $0 + Self.offsetCount(of: $1) }
    }

    private static func offsetCount(of batch: ByteBuffer) -> Int64 {
        do throws(RecordsError) { return Int64(try RecordBatchHeader(parsing: batch).lastOffsetDelta) + 1 } catch { return 0 }
    }

    /// Finds out what ``run(on:directory:voters:featureLevel:)`` would recover, and changes nothing. Blocks for as long.
    package func survey(on disk: any Disk, directory: String) throws(RecordLogError) -> RebuildOffer {
        var count = journaledCount
        let salvage = try SegmentSalvage(disk, directory: directory, below: end) { header, _ in count += Int64(header.lastOffsetDelta) + 1 }
        return RebuildOffer(released: released, last: last, offsetCount: count, isDamaged: salvage.isDamaged)
    }

    /// Blocks, for as long as it takes to read all batch headers.
    /// - Returns: what it has found, for the log.
    package func run(on disk: any Disk, directory: String, voters: [VoterID], featureLevel: FeatureLevel) throws(RecordLogError) -> String {
        var image = PartitionImage()
        let salvage = try SegmentSalvage(disk, directory: directory, below: end) { header, control in
            if let control {
                image.endTransaction(of: header, serial: 0, commits: Self.isCommit(control))
            } else if header.isIdempotent {
                image.note(
                    ProducerState.Batch(header), producer: header.producerID, epoch: header.producerEpoch,
                    isTransactional: header.isTransactional)
            }
        }
        var ownerState = ByteBuffer()
        Configuration(voters: voters).encode(into: &ownerState)
        ownerState.writeImmutableBuffer(image.encoded(at: featureLevel))
        let kept = try onDisk { () throws(DiskError) in try salvage.install(applied: AppliedPosition(released), ownerState: ownerState) }
        let offsets = salvage.offsets
        let found =
            offsets.isEmpty
            ? "found no records in its files, so it continues at offset \(offsets.upperBound): reset the offsets of its consumer groups"
            : "rebuilt the manifest with offsets \(offsets.lowerBound) to \(offsets.upperBound - 1) from the segment files"
        return found + kept.map { "; left out the damaged batches of a file, which is kept as \($0)" }.joined()
    }

    /// A damaged marker counts as an abort, so that `read_committed` consumers get no record that may have been aborted.
    static func isCommit(_ marker: ByteBuffer) -> Bool {
        do throws(RecordsError) {
            let batch = try RecordBatch(parsing: marker)
            guard batch.hasValidChecksum, case .commit = try batch.controlMarker() else { return false }
            return true
        } catch {
            return false
        }
    }
}

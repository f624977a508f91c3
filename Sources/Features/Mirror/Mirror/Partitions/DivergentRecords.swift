import Environment
import Gateway
import KafkaRecords
import NIOCore
import Storage

/// Saves the records that only the mirror has to a file on its leader, before a fresh copy discards them. The file is a log segment.
final class DivergentRecords {
    private static let directory = "diverged"
    private static let pieceBytes = 1 << 20

    private let partition: MirroredPartition
    private let path: String
    private let firstOffset: Int64
    private var offset: Int64
    private var size: Int64 = 0
    private var isWorking = false
    private var retryAt = Instant.origin
    private(set) var failure: String?

    init(_ partition: MirroredPartition, from divergedAt: Int64) {
        self.partition = partition
        firstOffset = max(divergedAt, partition.log.startOffset)
        offset = firstOffset
        // A topic's name may take a whole file name. The Raft group tells one copy of the topic from the next.
        // `martlet dump segment` would take a leading number for the lowest offset, and the first batch may begin before `firstOffset`.
        path = "\(Self.directory)/\(partition.key)/from-\(firstOffset)-of-\(partition.log.group).log"
    }

    func advance(_ progress: MirrorProgress) {
        let host = partition.host
        let end = partition.log.endOffset
        guard !isWorking, partition.now >= retryAt else { return }
        guard offset < end else {
            var next = progress
            next.savedFile = size > 0 ? "\(path) in the data directory of node \(host.node)" : "no file, because they are deleted"
            return partition.save(next)
        }
        guard host.hasMemory else { return partition.wakeAfterPause() }
        isWorking = true
        host.countBuffered(Self.pieceBytes)
        partition.log.read(from: offset, bytesMax: Self.pieceBytes) { [self, path, size, reserve = host.freeBytesMin] read in
            partition.host.runtime.runOnLane(partition.host.runtime.environment.cleaningLane) { environment in
                Result { try Self.write(read.get(), to: path, at: size, logEnd: end, freeBytesMin: reserve, on: environment.disk) }
            } done: { [self] in
                finish($0)
            }
        }
    }

    private func finish(_ written: Result<(offset: Int64, size: Int64), any Error>) {
        isWorking = false
        partition.host.countBuffered(-Self.pieceBytes)
        switch written {
        case .success(let next):
            offset = next.offset
            size = next.size
            failure = nil
        case .failure(let error):
            // After a failed sync, any part of the file may be lost.
            offset = firstOffset
            size = 0
            failure = "they cannot be saved: \(error)"
            retryAt = partition.now + partition.host.pacing.metadataInterval
        }
        partition.wake()
    }

    /// Blocks.
    private static func write(
        _ batches: ByteBuffer, to path: String, at position: Int64, logEnd: Int64, freeBytesMin: Int64, on disk: any Disk
    ) throws -> (offset: Int64, size: Int64) {
        let folder = path.split(separator: "/").dropLast().joined(separator: "/")
        try disk.createDirectory(folder)
        let file = try disk.open(path, .create)
        let fits = try disk.freeBytes() - Int64(batches.readableBytes) >= freeBytesMin
        try file.truncate(to: fits ? position : 0)
        guard fits else { throw DiskError(.noSpace, operation: "write", path: path) }
        try batches.withUnsafeReadableBytes { try file.write(at: position, [$0]) }
        try file.sync()
        if position == 0 { try disk.syncPath(folder) }
        return (try RecordBatch.all(in: batches).last?.header.nextOffset ?? logEnd, position + Int64(batches.readableBytes))
    }
}

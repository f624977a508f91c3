package import Environment
import KafkaProtocol
package import NIOCore
import RecordLog

/// A byte range of a file, as part of a response. A real node sends it from the page cache (`sendfile`), and the simulator reads it. It
/// keeps the file open until the bytes are sent. They must not change meanwhile, which holds because segments are append-only.
package struct DiskRegion: KafkaProtocol.FileRegion {
    package let file: any DiskFile
    package let offset: Int64
    package let count: Int
    private var lease: FileLeases.Lease?

    package init(file: any DiskFile, offset: Int64, count: Int) {
        self.file = file
        self.offset = offset
        self.count = count
    }
}

extension DiskRegion {
    /// Keeps the file open only if the budget has a descriptor for it.
    init(_ region: SegmentRegion, within budget: ResponseFiles?) {
        let lease = budget?.leases.take()
        let file: any DiskFile = if let budget, lease == nil { ClosedFile(region.file.path, on: budget.disk) } else { region.file.cached }
        self.init(file: file, offset: region.position, count: region.count)
        self.lease = lease
    }

    /// Whether the region holds no descriptor. Its bytes must be copied before they are sent.
    package var isClosed: Bool { file is ClosedFile }

    /// Reads the bytes into memory. Blocks.
    package func read() throws(DiskError) -> ByteBuffer {
        var buffer = ByteBuffer()
        var failure: DiskError?
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { space in
            failure = fill(UnsafeMutableRawBufferPointer(rebasing: space[..<count]), from: offset)
            return failure == nil ? count : 0
        }
        if let failure { throw failure }
        return buffer
    }

    /// Loads the bytes into the page cache, so that sending them does not wait for the disk. Blocks.
    package func load() throws(DiskError) {
        // Small enough to stay in the processor's cache.
        var piece = [UInt8](repeating: 0, count: min(count, 128 << 10))
        var done = 0
        while done < count {
            let wanted = min(piece.count, count - done)
            let failure = piece.withUnsafeMutableBytes {
                fill(UnsafeMutableRawBufferPointer(rebasing: $0[..<wanted]), from: offset + Int64(done))
            }
            if let failure { throw failure }
            done += wanted
        }
    }

    /// - Returns: the error if the read failed or did not fill `space`.
    private func fill(_ space: UnsafeMutableRawBufferPointer, from start: Int64) -> DiskError? {
        do throws(DiskError) {
            let inputOutputError: Int32 = 5
            return try file.read(at: start, into: space) == space.count
                ? nil : DiskError(.io(inputOutputError), operation: "read", path: file.path)
        } catch {
            return error
        }
    }
}

/// The budget for the files that responses keep open, and the disk on which the others are opened again.
struct ResponseFiles: Sendable {
    let leases: FileLeases
    let disk: any Disk
}

import CChecksums
import Environment
package import NIOCore
import Synchronization

/// A part of a checkpoint that rarely changes. It is written once, to two files that are named after its content.
///
/// A page whose files are durable can be *evicted* from memory. Only its log's core does that, between two entries, so replay can rely on a
/// page that it has loaded.
package final class CheckpointPage: Sendable {
    /// Two independent hashes of the bytes. Pages with the same id are taken to be equal, so 32 bits would not do.
    struct ID: Hashable, Sendable {
        var hash: UInt64
        var checksum: UInt32

        init(hash: UInt64, checksum: UInt32) {
            self.hash = hash
            self.checksum = checksum
        }

        init(of bytes: ByteBuffer) {
            self = bytes.withUnsafeReadableBytes { raw in
                // FNV-1a.
                var hash: UInt64 = 0xcbf2_9ce4_8422_2325
                for byte in raw { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
                return ID(hash: hash, checksum: martlet_crc32c(0, raw.baseAddress, raw.count))
            }
        }
    }

    private struct State {
        var bytes: ByteBuffer?
        /// Where the files are; nil unless the page has been evicted.
        var home: PageDirectory?
    }

    let id: ID
    /// Not 0.
    let byteCount: Int
    private let state: Mutex<State>

    /// Copies the bytes, so that the page keeps no larger buffer in memory.
    package init(_ bytes: ByteBuffer) {
        id = ID(of: bytes)
        byteCount = bytes.readableBytes
        state = Mutex(State(bytes: ByteBuffer(bytes: bytes.readableBytesView)))
    }

    package var isInMemory: Bool { state.withLock { $0.bytes != nil } }

    /// Only for a page that is known to be in memory.
    package var loadedBytes: ByteBuffer {
        guard let bytes = state.withLock({ $0.bytes }) else { violated("a page must be loaded before it is used") }
        return bytes
    }

    /// Blocks if the page is evicted, which it then stays.
    package func read() throws(UnreadablePage) -> ByteBuffer {
        let known = state.withLock { $0 }
        guard known.bytes == nil, let home = known.home else { return known.bytes ?? loadedBytes }
        do throws(RecordLogError) {
            return try home.read(id).bytes
        } catch {
            // A checkpoint loads a page before it removes its files.
            if let bytes = state.withLock({ $0.bytes }) { return bytes }
            throw UnreadablePage(cause: error)
        }
    }

    /// Keeps the page in memory until it is evicted again. Blocks.
    package func load() throws(UnreadablePage) {
        let bytes = try read()
        state.withLock { $0.bytes = bytes }
    }

    /// Puts the bytes of a lost page back into memory, from where a checkpoint writes its files again.
    /// - Returns: false if they are not this page's.
    package func restore(_ bytes: ByteBuffer) -> Bool {
        guard ID(of: bytes) == id else { return false }
        state.withLock { $0.bytes = bytes }
        return true
    }

    func evict(to home: PageDirectory) { state.withLock { $0 = State(bytes: nil, home: home) } }
}

/// Neither file of an evicted ``CheckpointPage`` can be read.
package struct UnreadablePage: Error, CustomStringConvertible {
    let cause: RecordLogError

    package var isShortage: Bool { cause.isShortage }
    package var description: String { isShortage ? "\(cause)" : "\(cause), and its copy cannot be read either" }

    /// As the failure of a checkpoint.
    func diskError(in directory: String) -> DiskError {
        if case .disk(let error) = cause, isShortage { return error }
        return DiskError(.io(5), operation: "read a page (\(self)) of", path: directory)
    }
}

/// Reads the page files in a log's directory. Its functions block.
struct PageDirectory: Sendable {
    let disk: any Disk
    let path: String

    /// A larger page is treated as corrupt.
    private static let pageBytesMax = 16 << 20

    func paths(of id: CheckpointPage.ID) -> [String] { SegmentFiles.pages(id).map { "\(path)/\($0)" } }

    /// Reads the first file, or else its copy.
    /// - Throws: what is wrong with the first file.
    func read(_ id: CheckpointPage.ID) throws(RecordLogError) -> (bytes: ByteBuffer, isFromCopy: Bool) {
        let paths = paths(of: id)
        let failure: RecordLogError
        do throws(RecordLogError) { return (try read(id, at: paths[0]), false) } catch { failure = error }
        if failure.isShortage { throw failure }
        do throws(RecordLogError) { return (try read(id, at: paths[1]), true) } catch { throw error.isShortage ? error : failure }
    }

    func read(_ id: CheckpointPage.ID, at file: String) throws(RecordLogError) -> ByteBuffer {
        let bytes: ByteBuffer
        do throws(DiskError) {
            bytes = ByteBuffer(bytes: try disk.contents(file, max: Self.pageBytesMax) ?? [])
        } catch {
            throw error.kind == .notFound ? .manifestCorrupt(file: file, reason: "this page of the manifest is missing") : .disk(error)
        }
        guard bytes.readableBytes > 0, CheckpointPage.ID(of: bytes) == id else {
            throw .manifestCorrupt(file: file, reason: "its checksum does not match")
        }
        return bytes
    }
}

import CLinuxEvents
import DequeModule
import Glibc
import NIOCore

/// The buffers and file regions that wait to be sent on one socket.
struct SocketWrites {
    private struct Write {
        var data: IOData
        var promise: EventLoopPromise<Void>?
    }

    /// The most buffers in one system call (Linux: UIO_MAXIOV).
    private static let piecesMax = 1024
    /// An empty queue keeps its memory only if it has never held more writes than this.
    private static let keptMax = 64

    private var writes: Deque<Write> = []
    private var hasGrown = false
    /// How many of the first writes may be sent.
    private var flushed = 0
    private(set) var bytes = 0

    var hasFlushed: Bool { flushed > 0 }

    mutating func add(_ data: IOData, promise: EventLoopPromise<Void>?) {
        bytes += data.readableBytes
        writes.append(Write(data: data, promise: promise))
        if writes.count > Self.keptMax { hasGrown = true }
    }

    mutating func flush() { flushed = writes.count }

    /// Sends flushed bytes, with at most one system call.
    /// - Returns: the promises of the writes that are now complete; nil if the socket's buffer is full.
    mutating func send(on socket: Int32) throws -> [EventLoopPromise<Void>]? {
        let result: (count: Int, errno: Int32) =
            switch writes[0].data {
            case let data where data.readableBytes == 0: (0, 0)
            case .byteBuffer: sendBuffers(on: socket)
            case .fileRegion(let region): try Self.send(region, on: socket)
            }
        if result.count >= 0 { return remove(result.count) }
        if result.errno == EAGAIN { return nil }
        if result.errno == EINTR { return [] }
        throw IOError(errnoCode: result.errno, reason: "send")
    }

    /// - Returns: the promises of the dropped writes.
    mutating func removeAll() -> [EventLoopPromise<Void>] {
        defer { self = SocketWrites() }
        return writes.compactMap(\.promise)
    }

    private func sendBuffers(on socket: Int32) -> (count: Int, errno: Int32) {
        if flushed == 1, case .byteBuffer(let buffer) = writes[0].data {
            return buffer.withUnsafeReadableBytes { (Glibc.send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)), errno) }
        }
        return withUnsafeTemporaryAllocation(of: iovec.self, capacity: min(flushed, Self.piecesMax)) { pieces in
            var count = 0
            while count < min(flushed, Self.piecesMax), case .byteBuffer(let buffer) = writes[count].data {
                // The pointer stays valid, because the queue keeps the buffer.
                pieces[count] = buffer.withUnsafeReadableBytesWithStorageManagement { bytes, _ in
                    iovec(iov_base: UnsafeMutableRawPointer(mutating: bytes.baseAddress), iov_len: bytes.count)
                }
                count += 1
            }
            var message = msghdr()
            message.msg_iov = pieces.baseAddress
            message.msg_iovlen = count
            return (sendmsg(socket, &message, Int32(MSG_NOSIGNAL)), errno)
        }
    }

    private static func send(_ region: FileRegion, on socket: Int32) throws -> (count: Int, errno: Int32) {
        try region.fileHandle.withUnsafeFileDescriptor { file in
            var offset = off_t(region.readerIndex)
            let count = sendfile(socket, file, &offset, region.readableBytes)
            guard count != 0 else { throw IOError(errnoCode: EIO, reason: "a file is shorter than the region to send") }
            return (count, errno)
        }
    }

    private mutating func remove(_ count: Int) -> [EventLoopPromise<Void>] {
        bytes -= count
        var left = count
        var complete = [EventLoopPromise<Void>]()
        while flushed > 0, writes[0].data.readableBytes <= left {
            let write = writes.removeFirst()
            left -= write.data.readableBytes
            flushed -= 1
            if let promise = write.promise { complete.append(promise) }
        }
        if left > 0 { writes[0].data.moveReaderIndex(forwardBy: left) }
        if hasGrown, writes.isEmpty { self = SocketWrites() }
        return complete
    }
}

import DequeModule
import Environment
import Glibc
import NIOCore

/// Paces the output from a connection to its TLS handler: reads file regions, splits large buffers, and writes only while the channel is
/// writable.
///
/// The TLS handler holds two copies of everything that it is given, so even a 50 MB response is passed on in pieces of 64 KiB as the socket
/// drains. The channel's writability does not reflect the data that waits here, so this handler reports backpressure itself, with
/// ``OutputRoom``. Confined to its loop.
final class PacedOutput: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = ByteBuffer

    /// Four TLS records.
    static let pieceBytes = 4 * 16384

    private struct Waiting {
        var data: IOData
        var promise: EventLoopPromise<Void>?
    }

    private let bytesMax: Int
    private var waiting: Deque<Waiting> = []
    /// The total size of `waiting`.
    private var bytesWaiting = 0
    /// Bytes passed on since the last flush.
    private var bytesUnflushed = 0
    private var isFull = false
    private var isPumping = false

    /// - Parameter bytesMax: the high watermark. Backpressure starts above it, and ends when half of it is left.
    init(bytesMax: Int) { self.bytesMax = bytesMax }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let data = unwrapOutboundIn(data)
        let count = data.readableBytes
        // The fast path for small responses.
        if waiting.isEmpty, case .byteBuffer(let bytes) = data, bytesUnflushed + count <= Self.pieceBytes, context.channel.isWritable {
            bytesUnflushed += count
            context.write(wrapOutboundOut(bytes), promise: promise)
            return
        }
        waiting.append(Waiting(data: data, promise: promise))
        bytesWaiting += count
        reportWritable(context)
    }

    func flush(context: ChannelHandlerContext) {
        bytesUnflushed = 0
        context.flush()
        pump(context)
    }

    /// Resumes writing when the channel is writable again. The event is not forwarded, because ``OutputRoom`` replaces it.
    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { pump(context) }
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode != .input { dropAll() }
        context.close(mode: mode, promise: promise)
    }

    func channelInactive(context: ChannelHandlerContext) {
        dropAll()
        context.fireChannelInactive()
    }

    func handlerRemoved(context: ChannelHandlerContext) { dropAll() }

    private func pump(_ context: ChannelHandlerContext) {
        // A flush can trigger a writability change, which calls this function again.
        guard !isPumping else { return }
        isPumping = true
        defer { isPumping = false }
        while !waiting.isEmpty, context.channel.isWritable {
            do {
                let (piece, promise) = try nextPiece(context.channel.allocator)
                bytesWaiting -= piece.readableBytes
                context.writeAndFlush(wrapOutboundOut(piece), promise: promise)
            } catch {
                // The response's length has already been written, so the connection must be closed.
                dropAll()
                context.fireErrorCaught(error)
                context.close(promise: nil)
                return
            }
        }
        reportWritable(context)
    }

    /// The next piece. If it is the last piece of a write, that write's promise comes with it.
    private func nextPiece(_ allocator: ByteBufferAllocator) throws -> (ByteBuffer, EventLoopPromise<Void>?) {
        let piece: ByteBuffer
        switch waiting[0].data {
        case .byteBuffer(var bytes):
            guard bytes.readableBytes > Self.pieceBytes, let slice = bytes.readSlice(length: Self.pieceBytes) else {
                return (bytes, waiting.removeFirst().promise)
            }
            piece = slice
            waiting[0].data = .byteBuffer(bytes)
        case .fileRegion(var region):
            piece = try Self.read(region, min(region.readableBytes, Self.pieceBytes), allocator)
            region.moveReaderIndex(forwardBy: piece.readableBytes)
            if region.readableBytes == 0 { return (piece, waiting.removeFirst().promise) }
            waiting[0].data = .fileRegion(region)
        }
        return (piece, nil)
    }

    private static func read(_ region: FileRegion, _ count: Int, _ allocator: ByteBufferAllocator) throws -> ByteBuffer {
        var bytes = allocator.buffer(capacity: count)
        try region.fileHandle.withUnsafeFileDescriptor { descriptor in
            while bytes.readableBytes < count {
                let done = bytes.readableBytes
                let offset = region.readerIndex + done
                var taken = 0
                var code = 0 as Int32
                bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: 0) { memory in
                    taken = pread(descriptor, memory.baseAddress, count - done, off_t(offset))
                    code = errno
                    return max(0, taken)
                }
                if taken == 0 { throw FileEnded(offset: offset) }
                if taken < 0, code != EINTR { throw IOError(errnoCode: code, reason: "reading the records of a response") }
            }
        }
        return bytes
    }

    struct FileEnded: Error, CustomStringConvertible {
        let offset: Int
        var description: String { "a file ends at \(offset), before the region that was to be sent" }
    }

    private func reportWritable(_ context: ChannelHandlerContext) {
        if isFull ? bytesWaiting <= bytesMax / 2 : bytesWaiting > bytesMax {
            isFull.toggle()
            context.fireUserInboundEventTriggered(OutputRoom(isThere: !isFull))
        }
    }

    private func dropAll() {
        while let write = waiting.popFirst() { write.promise?.fail(ChannelError.ioOnClosedChannel) }
        bytesWaiting = 0
    }
}

/// The event with which ``PacedOutput`` reports whether a connection may write more. It replaces the channel's writability.
struct OutputRoom {
    var isThere: Bool
}

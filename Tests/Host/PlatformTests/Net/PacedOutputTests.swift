import Environment
import Glibc
import NIOCore
import NIOEmbedded
import Testing

@testable import ClientListeners

/// An encrypting handler's part is played by the embedded channel: it takes buffers only.
@Suite struct PacedOutputTests {
    private final class WritabilityRecorder: ChannelInboundHandler {
        typealias InboundIn = Never
        var seen: [Bool] = []
        var errors: [String] = []
        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if let room = event as? OutputRoom { seen.append(room.isThere) }
        }
        func errorCaught(context: ChannelHandlerContext, error: any Error) { errors.append("\(error)") }
    }

    private let channel = EmbeddedChannel()
    private let rooms = WritabilityRecorder()

    init() throws {
        try channel.pipeline.syncOperations.addHandlers([PacedOutput(bytesMax: 1_000_000), rooms])
        try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    }

    private func buffer(_ count: Int, _ first: Int = 0) -> ByteBuffer {
        ByteBuffer(bytes: (0..<count).map { UInt8(truncatingIfNeeded: $0 + first) })
    }

    private func taken() throws -> [ByteBuffer] {
        var pieces: [ByteBuffer] = []
        while let piece = try channel.readOutbound(as: ByteBuffer.self) { pieces.append(piece) }
        return pieces
    }

    private func file(_ bytes: ByteBuffer) throws -> NIOFileHandle {
        var template = Array("/tmp/martlet-test-XXXXXX\0".utf8CString)
        let descriptor = mkstemp(&template)
        unlink(&template)
        let written = bytes.withUnsafeReadableBytes { pwrite(descriptor, $0.baseAddress, $0.count, 0) }
        try #require(written == bytes.readableBytes)
        return NIOFileHandle(_deprecatedTakingOwnershipOfDescriptor: descriptor)
    }

    @Test func aSmallAnswerPassesAtOnce() throws {
        try channel.writeOutbound(IOData.byteBuffer(buffer(10)))
        #expect(try taken() == [buffer(10)])
    }

    @Test func filesAndLargeBuffersLeaveInOrderAndInPieces() throws {
        let handle = try file(buffer(300_000, 7))
        defer { #expect(throws: Never.self) { try handle.close() } }
        let region = FileRegion(fileHandle: handle, readerIndex: 1000, endIndex: 251_000)
        let sent = channel.eventLoop.makePromise(of: Void.self)
        channel.write(IOData.byteBuffer(buffer(5)), promise: nil)
        channel.write(IOData.fileRegion(region), promise: sent)
        channel.write(IOData.byteBuffer(buffer(200_000)), promise: nil)
        channel.write(IOData.byteBuffer(buffer(3)), promise: nil)
        channel.flush()
        let pieces = try taken()
        #expect(pieces.allSatisfy { $0.readableBytes <= PacedOutput.pieceBytes })
        var all = ByteBuffer()
        for piece in pieces { all.writeImmutableBuffer(piece) }
        let expected = [buffer(5), ByteBuffer(bytes: buffer(300_000, 7).readableBytesView[1000..<251_000]), buffer(200_000), buffer(3)]
        #expect(all == expected.reduce(into: ByteBuffer()) { $0.writeImmutableBuffer($1) })
        try sent.futureResult.wait()
    }

    @Test func outputIsLimitedToWhatTheSocketAcceptsAndWritabilityIsReported() throws {
        channel.isWritable = false
        for _ in 0..<11 { channel.write(IOData.byteBuffer(buffer(100_000)), promise: nil) }
        channel.flush()
        #expect(try taken().isEmpty)
        #expect(rooms.seen == [false])
        channel.isWritable = true
        channel.pipeline.fireChannelWritabilityChanged()
        #expect(try taken().reduce(0) { $0 + $1.readableBytes } == 1_100_000)
        #expect(rooms.seen == [false, true])
    }

    @Test func aFileThatIsTooShortEndsTheConnection() throws {
        let handle = try file(buffer(10))
        defer { #expect(throws: Never.self) { try handle.close() } }
        let sent = channel.eventLoop.makePromise(of: Void.self)
        channel.write(IOData.fileRegion(FileRegion(fileHandle: handle, readerIndex: 0, endIndex: 11)), promise: sent)
        channel.flush()
        #expect(!channel.isActive)
        #expect(rooms.errors == ["a file ends at 10, before the region that was to be sent"])
        #expect(throws: (any Error).self) { try sent.futureResult.wait() }
    }

    @Test func queuedOutputIsDroppedWithTheConnection() throws {
        channel.isWritable = false
        let sent = channel.eventLoop.makePromise(of: Void.self)
        channel.write(IOData.byteBuffer(buffer(10)), promise: sent)
        try channel.close().wait()
        #expect(throws: (any Error).self) { try sent.futureResult.wait() }
    }
}

internal import NIOCore

/// A decoder's output buffer. It grows by doubling, and rejects output above its limit.
struct DecompressedBytes {
    private(set) var buffer = ByteBuffer()
    /// Whether every client can decode the compressed input. These decoders accept more framings than Kafka's Java client and older
    /// releases of other clients do. Such a client would be stuck on the batch forever.
    var isReadByAll = true
    private let limit: Int

    /// The minimum free space to offer a decoder per call.
    private static let stepBytes = 4096

    /// The cap on any limit: a buffer cannot hold 4 GiB, and grows in powers of two.
    private static let limitMax = 1 << 30

    /// - Parameter compressedCount: bytes of input, from which the first allocation is guessed.
    init(limit: Int, compressedCount: Int) {
        self.limit = min(max(0, limit), Self.limitMax)
        let (guess, overflow) = compressedCount.multipliedReportingOverflow(by: 4)
        buffer.reserveCapacity(min(self.limit, overflow ? compressedCount : max(guess, Self.stepBytes)))
    }

    /// Bytes left until the limit.
    var room: Int { limit - buffer.readableBytes }

    /// Passes free space of at least `count` bytes to `body`, which returns the number of bytes that it wrote.
    ///
    /// The space may extend one byte past the limit, so that oversized output can be detected.
    mutating func write(atLeast count: Int = 1, _ body: (UnsafeMutableRawBufferPointer) -> Int) throws(RecordsError) {
        guard count <= room + 1 else { throw .tooLarge(size: buffer.readableBytes + count, limit: limit) }
        let offered = room + 1
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: max(count, min(Self.stepBytes, offered))) { space in
            body(UnsafeMutableRawBufferPointer(rebasing: space.prefix(offered)))
        }
        if room < 0 { throw .tooLarge(size: buffer.readableBytes, limit: limit) }
    }

    mutating func append(_ bytes: UnsafeRawBufferPointer) throws(RecordsError) {
        guard bytes.count <= room else { throw .tooLarge(size: buffer.readableBytes + bytes.count, limit: limit) }
        buffer.writeBytes(bytes)
    }
}

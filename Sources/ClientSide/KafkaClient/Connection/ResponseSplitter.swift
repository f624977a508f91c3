import NIOCore

/// Splits the bytes from a node into responses. Each is a 4-byte big-endian length followed by that many bytes.
///
/// A response that fits within one read is a slice of that read. A longer one is copied into a single buffer of exactly its length.
struct ResponseSplitter {
    struct InvalidLength: Error {
        let length: Int32
    }

    private let answerBytesMax: Int
    private var current = ByteBuffer()
    /// The first bytes of a length prefix that is split across reads.
    private var prefix: UInt32 = 0
    private var prefixBytes = 0
    /// A response that is split across reads, and the number of bytes still missing.
    private var partial: ByteBuffer?
    private var missing = 0

    init(answerBytesMax: Int) { self.answerBytesMax = answerBytesMax }

    /// Adds the bytes of a read. Call it only after ``next()`` has returned nil.
    mutating func append(_ bytes: ByteBuffer) { current = bytes }

    /// The next complete response, without its length prefix; nil if more bytes are needed.
    mutating func next() throws(InvalidLength) -> ByteBuffer? {
        while current.readableBytes > 0 {
            if var begun = partial.take() {
                let count = min(missing, current.readableBytes)
                if var part = current.readSlice(length: count) { begun.writeBuffer(&part) }
                missing -= count
                if missing == 0 { return begun }
                partial = begun
                continue
            }
            guard let length = readLength() else { continue }
            guard length >= 4, Int(length) <= answerBytesMax else { throw InvalidLength(length: length) }
            if let whole = current.readSlice(length: Int(length)) { return whole }
            partial = ByteBufferAllocator().buffer(capacity: Int(length))
            missing = Int(length)
        }
        // Release the read buffer, so that an idle connection does not retain it.
        current = ByteBuffer()
        return nil
    }

    private mutating func readLength() -> Int32? {
        if prefixBytes == 0, let length = current.readInteger(as: Int32.self) { return length }
        while let byte = current.readInteger(as: UInt8.self) {
            prefix = prefix << 8 | UInt32(byte)
            prefixBytes += 1
            guard prefixBytes == 4 else { continue }
            defer {
                prefix = 0
                prefixBytes = 0
            }
            return Int32(bitPattern: prefix)
        }
        return nil
    }
}

import DisplayText
import Foundation
import NIOCore

/// Buffers lines for standard output. One system call per record would cost more than everything else.
struct OutputBuffer {
    private let bytesMax: Int
    private var bytes = ByteBuffer()
    let encoder: JSONEncoder
    private let endsOnFailure: Bool
    private var failure: Console.Failure?

    /// - Parameter endsOnFailure: whether a failed write ends the program at once. Otherwise the rest is dropped, and ``finish()`` throws.
    /// - Parameter bytesMax: the size at which the buffer is written.
    init(endsOnFailure: Bool = true, bytesMax: Int = 256 << 10) {
        self.bytesMax = bytesMax
        self.endsOnFailure = endsOnFailure
        encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    }

    /// Appends the bytes unchanged, and a newline.
    mutating func line(_ text: ByteBufferView?) {
        if let text { bytes.writeBytes(text) }
        endLine()
    }

    mutating func line(_ text: String) {
        bytes.writeString(text)
        endLine()
    }

    /// The encoder leaves some characters that a terminal obeys. `plain` writes them as JSON's escapes.
    mutating func json(_ value: some Encodable) throws { line(String(decoding: try encoder.encode(value), as: UTF8.self).plain()) }

    /// Appends part of a line.
    mutating func append(_ part: ByteBuffer) {
        bytes.writeImmutableBuffer(part)
        if bytes.readableBytes >= bytesMax { flush() }
    }

    mutating func append(_ part: String) { append(ByteBuffer(string: part)) }

    /// Removes the buffered bytes, for a caller that writes them itself.
    mutating func take() -> ByteBuffer {
        defer { bytes = ByteBuffer() }
        return bytes
    }

    mutating func flush() {
        guard bytes.readableBytes > 0 else { return }
        failure = failure ?? Console.failure(writing: Data(bytes.readableBytesView))
        if endsOnFailure, let failure { failure.endProgram() }
        bytes.clear()
    }

    mutating func finish() throws(Console.Failure) {
        flush()
        if let failure { throw failure }
    }

    private mutating func endLine() {
        bytes.writeInteger(UInt8(ascii: "\n"))
        if bytes.readableBytes >= bytesMax { flush() }
    }
}

import Foundation
import NIOCore

/// Buffers lines for standard output. One system call per record would cost more than everything else.
struct OutputBuffer {
    private static let bytesMax = 256 << 10

    private var bytes = ByteBuffer()
    let encoder: JSONEncoder
    private let endsOnFailure: Bool
    private var failure: Console.Failure?

    /// - Parameter endsOnFailure: whether a failed write ends the program at once. Otherwise the rest is dropped, and ``finish()`` throws.
    init(endsOnFailure: Bool = true) {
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

    mutating func json(_ value: some Encodable) throws {
        bytes.writeBytes(try encoder.encode(value))
        endLine()
    }

    /// Appends part of a line.
    mutating func append(_ part: ByteBuffer) {
        bytes.writeImmutableBuffer(part)
        if bytes.readableBytes >= Self.bytesMax { flush() }
    }

    mutating func append(_ part: String) { append(ByteBuffer(string: part)) }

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
        if bytes.readableBytes >= Self.bytesMax { flush() }
    }
}

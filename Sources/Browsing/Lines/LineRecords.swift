package import KafkaClient
package import NIOCore

/// Turns lines into records. With a key separator, it holds the lines back until one has it, so that a wrong separator sends nothing.
package struct LineRecords {
    /// No line has the key separator.
    package struct MissingSeparator: Error {
        package var lineCount: Int
        /// The start of the first line.
        package var firstLine: String
    }

    /// The command fails if the input has no separator within so many bytes.
    private static let heldBytesMax = 4 << 20

    private let common: ProducerRecord
    private let separator: [UInt8]?
    private let linesAreKeys: Bool
    private let emptyIsNull: Bool
    private var held: [ProducerRecord] = []
    private var heldBytes = 0
    private var lineCount = 0
    private var keylessCount = 0
    private var firstKeylessLine: Int?

    /// - Parameters:
    ///   - common: what all records share.
    ///   - linesAreKeys: whether each line is the key of a tombstone.
    package init(_ common: ProducerRecord, keySeparator: [UInt8]?, linesAreKeys: Bool, emptyIsNull: Bool) {
        self.common = common
        separator = keySeparator
        self.linesAreKeys = linesAreKeys
        self.emptyIsNull = emptyIsNull
    }

    package var isHoldingBack: Bool { !held.isEmpty }

    /// Returns the records that may be sent now.
    package mutating func take(_ lines: [ByteBuffer]) throws -> [ProducerRecord] {
        for line in lines {
            lineCount += 1
            var record = common
            if linesAreKeys {
                if line.readableBytes == 0 { continue }
                record.key = line
            } else if let separator {
                (record.key, record.value) = split(line, at: separator)
            } else {
                record.value = line
            }
            if emptyIsNull, record.key?.readableBytes == 0 { record.key = nil }
            if emptyIsNull, record.value?.readableBytes == 0 { record.value = nil }
            held.append(record)
        }
        guard keylessCount == lineCount else {
            defer { held = [] }
            return held
        }
        heldBytes += lines.reduce(0) { $0 + $1.readableBytes + 1 }
        if heldBytes > Self.heldBytesMax { throw missingSeparator }
        return []
    }

    /// Call it at the end of the input.
    ///
    /// - Returns: a note about lines without a separator, if there were any.
    /// - Throws: if no line had the separator.
    package func finish() throws -> String? {
        if isHoldingBack { throw missingSeparator }
        return firstKeylessLine.map { "no key separator in \(keylessCount) of \(lineCount) lines, first in line \($0): sent without a key" }
    }

    private var missingSeparator: MissingSeparator {
        let first = held.first?.value.map { String(decoding: $0.readableBytesView.prefix(80), as: UTF8.self) } ?? ""
        return MissingSeparator(lineCount: lineCount, firstLine: first)
    }

    private mutating func split(_ line: ByteBuffer, at separator: [UInt8]) -> (key: ByteBuffer?, value: ByteBuffer) {
        guard let position = line.withUnsafeReadableBytes({ $0.position(of: separator, from: 0) }) else {
            keylessCount += 1
            firstKeylessLine = firstKeylessLine ?? lineCount
            return (nil, line)
        }
        var value = line
        let key = value.readSlice(length: position)
        value.moveReaderIndex(forwardBy: separator.count)
        return (key, value)
    }
}

import ClusterTools
import KafkaClient
import NIOCore

/// Turns lines into records. With a key separator, it holds the lines back until one has it, so that a wrong separator sends nothing.
struct LineRecords {
    /// The command fails if the input has no separator within so many bytes.
    private static let heldBytesMax = 4 << 20

    private let common: ProducerRecord
    private let separator: (written: String, bytes: [UInt8])?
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
    init(_ common: ProducerRecord, keySeparator: String?, linesAreKeys: Bool, emptyIsNull: Bool) {
        self.common = common
        separator = keySeparator.map { ($0, EscapedBytes.read($0.utf8)) }
        self.linesAreKeys = linesAreKeys
        self.emptyIsNull = emptyIsNull
    }

    var isHoldingBack: Bool { !held.isEmpty }

    /// Returns the records that may be sent now.
    mutating func take(_ lines: [ByteBuffer]) throws -> [ProducerRecord] {
        for line in lines {
            lineCount += 1
            var record = common
            if linesAreKeys {
                if line.readableBytes == 0 { continue }
                record.key = line
            } else if let separator {
                (record.key, record.value) = split(line, at: separator.bytes)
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
    func finish() throws -> String? {
        if isHoldingBack { throw missingSeparator }
        return firstKeylessLine.map { "no key separator in \(keylessCount) of \(lineCount) lines, first in line \($0): sent without a key" }
    }

    private var missingSeparator: KafkaClientError {
        let first = held.first?.value.map { String(decoding: $0.readableBytesView.prefix(80), as: UTF8.self) } ?? ""
        return .invalid(
            "no line has the key separator '\((separator?.written ?? "").plain())', so nothing was sent; "
                + "the first of \(lineCount) is '\(first.plain())'")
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

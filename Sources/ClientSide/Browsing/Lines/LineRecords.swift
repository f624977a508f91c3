package import KafkaClient
package import NIOCore

/// Turns lines into records, and counts those that lack the key separator.
package struct LineRecords {
    private let common: ProducerRecord
    private let separator: [UInt8]?
    private let linesAreKeys: Bool
    private let emptyIsNull: Bool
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

    package mutating func take(_ lines: [ByteBuffer]) -> [ProducerRecord] {
        var records: [ProducerRecord] = []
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
            records.append(record)
        }
        return records
    }

    /// A note about the lines without a separator, if there were any.
    package var keylessNote: String? {
        firstKeylessLine.map { "no key separator in \(keylessCount) of \(lineCount) lines, first in line \($0): sent without a key" }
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

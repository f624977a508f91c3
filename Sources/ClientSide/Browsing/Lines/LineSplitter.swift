import Glibc
import KafkaClient
package import NIOCore

/// Splits input into lines as it arrives, whichever editor or shell saved it. Bytes that are not UTF-8 pass unchanged.
package struct LineSplitter {
    package enum Encoding: String, CaseIterable, Sendable {
        case auto
        case utf8 = "utf-8"
        case utf16LittleEndian = "utf-16le"
        case utf16BigEndian = "utf-16be"
        /// Byte-order marks and carriage returns are data.
        case binary
    }

    /// The limit for one record, far above what a server accepts. A longer line is an error.
    package static let recordBytesMax = 256 << 20

    private static let newline = UInt8(ascii: "\n")
    private static let carriageReturn = UInt8(ascii: "\r")

    private var encoding: Encoding
    private let delimiter: [UInt8]
    /// Bytes that wait for the encoding to be known, or for the rest of their UTF-16 character.
    private var undecoded: [UInt8] = []
    /// The line that has not ended yet.
    private var text = ByteBuffer()

    /// - Parameter delimiter: not empty; nil for a newline.
    package init(encoding: Encoding, delimiter: [UInt8]?) {
        self.encoding = encoding
        self.delimiter = delimiter ?? [Self.newline]
    }

    /// Returns the lines that these bytes complete, without their delimiters.
    ///
    /// - Parameter bytes: empty at the end of the input. The last line needs no delimiter.
    package mutating func take(_ bytes: [UInt8]) throws -> [ByteBuffer] {
        let isLast = bytes.isEmpty
        undecoded += bytes
        if encoding == .auto {
            guard isLast || undecoded.count >= 4 || undecoded.contains(Self.newline) else { return [] }
            encoding = try detectedEncoding()
        }
        let searched = max(0, text.readableBytes - delimiter.count + 1)
        text.writeBytes(try decode(isLast: isLast))
        var ranges: [Range<Int>] = []
        var start = 0
        text.withUnsafeReadableBytes { all in
            while let end = all.position(of: delimiter, from: max(start, searched)) {
                ranges.append(content(start..<end, of: all))
                start = end + delimiter.count
            }
            guard isLast, start < all.count else { return }
            // A file of nothing but a byte-order mark has no line.
            let last = content(start..<all.count, of: all)
            if !last.isEmpty { ranges.append(last) }
            start = all.count
        }
        let lines = ranges.compactMap { text.getSlice(at: text.readerIndex + $0.lowerBound, length: $0.upperBound - $0.lowerBound) }
        text.moveReaderIndex(forwardBy: start)
        text.discardReadBytes()
        guard text.readableBytes <= Self.recordBytesMax else {
            throw KafkaClientError.invalid("a line of the input has more than \(Self.recordBytesMax) bytes")
        }
        return lines
    }

    /// A line without its byte-order mark and its carriage return. Concatenated files have marks on later lines too.
    private func content(_ line: Range<Int>, of all: UnsafeRawBufferPointer) -> Range<Int> {
        guard encoding != .binary else { return line }
        var start = line.lowerBound
        var end = line.upperBound
        if end - start >= 3, all[start] == 0xEF, all[start + 1] == 0xBB, all[start + 2] == 0xBF { start += 3 }
        if start < end, end < all.count, all[end] == Self.newline, all[end - 1] == Self.carriageReturn { end -= 1 }
        return start..<end
    }

    private func detectedEncoding() throws -> Encoding {
        if undecoded.starts(with: [0xFF, 0xFE, 0, 0]) || undecoded.starts(with: [0, 0, 0xFE, 0xFF]) {
            throw KafkaClientError.invalid("the input is UTF-32: save it as UTF-8, or give --encoding binary to send its bytes unchanged")
        }
        if undecoded.starts(with: [0xFF, 0xFE]) { return .utf16LittleEndian }
        if undecoded.starts(with: [0xFE, 0xFF]) { return .utf16BigEndian }
        return .utf8
    }

    private static func units(_ bytes: ArraySlice<UInt8>, _ encoding: Encoding) -> [UInt16] {
        let high = encoding == .utf16BigEndian ? 0 : 1
        return stride(from: bytes.startIndex, to: bytes.endIndex - 1, by: 2).map {
            UInt16(bytes[$0 + high]) << 8 | UInt16(bytes[$0 + 1 - high])
        }
    }

    private mutating func decode(isLast: Bool) throws -> [UInt8] {
        guard encoding == .utf16LittleEndian || encoding == .utf16BigEndian else {
            defer { undecoded = [] }
            return undecoded
        }
        var units = Self.units(undecoded[...], encoding)
        if let last = units.last, UTF16.isLeadSurrogate(last) { units.removeLast() }
        undecoded.removeFirst(2 * units.count)
        guard let decoded = String(validating: units, as: UTF16.self), !isLast || undecoded.isEmpty else {
            throw KafkaClientError.invalid("the input is not valid \(encoding.rawValue); --encoding binary sends its bytes unchanged")
        }
        return Array(decoded.utf8)
    }
}

extension UnsafeRawBufferPointer {
    /// Where `needle`, which is not empty, first occurs at or after `start`.
    func position(of needle: [UInt8], from start: Int) -> Int? {
        guard let base = baseAddress else { return nil }
        var next = start
        while count - next >= needle.count, let found = memchr(base + next, Int32(needle[0]), count - next - needle.count + 1) {
            next = UnsafeRawPointer(found) - base
            if needle.count == 1 || memcmp(found, needle, needle.count) == 0 { return next }
            next += 1
        }
        return nil
    }
}

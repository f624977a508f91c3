import Coordination
import Environment
import KafkaProtocol
import NIOCore

/// Reads what ``PackedWriter`` wrote. Every length and count is checked against the remaining bytes before memory is allocated.
///
/// Valid only inside ``read(from:_:)``, whose buffer it points into.
struct PackedReader {
    private let source: UnsafeRawBufferPointer
    private var position = 0
    /// Interned strings, such as topic names. Thousands of groups use the same few.
    private var names: Set<Name> = []
    /// The format version of the record or image being read, which determines its fields.
    private(set) var version = 0
    private var featureLevel = FeatureLevel.first

    private init(_ source: UnsafeRawBufferPointer) { self.source = source }

    /// Calls `body` with a reader over the remaining bytes of `reader`, then advances `reader` past the bytes consumed.
    static func read<Value>(
        from reader: inout EntryReader, _ body: (inout PackedReader) throws(EntryCodingError) -> Value
    ) throws(EntryCodingError) -> Value {
        var outcome = Result<Value, EntryCodingError>.failure(short)
        var used = 0
        var level = FeatureLevel.first
        reader.buffer.withUnsafeReadableBytes { source in
            var packed = PackedReader(source)
            do throws(EntryCodingError) { outcome = .success(try body(&packed)) } catch { outcome = .failure(error) }
            used = packed.position
            level = packed.featureLevel
        }
        reader.buffer.moveReaderIndex(forwardBy: used)
        reader.note(featureLevel: level)
        return try outcome.get()
    }

    /// Reads the version that `what` was written in.
    mutating func begin(_ versions: FormatVersions, _ what: @autoclosure () -> String) throws(EntryCodingError) {
        version = Int(try byte())
        guard let level = versions.level(of: version) else {
            throw EntryCodingError(description: "\(what()) has version \(version): written by a newer Martlet; upgrade this node")
        }
        featureLevel = level
    }

    var bytesLeft: Int { source.count - position }

    mutating func byte() throws(EntryCodingError) -> UInt8 {
        guard position < source.count else { throw Self.short }
        defer { position += 1 }
        return source[position]
    }

    mutating func flag() throws(EntryCodingError) -> Bool {
        switch try byte() {
        case 0: false
        case 1: true
        case let other: throw EntryCodingError(description: "invalid boolean value \(other)")
        }
    }

    mutating func unsigned() throws(EntryCodingError) -> UInt64 {
        let first = try byte()
        if first < 0x80 { return UInt64(first) }
        var value = UInt64(first & 0x7F)
        var shift: UInt64 = 7
        while true {
            let next = try byte()
            // The tenth byte has room for one bit.
            guard shift < 63 || next <= 1 else { throw EntryCodingError(description: "a number exceeds 64 bits") }
            value |= UInt64(next & 0x7F) << shift
            if next < 0x80 {
                guard next != 0 else { throw EntryCodingError(description: "a number is encoded with redundant bytes") }
                return value
            }
            shift += 7
        }
    }

    mutating func signed() throws(EntryCodingError) -> Int64 {
        let raw = try unsigned()
        return Int64(bitPattern: raw >> 1) ^ -Int64(bitPattern: raw & 1)
    }

    /// A number written with `signed` that must fit a narrower type.
    mutating func int32() throws(EntryCodingError) -> Int32 {
        guard let value = Int32(exactly: try signed()) else { throw EntryCodingError(description: "a number exceeds 32 bits") }
        return value
    }

    /// Reads an element count, and checks that the remaining input has at least `elementBytes` for each element.
    mutating func count(elementBytes: Int = 1) throws(EntryCodingError) -> Int {
        guard let value = Int(exactly: try unsigned()), value <= bytesLeft / elementBytes else { throw Self.short }
        return value
    }

    mutating func text() throws(EntryCodingError) -> String { try text(length: count()) }

    mutating func optionalText() throws(EntryCodingError) -> String? {
        // The prefix is the length plus one, or 0 for nil.
        let announced = try unsigned()
        guard announced > 0 else { return nil }
        guard let length = Int(exactly: announced - 1), length <= bytesLeft else { throw Self.short }
        return try text(length: length)
    }

    /// Reads a string that repeats often, and interns it so that equal strings share memory.
    mutating func commonText() throws(EntryCodingError) -> String {
        let text = try text()
        // Swift stores strings of up to 15 bytes inline.
        return text.utf8.count <= 15 ? text : names.insert(Name(text)).memberAfterInsert.text
    }

    mutating func bytes() throws(EntryCodingError) -> Bytes { Bytes(try take(count())) }

    private mutating func text(length: Int) throws(EntryCodingError) -> String {
        guard let text = String(strictUTF8: try take(length)) else {
            throw EntryCodingError(description: "a string is not valid UTF-8")
        }
        return text
    }

    private mutating func take(_ length: Int) throws(EntryCodingError) -> UnsafeRawBufferPointer {
        guard length <= bytesLeft else { throw Self.short }
        defer { position += length }
        return UnsafeRawBufferPointer(rebasing: source[position..<position + length])
    }

    private static let short = EntryCodingError(description: "a record is truncated")
}

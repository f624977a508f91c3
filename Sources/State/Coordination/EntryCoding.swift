public import Environment
public import KafkaProtocol
public import NIOCore

/// The bytes are damaged, or are not a record of a version that this node knows.
public struct EntryCodingError: Error, Sendable, CustomStringConvertible {
    public var description: String

    public init(description: String) { self.description = description }
}

/// Encodes the primitive types of replicated records and images. Lengths are 32-bit, integers are big-endian, and text is UTF-8.
public struct EntryWriter {
    public var buffer: ByteBuffer
    /// The cluster's feature level, which selects the version in which records and images are written (``FormatVersions``).
    public let featureLevel: FeatureLevel

    @inlinable
    public init(capacity: Int = 0, featureLevel: FeatureLevel = .first) {
        self.featureLevel = featureLevel
        buffer = ByteBuffer()
        if capacity > 0 { buffer.reserveCapacity(capacity) }
    }

    @inlinable public mutating func int<T: FixedWidthInteger>(_ value: T) { buffer.writeInteger(value) }

    public mutating func flag(_ value: Bool) { buffer.writeInteger(UInt8(value ? 1 : 0)) }

    public mutating func text(_ value: String) {
        buffer.writeInteger(UInt32(value.utf8.count))
        buffer.writeString(value)
    }

    public mutating func optionalText(_ value: String?) {
        flag(value != nil)
        if let value { text(value) }
    }

    public mutating func bytes(_ value: ByteBuffer) {
        buffer.writeInteger(UInt32(value.readableBytes))
        buffer.writeImmutableBuffer(value)
    }

    public mutating func uuid(_ value: KafkaUUID) {
        buffer.writeInteger(value.high)
        buffer.writeInteger(value.low)
    }

    public mutating func list<T>(_ values: some Collection<T>, _ write: (inout EntryWriter, T) -> Void) {
        buffer.writeInteger(UInt32(values.count))
        for value in values { write(&self, value) }
    }

    /// Settings in order of name, so that equal maps give equal bytes.
    public mutating func settings(_ values: [String: String]) {
        list(values.sorted { $0.key < $1.key }) {
            $0.text($1.key)
            $0.text($1.value)
        }
    }
}

public struct EntryReader {
    public var buffer: ByteBuffer
    /// The highest feature level required by anything read so far. The cluster has reached it, even if this node has not learned that yet.
    public private(set) var featureLevel: FeatureLevel = .first

    @inlinable public init(_ buffer: ByteBuffer) { self.buffer = buffer }

    @inlinable
    public mutating func int<T: FixedWidthInteger>(_: T.Type = T.self) throws(EntryCodingError) -> T {
        guard let value = buffer.readInteger(as: T.self) else { throw Self.short }
        return value
    }

    public mutating func flag() throws(EntryCodingError) -> Bool { try int(UInt8.self) != 0 }

    public mutating func text() throws(EntryCodingError) -> String {
        let length = try int(UInt32.self)
        guard Int(length) <= buffer.readableBytes, let value = buffer.readString(length: Int(length)) else { throw Self.short }
        return value
    }

    public mutating func optionalText() throws(EntryCodingError) -> String? { try flag() ? try text() : nil }

    /// Returns a slice of the input buffer. Copy it if it is small and long-lived, since it retains the entire buffer.
    public mutating func bytes() throws(EntryCodingError) -> ByteBuffer {
        let length = try int(UInt32.self)
        guard let value = buffer.readSlice(length: Int(length)) else { throw Self.short }
        return value
    }

    public mutating func uuid() throws(EntryCodingError) -> KafkaUUID {
        KafkaUUID(high: try int(), low: try int())
    }

    public mutating func list<T>(_ read: (inout EntryReader) throws(EntryCodingError) -> T) throws(EntryCodingError) -> [T] {
        let count = Int(try int(UInt32.self))
        guard count <= buffer.readableBytes else { throw Self.short }
        var values: [T] = []
        values.reserveCapacity(count)
        for _ in 0..<count { values.append(try read(&self)) }
        return values
    }

    public mutating func settings() throws(EntryCodingError) -> [String: String] {
        var values: [String: String] = [:]
        let pairs = try list { (reader: inout EntryReader) throws(EntryCodingError) in
            (try reader.text(), try reader.text())
        }
        for (name, value) in pairs { values[name] = value }
        return values
    }

    /// Records that data requiring this feature level was read.
    public mutating func note(featureLevel: FeatureLevel) { self.featureLevel = max(self.featureLevel, featureLevel) }

    @usableFromInline static let short = EntryCodingError(description: "a record is truncated")
}

public import NIOCore

/// A part of a message: a struct with defaults for all its fields.
public protocol WireStruct: Sendable {
    /// Sets all fields to their defaults.
    init()
    /// - Parameter version: the version of the message. Fields that it lacks keep their defaults.
    init(from reader: inout WireReader, version: Int16) throws(ProtocolError)
    /// - Parameter version: the version of the message. Fields that it lacks are skipped. A nil field that is not nullable in this version
    ///   is written as empty.
    func write(to writer: inout WireWriter, version: Int16)
}

extension WireStruct {
    /// Creates a value with the defaults, and applies `change` to it: `Topic.with { $0.name = name }`.
    @inlinable
    public static func with<Failure: Error>(_ change: (inout Self) throws(Failure) -> Void) throws(Failure) -> Self {
        var value = Self()
        try change(&value)
        return value
    }
}

/// A top-level message. One type covers all its versions.
public protocol WireMessage: WireStruct {
    /// The versions this type reads and writes.
    static var versions: ClosedRange<Int16> { get }
    /// The first version with compact encodings and tagged fields (KIP-482); `Int16.max` if there is none.
    static var firstFlexibleVersion: Int16 { get }
}

/// The body of a request.
public protocol RequestMessage: WireMessage {
    associatedtype Response: ResponseMessage
    static var apiKey: ApiKey { get }
    /// The key in the request's header and in ApiVersions. Only for Martlet's private API does it differ from ``apiKey``.
    static var wireKey: Int16 { get }
}

/// The body of a response.
public protocol ResponseMessage: WireMessage {
    static var apiKey: ApiKey { get }
}

/// A response that carries a throttle time.
public protocol ThrottledResponse: ResponseMessage {
    var throttleTimeMs: Int32 { get set }
}

extension WireMessage {
    /// Decodes a message that spans all of `bytes`.
    ///
    /// - Throws: ``ProtocolError/unsupportedVersion(_:)``, ``ProtocolError/trailingBytes(_:)`` if bytes remain, or any other decoding
    ///   error.
    public static func decode(_ bytes: ByteBuffer, version: Int16) throws(ProtocolError) -> Self {
        guard versions.contains(version) else { throw .unsupportedVersion(version) }
        return try WireReader.open(bytes) { reader throws(ProtocolError) in
            let message = try Self(from: &reader, version: version)
            try reader.finish()
            return message
        }
    }

    /// Decodes a message from the start of `bytes`, and ignores trailing bytes.
    ///
    /// Requests are decoded this way, as in Kafka: librdkafka 2.16 sends three extra bytes in a Metadata request for all topics.
    /// - Throws: the same errors as ``decode(_:version:)``, except for trailing bytes.
    public static func decode(prefixOf bytes: ByteBuffer, version: Int16) throws(ProtocolError) -> Self {
        try decode(prefixOf: bytes, version: version, limits: DecodingLimits())
    }

    /// Like ``decode(prefixOf:version:)``, but enforces `limits`.
    public static func decode(prefixOf bytes: ByteBuffer, version: Int16, limits: DecodingLimits) throws(ProtocolError) -> Self {
        guard versions.contains(version) else { throw .unsupportedVersion(version) }
        return try WireReader.open(bytes) { reader throws(ProtocolError) in
            reader.limits = limits
            return try Self(from: &reader, version: version)
        }
    }

    /// The message's bytes, without any header or length.
    public func encode(version: Int16) throws(ProtocolError) -> WireOutput {
        guard Self.versions.contains(version) else { throw .unsupportedVersion(version) }
        var writer = WireWriter()
        write(to: &writer, version: version)
        return try writer.take()
    }
}

extension ResponseMessage {
    /// Encodes the complete response frame: length, header and body.
    ///
    /// - Parameter writer: must be empty. It is empty again afterwards, and keeps its memory.
    @inlinable
    public func frame(correlationId: Int32, version: Int16, with writer: inout WireWriter) throws(ProtocolError) -> WireOutput {
        guard Self.versions.contains(version) else { throw .unsupportedVersion(version) }
        writer.beginFrame()
        let header = ResponseHeader(correlationId: correlationId)
        header.write(to: &writer, version: Self.apiKey.responseHeaderVersion(version))
        write(to: &writer, version: version)
        return try writer.takeFrame()
    }
}

extension RequestMessage {
    public static var wireKey: Int16 { apiKey.rawValue }

    /// Encodes the complete request frame: length, header and body.
    ///
    /// - Parameter writer: must be empty. It is empty again afterwards, and keeps its memory.
    @inlinable
    public func frame(
        correlationId: Int32, clientId: String?, version: Int16, with writer: inout WireWriter
    ) throws(ProtocolError) -> WireOutput {
        guard Self.versions.contains(version) else { throw .unsupportedVersion(version) }
        writer.beginFrame()
        var header = RequestHeader(apiKey: Self.apiKey, apiVersion: version, correlationId: correlationId, clientId: clientId)
        header.requestApiKey = Self.wireKey
        header.write(to: &writer, version: Self.apiKey.requestHeaderVersion(version))
        write(to: &writer, version: version)
        return try writer.takeFrame()
    }
}

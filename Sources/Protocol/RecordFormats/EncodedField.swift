/// How a key or a value is decoded. Numbers are big-endian, as Kafka's serializers write them.
package enum FieldFormat: String, CaseIterable, Sendable {
    /// By its schema, if it has a schema id. Otherwise a key of 4, 8 or 16 bytes that is not text is an integer or a UUID.
    case auto
    /// Not at all.
    case raw
    case hex, int16, int32, int64, uint32, uint64, float, double, uuid

    fileprivate var size: Int? {
        switch self {
        case .auto, .raw, .hex: nil
        case .int16: 2
        case .int32, .uint32, .float: 4
        case .int64, .uint64, .double: 8
        case .uuid: 16
        }
    }
}

/// A decoded key or value.
package struct DecodedField: Sendable {
    /// One line of JSON without control characters.
    package var json: String
    /// `Avro`, `Protobuf`, `JSON Schema`, or the name of a `FieldFormat`.
    package var format: String
    package var schemaID: SchemaID?
    /// The JSON without the names of union branches, for filters. Nil if it has none.
    package var bareJSON: String?

    /// The JSON, except that a UUID or hex has no quotes.
    package var text: String { schemaID == nil && json.hasPrefix("\"") ? String(json.dropFirst().dropLast()) : json }

    /// See ``JSONValue/contentHash``. Nil if the JSON is too large to parse.
    package var contentHash: String? {
        guard case .success(let value) = Result(catching: { try JSONValue(parsing: ArraySlice(json.utf8)) }) else { return nil }
        return value.contentHash
    }
}

/// A record's key or value that may need decoding. Get its `schemaKey`, look that up, and pass the result to `decoded`.
package struct EncodedField: Sendable {
    /// A field may decode to this many bytes for each of its own, because JSON repeats the names that the schema has once.
    private static let growthMax = 256
    /// The range of that limit.
    private static let outputBytes = (1 << 20)...(64 << 20)

    package let bytes: [UInt8]
    package let schemaID: SchemaID?
    /// What follows the schema id in the header; nil if the id is in the data.
    private let headerRest: ArraySlice<UInt8>?
    private let format: FieldFormat
    private let isKey: Bool

    /// The header in which Confluent's serializers can put the schema id.
    package static func schemaHeader(isKey: Bool) -> String { isKey ? "__key_schema_id" : "__value_schema_id" }

    /// Nil, without a copy of the bytes, if there is nothing to decode.
    /// - Parameter header: the value of the record's `schemaHeader`.
    package init?(_ field: UnsafeRawBufferPointer, as format: FieldFormat, isKey: Bool, header: [UInt8]?) {
        var id: SchemaID?
        var headerRest: ArraySlice<UInt8>?
        if format == .auto, let header, header.count >= 17, header[0] == 1 {
            id = .guid(ValueText.uuid(header[1..<17]))
            headerRest = header[17...]
        } else if format == .auto, let header, let number = header.withUnsafeBytes(Self.number) {
            id = number
            headerRest = header[5...]
        } else if format == .auto {
            id = Self.number(field)
        }
        guard format != .raw, format != .auto || id != nil || isKey && Self.guess(field) != nil else { return nil }
        bytes = Array(field)
        schemaID = id
        self.headerRest = headerRest
        self.format = format
        self.isKey = isKey
    }

    /// Nil without a schema id.
    package func schemaKey(in topic: String) -> SchemaKey? { schemaID.map { SchemaKey($0, topic: topic, isKey: isKey) } }

    /// A zero byte and four bytes of id. Registries count from 1, and five zero bytes begin every small 64-bit integer.
    private static func number(_ bytes: UnsafeRawBufferPointer) -> SchemaID? {
        guard bytes.count >= 5, bytes[0] == 0 else { return nil }
        let number = UInt32(bigEndian: bytes.loadUnaligned(fromByteOffset: 1, as: UInt32.self))
        return number == 0 ? nil : .number(number)
    }

    private static func guess(_ bytes: UnsafeRawBufferPointer) -> FieldFormat? {
        guard let format: FieldFormat = bytes.count == 4 ? .int32 : bytes.count == 8 ? .int64 : bytes.count == 16 ? .uuid : nil else {
            return nil
        }
        let hasControls = bytes.contains { $0 < 0x09 || $0 > 0x0D && $0 < 0x20 }
        return hasControls || String(validating: bytes, as: UTF8.self) == nil ? format : nil
    }

    /// - Parameters:
    ///   - schema: the result of looking up `schemaID`; nil if that is nil.
    ///   - work: grows by the cost of decoding, in bytes, even if decoding fails.
    package func decoded(with schema: Result<RecordSchema, FormatError>?, work: inout Int) -> Result<DecodedField, FormatError> {
        guard let schemaID, let schema else {
            return format == .auto
                ? guessed(work: &work) ?? primitive(bytes[...], .hex, work: &work) : primitive(bytes[...], format, work: &work)
        }
        func read(_ data: ArraySlice<UInt8>) -> Result<DecodedField, FormatError> {
            schema.flatMap { schema in
                var hasNamedBranch = false
                func text(namesBranches: Bool) -> Result<String, FormatError> {
                    write("not valid \(schema.formatName) for schema \(schemaID): ", namesBranches: namesBranches, work: &work) { json in
                        try schema.read(after: headerRest ?? data.dropFirst(5), payload: headerRest == nil ? nil : data, into: &json)
                        hasNamedBranch = json.hasNamedBranch
                    }
                }
                return text(namesBranches: true).flatMap { json in
                    let bare: Result<String?, FormatError> = hasNamedBranch ? text(namesBranches: false).map { $0 } : .success(nil)
                    return bare.map { DecodedField(json: json, format: schema.formatName, schemaID: schemaID, bareJSON: $0) }
                }
            }
        }
        let result = read(bytes[...])
        guard isKey, case .failure(let error) = result, !error.isOfRegistry else { return result }
        for window in WindowedKey.readings(of: bytes) where headerRest != nil || window.key.count > 5 {
            if case .success(let key) = read(window.key) { return .success(window.wrapping(key)) }
        }
        // An integer or a UUID that begins with a zero byte only looks as if it had a schema id.
        return guessed(work: &work) ?? result
    }

    /// A key as an integer or a UUID, with or without a window.
    private func guessed(work: inout Int) -> Result<DecodedField, FormatError>? {
        guard isKey, headerRest == nil else { return nil }
        for window in WindowedKey.readings(of: bytes) where window.isRecent {
            if let guess = window.key.withUnsafeBytes(Self.guess) { return primitive(window.key, guess, work: &work).map(window.wrapping) }
        }
        return bytes.withUnsafeBytes(Self.guess).map { primitive(bytes[...], $0, work: &work) }
    }

    private func primitive(_ bytes: ArraySlice<UInt8>, _ format: FieldFormat, work: inout Int) -> Result<DecodedField, FormatError> {
        write("not a valid \(format.rawValue): ", work: &work) { json in
            if let size = format.size, size != bytes.count { throw FormatError("it has \(bytes.count) bytes instead of \(size)") }
            var input = PayloadReader(bytes)
            switch format {
            case .auto, .raw, .hex: try json.string(ValueText.hex(bytes))
            case .uuid: try json.string(ValueText.uuid(bytes))
            case .float: try json.float(bits: input.bigEndian(4))
            case .double: try json.double(bits: input.bigEndian(8))
            case .uint32, .uint64: try json.token(String(input.bigEndian(bytes.count)))
            case .int16, .int32, .int64:
                let unused = 64 - 8 * bytes.count
                try json.token(String(Int64(bitPattern: input.bigEndian(bytes.count) << unused) >> unused))
            }
        }.map { DecodedField(json: $0, format: format.rawValue) }
    }

    /// - Parameter failure: the beginning of the message if `body` throws.
    private func write(
        _ failure: @autoclosure () -> String, namesBranches: Bool = true, work: inout Int, _ body: (inout JSONWriter) throws -> Void
    ) -> Result<String, FormatError> {
        let allowed = min(max(bytes.count * Self.growthMax, Self.outputBytes.lowerBound), Self.outputBytes.upperBound)
        var json = JSONWriter(workMax: allowed, namesBranches: namesBranches)
        defer { work += json.work }
        do {
            try body(&json)
            return .success(json.text)
        } catch let ambiguity as AmbiguousMessage {
            return .failure(FormatError(ambiguity.description))
        } catch {
            return .failure(FormatError("\(failure())\(error)"))
        }
    }
}

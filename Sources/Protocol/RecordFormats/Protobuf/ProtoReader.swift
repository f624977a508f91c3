import SwiftProtobuf

/// A valid payload that more than one message of its schema can explain.
struct AmbiguousMessage: Error { var description: String }

/// Converts a Protobuf message to JSON by the ProtoJSON mapping. It keeps the field names of the schema, writes the default values of
/// fields without presence, and writes unknown fields as `"#NUMBER": [...]`.
struct ProtoReader {
    private typealias Occurrence = ProtoFields.Occurrence

    let schema: ProtoSchema

    /// Of several candidate types, it takes the one that has all fields of the payload.
    ///
    /// - Throws: also if the payload does not tell the candidates apart.
    func read(_ payload: ArraySlice<UInt8>, asOneOf types: [Int], into json: inout JSONWriter) throws {
        let parts = [Occurrence(encoding: .delimited, bytes: payload)]
        if types.count == 1 { return try message(types[0], parts, depth: 0, &json) }
        let numbers = Set(try ProtoFields(parts, &json).byNumber.keys)
        var readings: [(type: Int, text: String)] = []
        for type in types where numbers.isSubset(of: schema.messages[type].fields.map(\.number)) {
            var trial = json
            let outcome = Result { try message(type, parts, depth: 0, &trial) }
            try json.charge(trial.work - json.work)
            if case .success = outcome { readings.append((type, trial.text)) }
        }
        guard let first = readings.first else {
            throw FormatError("it matches none of \(types.map { schema.messages[$0].name }.joined(separator: ", "))")
        }
        guard readings.allSatisfy({ $0.text == first.text }) else {
            let choices = readings.map { "\(schema.messages[$0.type].name) \($0.text.prefix(200))" }.joined(separator: " or ")
            throw AmbiguousMessage(
                description: "it is ambiguous, because serializers number the messages after a map differently: \(choices)")
        }
        try message(first.type, parts, depth: 0, &json)
    }

    // MARK: - Messages

    /// - Parameter url: the type URL, if the message is packed in an `Any`.
    private func message(_ index: Int, _ parts: [Occurrence], depth: Int, url: String? = nil, _ json: inout JSONWriter) throws {
        try FormatLimits.check(depth: depth)
        let type = schema.messages[index]
        let found = try ProtoFields(parts, &json)
        try json.charge(type.fields.count)
        let isSpecial = Self.specialTypes.contains(type.name)
        if isSpecial, url == nil, try special(type, found, depth: depth, &json) { return }
        try json.token("{")
        if let url {
            try json.key("@type")
            try json.string(url)
        }
        if isSpecial, url != nil {
            try json.key("value")
            try message(index, parts, depth: depth + 1, &json)
        } else {
            try members(type, found, depth: depth, &json)
        }
        try json.append("}")
    }

    private func members(_ type: ProtoSchema.Message, _ found: ProtoFields, depth: Int, _ json: inout JSONWriter) throws {
        // Of the fields of a oneof, the last on the wire is set.
        var latest: [String: Int] = [:]
        for field in type.fields { if let oneof = field.oneof { latest[oneof] = max(latest[oneof] ?? 0, found[field.number].order) } }
        var unknown = found.byNumber
        for field in type.fields {
            let occurrences = unknown.removeValue(forKey: field.number) ?? []
            if occurrences.isEmpty, field.hasPresence, !field.isRepeated { continue }
            if let oneof = field.oneof, latest[oneof] != occurrences.last?.order { continue }
            try json.key(field.name)
            try values(of: field, occurrences, depth: depth, &json)
        }
        for number in unknown.keys.sorted() {
            try json.key("#\(number)")
            try list(of: .unknown, unknown[number] ?? [], depth: depth, &json)
        }
    }

    private func values(of field: ProtoSchema.Field, _ occurrences: [Occurrence], depth: Int, _ json: inout JSONWriter) throws {
        guard field.isRepeated else { return try value(of: field.kind, occurrences, depth: depth, &json) }
        if case .message(let index) = field.kind, schema.messages[index].isMapEntry, schema.messages[index].fields.count == 2 {
            return try map(schema.messages[index].fields, occurrences, depth: depth, &json)
        }
        try list(of: field.kind, occurrences, depth: depth, &json)
    }

    private func list(of kind: ProtoSchema.Kind, _ occurrences: [Occurrence], depth: Int, _ json: inout JSONWriter) throws {
        try json.token("[")
        let encoding = kind.encoding
        for occurrence in occurrences {
            guard occurrence.encoding == .delimited, encoding != .delimited else {
                try value(of: kind, [occurrence], depth: depth, &json)
                continue
            }
            var packed = PayloadReader(occurrence.bytes)
            while !packed.rest.isEmpty { try scalar(kind, ProtoFields.readPacked(encoding, &packed), &json) }
        }
        try json.append("]")
    }

    private func map(_ fields: [ProtoSchema.Field], _ entries: [Occurrence], depth: Int, _ json: inout JSONWriter) throws {
        guard case .scalar(let keyType) = fields[0].kind else { throw FormatError("the keys of a map are not scalars") }
        // Of several entries with one key, the last counts.
        var keys = [[UInt8]]()
        var values = [[UInt8]: [Occurrence]]()
        for entry in entries {
            let found = try ProtoFields([entry], &json)
            let key = keyType == .string ? Array(found[1].bytes) : Array(Self.text(keyType, found[1].bits).utf8)
            if values.updateValue(found.byNumber[2] ?? [], forKey: key) == nil { keys.append(key) }
        }
        try json.token("{")
        for key in keys {
            try json.key(key[...].validatedText())
            try value(of: fields[1].kind, values[key] ?? [], depth: depth, &json)
        }
        try json.append("}")
    }

    private func value(of kind: ProtoSchema.Kind, _ occurrences: [Occurrence], depth: Int, _ json: inout JSONWriter) throws {
        if case .message(let index) = kind { return try message(index, occurrences, depth: depth + 1, &json) }
        try scalar(kind, occurrences.last ?? Occurrence(encoding: kind.encoding), &json)
    }

    // MARK: - Scalars

    private func scalar(_ kind: ProtoSchema.Kind, _ value: Occurrence, _ json: inout JSONWriter) throws {
        if case .unknown = kind { return value.encoding == .delimited ? try json.base64(value.bytes) : try json.token(String(value.bits)) }
        guard value.encoding == kind.encoding else { throw FormatError("a field's wire type does not match the schema") }
        switch kind {
        case .enumeration(_, _, isNull: true): try json.token("null")
        case .enumeration(let names, _, _):
            let number = Int32(truncatingIfNeeded: value.bits)
            if let name = names[number] { try json.string(name) } else { try json.token(String(number)) }
        case .scalar(.string): try json.string(value.bytes.validatedText())
        case .scalar(.float): try json.float(bits: value.bits)
        case .scalar(.double): try json.double(bits: value.bits)
        case .scalar(.bytes), .message, .unknown: try json.base64(value.bytes)
        case .scalar(let type):
            switch type {
            case .int64, .uint64, .sint64, .fixed64, .sfixed64: try json.string(Self.text(type, value.bits))
            default: try json.token(Self.text(type, value.bits))
            }
        }
    }

    /// An integer or a boolean.
    static func text(_ type: ProtoSchema.Scalar, _ bits: UInt64) -> String {
        switch type {
        case .bool: bits == 0 ? "false" : "true"
        case .int32, .sfixed32: String(Int32(truncatingIfNeeded: bits))
        case .uint32, .fixed32: String(UInt32(truncatingIfNeeded: bits))
        case .sint32: String(PayloadReader.unzigzag(bits & 0xFFFF_FFFF))
        case .sint64: String(PayloadReader.unzigzag(bits))
        case .int64, .sfixed64: String(Int64(bitPattern: bits))
        default: String(bits)
        }
    }

    // MARK: - Well-known types

    /// The types that have a JSON form of their own.
    static let specialTypes = Set(
        [
            "Any", "Timestamp", "Duration", "FieldMask", "Struct", "Value", "ListValue", "DoubleValue", "FloatValue", "Int64Value",
            "UInt64Value", "Int32Value", "UInt32Value", "BoolValue", "StringValue", "BytesValue",
        ].map { "google.protobuf.\($0)" } + ["confluent.type.Decimal"])

    /// - Returns: false, with nothing written, if the value has no such form. It is then written as an ordinary message.
    private func special(_ type: ProtoSchema.Message, _ found: ProtoFields, depth: Int, _ json: inout JSONWriter) throws -> Bool {
        let seconds = Int(truncatingIfNeeded: found[1].bits)
        let nanoseconds = Int(Int32(truncatingIfNeeded: found[2].bits))
        switch type.name {
        case "google.protobuf.Timestamp":
            guard let text = ValueText.timestamp(seconds: seconds, nanoseconds: nanoseconds) else { return false }
            try json.string(text + "Z")
        case "google.protobuf.Duration":
            guard abs(nanoseconds) < 1_000_000_000, seconds.signum() * nanoseconds.signum() >= 0 else { return false }
            try json.string("\(seconds < 0 || nanoseconds < 0 ? "-" : "")\(seconds.magnitude)\(ValueText.fraction(abs(nanoseconds)))s")
        case "google.protobuf.FieldMask":
            let paths = try (found.byNumber[1] ?? []).map { try $0.bytes.validatedText() }
            // In the string, a capital letter stands for an underscore and a small one.
            guard paths.allSatisfy({ !$0.isEmpty && !$0.contains { $0.isUppercase || $0 == "," } }) else { return false }
            try json.string(paths.joined(separator: ","))
        case "confluent.type.Decimal":
            try json.string(ValueText.decimal(found[1].bytes, scale: Int(Int32(truncatingIfNeeded: found[3].bits))))
        case "google.protobuf.Any":
            let url = try found[1].bytes.validatedText()
            guard case .message(let index)? = schema.types[String(url.split(separator: "/").last ?? "")] else { return false }
            try message(index, [found[2]], depth: depth + 1, url: url, &json)
        default:
            // The others stand for their only field, or for the one that is set.
            guard let field = type.fields.max(by: { found[$0.number].order < found[$1.number].order }) else { return false }
            try values(of: field, found.byNumber[field.number] ?? [], depth: depth, &json)
        }
        return true
    }
}

import SwiftProtobuf
import TextCoding

/// Converts JSON to a Protobuf message by the ProtoJSON mapping.
struct ProtoWriter {
    let schema: ProtoSchema
    let budget: StepBudget
    /// Whether the well-known types are given by their fields, like other messages.
    var isLiteral = false

    func message(_ value: JSONValue, as index: Int, depth: Int) throws -> [UInt8] {
        try FormatLimits.check(depth: depth)
        let type = schema.messages[index]
        if type.name == "google.protobuf.Any", let url = value["@type"]?.string { return try any(value, url: url, depth: depth) }
        if type.name == "confluent.type.Decimal", value.members == nil { return try Self.decimal(value) }
        let special = isLiteral ? nil : try Self.wellKnownMembers(value, of: type.name)
        guard let members = special ?? value.members else { throw value.mismatch(expected: "an object") }
        var encoded = [Int: [UInt8]]()
        var oneofs = [String: String]()
        for member in members {
            try FormatError.inside(".\(member.name)") {
                guard let field = type[member.name] else { throw FormatError("\(type.name) has no such field") }
                let holdsNull = !field.isRepeated && ["google.protobuf.Value", "google.protobuf.NullValue"].contains(field.typeName)
                if member.value.isNull, !holdsNull { return }
                guard encoded[field.number] == nil else { throw FormatError("it is given twice") }
                if let oneof = field.oneof, let other = oneofs.updateValue(field.name, forKey: oneof) {
                    throw FormatError("\(other) is set too, and both are in the oneof \(oneof)")
                }
                encoded[field.number] = try self.field(member.value, as: field, depth: depth + 1)
            }
        }
        if let missing = type.required.first(where: { encoded[type.fields[$0].number] == nil }) {
            throw FormatError("it is required, but missing").inside(".\(type.fields[missing].name)")
        }
        return encoded.sorted { $0.key < $1.key }.flatMap(\.value)
    }

    private func field(_ value: JSONValue, as field: ProtoSchema.Field, depth: Int) throws -> [UInt8] {
        if let entry = schema.entry(of: field) {
            guard let members = value.members else { throw value.mismatch(expected: "an object") }
            return try members.flatMap { member in
                try FormatError.inside(".\(member.name)") {
                    let key = try content(
                        entry.key.typeName == "bool" ? .literal(member.name) : .string(member.name), entry.key, depth: depth)
                    let value = try content(member.value, entry.value, depth: depth)
                    return Self.tagged(Self.tagged(key, as: entry.key) + Self.tagged(value, as: entry.value), as: field)
                }
            }
        }
        guard field.isRepeated else {
            let bytes = try content(value, field, depth: depth)
            // Equal keys must be equal bytes to reach one partition, so leave out what other serializers leave out.
            let isDefault = field.kind.encoding == .delimited ? bytes.isEmpty : bytes.allSatisfy { $0 == 0 }
            return isDefault && !field.hasPresence ? [] : Self.tagged(bytes, as: field)
        }
        guard let items = value.items else { throw value.mismatch(expected: "an array") }
        let contents = try items.indices.map { index in
            try FormatError.inside("[\(index)]") { try content(items[index], field, depth: depth) }
        }
        if field.isPacked, !items.isEmpty { return Self.tagged(Array(contents.joined()), field.number, .delimited) }
        return contents.flatMap { Self.tagged($0, as: field) }
    }

    /// A value without its tag and length.
    private func content(_ value: JSONValue, _ field: ProtoSchema.Field, depth: Int) throws -> [UInt8] {
        try budget.charge()
        if case .message(let index) = field.kind { return try message(value, as: index, depth: depth) }
        guard let bytes = Self.scalar(value, as: field.kind) else {
            throw value.mismatch(expected: field.typeName == "bytes" ? "bytes in base64" : "a value of \(field.typeName)")
        }
        return bytes
    }

    static func tagged(_ content: [UInt8], as field: ProtoSchema.Field) -> [UInt8] {
        guard field.isGroup else { return tagged(content, field.number, field.kind.encoding) }
        var bytes: [UInt8] = []
        bytes.appendVarint(UInt64(truncatingIfNeeded: field.number) << 3 | 3)
        bytes += content
        bytes.appendVarint(UInt64(truncatingIfNeeded: field.number) << 3 | 4)
        return bytes
    }

    private static func tagged(_ content: [UInt8], _ number: Int, _ encoding: ProtoFields.Occurrence.Encoding) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendVarint(UInt64(truncatingIfNeeded: number) << 3 | encoding.rawValue)
        if encoding == .delimited { bytes.appendVarint(UInt64(content.count)) }
        return bytes + content
    }

    /// Nil if the value is not of the type.
    static func scalar(_ value: JSONValue, as kind: ProtoSchema.Kind) -> [UInt8]? {
        // A number may be in quotes.
        let number = kind.encoding == .delimited ? nil : JSONNumber(value.string ?? value.literal ?? "")
        func integer<Integer: FixedWidthInteger>(_ type: Integer.Type) -> UInt64? {
            number?.integer().flatMap { Integer(exactly: $0) }.map { UInt64(truncatingIfNeeded: $0) }
        }
        let real = number.map { JSONValue.literal($0.description) } ?? value
        let bits: UInt64?
        switch kind {
        case .message, .unknown: return nil
        case .scalar(.string): return value.string.map { Array($0.utf8) }
        case .scalar(.bytes): return value.string.flatMap(Base64URL.decode)
        case .enumeration(_, _, isNull: true) where value.isNull: bits = 0
        case .enumeration(_, let numbers, _):
            bits = numbers[value.string ?? ""].map { UInt64(truncatingIfNeeded: $0) } ?? integer(Int32.self)
        case .scalar(.bool): bits = value.boolean.map { $0 ? 1 : 0 }
        case .scalar(.float): bits = ValueParser.real(real, as: Float.self).map { UInt64($0.bitPattern) }
        case .scalar(.double): bits = ValueParser.real(real, as: Double.self)?.bitPattern
        case .scalar(.int32), .scalar(.sint32), .scalar(.sfixed32): bits = integer(Int32.self)
        case .scalar(.uint32), .scalar(.fixed32): bits = integer(UInt32.self)
        case .scalar(.uint64), .scalar(.fixed64): bits = integer(UInt64.self)
        case .scalar: bits = integer(Int64.self)
        }
        guard let bits else { return nil }
        var bytes: [UInt8] = []
        switch kind {
        case .scalar(.sint32), .scalar(.sint64): bytes.appendZigzag(Int(truncatingIfNeeded: bits))
        case _ where kind.encoding == .varint: bytes.appendVarint(bits)
        default: bytes.appendLittleEndian(bits, count: kind.encoding == .fixed32 ? 4 : 8)
        }
        return bytes
    }

    // MARK: - Well-known types

    private func any(_ value: JSONValue, url: String, depth: Int) throws -> [UInt8] {
        let name = String(url.split(separator: "/").last ?? "")
        guard case .message(let index)? = schema.types[name] else { throw FormatError("the schema has no message \(name.excerpt())") }
        let fields = JSONValue.object(value.members?.filter { $0.name != "@type" } ?? [])
        let packed = try message(ProtoReader.specialTypes.contains(name) ? value["value"] ?? fields : fields, as: index, depth: depth + 1)
        return Self.tagged(Array(url.utf8), 1, .delimited) + (packed.isEmpty ? [] : Self.tagged(packed, 2, .delimited))
    }

    private static func decimal(_ value: JSONValue) throws -> [UInt8] {
        guard let number = JSONNumber(value.string ?? value.literal ?? ""),
            let unscaled = ValueParser.unscaled(number, scale: number.scale),
            let scale = scalar(.literal(String(number.scale)), as: .scalar(.int32))
        else { throw value.mismatch(expected: "a decimal") }
        return tagged(unscaled, 1, .delimited) + (number.scale == 0 ? [] : tagged(scale, 3, .varint))
    }

    /// The fields of a type that has a JSON form of its own. Nil if the value is an ordinary message.
    private static func wellKnownMembers(_ value: JSONValue, of type: String) throws -> [JSONValue.Member]? {
        guard ProtoReader.specialTypes.contains(type) else { return nil }
        func only(_ name: String, _ value: JSONValue) -> [JSONValue.Member] { [JSONValue.Member(name: name, value: value)] }
        func time(_ total: Int128?, floors: Bool, like example: String) throws -> [JSONValue.Member] {
            guard let total else { throw value.mismatch(expected: "a string such as \"\(example)\"") }
            var (seconds, nanoseconds) = total.quotientAndRemainder(dividingBy: 1_000_000_000)
            if floors, nanoseconds < 0 {
                seconds = seconds - 1
                nanoseconds = nanoseconds + 1_000_000_000
            }
            return only("seconds", .literal(String(seconds))) + only("nanos", .literal(String(nanoseconds)))
        }
        let text = value.string ?? ""
        switch (type.split(separator: ".").last, value) {
        case ("Struct", _): return only("fields", value)
        case ("ListValue", _): return only("values", value)
        case ("Value", .object): return only("struct_value", value)
        case ("Value", .array): return only("list_value", value)
        case ("Value", .string): return only("string_value", value)
        case ("Value", _): return only(value.isNull ? "null_value" : value.boolean == nil ? "number_value" : "bool_value", value)
        case (_, .object), ("Any", _): return nil
        case ("Timestamp", _): return try time(ValueParser.timestamp(text, hasZone: true), floors: true, like: "2026-11-22T10:00:00Z")
        case ("Duration", _): return try time(text.last == "s" ? ValueParser.seconds(text.dropLast()) : nil, floors: false, like: "1.5s")
        case ("FieldMask", .string):
            let paths = text.map { $0.isUppercase ? "_" + $0.lowercased() : String($0) }.joined().split(separator: ",")
            return only("paths", .array(paths.map { .string(String($0)) }))
        default: return only("value", value)
        }
    }
}

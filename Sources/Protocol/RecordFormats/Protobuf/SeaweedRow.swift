/// Converts SeaweedMQ's `RecordValue` to a JSON object. It is a Protobuf map from names to values, and each value has one field, whose
/// number gives its type.
package struct SeaweedRow {
    private var json: JSONWriter

    /// - Parameter columns: the names in the topic's record type. A row has at least one of them, or any field if there are none.
    /// - Returns: nil if the bytes are no such row, or are too large. SeaweedMQ stores any bytes in any topic.
    package static func json(of bytes: ArraySlice<UInt8>, columns: Set<String>, bytesMax: Int) -> String? {
        var row = SeaweedRow(json: JSONWriter(workMax: bytesMax))
        do {
            let names = try row.writeRecord(ProtoFields.Occurrence(encoding: .delimited, bytes: bytes), depth: 0)
            return (columns.isEmpty ? names.isEmpty : columns.isDisjoint(with: names)) ? nil : row.json.text
        } catch {
            return nil
        }
    }

    /// Whether the bytes have a row's outer form and one of these columns, whatever its values are.
    package static func hasColumn(_ bytes: ArraySlice<UInt8>, among columns: Set<String>) -> Bool {
        let names = Result { () throws -> [String] in
            let fields = try ProtoFields([ProtoFields.Occurrence(encoding: .delimited, bytes: bytes)]) {}.byNumber
            guard fields.count == 1, let entries = fields[1] else { return [] }
            return try entries.map { entry in try ProtoFields([entry], charge: {})[1].bytes.validatedText() }
        }
        guard case .success(let found) = names else { return false }
        return !columns.isDisjoint(with: found)
    }

    /// The members are sorted, because Go writes a map in any order.
    /// - Returns: their names.
    private mutating func writeRecord(_ record: ProtoFields.Occurrence, depth: Int) throws -> [String] {
        var members: [(name: String, value: ProtoFields.Occurrence)] = []
        for entry in try elements(of: record) {
            let fields = try ProtoFields([entry], &json)
            members.append((try fields[1].bytes.validatedText(), fields[2]))
        }
        try json.token("{")
        for member in members.sorted(by: { $0.name < $1.name }) {
            try json.key(member.name)
            try writeValue(member.value, depth: depth + 1)
        }
        try json.append("}")
        return members.map(\.name)
    }

    private mutating func elements(of message: ProtoFields.Occurrence) throws -> [ProtoFields.Occurrence] {
        let fields = try ProtoFields([message], &json).byNumber
        guard fields.keys.allSatisfy({ $0 == 1 }) else { throw FormatError("a record or a list has an unknown field") }
        return fields[1] ?? []
    }

    private mutating func writeValue(_ message: ProtoFields.Occurrence, depth: Int) throws {
        try FormatLimits.check(depth: depth)
        let fields = try ProtoFields([message], &json)
        guard fields.byNumber.count <= 1 else { throw FormatError("a value has several types") }
        guard let number = fields.byNumber.keys.first else { return try json.token("null") }
        let value = fields[number]
        switch (number, value.encoding) {
        case (1, .varint): try json.token(value.bits == 0 ? "false" : "true")
        case (2, .varint), (3, .varint): try writeInteger(value)
        case (4, .fixed32): try json.float(bits: value.bits)
        case (5, .fixed64): try json.double(bits: value.bits)
        case (6, .delimited): try json.base64(value.bytes)
        case (7, .delimited): try json.string(value.bytes.validatedText())
        // A timestamp, a date and a time of day.
        case (8, .delimited), (9, .delimited), (11, .delimited): try writeInteger(ProtoFields([value], &json)[1])
        case (10, .delimited): try writeDecimal(ProtoFields([value], &json))
        case (14, .delimited):
            try json.token("[")
            for element in try elements(of: value) { try writeValue(element, depth: depth + 1) }
            try json.append("]")
        case (15, .delimited): _ = try writeRecord(value, depth: depth)
        default: throw FormatError("a value has the unknown type \(number)")
        }
    }

    private mutating func writeInteger(_ value: ProtoFields.Occurrence) throws { try json.token(String(Int64(bitPattern: value.bits))) }

    private mutating func writeDecimal(_ fields: ProtoFields) throws {
        try json.token("{")
        try json.key("scale")
        try writeInteger(fields[3])
        try json.key("value")
        try json.base64(fields[1].bytes)
        try json.append("}")
    }
}

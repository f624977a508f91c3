/// Converts Avro's binary encoding to JSON. Every value writes something, so the writer's limit also ends an array of empty items.
struct AvroReader {
    private let types: [AvroSchema.Kind]
    private var input: PayloadReader
    /// Nil if no branch is named.
    private let branchNames: AvroBranchNames?

    static func read(_ payload: ArraySlice<UInt8>, as schema: AvroSchema, into json: inout JSONWriter) throws {
        // Confluent's serializers write the value of the schema "bytes" without its length.
        if case .bytes(nil) = schema.types[schema.root] { return try json.base64(payload) }
        let branchNames = json.namesBranches ? AvroBranchNames(schema, payloadBytes: payload.count) : nil
        var reader = AvroReader(types: schema.types, input: PayloadReader(payload), branchNames: branchNames)
        try reader.value(schema.root, depth: 0, &json)
        guard reader.input.rest.isEmpty else { throw FormatError("the value ends \(reader.input.rest.count) bytes before the data") }
    }

    private mutating func value(_ type: Int, depth: Int, _ json: inout JSONWriter) throws {
        try FormatLimits.check(depth: depth)
        switch types[type] {
        case .null: try json.token("null")
        case .boolean:
            let byte = try input.littleEndian(1)
            guard byte <= 1 else { throw FormatError("a boolean is \(byte)") }
            try json.token(byte == 1 ? "true" : "false")
        case .float: try json.float(bits: input.littleEndian(4))
        case .double: try json.double(bits: input.littleEndian(8))
        case .string: try json.string(sized().validatedText())
        case .int(let logical):
            let number = try input.zigzag()
            guard Int32(exactly: number) != nil else { throw FormatError("an int is \(number)") }
            try Self.write(number, as: logical, &json)
        case .long(let logical): try Self.write(input.zigzag(), as: logical, &json)
        case .bytes(let logical): try Self.write(sized(), as: logical, &json)
        case .fixed(let size, let logical): try Self.write(input.take(size), as: logical, &json)
        case .enumeration(let symbols): try json.string(symbols[index(below: symbols.count, of: "an enum")])
        case .union(let branches):
            let branch = try index(below: branches.count, of: "a union")
            let start = json.end
            try value(branches[branch], depth: depth + 1, &json)
            let name = branchNames?.name(ofBranch: branch, in: type, for: json.value(at: start))
            if let name { try json.nameBranch(name, at: start) }
        case .array(let item): try blocks(of: item, isMap: false, depth: depth, &json)
        case .map(let item): try blocks(of: item, isMap: true, depth: depth, &json)
        case .record(let fields):
            try json.token("{")
            for field in fields {
                try json.key(field.name)
                try FormatError.inside(".\(field.name)") { try value(field.type, depth: depth + 1, &json) }
            }
            try json.append("}")
        }
    }

    private mutating func sized() throws -> ArraySlice<UInt8> {
        let count = try input.zigzag()
        return try input.take(count)
    }

    private mutating func index(below count: Int, of what: String) throws -> Int {
        let index = try input.zigzag()
        guard index >= 0, index < count else { throw FormatError("\(what) of \(count) has no index \(index)") }
        return index
    }

    private mutating func blocks(of item: Int, isMap: Bool, depth: Int, _ json: inout JSONWriter) throws {
        try json.token(isMap ? "{" : "[")
        var position = 0
        while case let count = try input.zigzag(), count != 0 {
            // A negative count is followed by the block's size in bytes.
            if count < 0 { _ = try input.zigzag() }
            for _ in 0..<count.magnitude {
                let key = isMap ? try sized().validatedText() : nil
                if let key { try json.key(key) }
                try FormatError.inside(key.map { ".\($0)" } ?? "[\(position)]") { try value(item, depth: depth + 1, &json) }
                position += 1
            }
        }
        try json.append(isMap ? "}" : "]")
    }

    /// A date or time that is out of range stays a number.
    private static func write(_ number: Int, as logical: AvroSchema.Logical?, _ json: inout JSONWriter) throws {
        var text: String?
        switch json.discards ? nil : logical {
        case .date: text = ValueText.date(days: number)
        case .time(let perSecond):
            let (seconds, rest) = ValueText.floored(number, by: perSecond)
            text = ValueText.time(seconds: seconds, nanoseconds: rest * (1_000_000_000 / perSecond))
        case .timestamp(let perSecond, let zone):
            let (seconds, rest) = ValueText.floored(number, by: perSecond)
            text = ValueText.timestamp(seconds: seconds, nanoseconds: rest * (1_000_000_000 / perSecond)).map { $0 + zone }
        default: break
        }
        if let text { try json.string(text) } else { try json.token(String(number)) }
    }

    private static func write(_ bytes: ArraySlice<UInt8>, as logical: AvroSchema.Logical?, _ json: inout JSONWriter) throws {
        var inner = PayloadReader(bytes)
        switch json.discards ? nil : logical {
        case .decimal(let scale): try json.string(ValueText.decimal(bytes, scale: scale))
        case .bigDecimal:
            let count = try inner.zigzag()
            try json.string(ValueText.decimal(inner.take(count), scale: inner.zigzag()))
        case .uuid where bytes.count == 16: try json.string(ValueText.uuid(bytes))
        case .duration where bytes.count == 12:
            try json.token("{")
            for name in ["months", "days", "milliseconds"] {
                try json.key(name)
                try json.token(String(inner.littleEndian(4)))
            }
            try json.append("}")
        default: try json.base64(bytes)
        }
    }
}

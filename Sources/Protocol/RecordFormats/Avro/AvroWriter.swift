import TextCoding

/// Converts JSON to Avro's binary encoding. It accepts what `AvroReader` writes. Any union may have the form `{"BRANCH": value}`.
struct AvroWriter {
    private let schema: AvroSchema
    private let budget: StepBudget
    /// A default in a schema has no logical types, and its bytes are the code points of a string.
    private var isInDefault = false
    /// The Java library accepts any string as the default of an enum, although it cannot write it.
    private var acceptsAnySymbol = false
    private var output: [UInt8] = []

    static func payload(_ value: JSONValue, as schema: AvroSchema, _ budget: StepBudget) throws -> [UInt8] {
        var writer = AvroWriter(schema: schema, budget: budget)
        // Confluent's serializers write the value of the schema "bytes" without its length.
        if case .bytes(nil) = schema.types[schema.root] { return try writer.bytes(value, as: nil, of: schema.root) }
        try writer.write(value, as: schema.root, depth: 0)
        return writer.output
    }

    /// The branch that a union would get for `value`.
    static func branch(for value: JSONValue, in union: Int, of schema: AvroSchema, _ budget: StepBudget) throws -> Int {
        var writer = AvroWriter(schema: schema, budget: budget)
        try writer.write(value, as: union, depth: 0)
        var output = PayloadReader(writer.output[...])
        return try output.zigzag()
    }

    static func checkDefaults(in schema: AvroSchema, _ budget: StepBudget) throws {
        for index in schema.types.indices {
            guard case .record(let fields) = schema.types[index], let name = schema.details[index].name else { continue }
            for field in fields {
                var writer = AvroWriter(schema: schema, budget: budget, isInDefault: true, acceptsAnySymbol: true)
                do {
                    if let value = field.defaultValue { try writer.write(value, as: field.type, depth: 0) }
                } catch let error as FormatError where !error.isOverLimit {
                    throw FormatError("the default of \(name.simple).\(field.name.excerpt()) is not valid: \(error.located)")
                }
            }
        }
    }

    private mutating func write(_ value: JSONValue, as type: Int, depth: Int) throws {
        try FormatLimits.check(depth: depth)
        try budget.charge(value.string ?? value.literal ?? "")
        var ambiguous: FormatError?
        switch (schema.types[type], value) {
        case (.union(let branches), _): try union(value, type, branches, depth: depth + 1)
        case (.record(let fields), .object(let members)): try record(members, fields, depth: depth + 1)
        case (.array(let item), .array(let items)):
            if !items.isEmpty { output.appendZigzag(items.count) }
            for index in items.indices { try Self.part("[\(index)]", &ambiguous) { try write(items[index], as: item, depth: depth + 1) } }
            output.append(0)
        case (.map(let item), .object(let members)):
            if !members.isEmpty { output.appendZigzag(members.count) }
            for member in members {
                try budget.charge(member.name)
                appendSized(Array(member.name.utf8))
                try Self.part(".\(member.name)", &ambiguous) { try write(member.value, as: item, depth: depth + 1) }
            }
            output.append(0)
        default: try scalar(value, as: type)
        }
        if let ambiguous { throw ambiguous }
    }

    /// Writes a part of a value. An ambiguity is set aside, because it matters only if the other parts fit too.
    private static func part(_ step: @autoclosure () -> String, _ ambiguous: inout FormatError?, _ body: () throws -> Void) throws {
        do { try body() } catch let error as FormatError {
            guard error.isAmbiguous else { throw error.inside(step()) }
            if ambiguous == nil { ambiguous = error.inside(step()) }
        }
    }

    private mutating func appendSized(_ bytes: [UInt8]) {
        output.appendZigzag(bytes.count)
        output += bytes
    }

    private mutating func record(_ members: [JSONValue.Member], _ fields: [AvroSchema.Field], depth: Int) throws {
        let names = fields.map(\.name)
        for name in names + members.map(\.name) { try budget.charge(name) }
        let values = Dictionary(members.map { ($0.name, $0.value) }) { $1 }
        let known = Set(names)
        let wasInDefault = isInDefault
        if !isInDefault, let extra = members.first(where: { !known.contains($0.name) }) {
            throw FormatError("the schema has no such field").inside(".\(extra.name)")
        }
        defer { isInDefault = wasInDefault }
        var ambiguous: FormatError?
        for field in fields {
            try Self.part(".\(field.name)", &ambiguous) {
                guard let value = values[field.name] ?? field.defaultValue else { throw FormatError("it is missing, and has no default") }
                isInDefault = wasInDefault || values[field.name] == nil
                try write(value, as: field.type, depth: depth)
            }
        }
        if let ambiguous { throw ambiguous }
    }

    /// Branches that could round a number, take a record for a map, or take text for base64 are tried last.
    private func rank(_ type: Int) -> Int {
        switch schema.types[type] {
        case _ where isInDefault: 0
        case .double, .map: 1
        case .float, .bytes, .fixed: 2
        default: 0
        }
    }

    /// A branch that the value names is tried first, and then the branches of each rank together. Exactly one of these may fit.
    private mutating func union(_ value: JSONValue, _ type: Int, _ branches: [Int], depth: Int) throws {
        try budget.charge(branches.count)
        var rounds: [(indexes: [Int], value: JSONValue)] = (0...2).map { round in
            (branches.indices.filter { rank(branches[$0]) == round }, value)
        }
        var namedError: FormatError?
        if !isInDefault, let members = value.members, members.count == 1,
            let index = branches.firstIndex(where: { schema.details[$0].label == members[0].name })
        {
            rounds.insert(([index], members[0].value), at: 0)
        }
        let start = output.count
        var errors: [FormatError] = []
        for (round, (indexes, value)) in rounds.enumerated() {
            var fitting: Int?
            for index in indexes {
                let end = output.count
                do {
                    output.appendZigzag(index)
                    try write(value, as: branches[index], depth: depth)
                } catch let error as FormatError where !error.isOverLimit && !error.isAmbiguous {
                    output.removeLast(output.count - end)
                    if rounds.count > 3, round == 0 {
                        namedError = error
                    } else if schema.details[branches[index]].keyword != "null" {
                        errors.append(error)
                    }
                    continue
                }
                // A number means the same in each branch that holds it exactly. The specification chooses the branch of a default.
                if isInDefault || value.literal != nil { return }
                if let fitting { throw ambiguity(of: value, branches[fitting], branches[index]) }
                fitting = index
            }
            if output.count > start { return }
        }
        if let namedError { errors.append(namedError) }
        throw errors.last { errors.count == 1 || !$0.field.isEmpty } ?? value.mismatch(expected: "one of \(schema.summary(of: type))")
    }

    private func ambiguity(of value: JSONValue, _ one: Int, _ other: Int) -> FormatError {
        let labels = [one, other].map { schema.details[$0].label.excerpt() }
        var error = FormatError("\(value.summary) fits both \(labels[0]) and \(labels[1]): name the branch, as in {\"\(labels[1])\": ...}")
        error.isAmbiguous = true
        return error
    }

    private mutating func scalar(_ value: JSONValue, as type: Int) throws {
        func expect<Value>(_ result: Value?) throws -> Value {
            guard let result else { throw value.mismatch(expected: schema.summary(of: type)) }
            return result
        }
        switch schema.types[type] {
        case .null where value.isNull: break
        case .boolean: output.append(try expect(value.boolean) ? 1 : 0)
        case .int(let logical): output.appendZigzag(Int(try expect(integer(value, as: logical).flatMap { Int32(exactly: $0) })))
        case .long(let logical): output.appendZigzag(try expect(integer(value, as: logical).flatMap { Int(exactly: $0) }))
        case .float: output.appendLittleEndian(UInt64(try expect(ValueParser.real(value, as: Float.self)).bitPattern), count: 4)
        case .double: output.appendLittleEndian(try expect(ValueParser.real(value, as: Double.self)).bitPattern, count: 8)
        case .string: appendSized(Array(try expect(value.string).utf8))
        case .bytes(let logical): appendSized(try bytes(value, as: logical, of: type))
        case .enumeration where acceptsAnySymbol: _ = try expect(value.string)
        case .enumeration(let symbols):
            try budget.charge(symbols.count / 8)
            guard let index = symbols.firstIndex(of: try expect(value.string)) else {
                throw value.mismatch(expected: "one of \(symbols.prefix(50).map { $0.excerpt() }.joined(separator: ", ").excerpt())")
            }
            output.appendZigzag(index)
        case .fixed(let size, let logical):
            try budget.charge(size / 16)
            var bytes = try bytes(value, as: logical, of: type)
            let missing = max(0, size - bytes.count)
            // The Java library does not check the length of a default.
            if isInDefault { bytes = Array(bytes.prefix(size)) + repeatElement(0, count: missing) }
            if !isInDefault, case .decimal = logical { bytes = repeatElement(bytes[0] >= 0x80 ? 0xFF : 0, count: missing) + bytes }
            guard bytes.count == size else { throw FormatError("it has \(bytes.count) bytes instead of \(size)") }
            output += bytes
        default: throw value.mismatch(expected: schema.summary(of: type))
        }
    }

    private func integer(_ value: JSONValue, as logical: AvroSchema.Logical?) throws -> Int128? {
        guard !isInDefault else { return value.integer.map { Int128($0) } }
        guard let text = value.string else { return value.number?.integer() }
        func units(_ nanoseconds: Int128?, _ perSecond: Int, like example: String) throws -> Int128 {
            guard let nanoseconds else { throw value.mismatch(expected: "a time such as \(example)") }
            let (units, rest) = nanoseconds.quotientAndRemainder(dividingBy: Int128(1_000_000_000 / perSecond))
            guard rest == 0 else { throw FormatError("\(value.summary) has more decimal places than the field") }
            return units
        }
        switch logical {
        case .date:
            guard let days = ValueParser.days(text[...]) else { throw value.mismatch(expected: "a date such as 2026-11-22") }
            return Int128(days)
        case .time(let perSecond): return try units(ValueParser.time(text[...]), perSecond, like: "10:00:00")
        case .timestamp(let perSecond, let zone):
            return try units(ValueParser.timestamp(text, hasZone: !zone.isEmpty), perSecond, like: "2026-11-22T10:00:00\(zone)")
        default: return nil
        }
    }

    private func bytes(_ value: JSONValue, as logical: AvroSchema.Logical?, of type: Int) throws -> [UInt8] {
        func expect<Value>(_ result: Value?, _ expected: String) throws -> Value {
            guard let result else { throw value.mismatch(expected: expected) }
            return result
        }
        if isInDefault { return try expect(value.string, "a string").unicodeScalars.map { UInt8(truncatingIfNeeded: $0.value) } }
        var bytes: [UInt8] = []
        switch logical {
        case .decimal(let scale):
            let number = try expect(JSONNumber(value.string ?? value.literal ?? ""), "a decimal")
            let precision = min(
                JSONValue.object(schema.details[type].properties)["precision"]?.integer ?? .max, 2 * ValueText.decimalBytesMax)
            let fits = number.digits(scale: scale, countMax: precision) != nil
            return try expect(
                fits ? ValueParser.unscaled(number, scale: scale) : nil, "a decimal of precision \(precision) and scale \(scale)")
        case .bigDecimal:
            let number = try expect(JSONNumber(value.string ?? value.literal ?? ""), "a decimal")
            let unscaled = try expect(ValueParser.unscaled(number, scale: number.scale), "a shorter decimal")
            bytes.appendZigzag(unscaled.count)
            bytes += unscaled
            bytes.appendZigzag(number.scale)
        case .uuid: return try expect(value.string.flatMap(ValueParser.uuid), "a UUID")
        case .duration:
            for name in ["months", "days", "milliseconds"] {
                let part = try expect(value[name]?.literal.flatMap { UInt32($0) }, "an object with months, days and milliseconds")
                bytes.appendLittleEndian(UInt64(part), count: 4)
            }
        default: return try expect(value.string.flatMap(Base64URL.decode), "bytes in base64")
        }
        return bytes
    }
}

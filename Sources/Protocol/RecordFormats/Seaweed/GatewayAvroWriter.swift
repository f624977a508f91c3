/// Converts a ``GatewayRow`` to Avro's binary encoding. It applies no default and promotes no type, so that a row fits only the schemas
/// that can have produced it.
///
/// The gateway stores a branch of a union as a record with the branch's name, and a decimal as the text that Go prints for it. Since
/// SeaweedFS 4.60, null is a value without a type, and dates and times are Avro's integers. Before, null was an empty string, a date was
/// a timestamp, and a time of day was text.
struct GatewayAvroWriter {
    private static let nanosecondsPerUnit: [Substring: Int128] = [
        "h": 3_600_000_000_000, "m": 60_000_000_000, "s": 1_000_000_000, "ms": 1_000_000, "\u{B5}s": 1000, "ns": 1,
    ]

    private let schema: AvroSchema
    /// A gateway that has written a real null writes no empty string for one.
    private let hasNulls: Bool
    private var output: [UInt8] = []

    private init(_ schema: AvroSchema, hasNulls: Bool) {
        self.schema = schema
        self.hasNulls = hasNulls
    }

    static func payload(_ row: [String: GatewayRow.Value], as schema: AvroSchema) throws -> [UInt8] {
        var writer = GatewayAvroWriter(schema, hasNulls: row.values.contains(where: \.hasNull))
        var own = row
        if case .record(let fields) = schema.types[schema.root] {
            own = row.filter { name, _ in !name.hasPrefix(GatewaySchemas.keyPrefix) || fields.contains { $0.name == name } }
        }
        try writer.write(.record(own), as: schema.root, depth: 0)
        return writer.output
    }

    private func mismatch(_ type: Int) -> FormatError { FormatError("it is no \(schema.summary(of: type))") }

    private mutating func write(_ value: GatewayRow.Value, as type: Int, depth: Int) throws {
        try FormatLimits.check(depth: depth)
        switch (schema.types[type], value) {
        case (.union(let branches), _):
            guard let (index, content) = branch(of: value, among: branches) else { throw mismatch(type) }
            output.appendZigzag(index)
            try write(content, as: branches[index], depth: depth + 1)
        case (.record(let fields), .record(let members)):
            guard members.count == fields.count else { throw FormatError("it has \(members.count) fields instead of \(fields.count)") }
            for field in fields {
                try FormatError.inside(".\(field.name)") {
                    guard let member = members[field.name] else { throw FormatError("it is missing") }
                    try write(member, as: field.type, depth: depth + 1)
                }
            }
        case (.array(let item), .list(let items)):
            if !items.isEmpty { output.appendZigzag(items.count) }
            for element in items { try write(element, as: item, depth: depth + 1) }
            output.append(0)
        case (.map(let item), .record(let members)):
            if !members.isEmpty { output.appendZigzag(members.count) }
            for (name, member) in members.sorted(by: { $0.key < $1.key }) {
                appendSized(Array(name.utf8))
                try write(member, as: item, depth: depth + 1)
            }
            output.append(0)
        default: try scalar(value, as: type)
        }
    }

    private func branch(of value: GatewayRow.Value, among branches: [Int]) -> (index: Int, content: GatewayRow.Value)? {
        let labels = branches.map { schema.details[$0].label }
        guard case .record(let members) = value, members.count == 1, let (name, content) = members.first else {
            return labels.firstIndex(of: "null").map { ($0, value) }
        }
        // A branch with a logical type has a name such as `long.timestamp-millis`.
        return (labels.firstIndex(of: name) ?? labels.firstIndex(of: String(name.prefix { $0 != "." }))).map { ($0, content) }
    }

    private mutating func appendSized(_ bytes: [UInt8]) {
        output.appendZigzag(bytes.count)
        output += bytes
    }

    private mutating func scalar(_ value: GatewayRow.Value, as type: Int) throws {
        let failure = { [schema] in FormatError("it is no \(schema.summary(of: type))") }
        func expect<Value>(_ result: Value?) throws -> Value {
            guard let result else { throw failure() }
            return result
        }
        switch (schema.types[type], value) {
        case (.null, .null): break
        case (.null, .string("")) where !hasNulls: break
        case (.boolean, .boolean(let flag)): output.append(flag ? 1 : 0)
        case (.int, .int(let number)), (.long, .long(let number)): output.appendZigzag(number)
        case (.int(.date?), .timestamp(let microseconds)): output.appendZigzag(microseconds / 86_400_000_000)
        case (.long(.timestamp(let perSecond, _)?), .timestamp(let microseconds)):
            output.appendZigzag(try expect(Self.units(Int128(microseconds) * 1000, perSecond: perSecond)))
        case (.int(.time(let perSecond)?), .string(let text)):
            let units = Self.nanoseconds(text).flatMap { Self.units($0, perSecond: perSecond) }
            output.appendZigzag(Int(try expect(units.flatMap { Int32(exactly: $0) })))
        case (.long(.time(let perSecond)?), .string(let text)):
            output.appendZigzag(try expect(Self.nanoseconds(text).flatMap { Self.units($0, perSecond: perSecond) }))
        case (.float, .float(let bits)): output.appendLittleEndian(bits, count: 4)
        case (.double, .double(let bits)): output.appendLittleEndian(bits, count: 8)
        case (.string, .string(let text)): appendSized(Array(text.utf8))
        case (.enumeration(let symbols), .string(let text)): output.appendZigzag(try expect(symbols.firstIndex(of: text)))
        case (.bytes, .bytes(let bytes)): appendSized(Array(bytes))
        case (.bytes(.decimal(let scale)?), .string(let text)): appendSized(try expect(Self.unscaled(text, scale: scale)))
        case (.fixed(let size, _), .bytes(let bytes)) where bytes.count == size: output += bytes
        case (.fixed(let size, .decimal(let scale)?), .string(let text)) where size <= ValueText.decimalBytesMax:
            let bytes = try expect(Self.unscaled(text, scale: scale))
            guard bytes.count <= size else { throw failure() }
            output += repeatElement(bytes[0] >= 0x80 ? UInt8.max : 0, count: size - bytes.count)
            output += bytes
        default: throw failure()
        }
    }

    private static func units(_ nanoseconds: Int128, perSecond: Int) -> Int? {
        let (units, rest) = nanoseconds.quotientAndRemainder(dividingBy: Int128(1_000_000_000 / perSecond))
        return rest == 0 ? Int(exactly: units) : nil
    }

    /// - Parameter text: such as `1h2m3.5s`.
    private static func nanoseconds(_ text: String) -> Int128? {
        guard (2...32).contains(text.utf8.count) else { return nil }
        var rest = text.dropFirst(text.hasPrefix("-") ? 1 : 0)
        var total: Int128 = 0
        while !rest.isEmpty {
            let number = rest.prefix { $0.isNumber || $0 == "." }
            let unit = rest.dropFirst(number.count).prefix { !$0.isNumber }
            guard number.count <= 12, let billionths = ValueParser.seconds(number), let factor = nanosecondsPerUnit[unit] else {
                return nil
            }
            total += billionths * factor / 1_000_000_000
            rest = rest.dropFirst(number.count + unit.count)
        }
        return text.hasPrefix("-") ? -total : total
    }

    /// - Parameter text: a fraction, such as `617/50`.
    private static func unscaled(_ text: String, scale: Int) -> [UInt8]? {
        let parts = text.split(separator: "/").map { Int128($0) }
        guard parts.count == 2, let numerator = parts[0], let denominator = parts[1], denominator > 0, (0...38).contains(scale)
        else { return nil }
        let power = (0..<scale).reduce(Int128(1)) { result, _ in result * 10 }
        let (product, overflows) = numerator.multipliedReportingOverflow(by: power / denominator)
        guard power % denominator == 0, !overflows else { return nil }
        return JSONNumber(String(product)).flatMap { ValueParser.unscaled($0, scale: 0) }
    }
}

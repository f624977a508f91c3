/// A parsed Avro schema. Types refer to each other by their index in `types`, because they may be recursive.
struct AvroSchema: Sendable {
    enum Kind: Sendable {
        case null, boolean, float, double, string
        case int(Logical?), long(Logical?), bytes(Logical?)
        case fixed(size: Int, Logical?)
        case enumeration([String])
        case array(Int), map(Int), union([Int])
        case record([Field])
    }

    enum Logical: Sendable {
        case date, uuid, duration, bigDecimal
        case time(perSecond: Int)
        case timestamp(perSecond: Int, zone: String)
        case decimal(scale: Int)
    }

    struct Name: Sendable {
        let full: String
        let namespace: String
        let simple: String

        /// A name with a dot has its own namespace.
        init(_ text: String, in outer: String) throws {
            let dot = text.utf8.lastIndex(of: UInt8(ascii: "."))
            namespace = dot.map { String(decoding: text.utf8[..<$0], as: UTF8.self) } ?? outer
            simple = dot.map { String(decoding: text.utf8[$0...].dropFirst(), as: UTF8.self) } ?? text
            full = try FormatLimits.qualified(simple, in: namespace)
        }
    }

    struct Field: Sendable {
        var name: String
        var type: Int
        var doc: String?
        var defaultValue: JSONValue?
        var order: String
        var aliases: [String]
        var properties: [JSONValue.Member]
    }

    /// What a type has besides its encoding.
    struct Details: Sendable {
        /// Such as `int`, `record` or `union`.
        var keyword: String
        var name: Name?
        var doc: String?
        var aliases: [Name] = []
        var defaultSymbol: String?
        /// The members that Avro does not define, and those of the logical type.
        var properties: [JSONValue.Member] = []

        /// What identifies it among the branches of a union.
        var label: String { name?.full ?? keyword }
    }

    var types: [Kind] = []
    /// For each of `types`.
    var details: [Details] = []
    var root = 0
    /// The full names of the referenced schemas.
    var imported: Set<String> = []

    /// The branches of a union, or else the type itself.
    func branches(of type: Int) -> [Int] { if case .union(let branches) = types[type] { branches } else { [type] } }

    /// A type's name for a message.
    func summary(of type: Int) -> String {
        guard case .union(let branches) = types[type] else {
            return details[type].name == nil ? details[type].keyword : "\(details[type].keyword) \(details[type].label)"
        }
        return "[\(branches.prefix(10).map { details[$0].label.excerpt() }.joined(separator: ", "))\(branches.count > 10 ? ", ..." : "")]"
    }

    /// Nil for an unknown logical type, which Avro's specification says to ignore.
    static func logical(_ json: JSONValue) -> Logical? {
        let name = json["logicalType"]?.string ?? ""
        let perSecond = name.hasSuffix("millis") ? 1000 : name.hasSuffix("micros") ? 1_000_000 : 1_000_000_000
        return switch name {
        case "date": .date
        case "uuid": .uuid
        case "duration": .duration
        case "big-decimal": .bigDecimal
        case "decimal": .decimal(scale: json["scale"]?.integer ?? 0)
        case "time-millis", "time-micros": .time(perSecond: perSecond)
        case "timestamp-millis", "timestamp-micros", "timestamp-nanos": .timestamp(perSecond: perSecond, zone: "Z")
        case "local-timestamp-millis", "local-timestamp-micros", "local-timestamp-nanos": .timestamp(perSecond: perSecond, zone: "")
        default: nil
        }
    }
}

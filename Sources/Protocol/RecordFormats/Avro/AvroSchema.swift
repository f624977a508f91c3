/// A parsed Avro schema. Types refer to each other by their index in `types`, because they may be recursive.
struct AvroSchema: Sendable {
    enum Kind: Sendable {
        case null, boolean, float, double, string
        case int(Logical?), long(Logical?), bytes(Logical?)
        case fixed(size: Int, Logical?)
        case enumeration([String])
        case array(Int), map(Int), union([Int])
        case record(names: [String], types: [Int])
    }

    enum Logical: Sendable {
        case date, uuid, duration, bigDecimal
        case time(perSecond: Int)
        case timestamp(perSecond: Int, zone: String)
        case decimal(scale: Int)
    }

    private(set) var types: [Kind] = []
    private(set) var root = 0
    private var named: [String: Int] = [:]

    /// - Parameter texts: the referenced schemas, each before those that use it, and then the schema itself.
    init(_ texts: [String]) throws {
        for text in texts { root = try add(JSONValue(parsing: ArraySlice(text.utf8)), in: "") }
    }

    private mutating func add(_ kind: Kind) -> Int {
        types.append(kind)
        return types.count - 1
    }

    private mutating func add(_ json: JSONValue, in namespace: String) throws -> Int {
        if let branches = json.items { return add(.union(try branches.map { try add($0, in: namespace) })) }
        guard let name = json.string ?? json["type"]?.string else { return try add(required("type", of: json), in: namespace) }
        switch name {
        case "null": return add(.null)
        case "boolean": return add(.boolean)
        case "float": return add(.float)
        case "double": return add(.double)
        case "string": return add(.string)
        case "int": return add(.int(Self.logical(json)))
        case "long": return add(.long(Self.logical(json)))
        case "bytes": return add(.bytes(Self.logical(json)))
        case "array" where json.string == nil: return add(.array(try add(required("items", of: json), in: namespace)))
        case "map" where json.string == nil: return add(.map(try add(required("values", of: json), in: namespace)))
        default:
            if json.string == nil, ["record", "error", "enum", "fixed"].contains(name) { return try define(name, json, in: namespace) }
            guard let index = named[try FormatLimits.qualified(name, in: namespace)] ?? named[name] else {
                throw FormatError("the type \(name) is not defined")
            }
            return index
        }
    }

    private mutating func define(_ kind: String, _ json: JSONValue, in outer: String) throws -> Int {
        guard let name = json["name"]?.string else { throw FormatError("a type of kind \(kind) has no name") }
        let full = try FormatLimits.qualified(name, in: name.contains(".") ? "" : json["namespace"]?.string ?? outer)
        let index = add(.null)
        named[full] = index
        switch kind {
        case "enum":
            guard let symbols = json["symbols"]?.items else { throw FormatError("the enum \(full) has no symbols") }
            types[index] = .enumeration(symbols.map { $0.string ?? "" })
        case "fixed":
            guard let size = json["size"]?.integer, size >= 0 else { throw FormatError("the fixed type \(full) has no valid size") }
            types[index] = .fixed(size: size, Self.logical(json))
        default:
            guard let fields = json["fields"]?.items else { throw FormatError("the record \(full) has no fields") }
            let namespace = full.lastIndex(of: ".").map { String(full[..<$0]) } ?? ""
            let fieldTypes = try fields.map { try add(required("type", of: $0), in: namespace) }
            types[index] = .record(names: try fields.map { try required("name", of: $0).string ?? "" }, types: fieldTypes)
        }
        return index
    }

    private func required(_ name: String, of json: JSONValue) throws -> JSONValue {
        guard let value = json[name] else { throw FormatError("\"\(name)\" is missing") }
        return value
    }

    /// Nil for an unknown logical type, which Avro's specification says to ignore.
    private static func logical(_ json: JSONValue) -> Logical? {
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

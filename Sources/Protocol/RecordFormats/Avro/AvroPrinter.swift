/// Writes an Avro schema as the Java library does. GUIDs are hashes of this text, so it must never change.
struct AvroPrinter {
    enum Form {
        case canonical, normalized
        /// With the referenced schemas inlined.
        case resolved
        /// Both normalized and resolved.
        case comparable
    }

    private static let keywords = AvroParser.primitives.union(["record", "enum", "fixed", "array", "map", "union"])

    private let schema: AvroSchema
    private let normalizes: Bool
    private let budget: StepBudget
    private var defined: Set<String>

    static func text(of type: Int, in schema: AvroSchema, as form: Form, _ budget: StepBudget) throws -> String {
        let defined = form == .resolved || form == .comparable ? [] : schema.imported
        let normalizes = form == .normalized || form == .comparable
        var printer = AvroPrinter(schema: schema, normalizes: normalizes, budget: budget, defined: defined)
        let text = try printer.json(type, in: "", depth: 0).compactText
        try budget.charge(text)
        return text
    }

    private static func members(_ pairs: KeyValuePairs<String, JSONValue?>) -> [JSONValue.Member] {
        pairs.compactMap { name, value in value.map { JSONValue.Member(name: name, value: $0) } }
    }

    private static func spelling(of name: AvroSchema.Name, in namespace: String) -> String {
        name.namespace == namespace && !keywords.contains(name.simple) ? name.simple : name.full
    }

    private static func list(_ texts: [String]) -> JSONValue? { texts.isEmpty ? nil : .array(texts.map(JSONValue.string)) }

    private mutating func json(_ type: Int, in namespace: String, depth: Int) throws -> JSONValue {
        try FormatLimits.check(depth: depth)
        let details = schema.details[type]
        try budget.charge(details.label)
        if let name = details.name, !defined.insert(name.full).inserted { return .string(Self.spelling(of: name, in: namespace)) }
        let own = details.name?.namespace ?? namespace
        let depth = depth + 1
        var members = heading(details, in: namespace)
        switch schema.types[type] {
        case .union(let branches): return .array(try branches.map { try json($0, in: own, depth: depth) })
        case .array(let item): members += Self.members(["items": try json(item, in: own, depth: depth)])
        case .map(let item): members += Self.members(["values": try json(item, in: own, depth: depth)])
        case .record(let fields): members += Self.members(["fields": .array(try fields.map { try json($0, in: own, depth: depth) })])
        case .fixed(let size, _): members += Self.members(["size": .literal(String(size))])
        case .enumeration(let symbols):
            members += Self.members(["symbols": Self.list(symbols) ?? .array([]), "default": details.defaultSymbol.map(JSONValue.string)])
        default: if details.properties.isEmpty { return .string(details.keyword) }
        }
        let aliases = normalizes ? details.aliases.sorted { $0.full.precedes($1.full) } : details.aliases
        members += properties(details.properties, first: logicalKeys(of: type))
        // Without its dot, an alias outside all namespaces would move into the type's.
        let spellings = aliases.map { $0.namespace.isEmpty && !own.isEmpty ? "." + $0.simple : Self.spelling(of: $0, in: own) }
        return .object(members + Self.members(["aliases": Self.list(spellings)]))
    }

    private func heading(_ details: AvroSchema.Details, in namespace: String) -> [JSONValue.Member] {
        Self.members([
            "type": .string(normalizes && details.keyword == "error" ? "record" : details.keyword),
            "name": details.name.map { .string($0.simple) },
            "namespace": details.name.flatMap { $0.namespace == namespace ? nil : .string($0.namespace) },
            "doc": normalizes && details.doc == "" ? nil : details.doc.map(JSONValue.string),
        ])
    }

    private mutating func json(_ field: AvroSchema.Field, in namespace: String, depth: Int) throws -> JSONValue {
        let type = try json(field.type, in: namespace, depth: depth)
        let value = try field.defaultValue.map { normalizes ? try normalized($0, as: field.type).sortedByKey : $0 }
        let members = Self.members([
            "name": .string(field.name), "type": type, "doc": field.doc.map(JSONValue.string), "default": value,
            "order": field.order == "ascending" ? nil : .string(field.order),
            "aliases": Self.list(normalizes ? field.aliases.sorted { $0.precedes($1) } : field.aliases),
        ])
        return .object(members + properties(field.properties, first: []))
    }

    private func properties(_ members: [JSONValue.Member], first: [String]) -> [JSONValue.Member] {
        guard normalizes, let sorted = JSONValue.object(members).sortedByKey.members else { return members }
        return sorted.filter { first.contains($0.name) } + sorted.filter { !first.contains($0.name) }
    }

    /// The properties of a valid logical type, which come first in normalized text.
    private func logicalKeys(of type: Int) -> [String] {
        let properties = JSONValue.object(schema.details[type].properties)
        switch schema.types[type] {
        case .bytes(.decimal(let scale)), .fixed(_, .decimal(let scale)):
            guard let precision = properties["precision"]?.integer, precision > 0, (0...precision).contains(scale) else { return [] }
            return ["logicalType", "precision"] + (scale == 0 ? [] : ["scale"])
        case .int(.date), .int(.time(1000)), .long(.time(1_000_000)), .long(.timestamp), .bytes(.bigDecimal), .fixed(16, .uuid),
            .fixed(12, .duration):
            return ["logicalType"]
        case .string: return properties["logicalType"]?.string == "uuid" ? ["logicalType"] : []
        default: return []
        }
    }

    /// Spells the numbers of a default by their type, so that 1 and 1.0 are the same double.
    private func normalized(_ value: JSONValue, as type: Int) throws -> JSONValue {
        switch (schema.types[schema.branches(of: type).first ?? type], value) {
        case (.float, .literal(let text)), (.double, .literal(let text)): return .literal(JSONNumber.javaDoubleText(text))
        case (.array(let item), .array(let items)): return .array(try items.map { try normalized($0, as: item) })
        case (.map(let item), .object(let members)):
            return .object(try members.map { JSONValue.Member(name: $0.name, value: try normalized($0.value, as: item)) })
        case (.record(let fields), .object(var members)):
            for field in fields { try budget.charge(field.name) }
            let types = Dictionary(fields.map { ($0.name, $0.type) }) { $1 }
            for (index, member) in members.enumerated() {
                if let type = types[member.name] { members[index].value = try normalized(member.value, as: type) }
            }
            return .object(members)
        default: return value
        }
    }
}

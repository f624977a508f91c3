import SwiftProtobuf

/// A top-level field of a schema, as a column of a table.
package struct SchemaField: Hashable, Sendable {
    /// `text` also stands for everything that no other kind can hold, such as a list, a date or a union of several types.
    package enum Kind: Sendable { case boolean, integer, number, text }

    package var name: String
    package var kind: Kind

    static func all(of schema: AvroSchema) -> [SchemaField] {
        guard case .record(let fields) = schema.types[schema.root] else { return [] }
        return fields.map { field in
            let kinds = schema.branches(of: field.type).compactMap { branch -> Kind? in
                switch schema.types[branch] {
                case .null: nil
                case .boolean: .boolean
                case .int(nil), .long(nil): .integer
                case .float, .double: .number
                default: .text
                }
            }
            return SchemaField(name: field.name, kind: common(kinds))
        }
    }

    /// A record may be any message of the file.
    static func all(of schema: ProtoSchema) -> [SchemaField] {
        schema.roots.flatMap { schema.messages[$0].fields }.map { field in
            guard case .scalar(let scalar) = field.kind, !field.isRepeated else { return SchemaField(name: field.name, kind: .text) }
            let kind: Kind =
                switch scalar {
                case .bool: .boolean
                case .float, .double: .number
                case .string, .bytes, .uint64, .fixed64: .text
                default: .integer
                }
            return SchemaField(name: field.name, kind: kind)
        }
    }

    static func all(ofJSONSchema document: JSONValue) -> [SchemaField] {
        guard case .object(let properties)? = document["properties"] else { return [] }
        return properties.map { property in
            let alternatives: [JSONValue] = (property.value["oneOf"] ?? property.value["anyOf"])?.items ?? [property.value]
            let types: [JSONValue?] = alternatives.flatMap { (one: JSONValue) -> [JSONValue?] in one["type"]?.items ?? [one["type"]] }
            let kinds = types.compactMap { type -> Kind? in
                switch type?.string {
                case "null": nil
                case "boolean": .boolean
                case "integer": .integer
                case "number": .number
                default: .text
                }
            }
            return SchemaField(name: property.name, kind: common(kinds))
        }
    }

    private static func common(_ kinds: [Kind]) -> Kind { Set(kinds).count == 1 ? kinds[0] : .text }
}

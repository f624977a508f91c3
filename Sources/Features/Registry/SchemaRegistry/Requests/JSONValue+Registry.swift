import RecordFormats

extension JSONValue {
    init(text: String) throws { try self.init(parsing: ArraySlice(text.utf8)) }

    /// Confluent accepts a number in quotes too.
    var int32: Int32? { string.flatMap { Int32($0) } ?? integer.flatMap { Int32(exactly: $0) } }

    /// A member, unless it is null. Clients send null for what they leave out.
    func given(_ name: String) -> JSONValue? { self[name].flatMap { $0.isNull ? nil : $0 } }

    /// This object with the members of another. Of two objects with one name the members are merged, down to `depth`. Two lists are
    /// joined, and a rule replaces the one that has its name.
    func overlaid(with other: JSONValue, depth: Int = 0) -> JSONValue {
        if let own = items, let added = other.items {
            let replaced = Set(added.map { $0["name"] ?? $0 })
            return .array(own.filter { !replaced.contains($0["name"] ?? $0) } + added)
        }
        guard let own = members, let added = other.members else { return other }
        var merged = Dictionary(own.map { ($0.name, $0.value) }) { $1 }
        for member in added where !member.value.isNull {
            let below = depth > 0 ? merged[member.name] : nil
            merged[member.name] = below?.overlaid(with: member.value, depth: depth - 1) ?? member.value
        }
        return .object(merged.sorted { $0.key < $1.key }.map { Member(name: $0.key, value: $0.value) })
    }
}

extension CustomStringConvertible {
    /// As a JSON string.
    var quoted: String { JSONValue.string(description).compactText }
}

extension Sequence<String> {
    /// The elements are JSON already.
    var jsonArray: String { "[\(joined(separator: ","))]" }
}

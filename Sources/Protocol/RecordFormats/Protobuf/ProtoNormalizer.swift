/// Sorts what has no order in a .proto file, and qualifies its type names. Messages keep their order, because records name them by index.
struct ProtoNormalizer {
    let schema: ProtoSchema
    let budget: StepBudget

    func normalized(_ original: ProtoFile) throws -> ProtoFile {
        var file = original
        file.isNormalized = true
        if file.isProto2 { file.syntax = "" }
        file.imports = Set(file.imports).sorted { ($0.path, $0.modifier) < ($1.path, $1.modifier) }
        file.options = Self.sorted(file.options)
        try normalize(&file.declarations, in: original.package, isProto2: original.isProto2)
        file.services = try original.services.map { service in
            let methods = try service.methods.map {
                ProtoFile.Method(
                    name: $0.name, input: (try qualified($0.input.type, in: original.package), $0.input.isStream),
                    output: (try qualified($0.output.type, in: original.package), $0.output.isStream), options: Self.sorted($0.options))
            }
            return ProtoFile.Service(name: service.name, options: Self.sorted(service.options), methods: methods)
        }
        return file
    }

    private func qualified(_ type: String, in scope: String) throws -> String {
        try schema.fullName(of: type, in: scope, budget).map { "." + $0 } ?? type
    }

    private func normalize(_ declarations: inout ProtoFile.Declarations, in scope: String, isProto2: Bool) throws {
        declarations.messages = try declarations.messages.map { try normalized($0, in: scope, isProto2: isProto2) }
        declarations.extends = try declarations.extends.map {
            ProtoFile.Extend(type: try qualified($0.type, in: scope), fields: try normalized($0.fields, in: scope, isProto2: isProto2))
        }
        declarations.enums = declarations.enums.map { original in
            var type = original
            // After proto2, an enum must begin with zero, even if it has negative values.
            func rank(_ number: Int) -> Int { number == 0 && !isProto2 ? .min : number }
            type.values = type.values.map { ($0.name, $0.number, Self.sorted($0.options)) }
            type.values.sort { (rank($0.number), $0.name) < (rank($1.number), $1.name) }
            type.options = Self.sorted(type.options)
            type.reserved = Self.split(type.reserved)
            return type
        }
    }

    private func normalized(_ original: ProtoFile.Message, in outer: String, isProto2: Bool) throws -> ProtoFile.Message {
        var message = original
        let scope = try FormatLimits.qualified(message.name, in: outer)
        for ranges in message.reserved + message.extensions where !ranges.options.isEmpty {
            try budget.charge(ranges.numbers.count * ranges.options.count)
        }
        message.options = Self.sorted(message.options)
        message.reserved = Self.split(message.reserved)
        message.extensions = Self.split(message.extensions)
        message.fields = try normalized(message.fields, in: scope, isProto2: isProto2)
        message.oneofs = try message.oneofs.map {
            ProtoFile.Oneof(
                name: $0.name, options: Self.sorted($0.options), fields: try normalized($0.fields, in: scope, isProto2: isProto2))
        }
        message.oneofs.sort { $0.fields.first?.number ?? 0 < $1.fields.first?.number ?? 0 }
        try normalize(&message.nested, in: scope, isProto2: isProto2)
        Self.restoreMaps(in: &message, named: scope)
        return message
    }

    /// A descriptor spells a map as a list of entries. Without this, a generated class would not match the text that it came from.
    private static func restoreMaps(in message: inout ProtoFile.Message, named scope: String) {
        let entries = Dictionary(message.nested.messages.filter(\.isMapEntry).map { ($0.name, $0.fields) }) { $1 }
        var restored: Set<String> = []
        for (index, field) in message.fields.enumerated() where field.label == "repeated" {
            guard let entry = entries[field.entryName], entry.count == 2, field.type == ".\(scope).\(field.entryName)" else { continue }
            message.fields[index] = ProtoFile.Field(
                type: entry[1].type, name: field.name, number: field.number, options: field.options, mapKey: entry[0].type)
            restored.insert(field.entryName)
        }
        message.nested.messages.removeAll { restored.contains($0.name) }
    }

    private func normalized(_ fields: [ProtoFile.Field], in scope: String, isProto2: Bool) throws -> [ProtoFile.Field] {
        try fields.sorted { $0.number < $1.number }.map { original in
            var field = original
            field.type = try qualified(field.type, in: scope)
            field.options = Self.sorted(field.options)
            field.group = try field.group.map { try normalized($0, in: scope, isProto2: isProto2) }
            return field
        }
    }

    /// One statement for each range and each name.
    private static func split(_ statements: [ProtoFile.Ranges]) -> [ProtoFile.Ranges] {
        let numbers = statements.flatMap { statement in
            let options = sorted(statement.options)
            return statement.numbers.map { ProtoFile.Ranges(numbers: [$0], options: options) }
        }
        return numbers.sorted { $0.numbers[0].lowerBound < $1.numbers[0].lowerBound }
            + statements.flatMap(\.names).sorted().map { ProtoFile.Ranges(names: [$0]) }
    }

    /// The sort is stable, so the values of a repeated option keep their order.
    private static func sorted(_ options: [ProtoOption]) -> [ProtoOption] {
        let keyed = options.map { option in
            (key: option.path[0].hasPrefix("(") ? String(option.path[0].dropFirst().dropLast()) : option.name, option: option)
        }
        return keyed.sorted { $0.key < $1.key }.map { ProtoOption(path: $0.option.path, sorted($0.option.value)) }
    }

    private static func sorted(_ value: ProtoOption.Value) -> ProtoOption.Value {
        switch value {
        case .word, .string: value
        case .list(let items): items.count == 1 ? sorted(items[0]) : .list(items.map { sorted($0) })
        case .message(let members): .message(sorted(members))
        }
    }
}

import SwiftProtobuf

/// Converts options between their text and their encoding in a descriptor. It leaves out an option whose definition the schema lacks.
struct ProtoOptionCoder {
    let schema: ProtoSchema
    let budget: StepBudget

    /// The built-in definition, even if the schema references a descriptor.proto of its own.
    private func definition(of name: String) throws -> ProtoSchema.Message {
        guard case .message(let index)? = try ProtoSchema.builtIn.get().types[name] else { throw FormatError("\(name) is not built in") }
        return schema.messages[index]
    }

    // MARK: - To a descriptor

    /// Nil if there are none.
    func encoded<Options: SwiftProtobuf.Message>(_ options: [ProtoOption], in scope: String) throws -> Options? {
        guard !options.isEmpty else { return nil }
        let bytes = try encoded(options, as: definition(of: Options.protoMessageName), in: scope)
        return bytes.isEmpty ? nil : try Options(serializedBytes: bytes)
    }

    private func encoded(_ options: [ProtoOption], as type: ProtoSchema.Message, in scope: String) throws -> [UInt8] {
        var bytes: [UInt8] = []
        for option in options {
            try budget.charge(option.path[0])
            guard let field = try field(option.path[0], of: type, in: scope) else { continue }
            let rest = Array(option.path.dropFirst())
            for value in rest.isEmpty ? option.value.items : [.message([ProtoOption(path: rest, option.value)])] {
                // The options of an `extensions` statement are encoded again for each of its ranges.
                if case .word(let word) = value { try budget.charge(word) }
                if case .string(let text) = value { try budget.charge(text.count / 16) }
                var content = Self.constant(value, as: field.kind)
                if case (.message(let members), .message(let index)) = (value, field.kind) {
                    content = try encoded(members, as: schema.messages[index], in: scope)
                }
                guard let content else { throw FormatError("the option \(option.name.excerpt()) needs a value of \(field.typeName)") }
                try budget.charge(1 + content.count / 16)
                bytes += ProtoWriter.tagged(content, as: field)
            }
        }
        return bytes
    }

    private func field(_ part: String, of type: ProtoSchema.Message, in scope: String) throws -> ProtoSchema.Field? {
        guard part.hasPrefix("(") || part.hasPrefix("[") else { return type[part] }
        let extensions = schema.extensions[type.name]
        let name = try ProtoSchema.resolve(String(part.dropFirst().dropLast()), in: scope, budget) { extensions?.byName[$0] != nil }
        return name.flatMap { extensions?[$0] }
    }

    /// The spellings of protoc, and those of JSON.
    private static let specialNumbers = [
        "inf": "Infinity", "infinity": "Infinity", "-inf": "-Infinity", "-infinity": "-Infinity", "nan": "NaN", "-nan": "NaN",
    ]

    /// The encoding of a constant without its tag; nil if it is not of the type.
    static func constant(_ value: ProtoOption.Value, as kind: ProtoSchema.Kind) -> [UInt8]? {
        switch (value, kind) {
        case (.string(let bytes), .scalar(.string)), (.string(let bytes), .scalar(.bytes)): return bytes
        // Some tools put every value in quotes.
        case (.string(let bytes), _): return constant(.word(String(decoding: bytes, as: UTF8.self)), as: kind)
        case (.word(let word), .enumeration): return ProtoWriter.scalar(.string(word), as: kind)
        case (.word(let word), .scalar) where kind.encoding != .delimited:
            let word = word.lowercased()
            if let special = specialNumbers[word] { return ProtoWriter.scalar(.string(special), as: kind) }
            let number = ProtoTokens.integer(word)?.description ?? String(word.dropLast(word.hasSuffix("f") ? 1 : 0))
            return ProtoWriter.scalar(.literal(number), as: kind)
        default: return nil
        }
    }

    // MARK: - From a descriptor

    func decoded<Options: SwiftProtobuf.Message>(_ options: Options, if isPresent: Bool) throws -> [ProtoOption] {
        guard isPresent else { return [] }
        let bytes: [UInt8] = try options.serializedBytes()
        let whole = ProtoFields.Occurrence(encoding: .delimited, bytes: bytes[...])
        // An option statement cannot have a list, so a repeated option has a statement for each value.
        return try members([whole], of: definition(of: Options.protoMessageName), depth: 1).flatMap { option in
            try option.value.items.map { value in
                try budget.charge(option.path[0])
                return ProtoOption(path: option.path, value)
            }
        }
    }

    private func members(_ parts: [ProtoFields.Occurrence], of type: ProtoSchema.Message, depth: Int) throws -> [ProtoOption] {
        try FormatLimits.check(depth: depth)
        var members: [ProtoOption] = []
        let found = try ProtoFields(parts, charge: { try budget.charge() }).byNumber
        // In the order of their declarations, and then the extensions.
        func rank(_ number: Int) -> Int { type.byNumber[number] ?? type.fields.count + number }
        for (number, occurrences) in found.sorted(by: { rank($0.key) < rank($1.key) }) {
            guard let field = type[number] ?? schema.extensions[type.name]?[number] else { continue }
            let name = type.byNumber[number] != nil ? field.name : depth == 1 ? "(\(field.name))" : "[\(field.name)]"
            try budget.charge(name)
            let values = try values(occurrences, of: field, depth: depth)
            if let last = values.last { members.append(ProtoOption(name, field.isRepeated ? .list(values) : last)) }
        }
        return members
    }

    private func values(_ occurrences: [ProtoFields.Occurrence], of field: ProtoSchema.Field, depth: Int) throws -> [ProtoOption.Value] {
        if case .message(let index) = field.kind {
            let messages = field.isRepeated ? occurrences.map { [$0] } : [occurrences]
            return try messages.map { .message(try members($0, of: schema.messages[index], depth: depth + 2)) }
        }
        if case .unknown = field.kind { return [] }
        if field.kind.encoding == .delimited { return occurrences.map { .string(Array($0.bytes)) } }
        var values: [ProtoOption.Value] = []
        for occurrence in occurrences {
            if occurrence.encoding != .delimited { values.append(try word(occurrence.bits, as: field.kind)) }
            var packed = PayloadReader(occurrence.bytes)
            while !packed.rest.isEmpty {
                values.append(try word(ProtoFields.readPacked(field.kind.encoding, &packed).bits, as: field.kind))
            }
        }
        return values
    }

    private func word(_ bits: UInt64, as kind: ProtoSchema.Kind) throws -> ProtoOption.Value {
        let word =
            switch kind {
            case .scalar(.float): JSONNumber.javaDoubleText(Float(bitPattern: UInt32(truncatingIfNeeded: bits)).description)
            case .scalar(.double): JSONNumber.javaDoubleText(Double(bitPattern: bits).description)
            case .scalar(let type): ProtoReader.text(type, bits)
            case .enumeration(let names, _, _): names[Int32(truncatingIfNeeded: bits)] ?? ProtoReader.text(.int32, bits)
            case .message, .unknown: String(bits)
            }
        try budget.charge(word)
        return .word(word)
    }
}

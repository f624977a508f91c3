/// Writes a .proto file in the layout that registries return. GUIDs are hashes of this text, so it must never change.
struct ProtoPrinter {
    private typealias Lines = [String]

    private let file: ProtoFile
    private let printsExtensions: Bool
    private let budget: StepBudget

    /// - Parameter printsExtensions: false leaves out extension ranges, extensions, and custom options other than Confluent's.
    static func text(of file: ProtoFile, printsExtensions: Bool = true, _ budget: StepBudget) throws -> String {
        let lines = try ProtoPrinter(file: file, printsExtensions: printsExtensions, budget: budget).lines()
        return (lines.isEmpty ? ["syntax = \"proto2\";"] : lines).joined(separator: "\n") + "\n"
    }

    private func lines() throws -> Lines {
        var lines = file.syntax.isEmpty ? [] : ["\(file.isEdition ? "edition" : "syntax") = \"\(file.syntax)\";"]
        if !file.package.isEmpty { lines.append("package \(file.package);") }
        let imports = ["", "public", "weak", "option"].flatMap { modifier in file.imports.filter { $0.modifier == modifier } }
        let sections = try [
            imports.map { "import \(Self.prefix($0.modifier))\(Self.quoted($0.path));" }, statements(file.options),
            types(file.declarations),
            extends(file.declarations), file.services.flatMap(service),
        ]
        for section in sections where !section.isEmpty { lines += [""] + section }
        return lines
    }

    // MARK: - Layout

    private static func prefix(_ word: String) -> String { word.isEmpty ? "" : word + " " }

    private static func quoted(_ text: String) -> String { "\"\(ProtoTokens.escaped(Array(text.utf8)))\"" }

    /// Empty lines are indented too.
    private func indented(_ lines: Lines) throws -> Lines {
        try budget.charge(lines.reduce(0) { $0 + 16 + $1.utf8.count } / 32)
        return lines.map { "  " + $0 }
    }

    private func block(_ heading: String, _ sections: [Lines]) throws -> Lines {
        let body = Lines(try sections.filter { !$0.isEmpty }.map(indented).joined(separator: [""]))
        return body.isEmpty ? [heading + " {}"] : [heading + " {"] + body + ["}"]
    }

    private static func wrap(_ before: String, _ lines: Lines, _ after: String) -> Lines {
        var lines = lines
        lines[0] = before + lines[0]
        lines[lines.count - 1] += after
        return lines
    }

    private func list(_ open: String, _ items: [Lines], _ close: String) throws -> Lines {
        let body = items.indices.flatMap { Self.wrap("", items[$0], $0 == items.count - 1 ? "" : ",") }
        return try [open] + indented(body) + [close]
    }

    // MARK: - Declarations

    private func types(_ declarations: ProtoFile.Declarations) throws -> Lines {
        try declarations.messages.flatMap { try block("\(Self.prefix($0.visibility))message \($0.name)", body($0)) }
            + declarations.enums.flatMap(enumeration)
    }

    private func extends(_ declarations: ProtoFile.Declarations) throws -> Lines {
        printsExtensions ? try declarations.extends.flatMap { try block("extend \($0.type)", [$0.fields.flatMap(field)]) } : []
    }

    private func body(_ message: ProtoFile.Message) throws -> [Lines] {
        let oneofs = try message.oneofs.flatMap {
            try block("oneof \($0.name)", [statements($0.options), fields($0.fields, groups: false), fields($0.fields, groups: true)])
        }
        return try [
            ranges("reserved", message.reserved, max: ProtoFile.fieldNumberMax), statements(message.options),
            fields(message.fields, groups: false), oneofs, fields(message.fields, groups: true),
            ranges("extensions", printsExtensions ? message.extensions : [], max: ProtoFile.fieldNumberMax), extends(message.nested),
            types(message.nested),
        ]
    }

    private func fields(_ fields: [ProtoFile.Field], groups: Bool) throws -> Lines {
        try fields.filter { ($0.group != nil) == groups }.flatMap(field)
    }

    private func field(_ field: ProtoFile.Field) throws -> Lines {
        let label = Self.prefix(field.label)
        let options = try bracketed(field.options)
        guard let group = field.group else {
            let type = field.mapKey.map { "map<\($0), \(field.type)>" } ?? field.type
            return Self.wrap("\(label)\(type) \(field.name) = \(field.number)", options, ";")
        }
        let heading = Self.wrap("\(label)group \(group.name) = \(field.number)", options, "")
        return try heading.dropLast() + block(heading[heading.count - 1], body(group))
    }

    private func enumeration(_ type: ProtoFile.Enum) throws -> Lines {
        let values = try type.values.flatMap { Self.wrap("\($0.name) = \($0.number)", try bracketed($0.options), ";") }
        let body = try ranges("reserved", type.reserved, max: ProtoFile.enumNumberMax) + statements(type.options) + values
        return try block("\(Self.prefix(type.visibility))enum \(type.name)", [body])
    }

    private func ranges(_ keyword: String, _ statements: [ProtoFile.Ranges], max: Int) throws -> Lines {
        try statements.flatMap { ranges in
            let numbers = ranges.numbers.map {
                $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound) to \($0.upperBound == max ? "max" : String($0.upperBound))"
            }
            let names = ranges.names.map { file.isEdition && ProtoTokens.isIdentifier($0) ? $0 : Self.quoted($0) }
            return Self.wrap("\(keyword) \((numbers + names).joined(separator: ", "))", try bracketed(ranges.options), ";")
        }
    }

    private func service(_ service: ProtoFile.Service) throws -> Lines {
        let methods = try service.methods.flatMap { method in
            let types = [method.input, method.output].map { ($0.isStream ? "stream " : "") + $0.type }
            let heading = "rpc \(method.name) (\(types[0])) returns (\(types[1]))"
            let options = try statements(method.options)
            return Self.wrap("", options.isEmpty ? [heading] : try block(heading, [options]), ";")
        }
        return try block("service \(service.name)", [statements(service.options), methods])
    }

    // MARK: - Options

    private func assignments(_ options: [ProtoOption]) throws -> [Lines] {
        try options.filter { printsExtensions || !$0.name.hasPrefix("(") || $0.name.hasPrefix("(confluent.") }
            .map { option in
                let lines = Self.wrap("\(option.name) = ", try value(option.value), "")
                // Normalizing repeats the options of an `extensions` statement for each of its ranges.
                try budget.charge(lines[0])
                return lines
            }
    }

    private func statements(_ options: [ProtoOption]) throws -> Lines { try assignments(options).flatMap { Self.wrap("option ", $0, ";") } }

    private func bracketed(_ options: [ProtoOption]) throws -> Lines {
        let last = options.filter(\.isOfField).sorted { $0.name < $1.name }
        let items = try assignments(file.isNormalized ? options : options.filter { !$0.isOfField } + last)
        return items.isEmpty ? [""] : items.count == 1 ? Self.wrap(" [", items[0], "]") : try list(" [", items, "]")
    }

    private func value(_ value: ProtoOption.Value) throws -> Lines {
        switch value {
        case .word(let word): [word]
        case .string(let bytes): ["\"\(ProtoTokens.escaped(bytes))\""]
        case .list(let items): try list("[", items.map(self.value), "]")
        case .message(let members): try list("{", members.map { Self.wrap("\($0.name): ", try self.value($0.value), "") }, "}")
        }
    }
}

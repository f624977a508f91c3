/// Parses the syntax of a .proto file: proto2, proto3 and editions. `ProtoRules` checks the rest.
struct ProtoParser {
    private var tokens: ProtoTokens

    static func parse(_ text: String, _ budget: StepBudget) throws -> ProtoFile {
        var parser = ProtoParser(tokens: try ProtoTokens(text, budget))
        return try parser.file()
    }

    private mutating func file() throws -> ProtoFile {
        var file = ProtoFile()
        while !tokens.peek().isEmpty {
            if try tokens.skip(";") || declaration(into: &file.declarations, depth: 0) { continue }
            if tokens.skip("service") {
                file.services.append(try service())
                continue
            }
            if file.syntax.isEmpty, ["syntax", "edition"].contains(tokens.peek()) {
                let keyword = tokens.next()
                try tokens.expect("=")
                file.syntax = try tokens.string()[...].validatedText()
                guard keyword == "syntax" ? ["proto2", "proto3"].contains(file.syntax) : UInt16(file.syntax) != nil else {
                    throw tokens.error("the \(keyword) \"\(file.syntax.excerpt())\" is not known")
                }
            } else if file.package.isEmpty, tokens.skip("package") {
                file.package = try FormatLimits.qualified(tokens.name(), in: "")
            } else if tokens.skip("import") {
                let modifier = ["public", "weak", "option"].contains(tokens.peek()) ? tokens.next() : ""
                file.imports.append(ProtoFile.Import(path: try tokens.string()[...].validatedText(), modifier: modifier))
            } else if tokens.skip("option") {
                file.options.append(try option())
            } else {
                throw tokens.unexpected("a definition")
            }
            try tokens.expect(";")
        }
        return file
    }

    /// Advances to the next statement of a block that is not an option. False after the closing brace.
    private mutating func nextStatement(options: inout [ProtoOption]) throws -> Bool {
        while !tokens.skip("}") {
            if tokens.skip(";") { continue }
            guard tokens.peek(1) != "=", tokens.skip("option") else { return true }
            options.append(try option())
            try tokens.expect(";")
        }
        return false
    }

    /// - Returns: false if the next statement is not a message, an enum or an extension.
    private mutating func declaration(into declarations: inout ProtoFile.Declarations, depth: Int) throws -> Bool {
        // A field's type may be named like a keyword.
        guard tokens.peek(2) != "=" else { return false }
        let visibility = ["export", "local"].contains(tokens.peek()) && ["message", "enum"].contains(tokens.peek(1)) ? tokens.next() : ""
        if tokens.skip("message") {
            declarations.messages.append(try message(tokens.identifier(), visibility: visibility, depth: depth + 1))
        } else if tokens.skip("enum") {
            declarations.enums.append(try enumeration(visibility: visibility))
        } else if tokens.skip("extend") {
            var extend = ProtoFile.Extend(type: try tokens.name())
            try tokens.expect("{")
            while !tokens.skip("}") { if !tokens.skip(";") { extend.fields.append(try field(depth: depth)) } }
            declarations.extends.append(extend)
        } else {
            return false
        }
        return true
    }

    private mutating func message(_ name: String, visibility: String = "", depth: Int) throws -> ProtoFile.Message {
        try FormatLimits.check(depth: depth)
        var message = ProtoFile.Message(name: name, visibility: visibility)
        try tokens.expect("{")
        while try nextStatement(options: &message.options) {
            if try declaration(into: &message.nested, depth: depth) { continue }
            if tokens.skip("reserved") {
                message.reserved.append(try ranges(max: ProtoFile.fieldNumberMax))
            } else if tokens.skip("extensions") {
                message.extensions.append(try ranges(max: ProtoFile.fieldNumberMax))
            } else if tokens.skip("oneof") {
                var oneof = ProtoFile.Oneof(name: try tokens.identifier())
                try tokens.expect("{")
                while try nextStatement(options: &oneof.options) { oneof.fields.append(try field(depth: depth)) }
                message.oneofs.append(oneof)
            } else {
                message.fields.append(try field(depth: depth))
            }
        }
        return message
    }

    private mutating func field(depth: Int) throws -> ProtoFile.Field {
        let label = ["optional", "required", "repeated"].contains(tokens.peek()) ? tokens.next() : ""
        var field = ProtoFile.Field(label: label, type: try tokens.name(), name: "", number: 0, position: tokens.position)
        if field.type == "map", tokens.skip("<") {
            field.mapKey = try tokens.name()
            try tokens.expect(",")
            field.type = try tokens.name()
            try tokens.expect(">")
        }
        field.name = try tokens.identifier()
        try tokens.expect("=")
        field.number = try tokens.number()
        field.options = try bracketedOptions()
        if field.type == "group", field.mapKey == nil, tokens.peek() == "{" {
            field.group = try message(field.name, depth: depth + 1)
            field.type = field.name
            field.name = field.name.lowercased()
        } else {
            try tokens.expect(";")
        }
        return field
    }

    private mutating func enumeration(visibility: String) throws -> ProtoFile.Enum {
        var type = ProtoFile.Enum(name: try tokens.identifier(), visibility: visibility)
        try tokens.expect("{")
        while try nextStatement(options: &type.options) {
            if tokens.peek(1) != "=", tokens.skip("reserved") {
                type.reserved.append(try ranges(max: ProtoFile.enumNumberMax))
                continue
            }
            let name = try tokens.identifier()
            try tokens.expect("=")
            type.values.append((name, try tokens.number(), try bracketedOptions()))
            try tokens.expect(";")
        }
        return type
    }

    private mutating func ranges(max: Int) throws -> ProtoFile.Ranges {
        var ranges = ProtoFile.Ranges()
        repeat {
            if tokens.isAtString || ProtoTokens.isIdentifier(tokens.peek()) {
                ranges.names.append(tokens.isAtString ? try tokens.string()[...].validatedText() : tokens.next())
                continue
            }
            let first = try tokens.number()
            let last = !tokens.skip("to") ? first : tokens.skip("max") ? max : try tokens.number()
            guard first <= last else { throw tokens.error("the range \(first) to \(last) is empty") }
            ranges.numbers.append(first...last)
        } while tokens.skip(",")
        ranges.options = try bracketedOptions()
        try tokens.expect(";")
        return ranges
    }

    private mutating func service() throws -> ProtoFile.Service {
        var service = ProtoFile.Service(name: try tokens.identifier())
        try tokens.expect("{")
        while try nextStatement(options: &service.options) {
            try tokens.expect("rpc")
            let name = try tokens.identifier()
            let input = try argument()
            try tokens.expect("returns")
            var method = ProtoFile.Method(name: name, input: input, output: try argument())
            if !tokens.skip(";") {
                try tokens.expect("{")
                if try nextStatement(options: &method.options) { throw tokens.unexpected("an option") }
            }
            service.methods.append(method)
        }
        return service
    }

    private mutating func argument() throws -> (type: String, isStream: Bool) {
        try tokens.expect("(")
        let isStream = tokens.peek(1) != ")" && tokens.skip("stream")
        let type = try tokens.name()
        try tokens.expect(")")
        return (type, isStream)
    }

    // MARK: - Options

    private mutating func bracketedOptions() throws -> [ProtoOption] {
        guard tokens.skip("[") else { return [] }
        var options: [ProtoOption] = []
        while !tokens.skip("]") {
            options.append(try option())
            if tokens.peek() != "]" { try tokens.expect(",") }
        }
        return options
    }

    private mutating func option() throws -> ProtoOption {
        var path: [String] = []
        var needsPart = true
        while needsPart || tokens.peek().hasPrefix(".") {
            if tokens.skip("(") {
                path.append("(\(try tokens.name()))")
                try tokens.expect(")")
                needsPart = false
                continue
            }
            let parts = tokens.peek().split(separator: ".").map(String.init)
            guard !tokens.peek().isEmpty, parts.allSatisfy({ ProtoTokens.isIdentifier($0) }) else { throw tokens.unexpected("an option") }
            path += parts
            needsPart = tokens.next().hasSuffix(".")
        }
        try tokens.expect("=")
        return ProtoOption(path: path, try value(depth: path.count))
    }

    /// A constant, or a message in Protobuf's text format.
    private mutating func value(depth: Int) throws -> ProtoOption.Value {
        try FormatLimits.check(depth: depth)
        if tokens.isAtString { return .string(try tokens.string()) }
        if tokens.skip("[") {
            var items: [ProtoOption.Value] = []
            while !tokens.skip("]") {
                guard tokens.peek() != "[" else { throw tokens.unexpected("a value") }
                items.append(try value(depth: depth))
                if tokens.peek() != "]" { try tokens.expect(",") }
            }
            return .list(items)
        }
        guard let end = tokens.skip("{") ? "}" : tokens.skip("<") ? ">" : nil else { return .word(try tokens.word()) }
        var names: [String] = []
        var values = [String: [ProtoOption.Value]]()
        while !tokens.skip(end) {
            let name = try memberName()
            _ = tokens.skip(":")
            if values[name] == nil { names.append(name) }
            // A level counts twice, because it may be printed inside a list.
            values[name, default: []].append(try value(depth: depth + 2))
            _ = tokens.skip(",") || tokens.skip(";")
        }
        return .message(
            names.compactMap { name in values[name].map { ProtoOption(name, $0.count == 1 ? $0[0] : .list($0.flatMap(\.items))) } })
    }

    private mutating func memberName() throws -> String {
        guard tokens.skip("[") else { return try tokens.name() }
        var name = try tokens.name()
        while tokens.skip("/") { name += try "/" + tokens.name() }
        try tokens.expect("]")
        return "[\(name)]"
    }
}

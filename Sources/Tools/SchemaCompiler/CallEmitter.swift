import SchemaModel

/// Writes the Swift source for the schemas of calls between nodes.
enum CallEmitter {
    private typealias Field = CallDefinition.Field

    private static let reading = "package init(from reader: inout EntryReader) throws(EntryCodingError)"
    private static let writing = "package func write(to writer: inout EntryWriter)"

    static func source(of schema: CallSchema, origin: String) -> String {
        var out = SourceText()
        out.line("// Made by schema-compiler from Schemas/Peers/Calls/\(origin). Do not edit: change the schema and run it again.")
        out.line()
        for module in Set(schema.imports + ["Coordination"]).sorted() {
            out.line("\(schema.internalImports.contains(module) ? "" : "package ")import \(module)")
        }
        for definition in schema.definitions {
            out.line()
            emit(definition, into: &out)
        }
        return out.text
    }

    /// The list of all requests, in order of kind.
    static func table(of definitions: [CallDefinition]) throws(SchemaCompiler.Failure) -> String {
        var names: [UInt8: String] = [:]
        for definition in definitions {
            guard let kind = definition.kind, let other = names.updateValue(definition.type, forKey: kind) else { continue }
            throw SchemaCompiler.Failure(description: "\(other) and \(definition.type) both have kind \(kind)")
        }
        var out = SourceText()
        out.line("// Made by schema-compiler from Schemas/Peers/Calls. Do not edit: change the schemas and run it again.")
        out.line()
        out.line("/// Every call and notification, in order of kind.")
        out.line("package let allPeerRequests: [any PeerRequest.Type] = [")
        out.indented { out in
            for (kind, name) in names.sorted(by: { $0.key < $1.key }) { out.line("\(name).self,  // \(kind)") }
        }
        out.line("]")
        return out.text
    }

    private static func emit(_ definition: CallDefinition, into out: inout SourceText) {
        let name = definition.type
        switch definition.shape {
        case .request(let kind, let fields, let response):
            if !definition.comment.isEmpty { out.documentation(definition.comment) }
            out.block("package struct \(name): \(response == nil ? "PeerNotification, Equatable" : "PeerCall")") { out in
                out.line("package static let kind: UInt8 = \(kind)")
                if let response {
                    out.line("package typealias Response = \(response.type.split(separator: ",").joined(separator: ", "))")
                    out.line("package typealias ResponseEncoding = \(response.encoding ?? "OwnEncoding<Response>")")
                    out.line("package static let responseRepeatsKind = \(!response.isBare)")
                    out.line("package static let failsWithNode = \(response.failsWithNode)")
                }
                out.line()
                declare(fields, into: &out)
            }
        case .declared(let fields):
            if !definition.comment.isEmpty { out.documentation(definition.comment) }
            out.block("package struct \(name): PeerValue, Equatable") { declare(fields, into: &$0) }
        case .structure(let fields):
            out.block("extension \(name): PeerValue") { emitCoding(of: fields, into: &$0) }
        case .settable(let fields):
            out.block("extension \(name): PeerValue") { out in
                out.block(reading) { out in
                    out.line("self.init()")
                    for field in encodingOrder(fields) { out.line("self.\(field.name) = \(value(of: field))") }
                }
                out.line()
                out.block(writing) { write(fields, of: "self.", into: &$0) }
            }
        case .enumeration(let cases):
            out.block("extension \(name): PeerValue") { out in
                out.block(reading) { emitReading(of: cases, in: name, into: &$0) }
                out.line()
                out.block(writing) { emitWriting(of: cases, into: &$0) }
            }
        }
    }

    private static func declare(_ fields: [Field], into out: inout SourceText) {
        for field in fields {
            if !field.comment.isEmpty { out.documentation(field.comment) }
            out.line("package var \(field.name): \(field.type)")
        }
        if fields.isEmpty {
            out.line("package init() {}")
        } else {
            out.line()
            let parameters = fields.map { "\($0.hasLabel ? "" : "_ ")\($0.name): \($0.type)" + ($0.defaultValue.map { " = \($0)" } ?? "") }
            out.call("package init(", parameters.joined(separator: ", "), ") {")
            out.indented { out in
                for field in fields { out.line("self.\(field.name) = \(field.name)") }
            }
            out.line("}")
        }
        out.line()
        emitCoding(of: fields, into: &out)
    }

    private static func emitCoding(of fields: [Field], into out: inout SourceText) {
        out.block(reading) { out in
            for field in encodingOrder(fields) { out.line("let \(field.name) = \(value(of: field))") }
            out.call("self.init(", arguments(fields), ")")
        }
        out.line()
        if fields.isEmpty { return out.line(writing + " {}") }
        out.block(writing) { write(fields, of: "self.", into: &$0) }
    }

    private static func emitReading(of cases: [CallDefinition.Case], in type: String, into out: inout SourceText) {
        out.line("switch try reader.int(UInt8.self) {")
        for item in cases {
            out.line("case \(item.number):")
            out.indented { out in
                for field in encodingOrder(item.fields) { out.line("let \(field.name) = \(value(of: field))") }
                out.line("self = .\(item.name)" + (item.fields.isEmpty ? "" : "(\(arguments(item.fields)))"))
            }
        }
        let words = type.prefix { $0 != "." }.map { $0.isUppercase ? " " + $0.lowercased() : String($0) }.joined()
        out.line("case let number: throw EntryCodingError(unknownKind: number, of: \"a\(words)\")")
        out.line("}")
    }

    private static func emitWriting(of cases: [CallDefinition.Case], into out: inout SourceText) {
        out.line("switch self {")
        for item in cases {
            let values = item.fields.map { "let \($0.name)" }.joined(separator: ", ")
            out.line("case .\(item.name)\(values.isEmpty ? "" : "(\(values))"):")
            out.indented { out in
                out.line("writer.int(UInt8(\(item.number)))")
                write(item.fields, of: "", into: &out)
            }
        }
        out.line("}")
    }

    private static func encodingOrder(_ fields: [Field]) -> [Field] { fields.filter(\.isFirst) + fields.filter { !$0.isFirst } }

    /// The expression that reads a field.
    private static func value(of field: Field) -> String {
        let value = field.encoding.map { "\($0).read(from: &reader)" } ?? "\(field.type)(from: &reader)"
        guard field.isTrailing, let absent = field.defaultValue else { return "try \(value)" }
        return "try reader.isAtEnd ? \(absent) : \(value)"
    }

    private static func write(_ fields: [Field], of owner: String, into out: inout SourceText) {
        let fields = encodingOrder(fields)
        for (index, field) in fields.enumerated() {
            let value = owner + field.name
            let statement = field.encoding.map { "\($0).write(\(value), to: &writer)" } ?? "\(value).write(to: &writer)"
            let differences = fields[index...].map { "\(owner)\($0.name) != \($0.defaultValue ?? "")" }
            out.statement(statement, when: field.isTrailing ? differences.joined(separator: " || ") : nil)
        }
    }

    private static func arguments(_ fields: [Field]) -> String {
        fields.map { $0.hasLabel ? "\($0.name): \($0.name)" : $0.name }.joined(separator: ", ")
    }
}

import SchemaModel

/// Generates the decoders and encoders for the types in a layout schema, with one statement per field.
struct LayoutEmitter {
    private static let codec = "(from reader: inout WireReader, version: Int16) throws(ProtocolError)"

    static func source(of layouts: [Layout], imports: [String], origin: String) -> String {
        var out = SourceText()
        out.line("// Made by schema-compiler from Schemas/Peers/\(origin). Do not edit: change the schema and run it again.")
        out.line()
        for module in (imports + ["KafkaProtocol"]).sorted() { out.line("import \(module)") }
        for layout in layouts {
            out.line()
            out.block("extension \(layout.type): PeerCoded") { out in
                switch layout.shape {
                case .structure(let fields):
                    out.block("init" + codec) { out in
                        read(fields, into: &out)
                        out.call("self.init(", arguments(fields), ")")
                    }
                    out.line()
                    out.block("func write(to writer: inout WireWriter, version: Int16)") { write(fields, of: "self.", into: &$0) }
                case .enumeration(let cases):
                    out.block("init" + codec) { emitReading(of: cases, into: &$0) }
                    out.line()
                    out.block("func write(to writer: inout WireWriter, version: Int16)") { emitWriting(of: cases, into: &$0) }
                }
            }
        }
        return out.text
    }

    private static func emitReading(of cases: [Layout.Case], into out: inout SourceText) {
        out.line("switch try reader.int8() {")
        for item in cases {
            out.line("case \(item.number)\(item.since > 0 ? " where version >= \(item.since)" : ""):")
            out.indented { out in
                read(item.fields, into: &out)
                out.line("self = .\(item.name)" + (item.fields.isEmpty ? "" : "(\(arguments(item.fields)))"))
            }
        }
        out.line("case let number: throw .invalidMarker(number)")
        out.line("}")
    }

    private static func emitWriting(of cases: [Layout.Case], into out: inout SourceText) {
        out.line("switch self {")
        for item in cases {
            let values = item.fields.map { "let \($0.name)" }.joined(separator: ", ")
            out.line("case .\(item.name)\(values.isEmpty ? "" : "(\(values))"):")
            out.indented { out in
                if item.since > 0 { out.line("guard version >= \(item.since) else { return writer.fail() }") }
                out.line("writer.int8(\(item.number))")
                write(item.fields, of: "", into: &out)
            }
        }
        out.line("}")
    }

    private static func read(_ fields: [Layout.Field], into out: inout SourceText) {
        for field in fields {
            let value = "\(field.type)(from: &reader, version: version)"
            let choice = field.defaultValue.map { "version >= \(field.since) ? \(value) : \($0)" }
            out.line("let \(field.name) = try \(choice ?? value)")
        }
    }

    private static func write(_ fields: [Layout.Field], of owner: String, into out: inout SourceText) {
        for field in fields {
            let statement = "\(owner)\(field.name).write(to: &writer, version: version)"
            out.statement(statement, when: field.since > 0 ? "version >= \(field.since)" : nil)
        }
    }

    private static func arguments(_ fields: [Layout.Field]) -> String {
        fields.map { $0.hasLabel ? "\($0.name): \($0.name)" : $0.name }.joined(separator: ", ")
    }
}

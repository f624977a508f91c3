/// One definition in a schema of calls between nodes: a call, a notification, or a type that they carry.
public struct CallDefinition: Hashable, Sendable {
    /// A property of a struct, or an associated value of an enum's case.
    public struct Field: Hashable, Sendable {
        public var name: String
        /// Whether the type's initialiser, or the case, has a label for it.
        public var hasLabel = true
        /// In Swift's syntax.
        public var type: String
        /// The `FieldEncoding` that replaces the type's own encoding.
        public var encoding: String?
        /// The field is absent if the message ends before it. It is written only if it, or a later field, differs from its default.
        public var isTrailing = false
        /// The field is encoded before the others.
        public var isFirst = false
        /// A Swift expression.
        public var defaultValue: String?
        public var comment = ""
    }

    public struct Case: Hashable, Sendable {
        public var number: UInt8
        public var name: String
        public var fields: [Field]
    }

    public struct Response: Hashable, Sendable {
        public var type: String
        public var encoding: String?
        /// The response does not begin with the request's kind.
        public var isBare = false
        /// The call fails as soon as the other node becomes unresponsive.
        public var failsWithNode = false
    }

    public enum Shape: Hashable, Sendable {
        /// A call, or a notification if there is no response. The compiler declares the type.
        case request(kind: UInt8, [Field], Response?)
        /// A struct that the compiler declares.
        case declared([Field])
        /// An existing struct, with an initialiser that takes the fields in this order.
        case structure([Field])
        /// An existing struct, with an initialiser that takes nothing and with settable properties.
        case settable([Field])
        /// An existing enum.
        case enumeration([Case])
    }

    public var type: String
    public var shape: Shape
    public var comment: String

    /// The first byte of the request; nil for other definitions.
    public var kind: UInt8? { if case .request(let kind, _, _) = shape { kind } else { nil } }
}

/// Parses a schema of calls between nodes. Sources/Broker/PeerCalls/README.md describes the syntax.
public struct CallSchema {
    /// The modules that define the existing types.
    public private(set) var imports: [String] = []
    /// Those of the imports that only the bodies of the codecs need.
    public private(set) var internalImports: Set<String> = []
    public private(set) var definitions: [CallDefinition] = []
    private var lines: ArraySlice<SourceLine>

    /// Lower first bytes belong to the controller's requests.
    private static let firstKind: UInt8 = 128

    public init(_ text: String) throws(SchemaError) {
        lines = try SourceLine.lines(of: text).lines[...]
        while let line = lines.popFirst() {
            guard line.depth == 0, line.words.count >= 2 else { throw line.error("expected a keyword and a name") }
            let name = line.words[1]
            if definitions.contains(where: { $0.type == name }) { throw line.error("`\(name)` is defined twice") }
            let shape: CallDefinition.Shape
            switch (line.words[0], Array(line.words[2...])) {
            case ("import", []), ("import", ["internal"]):
                if line.words.count == 3 { internalImports.insert(name) }
                imports.append(name)
                continue
            case ("call", let rest): shape = .request(kind: try kind(rest, of: line), try fields(depth: 1), try response(of: line))
            case ("notification", let rest): shape = .request(kind: try kind(rest, of: line), try fields(depth: 1), nil)
            case ("type", []): shape = .declared(try fields(depth: 1))
            case ("struct", []): shape = .structure(try fields(depth: 1))
            case ("struct", ["settable"]): shape = .settable(try fields(depth: 1))
            case ("enum", []): shape = .enumeration(try cases())
            default: throw line.error("expected `import`, `call`, `notification`, `type`, `struct` or `enum`, and a name")
            }
            definitions.append(CallDefinition(type: name, shape: shape, comment: line.comment))
        }
    }

    private func kind(_ words: [String], of line: SourceLine) throws(SchemaError) -> UInt8 {
        guard words.count == 1, let kind = UInt8(words[0]), kind >= Self.firstKind else {
            throw line.error("expected a kind from \(Self.firstKind) to 255 after the name")
        }
        return kind
    }

    private mutating func response(of call: SourceLine) throws(SchemaError) -> CallDefinition.Response {
        guard let line = try next(1), line.words.count >= 2 else { throw call.error("a call ends with `->` and the type of its response") }
        var response = CallDefinition.Response(type: line.words[1])
        var rest = line.words[2...]
        while let word = rest.popFirst() {
            switch word {
            case "as" where !rest.isEmpty: response.encoding = rest.removeFirst()
            case "bare": response.isBare = true
            case "failsWithNode": response.failsWithNode = true
            default: throw line.error("unexpected word `\(word)`")
            }
        }
        return response
    }

    private mutating func fields(depth: Int) throws(SchemaError) -> [CallDefinition.Field] {
        var fields: [CallDefinition.Field] = []
        while lines.first?.words[0] != "->", let line = try next(depth) {
            let field = try Self.field(line)
            if fields.contains(where: { $0.name == field.name }) { throw line.error("field `\(field.name)` is defined twice") }
            if fields.last?.isTrailing == true, !field.isTrailing { throw line.error("only trailing fields may follow a trailing field") }
            fields.append(field)
        }
        return fields
    }

    private static func field(_ line: SourceLine) throws(SchemaError) -> CallDefinition.Field {
        let hasLabel = line.words[0].first != "_"
        let name = hasLabel ? line.words[0] : String(line.words[0].dropFirst())
        guard line.words.count >= 2, name.first?.isLetter == true else { throw line.error("expected a field: name and type") }
        var field = CallDefinition.Field(name: name, hasLabel: hasLabel, type: line.words[1], comment: line.comment)
        var rest = line.words[2...]
        while let word = rest.popFirst() {
            switch word {
            case "as" where !rest.isEmpty: field.encoding = rest.removeFirst()
            case "first": field.isFirst = true
            case "trailing": field.isTrailing = true
            case "=" where !rest.isEmpty:
                field.defaultValue = rest.joined(separator: " ")
                rest = []
            default: throw line.error("unexpected word `\(word)`")
            }
        }
        if field.isTrailing, field.defaultValue == nil { throw line.error("a trailing field needs a default") }
        return field
    }

    private mutating func cases() throws(SchemaError) -> [CallDefinition.Case] {
        var cases: [CallDefinition.Case] = []
        while let line = try next(1) {
            guard line.words.count == 2, let number = UInt8(line.words[0]) else { throw line.error("expected a case: number and name") }
            let name = line.words[1]
            if cases.contains(where: { $0.number == number || $0.name == name }) {
                throw line.error("case \(number) or `\(name)` is defined twice")
            }
            cases.append(CallDefinition.Case(number: number, name: name, fields: try fields(depth: 2)))
        }
        return cases
    }

    /// Takes the next line if it has that depth.
    private mutating func next(_ depth: Int) throws(SchemaError) -> SourceLine? {
        guard let line = lines.first, line.depth >= depth else { return nil }
        if line.depth > depth { throw line.error("indented too far") }
        return lines.popFirst()
    }
}

/// Parses drafts 4, 6, 7, 2019-09 and 2020-12 of JSON Schema, without recursion. `format` is an annotation, and a dynamic reference means
/// its static target.
final class JSONSchemaParser {
    /// The first draft of each keyword that draft 4 lacks. Earlier drafts ignore it.
    private static let firstDrafts = [
        "const": 6, "contains": 6, "propertyNames": 6, "if": 7, "then": 7, "else": 7, "dependentRequired": 2019, "dependentSchemas": 2019,
        "minContains": 2019, "maxContains": 2019, "unevaluatedItems": 2019, "unevaluatedProperties": 2019, "$recursiveRef": 2019,
        "prefixItems": 2020, "$dynamicRef": 2020,
    ]

    private let documents: JSONSchemaDocuments
    private let isStrict: Bool
    private let budget: StepBudget
    private var schema = JSONSchema()
    private var nodesByPlace: [Int: Int] = [:]
    private var patterns: [String: SchemaPattern] = [:]
    private var open: [Int] = []
    /// For each place, those that apply it as a subschema or refer to it.
    private var referrers: [Int: [Int]] = [:]
    /// The dynamic references whose anchor is also declared by other bases.
    private var contested: [(place: Int, keyword: String, rivals: Set<Int>)] = []
    /// The place of the subschema that is being parsed.
    private var current = 0

    private init(_ documents: JSONSchemaDocuments, strict: Bool, _ budget: StepBudget) {
        self.documents = documents
        isStrict = strict
        self.budget = budget
    }

    /// - Parameter strict: if false, a keyword with an invalid value is ignored.
    static func parse(_ document: JSONValue, _ imports: [SchemaImport], strict: Bool, _ budget: StepBudget) throws -> JSONSchema {
        guard document.members != nil || document.boolean != nil else { throw document.mismatch(expected: "an object or a boolean") }
        let parser = JSONSchemaParser(try JSONSchemaDocuments(document, imports, budget), strict: strict, budget)
        _ = try parser.node(at: 0)
        while let place = parser.open.popLast() {
            parser.current = place
            let index = try parser.node(at: place)
            let node = try parser.parseCurrent()
            parser.schema.nodes[index] = node
        }
        for index in parser.schema.nodes.indices { try parser.simplifyUnevaluatedProperties(of: index) }
        try parser.checkDynamicReferences()
        return parser.schema
    }

    private func checkDynamicReferences() throws {
        for reference in contested where schema.unsupportedPart == nil {
            var seen: Set<Int> = [reference.place]
            var open = [reference.place]
            while let place = open.popLast() {
                try budget.charge(1 + (referrers[place]?.count ?? 0) / 8)
                open += referrers[place, default: []].filter { seen.insert($0).inserted }
            }
            guard seen.contains(where: { reference.rivals.contains(documents.places[$0].base.place) }) else { continue }
            current = reference.place
            noteUnsupported("\(reference.keyword) is not supported if another schema overrides its target. Use $ref")
        }
    }

    /// The index that a subschema has, or will have once it is parsed.
    private func node(at place: Int) throws -> Int {
        if place != current { referrers[place, default: []].append(current) }
        if let index = nodesByPlace[place] { return index }
        try budget.charge(20)
        nodesByPlace[place] = schema.nodes.count
        schema.nodes.append(JSONSchema.Node())
        open.append(place)
        return schema.nodes.count - 1
    }

    // MARK: - Keywords

    private var draft: Int { documents.places[current].draft }

    private func reject(_ place: Int, _ problem: @autoclosure () -> String) throws {
        if isStrict { throw FormatError("\(documents.pointer(to: place)): \(problem())") }
    }

    private func noteUnsupported(_ problem: @autoclosure () -> String) {
        if schema.unsupportedPart == nil { schema.unsupportedPart = "\(documents.pointer(to: current)): \(problem())" }
    }

    private func place(of keyword: String) -> Int? {
        documents.places[current].children[keyword].flatMap { draft >= Self.firstDrafts[keyword] ?? 0 ? $0 : nil }
    }

    private func value(of keyword: String) -> JSONValue? { place(of: keyword).map { documents.places[$0].value } }

    private func read<Value>(_ keyword: String, _ expected: String, _ convert: (JSONValue) -> Value?) throws -> Value? {
        guard let place = place(of: keyword) else { return nil }
        let result = convert(documents.places[place].value)
        if result == nil { try reject(place, documents.places[place].value.mismatch(expected: expected).description) }
        return result
    }

    private func list(_ keyword: String) throws -> [Int] {
        guard let items = try read(keyword, "a list of schemas", \.items), let place = place(of: keyword) else { return [] }
        return try items.indices.compactMap { documents.places[place].children[String($0)] }.map(node)
    }

    /// The places of an object's members, in the order of their names.
    private func members(_ keyword: String) throws -> [(key: String, value: Int)] {
        guard try read(keyword, "an object", \.members) != nil, let place = place(of: keyword) else { return [] }
        return documents.places[place].children.sorted { $0.key < $1.key }
    }

    private func count(_ suffix: String, from lowest: Int = 0) throws -> JSONSchema.Count {
        func limit(_ keyword: String) throws -> Int? {
            try read(keyword, "an integer of at least 0") { $0.number?.integer().flatMap { $0 < 0 ? nil : Int(clamping: $0) } }
        }
        return try JSONSchema.Count(min: limit("min" + suffix) ?? lowest, max: limit("max" + suffix) ?? .max)
    }

    private func pattern(_ text: String) throws -> SchemaPattern {
        let pattern = try patterns[text] ?? SchemaPattern(text, budget)
        patterns[text] = pattern
        if pattern.isMalformed { try reject(current, "\(text.excerpt()) is not a valid regular expression") }
        if !pattern.isSupported {
            noteUnsupported(
                "the pattern \(text.excerpt()) is not supported. Use the syntax of PCRE2, and at most \(SchemaPattern.bytesMax) bytes")
        }
        return pattern
    }

    private static func names(_ value: JSONValue) -> [String]? {
        value.items.flatMap { $0.allSatisfy { $0.string != nil } ? $0.compactMap(\.string).sorted() : nil }
    }

    private static func types(_ value: JSONValue) -> JSONSchema.Types? {
        let types = (value.items ?? [value]).map { name in JSONSchema.Types.named.first { $0.key == name.string }?.value }
        return types.contains(nil) ? nil : JSONSchema.Types(types.compactMap(\.self))
    }

    // MARK: - Subschemas

    private func parseCurrent() throws -> JSONSchema.Node {
        var result = JSONSchema.Node(hasDefault: place(of: "default") != nil)
        let whole = documents.places[current].value
        guard whole.members != nil else {
            if whole.boolean == nil { try reject(current, whole.mismatch(expected: "a schema").description) }
            if whole.boolean == false { result.assertions.types = [] }
            return result
        }
        // Up to draft 7, a reference replaces the keywords beside it.
        if draft > 7 || place(of: "$ref") == nil {
            result.assertions = try assertions()
            try addSubschemas(to: &result)
        }
        for keyword in ["$ref", "$recursiveRef", "$dynamicRef"] {
            guard let reference = try read(keyword, "a string", \.string) else { continue }
            if let target = try documents.target(of: reference, from: current) {
                result.allOf.append(try node(at: target))
                let rivals =
                    keyword == "$ref" ? [] : try documents.rivals(of: target, by: reference, isRecursive: keyword == "$recursiveRef")
                if !rivals.isEmpty { contested.append((current, keyword, rivals)) }
                continue
            }
            result.assertions.outsideReference = reference
            if ["http", "https"].contains(where: { reference.hasPrefix("\($0)://json-schema.org/") }) { continue }
            try reject(current, "\(reference.excerpt(200)) is neither in the schema nor in its references")
        }
        return result
    }

    private func assertions() throws -> JSONSchema.Assertions {
        var result = JSONSchema.Assertions()
        result.types = try read("type", "the name of a JSON type, or a list of them", Self.types) ?? .all
        for values in [try read("enum", "a list", \.items), value(of: "const").map { [$0] }].compactMap(\.self) {
            try budget.charge(4 * values.count)
            let earlier = result.values
            let pairs: [(String, JSONValue)] = values.map { ($0.identity, $0) }
            for (identity, _) in pairs { try budget.charge(identity.utf8.count / 4) }
            result.values = Dictionary(pairs) { $1 }.filter { earlier == nil || earlier?[$0.key] != nil }
        }
        for (inclusive, exclusive, isUpper) in [("minimum", "exclusiveMinimum", false), ("maximum", "exclusiveMaximum", true)] {
            // Draft 4 has a flag instead of a second number.
            let flag = value(of: exclusive)?.boolean
            if let limit = try read(inclusive, "a number", \.number) {
                result.bounds.append(JSONSchema.Bound(value: limit, isExclusive: flag == true, isUpper: isUpper))
            }
            if flag == nil, let limit = try read(exclusive, "a number", \.number) {
                result.bounds.append(JSONSchema.Bound(value: limit, isExclusive: true, isUpper: isUpper))
            }
        }
        result.multipleOf = try read("multipleOf", "a number above 0") { $0.number?.isPositive == true ? $0.number : nil }
        (result.length, result.itemCount, result.propertyCount) = try (count("Length"), count("Items"), count("Properties"))
        result.containsCount = try count("Contains", from: 1)
        result.pattern = try read("pattern", "a string", \.string).map(pattern)
        result.uniqueItems = try read("uniqueItems", "a boolean", \.boolean) ?? false
        // Draft 3 marks the property itself, which validators of later drafts ignore.
        if value(of: "required")?.boolean == nil { result.required = try read("required", "a list of names", Self.names) ?? [] }
        return result
    }

    private func addSubschemas(to result: inout JSONSchema.Node) throws {
        let isTuple = value(of: "items")?.items != nil
        for keyword in JSONSchema.Keyword.allCases {
            result.subschemas[keyword] = try place(of: keyword == .items && isTuple ? "additionalItems" : keyword.rawValue).map(node)
        }
        result.prefixItems = try list(isTuple ? "items" : "prefixItems")
        (result.allOf, result.anyOf, result.oneOf) = try (list("allOf"), list("anyOf"), list("oneOf"))
        for (name, place) in try members("properties") { result.properties[name] = try node(at: place) }
        result.patternProperties = try members("patternProperties").map { try (pattern($0.key), node(at: $0.value)) }
        let keywords = draft <= 7 ? ["dependencies"] : ["dependentRequired", "dependentSchemas"]
        for (name, place) in try keywords.flatMap({ try members($0) }) {
            if let names = Self.names(documents.places[place].value) {
                result.assertions.dependentRequired += names.map { [name, $0] }
            } else {
                result.dependentSchemas.append((name, try node(at: place)))
            }
        }
    }

    /// If the evaluated properties do not depend on the document, `additionalProperties` says the same, and can be compared.
    private func simplifyUnevaluatedProperties(of index: Int) throws {
        guard let rest = schema.nodes[index][.unevaluatedProperties] else { return }
        var result = schema.nodes[index]
        for part in try schema.conjuncts(of: [index], budget) {
            let node = schema.nodes[part]
            guard node.anyOf.isEmpty, node.oneOf.isEmpty, node.dependentSchemas.isEmpty, node[.if] == nil,
                node[.additionalProperties] == nil,
                part == index || node[.unevaluatedProperties] == nil
            else { return }
            for name in Array(node.properties.keys) + node.patternProperties.map(\.pattern.text) { try budget.charge(name) }
            result.properties.merge(node.properties.mapValues { _ in JSONSchema.anything }) { own, _ in own }
            if part != index { result.patternProperties += node.patternProperties.map { ($0.pattern, JSONSchema.anything) } }
        }
        result.subschemas[.additionalProperties] = rest
        result.subschemas[.unevaluatedProperties] = nil
        schema.nodes[index] = result
    }
}

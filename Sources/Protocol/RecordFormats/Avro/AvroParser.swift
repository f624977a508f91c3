/// Parses Avro schemas.
struct AvroParser {
    static let primitives: Set = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"]
    private static let typeKeys: Set = ["type", "name", "namespace", "doc", "aliases", "fields", "items", "values", "size", "symbols"]
    private static let fieldKeys: Set = ["type", "name", "doc", "aliases", "default", "order"]

    private let budget: StepBudget
    private var schema = AvroSchema()
    private var named: [String: Int] = [:]
    private var isStrict = false
    private var isForDecoding = false
    /// The types before this one come from referenced schemas.
    private var firstOwnType = 0

    private init(_ budget: StepBudget) { self.budget = budget }

    /// - Parameters:
    ///   - texts: the referenced schemas, each before those that use it, and then the schema itself.
    ///   - strict: whether to check the last text against the specification.
    static func parse(_ texts: [String], strict: Bool, _ budget: StepBudget) throws -> AvroSchema {
        var parser = AvroParser(budget)
        for (index, text) in texts.enumerated() {
            let isLast = index == texts.count - 1
            let earlier = parser.named
            parser.isStrict = strict && isLast
            parser.firstOwnType = parser.schema.types.count
            let json = try JSONValue.parseSchema(text, allowingComments: true).rewritten(numbers: JSONNumber.javaDoubleText)
            let root = try parser.add(json, in: "", depth: 0)
            parser.schema.root = root
            if !isLast, let name = parser.schema.details[root].name { parser.schema.imported.insert(name.full) }
            if parser.isStrict { try parser.checkOwnTypes(against: earlier) }
        }
        return parser.schema
    }

    /// The result is never printed or compared, so the limits of the JSON parser suffice, and aliases are left out.
    static func parseForDecoding(_ texts: [String]) throws -> AvroSchema {
        var parser = AvroParser(StepBudget(.max, for: "parsing the schema"))
        parser.isForDecoding = true
        for text in texts {
            let root = try parser.add(JSONValue(parsing: ArraySlice(text.utf8), allowingComments: true), in: "", depth: 0)
            parser.schema.root = root
        }
        return parser.schema
    }

    private func require(_ condition: @autoclosure () -> Bool, _ problem: @autoclosure () -> String) throws {
        if isStrict, !condition() { throw FormatError(problem()) }
    }

    private mutating func add(_ kind: AvroSchema.Kind, _ keyword: String, _ json: JSONValue) -> Int {
        let properties = json.members?.filter { !Self.typeKeys.contains($0.name) && (keyword != "enum" || $0.name != "default") }
        schema.types.append(kind)
        schema.details.append(AvroSchema.Details(keyword: keyword, properties: properties ?? []))
        return schema.types.count - 1
    }

    private mutating func add(_ json: JSONValue, in namespace: String, depth: Int) throws -> Int {
        if !isForDecoding { try FormatLimits.check(depth: depth) }
        try budget.charge(namespace)
        if let items = json.items { return try union(items, in: namespace, depth: depth) }
        guard json.literal == nil else { throw json.mismatch(expected: "a type") }
        guard let name = json.string ?? json["type"]?.string else {
            let inner = try required("type", of: json)
            try require(false, "\"type\" must be the name of a type here, but it is \(inner.summary)")
            return try add(inner, in: namespace, depth: depth + 1)
        }
        if let kind = Self.primitive(name, json) { return add(kind, name, json) }
        switch json.string == nil ? name : "" {
        case "array", "map":
            let item = try add(required(name == "map" ? "values" : "items", of: json), in: namespace, depth: depth + 1)
            return add(name == "map" ? .map(item) : .array(item), name, json)
        case "record", "error", "enum", "fixed": return try define(name, json, in: namespace, depth: depth)
        default:
            if let index = named[try AvroSchema.Name(name, in: namespace).full] ?? named[name] { return index }
            guard isForDecoding, let relative = named["\(namespace).\(name)"] else { throw FormatError("the type \(name) is not defined") }
            return relative
        }
    }

    private static func primitive(_ name: String, _ json: JSONValue) -> AvroSchema.Kind? {
        switch name {
        case "null": .null
        case "boolean": .boolean
        case "float": .float
        case "double": .double
        case "string": .string
        case "int": .int(AvroSchema.logical(json))
        case "long": .long(AvroSchema.logical(json))
        case "bytes": .bytes(AvroSchema.logical(json))
        default: nil
        }
    }

    private mutating func union(_ items: [JSONValue], in namespace: String, depth: Int) throws -> Int {
        var branches: [Int] = []
        var labels = Set<String>()
        for item in items {
            try require(item.items == nil, "a union contains a union")
            let branch = try add(item, in: namespace, depth: depth + 1)
            try require(labels.insert(schema.details[branch].label).inserted, "a union contains \(schema.details[branch].label) twice")
            branches.append(branch)
        }
        return add(.union(branches), "union", .array([]))
    }

    private mutating func define(_ keyword: String, _ json: JSONValue, in outer: String, depth: Int) throws -> Int {
        guard let text = json["name"]?.string else { throw FormatError("a type of kind \(keyword) has no name") }
        let name = try AvroSchema.Name(text, in: json["namespace"]?.string ?? outer)
        try check(names: [name.simple], of: "type")
        try require(!Self.primitives.contains(name.full), "\(name.full) is the name of a primitive type")
        try require(named[name.full] ?? -1 < firstOwnType, "the type \(name.full) is defined twice; the second time, write only its name")
        let index = add(.null, keyword, json)
        let aliases = try strings("aliases", of: json)
        named[name.full] = index
        try budget.charge(aliases.count * (1 + name.namespace.utf8.count / 16))
        var seen: Set<String> = []
        schema.details[index].aliases = try aliases.map { try AvroSchema.Name($0, in: name.namespace) }.filter {
            seen.insert($0.full).inserted
        }
        schema.details[index].name = name
        schema.details[index].doc = json["doc"]?.string
        switch keyword {
        case "enum":
            guard json["symbols"]?.items != nil else { throw FormatError("the enum \(name.full) has no symbols") }
            let symbols = try strings("symbols", of: json)
            let fallback = json["default"]?.string
            try check(names: symbols, of: "symbol")
            try require(fallback.map(symbols.contains) ?? true, "the default of the enum \(name.full) is not one of its symbols")
            schema.types[index] = .enumeration(symbols)
            schema.details[index].defaultSymbol = fallback
        case "fixed":
            guard let size = json["size"]?.integer, size >= 0, size <= Int32.max || isForDecoding else {
                throw FormatError("the fixed type \(name.full) has no valid size")
            }
            schema.types[index] = .fixed(size: size, AvroSchema.logical(json))
        default:
            guard let items = json["fields"]?.items else { throw FormatError("the record \(name.full) has no fields") }
            let fields = try items.map { try field($0, of: name, depth: depth) }
            try check(names: fields.map(\.name), of: "field")
            schema.types[index] = .record(fields)
        }
        return index
    }

    private mutating func field(_ json: JSONValue, of record: AvroSchema.Name, depth: Int) throws -> AvroSchema.Field {
        let fallback: String? = isForDecoding ? "" : nil
        guard let name = json["name"]?.string ?? fallback else { throw FormatError("a field of \(record.full) has no name") }
        return try FormatError.inside(".\(name)") {
            let type = try add(required("type", of: json), in: record.namespace, depth: depth + 1)
            let order = json["order"].map { $0.string?.lowercased() ?? "" } ?? "ascending"
            try require(["ascending", "descending", "ignore"].contains(order), "\"order\" must be ascending, descending or ignore")
            var value = json["default"]
            var seen = Set<String>()
            // The Java library accepts a floating-point default in quotes.
            if ["float", "double"].contains(schema.details[type].keyword), let text = value?.string, Double(text)?.isFinite == true {
                value = .literal(JSONNumber.javaDoubleText(text))
            }
            return AvroSchema.Field(
                name: name, type: type, doc: json["doc"]?.string, defaultValue: value, order: order,
                aliases: try strings("aliases", of: json).filter { seen.insert($0).inserted },
                properties: json.members?.filter { !Self.fieldKeys.contains($0.name) } ?? [])
        }
    }

    private func required(_ name: String, of json: JSONValue) throws -> JSONValue {
        guard let value = json[name] else { throw FormatError("\"\(name)\" is missing") }
        return value
    }

    private func strings(_ name: String, of json: JSONValue) throws -> [String] {
        guard let value = json[name], !isForDecoding || name != "aliases" else { return [] }
        try require(value.items?.allSatisfy { $0.string != nil } == true, "\"\(name)\" must be a list of strings")
        return value.items?.map { $0.string ?? "" } ?? []
    }

    /// Namespaces are not checked: connectors build them from the names of topics, and the Java library has long accepted that.
    private func check(names: [String], of kind: String) throws {
        var seen: Set<String> = []
        for name in names where isStrict {
            let isValid = name.first?.isNumber == false && name.allSatisfy { $0 == "_" || $0.isLetter || $0.isNumber }
            try require(isValid, "the \(kind) name \"\(name.excerpt())\" is not valid: use letters, digits and _, and no digit first")
            try require(seen.insert(name).inserted, "the \(kind) \(name.excerpt()) is listed twice")
        }
    }

    /// This check needs complete types, which a recursive type is only at the end.
    private func checkOwnTypes(against imported: [String: Int]) throws {
        for index in firstOwnType..<schema.types.count {
            guard let name = schema.details[index].name else { continue }
            if let other = imported[name.full] {
                let texts = try [index, other].map { try AvroPrinter.text(of: $0, in: schema, as: .resolved, budget) }
                try require(texts[0] == texts[1], "the type \(name.full) is defined differently in a referenced schema")
            }
        }
    }
}

/// A JSON Schema in one form for all drafts. Subschemas refer to each other by their index in `nodes`, because they may be recursive.
struct JSONSchema: Sendable {
    struct Types: OptionSet, Hashable, Sendable, CustomStringConvertible {
        let rawValue: UInt8

        static let null = Types(rawValue: 1)
        static let boolean = Types(rawValue: 2)
        static let integer = Types(rawValue: 4)
        /// A number that is not an integer.
        static let fraction = Types(rawValue: 8)
        static let string = Types(rawValue: 16)
        static let array = Types(rawValue: 32)
        static let object = Types(rawValue: 64)
        static let number: Types = [.integer, .fraction]
        static let all = Types(rawValue: 127)
        static let named: KeyValuePairs<String, Types> = [
            "object": .object, "array": .array, "string": .string, "number": .number, "integer": .integer, "boolean": .boolean,
            "null": .null,
        ]

        var each: [Types] { (0..<7).reversed().map { Types(rawValue: 1 << $0) }.filter(contains) }

        var description: String {
            let names = Self.named.filter { $1 == .number ? contains(.fraction) : contains($1) && ($1 != .integer || !contains(.fraction)) }
            return self == .all ? "any type" : isEmpty ? "nothing" : names.map(\.key).joined(separator: " or ")
        }
    }

    struct Bound: Equatable, Sendable, CustomStringConvertible {
        var value: JSONNumber
        var isExclusive: Bool
        var isUpper: Bool

        func admits(_ number: JSONNumber) -> Bool { number == value ? !isExclusive : (number < value) == isUpper }

        func implies(_ other: Bound) -> Bool { isUpper == other.isUpper && (other.admits(value) || value == other.value && isExclusive) }

        var description: String { "\(isExclusive ? (isUpper ? "below" : "above") : (isUpper ? "at most" : "at least")) \(value)" }
    }

    struct Count: Equatable, Sendable {
        var min = 0
        var max = Int.max
    }

    /// The keywords that have no subschema.
    struct Assertions: Equatable, Sendable {
        var types = Types.all
        /// Those of `enum` or `const`, by their `identity`.
        var values: [String: JSONValue]?
        var bounds: [Bound] = []
        var multipleOf: JSONNumber?
        var length = Count()
        var pattern: SchemaPattern?
        var itemCount = Count()
        var containsCount = Count(min: 1)
        var uniqueItems = false
        var propertyCount = Count()
        var required: [String] = []
        /// Pairs of a property and one that it requires.
        var dependentRequired: [[String]] = []
        /// A `$ref` to a document that the registry does not have. It allows any value, but must not change.
        var outsideReference: String?

        /// What it costs to check or compare them.
        var weight: Int {
            let names: Int = (required + dependentRequired.joined()).reduce(0) { $0 + 1 + $1.utf8.count / 32 }
            let patternBytes: Int = pattern?.text.utf8.count ?? 0
            let referenceBytes: Int = outsideReference?.utf8.count ?? 0
            return 1 + names + (patternBytes + referenceBytes) / 32
        }
    }

    /// The keywords that have one subschema. `items` is for the items after `prefixItems`.
    enum Keyword: String, CaseIterable, Sendable {
        case not, `if`, then, `else`, items, contains, unevaluatedItems, additionalProperties, propertyNames, unevaluatedProperties
    }

    struct Node: Sendable {
        var assertions = Assertions()
        var subschemas: [Keyword: Int] = [:]
        /// Includes the target of `$ref`.
        var allOf: [Int] = []
        var anyOf: [Int] = []
        var oneOf: [Int] = []
        var prefixItems: [Int] = []
        var properties: [String: Int] = [:]
        var patternProperties: [(pattern: SchemaPattern, node: Int)] = []
        var dependentSchemas: [(name: String, node: Int)] = []
        var hasDefault = false

        subscript(keyword: Keyword) -> Int? { subschemas[keyword] }

        func item(at index: Int) -> Int? { index < prefixItems.count ? prefixItems[index] : self[.items] }

        /// The subschemas that apply to a property.
        func schemas(for name: String, _ budget: StepBudget) throws -> [Int] {
            try budget.charge(name)
            var found = try patternProperties.filter { try $0.pattern.matches(name, budget) }.map(\.node)
            if let node = properties[name] ?? (found.isEmpty ? self[.additionalProperties] : nil) { found.append(node) }
            return found
        }

        /// All subschemas in a fixed order, each with a label for its role.
        var links: [(label: String, node: Int)] {
            var links = Keyword.allCases.compactMap { keyword in self[keyword].map { (label: keyword.rawValue, node: $0) } }
            for (label, nodes) in [("allOf", allOf), ("anyOf", anyOf), ("oneOf", oneOf), ("prefixItems", prefixItems)] {
                links += nodes.map { (label, $0) }
            }
            links += properties.sorted { $0.key < $1.key }.map { ("." + $0.key, $0.value) }
            links += patternProperties.map { ("~" + $0.pattern.text, $0.node) }
            links += dependentSchemas.map { ("?" + $0.name, $0.node) }
            return links
        }
    }

    /// The schema `true`.
    static let anything = 0
    static let root = 1
    /// How many subschemas may be in progress at once. References make this deeper than the text.
    static let depthMax = 200

    var nodes = [Node()]
    /// The first part that is valid, but that `JSONValidator` cannot evaluate as the clients do.
    var unsupportedPart: String?

    static func check(depth: Int) throws {
        guard depth <= depthMax else { throw FormatError.overLimit("its subschemas and references nest more than \(depthMax) levels deep") }
    }

    /// The nodes, and all that they include through `allOf` and `$ref`, in ascending order.
    func conjuncts(of start: [Int], _ budget: StepBudget) throws -> [Int] {
        var open = start
        var found = Set<Int>()
        while let node = open.popLast() {
            try budget.charge()
            if found.insert(node).inserted { open += nodes[node].allOf }
        }
        return found.sorted()
    }
}

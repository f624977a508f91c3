import RecordFormats

/// Checks a schema's metadata and rule set. Clients parse both strictly, so one that is malformed would stop every producer of its subject.
enum DataContract {
    enum Part {
        case metadata, ruleSet

        var name: String { self == .metadata ? "metadata" : "ruleSet" }
        /// The ending of the settings that supply defaults and overrides.
        var setting: String { self == .metadata ? "Metadata" : "RuleSet" }

        /// The form to store: without nulls, with strings for numbers, and with the defaults of rules.
        /// - Throws: if a client could not parse it.
        func canonical(_ json: JSONValue) throws -> JSONValue {
            do {
                return try (self == .metadata ? DataContract.metadata : DataContract.ruleSet).canonical(json, at: name)
            } catch let error as FormatError {
                throw RegistryError(self == .metadata ? .invalidSchema : .invalidRuleSet, "Invalid \(name): \(error)")
            }
        }
    }

    private indirect enum Shape: Sendable {
        case text, flag, textSet
        case choice([String])
        case list(Shape)
        case map(Shape)
        /// Members that are not listed stay as they are, because newer clients may send some.
        case object([String: Shape], defaults: JSONValue = .object([]))

        func canonical(_ json: JSONValue, at path: String) throws -> JSONValue {
            func expect<Value>(_ value: Value?, _ what: String) throws -> Value {
                guard let value else { throw FormatError("\(path.prefix(200)) must be \(what)") }
                return value
            }
            switch self {
            case .text:
                if case .literal(let text) = json, !json.isNull { return .string(text) }
                return .string(try expect(json.string, "a string"))
            case .flag: return .literal(String(try expect(json.boolean ?? json.string.flatMap { Bool($0) }, "true or false")))
            case .textSet:
                let texts = try Shape.list(.text).canonical(json, at: path).items ?? []
                return .array(DataContract.sortedSet(texts.compactMap(\.string)).map(JSONValue.string))
            case .choice(let allowed):
                return .string(try expect(allowed.first { $0 == json.string }, "one of \(allowed.joined(separator: ", "))"))
            case .list(let shape):
                return .array(try expect(json.items, "a list").enumerated().map { try shape.canonical($1, at: "\(path)[\($0)]") })
            case .map(let shape): return try Self.object(expect(json.members, "an object"), at: path) { _ in shape }
            case .object(let shapes, let defaults):
                let given = try expect(json.members, "an object").filter { !$0.value.isNull }
                return try defaults.overlaid(with: Self.object(given, at: path) { shapes[$0] })
            }
        }

        private static func object(_ members: [JSONValue.Member], at path: String, shape: (String) -> Shape?) throws -> JSONValue {
            let checked = try members.map { member in
                let value = try shape(member.name)?.canonical(member.value, at: "\(path.prefix(200)).\(member.name)")
                return JSONValue.Member(name: member.name, value: value ?? member.value)
            }
            return JSONValue.object([]).overlaid(with: .object(checked))
        }
    }

    static let ruleLists = ["migrationRules", "domainRules", "encodingRules"]
    static let ruleDefaults = JSONValue.object([
        JSONValue.Member(name: "kind", value: .string("TRANSFORM")), JSONValue.Member(name: "mode", value: .string("WRITEREAD")),
    ])

    private static let nameLengthMax = 256
    private static let migrationModes = ["UPGRADE", "DOWNGRADE", "UPDOWN"]
    private static let recordModes = ["WRITE", "READ", "WRITEREAD"]

    private static let metadata = Shape.object(["tags": .map(.textSet), "properties": .map(.text), "sensitive": .textSet])
    private static let rule = Shape.object(
        [
            "name": .text, "doc": .text, "kind": .choice(["TRANSFORM", "CONDITION"]), "mode": .choice(migrationModes + recordModes),
            "type": .text, "tags": .textSet, "params": .map(.text), "expr": .text, "onSuccess": .text, "onFailure": .text,
            "disabled": .flag,
        ], defaults: ruleDefaults)
    private static let ruleSet = Shape.object([
        "migrationRules": .list(rule), "domainRules": .list(rule), "encodingRules": .list(rule),
        "enableAt": .choice(["ALL", "CLIENT", "GATEWAY", "SERVER", "NONE"]),
    ])

    /// In Java's order, without repetitions.
    static func sortedSet(_ texts: [String]) -> [String] {
        Set(texts.map { Array($0.utf16) }).sorted { $0.lexicographicallyPrecedes($1) }.map { String(decoding: $0, as: UTF16.self) }
    }

    /// Rejects rules that clients can parse, but cannot apply.
    /// - Parameter ruleSet: in its canonical form.
    static func checkRules(of ruleSet: JSONValue) throws {
        var names: Set<String> = []
        for list in ruleLists {
            for (index, rule) in (ruleSet[list]?.items ?? []).enumerated() {
                let isNew = names.insert(rule["name"]?.string ?? "").inserted
                let modes = list == "migrationRules" ? migrationModes : recordModes
                guard let problem = isNew ? problem(of: rule, modes: modes) : "has the name of an earlier rule" else { continue }
                throw RegistryError(.invalidRuleSet, "Invalid ruleSet: ruleSet.\(list)[\(index)] \(problem)")
            }
        }
    }

    private static func problem(of rule: JSONValue, modes: [String]) -> String? {
        let name = rule["name"]?.string ?? ""
        let mode = rule["mode"]?.string ?? ""
        let beginsWell = name.first?.isLetter == true || name.first == "_"
        guard beginsWell, name.utf16.count <= nameLengthMax, name.allSatisfy({ $0.isLetter || $0.isNumber || "_-".contains($0) }) else {
            return "needs a name of at most \(nameLengthMax) letters, digits, _ and -, which begins with a letter or _"
        }
        guard rule["type"] != nil else { return "has no type" }
        guard modes.contains(mode) else { return "needs one of the modes \(modes.joined(separator: ", "))" }
        let hasTwoActions = ["onSuccess", "onFailure"].contains { rule[$0]?.string?.utf8.contains(UInt8(ascii: ",")) == true }
        return hasTwoActions && mode != "WRITEREAD" && mode != "UPDOWN" ? "has two actions, which need the mode WRITEREAD or UPDOWN" : nil
    }
}

extension JSONValue {
    /// The rules of a rule set.
    var rules: [JSONValue] { DataContract.ruleLists.flatMap { self[$0]?.items ?? [] } }
}

import HashTreeCollections
import RecordFormats

/// Reads and changes the configurations and modes of subjects and contexts.
struct SubjectSettings {
    private static let configBytesMax = 64 << 10
    /// A recursive deletion is one batch. With more modes than these it is rejected.
    private static let deletedModesMax = 10_000
    private static let standard = JSONValue.object([JSONValue.Member(name: "compatibilityLevel", value: .string("BACKWARD"))])

    private let operation: RegistryOperation
    private var request: RegistryRequest { operation.request }
    private var image: RegistryImage { operation.image }

    init(_ operation: RegistryOperation) { self.operation = operation }

    /// The settings of a context apply to every user, so every user may read them.
    private func requireVisible(_ subject: Subject) throws {
        if subject.isContext || operation.access.has(.describe, on: subject) { return }
        try operation.access.require(.describeConfigs, on: subject)
    }

    private func inherits(_ subject: Subject) -> Bool { subject == .defaults || subject == .global || request.flag("defaultToGlobal") }

    // MARK: - Configurations

    func config(of subject: Subject) throws -> String {
        try requireVisible(subject)
        if inherits(subject) { return effectiveConfig(of: subject) }
        guard let own = image.configs[subject] else {
            throw RegistryError(.noConfig, "Subject '\(subject)' does not have subject-level compatibility configured")
        }
        // Clients expect a level in every configuration.
        let level = image.setting("compatibilityLevel", of: subject).map {
            JSONValue.object([.init(name: "compatibilityLevel", value: $0)])
        }
        return (level ?? Self.standard).overlaid(with: own).compactText
    }

    private func effectiveConfig(of subject: Subject) -> String {
        subject.scopes.reversed().compactMap { image.configs[$0] }.reduce(Self.standard) { $0.overlaid(with: $1) }.compactText
    }

    /// Changes the settings that the request names, and keeps the others. A null removes a setting.
    func setConfig(of subject: Subject) throws -> RegistryOperation.Change {
        try operation.requireWritable(subject)
        guard request.body.readableBytes <= Self.configBytesMax else {
            throw RegistryError(.tooLarge, "A configuration may have \(Self.configBytesMax) bytes")
        }
        let members = try request.json().members ?? []
        let accepted = try members.compactMap { member in
            try member.value.isNull ? nil : checked(member, of: subject).map { JSONValue.Member(name: member.name, value: $0) }
        }
        let removed = Set(members.filter(\.value.isNull).map { Self.storedName($0.name) })
        guard !accepted.isEmpty || !removed.isEmpty else {
            throw RegistryError(.invalidLevel, "Invalid compatibility level: the request sets nothing")
        }
        if !accepted.isEmpty { try operation.requireRoom(for: request.body.readableBytes) }
        let kept = (image.configs[subject]?.members ?? []).filter { !removed.contains($0.name) }
        let stored = accepted.map { JSONValue.Member(name: Self.storedName($0.name), value: $0.value) }
        let config = kept.isEmpty && stored.isEmpty ? nil : JSONValue.object(kept).overlaid(with: .object(stored))
        return RegistryOperation.Change(records: [.config(subject, config)], body: JSONValue.object(accepted).compactText)
    }

    private static func storedName(_ name: String) -> String { name == "compatibility" ? "compatibilityLevel" : name }

    /// - Returns: nil for an unknown setting. Newer clients may send some.
    private func checked(_ member: JSONValue.Member, of subject: Subject) throws -> JSONValue? {
        let value = member.value
        func choice(_ what: String, of allowed: [String]) throws -> JSONValue {
            guard let text = value.string?.uppercased(), allowed.contains(text) else {
                throw RegistryError(.invalidLevel, "Invalid compatibility \(what). Valid values are \(allowed.joined(separator: ", "))")
            }
            return .string(text)
        }
        let isValid: Bool
        switch member.name {
        case "compatibility": return try choice("level", of: CompatibilityLevel.allCases.map(\.rawValue))
        case "compatibilityPolicy": return try choice("policy", of: ["STRICT", "LENIENT"])
        case "alias":
            let target = try Subject(parsing: value.string ?? "", in: subject.context)
            // Validation follows an alias, and its errors reveal the target's fields.
            if !target.isContext { try operation.access.require(.read, on: target) }
            isValid = value.string == "" || !subject.isContext && !target.isContext
        case "compatibilityGroup": isValid = value.string != nil
        case "normalize", "validateFields", "validateNewSchemas", "validateRules": isValid = value.boolean != nil
        case "defaultMetadata", "overrideMetadata": return try DataContract.Part.metadata.canonical(value)
        case "defaultRuleSet", "overrideRuleSet":
            let ruleSet = try DataContract.Part.ruleSet.canonical(value)
            try DataContract.checkRules(of: ruleSet)
            return ruleSet
        default: return nil
        }
        guard isValid else { throw RegistryError(.badRequest, "The value of \(member.name) is invalid") }
        return value
    }

    func deleteConfig(of subject: Subject) throws -> RegistryOperation.Change {
        try operation.requireWritable(subject)
        guard image.configs[subject] != nil || subject == .defaults else { throw RegistryError.missing(subject) }
        return RegistryOperation.Change(records: [.config(subject, nil)], body: effectiveConfig(of: subject))
    }

    // MARK: - Modes

    private func json(_ mode: RegistryMode) -> String { #"{"mode":"\#(mode.rawValue)"}"# }

    func mode(of subject: Subject) throws -> String {
        try requireVisible(subject)
        guard let mode = inherits(subject) ? image.mode(of: subject) : image.modes[subject] else {
            throw RegistryError(.noMode, "Subject '\(subject)' does not have subject-level mode configured")
        }
        return json(mode)
    }

    func setMode(of subject: Subject) throws -> RegistryOperation.Change {
        guard let mode = RegistryMode(rawValue: try request.json()["mode"]?.string?.uppercased() ?? "") else {
            throw RegistryError(
                .invalidMode, "Invalid mode. Valid values are \(RegistryMode.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        if mode == .importing {
            // An import chooses ids, which all subjects of the context share.
            try operation.access.require(.alterConfigs, on: .defaults)
            let scope = subject.isContext ? image.subjects.keys.filter { $0.scopes.contains(subject) } : [subject]
            guard request.flag("force") || image.mode(of: subject) == mode || scope.allSatisfy({ image.versions(of: $0).isEmpty }) else {
                throw RegistryError(.notPermitted, "Cannot import since found existing subjects: add force=true to import beside them")
            }
        }
        if image.modes[subject] == nil { try operation.requireRoom(for: 0) }
        var records: [RegistryRecord] = [.mode(subject, mode)]
        if mode == .importing { records += try reservation(in: subject.context) }
        return RegistryOperation.Change(records: records, body: json(mode))
    }

    /// `maxId` is Martlet's own member. Records may still carry ids that the source of an import has deleted permanently.
    private func reservation(in context: String) throws -> [RegistryRecord] {
        guard let given = try request.json().given("maxId") else { return [] }
        guard let id = given.int32, let last = image.lastIDs[context] else {
            throw RegistryError(.invalidMode, "maxId must be a 32-bit integer, and needs a context that has a schema")
        }
        return id > last ? [.reservation(ContextID(context: context, id: id))] : []
    }

    func deleteMode(of subject: Subject) throws -> RegistryOperation.Change {
        let isRecursive = subject.isContext && request.flag("recursive")
        guard let mode = image.modes[subject] ?? (subject == .defaults || isRecursive ? .readWrite : nil) else {
            throw RegistryError.missing(subject)
        }
        let inner = isRecursive ? image.modes.keys.filter { $0.context == subject.context && !$0.isContext }.sorted() : []
        guard inner.count <= Self.deletedModesMax else {
            throw RegistryError(.tooLarge, "More than \(Self.deletedModesMax) subjects have a mode: delete some of these modes one by one")
        }
        for each in inner { try operation.access.require(.alterConfigs, on: each) }
        return RegistryOperation.Change(records: ([subject] + inner).map { .mode($0, nil) }, body: json(mode))
    }
}

import RecordFormats

/// The metadata and the rule set of a submitted schema: its own or else the latest version's, between the subject's defaults and overrides.
struct ContractMerge {
    /// Compact JSON.
    private(set) var metadata: String?
    private(set) var ruleSet: String?
    /// Why no new version may have them.
    private(set) var defect: RegistryError?
    /// Whether the subject has a default or an override.
    private(set) var usesSettings = false

    init(_ body: JSONValue, settings: (String) -> JSONValue?, latest: SchemaContent?) throws {
        metadata = try merge(.metadata, of: body, settings, inherited: latest?.metadata)
        ruleSet = try merge(.ruleSet, of: body, settings, inherited: latest?.ruleSet)
    }

    func isThat(of content: SchemaContent) -> Bool { metadata == content.metadata && ruleSet == content.ruleSet }

    /// An empty object is kept, because the GUID tells it from none.
    private mutating func merge(_ part: DataContract.Part, of body: JSONValue, _ settings: (String) -> JSONValue?, inherited: String?)
        throws -> String?
    {
        var own = body.given(part.name)
        do {
            own = try own.map(part.canonical)
            if let own, part == .ruleSet { try DataContract.checkRules(of: own) }
        } catch let error as RegistryError where own?.members != nil {
            // Release 0.4.0 stored any object, and its producers must still find that version.
            defect = error
        }
        let middle = try own ?? inherited.map { try JSONValue(text: $0) }
        let defaults = settings("default" + part.setting)
        let overrides = settings("override" + part.setting)
        if defaults != nil || overrides != nil { usesSettings = true }
        let layers = [defaults, middle, overrides].compactMap { $0 }
        guard !layers.isEmpty else { return nil }
        let merged = layers.reduce(JSONValue.object([])) { $0.overlaid(with: $1, depth: 1) }
        do {
            return try part.canonical(merged).compactText
        } catch let error as RegistryError {
            let remedy = "It comes from the latest version or the configuration: send a corrected \(part.name), or correct that setting"
            defect = defect ?? RegistryError(error.code, "\(error). \(remedy)")
            return merged.compactText
        }
    }
}

/// Merges the settings of several sources. For each key, the first source that sets it wins.
struct SettingReader {
    /// The effective settings, by ``ListenerSettings/canonical(_:)`` key.
    let settings: [String: Setting]

    /// - Parameter places: the sources, in order of precedence: flags, environment, file.
    /// - Throws: if one source sets a key twice.
    init(_ places: [[Setting]]) throws(ConfigurationError) {
        var settings: [String: Setting] = [:]
        for place in places {
            var given: [String: Setting] = [:]
            for setting in KafkaSpellings.resolved(place) {
                let key = ListenerSettings.canonical(setting.key)
                if let other = given[key] { throw Self.twice(setting, other) }
                given[key] = setting
            }
            settings.merge(given) { stronger, _ in stronger }
        }
        KafkaSpellings.splitTimestampLimit(in: &settings)
        self.settings = settings
    }

    private static func twice(_ setting: Setting, _ other: Setting) -> ConfigurationError {
        if setting.key == other.key {
            return ConfigurationError(setting, "\(setting.key) is given twice: as \(other.shownValue) and as \(setting.shownValue)")
        }
        return ConfigurationError(setting, "\(other.key) and \(setting.key) are the same setting: give only one of them")
    }
}

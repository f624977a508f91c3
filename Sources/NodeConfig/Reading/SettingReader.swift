/// What several places say of the settings, put together: of each setting the first place that has it is heard.
struct SettingReader {
    /// All that is said, by ``ListenerSettings/canonical(_:)`` key.
    let settings: [String: Setting]

    /// - Parameter places: the strongest first: flags, environment, file.
    /// - Throws: if a place has a setting twice.
    init(_ places: [[Setting]]) throws(ConfigurationError) {
        var settings: [String: Setting] = [:]
        for place in places {
            var given: [String: Setting] = [:]
            for setting in place {
                let key = ListenerSettings.canonical(setting.key)
                if let other = given[key] { throw Self.twice(setting, other) }
                given[key] = setting
            }
            settings.merge(given) { stronger, _ in stronger }
        }
        self.settings = settings
    }

    private static func twice(_ setting: Setting, _ other: Setting) -> ConfigurationError {
        if setting.key == other.key {
            return ConfigurationError(setting, "\(setting.key) is given twice: as \(other.shownValue) and as \(setting.shownValue)")
        }
        return ConfigurationError(setting, "\(other.key) and \(setting.key) are the same setting: give only one of them")
    }
}

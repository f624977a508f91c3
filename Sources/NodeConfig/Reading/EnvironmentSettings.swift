import Foundation

/// Settings from environment variables: `MARTLET_DATA_DIR` for `data-dir` and so on, and `MARTLET_SET_num_partitions` for any other key, with `_` for
/// its dots and dashes, in upper or lower case.
enum EnvironmentSettings {
    /// Names that mean something to other parts of the program or to its scripts.
    private static let others: Set<String> = [
        "MARTLET_CONFIG", "MARTLET_BOOTSTRAP", "MARTLET_BIN", "MARTLET_PASSWORD", "MARTLET_PORT", "MARTLET_RECORD", "MARTLET_SEEDS",
        "MARTLET_SHARED",
        "MARTLET_STRICT", "MARTLET_USER",
    ]
    private static let prefix = "MARTLET_SET_"

    /// - Returns: the settings in order of name, and the names of variables that look like ours and mean nothing.
    static func read(_ environment: [String: String]) throws(ConfigurationError) -> (settings: [Setting], unknown: [String]) {
        var settings: [Setting] = []
        var unknown: [String] = []
        for (name, value) in environment.sorted(by: { $0.key < $1.key }) where name.hasPrefix("MARTLET_") {
            if let own = OwnKey.allCases.first(where: { $0.environmentName == name }) {
                // None of them can be empty, and compose files have no other way to take one back.
                guard !value.isEmpty else { continue }
                settings.append(Setting(key: own.rawValue, value: value, source: .environment(name)))
            } else if name.hasPrefix(prefix) {
                let plain = name.dropFirst(prefix.count).lowercased()
                guard let key = keys[plain] ?? keyOfListener(plain) else {
                    let near = Spelling.suggestion(for: String(name.dropFirst(prefix.count)), among: SettingTable.names)
                    throw ConfigurationError("environment variable \(name): no setting has that name\(near)")
                }
                settings.append(Setting(key: key, value: value, source: .environment(name)))
            } else if !others.contains(name) {
                unknown.append(name)
            }
        }
        return (settings, unknown)
    }

    private static let keys = Dictionary(SettingTable.names.map { (underscored($0), $0) }) { first, _ in first }

    /// `listener.name.NAME.KEY`. The name may have underscores of its own.
    private static func keyOfListener(_ name: String) -> String? {
        let start = underscored(ListenerSettings.ownPrefix)
        guard name.hasPrefix(start) else { return nil }
        let rest = name.dropFirst(start.count)
        guard let key = ListenerSettings.ofTLS.union(ListenerSettings.ofLogin).first(where: { rest.hasSuffix("_" + underscored($0)) })
        else { return nil }
        return "\(ListenerSettings.ownPrefix)\(rest.dropLast(key.count + 1)).\(key)"
    }

    private static func underscored(_ key: String) -> String { key.lowercased().replacing(".", with: "_").replacing("-", with: "_") }

    /// The variable that sets a key that is none of ``OwnKey``.
    static func variable(for key: String) -> String { prefix + underscored(key) }

    /// What to say of a variable that means nothing.
    static func warning(ofUnknown name: String) -> String {
        let near = Spelling.suggestion(for: name, among: OwnKey.allCases.map(\.environmentName) + ["MARTLET_CONFIG"])
        return "environment variable \(name) is not used by martlet serve\(near)"
    }
}

/// The environment's variables without what surrounds their values in a file. Shells and systemd remove quotes when they read a file of variables, but
/// `docker run --env-file` does not, and neither does it remove the carriage returns of a file from Windows.
package enum Variables {
    package static let ofProcess = meant(ProcessInfo.processInfo.environment)

    static func meant(_ variables: [String: String]) -> [String: String] {
        var meant = variables
        for (name, value) in variables where name.hasPrefix("MARTLET_") || name.hasPrefix("AWS_") {
            var text = value.trimmingCharacters(in: .whitespacesAndNewlines)
            if text.count > 1, let mark = text.first, "\"'".contains(mark), text.last == mark { text = String(text.dropFirst().dropLast()) }
            meant[name] = text
        }
        return meant
    }
}

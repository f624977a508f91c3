import ClusterMetadata
import Foundation

/// Settings from environment variables: `MARTLET_DATA_DIR` for `data-dir` and so on, and `MARTLET_SET_num_partitions` for any other key,
/// with `_` for its dots and dashes, in upper or lower case. `SET_` may be left out, as in `MARTLET_NODE_ID`.
enum EnvironmentSettings {
    /// Variables that other commands or the scripts read.
    private static let others: Set<String> = [
        "MARTLET_CONFIG", "MARTLET_BOOTSTRAP", "MARTLET_BIN", "MARTLET_PASSWORD", "MARTLET_PORT", "MARTLET_RECORD", "MARTLET_SEEDS",
        "MARTLET_SHARED", "MARTLET_PROFILE", "MARTLET_STRICT", "MARTLET_USER", Variables.containerDefaults, Variables.terminal,
    ]
    private static let prefix = "MARTLET_SET_"

    /// - Returns: the settings, sorted by name, and the names of unknown `MARTLET_` variables.
    /// - Throws: if an unknown variable resembles a protection.
    static func read(_ environment: [String: String]) throws(ConfigurationError) -> (settings: [Setting], unknown: [String]) {
        var settings: [Setting] = []
        var short: [Setting] = []
        var unknown: [String] = []
        for (name, value) in environment.sorted(by: { $0.key < $1.key }) where name.hasPrefix("MARTLET_") {
            if let own = OwnKey.allCases.first(where: { $0.environmentName == name }) {
                // An empty value means unset. No such setting can be empty, and a Compose file has no other way to unset a variable.
                guard !value.isEmpty else { continue }
                settings.append(Setting(key: own.rawValue, value: value, source: .environment(name)))
            } else if name.hasPrefix(prefix) {
                let plain = name.dropFirst(prefix.count).lowercased()
                guard let key = keys[plain] ?? keyOfListener(plain) else {
                    let near = Spelling.suggestion(for: String(name.dropFirst(prefix.count)), among: SettingTable.names)
                    throw ConfigurationError("environment variable \(name): no setting has that name\(near)")
                }
                settings.append(Setting(key: key, value: value, source: .environment(name)))
            } else if !others.contains(name), !Variables.isOfKubernetes(name, value) {
                let plain = name.dropFirst("MARTLET_".count).lowercased()
                // MARTLET_LOG_DIR may well be meant for log files, and must not move the data.
                guard let key = keys[plain] ?? keyOfListener(plain), ListenerSettings.canonical(key) != OwnKey.dataDir.rawValue else {
                    let dotted = plain.replacing("_", with: ".")
                    if !value.isEmpty, let meant = ProtectionSpellings.meant(by: dotted, among: ProtectionSpellings.all) {
                        throw ConfigurationError(
                            "environment variable \(name): no setting has that name; did you mean MARTLET_\(underscored(meant).uppercased())?"
                        )
                    }
                    unknown.append(name)
                    continue
                }
                var setting = Setting(key: key, value: value, source: .environment(name))
                setting.wasIgnoredBefore = true
                if !value.isEmpty { short.append(setting) }
            }
        }
        let spelledOut = Set(settings.map { ListenerSettings.canonical($0.key) })
        return (settings + short.filter { !spelledOut.contains(ListenerSettings.canonical($0.key)) }, unknown)
    }

    private static let keys = Dictionary(SettingTable.names.map { (underscored($0), $0) }) { first, _ in first }

    /// `listener.name.NAME.KEY`. The name may have underscores of its own.
    private static func keyOfListener(_ name: String) -> String? {
        let start = underscored(ListenerSettings.ownPrefix)
        guard name.hasPrefix(start) else { return nil }
        let rest = name.dropFirst(start.count)
        let aliases = [BrokerConfigs.sslKeystoreLocation.name, BrokerConfigs.sslTruststoreLocation.name]
        // In a variable, the mechanism could be the end of a listener's name.
        let known = ListenerSettings.effective.subtracting(ListenerSettings.withMechanism).union(aliases)
        let endings = known.filter { rest.hasSuffix("_" + underscored($0)) }
        guard let key = endings.max(by: { $0.count < $1.count }) else { return nil }
        return "\(ListenerSettings.ownPrefix)\(rest.dropLast(key.count + 1)).\(key)"
    }

    private static func underscored(_ key: String) -> String { key.lowercased().replacing(".", with: "_").replacing("-", with: "_") }

    /// The variable that sets a key that is not an ``OwnKey``.
    static func variable(for key: String) -> String { prefix + underscored(key) }

    /// The warning for an unknown variable.
    static func warning(ofUnknown name: String) -> String {
        let near = Spelling.suggestion(for: name, among: OwnKey.allCases.map(\.environmentName) + ["MARTLET_CONFIG", "MARTLET_NODE_ID"])
        return "environment variable \(name) is not used by martlet serve\(near)"
    }
}

/// The environment variables, with surrounding quotes and white space removed. Shells and systemd remove quotes when they read a file of
/// variables. `docker run --env-file` does not, and it also keeps the carriage returns of a file from Windows.
package enum Variables {
    package static let ofProcess = meant(ProcessInfo.processInfo.environment)

    /// The variable with a client's password. It loses only line breaks, because a password may begin or end with any other character.
    package static let password = "MARTLET_PASSWORD"

    /// Only the container image sets this variable. It names a copy of the image's configuration file that no mounted file hides.
    package static let containerDefaults = "MARTLET_CONTAINER_DEFAULTS"

    /// `docker/bin/martlet` sets this variable if it runs on a terminal that it cannot pass to the container.
    package static let terminal = "MARTLET_TERMINAL"

    /// `docker/bin/martlet` sets this variable to the descriptor on which it confirms the output that has left the container.
    package static let outputReceipts = "MARTLET_OUTPUT_RECEIPTS"

    /// Whether Kubernetes sets this variable for a Service, or Docker for a linked container.
    static func isOfKubernetes(_ name: String, _ value: String) -> Bool {
        name.contains(#/_SERVICE_(HOST$|PORT$|PORT_)|_PORT_\d+_(TCP|UDP|SCTP)/#)
            || (name.hasSuffix("_PORT") && ["tcp://", "udp://", "sctp://"].contains(where: value.hasPrefix))
    }

    package static func meant(_ variables: [String: String]) -> [String: String] {
        var meant = variables
        for (name, value) in variables where name.hasPrefix("MARTLET_") || name.hasPrefix("AWS_") {
            meant[name] = name == password ? value.trimmingCharacters(in: .newlines) : bare(value)
        }
        return meant
    }

    /// A value without the white space and quotes around it.
    package static func bare(_ value: String) -> String {
        let text = value.trimmingCharacters(in: .whitespacesAndNewlines)
        guard text.count > 1, let mark = text.first, "\"'".contains(mark), text.last == mark else { return text }
        return String(text.dropFirst().dropLast())
    }
}

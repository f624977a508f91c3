import ClusterMetadata
import Foundation

/// Replaces references such as `${env:NAME}` in a node's own settings, as Kafka's `config.providers` do (KIP-421). Values that are set at
/// run time are never resolved, because a client could then read the node's files.
///
/// Kafka leaves a reference that has no value as it is, and so may use its text as a password. Here that is an error.
struct ConfigProviders {
    private static let listKey = "config.providers"
    private static let classPrefix = "org.apache.kafka.common.config.provider."

    /// `${PROVIDER:KEY}` or `${PROVIDER:PATH:KEY}`.
    private struct Reference {
        var provider: String
        var path: String
        var key: String

        /// - Parameter text: what is between the braces.
        init?(_ text: Substring) {
            let parts = text.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
            guard parts.count > 1 else { return nil }
            provider = parts[0]
            path = parts.count == 3 ? parts[1] : ""
            key = parts[parts.count - 1]
        }
    }

    private struct Unresolved: Error, CustomStringConvertible {
        let description: String

        init(_ description: String) { self.description = description }
    }

    /// The settings that declare providers.
    private let declarations: [String: String]
    private let names: [String]
    private let environment: [String: String]

    /// Whether a setting declares a provider.
    static func isOwn(_ key: String) -> Bool { key == listKey || key.hasPrefix(listKey + ".") }

    /// Resolves the settings that take effect. Those that an earlier source overrides stay as they are.
    /// - Parameters:
    ///   - places: the settings of each source, in order of precedence. Any source may declare the providers.
    ///   - isNeeded: whether to resolve the setting with this key.
    static func resolve(
        _ places: [[Setting]], environment: [String: String], where isNeeded: (String) -> Bool = { _ in true }
    ) throws(ConfigurationError) -> [[Setting]] {
        let declarations = Dictionary(places.joined().filter { isOwn($0.key) }.map { ($0.key, $0.value) }) { first, _ in first }
        guard let list = declarations[listKey] else { return places }
        let providers = ConfigProviders(declarations: declarations, names: ConfigKind.list(list), environment: environment)
        var overriding: Set<String> = []
        var resolved = places
        for (place, settings) in places.enumerated() {
            for (index, setting) in settings.enumerated() where !overriding.contains(ListenerSettings.canonical(setting.key)) {
                // The settings of plug-ins have no effect, and their secrets may not exist here.
                guard isNeeded(setting.key), !isOwn(setting.key), !setting.isOfPlugIn else { continue }
                resolved[place][index] = try providers.resolve(setting)
            }
            overriding.formUnion(settings.map { ListenerSettings.canonical($0.key) })
        }
        return resolved
    }

    /// As in Kafka, a result is not searched for references again, and a reference to an undeclared provider is ordinary text.
    private func resolve(_ setting: Setting) throws(ConfigurationError) -> Setting {
        var value = ""
        var rest = setting.value[...]
        while let start = rest.firstRange(of: "${"), let end = rest[start.upperBound...].firstIndex(of: "}") {
            if let reference = Reference(rest[start.upperBound..<end]), names.contains(reference.provider) {
                do throws(Unresolved) {
                    value += String(rest[..<start.lowerBound]) + (try lookUp(reference))
                } catch {
                    throw ConfigurationError(setting, "\(setting.key): \(rest[start.lowerBound...end]) cannot be resolved: \(error)")
                }
            } else {
                value += rest[...end]
            }
            rest = rest[rest.index(after: end)...]
        }
        value += rest
        guard value != setting.value else { return setting }
        // Kafka trims every value, which removes the line break at the end of a file.
        var resolved = setting.with(setting.key, value.trimmingCharacters(in: .whitespacesAndNewlines))
        resolved.unresolvedValue = setting.value
        return resolved
    }

    private func lookUp(_ reference: Reference) throws(Unresolved) -> String {
        let prefix = "\(Self.listKey).\(reference.provider)"
        switch declarations["\(prefix).class"] {
        case Self.classPrefix + "EnvVarConfigProvider":
            guard reference.path.isEmpty else { throw Unresolved("an environment variable has no path") }
            try requireMatch(reference.key, setting: "\(prefix).param.allowlist.pattern")
            guard let value = environment[reference.key] else { throw Unresolved("the environment variable is not set") }
            return value
        case Self.classPrefix + "FileConfigProvider":
            try requireAllowed(reference.path, setting: "\(prefix).param.allowed.paths")
            let entry = PropertiesText.entries(try Self.text(of: reference.path)).first { $0.key == reference.key }
            guard let entry else { throw Unresolved("the file has no such key") }
            return entry.value
        case Self.classPrefix + "DirectoryConfigProvider":
            try requireAllowed(reference.path, setting: "\(prefix).param.allowed.paths")
            guard !reference.key.contains("/") else { throw Unresolved("the key must be the name of a file in the directory") }
            return try Self.text(of: "\(reference.path)/\(reference.key)")
        case let name?:
            throw Unresolved(
                "\(name) is Java code, which Martlet cannot run; use Kafka's EnvVarConfigProvider, FileConfigProvider or DirectoryConfigProvider"
            )
        case nil: throw Unresolved("\(prefix).class is not set")
        }
    }

    private func requireMatch(_ variable: String, setting: String) throws(Unresolved) {
        guard let pattern = declarations[setting] else { return }
        let matches: Bool
        do { matches = try Regex(pattern).wholeMatch(in: variable) != nil } catch {
            throw Unresolved("\(setting) is not a valid regular expression")
        }
        guard matches else { throw Unresolved("\(setting) does not allow the variable") }
    }

    /// Symbolic links are followed first, so that none leads out of the allowed paths.
    private func requireAllowed(_ path: String, setting: String) throws(Unresolved) {
        guard !path.isEmpty else { throw Unresolved("it needs a path, as in ${PROVIDER:PATH:KEY}") }
        let allowed = ConfigKind.list(declarations[setting] ?? "")
        guard !allowed.isEmpty else { return }
        guard let real = Self.realComponents(path) else { throw Unresolved("\(path) cannot be read: \(FileProblem.system(errno))") }
        guard allowed.compactMap(Self.realComponents).contains(where: { real.starts(with: $0) }) else {
            throw Unresolved("\(setting) does not allow the path")
        }
    }

    /// Nil if the path does not exist.
    private static func realComponents(_ path: String) -> [Substring]? {
        guard let real = realpath(path, nil) else { return nil }
        defer { free(real) }
        return String(cString: real).split(separator: "/")
    }

    private static func text(of path: String) throws(Unresolved) -> String {
        do throws(FileProblem) {
            return try TextFile.read(path)
        } catch {
            throw Unresolved("\(path) cannot be read: \(error)")
        }
    }
}

import Environment
import TextCoding
import Yams

/// The configuration file, with Kafka's names for Kafka's settings and Martlet's own beside them: YAML, or Kafka's own `server.properties`
/// (``PropertiesText``).
///
///     data-dir: /var/lib/martlet
///     listen: 0.0.0.0:9092
///     num.partitions: 6
///     limits:
///       journal.total-bytes-max: 2GiB
///
/// Nested keys are joined with dots, lists with commas.
enum ConfigFile {
    /// The file's settings, in its order.
    static func read(_ path: String) throws(ConfigurationError) -> [Setting] {
        let text: String
        do throws(FileProblem) {
            text = try TextFile.read(path)
        } catch {
            throw ConfigurationError("\(path) cannot be read: \(error)")
        }
        return try parse(text, path: path)
    }

    static func parse(_ text: String, path: String) throws(ConfigurationError) -> [Setting] {
        // Text that is copied from a web page may have non-breaking spaces, which YAML does not treat as spaces.
        let text = text.replacing("\u{A0}", with: " ")
        guard !path.lowercased().hasSuffix(".properties"), !PropertiesText.isOne(text) else {
            return try PropertiesText.entries(text).map { entry throws(ConfigurationError) in
                try setting(entry.key, entry.value, line: entry.line, path)
            }
        }
        // An empty file sets nothing.
        guard let root = try yaml(text, path), root.null == nil else { return [] }
        guard let mapping = root.mapping else {
            throw ConfigurationError("\(path): expected lines of KEY: VALUE, for instance num.partitions: 6")
        }
        var settings: [Setting] = []
        var room = TextFile.settingsBytesMax
        try flatten(mapping, under: "", path, &room, into: &settings)
        var seen: Set<String> = []
        for setting in settings where !seen.insert(setting.key).inserted {
            throw ConfigurationError("\(path): \(setting.key) is set twice")
        }
        return settings
    }

    private static func yaml(_ text: String, _ path: String) throws(ConfigurationError) -> Node? {
        do {
            return try Yams.compose(yaml: text)
        } catch YamlError.duplicatedKeysInMapping(let keys, _) {
            throw ConfigurationError("\(path): \(keys.sorted().joined(separator: ", ")) is set twice")
        } catch YamlError.scanner(_, let problem, let mark, _), YamlError.parser(_, let problem, let mark, _) {
            let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
            let isIndentedByTabs = lines.indices.contains(mark.line - 1) && lines[mark.line - 1].drop { $0 == " " }.first == "\t"
            let cause = isIndentedByTabs ? "it is indented with a tab, but YAML requires spaces" : "invalid YAML: \(problem)"
            throw ConfigurationError("\(path): line \(mark.line): \(cause)")
        } catch {
            throw ConfigurationError("\(path): invalid YAML: \(error)")
        }
    }

    /// - Parameter room: how many more bytes of settings are allowed. YAML aliases can expand a small file without bound.
    private static func flatten(
        _ mapping: Node.Mapping, under prefix: String, _ path: String, _ room: inout Int, into settings: inout [Setting]
    ) throws(ConfigurationError) {
        for (keyNode, node) in mapping {
            guard let name = keyNode.scalar?.string else { throw ConfigurationError("\(path): a key is not a string") }
            let key = prefix + name
            func add(_ value: String) throws(ConfigurationError) {
                settings.append(try setting(key, value, line: keyNode.mark?.line, path))
            }
            try take(key, &room, path)
            if let nested = node.mapping {
                try flatten(nested, under: key + ".", path, &room, into: &settings)
            } else if let sequence = node.sequence {
                var parts: [String] = []
                for element in sequence {
                    guard let part = element.scalar?.string else {
                        throw ConfigurationError("\(path): \(key): a list of plain values is expected")
                    }
                    try take(part, &room, path)
                    parts.append(part)
                }
                try add(parts.joined(separator: ","))
            } else if let scalar = node.scalar, node.null == nil {
                try take(scalar.string, &room, path)
                try add(scalar.string)
            } else {
                throw ConfigurationError("\(path): \(key) has no value; remove the line to use the default")
            }
        }
    }

    private static func take(_ text: String, _ room: inout Int, _ path: String) throws(ConfigurationError) {
        room -= text.utf8.count + 1
        guard room >= 0 else {
            throw ConfigurationError("\(path): its settings exceed \(ByteSize(bytes: TextFile.settingsBytesMax)) in total")
        }
    }

    private static func setting(_ key: String, _ value: String, line: Int?, _ path: String) throws(ConfigurationError) -> Setting {
        guard WrittenText.isReadable(key), WrittenText.isReadable(value) else {
            throw ConfigurationError(
                "\(path): \(line.map { "line \($0): " } ?? "")\(key) has characters that cannot be decoded: save the file as UTF-8, not in a Windows encoding"
            )
        }
        return Setting(key: key, value: value, source: .file(path))
    }
}

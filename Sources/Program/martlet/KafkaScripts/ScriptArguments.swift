import Foundation
import NodeConfig

/// A command line as Kafka's scripts parse it: `--name value`, `--name=value`, or the same with one dash.
///
/// Options are declared as words. `list` takes no value, `topic=` needs one, `state?` may have one, and `include|whitelist=` has an alias.
struct ScriptArguments {
    /// In the order given, by each option's first name. An option without a value has an empty one.
    private(set) var given: [(name: String, value: String)] = []

    init(_ words: [String], options: String) throws {
        let declared = Self.declared(options)
        var rest = words[...]
        while let word = rest.popFirst() {
            // A folded line of YAML leaves such words behind, and Kafka ignores them.
            if word.allSatisfy(\.isWhitespace) { continue }
            let parts = word.drop { $0 == "-" }.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            // Kafka also accepts the beginning of a name.
            let longer = declared.filter { word.hasPrefix("--") && parts[0].count > 2 && $0.names[0].hasPrefix(parts[0]) }
            guard let option = declared.first(where: { $0.names.contains(parts[0]) }) ?? (longer.count == 1 ? longer[0] : nil),
                word.hasPrefix("-") != (option.kind == "!")
            else { throw ScriptError.usage("\(parts[0]) is not a recognized option") }
            var value = parts.dropFirst().first
            switch option.kind {
            case "=":
                value = value ?? rest.popFirst()
                if value == nil { throw ScriptError.usage("Option \(parts[0]) requires an argument") }
            case "?": if value == nil, rest.first?.hasPrefix("-") == false { value = rest.popFirst() }
            default: if value != nil { throw ScriptError.usage("Option \(parts[0]) takes no argument") }
            }
            given.append((option.names[0], value ?? ""))
        }
    }

    /// The kind `!` marks a subcommand, which is written without dashes.
    private static func declared(_ options: String) -> [(names: [String], kind: Character?)] {
        options.split(whereSeparator: \.isWhitespace).map { word in
            (word.split { "|=?!".contains($0) }.map(String.init), word.first { "=?!".contains($0) })
        }
    }

    static func help(_ options: String) -> String {
        let values: [Character?: String] = ["=": " VALUE", "?": " [VALUE]"]
        return declared(options).map { "  \($0.kind == "!" ? "" : "--")\($0.names[0])\(values[$0.kind] ?? "")" }.joined(separator: "\n")
    }

    func has(_ name: String) -> Bool { given.contains { $0.name == name } }

    func values(_ name: String) -> [String] { given.filter { $0.name == name }.map(\.value) }

    func value(_ name: String) throws -> String? {
        guard values(name).count <= 1 else { throw ScriptError.usage("Found multiple arguments for option \(name)") }
        return values(name).first
    }

    func required(_ name: String) throws -> String {
        guard let value = try value(name) else { throw ScriptError.usage("Missing required argument \"[\(name)]\"") }
        return value
    }

    func number<Number: FixedWidthInteger>(_ name: String, atLeast least: Number) throws -> Number? {
        guard let text = try value(name) else { return nil }
        guard let number = Number(text), number >= least else {
            throw ScriptError.usage("--\(name) \(text): expected a number from \(least) to \(Number.max)")
        }
        return number
    }

    /// The one of these options that is given.
    func choice(_ names: [String], default standard: String? = nil) throws -> String {
        let chosen = names.filter(has)
        guard chosen.count <= 1, let name = chosen.first ?? standard else {
            throw ScriptError.usage("Command must include exactly one of: \(names.joined(separator: ", "))")
        }
        return name
    }

    /// Rejects options that would have no effect without one of the others.
    func allow(_ names: [String], onlyWith others: String...) throws {
        guard !others.contains(where: has), let name = names.first(where: has) else { return }
        throw ScriptError.usage("Option \"[\(name)]\" can only be used with \(others.joined(separator: " or "))")
    }

    /// The `KEY=VALUE` pairs of a repeated option, on top of those in the properties file that another option names.
    func properties(_ name: String? = nil, file: String? = nil) throws -> [String: String] {
        var properties: [String: String] = [:]
        if let path = try file.flatMap(value) {
            do throws(FileProblem) {
                for entry in PropertiesText.entries(try TextFile.read(path)) { properties[entry.key] = entry.value }
            } catch {
                throw ScriptError.failed("\(path) cannot be read: \(error)")
            }
        }
        for (key, value) in try (name.map(values) ?? []).map(Self.pair) { properties[key] = value }
        return properties
    }

    static func pair(_ text: String) throws -> (key: String, value: String) {
        // The message leaves out the text, which may be a password.
        guard let equals = text.firstIndex(of: "=") else { throw ScriptError.usage("All configs must be in the format \"key=val\".") }
        return (text[..<equals].trimmingCharacters(in: .whitespaces), String(text[equals...].dropFirst()))
    }
}

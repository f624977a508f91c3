import Foundation

@testable import NodeConfig
@testable import martlet

/// The comments on limits in the source, which say what they mean and what happens at them.
struct LimitComments {
    /// By the limits' names in a configuration.
    private(set) var texts: [String: String] = [:]

    init(_ directory: URL) throws {
        var comments: [String: [String: String]] = [:]
        for file in try FileManager.default.contentsOfDirectory(at: directory, includingPropertiesForKeys: nil) {
            let type = file.deletingPathExtension().lastPathComponent
            comments[type] = Self.comments(in: try String(contentsOf: file, encoding: .utf8))
        }
        // `public var journal = JournalLimits()` in Limits says under which name a part stands.
        let whole = try String(contentsOf: directory.appendingPathComponent("Limits.swift"), encoding: .utf8)
        for part in whole.matches(of: /public var (\w+) = (\w+Limits)\(\)/) {
            for (field, text) in comments[String(part.2)] ?? [:] {
                let name = "limits.\(Self.dashed(part.1)).\(Self.dashed(field[...]))"
                texts[LimitKeys.all[name] == nil ? name + "-ms" : name] = text
            }
        }
        texts = texts.filter { LimitKeys.all[$0.key] != nil }
    }

    /// Of each variable, in one line.
    private static func comments(in source: String) -> [String: String] {
        var (found, lines): ([String: String], [String]) = ([:], [])
        for line in source.split(separator: "\n").map({ $0.trimmingCharacters(in: .whitespaces) }) {
            if line.hasPrefix("///") {
                lines.append(line.dropFirst(3).trimmingCharacters(in: .whitespaces))
            } else {
                if let variable = line.firstMatch(of: /^public var (\w+)/) {
                    found[String(variable.1)] = lines.joined(separator: " ").replacing("``", with: "`")
                }
                lines = []
            }
        }
        return found
    }

    /// `totalBytesMax` as `total-bytes-max`.
    private static func dashed(_ name: Substring) -> String {
        name.reduce(into: "") { $0 += $1.isUppercase ? "-\($1.lowercased())" : "\($1)" }
    }
}

import Foundation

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

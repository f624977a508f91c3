import Foundation

/// The secret that requests to the admin HTTP bring.
package enum AdminToken {
    /// Why one cannot be used. The token itself is told to nobody.
    package struct Problem: Error, CustomStringConvertible { package var description: String }

    static func checked(_ token: String) throws(Problem) -> String {
        guard !token.isEmpty, token.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw Problem(description: "a token must be one word of ASCII characters; `openssl rand -hex 32` generates one")
        }
        return token
    }

    package static func read(_ path: String) throws(Problem) -> String {
        let text: String
        do throws(FileProblem) {
            text = try TextFile.read(path)
        } catch {
            throw Problem(description: "\(path) cannot be read: \(error)")
        }
        return try checked(text.trimmingCharacters(in: .whitespacesAndNewlines))
    }
}

import Foundation

/// The secret that requests to the admin HTTP bring.
enum AdminToken {
    /// Why one cannot be used. The token itself is told to nobody.
    struct Problem: Error, CustomStringConvertible { var description: String }

    static func checked(_ token: String) throws(Problem) -> String {
        guard !token.isEmpty, token.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw Problem(description: "a token must be one word of ASCII characters; `openssl rand -hex 32` generates one")
        }
        return token
    }

    static func read(_ path: String) throws(Problem) -> String {
        let text: String
        do throws(FileProblem) {
            text = try TextFile.read(path)
        } catch {
            throw Problem(description: "\(path) cannot be read: \(error)")
        }
        return try checked(text.trimmingCharacters(in: .whitespacesAndNewlines))
    }
}

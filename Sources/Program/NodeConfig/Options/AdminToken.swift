import Foundation

/// The secret that authenticates requests to the admin port.
package enum AdminToken {
    /// Why a token cannot be used. The description never contains the token.
    package struct Problem: Error, CustomStringConvertible { package var description: String }

    /// The file in the data directory that holds a generated token.
    package static let generatedFile = "admin.token"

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
        return try checked(text: text)
    }

    /// - Parameter text: the content of a token's file.
    package static func checked(text: String) throws(Problem) -> String {
        try checked(text.trimmingCharacters(in: .whitespacesAndNewlines))
    }
}

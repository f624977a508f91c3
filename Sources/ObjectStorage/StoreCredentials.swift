/// The credentials for an object store.
package struct StoreCredentials: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    package var keyID: String
    package var secret: String
    /// Set for temporary credentials.
    package var sessionToken: String?

    package init(keyID: String, secret: String, sessionToken: String? = nil) {
        (self.keyID, self.secret, self.sessionToken) = (keyID, secret, sessionToken)
    }

    /// Omits the secret, which must never be logged.
    package var description: String { "the key \(keyID)" }
    package var customMirror: Mirror { Mirror(self, children: ["keyID": keyID]) }
}

/// A profile from `~/.aws/credentials` or `~/.aws/config`.
package struct StoreProfile: Sendable {
    private let values: [String: String]

    /// - Parameters:
    ///   - text: the file's contents.
    ///   - name: the profile to read. Others are ignored.
    package init(_ text: String, profile name: String) {
        var values: [String: String] = [:]
        var isOurs = false
        for line in text.split(whereSeparator: \.isNewline) {
            let line = Self.trimmed(line)
            if line.hasPrefix("[") {
                let section = Self.trimmed(line.dropFirst().prefix { $0 != "]" })
                isOurs = section == name || section == "profile \(name)"
            } else if isOurs, !line.hasPrefix("#"), !line.hasPrefix(";"), let sign = line.firstIndex(of: "=") {
                values[Self.trimmed(line[..<sign]).lowercased()] = Self.trimmed(line[line.index(after: sign)...])
            }
        }
        self.values = values
    }

    package subscript(_ key: String) -> String? { values[key].flatMap { $0.isEmpty ? nil : $0 } }

    /// Nil unless the profile has both keys.
    package var credentials: StoreCredentials? {
        guard let keyID = self["aws_access_key_id"], let secret = self["aws_secret_access_key"] else { return nil }
        return StoreCredentials(keyID: keyID, secret: secret, sessionToken: self["aws_session_token"])
    }

    private static func trimmed(_ text: some StringProtocol) -> String {
        let space: Set<Character> = [" ", "\t", "\u{FEFF}"]
        let front = text.drop { space.contains($0) }
        return String(String(front.reversed().drop { space.contains($0) }.reversed()))
    }
}

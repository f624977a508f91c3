/// The credentials for an object store.
package struct StoreCredentials: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    package var keyID: String
    package var secret: String
    /// Set for temporary credentials.
    package var sessionToken: String?

    package init(keyID: String, secret: String, sessionToken: String? = nil) {
        self.keyID = keyID
        self.secret = secret
        self.sessionToken = sessionToken
    }

    /// Omits the secret, which must never be logged.
    package var description: String { "the key \(keyID)" }
    package var customMirror: Mirror { Mirror(self, children: ["keyID": keyID]) }
}

/// A profile from `~/.aws/credentials` or `~/.aws/config`.
package struct StoreProfile: Sendable {
    private let values: [String: String]
    private let services: [String: String]

    /// - Parameters:
    ///   - text: the file's contents.
    ///   - name: the profile to read. Others are ignored.
    package init(_ text: String, profile name: String) {
        values = Self.read([name, "profile \(name)"], in: text)
        services = values["services"].map { Self.read(["services \($0)"], in: text) } ?? [:]
    }

    /// A key that is indented below `PARENT =` is returned as `PARENT.KEY`.
    private static func read(_ sections: [String], in text: String) -> [String: String] {
        var values: [String: String] = [:]
        var isWanted = false
        var parent: (key: String, indent: Int)?
        for whole in text.split(whereSeparator: \.isNewline) {
            let line = trimmed(whole)
            let indent = whole.prefix(while: \.isWhitespace).count
            if line.hasPrefix("[") {
                let words = line.dropFirst().prefix { $0 != "]" }.split { $0.isWhitespace || $0 == "\"" }
                isWanted = sections.contains(words.joined(separator: " "))
                parent = nil
            } else if isWanted, !line.hasPrefix("#"), !line.hasPrefix(";"), let sign = line.firstIndex(of: "=") {
                let key = trimmed(line[..<sign]).lowercased()
                let value = trimmed(line[line.index(after: sign)...])
                if let parent, indent > parent.indent {
                    values["\(parent.key).\(key)"] = value
                } else {
                    values[key] = value
                    parent = value.isEmpty ? (key, indent) : nil
                }
            }
        }
        return values
    }

    /// The endpoint of a service such as `s3`: from the profile's `services` section, or else from the profile itself.
    package func endpoint(of service: String) -> String? {
        let key = "\(service).endpoint_url"
        return services[key].flatMap { $0.isEmpty ? nil : $0 } ?? self[key] ?? self["endpoint_url"]
    }

    package subscript(_ key: String) -> String? { values[key].flatMap { $0.isEmpty ? nil : $0 } }

    /// Nil unless the profile has both keys.
    package var credentials: StoreCredentials? {
        guard let keyID = self["aws_access_key_id"], let secret = self["aws_secret_access_key"] else { return nil }
        return StoreCredentials(keyID: keyID, secret: secret, sessionToken: self["aws_session_token"])
    }

    private static func trimmed(_ text: some StringProtocol) -> String {
        let space: Set<Character> = [" ", "\t"]
        let front = text.drop { space.contains($0) }
        return String(String(front.reversed().drop { space.contains($0) }.reversed()))
    }
}

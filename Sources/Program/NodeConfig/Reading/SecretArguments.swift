import DisplayText

/// Finds the secrets on a command line. It does not parse the line, so it serves all commands and Kafka's scripts.
package enum SecretArguments {
    /// For the index of each word with a secret, the offset of the secret's first byte. All that follows counts as secret too.
    package static func starts(in words: [String]) -> [Int: Int] {
        var starts: [Int: Int] = [:]
        for index in words.indices.dropFirst() {
            let word = words[index]
            let isValue = words[index - 1].hasPrefix("--") && isSecret(word, of: words[index - 1], isFlag: true)
            starts[index] = isValue ? 0 : [startOfValue(in: word), startInURL(in: word)].compactMap(\.self).min()
        }
        return starts
    }

    /// An assignment may be inside another, as in `--set=KEY=VALUE` and `SCRAM-SHA-512=[password=VALUE]`.
    private static func startOfValue(in word: String) -> Int? {
        let bytes = Array(word.utf8)
        var nameStart = 0
        for (offset, byte) in bytes.enumerated() where "=,[".utf8.contains(byte) {
            let name = String(decoding: bytes[nameStart..<offset], as: UTF8.self)
            nameStart = offset + 1
            guard byte == UInt8(ascii: "=") else { continue }
            if isSecret(String(decoding: bytes[nameStart...], as: UTF8.self), of: name, isFlag: name.hasPrefix("--")) { return nameStart }
        }
        return nil
    }

    private static func startInURL(in word: String) -> Int? {
        let shown = word.hidingURLSecrets
        return shown == word ? nil : word.firstRange(of: "://").map { word[..<$0.upperBound].utf8.count }
    }

    private static func isSecret(_ value: String, of name: String, isFlag: Bool) -> Bool {
        guard let key = isFlag ? OwnKey.allCases.first(where: { $0.flagName == name })?.rawValue : name else { return false }
        return Setting(key: key, value: value, source: .flag(name)).isHidden
    }
}

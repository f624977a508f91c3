import Authorization

/// An address in a setting: `HOST:PORT`, or Kafka's `NAME://HOST:PORT`, where NAME is a listener's name.
package struct ListenAddress: Hashable {
    /// The listener's name, in upper case as in Kafka. Nil if none was given.
    package var name: String?
    /// The port is 0 if none was given.
    package var address: HostPort

    /// Parses a setting that holds a single address without a listener name.
    /// - Parameter portNeeded: if false, a bare host is accepted and gets port 0.
    static func read(_ setting: Setting, portNeeded: Bool) throws(ConfigurationError) -> HostPort {
        let found = try list(setting, portNeeded: portNeeded)
        guard found.count == 1, let only = found.first, only.name == nil else {
            throw ConfigurationError(setting, allowed: "one address: \(allowed(setting))")
        }
        return only.address
    }

    /// A setting with more addresses is rejected.
    private static let addressesMax = 100

    /// The addresses of a setting, separated by commas; at least one.
    package static func list(_ setting: Setting, portNeeded: Bool) throws(ConfigurationError) -> [ListenAddress] {
        var found: [ListenAddress] = []
        guard setting.value.count(where: { $0 == "," }) < addressesMax else {
            throw ConfigurationError(setting, "\(setting.key) has more than \(addressesMax) addresses")
        }
        for part in setting.value.split(separator: ",") where !part.allSatisfy(\.isWhitespace) {
            guard let address = ListenAddress(part.drop { $0 == " " }, portNeeded: portNeeded) else {
                throw ConfigurationError(setting, allowed: allowed(setting))
            }
            found.append(address)
        }
        guard !found.isEmpty else { throw ConfigurationError(setting, allowed: allowed(setting)) }
        return found
    }

    private static func allowed(_ setting: Setting) -> String {
        (OwnKey(rawValue: setting.key) ?? OwnKey(kafka: setting.key))?.allowed ?? "HOST:PORT"
    }

    private init?(_ entry: Substring, portNeeded: Bool) {
        var text = entry
        while text.last == " " { text.removeLast() }
        if let separator = text.firstRange(of: "://") {
            let name = text[..<separator.lowerBound]
            guard !name.isEmpty, name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_-.".contains($0)) }) else { return nil }
            self.name = name.uppercased()
            text = text[separator.upperBound...]
            // In Kafka, an empty host means all interfaces.
            if text.lastIndex(of: ":") == text.startIndex { text = "0.0.0.0" + text }
        }
        if let address = HostPort(text) {
            self.address = address
            return
        }
        // Kafka needs no brackets around an IPv6 address, as in `PLAINTEXT://$POD_IP:9092`.
        if let colon = text.lastIndex(of: ":"), name != nil || portNeeded || IPAddress(String(text)) == nil,
            IPAddress(String(text[..<colon])) != nil, let address = HostPort("[\(text[..<colon])]\(text[colon...])")
        {
            self.address = address
            return
        }
        // Any other text with more than one colon is an IPv6 address.
        guard !portNeeded, !text.isEmpty, !text.contains(":") || text.count(where: { $0 == ":" }) > 1, !text.contains("[") else {
            return nil
        }
        address = HostPort(host: String(text), port: 0)
    }
}

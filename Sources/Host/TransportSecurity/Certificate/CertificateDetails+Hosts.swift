import NIOCore

extension CertificateDetails {
    /// Whether a client that dials this host name or IP address accepts the certificate's names, by the rules of Java (RFC 6125).
    ///
    /// An address in the certificate matches only a dialled address. The address that DNS returns for a name proves nothing about the name.
    func isValid(forHost host: String) -> Bool {
        if let address = Self.parsed(address: host) { return addresses.contains { Self.parsed(address: $0) == address } }
        guard Self.isHostName(host) else { return false }
        let patterns = hosts.isEmpty ? [commonName].compactMap(\.self) : hosts
        return patterns.contains { Self.matches(Self.labels($0), Self.labels(host)) }
    }

    /// The most specific common name of the subject.
    var commonName: String? {
        // Within a value, the equals sign is escaped.
        subject.split { $0 == "," || $0 == "+" }.first { $0.hasPrefix("CN=") }.map { String($0.dropFirst("CN=".count)) }
    }

    /// Nil for a host name.
    static func parsed(address: String) -> SocketAddress? {
        do { return try SocketAddress(ipAddress: address, port: 0) } catch { return nil }
    }

    /// Whether the text consists of labels with only ASCII letters, digits and hyphens.
    static func isHostName(_ text: String) -> Bool {
        let characters = Array("abcdefghijklmnopqrstuvwxyz0123456789-".utf8)
        return labels(text).allSatisfy { !$0.isEmpty && $0.allSatisfy(characters.contains) }
    }

    /// In lower case, without the root's empty label. Unicode's rules of case would let other letters pass for ASCII ones.
    private static func labels(_ name: String) -> [ArraySlice<UInt8>] {
        let capitals = UInt8(ascii: "A")...UInt8(ascii: "Z")
        var bytes = name.utf8.map { capitals.contains($0) ? $0 | 0x20 : $0 }
        if bytes.last == UInt8(ascii: ".") { bytes.removeLast() }
        return bytes.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
    }

    /// Only the first of several labels may contain wildcards.
    private static func matches(_ pattern: [ArraySlice<UInt8>], _ host: [ArraySlice<UInt8>]) -> Bool {
        guard pattern.count > 1 else { return pattern == host }
        guard pattern.dropFirst() == host.dropFirst() else { return false }
        let pieces = pattern[0].split(separator: UInt8(ascii: "*"), omittingEmptySubsequences: false)
        guard pieces.count > 1 else { return pattern[0] == host[0] }
        // A part of an internationalized label's encoding is not a part of the name.
        guard pattern[0].count == 1 || !host[0].starts(with: "xn--".utf8), host[0].starts(with: pieces[0]) else { return false }
        var rest = host[0].dropFirst(pieces[0].count)
        for piece in pieces.dropFirst().dropLast() where !piece.isEmpty {
            guard let found = rest.firstRange(of: piece) else { return false }
            rest = rest[found.upperBound...]
        }
        return rest.reversed().starts(with: pieces[pieces.count - 1].reversed())
    }
}

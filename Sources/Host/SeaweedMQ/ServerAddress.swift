/// Where a broker or a filer of SeaweedFS listens.
package struct ServerAddress: Hashable, Sendable, CustomStringConvertible {
    package let host: String
    package let port: Int

    /// Reads `HOST:PORT` or `[IPv6]:PORT`. Nil for anything else.
    package init?(_ text: some StringProtocol) {
        guard let colon = text.lastIndex(of: ":") else { return nil }
        // SeaweedFS writes HOST:PORT.GRPCPORT if the gRPC port is not PORT + 10000. Brokers have only one port.
        guard
            let port = text[text.index(after: colon)...].split(separator: ".", omittingEmptySubsequences: false).last.flatMap({ UInt16($0) }
            ),
            port > 0
        else { return nil }
        var host = text[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
        guard !host.isEmpty, host.utf8.allSatisfy({ $0 > 32 && $0 < 127 && $0 != UInt8(ascii: "/") }) else { return nil }
        self.host = String(host)
        self.port = Int(port)
    }

    package var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}

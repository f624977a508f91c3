import KafkaClient

/// The bootstrap servers as users write them: `HOST:PORT,HOST:PORT`, or `SSL://HOST:PORT` for TLS.
struct Bootstrap: Hashable {
    var addresses: [BrokerAddress]
    /// One prefix applies to all addresses, because a cluster's nodes use the same protocol.
    var speaksTLS: Bool

    /// Nil for anything else, and if TLS and plaintext are mixed.
    init?(_ text: String) {
        var kinds: Set<Bool> = []
        let parts = text.split(separator: ",", omittingEmptySubsequences: false).map { part in
            let address = part.drop { $0 == " " }
            for (prefix, speaksTLS) in [("SASL_SSL://", true), ("SSL://", true), ("SASL_PLAINTEXT://", false), ("PLAINTEXT://", false)]
            where address.uppercased().hasPrefix(prefix) {
                kinds.insert(speaksTLS)
                return address.dropFirst(prefix.count)
            }
            return address
        }
        guard kinds.count <= 1, let addresses = BrokerAddress.list(parts.joined(separator: ",")) else { return nil }
        self.addresses = addresses
        speaksTLS = kinds.contains(true)
    }
}

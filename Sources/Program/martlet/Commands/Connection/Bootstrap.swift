import ArgumentParser
import Foundation
import KafkaClient

/// The bootstrap servers as users write them: `HOST:PORT,HOST:PORT`, or `SSL://HOST:PORT` for TLS.
struct Bootstrap: Hashable, CustomStringConvertible {
    var addresses: [BrokerAddress]
    /// One prefix applies to all addresses, because a cluster's nodes use the same protocol.
    var speaksTLS: Bool

    /// - Parameter source: where the text comes from, for the error message.
    /// - Throws: for anything else, and if TLS and plaintext are mixed.
    init(_ text: String, from source: String) throws {
        var kinds: Set<Bool> = []
        let parts = text.split(separator: ",", omittingEmptySubsequences: false).map { part in
            let address = part.trimmingCharacters(in: .whitespaces)[...]
            for (prefix, speaksTLS) in [("SASL_SSL://", true), ("SSL://", true), ("SASL_PLAINTEXT://", false), ("PLAINTEXT://", false)]
            where address.uppercased().hasPrefix(prefix) {
                kinds.insert(speaksTLS)
                return address.dropFirst(prefix.count)
            }
            return address
        }
        guard kinds.count <= 1, !parts.contains(where: { $0.contains("/") }),
            let addresses = BrokerAddress.list(parts.joined(separator: ","))
        else { throw ValidationError("\(source) \(text): expected HOST:PORT, for instance 127.0.0.1:9092, or SSL://HOST:PORT for TLS") }
        self.addresses = addresses
        speaksTLS = kinds.contains(true)
    }

    /// The addresses, without a prefix.
    var description: String { addresses.map(\.description).joined(separator: ",") }
}

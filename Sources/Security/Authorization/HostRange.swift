/// The addresses that an ACL's host matches.
package enum HostRange: Hashable, Sendable {
    case every
    /// The addresses that share their first `bits` bits with this one.
    case network([UInt8], bits: Int)
    /// Kafka accepts a host that is not an address. It matches no client, because host names are not resolved.
    case none

    /// - Parameter text: `*`, an address, or a range such as `10.0.0.0/8` and `2001:db8::/32`.
    package init(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        if text == "*" {
            self = .every
        } else if let bytes = IPAddress(String(parts[0]))?.bytes, let bits = parts.count == 1 ? bytes.count * 8 : Int(parts[1]),
            (0...bytes.count * 8).contains(bits)
        {
            self = .network(bytes, bits: bits)
        } else {
            self = .none
        }
    }

    package func contains(_ address: [UInt8]?) -> Bool {
        switch self {
        case .every: return true
        case .none: return false
        case .network(let network, let bits):
            guard let address, address.count == network.count else { return false }
            return (0..<bits).allSatisfy { bit in (network[bit / 8] ^ address[bit / 8]) & (0x80 >> (bit % 8)) == 0 }
        }
    }
}

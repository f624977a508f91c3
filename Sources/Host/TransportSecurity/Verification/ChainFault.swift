/// Why a peer's certificates are rejected, and which of them is at fault.
struct ChainFault: Error, CustomStringConvertible {
    enum Kind {
        case unknownIssuer
        /// Also for one that is not valid yet.
        case expired
        case revoked
        case wrongUsage
        /// The chain is valid, but not for the host that was dialled.
        case otherName
        case invalid
    }

    let kind: Kind
    /// Whether the peer's own certificate is at fault, and not one of its issuers.
    let isOfOwnCertificate: Bool
    /// A sentence about the peer, for an operator.
    let description: String
    /// An issuer without which another path may be valid.
    var suspect: DecodedCertificate?

    static let undecodable = ChainFault(
        kind: .invalid, isOfOwnCertificate: true,
        description: "its certificate cannot be decoded: issue it again, with names of the type UTF8String")

    /// The alert for the peer (RFC 8446, section 6).
    var alert: UInt8 {
        switch kind {
        case .otherName, .invalid: 42
        case .wrongUsage: 43
        case .revoked: 44
        case .expired: 45
        case .unknownIssuer: 48
        }
    }
}

extension ChainFault {
    /// - Parameters:
    ///   - path: the peer's own certificate, then its issuers.
    ///   - predicate: continues a sentence about the certificate at `index`.
    init(_ kind: Kind, at index: Int, of path: [DecodedCertificate], _ predicate: String) {
        let own = "its certificate (\(path[0].subject))"
        let culprit = index == 0 ? own : "the CA certificate (\(path[index].subject)) in the chain of \(own)"
        self.init(
            kind: kind, isOfOwnCertificate: index == 0, description: "\(culprit) \(predicate)", suspect: index == 0 ? nil : path[index])
    }

    func suspecting(_ issuer: DecodedCertificate?) -> ChainFault {
        var fault = self
        fault.suspect = issuer
        return fault
    }
}

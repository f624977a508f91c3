import Environment

/// The first certificate to expire on the path from a node's own certificate to a CA. If there are several paths, as after a CA's
/// renewal, the one that lasts longest counts, of those that end in a trusted CA.
struct PathEnd {
    var time: WallTime
    /// Whether the certificate is one of the trusted CAs, and not of the node's own chain.
    var isOfAuthority: Bool
    private var reachesAnchor: Bool

    /// - Parameter chain: the node's own certificate first.
    init(_ chain: [DecodedCertificate], trusted: TrustStore) {
        self.init(from: chain[0], through: Array(chain.dropFirst()) + trusted.all, trusted: trusted, isOwn: true)
    }

    private init(from certificate: DecodedCertificate, through others: [DecodedCertificate], trusted: TrustStore, isOwn: Bool) {
        let isAnchor = trusted.byDER[certificate.der] != nil
        time = certificate.details?.notAfter ?? WallTime(milliseconds: .max)
        isOfAuthority = isAnchor && !isOwn
        reachesAnchor = isAnchor
        guard !isAnchor else { return }
        let issuers = others.filter { $0.subject == certificate.details?.issuer && certificate.isSigned(by: $0) }
        // Without all issuers, so that CAs which have signed each other end the search.
        let rest = others.filter { other in !issuers.contains { $0 === other } }
        let paths = issuers.map { PathEnd(from: $0, through: rest, trusted: trusted, isOwn: false) }
        reachesAnchor = paths.contains(where: \.reachesAnchor)
        let best = paths.filter { [reachesAnchor] in $0.reachesAnchor == reachesAnchor }.max { $0.time < $1.time }
        if let best, best.time < time { self = best }
    }
}

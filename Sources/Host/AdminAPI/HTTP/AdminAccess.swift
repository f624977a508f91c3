/// Controls access to the admin pages other than the health probes.
package struct AdminAccess: Sendable {
    /// Returns the token for `Authorization: Bearer TOKEN`. Called for each request, because it may change. Nil: no token is accepted.
    package var token: (@Sendable () -> String)?
    /// Whether a TLS client certificate is sufficient.
    package var takesCertificates: Bool
    /// Whether `/metrics` needs neither.
    package var metricsAreOpen = false
    /// Set if the node has generated the token. A scraper that lacks it then gets the metrics with these in place of names.
    private(set) var pseudonyms: LabelPseudonyms?

    /// With neither a token nor certificates, access is open.
    package init(token: (@Sendable () -> String)? = nil, takesCertificates: Bool = false) {
        self.token = token
        self.takesCertificates = takesCertificates
    }

    /// Protects a port for which the operator has set no token.
    package mutating func require(generated token: String) {
        self.token = { token }
        pseudonyms = LabelPseudonyms(secret: token)
    }

    /// Whether the page needs no authentication.
    func exempts(_ page: AdminPage?) -> Bool { page?.isForEverybody == true || page == .metrics && (metricsAreOpen || pseudonyms != nil) }

    /// Whether a scraper gets pseudonyms in place of names.
    func hidesNames(authorization: String?) -> Bool { pseudonyms != nil && !metricsAreOpen && !isToken(authorization) }

    /// Where the operator finds the token.
    var tokenSource: String { pseudonyms == nil ? "admin.token" : "the file admin.token in the node's data directory, or set admin.token" }

    package func admits(authorization: String?, hasCertificate: Bool) -> Bool {
        if token == nil && !takesCertificates || takesCertificates && hasCertificate { return true }
        return isToken(authorization)
    }

    /// Whether a token is set, and the header presents it.
    func isToken(_ authorization: String?) -> Bool {
        guard let token, let authorization else { return false }
        let parts = authorization.split(separator: " ", maxSplits: 1)
        return parts.count == 2 && parts[0].lowercased() == "bearer" && Self.isSame(String(parts[1]), token())
    }

    /// Compares in constant time, so that timing does not reveal the token.
    private static func isSame(_ a: String, _ b: String) -> Bool {
        let a = Array(a.utf8)
        let b = Array(b.utf8)
        guard a.count == b.count else { return false }
        return zip(a, b).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) } == 0
    }
}

/// Who may see more of a node than its health.
package struct AdminAccess: Sendable {
    /// What a request must bring as `Authorization: Bearer TOKEN`, asked for each: it may change. Nil: none will do.
    package var token: (@Sendable () -> String)?
    /// Whether it is enough to have shown a certificate with TLS.
    package var takesCertificates: Bool

    /// Without a token and without certificates everybody may.
    package init(token: (@Sendable () -> String)? = nil, takesCertificates: Bool = false) {
        self.token = token
        self.takesCertificates = takesCertificates
    }

    package func admits(authorization: String?, hasCertificate: Bool) -> Bool {
        if token == nil && !takesCertificates || takesCertificates && hasCertificate { return true }
        guard let token, let authorization else { return false }
        let parts = authorization.split(separator: " ", maxSplits: 1)
        return parts.count == 2 && parts[0].lowercased() == "bearer" && Self.isSame(String(parts[1]), token())
    }

    /// Takes as long wherever they differ: nobody finds out a token letter by letter.
    private static func isSame(_ a: String, _ b: String) -> Bool {
        let (a, b) = (Array(a.utf8), Array(b.utf8))
        guard a.count == b.count else { return false }
        return zip(a, b).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) } == 0
    }
}

/// Where a node's certificate, its key and the CAs it trusts are: PEM files, or JKS or PKCS#12 stores. The content decides which.
public struct TLSFiles: Hashable, Sendable {
    /// The certificate, followed by any intermediate certificates.
    public var certificate: String
    /// The certificate's private key; may be the same file. Not read if the certificate is in a store.
    public var key: String
    /// Nil if the key is not encrypted.
    public var keyPassword: String?
    /// The CAs that are trusted for peer certificates. The file may hold several, so that a CA can be rotated. Nil: no CA is trusted.
    public var authorities: String?
    /// The password of ``certificate``, if that is a store.
    public var storePassword: String?
    /// The password of ``authorities``, if that is a store.
    public var authoritiesPassword: String?
    /// A file of certificate revocation lists, in PEM or DER; nil: none.
    package var revocationLists: String?
    /// PEM texts by name. A name that is in it stands for those bytes, not for a file.
    package var texts: [String: [UInt8]] = [:]

    public init(certificate: String, key: String, keyPassword: String? = nil, authorities: String? = nil) {
        self.certificate = certificate
        self.key = key
        self.keyPassword = keyPassword
        self.authorities = authorities
    }

    /// The paths of the certificates and the key, each once.
    var paths: [String] {
        var paths: [String] = []
        for path in [certificate, key, authorities].compactMap(\.self) where texts[path] == nil && !paths.contains(path) {
            paths.append(path)
        }
        return paths
    }
}

import COpenSSL

/// A certificate in libcrypto's form. Decoding one costs more than checking its signature, so the objects are shared.
final class DecodedCertificate: Sendable {
    let der: [UInt8]
    /// An `X509`. Nothing changes it after `init`.
    nonisolated(unsafe) let handle: OpaquePointer
    /// Nil if its names or dates are malformed.
    let details: CertificateDetails?

    /// The bytes may come from any peer.
    convenience init?(_ der: [UInt8]) { self.init(der, isNamesakeOfIssuer: false) }

    /// - Parameter isNamesakeOfIssuer: whether it has the subject of its issuer, and no key identifier that tells the two apart.
    private init?(_ der: [UInt8], isNamesakeOfIssuer: Bool) {
        // Otherwise the next user of libcrypto on this thread would find these errors.
        defer { ERR_clear_error() }
        let decoded = der.withUnsafeBufferPointer { bytes in
            var next = bytes.baseAddress
            return bytes.isEmpty ? nil : d2i_X509(nil, &next, bytes.count)
        }
        guard let decoded else { return nil }
        self.der = der
        handle = decoded
        details = CertificateDetails(decoded: decoded)
        if isNamesakeOfIssuer {
            // The signature is still checked over the original bytes, which libcrypto keeps.
            X509_NAME_add_entry_by_NID(X509_get_subject_name(decoded), NID_pseudonym, V_ASN1_UTF8STRING, "end entity", -1, -1, 0)
        }
        // Libcrypto decodes the extensions at their first use. That must not happen on several threads.
        X509_get_extension_flags(decoded)
    }

    deinit { X509_free(handle) }

    /// The form in which libcrypto can verify a peer's own certificate. Libcrypto takes a namesake of its issuer for self-signed without
    /// checking the signature, and never looks for its issuer. Such a certificate gets another subject, in memory only.
    var asEndEntity: DecodedCertificate {
        guard has(EXFLAG_SS), !isSigned(by: self) else { return self }
        return DecodedCertificate(der, isNamesakeOfIssuer: true) ?? self
    }

    var subject: String { details?.subject ?? "with a malformed name" }

    /// Whether it may issue certificates. A root of version 1 has no extension that could say so.
    var isAuthority: Bool { (has(EXFLAG_V1) && isRoot) || (has(EXFLAG_CA) && allows(KU_KEY_CERT_SIGN)) }

    /// Whether it is self-signed, by its names and its key usage.
    var isRoot: Bool { has(EXFLAG_SS) && allows(KU_KEY_CERT_SIGN) }

    var isCurrent: Bool {
        X509_cmp_current_time(X509_get0_notBefore(handle)) < 0 && X509_cmp_current_time(X509_get0_notAfter(handle)) > 0
    }

    /// - Parameter usage: a `KU_` bit. A certificate without the extension allows everything.
    func allows(_ usage: Int32) -> Bool { X509_get_key_usage(handle) & UInt32(usage) != 0 }

    func hasExtension(_ identifier: Int32) -> Bool { X509_get_ext_by_NID(handle, identifier, -1) >= 0 }

    func isSigned(by issuer: DecodedCertificate) -> Bool {
        guard let key = X509_get0_pubkey(issuer.handle) else { return false }
        return X509_verify(handle, key) == 1
    }

    private func has(_ flag: Int32) -> Bool { X509_get_extension_flags(handle) & UInt32(flag) != 0 }
}

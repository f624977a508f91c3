import COpenSSL
import Environment

/// One CA's certificate revocation list (RFC 5280, section 5).
final class RevocationList: Sendable {
    /// An `X509_CRL`. Nothing changes it after `init`.
    nonisolated(unsafe) private let handle: OpaquePointer
    let issuer: String
    /// When the CA promises the next list; nil if it does not say.
    let nextUpdate: WallTime?
    /// Identifies the CA's key; empty if the list does not say.
    private let keyIdentifier: [UInt8]

    var count: Int { Int(max(0, OPENSSL_sk_num(X509_CRL_get_REVOKED(handle)))) }

    /// All lists of a file in PEM or DER. A file that is damaged or cut anywhere is rejected as a whole: the rest would admit the revoked.
    static func all(in bytes: [UInt8], path: String) throws(TLSProblem) -> [RevocationList] {
        defer { ERR_clear_error() }
        let damaged = TLSProblem("\(path) is damaged, or is not a certificate revocation list in PEM or DER format")
        let blockCount = Array(PEMText.text(bytes).utf8).ranges(of: Array(pemBeginning.utf8)).count
        var lists: [RevocationList] = []
        if blockCount == 0 {
            var rest = bytes[...]
            while !rest.isEmpty {
                guard let list = take(from: &rest) else { throw damaged }
                lists.append(list)
            }
        } else {
            for var block in pemBlocks(in: bytes) {
                guard let list = take(from: &block) else { throw damaged }
                lists.append(list)
            }
            guard lists.count == blockCount else { throw damaged }
        }
        guard !lists.isEmpty else { throw TLSProblem("\(path) holds no certificate revocation list") }
        return lists
    }

    private static let pemBeginning = "-----BEGIN X509 CRL"

    /// The DER of each complete block; empty for one that is not base64.
    private static func pemBlocks(in bytes: [UInt8]) -> [ArraySlice<UInt8>] {
        PEMText.plain(bytes).split(separator: Array("-----BEGIN ".utf8)).filter { $0.starts(with: "X509 CRL-----".utf8) }.map { block in
            let text = Array(block.split(separator: UInt8(ascii: "\n")).dropFirst().dropLast().joined())
            var der = [UInt8](repeating: 0, count: text.count)
            let count = EVP_DecodeBlock(&der, text, Int32(text.count))
            return der.prefix(max(0, Int(count)))
        }
    }

    /// Decodes and removes the list with which the bytes begin.
    private static func take(from der: inout ArraySlice<UInt8>) -> RevocationList? {
        let (decoded, length): (OpaquePointer?, Int) = der.withUnsafeBufferPointer { bytes in
            guard let start = bytes.baseAddress else { return (nil, 0) }
            var next: UnsafePointer<UInt8>? = start
            let decoded = d2i_X509_CRL(nil, &next, bytes.count)
            return (decoded, (next ?? start) - start)
        }
        der = der.dropFirst(length)
        return decoded.flatMap { RevocationList(owning: $0) }
    }

    private init?(owning decoded: OpaquePointer) {
        let names: (issuer: String, nextUpdate: WallTime?)
        do throws(MalformedCertificate) {
            let time = X509_CRL_get0_nextUpdate(decoded)
            names = (try DistinguishedName.text(X509_CRL_get_issuer(decoded)), time == nil ? nil : try ASN1Values.time(time))
        } catch {
            X509_CRL_free(decoded)
            return nil
        }
        handle = decoded
        issuer = names.issuer
        nextUpdate = names.nextUpdate
        let key = X509_CRL_get_ext_d2i(decoded, NID_authority_key_identifier, nil, nil)?.assumingMemoryBound(to: AUTHORITY_KEYID.self)
        keyIdentifier = ASN1Values.bytes(key?.pointee.keyid)
        AUTHORITY_KEYID_free(key)
        // Libcrypto sorts the entries at the first look-up. That must not happen on several threads.
        OPENSSL_sk_sort(X509_CRL_get_REVOKED(decoded))
    }

    deinit { X509_CRL_free(handle) }

    /// Whether the list claims to be from one of these CAs, but none of them has signed it. The lists of other CAs, such as intermediate
    /// ones that only the peers present, are trusted like the node's other files.
    func isForged(among authorities: [DecodedCertificate]) -> Bool {
        defer { ERR_clear_error() }
        let named = authorities.filter { authority in
            X509_NAME_cmp(X509_get_subject_name(authority.handle), X509_CRL_get_issuer(handle)) == 0
                && hasKey(X509_get0_subject_key_id(authority.handle)) != false
        }
        return !named.isEmpty && !named.contains(where: isSigned)
    }

    /// A serial number of this length is random, so it belongs to only one certificate.
    private static let uniqueSerialBytesMin = 8

    /// A CA may sign its list with another key than the certificate, as after a change of keys (RFC 5280, section 6.3.3). But two CAs with
    /// one name may also count their serial numbers separately, so a short one is revoked only by the list of the same key.
    /// - Parameter authority: the certificate's issuer, if it is known.
    func revokes(_ certificate: DecodedCertificate, issuedBy authority: DecodedCertificate?) -> Bool {
        guard X509_CRL_get0_by_cert(handle, nil, certificate.handle) == 1 else { return false }
        if ASN1Values.bytes(X509_get0_serialNumber(certificate.handle)).count >= Self.uniqueSerialBytesMin { return true }
        defer { ERR_clear_error() }
        let namesSameKey = hasKey(X509_get0_authority_key_id(certificate.handle))
        guard let authority else { return namesSameKey ?? true }
        return namesSameKey == true || isSigned(by: authority)
    }

    /// Nil if either side has no identifier.
    private func hasKey(_ identifier: UnsafePointer<ASN1_STRING>?) -> Bool? {
        identifier == nil || keyIdentifier.isEmpty ? nil : ASN1Values.bytes(identifier) == keyIdentifier
    }

    private func isSigned(by authority: DecodedCertificate) -> Bool {
        guard let key = X509_get0_pubkey(authority.handle) else { return false }
        return X509_CRL_verify(handle, key) == 1
    }
}

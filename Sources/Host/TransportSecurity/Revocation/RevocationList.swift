import COpenSSL
import Environment

/// One CA's certificate revocation list (RFC 5280, section 5).
final class RevocationList: Sendable {
    /// An `X509_CRL`. Nothing changes it after `init`.
    nonisolated(unsafe) private let handle: OpaquePointer
    let der: [UInt8]
    let issuer: String
    let thisUpdate: WallTime
    /// When the CA promises the next list; nil if it does not say.
    let nextUpdate: WallTime?
    /// Identifies the CA's key; empty if the list does not say.
    let keyIdentifier: [UInt8]
    /// The CRL number, big-endian; nil if the list has none.
    let number: [UInt8]?
    /// For a delta list, the number of the complete list that it adds to.
    let baseNumber: [UInt8]?
    /// The encoded issuing distribution point, by which a CA divides its certificates among several lists; empty if it does not.
    let distributionPoint: [UInt8]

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
        defer { der = der.dropFirst(length) }
        return decoded.flatMap { RevocationList(owning: $0, der: Array(der.prefix(length))) }
    }

    private init?(owning decoded: OpaquePointer, der: [UInt8]) {
        let names: (issuer: String, thisUpdate: WallTime, nextUpdate: WallTime?)
        do throws(MalformedCertificate) {
            let next = X509_CRL_get0_nextUpdate(decoded)
            names = (
                try DistinguishedName.text(X509_CRL_get_issuer(decoded)), try ASN1Values.time(X509_CRL_get0_lastUpdate(decoded)),
                next == nil ? nil : try ASN1Values.time(next)
            )
        } catch {
            X509_CRL_free(decoded)
            return nil
        }
        handle = decoded
        self.der = der
        issuer = names.issuer
        thisUpdate = names.thisUpdate
        nextUpdate = names.nextUpdate
        let key = X509_CRL_get_ext_d2i(decoded, NID_authority_key_identifier, nil, nil)?.assumingMemoryBound(to: AUTHORITY_KEYID.self)
        keyIdentifier = ASN1Values.bytes(key?.pointee.keyid)
        AUTHORITY_KEYID_free(key)
        number = Self.integer(NID_crl_number, of: decoded)
        baseNumber = Self.integer(NID_delta_crl, of: decoded)
        let point = X509_CRL_get_ext(decoded, X509_CRL_get_ext_by_NID(decoded, NID_issuing_distribution_point, -1))
        distributionPoint = point == nil ? [] : ASN1Values.bytes(X509_EXTENSION_get_data(point))
        // Libcrypto sorts the entries at the first look-up. That must not happen on several threads.
        OPENSSL_sk_sort(X509_CRL_get_REVOKED(decoded))
    }

    deinit { X509_CRL_free(handle) }

    /// The value of an extension; nil if the list lacks it.
    private static func integer(_ identifier: Int32, of list: OpaquePointer) -> [UInt8]? {
        guard let value = X509_CRL_get_ext_d2i(list, identifier, nil, nil)?.assumingMemoryBound(to: ASN1_STRING.self) else { return nil }
        defer { ASN1_INTEGER_free(value) }
        return ASN1Values.bytes(value)
    }

    /// Nil if no certificate of the path is revoked.
    static func fault(of path: [DecodedCertificate], in lists: [RevocationList]) -> ChainFault? {
        let revoked = path.indices.first { index in
            let certificate = path[index]
            let issuer = index + 1 < path.count ? path[index + 1] : nil
            // A root's own serial number is not among those that it issues (RFC 5280, section 6.1). Only `tls.ca` can withdraw it.
            guard issuer != nil || certificate.details?.issuer != certificate.subject else { return false }
            return lists.contains { $0.revokes(certificate, issuedBy: issuer) }
        }
        // [certificate_revoked] A certificate is in the revocation lists of `tls.crl`. Remedy: Issue a new certificate, with a new key.
        return revoked.map { ChainFault(.revoked, at: $0, of: path, "is revoked [certificate_revoked]") }
    }

    /// Whether the list claims to be from this CA.
    func isNamed(after authority: DecodedCertificate) -> Bool {
        X509_NAME_cmp(X509_get_subject_name(authority.handle), X509_CRL_get_issuer(handle)) == 0
            && hasKey(X509_get0_subject_key_id(authority.handle)) != false
    }

    /// Whether the list claims to be from one of these CAs, but none of them has signed it. The lists of other CAs, such as intermediate
    /// ones that only the peers present, are trusted like the node's other files.
    func isForged(among authorities: [DecodedCertificate]) -> Bool {
        defer { ERR_clear_error() }
        let named = authorities.filter(isNamed(after:))
        return !named.isEmpty && !named.contains(where: isSigned)
    }

    /// A serial number of this length is random, so it belongs to only one certificate.
    private static let uniqueSerialBytesMin = 8

    /// A CA may sign its list with another key than the certificate, as after a change of keys (RFC 5280, section 6.3.3). But two CAs with
    /// one name may also count their serial numbers separately, so a short one is revoked only by the list of the same key.
    /// - Parameter authority: the certificate's issuer, if it is known.
    private func revokes(_ certificate: DecodedCertificate, issuedBy authority: DecodedCertificate?) -> Bool {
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

import COpenSSL
import Environment

/// The certificates and keys of a PKCS#12 file (RFC 7292), as `keytool` and `openssl pkcs12` write it. Libcrypto decodes it.
///
/// `PKCS12_parse` is not enough: it returns only the first key, and does not say which certificates Java trusts.
final class PKCS12Store {
    /// A store's password.
    struct Password {
        var text: String?
        var isOfTrustStore = false

        /// For error messages.
        var setting: String { "ssl.\(isOfTrustStore ? "truststore" : "keystore").password" }
    }

    /// A private key in PKCS#8, and its certificate followed by the issuers. All are in DER.
    struct Identity {
        var key: [UInt8]
        var chain: [[UInt8]]
    }

    private struct Certificate {
        /// Owned by the store.
        var x509: OpaquePointer
        /// Whether it is one of Java's trusted certificate entries.
        var isTrusted: Bool
        var belongsToKey: Bool
    }

    /// A store with more keys is rejected, because each key is compared with each certificate.
    private static let keysMax = 100
    /// A longer chain is cut off.
    private static let chainMax = 10
    /// The attribute with which Java marks a trusted certificate.
    private static let trustedKeyUsage = "2.16.840.1.113894.746875.1.1"

    private let path: String
    private let password: Password
    private var certificates: [Certificate] = []
    /// The bags that hold private keys. Owned by the store.
    private var keyBags: [OpaquePointer] = []

    /// Whether the bytes begin like a store: a sequence whose first element is version 3.
    static func isOne(_ bytes: [UInt8]) -> Bool {
        guard bytes.count > 2, bytes[0] == 0x30 else { return false }
        let lengthBytes = bytes[1] > 0x80 ? Int(bytes[1] & 0x7F) : 0
        return bytes.dropFirst(2 + lengthBytes).starts(with: [0x02, 0x01, 0x03])
    }

    /// Like Java, it checks the store's integrity only if there is a password.
    init(_ bytes: [UInt8], path: String, password: Password) throws(TLSProblem) {
        self.path = path
        self.password = password
        // Otherwise the next user of libcrypto on this thread would find these errors.
        defer { ERR_clear_error() }
        guard let store = Self.decode(bytes, { d2i_PKCS12(nil, $0, $1) }) else { throw damaged }
        defer { PKCS12_free(store) }
        if let text = password.text, PKCS12_mac_present(store) == 1, PKCS12_verify_mac(store, text, -1) != 1 { throw locked }
        guard let stack = PKCS12_unpack_authsafes(store) else { throw damaged }
        let safes = Self.take(stack).map { UnsafeMutablePointer<PKCS7>($0) }
        defer { for safe in safes { PKCS7_free(safe) } }
        for safe in safes {
            for bag in try bags(in: safe) { add(bag) }
        }
    }

    deinit {
        for certificate in certificates { X509_free(certificate.x509) }
        for bag in keyBags { PKCS12_SAFEBAG_free(bag) }
    }

    /// The certificates that Java trusts, in DER: trusted certificate entries, and the first certificate of each key. A store from
    /// `openssl pkcs12 -nokeys` has neither, and all its certificates are trusted.
    var trusted: [[UInt8]] {
        let marked = certificates.filter { $0.isTrusted || $0.belongsToKey }
        return (marked.isEmpty && keyBags.isEmpty ? certificates : marked).map { Self.der($0.x509) }
    }

    /// Of several keys, it prefers one that is not a CA's, then one for servers, and then the one whose certificate expires last.
    /// - Parameter keyPassword: tried before the store's password.
    func identity(keyPassword: String?) throws(TLSProblem) -> Identity {
        defer { ERR_clear_error() }
        guard !keyBags.isEmpty else { throw TLSProblem("\(path) holds no private key: is it a trust store?") }
        guard keyBags.count <= Self.keysMax else { throw TLSProblem("\(path) holds more than \(Self.keysMax) private keys") }
        let passwords = [keyPassword, password.text ?? ""].compactMap(\.self)
        let keys = keyBags.compactMap { bag in passwords.lazy.compactMap { Self.key(in: bag, password: $0) }.first }
        guard !keys.isEmpty else {
            throw TLSProblem("the key in \(path) cannot be decrypted: set ssl.key.password, or else \(password.setting), to its password")
        }
        let pairs = keys.flatMap { key in certificates(of: key).map { (key: key, x509: $0, rank: Self.rank($0)) } }
        guard let best = pairs.max(by: { $0.rank.lexicographicallyPrecedes($1.rank) }) else {
            throw TLSProblem("\(path) holds no certificate for its private key")
        }
        return Identity(key: best.key, chain: chain(from: best.x509).map(Self.der))
    }

    private var damaged: TLSProblem { TLSProblem("\(path) is a damaged PKCS#12 store") }

    private var locked: TLSProblem {
        guard password.text != nil else { return TLSProblem("\(path) is a PKCS#12 store with a password: set \(password.setting)") }
        return TLSProblem("\(path) cannot be opened: \(password.setting) is wrong, or the store is damaged or uses an unsupported cipher")
    }

    // MARK: Bags

    /// The caller owns the bags.
    private func bags(in safe: UnsafeMutablePointer<PKCS7>) throws(TLSProblem) -> [OpaquePointer] {
        guard safe.pointee.d.ptr != nil else { throw damaged }
        switch OBJ_obj2nid(safe.pointee.type) {
        case NID_pkcs7_data:
            guard let stack = PKCS12_unpack_p7data(safe) else { throw damaged }
            return Self.take(stack)
        case NID_pkcs7_encrypted:
            guard let content = safe.pointee.d.encrypted.pointee.enc_data?.pointee else { throw damaged }
            guard let plain = PKCS12Cipher.decrypt(content.enc_data, content.algorithm, password: password.text ?? ""),
                let stack = Self.decode(plain, { ASN1_item_d2i(nil, $0, $1, PKCS12_SAFEBAGS_it()) })
            else { throw locked }
            return Self.take(stack)
        default: throw TLSProblem("\(path) is a PKCS#12 store that is not protected by a password, but by a key, which is not supported")
        }
    }

    /// Takes ownership of the bag.
    private func add(_ bag: OpaquePointer) {
        if [NID_keyBag, NID_pkcs8ShroudedKeyBag].contains(PKCS12_SAFEBAG_get_nid(bag)) { return keyBags.append(bag) }
        defer { PKCS12_SAFEBAG_free(bag) }
        guard let x509 = PKCS12_SAFEBAG_get1_cert(bag) else { return }
        let usage = OBJ_txt2obj(Self.trustedKeyUsage, 1)
        defer { ASN1_OBJECT_free(usage) }
        let attributes = PKCS12_SAFEBAG_get0_attrs(bag)
        certificates.append(
            Certificate(
                x509: x509, isTrusted: X509at_get_attr_by_OBJ(attributes, usage, -1) >= 0,
                belongsToKey: X509at_get_attr_by_NID(attributes, NID_localKeyID, -1) >= 0))
    }

    /// The key in PKCS#8; nil if the password does not decrypt it.
    private static func key(in bag: OpaquePointer, password: String) -> [UInt8]? {
        if let plain = PKCS12_SAFEBAG_get0_p8inf(bag) { return encode { i2d_PKCS8_PRIV_KEY_INFO(plain, $0) } }
        guard let shrouded = PKCS12_SAFEBAG_get0_pkcs8(bag) else { return nil }
        var algorithm: UnsafePointer<X509_ALGOR>?
        var data: UnsafePointer<ASN1_OCTET_STRING>?
        X509_SIG_get0(shrouded, &algorithm, &data)
        // A wrong password may yield valid padding, so the result must also be a key.
        guard let bytes = PKCS12Cipher.decrypt(data, algorithm, password: password),
            let info = decode(bytes, { d2i_PKCS8_PRIV_KEY_INFO(nil, $0, $1) })
        else { return nil }
        PKCS8_PRIV_KEY_INFO_free(info)
        return bytes
    }

    // MARK: Chains

    private func certificates(of key: [UInt8]) -> [OpaquePointer] {
        guard let decoded = Self.decode(key, { d2i_AutoPrivateKey(nil, $0, $1) }) else { return [] }
        defer { EVP_PKEY_free(decoded) }
        let matching = certificates.filter { X509_check_private_key($0.x509, decoded) == 1 }
        let linked = matching.filter(\.belongsToKey)
        return (linked.isEmpty ? matching : linked).map(\.x509)
    }

    static func rank(der bytes: [UInt8]) -> [Int64] {
        defer { ERR_clear_error() }
        guard let x509 = decode(bytes, { d2i_X509(nil, $0, $1) }) else { return [] }
        defer { X509_free(x509) }
        return rank(x509)
    }

    private static func rank(_ x509: OpaquePointer) -> [Int64] {
        guard let details = CertificateDetails(der: der(x509)) else { return [] }
        return [X509_check_ca(x509) == 0 ? 1 : 0, details.isForServers ? 1 : 0, details.notAfter.milliseconds]
    }

    private func chain(from leaf: OpaquePointer) -> [OpaquePointer] {
        var chain = [leaf]
        while chain.count < Self.chainMax, let last = chain.last, X509_check_issued(last, last) != X509_V_OK,
            let issuer = certificates.first(where: { !chain.contains($0.x509) && X509_check_issued($0.x509, last) == X509_V_OK })
        {
            chain.append(issuer.x509)
        }
        return chain
    }

    // MARK: Libcrypto's conventions

    /// Frees a stack, and returns its elements, which the caller then owns.
    private static func take(_ stack: OpaquePointer) -> [OpaquePointer] {
        defer { OPENSSL_sk_free(stack) }
        return (0..<OPENSSL_sk_num(stack)).compactMap { OpaquePointer(OPENSSL_sk_value(stack, $0)) }
    }

    private static func decode(
        _ bytes: [UInt8], _ decoder: (UnsafeMutablePointer<UnsafePointer<UInt8>?>, Int) -> OpaquePointer?
    ) -> OpaquePointer? {
        bytes.withUnsafeBufferPointer { bytes in
            var next = bytes.baseAddress
            return bytes.isEmpty ? nil : decoder(&next, bytes.count)
        }
    }

    private static func encode(_ encoder: (UnsafeMutablePointer<UnsafeMutablePointer<UInt8>?>) -> Int32) -> [UInt8] {
        var bytes: UnsafeMutablePointer<UInt8>?
        let count = encoder(&bytes)
        defer { CRYPTO_free(bytes, nil, 0) }
        return Array(UnsafeBufferPointer(start: bytes, count: Int(max(0, count))))
    }

    private static func der(_ x509: OpaquePointer) -> [UInt8] { encode { i2d_X509(x509, $0) } }
}

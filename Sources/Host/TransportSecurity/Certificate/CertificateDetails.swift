import COpenSSL
public import Environment
public import NIOSSL

/// The identity, usage and validity fields of a certificate.
public struct CertificateDetails: Hashable, Sendable {
    /// As Kafka writes it: `CN=alice,OU=users,C=US`.
    public var subject = ""
    public var issuer = ""
    /// Subject alternative names, in the certificate's order.
    public var hosts: [String] = []
    public var addresses: [String] = []
    public var emails: [String] = []
    public var uris: [String] = []
    /// The OIDs of the extended key usage; nil if the usage is unrestricted.
    public var usages: [String]?
    public var notBefore = WallTime(milliseconds: .min)
    public var notAfter = WallTime(milliseconds: .max)
    /// Why the certificate was rejected, if its other fields do not show that.
    package var rejection: String?

    static let forClients = "1.3.6.1.5.5.7.3.2"
    private static let forServers = "1.3.6.1.5.5.7.3.1"
    private static let forAnything = "2.5.29.37.0"

    public init() {}

    /// Nil for a certificate that cannot be read.
    public init?(_ certificate: NIOSSLCertificate) {
        do {
            self.init(der: try certificate.toDERBytes())
        } catch {
            return nil
        }
    }

    init?(der bytes: [UInt8]) {
        guard let details = DecodedCertificate(bytes)?.details else { return nil }
        self = details
    }

    /// - Parameter certificate: an `X509`.
    init?(decoded certificate: OpaquePointer) {
        do {
            try read(certificate)
        } catch {
            return nil
        }
    }

    /// The host names and IP addresses that the certificate is valid for.
    public var names: [String] { hosts + addresses }

    /// Whether a client may present it.
    var isForClients: Bool { usages.map { $0.contains(Self.forClients) || $0.contains(Self.forAnything) } ?? true }

    /// Whether a server may present it.
    var isForServers: Bool { usages.map { $0.contains(Self.forServers) || $0.contains(Self.forAnything) } ?? true }

    private mutating func read(_ certificate: OpaquePointer) throws(MalformedCertificate) {
        issuer = try DistinguishedName.text(X509_get_issuer_name(certificate))
        subject = try DistinguishedName.text(X509_get_subject_name(certificate))
        notBefore = try ASN1Values.time(X509_get0_notBefore(certificate))
        notAfter = try ASN1Values.time(X509_get0_notAfter(certificate))
        for index in 0..<max(0, X509_get_ext_count(certificate)) {
            let item = X509_get_ext(certificate, index)
            switch OBJ_obj2nid(X509_EXTENSION_get_object(item)) {
            case NID_subject_alt_name: try readAlternativeNames(item)
            case NID_ext_key_usage: try readUsages(item)
            default: break
            }
        }
    }

    private mutating func readAlternativeNames(_ item: OpaquePointer?) throws(MalformedCertificate) {
        guard let list = OpaquePointer(X509V3_EXT_d2i(item)) else { throw MalformedCertificate() }
        defer { GENERAL_NAMES_free(list) }
        for index in 0..<OPENSSL_sk_num(list) {
            var type: Int32 = 0
            let value = GENERAL_NAME_get0_value(OPENSSL_sk_value(list, index).assumingMemoryBound(to: GENERAL_NAME.self), &type)
            // Only these four kinds of names are strings.
            guard [GEN_EMAIL, GEN_DNS, GEN_URI, GEN_IPADD].contains(type) else { continue }
            let bytes = ASN1Values.bytes(value?.assumingMemoryBound(to: ASN1_STRING.self))
            switch type {
            case GEN_EMAIL: emails.append(String(decoding: bytes, as: UTF8.self))
            case GEN_DNS: hosts.append(String(decoding: bytes, as: UTF8.self))
            case GEN_URI: uris.append(String(decoding: bytes, as: UTF8.self))
            default: addresses.append(Self.address(bytes))
            }
        }
    }

    private mutating func readUsages(_ item: OpaquePointer?) throws(MalformedCertificate) {
        guard let list = OpaquePointer(X509V3_EXT_d2i(item)) else { throw MalformedCertificate() }
        defer { EXTENDED_KEY_USAGE_free(list) }
        for index in 0..<OPENSSL_sk_num(list) {
            usages = (usages ?? []) + [try ASN1Values.text(objectIdentifier: OpaquePointer(OPENSSL_sk_value(list, index)))]
        }
    }

    private static func address(_ bytes: [UInt8]) -> String {
        if bytes.count == 4 { return bytes.map(String.init).joined(separator: ".") }
        return stride(from: bytes.startIndex, to: bytes.endIndex, by: 2).map { start in
            String(bytes[start..<min(start + 2, bytes.endIndex)].reduce(0) { $0 << 8 | Int($1) }, radix: 16)
        }.joined(separator: ":")
    }
}

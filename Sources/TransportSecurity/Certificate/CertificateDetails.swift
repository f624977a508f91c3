public import Environment
public import NIOSSL

/// What a certificate says of its owner.
public struct CertificateDetails: Hashable, Sendable {
    /// As Kafka writes it: `CN=alice,OU=users,C=US`.
    public var subject = ""
    public var issuer = ""
    /// Subject alternative names, in the certificate's order.
    public var hosts: [String] = []
    public var addresses: [String] = []
    public var emails: [String] = []
    public var uris: [String] = []
    /// Object identifiers of what it may be used for; nil: for anything.
    public var usages: [String]?
    public var notBefore = WallTime(milliseconds: .min)
    public var notAfter = WallTime(milliseconds: .max)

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
        do {
            try read(bytes)
        } catch {
            return nil
        }
    }

    /// The names and addresses by which its owner may be dialled.
    public var names: [String] { hosts + addresses }

    /// Whether it may be shown by who connects.
    var isForClients: Bool { usages.map { $0.contains(Self.forClients) || $0.contains(Self.forAnything) } ?? true }

    /// Whether a server may present it.
    var isForServers: Bool { usages.map { $0.contains(Self.forServers) || $0.contains(Self.forAnything) } ?? true }

    /// RFC 5280, section 4.1.
    private mutating func read(_ bytes: [UInt8]) throws(DERReader.Malformed) {
        var whole = DERReader(bytes[...])
        var certificate = try whole.next(DERReader.sequence).reader
        var body = try certificate.next(DERReader.sequence).reader
        if body.nextTag == 0xA0 { _ = try body.next() }  // version
        _ = try body.next()  // serial number
        _ = try body.next()  // signature algorithm
        issuer = try DistinguishedName.text(try body.next(DERReader.sequence))
        var validity = try body.next(DERReader.sequence).reader
        notBefore = try CertificateTime.read(try validity.next())
        notAfter = try CertificateTime.read(try validity.next())
        subject = try DistinguishedName.text(try body.next(DERReader.sequence))
        _ = try body.next()  // public key
        while !body.isAtEnd {
            let element = try body.next()
            guard element.tag == 0xA3 else { continue }
            var outer = element.reader
            var extensions = try outer.next(DERReader.sequence).reader
            while !extensions.isAtEnd { try read(extension: try extensions.next(DERReader.sequence)) }
        }
    }

    private mutating func read(extension element: DERReader.Element) throws(DERReader.Malformed) {
        var reader = element.reader
        let kind = try DERReader.text(objectIdentifier: try reader.next(DERReader.objectIdentifier).contents)
        guard kind == "2.5.29.17" || kind == "2.5.29.37" else { return }
        // A flag may stand before the value.
        while reader.nextTag != DERReader.octetString { _ = try reader.next() }
        var value = try reader.next().reader
        var list = try value.next(DERReader.sequence).reader
        while !list.isAtEnd {
            let entry = try list.next()
            if kind == "2.5.29.37" {
                usages = (usages ?? []) + [try DERReader.text(objectIdentifier: entry.contents)]
                continue
            }
            let text = String(decoding: entry.contents, as: UTF8.self)
            switch entry.tag {
            case 0x81: emails.append(text)
            case 0x82: hosts.append(text)
            case 0x86: uris.append(text)
            case 0x87: addresses.append(Self.address(entry.contents))
            default: break  // Other kinds of names mean nothing here.
            }
        }
    }

    private static func address(_ bytes: ArraySlice<UInt8>) -> String {
        if bytes.count == 4 { return bytes.map(String.init).joined(separator: ".") }
        return stride(from: bytes.startIndex, to: bytes.endIndex, by: 2).map { start in
            String(bytes[start..<min(start + 2, bytes.endIndex)].reduce(0) { $0 << 8 | Int($1) }, radix: 16)
        }.joined(separator: ":")
    }
}

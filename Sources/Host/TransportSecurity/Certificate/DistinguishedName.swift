import COpenSSL

/// A certificate's subject or issuer as text, letter by letter as Java writes it (RFC 2253, `X500Principal.getName()`):
/// `CN=alice,OU=users,C=US`. Kafka's principals, and so its ACLs and mapping rules, are made of this text.
enum DistinguishedName {
    private static let keywords = [
        "2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.10": "O", "2.5.4.11": "OU", "2.5.4.9": "STREET",
        "0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
    ]

    /// Libcrypto's own RFC 2253 output differs from Java's in its keywords, its escapes and the order within a multi-valued part.
    /// - Parameter name: an `X509_NAME`.
    static func text(_ name: OpaquePointer?) throws(MalformedCertificate) -> String {
        var parts: [(number: Int32, text: String)] = []
        for index in 0..<X509_NAME_entry_count(name) {
            let entry = X509_NAME_get_entry(name, index)
            let number = X509_NAME_ENTRY_set(entry)
            let text = try attribute(entry)
            if parts.last?.number == number { parts[parts.count - 1].text += "+" + text } else { parts.append((number, text)) }
        }
        // The encoding goes from the country down to the common name, and the text goes the other way.
        return parts.reversed().map(\.text).joined(separator: ",")
    }

    private static func attribute(_ entry: OpaquePointer?) throws(MalformedCertificate) -> String {
        let type = try ASN1Values.text(objectIdentifier: X509_NAME_ENTRY_get_object(entry))
        guard let value = X509_NAME_ENTRY_get_data(entry) else { throw MalformedCertificate() }
        guard let keyword = keywords[type], let text = string(value) else {
            return "\(keywords[type] ?? type)=#\(try encoded(value).map(hexadecimal).joined())"
        }
        return "\(keyword)=\(escaped(text))"
    }

    /// Nil if the value is not text.
    private static func string(_ value: UnsafePointer<ASN1_STRING>) -> String? {
        let bytes = ASN1Values.bytes(value)
        return switch ASN1_STRING_type(value) {
        case V_ASN1_UTF8STRING, V_ASN1_PRINTABLESTRING, V_ASN1_IA5STRING, V_ASN1_GENERALSTRING: String(decoding: bytes, as: UTF8.self)
        // Like other implementations, read Teletex as Latin-1.
        case V_ASN1_T61STRING: String(String.UnicodeScalarView(bytes.map { Unicode.Scalar($0) }))
        case V_ASN1_BMPSTRING: String(decoding: units(bytes, of: 2).map { UInt16($0) }, as: UTF16.self)
        case V_ASN1_UNIVERSALSTRING: String(decoding: units(bytes, of: 4), as: UTF32.self)
        default: nil
        }
    }

    /// The value's DER, including its tag and length.
    private static func encoded(_ value: UnsafePointer<ASN1_STRING>) throws(MalformedCertificate) -> [UInt8] {
        var bytes: UnsafeMutablePointer<UInt8>?
        let count = i2d_ASN1_PRINTABLE(value, &bytes)
        defer { CRYPTO_free(bytes, nil, 0) }
        guard count > 0 else { throw MalformedCertificate() }
        return Array(UnsafeBufferPointer(start: bytes, count: Int(count)))
    }

    private static func units(_ bytes: [UInt8], of size: Int) -> [UInt32] {
        stride(from: 0, to: bytes.count, by: size).map { start in
            bytes[start..<min(start + size, bytes.count)].reduce(0) { $0 << 8 | UInt32($1) }
        }
    }

    private static func hexadecimal(_ byte: UInt8) -> String { (byte < 16 ? "0" : "") + String(byte, radix: 16) }

    private static func escaped(_ value: String) -> String {
        var text = ""
        for scalar in value.unicodeScalars {
            if scalar == "\0" {
                text += "\\00"
                continue
            }
            if ",=+<>#;\"\\".unicodeScalars.contains(scalar) { text += "\\" }
            text.unicodeScalars.append(scalar)
        }
        // Spaces at either end would be lost.
        let leading = text.prefix { $0 == " " }.count
        let trailing = leading == text.count ? 0 : text.reversed().prefix { $0 == " " }.count
        let middle = text.dropFirst(leading).dropLast(trailing)
        return String(repeating: "\\ ", count: leading) + middle + String(repeating: "\\ ", count: trailing)
    }
}

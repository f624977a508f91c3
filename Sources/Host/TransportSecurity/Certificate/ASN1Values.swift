import COpenSSL
import Environment
import Glibc

/// A certificate, or a part of one, that libcrypto cannot decode.
struct MalformedCertificate: Error {}

/// Copies libcrypto's ASN.1 values into Swift values.
enum ASN1Values {
    static func bytes(_ string: UnsafePointer<ASN1_STRING>?) -> [UInt8] {
        guard let string else { return [] }
        return Array(UnsafeBufferPointer(start: ASN1_STRING_get0_data(string), count: Int(ASN1_STRING_length(string))))
    }

    /// The dotted form, such as `2.5.4.3`.
    static func text(objectIdentifier: OpaquePointer?) throws(MalformedCertificate) -> String {
        let length = OBJ_obj2txt(nil, 0, objectIdentifier, 1)
        guard length > 0 else { throw MalformedCertificate() }
        var text = [CChar](repeating: 0, count: Int(length) + 1)
        OBJ_obj2txt(&text, length + 1, objectIdentifier, 1)
        return String(decoding: text.dropLast().map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
    }

    /// Accepts only `YYMMDDHHMMSSZ` and `YYYYMMDDHHMMSSZ` (RFC 5280, section 4.1.2.5). Libcrypto's other forms have other lengths.
    static func time(_ time: UnsafePointer<ASN1_TIME>?) throws(MalformedCertificate) -> WallTime {
        var parts = tm()
        guard let time, ASN1_STRING_length(time) == (ASN1_STRING_type(time) == V_ASN1_UTCTIME ? 13 : 15), ASN1_TIME_to_tm(time, &parts) == 1
        else { throw MalformedCertificate() }
        return WallTime(milliseconds: Int64(timegm(&parts)) * 1000)
    }
}

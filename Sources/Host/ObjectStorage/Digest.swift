import COpenSSL
import Foundation
import NIOCore

/// A hash or an HMAC, computed by OpenSSL.
struct Digest {
    let bytes: [UInt8]

    static func sha256(_ content: ByteBuffer) -> Digest {
        guard let digest = hash(content, EVP_sha256()) else { preconditionFailure("computing a SHA-256 hash must not fail") }
        return digest
    }

    /// Nil if OpenSSL offers no MD5, as in FIPS mode.
    static func md5(_ content: ByteBuffer) -> Digest? { hash(content, EVP_md5()) }

    static func hmac(_ text: String, key: [UInt8]) -> Digest {
        let text = Array(text.utf8)
        var code = [UInt8](repeating: 0, count: 32)
        let isComputed = HMAC(EVP_sha256(), key, Int32(key.count), text, text.count, &code, nil) != nil
        precondition(isComputed, "computing an HMAC must not fail")
        return Digest(bytes: code)
    }

    private static func hash(_ content: ByteBuffer, _ algorithm: OpaquePointer?) -> Digest? {
        var hash = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var count: UInt32 = 0
        let status = content.withUnsafeReadableBytes { EVP_Digest($0.baseAddress, $0.count, &hash, &count, algorithm, nil) }
        return status == 1 ? Digest(bytes: Array(hash.prefix(Int(count)))) : nil
    }

    var hex: String {
        let digits = Array("0123456789abcdef".utf8)
        return String(decoding: bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
    }

    var base64: String { Data(bytes).base64EncodedString() }
}

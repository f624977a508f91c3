import COpenSSL
import Environment
import Foundation

/// Signs the JSON Web Tokens (RFC 7519) with which a secured filer allows reads.
struct FilerTokens {
    /// How long a token is valid, which is also how far the filer's clock may be ahead.
    private static let lifeSeconds: Int64 = 300
    /// How long a token is reused, so that the key is not read for every request.
    private static let reuseSeconds: Int64 = 10

    private let readKey: @Sendable () throws -> String
    private var last: (token: String, second: Int64)?

    init(key: @escaping @Sendable () throws -> String) { readKey = key }

    mutating func token(at now: WallTime) throws(CallFailure) -> String {
        let second = now.milliseconds / 1000
        if let last, (0..<Self.reuseSeconds).contains(second - last.second) { return last.token }
        let key: [UInt8]
        do { key = Array(try readKey().utf8) } catch { throw CallFailure("seaweedmq.signing-key-file: \(error)") }
        let parts = [#"{"alg":"HS256","typ":"JWT"}"#, #"{"exp":\#(second + Self.lifeSeconds)}"#]
        let signed = parts.map { Self.encoded(Array($0.utf8)) }.joined(separator: ".")
        var signature = [UInt8](repeating: 0, count: 32)
        guard HMAC(EVP_sha256(), key, Int32(key.count), Array(signed.utf8), signed.utf8.count, &signature, nil) != nil else {
            throw CallFailure("OpenSSL cannot sign a token with the key in seaweedmq.signing-key-file")
        }
        let token = "\(signed).\(Self.encoded(signature))"
        last = (token, second)
        return token
    }

    /// Base64 for URLs, without padding.
    private static func encoded(_ bytes: [UInt8]) -> String {
        Data(bytes).base64EncodedString().replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
    }
}

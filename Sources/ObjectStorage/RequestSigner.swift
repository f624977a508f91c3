import COpenSSL
import NIOCore

/// Signs requests to a store (AWS Signature Version 4).
struct RequestSigner: Sendable {
    let credentials: StoreCredentials
    let region: String

    /// - Parameters:
    ///   - query: names and values, already in the form in which they are sent, in order of name.
    ///   - time: `20261224T165400Z`.
    ///   - content: the body; nil leaves it unsigned, for requests that TLS protects.
    /// - Returns: the headers to be sent besides `Host`.
    func headers(
        _ method: String, host: String, path: String, query: String, at time: String, content: ByteBuffer?
    ) -> [(name: String, value: String)] {
        let hash = content.map { Self.hex($0.withUnsafeReadableBytes(Self.hash)) } ?? "UNSIGNED-PAYLOAD"
        var headers: [(name: String, value: String)] = [("host", host), ("x-amz-content-sha256", hash), ("x-amz-date", time)]
        if let token = credentials.sessionToken { headers.append(("x-amz-security-token", token)) }
        let names = headers.map(\.name).joined(separator: ";")
        let request = [method, path, query, headers.map { "\($0.name):\($0.value)\n" }.joined(), names, hash].joined(separator: "\n")
        let day = String(time.prefix(8))
        let scope = "\(day)/\(region)/s3/aws4_request"
        let text = "AWS4-HMAC-SHA256\n\(time)\n\(scope)\n\(Self.hex(Array(request.utf8).withUnsafeBytes(Self.hash)))"
        var key = Array("AWS4\(credentials.secret)".utf8)
        for part in [day, region, "s3", "aws4_request", text] { key = Self.code(of: part, key: key) }
        let authorization =
            "AWS4-HMAC-SHA256 Credential=\(credentials.keyID)/\(scope), SignedHeaders=\(names), Signature=\(Self.hex(key))"
        headers.append(("authorization", authorization))
        return Array(headers.dropFirst())
    }

    private static func hash(_ bytes: UnsafeRawBufferPointer) -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: 32) { hash, count in
            precondition(
                EVP_Digest(bytes.baseAddress, bytes.count, hash.baseAddress, nil, EVP_sha256(), nil) == 1, "computing a hash must not fail")
            count = 32
        }
    }

    private static func code(of text: String, key: [UInt8]) -> [UInt8] {
        let text = Array(text.utf8)
        return [UInt8](unsafeUninitializedCapacity: 32) { code, count in
            let made = HMAC(EVP_sha256(), key, Int32(key.count), text, text.count, code.baseAddress, nil)
            precondition(made != nil, "computing an HMAC must not fail")
            count = 32
        }
    }

    private static func hex(_ bytes: [UInt8]) -> String {
        let digits = Array("0123456789abcdef".utf8)
        return String(decoding: bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
    }
}

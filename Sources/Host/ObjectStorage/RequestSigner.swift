import NIOCore

/// Signs requests to a store (AWS Signature Version 4).
struct RequestSigner: Sendable {
    typealias Header = (name: String, value: String)

    let credentials: StoreCredentials
    let region: String

    /// - Parameters:
    ///   - query: names and values, already in the form in which they are sent, in order of name.
    ///   - time: `20261224T165400Z`.
    ///   - content: the body; nil leaves it unsigned, for requests that TLS protects.
    ///   - more: further headers to sign, with names in lower case.
    /// - Returns: the headers to be sent besides `Host`.
    func headers(
        _ method: String, host: String, path: String, query: String, at time: String, content: ByteBuffer?, adding more: [Header] = []
    ) -> [Header] {
        let hash = content.map { Digest.sha256($0).hex } ?? "UNSIGNED-PAYLOAD"
        var headers: [Header] = [("host", host), ("x-amz-content-sha256", hash), ("x-amz-date", time)] + more
        if let token = credentials.sessionToken { headers.append(("x-amz-security-token", token)) }
        headers.sort { $0.name < $1.name }
        let names = headers.map(\.name).joined(separator: ";")
        let request = [method, path, query, headers.map { "\($0.name):\($0.value)\n" }.joined(), names, hash].joined(separator: "\n")
        let day = String(time.prefix(8))
        let scope = "\(day)/\(region)/s3/aws4_request"
        let text = "AWS4-HMAC-SHA256\n\(time)\n\(scope)\n\(Digest.sha256(ByteBuffer(string: request)).hex)"
        var key = Digest(bytes: Array("AWS4\(credentials.secret)".utf8))
        for part in [day, region, "s3", "aws4_request", text] { key = Digest.hmac(part, key: key.bytes) }
        let authorization = "AWS4-HMAC-SHA256 Credential=\(credentials.keyID)/\(scope), SignedHeaders=\(names), Signature=\(key.hex)"
        return headers.filter { $0.name != "host" } + [("authorization", authorization)]
    }
}

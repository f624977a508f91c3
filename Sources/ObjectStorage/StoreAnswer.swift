import Environment
import NIOCore

/// An object store's response to a request.
struct StoreAnswer {
    let status: Int
    let content: ByteBuffer

    /// The names of objects in a list, and the token of the page that follows it.
    /// - Throws: if the listing is incomplete. S3 may send errors with status 200, and a restore must not mistake one for an empty archive.
    func page() throws(ObjectStoreError) -> (names: [String], next: String?) {
        let xml = XMLTexts(content)
        guard xml.isComplete, !xml.all("ListBucketResult").isEmpty else {
            throw .unavailable("its response is not a complete object listing")
        }
        let next = xml.first(named: "IsTruncated") == "true" ? xml.first(named: "NextContinuationToken") : nil
        return (xml.all("ListBucketResult", "Contents", "Key"), next)
    }

    /// The error that the response reports; nil for success.
    func error(_ address: StoreAddress) -> ObjectStoreError? {
        if (200..<300).contains(status) { return nil }
        let xml = XMLTexts(content)
        let code = xml.first(named: "Code") ?? ""
        let why = [code, xml.first(named: "Message") ?? ""].filter { !$0.isEmpty }.joined(separator: ", ")
        let told = why.isEmpty ? "status \(status)" : "status \(status), \(String(why.unicodeScalars.prefix(200)))"
        switch status {
        case 412: return .exists
        case 404 where code == "NoSuchBucket": return .refused("there is no bucket \(address.bucket)")
        case 404: return .notFound
        // 409: another client is creating the same object.
        case 408, 409, 425, 429, 500...: return .unavailable(told)
        case 400 where ["RequestTimeout", "IncompleteBody", "BadDigest"].contains(code): return .unavailable(told)
        default: return .refused(told)
        }
    }
}

import Environment
import NIOCore

/// What a store has answered: so much of its XML as is needed. Names of ours hold nothing that XML would write otherwise.
struct StoreAnswer {
    let status: Int
    let content: ByteBuffer

    /// The names of objects in a list, and the token of the page that follows it.
    /// - Throws: if it is no whole list. S3 may send anything with status 200, and a restore must not take that for an empty archive.
    func page() throws(ObjectStoreError) -> (names: [String], next: String?) {
        guard String(buffer: content).contains("</ListBucketResult>") else {
            throw .unavailable("its response is not a complete object listing")
        }
        return (texts(of: "Key"), texts(of: "IsTruncated") == ["true"] ? texts(of: "NextContinuationToken").first : nil)
    }

    /// The texts of all elements of a name.
    private func texts(of element: String) -> [String] {
        let text = String(buffer: content)
        var found: [String] = []
        var rest = text[...]
        while let begin = rest.firstRange(of: "<\(element)>"), let end = rest[begin.upperBound...].firstRange(of: "</\(element)>") {
            found.append(String(rest[begin.upperBound..<end.lowerBound]))
            rest = rest[end.upperBound...]
        }
        return found
    }

    /// Why it is no good one; nil if it is.
    func error(_ address: StoreAddress) -> ObjectStoreError? {
        if (200..<300).contains(status) { return nil }
        let code = texts(of: "Code").first ?? ""
        let why = [code, texts(of: "Message").first ?? ""].filter { !$0.isEmpty }.joined(separator: ", ")
        let told = why.isEmpty ? "status \(status)" : "status \(status), \(String(why.unicodeScalars.prefix(200)))"
        switch status {
        case 412: return .exists
        case 404 where code == "NoSuchBucket": return .refused("there is no bucket \(address.bucket)")
        case 404: return .notFound
        // 409: somebody else makes the same object this moment.
        case 408, 409, 425, 429, 500...: return .unavailable(told)
        case 400 where ["RequestTimeout", "IncompleteBody", "BadDigest"].contains(code): return .unavailable(told)
        default: return .refused(told)
        }
    }
}

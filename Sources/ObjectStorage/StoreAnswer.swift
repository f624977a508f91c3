import Environment
import NIOCore

/// What a store has answered: so much of its XML as is needed. Names of ours hold nothing that XML would write otherwise.
struct StoreAnswer {
    let status: Int
    let content: ByteBuffer

    /// Those of objects, in a list.
    var names: [String] { texts(of: "Key") }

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
        default: return .refused(told)
        }
    }
}

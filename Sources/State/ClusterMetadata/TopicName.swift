/// The rules for topic names (Kafka: `Topic.validate`): 1 to 249 of `[a-zA-Z0-9._-]`, not `.` and not `..`.
package enum TopicName {
    package static let lengthMax = 249
    private static let metadata = "__cluster_metadata"

    /// The error message for an invalid name; nil if the name is valid.
    package static func problem(_ name: String) -> String? {
        if name.isEmpty { return "Topic name is invalid: it is empty" }
        if name == "." || name == ".." { return "Topic name is invalid: it cannot be \".\" or \"..\"" }
        if name.utf8.count > lengthMax {
            return "Topic name is invalid: it is \(name.utf8.count) bytes long; at most \(lengthMax) are allowed"
        }
        for byte in name.utf8 where !allowed(byte) {
            return "Topic name is invalid: '\(name)' has a character other than ASCII letters, digits, '.', '_' and '-'"
        }
        return nil
    }

    /// Throws if no client may create a topic with this name.
    static func checkCreation(of name: String) throws(OperationError) {
        if let problem = problem(name) { throw OperationError(.invalidTopicName, problem) }
        guard name != metadata else { throw OperationError(.invalidRequest, "Creation of internal topic \(name) is prohibited.") }
        guard isReserved(name) else { return }
        throw OperationError(.invalidTopicName, "Topic name is invalid: '\(name)' is reserved\(OffsetsTopic.hint(for: name))")
    }

    /// Names that differ only in `.` and `_` become one name in metrics, so Kafka refuses the second (`INVALID_TOPIC_EXCEPTION`).
    package static func collisionKey(_ name: String) -> String {
        String(decoding: name.utf8.map { $0 == UInt8(ascii: ".") ? UInt8(ascii: "_") : $0 }, as: UTF8.self)
    }

    /// Whether clients can neither write to the topic nor create it automatically.
    package static func isInternal(_ name: String) -> Bool {
        name.utf8.first == UInt8(ascii: "_") && (isReserved(name) || name == RegistryTopic.name)
    }

    /// Whether the name is that of one of Kafka's internal topics. Martlet stores their data elsewhere, and no client can create them.
    package static func isReserved(_ name: String) -> Bool {
        [OffsetsTopic.name, "__transaction_state", "__share_group_state", metadata].contains(name)
    }

    private static func allowed(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
            UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-"):
            true
        default: false
        }
    }
}

/// The name of a SeaweedMQ topic: `NAMESPACE/NAME`.
package struct NamespacedName: Hashable, Sendable {
    package var namespace: String
    package var name: String

    /// SeaweedMQ uses each part as a directory name.
    private static let bytesMax = 249

    /// - Returns: nil if the text is not a valid name.
    package init?(_ text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2,
            parts.allSatisfy({ part in
                (1...Self.bytesMax).contains(part.utf8.count) && part != "." && part != ".." && part.utf8.allSatisfy(Self.isAllowed)
            })
        else { return nil }
        namespace = String(parts[0])
        name = String(parts[1])
    }

    /// The target that a value of `seaweedmq.topic` names once it is stored: white space around it is dropped.
    package init?(setting value: String) { self.init(ConfigKind.trimmed(value)) }

    private static func isAllowed(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
            UInt8(ascii: "."), UInt8(ascii: "-"), UInt8(ascii: "_"):
            true
        default: false
        }
    }

    /// The topic resource whose ACLs say who may publish to this SeaweedMQ topic.
    package var publishingResource: String { "/seaweedmq/\(namespace)/\(name)" }
}

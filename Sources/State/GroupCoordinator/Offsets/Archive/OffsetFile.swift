import KafkaProtocol
package import NIOCore

/// A group's committed offsets as a file in tiered storage, for people and programs to read. The format is that of `martlet groups export`.
package struct OffsetFile: Sendable {
    package var group: String
    package var offsets: OffsetTable

    package init(group: String, offsets: OffsetTable) {
        self.group = group
        self.offsets = offsets
    }

    /// The common prefix of all these files' names.
    package static let prefix = "groups/"

    /// The most bytes of the escaped group name in a file name. File systems allow 255 bytes for a name.
    private static let nameBytesMax = 200

    /// For example `groups/orders-app.json`. Each byte other than an ASCII letter, digit, dot, hyphen or underscore is escaped as `~` and
    /// two hex digits. A long name is truncated, and its hash is appended.
    package var name: String {
        var bytes: [UInt8] = []
        for byte in group.utf8 {
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
                UInt8(ascii: "."), UInt8(ascii: "-"), UInt8(ascii: "_"):
                bytes.append(byte)
            default: bytes += [UInt8(ascii: "~"), Self.digit(byte >> 4), Self.digit(byte & 15)]
            }
        }
        if bytes.count > Self.nameBytesMax {
            // FNV-1a.
            let hash = group.utf8.reduce(0xcbf2_9ce4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
            bytes = Array(bytes.prefix(Self.nameBytesMax)) + "~~\(String(hash, radix: 16))".utf8
        }
        return "\(Self.prefix)\(String(decoding: bytes, as: UTF8.self)).json"
    }

    /// Whether an object's name is one that a group's file could have.
    package static func isName(_ name: String) -> Bool {
        let rest = name.unicodeScalars.dropFirst(prefix.count)
        return name.hasPrefix(prefix) && name.hasSuffix(".json")
            && rest.allSatisfy { $0.isASCII && ($0.properties.isAlphabetic || "0123456789.-_~".unicodeScalars.contains($0)) }
    }

    private static func digit(_ value: UInt8) -> UInt8 { value < 10 ? UInt8(ascii: "0") + value : UInt8(ascii: "A") + value - 10 }

    package var content: ByteBuffer {
        var content = ByteBuffer()
        let group = Self.quoted(group)
        for topic in offsets.topics {
            let name = Self.quoted(topic.name) + (topic.origin.map { ",\"topicId\":\"\($0.topicID)\"" } ?? "")
            for entry in topic.partitions {
                let offset = entry.offset
                let epoch = offset.leaderEpoch < 0 ? "" : "\"leaderEpoch\":\(offset.leaderEpoch),"
                let metadata = offset.metadata.isEmpty ? "" : "\"metadata\":\(Self.quoted(offset.metadata)),"
                content.writeString(
                    "{\"group\":\(group),\(epoch)\(metadata)\"offset\":\(offset.offset),\"partition\":\(entry.partition),\"topic\":\(name)}\n"
                )
            }
        }
        return content
    }

    /// Quotes a JSON string (RFC 8259, section 7).
    private static func quoted(_ text: String) -> String {
        var quoted = "\""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"", "\\": quoted += "\\\(scalar)"
            case "\u{0}"..<" ", "\u{7F}"..."\u{9F}", "\u{2028}", "\u{2029}":
                let digits = String(scalar.value, radix: 16)
                quoted += "\\u" + String(repeating: "0", count: 4 - digits.utf8.count) + digits
            default: quoted.unicodeScalars.append(scalar)
            }
        }
        return quoted + "\""
    }
}

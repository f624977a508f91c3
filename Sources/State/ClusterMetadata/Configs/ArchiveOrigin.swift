/// The value of `archive.origin`: the topic of an earlier cluster from whose archived records a new topic is restored.
///
/// The text is `TOPIC-ID:EPOCH`. From `FeatureLevel.archiveManifest` on, `:name=NAME`, `:read-only`, `:skip-gaps`, `:whole`,
/// `:owner=EPOCH` and `:ends=LIST` may follow, and from `FeatureLevel.restoreInProgress` on a final `:restore=ID`.
package struct ArchiveOrigin: Hashable, Sendable, CustomStringConvertible {
    /// The earlier topic's id, in Kafka's base64 form.
    package var topicID: String
    /// The highest leader epoch of the earlier topic's partitions. The new topic's epochs are higher, so the epochs that consumers remember
    /// stay valid.
    package var epoch: Int32
    /// The topic name in the names of the objects; nil if it is the new topic's name.
    package var topicName: String?
    /// The topic only reads the objects, which still belong to the earlier topic.
    package var isReadOnly = false
    /// A partition begins after its last missing object.
    package var skipsGaps = false
    /// Each partition's end offset at the recovery point. The partition is restored up to its first commit marker from there on. A
    /// partition without an offset is restored whole.
    /// A partition whose archive does not reach its offset is not restored.
    package var ends: [Int64?] = []
    /// The topic is restored without a recovery point, and ``ends`` are the ends of its archive.
    package var isWhole = false
    /// The owner epoch whose manifests are restored; nil for the latest.
    package var ownerEpoch: UInt32?
    /// The ``PendingRestore`` that created the topic.
    package var restoreID: UInt32?

    /// The offsets are written in base 36, so that thousands fit into a setting.
    private static let radix = 36

    package init(topicID: String, epoch: Int32) {
        self.topicID = topicID
        self.epoch = epoch
    }

    /// - Returns: nil if the text is malformed.
    package init?(_ text: String) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count >= 2, parts[0].utf8.count == 22, Self.isPlain(parts[0], besides: "-_"), let epoch = Int32(parts[1]), epoch >= 0,
            epoch < .max / 2
        else { return nil }
        self.init(topicID: String(parts[0]), epoch: epoch)
        for option in parts.dropFirst(2) {
            let value = option.drop { $0 != "=" }.dropFirst()
            switch option.prefix(while: { $0 != "=" }) {
            case "read-only" where value.isEmpty: isReadOnly = true
            case "skip-gaps" where value.isEmpty: skipsGaps = true
            case "whole" where value.isEmpty: isWhole = true
            case "name" where !value.isEmpty && value != "." && value != ".." && Self.isPlain(value, besides: "-_."):
                topicName = String(value)
            case "owner" where UInt32(value) != nil: ownerEpoch = UInt32(value)
            case "restore" where UInt32(value) != nil: restoreID = UInt32(value)
            case "ends":
                for number in value.split(separator: ",", omittingEmptySubsequences: false) {
                    let end = Int64(number, radix: Self.radix)
                    guard number.isEmpty || end ?? -1 >= 0 else { return nil }
                    ends.append(end)
                }
            default: return nil
            }
        }
    }

    /// Whether the text has only ASCII letters, digits and the given characters.
    private static func isPlain(_ text: Substring, besides others: String) -> Bool {
        text.utf8.allSatisfy { ($0 | 0x20 >= 0x61 && $0 | 0x20 <= 0x7A) || ($0 >= 0x30 && $0 <= 0x39) || others.utf8.contains($0) }
    }

    package func end(ofPartition index: Int32) -> Int64? { ends.indices.contains(Int(index)) ? ends[Int(index)] : nil }

    package var description: String {
        var parts = [topicID, "\(epoch)"]
        if let topicName { parts.append("name=\(topicName)") }
        if isReadOnly { parts.append("read-only") }
        if skipsGaps { parts.append("skip-gaps") }
        if isWhole { parts.append("whole") }
        if let ownerEpoch { parts.append("owner=\(ownerEpoch)") }
        if !ends.isEmpty { parts.append("ends=" + ends.map { $0.map { String($0, radix: Self.radix) } ?? "" }.joined(separator: ",")) }
        if let restoreID { parts.append("restore=\(restoreID)") }
        return parts.joined(separator: ":")
    }
}

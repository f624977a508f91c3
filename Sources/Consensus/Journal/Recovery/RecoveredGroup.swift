public import Environment
import NIOCore
public import Raft

/// One group's state, as recovered from the journal.
public struct RecoveredGroup: Sendable {
    /// Nil if the group never voted or saw a term here.
    public var hardState: HardState?
    /// The entries through this position are checkpointed outside the journal.
    public var released: LogPosition = .zero
    /// Consecutive from `released.index + 1`.
    public var entries: [LogEntry] = []
    /// Where the entries that bypassed the journal are stored, in order.
    public var referenced: [ReferencedRange] = []
    /// Those of them whose bytes are damaged or gone, in order. Their payloads are empty. That is a loss unless a checkpoint covers them.
    public var unreadable: [(index: LogIndex, reason: String)] = []

    public init() {}

    /// Replaces the references among the entries with their payloads.
    mutating func resolve(_ places: GroupPlaces, with reader: inout ReferenceReader) throws(DiskError) {
        for place in places.entries {
            guard let linked = place.linked else { continue }
            let file = linked.path.lastPathPart
            for index in place.first.rawValue...place.last.rawValue {
                let number = Int(index - released.index.next.rawValue)
                let encoded = entries[number].payload
                if let range = EntryReference(decoding: encoded)?.range, !range.isEmpty {
                    referenced.append(ReferencedRange(index: index, file: file, range: range))
                }
                switch try reader.payload(of: encoded) {
                case .success(let payload): entries[number].payload = payload
                case .failure(let failure):
                    entries[number].payload = ByteBuffer()
                    unreadable.append((LogIndex(index), failure.reason))
                }
            }
        }
    }
}

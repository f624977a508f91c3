import Synchronization

/// Something that is wrong on one node, which only that node can know. The health verdict shows it.
public struct NodeProblem: Sendable, Equatable {
    /// The raw values appear in metrics and JSON.
    public enum Kind: String, Sendable, CaseIterable {
        case slowDisk = "slow_disk"
        case damagedData = "damaged_data"
        case archiveIncomplete = "archive_incomplete"
        case recoveryPointStalled = "recovery_point_stalled"
        case erasureOverdue = "erasure_overdue"
        case archiveNotOwned = "archive_not_owned"
        case archiveMisplaced = "archive_misplaced"
        case archiveAhead = "archive_ahead"
        case publishingStalled = "publishing_stalled"
    }

    public var kind: Kind
    /// What is wrong, in one sentence without a full stop. It does not name the node.
    public var text: String
    /// What an operator should do, in one sentence without a full stop.
    public var remedy: String

    public init(_ kind: Kind, _ text: String, remedy: String) {
        self.kind = kind
        self.text = text
        self.remedy = remedy
    }
}

/// The current problems of a node. Any thread may set, clear and read them.
public final class NodeProblems: Sendable {
    private let byKey = Mutex<[String: NodeProblem]>([:])

    public init() {}

    /// Replaces the problem that has this key. `nil` clears it.
    public func set(_ key: String, _ problem: NodeProblem?) { byKey.withLock { $0[key] = problem } }

    /// All problems, ordered by key.
    public var all: [NodeProblem] { byKey.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value) }
}

import Environment

/// The partitions of a share session that its fetches need not ask, because the group has finished all their records. Their
/// ``IdleSessions`` report when that ends. Confined to the connection's core.
final class IdleSharePartitions {
    /// Where partitions send their reports.
    struct Address: Equatable, Sendable {
        var core: Int
        var connection: ConnectionID
        /// Tells it from earlier instances of the same connection.
        var number: UInt64
    }

    /// A smaller session asks all its partitions. A new record then wakes only one of their many workers.
    static let partitionsMin = 16

    let address: Address
    /// The number of the last fetch that has relied on it.
    var fetch: UInt64
    private let layout: UInt64
    /// A partition's errors, such as those of ACLs, change only with the metadata or with its leader.
    private let metadataVersion: UInt64
    private let count: Int
    /// One bit for each position in the session.
    private var idle: [UInt64]

    init(of session: ShareSessions.Session, metadataVersion: UInt64, core: Int, fetch: UInt64) {
        address = Address(core: core, connection: session.connection, number: fetch)
        self.fetch = fetch
        self.metadataVersion = metadataVersion
        layout = session.layout
        count = session.partitions.count
        idle = Array(repeating: 0, count: (count + 63) / 64)
    }

    func applies(to session: ShareSessions.Session, metadataVersion: UInt64) -> Bool {
        layout == session.layout && metadataVersion == self.metadataVersion
    }

    func set(_ position: Int, isIdle: Bool) {
        let bit = UInt64(1) << UInt64(position % 64)
        if isIdle { idle[position / 64] |= bit } else { idle[position / 64] &= ~bit }
    }

    /// The positions that are not idle, in ascending order.
    var active: [Int] {
        var positions: [Int] = []
        for (index, word) in idle.enumerated() where word != .max {
            for bit in 0..<min(64, count - 64 * index) where (word >> UInt64(bit)) & 1 == 0 { positions.append(64 * index + bit) }
        }
        return positions
    }
}

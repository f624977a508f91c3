import KafkaRecords

/// Limits the batch validation that a core does for each client in one turn. Confined to its core.
final class TurnAllowances {
    /// About a millisecond of decompression.
    static let workPerTurn = 1 << 20
    /// What every request gets: enough for 64 KiB without compression, and too little to start a decoder.
    private static let workPerRequest = 4096

    private var turn: UInt64 = 0
    /// Indexed by the share's number, to keep hashing out of the produce path. Clients whose indexes collide share an allowance.
    private var used = [(turn: UInt64, work: Int)](repeating: (0, 0), count: 256)

    func beginTurn() { turn &+= 1 }

    /// - Parameter expectsLarge: whether the batches will probably exceed a turn. Decompressing a part of them here would be wasted.
    func allowance(for share: ClientShare, expectsLarge: Bool) -> ValidationAllowance {
        ValidationAllowance(max(Self.workPerRequest, expectsLarge ? 0 : Self.workPerTurn - work(of: share)))
    }

    func charge(_ work: Int, to share: ClientShare) {
        let total = self.work(of: share) + work
        used[share.number % used.count] = (turn, total)
    }

    private func work(of share: ClientShare) -> Int {
        let entry = used[share.number % used.count]
        return entry.turn == turn ? entry.work : 0
    }
}

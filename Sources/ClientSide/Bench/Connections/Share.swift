/// How work is divided among workers.
enum Share {
    /// Splits `total` into `count` parts that differ by at most one.
    static func of(_ total: Int, among count: Int) -> [Int] {
        (0..<count).map { total / count + ($0 < total % count ? 1 : 0) }
    }

    /// Assigns each partition to one worker. If there are more workers than partitions, each worker gets one, and workers share them.
    static func partitions(_ partitions: [Int32], among count: Int) -> [[Int32]] {
        guard !partitions.isEmpty else { return (0..<count).map { _ in [] } }
        return (0..<count).map { worker in
            if count >= partitions.count { return [partitions[worker % partitions.count]] }
            return partitions.enumerated().filter { $0.offset % count == worker }.map(\.element)
        }
    }
}

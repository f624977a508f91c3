import Environment

// Phrases that several problems share.

/// A number of bytes for people: `900 B`, `1.2 MiB`.
package func roundedSize(_ bytes: Int64) -> String {
    let units: [(name: String, bytes: Int64)] = [("TiB", 1 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)]
    guard let unit = units.first(where: { bytes >= $0.bytes }) else { return "\(bytes) B" }
    return "\((Double(bytes) / Double(unit.bytes) * 10).rounded() / 10) \(unit.name)"
}

/// `1 partition`, `2 partitions`.
func counted(_ count: Int, _ noun: String) -> String { "\(count) \(noun)\(count == 1 ? "" : "s")" }

/// `node 1`, `nodes 1, 2`.
func named(_ nodes: [NodeID]) -> String { "node\(nodes.count == 1 ? "" : "s") \(nodes.map { "\($0)" }.joined(separator: ", "))" }

/// Counts partitions and keeps the first few names, so that a problem stays one sentence however many partitions have it.
package struct PartitionList: Sendable, CustomStringConvertible {
    private static let namedMax = 3

    private let noun: String
    private var names: [String] = []
    private var count = 0

    package init(noun: String = "partition") { self.noun = noun }

    package var isEmpty: Bool { count == 0 }

    package mutating func add(_ name: @autoclosure () -> String) {
        count += 1
        if names.count < Self.namedMax { names.append(name()) }
    }

    /// `4 partitions (t-0, t-1, t-2 and others)`.
    package var description: String {
        "\(counted(count, noun)) (\(names.joined(separator: ", "))\(count > names.count ? " and others" : ""))"
    }
}

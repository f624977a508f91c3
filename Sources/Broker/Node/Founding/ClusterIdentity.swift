package import Environment

/// The cluster that a data directory belongs to. It is written once, before the node joins any Raft group.
///
/// It includes the initial voters of the metadata group, because every member must start from the same configuration.
package struct ClusterIdentity: Hashable, Sendable {
    /// Random; never 0.
    package var number: UInt64
    /// The initial voters, sorted.
    package var founders: [VoterID]

    package init(number: UInt64, founders: [VoterID]) {
        self.number = number
        self.founders = founders.sorted()
    }

    /// A new cluster. Its number derives from the founders' random directory ids, so founders that bootstrap at the same time agree.
    package init(bootstrappedBy founders: [VoterID]) {
        let number = founders.sorted().reduce(UInt64(0)) { number, founder in
            var random = SeededRandom(seed: number ^ founder.directory)
            return random.next()
        }
        self.init(number: max(1, number), founders: founders)
    }

    /// For messages: `nodes 1, 2, 3`.
    package var founderNames: String { (founders.count == 1 ? "node " : "nodes ") + founders.map { "\($0.node)" }.joined(separator: ", ") }

    package static let path = "cluster"
    private static let formatVersion = "martlet-cluster 1"

    /// - Returns: nil if the directory does not belong to a cluster yet.
    package static func read(_ disk: any Disk) throws(StartError) -> ClusterIdentity? {
        let bytes: [UInt8]?
        do throws(DiskError) {
            guard try disk.exists(path) else { return nil }
            bytes = try disk.contents(path, max: 1 << 16)
        } catch {
            throw error.isReadFailure ? .unreadableIdentity(path) : .disk(error)
        }
        guard let bytes, let identity = ClusterIdentity(text: String(decoding: bytes, as: UTF8.self)) else {
            throw .unreadableIdentity(path)
        }
        return identity
    }

    /// Durable when it returns.
    package func write(to disk: any Disk) throws(StartError) {
        do throws(DiskError) { try disk.replace(Self.path, with: Array(text.utf8)) } catch { throw .disk(error) }
    }

    private var text: String {
        let voters = founders.map { "founder \($0.node) \(String($0.directory, radix: 16))\n" }
        return "\(Self.formatVersion)\nnumber \(String(number, radix: 16))\n" + voters.joined()
    }

    package init?(text: String) {
        let lines = text.split(separator: "\n").map { $0.split(separator: " ") }
        guard lines.count >= 3, text.hasPrefix(Self.formatVersion + "\n"), lines[1].count == 2, lines[1][0] == "number",
            let number = UInt64(lines[1][1], radix: 16), number != 0
        else { return nil }
        var founders: [VoterID] = []
        for line in lines[2...] {
            guard line.count == 3, line[0] == "founder", let node = Int32(line[1]), let directory = UInt64(line[2], radix: 16) else {
                return nil
            }
            founders.append(VoterID(node: NodeID(node), directory: directory))
        }
        self.init(number: number, founders: founders)
    }
}

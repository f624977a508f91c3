import Environment
import Node
import Replication
import Storage
import TieredStorage

/// Gives the disk of ``BitRot``'s node bad and flaky sectors: in segments, indexes, manifests and downloaded objects.
struct ReadErrors {
    private var random: SeededRandom

    private static let sectorBytes: Int64 = 512

    /// Uses a separate random stream.
    init(seed: UInt64) { random = SeededRandom(seed: seed ^ 0x4241_4453_4543_54) }

    /// Called at each audit.
    mutating func strike(_ victim: SimulatedNode, in world: SimulatedWorld) {
        let disk = victim.disk
        guard !world.isCalm, world.mutant == nil, random.chance(0.15), let alive = victim.alive, !disk.isDead,
            let partition = alive.cores.flatMap(\.engine.all).randomElement(using: &random),
            partition.replica.configuration.voters.count > 2
        else { return }
        let directory = partition.usesArchive && random.chance(0.3) ? ColdSegments.directory : "partitions/\(partition.group)"
        do throws(DiskError) {
            guard try disk.exists(directory), let name = try disk.list(directory).randomElement(using: &random) else { return }
            // Losing both files of a page takes a restart to repair.
            guard !name.contains(".page.copy") else { return }
            let path = "\(directory)/\(name)"
            let size = try disk.open(path, .read).size()
            guard size > 0 else { return }
            let start = Int64.random(in: 0..<size, using: &random) / Self.sectorBytes * Self.sectorBytes
            let failures = random.chance(0.5) ? UInt8.random(in: 1...UInt8.max, using: &random) : nil
            disk.failReads(of: start..<min(size, start + Self.sectorBytes), in: path, failures: failures)
            world.trace.note(
                "\(world.queue.now) node \(victim.index): \(path) has a \(failures == nil ? "bad" : "flaky") sector at \(start)")
        } catch {
            world.trace.note("\(world.queue.now) a bad sector on node \(victim.index) has no effect: \(error)")
        }
    }

    /// Ends the flaky sectors, which a scrub may miss. The bad ones stay until the node has replaced their files.
    static func calm(_ victim: SimulatedNode, in world: SimulatedWorld) {
        victim.disk.recoverFlakySectors()
        if victim.disk.failedReads > 0 { world.saw(.readFailed) }
    }
}

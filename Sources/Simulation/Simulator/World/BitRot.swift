import Environment
import KafkaRecords
import Node
import RecordLog
import Replication
import SimulatedDisk
import Storage

/// Damages the partition files of one node: flipped bits, and truncated or missing files. The other nodes' disks stay healthy, so no client
/// may ever get a wrong byte, and the node must repair everything.
struct BitRot {
    private var random: SeededRandom
    let victim: Int
    private var readErrors: ReadErrors

    /// Uses a separate random stream.
    init(seed: UInt64, nodes: Int) {
        random = SeededRandom(seed: seed ^ 0x42_4954_524F_54)
        victim = Int.random(in: 0..<nodes, using: &random)
        readErrors = ReadErrors(seed: seed)
    }

    static func adjust(_ profile: inout Profile) {
        // With a second bad disk, the last healthy copy of a record could be lost.
        profile.misfortunes.removeAll { $0 == .lostDisk }
        profile.limits.scrub.interval = .seconds(2)
        profile.limits.scrub.bytesPerSecond = 100 << 20
    }

    /// Called at each audit.
    mutating func strike(in world: SimulatedWorld) {
        readErrors.strike(world.nodes[victim], in: world)
        guard !world.isCalm, random.chance(0.15), let alive = world.nodes[victim].alive, !world.nodes[victim].disk.isDead,
            let partition = alive.cores.flatMap(\.engine.all).randomElement(using: &random),
            partition.replica.configuration.voters.count > 2
        else { return }
        let disk = world.nodes[victim].disk
        let directory = "partitions/\(partition.group)"
        do {
            guard try disk.exists(directory), let name = try disk.list(directory).randomElement(using: &random) else { return }
            // Losing both files of a page takes a restart to repair.
            guard !name.contains(".page.copy") else { return }
            // Base offsets are outside the checksum. Next to a gap, a small change to one cannot be detected.
            let hasGaps = partition.settings.compaction != nil || name.count { $0 == "." } > 1
            let what = try damage("\(directory)/\(name)", on: disk, sparesBaseOffsets: hasGaps)
            world.trace.note("\(world.queue.now) bit rot on node \(victim): \(directory)/\(name) \(what)")
            world.saw(.fileDamaged)
        } catch {
            world.trace.note("\(world.queue.now) bit rot on node \(victim) has no effect: \(error)")
        }
    }

    private mutating func damage(_ path: String, on disk: SimulatedDisk, sparesBaseOffsets: Bool) throws -> String {
        let file = try disk.open(path, .readWrite)
        var bytes = 0..<max(1, try file.size())
        // Do not remove or truncate a temporary file that is about to become the manifest. A real fault would not pick that moment.
        if !path.hasSuffix(".tmp"), random.chance(0.2) {
            guard random.chance(0.5) else {
                try disk.remove(path)
                return "is removed"
            }
            try file.truncate(to: Int64.random(in: bytes, using: &random))
            return "is truncated"
        }
        if path.hasSuffix(".log") {
            var dump = try SegmentDump(file)
            var batches: [SegmentDump.Batch] = []
            while let batch = try dump.next() { batches.append(batch) }
            if let batch = batches.randomElement(using: &random) {
                // Half of the flips hit a header.
                let size = random.chance(0.5) ? RecordBatchHeader.byteCount : batch.header.sizeInBytes
                bytes = batch.position + (sparesBaseOffsets ? 8 : 0)..<batch.position + Int64(size)
            }
        }
        let position = Int64.random(in: bytes, using: &random)
        disk.damage(path, at: position, xor: 1 << UInt8.random(in: 0...7, using: &random))
        return "has a flipped bit at byte \(position)"
    }

    /// Checks that no healthy disk is reported as damaged.
    static func checkHealthyDisks(in world: SimulatedWorld) throws(SimulationFailure) {
        for node in world.nodes where node.index != world.bitRot?.victim && !node.disk.isDead {
            guard let problem = node.alive?.node.problems.all.first(where: { $0.kind == .damagedData }) else { continue }
            // A damaged journal can lose a deletion whose files are gone. The node misses them until its metadata has caught up.
            let offline: [RaftGroupID] = node.alive?.cores.flatMap(\.replication.closedReplicas.keys) ?? []
            if node.hasLostHistory, !offline.isEmpty, offline.allSatisfy(world.isDeleted) { continue }
            throw SimulationFailure(.safety, "node \(node.index) has a healthy disk, but reports that \(problem.text)")
        }
    }

    /// Runs until the scrubber has found all damage, and all of it is repaired.
    func awaitRepairs(in world: SimulatedWorld) throws(SimulationFailure) {
        ReadErrors.calm(world.nodes[victim], in: world)
        let end = world.queue.now + 120_000_000_000
        // The current pass may have checked a file before it was damaged.
        let passes = scrubPasses(in: world) + 2
        while true {
            let problem = world.nodes[victim].alive?.node.problems.all.first { $0.kind == .damagedData }?.text
            if problem == nil, scrubPasses(in: world) >= passes { break }
            guard world.queue.now < end else {
                throw SimulationFailure(.liveness, "node \(victim) does not repair its files: \(problem ?? "the scrubber does not finish")")
            }
            try world.run(until: world.queue.now + 200_000_000)
        }
        for core in world.nodes[victim].alive?.cores ?? [] {
            if core.selfRepairCounts.repairedSegments > 0 { world.saw(.segmentRepaired) }
            for partition in core.engine.all {
                do throws(RecordLogError) { try partition.inspector.verifySegments() } catch {
                    throw SimulationFailure(.safety, "node \(victim) reports no damage, but \(error)")
                }
            }
        }
    }

    private func scrubPasses(in world: SimulatedWorld) -> UInt64 {
        world.nodes[victim].alive?.cores.map(\.selfRepairCounts.scrubPasses).min() ?? 0
    }
}

import ArchiveFormat
import ArchiveRestore
import ArgumentParser
import ClusterMetadata
import DisplayText
import Environment
import NodeConfig
import ObjectStorage

struct VerifyArchive: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "verify",
        abstract: "Read every object that the archive's manifest names, and verify the checksum of every record batch.",
        discussion: """
            Exits with status 1 if an object with records, a manifest, a recovery point or an offset file is missing or damaged. \
            An archive of Martlet 0.2.0 has no manifest, so the command cannot tell whether offset files, or the first or the \
            last objects of a partition, are missing.

            EXAMPLES
              martlet archive verify
              martlet archive verify orders payments --archive s3://records/production
            """)

    @OptionGroup var place: ArchivePlaceOptions
    @Argument(help: "Topic names or ids. Default: all.") var topics: [String] = []

    private enum Finding: Sendable {
        case intact(bytes: Int64)
        case missing
        case damaged(String)
    }

    /// Bytes of objects that are downloaded at a time.
    private static let bytesMax: Int64 = 128 << 20

    func run() async throws {
        try await place.withStore { store in
            let inventory = try ArchiveInventory.existing(in: store, at: "\(store.address)")
            if inventory.manifest == nil { Console.line("the archive has no manifest, so only the objects that the store lists are read") }
            let entries = topics.isEmpty ? inventory.entries.filter { $0.standing == .current } : try inventory.select(topics)
            let losses = try Self.lossesBesidesRecords(of: entries.filter(\.topic.isArchived), inventory, store)
            for loss in losses { Console.line(loss) }
            if losses.isEmpty, inventory.manifest != nil, inventory.points.isEmpty { Console.line("the archive has no recovery point yet") }
            var problems = losses.count
            for entry in entries {
                guard entry.topic.isArchived else {
                    if !topics.isEmpty { throw ArchiveProblem("\(entry.topic.name) does not use tiered storage") }
                    continue
                }
                let epoch = inventory.owner?.epoch ?? 0
                let ends = inventory.point(for: entry.topic).ends ?? []
                var bytes: Int64 = 0
                for history in try entry.histories(ownerEpoch: epoch, in: store) {
                    let index = Int(history.place.partition)
                    let lines = try Self.verify(
                        history, of: entry, recoveryEnd: index < ends.count ? ends[index] : nil, epoch, store, &bytes)
                    for line in lines { Console.line(line) }
                    problems += lines.count
                }
                Console.line(
                    "\(entry.topic.name.plain()): \(ByteSize.rounded(bytes)) in \(entry.topic.partitions.counting("partition")) read")
            }
            if problems > 0 { throw ArchiveProblem("objects are damaged or missing") }
        }
    }

    private static func lossesBesidesRecords(
        of entries: [ArchiveInventory.Entry], _ inventory: ArchiveInventory, _ store: S3Store
    ) throws -> [String] {
        let archived = try ArchivedOffsets(inventory, readsFiles: !entries.isEmpty, in: store)
        var losses = [inventory.manifestLoss, inventory.handover?.loss].compactMap { $0 }
        losses += try inventory.waitingManifests(for: "", in: store).losses
        losses += entries.compactMap { inventory.point(for: $0.topic).loss }
        losses += entries.flatMap { archived.offsets(of: $0).losses }
        var seen: Set<String> = []
        return losses.filter { seen.insert($0).inserted }
    }

    /// - Returns: the problems.
    private static func verify(
        _ history: ArchivedPartition, of entry: ArchiveInventory.Entry, recoveryEnd: Int64?, _ ownerEpoch: UInt32, _ store: S3Store,
        _ bytes: inout Int64
    ) throws -> [String] {
        let place = history.place
        var problems: [String] = []
        var lost = Set<ArchivedName>()
        var rest = history.objects[...]
        while !rest.isEmpty {
            var room = bytesMax
            let next = rest.prefix { object in
                defer { room -= object.size ?? Int64(ArchiveLimits().objectBytesMax) }
                return room > 0
            }
            rest = rest[next.endIndex...]
            for (object, finding) in zip(next, try store.mapConcurrently(Array(next)) { try read($0, of: place, in: store) }) {
                switch finding {
                case .intact(let size): bytes += size
                case .missing: lost.insert(object.name)
                case .damaged(let why): problems.append("\(place.name(of: object.name)) is damaged: \(why)")
                }
            }
        }
        if !lost.isEmpty {
            let named = Set(try ArchivedPartition(place, ownerEpoch: ownerEpoch, in: store).objects.map(\.name))
            let deleted = lost.subtracting(named).count
            if deleted > 0 {
                Console.line("\(place.prefix): \(deleted) objects were not checked, because the cluster has deleted them since")
            }
            lost.formIntersection(named)
        }
        problems += history.missingOffsets(of: lost, recoveryEnd: recoveryEnd).map { history.describe(missing: $0, of: entry) }
        // A recovery point is published only when its partitions have manifests. An empty partition has one too.
        if !history.hasManifest, recoveryEnd != nil || history.objects.isEmpty && !entry.isUndescribed {
            problems.append("\(entry.topic.name.plain())-\(place.partition): its manifest is missing from the archive")
        }
        return problems
    }

    private static func read(_ expected: ArchivedPartition.Object, of place: ArchivePlace, in store: S3Store) throws -> Finding {
        guard let content = try store.readIfPresent(place.name(of: expected.name)) else { return .missing }
        do throws(ArchiveObjectError) {
            let label = try ArchiveObject(content).label
            let isSame =
                label.place == place && label.segment.name == expected.name && expected.size ?? label.segment.size == label.segment.size
            return isSame ? .intact(bytes: label.segment.size) : .damaged("it holds other records than were archived under its name")
        } catch {
            return .damaged("\(error)")
        }
    }
}

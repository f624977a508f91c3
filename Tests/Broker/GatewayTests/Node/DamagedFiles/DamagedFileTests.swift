import Environment
import Node
import SimulatedDisk
import TestTraits
import Testing

/// What the operator is told to do, by the words of the message. A problem that names none of these must end by itself.
private enum Remedy: String, CaseIterable {
    case removeCause = "remove the cause"
    case deleteNotice = "delete it if the node has served clients"
    case restoreFile = "restore the file from a backup"
    case acceptLoss = "once with --accept-data-loss"
    case recover = "run `martlet cluster recover --execute`"
    case restoreBackup = "restore a backup, or restore from the archive"
}

/// A kind of file or directory.
private struct Row {
    var name: String
    /// The first path with this prefix and suffix is damaged.
    var prefix: String
    var suffix: String?
    /// The damaged byte: the first of this text, the last of the file if it is empty, and otherwise the one in the middle.
    var text: String?
    /// What it takes if no node has an intact copy. One node of three repairs itself, unless `needsOperator`.
    var alone: [Remedy] = []
    var onAll: [Remedy] = []
    var needsOperator = false
    /// The records whose only durable bytes the fault destroys, or that the backup lacks. All others must stay.
    var loses: [String] = []
    var losesCommittedOffset = false
    var faults = Set(FileFault.allCases)
    /// A bad block may become readable again, so even a node with peers waits for the operator.
    var readErrorNeedsConsent = false
    /// Only a cluster with much state has this file.
    var isAged = false

    func matches(_ path: String) -> Bool { suffix.map { path.hasPrefix(prefix) && path.hasSuffix($0) } ?? (path == prefix) }
}

enum FileFault: CaseIterable {
    case missing, badBlock, flippedBit
    /// For lack of permission.
    case unreadable, unwritable

    var isPermission: Bool { self == .unreadable || self == .unwritable }
}

enum DamageScope: CaseIterable { case singleNode, oneOfThree, allThree }

private let ofBytes: Set<FileFault> = [.badBlock, .flippedBit]
private let ofNames: Set<FileFault> = [.missing, .unreadable, .unwritable]
private let partition = SmallCluster.directory
private let early = SmallCluster.early
private let late = SmallCluster.late

/// The host's `lock` and `replay.crashes` are not on a simulated disk, so `test_damaged_files.py` has their rows.
private let table: [Row] = [
    Row(name: "the data directory", prefix: "", faults: [.unwritable]),
    Row(name: "the node's identity", prefix: "identity", text: "\ndirectory"),
    Row(name: "the directory id", prefix: "identity", text: "", faults: [.flippedBit]),
    Row(name: "the copy of the identity", prefix: "identity.copy"),
    Row(name: "the cluster's number", prefix: "cluster", text: "1\nfounder"),
    Row(name: "a founder", prefix: "cluster", text: "1 1\n", faults: [.flippedBit]),
    Row(name: "the copy of the cluster file", prefix: "cluster.copy"),
    Row(name: "the fingerprint", prefix: "fingerprint"),
    Row(name: "the deleted topics", prefix: "deleted-topics"),
    Row(name: "the restore notice", prefix: "restored", faults: ofNames),
    Row(
        name: "the restore notice", prefix: "restored", alone: [.deleteNotice], onAll: [.deleteNotice], needsOperator: true, faults: ofBytes
    ),
    Row(name: "a reserve file", prefix: "reserve/", suffix: ""),
    Row(name: "the reserve", prefix: "reserve", faults: ofNames),
    Row(name: "a note of damage", prefix: "damaged/", suffix: "", faults: ofNames),
    Row(name: "the notes of damage", prefix: "damaged", faults: ofNames),
    Row(name: "a cached object of the archive", prefix: "cold/", suffix: ""),
    Row(name: "the archive's cache", prefix: "cold", faults: ofNames),
    Row(name: "a mirror's diverged records", prefix: "diverged/", suffix: ".log"),
    Row(name: "all diverged records", prefix: "diverged", faults: ofNames),
    Row(name: "the history", prefix: "history/checkpoint"),
    Row(name: "the history's directory", prefix: "history", faults: ofNames),

    Row(name: "the journal's directory", prefix: "journal", alone: [.acceptLoss], onAll: [.recover], loses: late, faults: ofNames),
    Row(
        name: "a journal file", prefix: "journal/", suffix: ".journal", alone: [.acceptLoss], onAll: [.recover], loses: late,
        faults: ofNames),
    Row(
        name: "a journal write that a checkpoint covers", prefix: "journal/", suffix: ".journal", text: "second", alone: [.acceptLoss],
        onAll: [.recover], faults: ofBytes, readErrorNeedsConsent: true),
    Row(
        name: "a journal write with the only copy", prefix: "journal/", suffix: ".journal", text: "in the journal", alone: [.acceptLoss],
        onAll: [.recover], loses: [late[0]], faults: ofBytes, readErrorNeedsConsent: true),
    Row(name: "the journal's preallocated zeros", prefix: "journal/", suffix: ".journal", text: "", faults: ofBytes),
    Row(name: "the journal's durable mark", prefix: "journal.durable"),
    Row(name: "a link of the journal", prefix: "journal.links/", suffix: ".log", faults: ofNames),
    Row(name: "the journal's links", prefix: "journal.links", faults: ofNames),
    Row(
        name: "a batch that bypassed the journal", prefix: "journal.links/", suffix: ".log", text: "large", alone: [.acceptLoss],
        onAll: [.recover], loses: [late[2]], faults: ofBytes),

    Row(name: "the metadata", prefix: "metadata/checkpoint", alone: [.restoreBackup], onAll: [.restoreBackup], loses: late),
    Row(
        name: "the metadata's directory", prefix: "metadata", alone: [.restoreBackup], onAll: [.restoreBackup], loses: late,
        faults: ofNames),
    Row(name: "a group shard", prefix: "coordinators/1/checkpoint", alone: [.acceptLoss], onAll: [.recover], losesCommittedOffset: true),
    Row(
        name: "the changes of a shard", prefix: "coordinators/1/changes", alone: [.acceptLoss], onAll: [.recover],
        losesCommittedOffset: true, isAged: true),
    Row(name: "a transaction shard", prefix: "coordinators/2814", suffix: "/checkpoint", alone: [.acceptLoss], onAll: [.recover]),
    Row(name: "all shards", prefix: "coordinators", alone: [.acceptLoss], onAll: [.recover], losesCommittedOffset: true, faults: ofNames),
    Row(name: "a shard's directory", prefix: "coordinators/1", faults: [.unreadable, .unwritable]),

    Row(name: "a manifest", prefix: partition + "/manifest", alone: [.acceptLoss], onAll: [.acceptLoss]),
    Row(name: "a table file", prefix: partition + "/tables-", suffix: "", alone: [.acceptLoss], onAll: [.acceptLoss], isAged: true),
    Row(name: "a page of a manifest", prefix: partition, suffix: ".page"),
    Row(name: "the copy of a page", prefix: partition, suffix: ".page.copy"),
    Row(name: "a segment", prefix: partition, suffix: ".log", text: "first", alone: [.restoreFile], onAll: [.restoreFile]),
    Row(name: "an index", prefix: partition, suffix: ".index"),
    Row(name: "an index of aborted transactions", prefix: partition, suffix: ".txnindex"),
    Row(name: "a partition", prefix: partition, alone: [.acceptLoss], onAll: [.acceptLoss], loses: early, faults: ofNames),
    Row(name: "all partitions", prefix: "partitions", alone: [.acceptLoss], onAll: [.acceptLoss], loses: early, faults: ofNames),
]

extension SimulatedDisk {
    /// The files and directories below a directory, the deepest first.
    func paths(below directory: String = "") throws -> [(path: String, isFile: Bool)] {
        try list(directory).flatMap { name -> [(path: String, isFile: Bool)] in
            let path = directory.isEmpty ? name : "\(directory)/\(name)"
            return try isFile(path) ? [(path, true)] : paths(below: path) + [(path, false)]
        }
    }

    private func isFile(_ path: String) throws -> Bool {
        let notADirectory: Int32 = 20
        do throws(DiskError) { _ = try list(path) } catch {
            guard error.kind == .io(notADirectory) else { throw error }
            return true
        }
        return false
    }

    func removeTree(_ path: String) throws {
        if try !isFile(path) { for found in try paths(below: path) { try remove(found.path) } }
        if !path.isEmpty { try remove(path) }
    }

    /// See ``Row/text``.
    func position(of text: String?, in path: String) throws -> Int64 {
        let bytes = try #require(try contents(path, max: .max))
        guard let text else { return Int64(bytes.count / 2) }
        return Int64(text.isEmpty ? bytes.count - 2 : try #require(bytes.firstRange(of: Array(text.utf8))).lowerBound)
    }
}

/// One cell of the table: damages the files, starts the nodes, and does what their messages say.
private final class Trial {
    private struct Failure: Error, CustomStringConvertible { let description: String }

    private let disks: SmallCluster.Disks
    private let cluster: SmallCluster
    private var damagedPaths: [Int32: String] = [:]
    private(set) var remedies: [Remedy] = []
    /// Records that were written after the damage, and acknowledged.
    private var written: [String] = []
    /// The others may be in the log or not.
    private var unacknowledged: [String] = []

    init(_ disks: SmallCluster.Disks) {
        self.disks = disks
        cluster = SmallCluster(disks.latest, at: disks.now)
    }

    func damage(_ row: Row, with fault: FileFault, on id: Int32) throws {
        let disk = try cluster.disk(of: id)
        let path = try row.prefix.isEmpty ? "" : #require(try disk.paths().map(\.path).first(where: row.matches), "\(row.name)")
        damagedPaths[id] = path
        switch fault {
        case .missing: try disk.removeTree(path)
        case .unreadable: disk.faults.inaccessible = [path]
        case .unwritable: disk.faults.unwritable = [path]
        case .flippedBit: disk.damage(path, at: try disk.position(of: row.text, in: path), xor: 2)
        case .badBlock:
            let position = try disk.position(of: row.text, in: path)
            disk.failReads(of: position..<position + 1, in: path)
        }
    }

    func run() throws {
        try cluster.startAll()
        for _ in 0..<8 {
            guard let (id, remedy) = try awaitHealthOrRemedy() else {
                if try staysHealthyAtWork() { return }
                continue
            }
            if !remedies.contains(remedy) { remedies.append(remedy) }
            try execute(remedy, for: id)
        }
        throw Failure(description: "\(remedies) did not help: \(cluster.messages)")
    }

    /// - Returns: nil when the cluster is healthy.
    private func awaitHealthOrRemedy() throws -> (Int32, Remedy)? {
        var advisedFor = 0
        for _ in 0..<80 {
            if cluster.isHealthy { return nil }
            let advice = Remedy.allCases.flatMap { remedy in
                cluster.messages.filter { Self.advises(remedy, in: $0.text) }.map { ($0.node, remedy) }
            }
            advisedFor = advice.isEmpty ? 0 : advisedFor + 1
            if let first = advice.first, advisedFor > 4 || cluster.fixture.members[first.0] == nil { return first }
            try cluster.fixture.advance(by: .milliseconds(500))
        }
        let obstacles = cluster.fixture.members.values.compactMap { $0.node.obstacle() }
        throw Failure(description: "there is no way out after \(remedies): \(cluster.messages) \(obstacles)")
    }

    private static func advises(_ remedy: Remedy, in message: String) -> Bool {
        // The other nodes name the one that must rebuild a manifest, and that one says so too.
        if remedy == .acceptLoss, message.contains("restart that node") { return false }
        return message.contains(remedy.rawValue) || remedy == .removeCause && message.contains("permission denied")
    }

    private func execute(_ remedy: Remedy, for id: Int32) throws {
        let disk = try cluster.disk(of: id)
        switch remedy {
        case .removeCause:
            disk.faults = .none
            try cluster.restart(id)
        case .deleteNotice:
            try disk.remove(RestoreNotice.path)
            try cluster.startAll()
        case .restoreFile:
            let path = try #require(damagedPaths[id])
            try disk.replace(path, with: try #require(try disks.backup[id]?.contents(path, max: .max)))
        case .acceptLoss:
            cluster.fixture.acceptingLoss = [id]
            try cluster.restart(id)
            cluster.fixture.acceptingLoss = []
        case .recover: try cluster.electUncleanly()
        case .restoreBackup:
            for id in cluster.fixture.members.keys.sorted() { try cluster.fixture.stop(id) }
            cluster.fixture.disks = disks.backup.mapValues { $0.clone() }
            written = []
            try cluster.startAll()
        }
    }

    /// Writes, checkpoints, scrubs and restarts, so that every file is used.
    private func staysHealthyAtWork() throws -> Bool {
        let value = "\(written.count) \(unacknowledged.count) " + String(repeating: "new ", count: 600)
        guard try cluster.tryWrite(value) else {
            unacknowledged.append(value)
            return false
        }
        written.append(value)
        cluster.checkpoint()
        try cluster.fixture.advance(by: .seconds(4))
        guard cluster.isHealthy else { return false }
        for id in cluster.ids { try cluster.fixture.stop(id, checkpoints: false) }
        try cluster.startAll()
        guard try awaitHealthOrRemedy() == nil else { return false }
        try cluster.fixture.advance(by: .seconds(1))
        return cluster.isHealthy
    }

    /// - Parameter row: nil if nothing may be lost.
    func expectData(after row: Row?, _ cell: Comment) throws {
        let all = (disks.isAged ? SmallCluster.aged : []) + early + late + written
        let mayLack = row?.loses ?? []
        let logs = try cluster.ids.map { try cluster.consume(on: $0).filter { !unacknowledged.contains($0) } }
        let expected = all.filter { logs[0].contains($0) || !mayLack.contains($0) }
        for log in logs { #expect(log.map { $0.prefix(20) } == expected.map { $0.prefix(20) }, cell) }
        let offset = try cluster.fetchCommittedOffset()
        #expect(offset == SmallCluster.committedOffset || row?.losesCommittedOffset == true, cell)
    }
}

@Suite struct DamagedFileTests {
    @Test(.slow, arguments: [1, 3] as [Int32], [false, true]) func theTableHasEveryKindOfFile(nodes: Int32, isAged: Bool) throws {
        let disk = try #require(try SmallCluster.prepare(nodes: nodes, isAged: isAged).latest[1])
        let unlisted = try disk.paths().filter { found in found.isFile && !table.contains { $0.matches(found.path) } }
        #expect(unlisted.map(\.path) == [])
    }

    @Test(.slow, arguments: DamageScope.allCases, FileFault.allCases)
    func theClusterRepairsADamagedFileOrNamesARemedyThatWorks(scope: DamageScope, fault: FileFault) throws {
        let nodes: Int32 = scope == .singleNode ? 1 : 3
        let young = try SmallCluster.prepare(nodes: nodes)
        let aged = try SmallCluster.prepare(nodes: nodes, isAged: true)
        // A node without peers keeps no history.
        for row in table where row.faults.contains(fault) && !(scope == .singleNode && row.prefix.hasPrefix("history")) {
            let cell: Comment = "\(row.name), \(fault), \(scope)"
            let trial = Trial(row.isAged ? aged : young)
            #expect(throws: Never.self, cell) {
                for id in scope == .allThree ? [1, 2, 3] : [1] as [Int32] { try trial.damage(row, with: fault, on: id) }
                try trial.run()
                let hasCopy = scope == .oneOfThree && !row.needsOperator
                if fault.isPermission {
                    #expect(trial.remedies.allSatisfy { $0 == .removeCause }, cell)
                } else {
                    let consent: [Remedy] = fault == .badBlock && row.readErrorNeedsConsent && scope != .singleNode ? [.acceptLoss] : []
                    #expect(trial.remedies == consent + (hasCopy ? [] : scope == .allThree ? row.onAll : row.alone), cell)
                }
                try trial.expectData(after: hasCopy || fault.isPermission ? nil : row, cell)
            }
        }
    }
}

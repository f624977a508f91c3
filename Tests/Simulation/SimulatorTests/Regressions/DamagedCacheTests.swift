import Environment
import Node
import SimulatedDisk
import Storage
import TestTraits
import Testing

@testable import Simulator

/// The cached copy of an archived object fails while its node runs. `DamagedFileTests` has the same files at a start.
@Suite(.slow) struct DamagedCacheTests {
    enum Fault: CaseIterable { case missing, missingDirectory, badBlock, flippedBit, unreadable, unwritableDirectory }

    /// - Returns: nil after an error.
    private func read(_ offset: Int64, in cluster: ScriptedCluster) throws -> [UInt8]? {
        let result: Result<ReadOutcome, StorageError> = try cluster.perform(on: 1) {
            $0.engine.read(ReadRequest(offset: offset, bytesMax: 1, atLeastOneBatch: true), from: cluster.partition, done: $1)
        }
        guard case .success(let outcome) = result else { return nil }
        switch outcome.records {
        case .bytes(let bytes): return Array(bytes.readableBytesView)
        case .pieces(let pieces):
            return try pieces.flatMap { piece in
                switch piece {
                case .bytes(let bytes): Array(bytes.readableBytesView)
                case .file(let region): Array(try #require(region as? DiskRegion).read().readableBytesView)
                }
            }
        }
    }

    /// As a consumer does, it retries after an error or an empty response.
    private func consume(_ offset: Int64, in cluster: ScriptedCluster) throws -> [UInt8]? {
        for _ in 0..<10 {
            if let bytes = try read(offset, in: cluster), !bytes.isEmpty { return bytes }
            try cluster.run(for: .seconds(1))
        }
        return nil
    }

    @Test(arguments: Fault.allCases) func theObjectIsDownloadedAgain(fault: Fault) throws {
        let cluster = try ScriptedCluster.withArchivedRecords()
        try cluster.dropLocalCopies()
        let intact = try #require(try consume(0, in: cluster))
        let disk = cluster.world.nodes[0].disk
        let path = "cold/" + (try #require(try disk.list("cold").first { $0.hasPrefix("\(cluster.partition)-0-") }))
        switch fault {
        case .missing: try disk.remove(path)
        case .missingDirectory: for name in try disk.list("cold").map({ "cold/" + $0 }) + ["cold"] { try disk.remove(name) }
        case .badBlock: disk.failReads(of: 0..<1, in: path)
        case .flippedBit: disk.damage(path, at: Int64(intact.count - 3), xor: 1)
        case .unreadable: disk.faults.inaccessible = [path]
        case .unwritableDirectory:
            disk.faults.unwritable = ["cold"]
            #expect(try consume(4, in: cluster) == nil)
            disk.faults.unwritable = []
        }
        #expect(try consume(0, in: cluster) == intact && consume(4, in: cluster) != nil)
    }
}

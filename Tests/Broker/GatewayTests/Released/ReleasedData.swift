import Environment
import Foundation
import Journal
import Raft
import SimulatedDisk
import Testing

/// A node's data directory as a released version left it, written down by `Tests/Clients/keep_release.py`.
struct ReleasedData: Sendable, CustomTestStringConvertible {
    /// How the release's node ended.
    enum End: String, CaseIterable {
        /// By SIGKILL: its journal has an entry of every kind.
        case killed
        /// As told: all of that stands in checkpoints.
        case stopped
    }

    private struct File: Decodable, Sendable {
        struct Piece: Decodable, Sendable {
            var position: Int64
            var bytes: Data

            init(from decoder: any Decoder) throws {
                var container = try decoder.unkeyedContainer()
                position = try container.decode(Int64.self)
                bytes = try container.decode(Data.self)
            }
        }

        var size: Int64
        /// Between them, and behind the last, are zeros.
        var pieces: [Piece]
    }

    let format: Int
    let end: End
    private let files: [String: File]

    var testDescription: String { "format \(format), \(end)" }

    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()

    /// Of every format that a release has written.
    static func all() throws -> [ReleasedData] {
        try [1].flatMap { format in
            let bytes = try Data(contentsOf: folder.appendingPathComponent("format-\(format).json"))
            let directories = try JSONDecoder().decode([String: [String: File]].self, from: bytes)
            return End.allCases.map { ReleasedData(format: format, end: $0, files: directories[$0.rawValue] ?? [:]) }
        }
    }

    /// A disk that has all of it, durable.
    func disk() throws -> SimulatedDisk {
        let disk = SimulatedDisk(seed: 1)
        for (path, contents) in files.sorted(by: { $0.key < $1.key }) {
            var parents = path.split(separator: "/").dropLast()
            if !parents.isEmpty { try disk.createDirectory(parents.joined(separator: "/")) }
            let file = try disk.open(path, .create)
            try file.truncate(to: contents.size)
            for piece in contents.pieces { try piece.bytes.withUnsafeBytes { try file.write(at: piece.position, [$0]) } }
            try file.sync()
            while true {
                try disk.syncDirectory(parents.joined(separator: "/"))
                if parents.popLast() == nil { break }
            }
        }
        return disk
    }

    /// The entries of each group that the journal has.
    func journal() throws -> [(group: RaftGroupID, entries: [LogEntry])] {
        let opened = try Journal.open(
            disk: try disk(), lane: AtOnce(), limits: JournalLimits(), random: SeededRandom(seed: 1), client: NoClient())
        return opened.groups.sorted { $0.key < $1.key }.map { ($0.key, $0.value.entries) }
    }

    private struct AtOnce: Lane {
        func run(_ job: @escaping @Sendable () -> Void) { job() }
    }

    private struct NoClient: JournalClient {
        func journaled(core: Int, batches: [UInt64]) {}
        func checkpointWanted(_ groups: [RaftGroupID]) {}
        func journalFailed(_ reason: String) { Issue.record("\(reason)") }
    }
}

import ArgumentParser
import Journal
import Platform
import Raft

struct DumpJournal: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "journal", abstract: "Show a journal: the flushes, votes, entries and marks of all Raft groups.",
        discussion: """
            Exits with status 1 if the journal is damaged. Flushes are numbered consecutively, so a missing flush is detected. The \
            bytes after the last flush are unused space, or the remains of an unacknowledged write that a crash interrupted. Both \
            count as the end of the journal.

            EXAMPLES
              martlet dump journal ./martlet-data
              martlet dump journal ./martlet-data --group 4096 --output json
            """)

    @Argument(help: "A data directory, or its journal directory.") var path: String

    @Option(help: "Only this Raft group: 0 is the metadata, 4096 and above are partitions.") var group: UInt64?

    @Option(name: .shortAndLong, help: "table or json, one item per line.") var output: OutputFormat = .table

    private struct Line: Encodable {
        var file: String
        var position: Int64
        var kind: String
        var group: UInt64?
        var sequence: UInt64?
        var records: Int?
        var bytes: Int64?
        var oldestSegment: UInt64?
        var term: UInt64?
        var vote: String?
        var first: String?
        var last: String?
        var reason: String?
        var segment: String?
        var segmentPosition: Int64?
    }

    func run() async throws {
        let disk = try ReadOnlyDisk(directory: path)
        var continuity = DumpContinuity()
        try JournalDump.read(disk: disk, directory: try disk.exists("journal") ? "journal" : ".") { item in
            for line in continuity.take(item) { try show(line) }
            return true
        }
        for line in continuity.finish() { try show(line) }
        if continuity.isDamaged { throw ExitCode.failure }
    }

    private func show(_ shown: DumpContinuity.Shown) throws {
        var line = Self.line(shown.line)
        if shown.isEnd { line.kind = "end" }
        if let group, line.group != group, line.kind != "damaged" { return }
        switch output {
        case .json: try Console.json(line)
        case .table:
            let text = shown.isEnd ? "end of what was written here (\(line.reason ?? ""))" : Self.text(shown.line.item)
            Console.line("\(line.file):\(line.position)  \(text)")
        }
    }

    private static func line(_ line: JournalDump.Line) -> Line {
        var result = Line(file: line.file, position: line.position, kind: "")
        switch line.item {
        case .flush(let sequence, let bytes, let records, let oldest):
            result.kind = "flush"
            result.sequence = sequence
            result.bytes = bytes
            result.records = records
            result.oldestSegment = oldest
        case .hardState(let group, let state):
            result.kind = "hardState"
            result.group = group.rawValue
            result.term = state.term.rawValue
            result.vote = state.vote?.description
        case .entries(let group, let first, let last, let bytes):
            result.kind = "entries"
            result.group = group.rawValue
            result.first = "\(first)"
            result.last = "\(last)"
            result.bytes = Int64(bytes)
        case .references(let group, let first, let last, let path, let range):
            var entries = line
            entries.item = .entries(group, first: first, last: last, bytes: range.count)
            result = Self.line(entries)
            result.segment = path
            result.segmentPosition = range.lowerBound
        case .released(let group, let position):
            result.kind = "released"
            result.group = group.rawValue
            result.last = "\(position)"
        case .restarted(let group, let position):
            result.kind = "restarted"
            result.group = group.rawValue
            result.last = "\(position)"
        case .removed(let group):
            result.kind = "removed"
            result.group = group.rawValue
        case .damaged(let reason):
            result.kind = "damaged"
            result.reason = reason
        }
        return result
    }

    private static func text(_ item: JournalDump.Item) -> String {
        switch item {
        case .flush(let sequence, let bytes, let records, let oldest):
            "flush \(sequence): \(bytes) bytes, \(records) records, oldest segment \(oldest)"
        case .hardState(let group, let state): "  group \(group): term \(state.term), vote \(state.vote?.description ?? "none")"
        case .entries(let group, let first, let last, let bytes): "  group \(group): entries \(first) to \(last), \(bytes) bytes"
        case .references(let group, let first, let last, let path, let range):
            "  group \(group): entries \(first) to \(last), \(range.count) bytes at position \(range.lowerBound) of \(path)"
        case .released(let group, let position): "  group \(group): released up to \(position)"
        case .restarted(let group, let position): "  group \(group): restarts after \(position)"
        case .removed(let group): "  group \(group): removed"
        case .damaged(let reason): "DAMAGED: \(reason)"
        }
    }
}

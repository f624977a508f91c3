import ArgumentParser

struct Dump: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show the contents of a node's files, including any damage. Changes nothing; the node may be running.",
        discussion: """
            Until a node has stopped gracefully, a partition's newest records may be only in the journal.

            EXAMPLES
              martlet dump journal ./martlet-data
              martlet dump segment ./martlet-data/partitions/4096/00000000000000000000.log --records
            """,
        subcommands: [DumpJournal.self, DumpSegment.self])

    /// Splits a path into its directory and its file name.
    static func split(_ path: String) -> (directory: String, name: String) {
        guard let slash = path.lastIndex(of: "/") else { return (".", path) }
        let directory = String(path[..<slash])
        return (directory.isEmpty ? "/" : directory, String(path[path.index(after: slash)...]))
    }
}

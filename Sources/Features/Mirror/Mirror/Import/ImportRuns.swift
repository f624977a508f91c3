import Environment

/// Finds the log files of a directory that need not be read to number its records.
///
/// A *run* is a sequence of files that one broker has written without interruption, as their attributes show. No offset is reused inside
/// it. The attributes are not exact, so the first and the last file of a run must be read, but those between them can be skipped.
enum ImportRuns {
    /// Skipped files, between two that are read.
    struct Stretch {
        var before: ImportFile
        var files: [ImportFile]
        var after: ImportFile
        /// What the attributes of `files` say.
        var claimedOffsets: ClosedRange<Int64>
    }

    /// No broker restarts within this many nanoseconds, so none has done so between the chunks of such a file.
    private static let fileTimeMax: Int64 = 2_000_000_000

    /// - Parameter isNeeded: whether a file must be read, or has been.
    static func stretches(among logs: [ImportFile], isNeeded: (ImportFile) -> Bool) -> [Stretch] {
        let files = inOrderOfWriting(logs)
        var stretches: [Stretch] = []
        var start = 1
        for position in files.indices.dropFirst() {
            let isInside =
                position + 1 < files.count && continues(files[position - 1], with: files[position])
                && continues(files[position], with: files[position + 1])
            if isInside, let file = files[position], !isNeeded(file) { continue }
            let skipped = files[start..<position].compactMap { $0 }
            if let first = skipped.first?.claimedOffsets, let last = skipped.last?.claimedOffsets, let before = files[start - 1],
                let after = files[position]
            {
                stretches.append(Stretch(before: before, files: skipped, after: after, claimedOffsets: first.lowerBound...last.upperBound))
            }
            start = position + 1
        }
        return stretches
    }

    /// Has nil for the chunks of a file that was not written in one go.
    private static func inOrderOfWriting(_ logs: [ImportFile]) -> [ImportFile?] {
        let chunks: [(time: Int64, file: Int)] = logs.indices.flatMap { file in logs[file].chunks.map { ($0.writtenAt, file) } }
        var rest = chunks.sorted { $0 < $1 }[...]
        var files: [ImportFile?] = []
        while let first = rest.first {
            let own = rest.prefix { $0.file == first.file }
            let isWhole = own.count == logs[first.file].chunks.count && (own.last?.time ?? 0) &- first.time < fileTimeMax
            files.append(isWhole ? logs[first.file] : nil)
            rest = rest.dropFirst(own.count)
        }
        return files
    }

    private static func continues(_ file: ImportFile?, with next: ImportFile?) -> Bool {
        guard let offsets = file?.claimedOffsets, let following = next?.claimedOffsets, ImportIndex.isPlausible(offsets) else {
            return false
        }
        return following.lowerBound == offsets.upperBound + 1
    }
}

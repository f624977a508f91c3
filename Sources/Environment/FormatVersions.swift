/// The versions in which releases have written some kind of record or image, and the feature level that each came with.
///
/// Every version is read for ever: which one it is stands in the bytes. Which one is written is said by the cluster's feature level, so that every node that may
/// come to read it can, also one that goes back to the release before.
///
/// This is how a version is added:
/// 1. The release brings a feature level, one for all that is new in it: the next number in `FeatureLevel.known`, with a line that says what it is.
/// 2. That level is appended to the `FormatVersions` of the format: `FormatVersions(since: 1, 2)`. Its place there is the version's number.
/// 3. The writer writes new fields `if version >= 2`; the reader reads them under the same condition, and has a value that means "not known" for older bytes.
/// 4. Who decides (a leader, never `replay`) puts something new into a record only where the cluster has the level (`Decision.featureLevel`,
///    `Replica.featureLevel`): followers get what the written version holds, and nothing else.
/// 5. The recorded bytes of older versions stay in the tests, which read them; those of the new version come beside them.
public struct FormatVersions: Sendable {
    private let levels: [Int16]

    /// - Parameter levels: those that version 1, version 2 and so on came with, in order. Clusters begin with level 1.
    public init(since levels: Int16...) {
        invariant(levels.first == 1 && levels == levels.sorted(), "every feature level must have a format version to write")
        self.levels = levels
    }

    /// The version to write in a cluster of this level: the newest that had come by then.
    public func written(at level: Int16) -> Int { levels.lastIndex { $0 <= level }.map { $0 + 1 } ?? 1 }

    /// The level that a version came with. nil: a newer release wrote it.
    public func level(of version: Int) -> Int16? { levels.indices.contains(version - 1) ? levels[version - 1] : nil }
}

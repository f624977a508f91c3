/// The versions of one record or image format, and the feature level that introduced each.
///
/// The bytes carry their version, and every version stays readable forever. The cluster's feature level selects the version to write, so
/// that every node can read it, even after a rollback to the previous release.
///
/// To add a version:
/// 1. Name the release's new level in `FeatureLevel`, with a line that describes it. The features of a release share that level.
/// 2. Append that level to the format's list: `FormatVersions(since: .first, .compaction)`. Its position in the list is the version number.
/// 3. Write and read the new fields only `if version >= 2`. For older bytes, the reader uses a value that means "unknown".
/// 4. On the leader (never in `replay`), put new data into a record only if the cluster has the level (`Decision.featureLevel`,
///    `Replica.featureLevel`). Followers get only what the written version holds.
/// 5. Keep the recorded bytes of older versions in the tests, and add those of the new version.
public struct FormatVersions: Sendable {
    private let levels: [FeatureLevel]

    /// - Parameter levels: the feature levels that introduced version 1, version 2 and so on. The first must be `.first`.
    public init(since levels: FeatureLevel...) {
        invariant(levels.first == .first && levels == levels.sorted(), "every feature level must have a format version to write")
        self.levels = levels
    }

    /// The newest version that a cluster at this feature level supports.
    public func written(at level: FeatureLevel) -> Int { levels.lastIndex { $0 <= level }.map { $0 + 1 } ?? 1 }

    /// The feature level that introduced a version; nil if the version is from a newer release.
    public func level(of version: Int) -> FeatureLevel? { levels.indices.contains(version - 1) ? levels[version - 1] : nil }
}

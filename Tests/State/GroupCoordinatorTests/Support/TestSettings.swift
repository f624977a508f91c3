import GroupCoordinator

extension GroupSettings {
    /// The settings that these tests assume.
    init() {
        self.init(
            sessionTimeoutMilliseconds: 6000...1_800_000, membersMax: .max, offsetMetadataMax: 4096,
            offsetsRetentionMilliseconds: 7 * 24 * 3600 * 1000, historyRetentionMilliseconds: 7 * 24 * 3600 * 1000,
            expiryInterval: .seconds(600))
    }
}
